package filescan

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor"
)

// Files whose windows do not fit in memory together are read one after the other. If not even one fits, the scan is refused.
func TestWindowsOfSeveralFiles(t *testing.T) {
	const window, count, rows = 32 << 20, 5, 30_000
	var content bytes.Buffer
	w, err := zstd.NewWriter(&content, zstd.WithWindowSize(window), zstd.WithEncoderConcurrency(1))
	require.NoError(t, err)
	_, err = io.WriteString(w, "id,text\n"+strings.Repeat("1,abcdef\n", rows))
	require.NoError(t, errors.Join(err, w.Close()))
	all := files{}
	for i := range count {
		all[fmt.Sprintf("%d.csv.zst", i)] = content.String()
	}
	process := executor.NewMemory(100 << 20) // allows three files at a time
	access := all.access()
	access.Memory = process.Query(0)
	describe := func() (*Table, error) { return new(Typing).Describe(t.Context(), access, CSV, []string{"*.zst"}, nil) }

	process.SetCeiling(executor.Ceiling{Bytes: window * 3 / 2})
	table, err := describe()
	require.NoError(t, err)
	scan := func() (n int, err error) {
		q := query{memory: process.Query(0)}
		out, err := q.run(t.Context(), table)
		return len(out.rows), err
	}
	n, err := scan()
	require.NoError(t, err)
	require.Equal(t, count*rows, n)

	task, err := table.Plan(t.Context(), query{}.request(table))
	require.NoError(t, err)
	leaf, err := task.Open(access, &executor.Env{Memory: process.Query(0)}, nil)
	require.NoError(t, err)
	require.NoError(t, executor.EachBatch(t.Context(), leaf, func(executor.Batch) error { return nil }))
	require.Zero(t, process.Values().Used(), "a scan that has ended keeps no window, although a union closes it later")
	require.NoError(t, leaf.Close())

	process.SetCeiling(executor.Ceiling{Bytes: window / 2})
	_, err = describe()
	require.ErrorContains(t, err, "memory-limit")
	_, err = scan()
	require.ErrorContains(t, err, "memory-limit")
	require.Zero(t, process.Values().Used())
}
