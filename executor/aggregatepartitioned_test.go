package executor

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// morselSource is a leaf that hands all of its batches over as Scans, one for each morsel, and then ends with end.
type morselSource struct {
	fields   []*tipb.FieldType
	batches  []Batch
	accepted bool
	end      error
}

func (s *morselSource) Fields() []*tipb.FieldType { return s.fields }
func (s *morselSource) Close() error              { return nil }
func (s *morselSource) AcceptMorsels()            { s.accepted = true }
func (s *morselSource) Scanned() float64          { return 0.02 }

func (s *morselSource) Next(context.Context) (Batch, error) {
	switch {
	case len(s.batches) == 0:
		return Batch{}, s.end
	case !s.accepted:
		return popBatch(&s.batches), nil
	}
	batches := s.batches
	s.batches = nil
	return Batch{}, ScanMorsels(s.fields, nil, make([]int64, len(batches)), func(w *Worker, i int) (Operator, error) {
		w.Env.Progress = s
		return keyScan{NewValues(s.fields, batches[i])}, nil
	}, nil)
}

// groupInWorkers returns the partial results of groupSpelled above a pipeline of three workers.
func groupInWorkers(t *testing.T, memory *Memory, in []Batch, end error) (out []Batch, err error) {
	env := testEnv()
	env.Partial, env.Repeats, env.Sequential, env.Memory, env.Parallel = true, true, true, memory, testWorkers(3)
	op := groupSpelled(t, env, &morselSource{fields: spelledFields, batches: slices.Clone(in), end: end})
	err = errors.Join(EachBatch(t.Context(), op, func(b Batch) error {
		out = append(out, column.Compact(b))
		return nil
	}), op.Close())
	require.Zero(t, memory.Used())
	return out, err
}

// After their samples, workers emit each spelling once, unless memory runs low. Either way, the merged groups are those of a single
// phase, and nothing needs a file.
func TestPartitionedPartialGroupsMatchSinglePhase(t *testing.T) {
	const keys, limit = 20_000, 64 << 20
	normalized := func(rows []string) []string {
		spellings := strings.NewReplacer("STRASSE", "Straße", "strássé", "Straße")
		for i, row := range rows {
			rows[i] = spellings.Replace(row)
		}
		return slices.Sorted(slices.Values(rows))
	}
	in, fields := spelledRows(1, 1000, 300_000, keys), types(bigint, bigint, accentless)
	want := normalized(drainAndClose(t, groupSpelled(t, testEnv(), NewValues(spelledFields, slices.Clone(in)...))))
	for _, used := range []int64{0, limit/2 - 2<<20, limit / 2} {
		process := NewMemory(limit)
		process.Overdraw(used)
		out, err := groupInWorkers(t, process.Query(0), in, io.EOF)
		require.NoError(t, err)
		emitted := len(drainAndClose(t, NewValues(fields, slices.Clone(out)...)))
		require.Equal(t, used == 0, emitted <= 3*keys+3*(partitionSampleRows+1000), "%d groups with %d bytes in use", emitted, used)
		require.True(t, slices.Equal(want, normalized(mergeSpelled(t, NewValues(fields, out...)))))
	}
}

func TestPartitionedPartialGroupsReleaseMemoryAfterCancellation(t *testing.T) {
	_, err := groupInWorkers(t, NewMemory(0), spelledRows(1, 1000, 100_000, 20_000), context.Canceled)
	require.ErrorIs(t, err, context.Canceled)
}
