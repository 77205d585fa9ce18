package executor

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/spill"
)

// morselKeyScan is a morselSource whose batches cover contiguous key ranges.
type morselKeyScan struct{ *morselSource }

func (s morselKeyScan) NextRows(ctx context.Context) (Batch, error) { return s.Next(ctx) }
func (s morselKeyScan) Load(int, []int32) error                     { return nil }
func (s morselKeyScan) LoadEncoded(int, []int32) error              { return nil }

// storeRows runs a plan as a store does, with lowered thresholds. Its first table is handed over as morsels.
func storeRows(t *testing.T, workers int, root *tipb.Executor, fields []*tipb.FieldType, in ...[]Batch) []string {
	env := lowerThresholds(spilling(&spill.MemFS{}, 1<<30))
	env.Partial, env.Repeats, env.Sequential, env.Parallel = true, true, true, testWorkers(workers)
	if root.Selection.GetRpnConditions() != nil {
		env.Spill = nil // HAVING filters nothing above a join that may spill
	}
	source := &morselSource{fields: fields, batches: slices.Clone(in[0]), end: io.EOF}
	op, err := Build(root, func(scan *tipb.Executor) (Operator, error) {
		if id := scan.TblScan.TableId; id > 0 {
			return NewValues(fields, slices.Clone(in[id])...), nil
		}
		return morselKeyScan{source}, nil
	}, env)
	require.NoError(t, err)
	rows := drainAndClose(t, op)
	require.Equal(t, workers > 1, source.accepted)
	require.Zero(t, env.Memory.Used())
	return rows
}

// Sorts, top-Ns and joins above a scan's morsels return the rows of a serial run, in the same order, also if most keys tie.
func TestOperatorsAboveScanMorselsMatchSerial(t *testing.T) {
	t.Cleanup(func() { optimization.Vary(optimization.Variation{}) })
	number, name, position := col(0, bigint), col(1, folded), col(4, bigint)
	filtered := func() *tipb.Executor {
		return selectionOf(leaf(0), call(tipb.ScalarFuncSig_GTInt, position, intConst(5)))
	}
	for seed := range uint64(20) {
		rng := rand.New(rand.NewPCG(seed, 9))
		keys := []int{2, 30, 10_000}[seed%3]
		in, other := randomTable(seed, 1500, keys), randomTable(seed+1, 60, keys)
		order, limit := []*tipb.ByItem{by(rng.IntN(2) == 0, number), by(rng.IntN(2) == 0, name)}, 1+rng.Uint64N(12)
		ranked := topNOf(filtered(), limit, order[1])
		ranked.TopN.PartitionBy = order[:1]
		conditional := joinOf(tipb.JoinType_TypeLeftOuterJoin, exprs(number), exprs(number))
		conditional.Join.RightConditions = exprs(call(tipb.ScalarFuncSig_GTInt, position, intConst(30)))
		nullable := joinOf(tipb.JoinType_TypeAntiLeftOuterSemiJoin, nil, nil)
		nullable.Join.OtherEqConditionsFromIn = exprs(call(tipb.ScalarFuncSig_EQInt, number, col(5, bigint)),
			call(tipb.ScalarFuncSig_EQReal, col(3, double), col(8, double)))
		optimization.Vary(optimization.Variation{BatchRows: []int{7, 16, 200}[rng.IntN(3)]})
		plans := []*tipb.Executor{topNOf(filtered(), limit, order...), sortOf(filtered(), order...), ranked, conditional, nullable}
		for i, root := range plans {
			want, err := rowsUnder(t, testEnv(), root, in, other)
			require.NoError(t, err)
			got := storeRows(t, []int{1, 2, 5, 64}[rng.IntN(4)], root, spillFields, in, other)
			if root == conditional { // unmatched rows follow the matched ones of their batch, and the build side may spill
				want, got = sortedText(want, false), sortedText(got, false)
			}
			require.True(t, slices.Equal(want, got), "seed %d, plan %d", seed, i)
		}
	}
}

// Workers that flush their tables early drop only groups that fail HAVING, also below an outer join, whose unmatched rows come
// late.
func TestHavingInWorkersKeepsQualifyingGroups(t *testing.T) {
	const least, groups = 4, 2000
	fields := types(bigint, bigint)
	for seed := range uint64(12) {
		rng := rand.New(rand.NewPCG(seed, 3))
		var keys []int
		sizes := make([]int, groups)
		for k := range sizes {
			sizes[k] = 1 + rng.IntN(6)
			keys = append(keys, slices.Repeat([]int{k}, sizes[k])...)
		}
		in := batchesOf(50+rng.IntN(100), fields, len(keys), func(i int, out []*column.Builder) {
			out[0].AppendInt64(int64(keys[i]))
			out[1].AppendInt64(int64(i % 2))
		})
		zeros := batchesOf(2, fields, 2, func(_ int, out []*column.Builder) {
			out[0].AppendInt64(0)
			out[1].AppendInt64(0)
		})
		input := leaf(0)
		if seed%2 == 1 {
			input = joinOf(tipb.JoinType_TypeLeftOuterJoin, exprs(col(1, bigint)), exprs(col(1, bigint)))
			for i := 0; i < len(keys); i += 2 { // these rows match twice
				sizes[keys[i]]++
			}
		}
		root := &tipb.Executor{Tp: tipb.ExecType_TypeSelection}
		root.Selection = OfWholeGroups(exprs(call(tipb.ScalarFuncSig_GEInt, col(0, bigint), intConst(least))))
		root.Selection.Child = aggOf(input, exprs(col(0, bigint)), fn(tipb.ExprType_Count, bigint, col(0, bigint)))
		counts, rows := make([]int, groups), storeRows(t, []int{1, 3, 64}[seed%3], root, fields, in, zeros)
		for _, row := range rows {
			var n, k int
			_, err := fmt.Sscanf(row, "%d,%d", &n, &k)
			require.NoError(t, err)
			counts[k] += n
		}
		for k, n := range sizes {
			require.True(t, counts[k] == n || n < least && counts[k] < n, "seed %d, group %d", seed, k)
		}
		if seed%2 == 0 {
			require.Less(t, len(rows), groups*3/4)
		}
	}
}

// Scans of wide rows begin only as many morsels as half of the memory has room for, and so have no more workers.
func TestWideScansHaveFewMorselsInProgress(t *testing.T) {
	const limit, batchBytes = 1 << 30, 18 << 20
	const fitting = limit / 2 / (batchCopies*batchBytes - workerBytes)
	for size, want := range map[int64]int{1 << 20: 64 * morselsPerWorker, batchBytes: fitting} {
		env := testEnv()
		env.Memory, env.Parallel = NewMemory(limit), testWorkers(64)
		m := ScanMorsels(types(bigint), nil, slices.Repeat([]int64{size}, 500), nil, nil)
		team := newWorkerTeam(t.Context(), m, env)
		team.mu.Lock()
		for team.wantsMorsel() {
			team.add(m.at(team.claimed))
		}
		team.mu.Unlock()
		require.Equal(t, want, team.claimed)
		require.NoError(t, team.close())
		require.Zero(t, env.Memory.Used())
	}
}
