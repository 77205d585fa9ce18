package executor

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// testWorker is the input of one of several workers. It ends with end, once all have read their rows.
type testWorker struct {
	Operator
	groups  *SharedGroups
	reading *sync.WaitGroup
	end     error
}

const scanWorkers = 3

func (w *testWorker) Sharing() (*SharedGroups, int, float64) { return w.groups, scanWorkers, 0.02 }

func (w *testWorker) Next(ctx context.Context) (Batch, error) {
	b, err := w.Operator.Next(ctx)
	if errors.Is(err, io.EOF) {
		w.reading.Done()
		w.reading.Wait()
		return b, w.end
	}
	return b, err
}

// runSharing runs groupSpelled in several workers, of which the first ends with end. It returns their input and their output.
func runSharing(t *testing.T, groups *SharedGroups, memory *Memory, keys int, end error) (in, out []Batch, err error) {
	var reading, running sync.WaitGroup
	var outs [scanWorkers][]Batch
	var errs [scanWorkers]error
	reading.Add(scanWorkers)
	for i := range scanWorkers {
		rows, env := spelledRows(uint64(i), 1000, 40_000, keys), testEnv()
		w := &testWorker{NewValues(spelledFields, rows...), groups, &reading, end}
		env.Partial, env.Repeats, env.Memory, env.ScanWorker = true, true, memory, w
		in, end = append(in, rows...), io.EOF
		op := groupSpelled(t, env, w)
		running.Go(func() {
			errs[i] = errors.Join(EachBatch(t.Context(), op, func(b Batch) error {
				outs[i] = append(outs[i], column.Compact(b))
				return nil
			}), op.Close())
		})
	}
	running.Wait()
	require.Zero(t, memory.Used())
	require.Zero(t, groups.members)
	return in, slices.Concat(outs[:]...), errors.Join(errs[:]...)
}

// Workers emit each spelling once, unless memory runs low. Either way, the merged groups are those of a single phase.
func TestSharedGroupsMatchSinglePhase(t *testing.T) {
	const keys, limit = 20_000, 64 << 20
	normalized := func(rows []string) []string {
		spellings := strings.NewReplacer("STRASSE", "Straße", "strássé", "Straße")
		for i, row := range rows {
			rows[i] = spellings.Replace(row)
		}
		return slices.Sorted(slices.Values(rows))
	}
	for _, used := range []int64{0, limit/2 - 2<<20, limit / 2} {
		process, groups := NewMemory(limit), new(SharedGroups)
		process.Overdraw(used)
		in, out, err := runSharing(t, groups, process.Query(0), keys, io.EOF)
		require.NoError(t, err)
		require.Equal(t, used > 0, groups.full.Load())
		fields := types(bigint, bigint, accentless)
		require.Equal(t, used == 0, len(drainAndClose(t, NewValues(fields, slices.Clone(out)...))) <= 3*keys)
		want := drainAndClose(t, groupSpelled(t, testEnv(), NewValues(spelledFields, in...)))
		require.True(t, slices.Equal(normalized(want), normalized(mergeSpelled(t, NewValues(fields, out...)))))
	}
}

func TestSharedGroupsReleaseMemoryAfterCancellation(t *testing.T) {
	_, _, err := runSharing(t, new(SharedGroups), NewMemory(0), 20_000, context.Canceled)
	require.ErrorIs(t, err, context.Canceled)
}
