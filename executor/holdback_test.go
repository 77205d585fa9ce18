package executor

import (
	"errors"
	"io"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/spill"
)

// A Holdback returns its rows in order wherever they were kept, reports when it is full, and leaves no memory or file behind.
func TestHoldback(t *testing.T) {
	const batches, rows = 50, 100
	fields := []*tipb.FieldType{{Tp: column.TypeLongLong}}
	fill := func(h *Holdback) (added int) {
		for more := true; more && added < batches; added++ {
			b := column.NewBuilder(fields[0], rows)
			for i := range rows {
				b.AppendInt64(int64(added*rows + i))
			}
			more = h.Add(Batch{Cols: []arrow.Array{b.Detach()}, Rows: rows})
		}
		return added
	}
	for _, c := range []struct {
		name               string
		memory, disk, room int64
		full               bool
	}{
		{"memory", 1 << 20, -1, HoldbackBytes, false},
		{"file", 32 << 10, 0, HoldbackBytes, false},
		{"no directory", 32 << 10, -1, HoldbackBytes, true},
		{"full directory", 32 << 10, 4 << 10, HoldbackBytes, true},
		{"bound", 1 << 20, 0, 8 << 10, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			pool := &HoldbackPool{Memory: NewMemory(c.memory)}
			if c.disk >= 0 {
				pool.Dir = spill.NewDir(new(spill.MemFS), "test", c.disk)
			}
			h := pool.NewHoldback(fields, c.room)
			fill(h)
			require.NoError(t, h.Close())
			added, next := fill(h), int64(0)
			require.Equal(t, c.full, added < batches)
			for {
				b, err := h.Next(t.Context())
				if errors.Is(err, io.EOF) {
					break
				}
				require.NoError(t, err)
				for _, v := range b.Cols[0].(*array.Int64).Int64Values() {
					require.Equal(t, next, v)
					next++
				}
			}
			require.EqualValues(t, added*rows, next)
			require.LessOrEqual(t, pool.Memory.Peak(), c.memory/holdbackShare)
			require.Zero(t, pool.Memory.Used())
			require.True(t, pool.Dir == nil || pool.Dir.Used() == 0)
		})
	}
}
