package agg

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/apache/arrow/go/v17/arrow/decimal256"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/internal/simd"
)

const manyKeys = 4 * indexChunkRows

func testWorkers(n int) scheduler.Query { return scheduler.New(scheduler.Options{Cores: n}).Query(0) }

// indexNumbers indexes cols, checks that the lists have each row once and ascend, and returns the key number of each row.
func indexNumbers(g *Grouper, workers int, cols []arrow.Array, rows int) ([]uint32, error) {
	lists, err := g.Index(context.Background(), testWorkers(workers), cols, rows)
	if err != nil {
		return nil, err
	}
	if lists.Starts == nil {
		lists.Starts = make([]int32, rows+1)
		for i := range lists.Starts {
			lists.Starts[i] = int32(i)
		}
		lists.Rows = lists.Starts[:rows]
	}
	ids := slices.Repeat([]uint32{math.MaxUint32}, rows)
	for id := range g.Len() {
		list := lists.Rows[lists.Starts[id]:lists.Starts[id+1]]
		if len(list) == 0 || !slices.IsSorted(list) {
			return nil, fmt.Errorf("key %d has the rows %v", id, list)
		}
		for _, row := range list {
			ids[row] = uint32(id)
		}
	}
	if len(lists.Starts) != g.Len()+1 || len(lists.Rows) != rows || slices.Contains(ids, math.MaxUint32) {
		return nil, errors.New("the lists do not have each row once")
	}
	return ids, nil
}

// For keys of all forms and 1 to 64 workers, the index distinguishes the same keys as Group, and finds no others.
func TestIndexMatchesGroup(t *testing.T) {
	all := []*tipb.FieldType{intType, unsignedType, realType, wideType, widestType, dateType, binType, foldedType}
	x := &expr.Context{Flags: optimization.Set{}.With(optimization.SizeThresholds).Flags}
	rapid.Check(t, func(t *rapid.T) {
		types := rapid.SliceOfN(rapid.SampledFrom(all), 1, 3).Draw(t, "types")
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		values, step := rapid.SampledFrom([]int{2, 30, 5000}).Draw(t, "values"), rapid.SampledFrom([]int{1, 4, 1 << 40}).Draw(t, "step")
		rows := rapid.IntRange(0, 1200).Draw(t, "rows")
		cols, probe := randomKeys(r, types, rows, values, step), randomKeys(r, types, 500, values+1, step)
		g, err := NewGrouperFor(types, x)
		require.NoError(t, err)
		ids, err := indexNumbers(g, rapid.IntRange(1, 64).Draw(t, "workers"), cols, rows)
		require.NoError(t, err)
		reference, err := NewGrouper(types)
		require.NoError(t, err)
		numbers := map[int32]int32{-1: -1}
		for row, want := range reference.Group(cols, rows, nil) {
			if _, ok := numbers[int32(want)]; !ok {
				numbers[int32(want)] = int32(ids[row])
			}
			require.Equal(t, numbers[int32(want)], int32(ids[row]))
		}
		require.Equal(t, reference.Len(), g.Len())
		want := reference.Find(probe, 500, nil)
		for row, id := range g.Finder().Find(probe, 500, nil) {
			require.Equal(t, numbers[want[row]], id)
		}
	})
}

// randomKeys returns columns with so many values each, step apart. Strings vary in case and trailing spaces.
func randomKeys(r *rand.Rand, types []*tipb.FieldType, rows, values, step int) (cols []arrow.Array) {
	for _, ft := range types {
		b := column.NewBuilder(ft, rows)
		for range rows {
			switch v := int64(r.IntN(values)-1) * int64(step); b.Kind {
			case column.Bytes:
				b.AppendBytes(fmt.Appendf(nil, "%c%d%s", "kK"[r.IntN(2)], v, " "[r.IntN(2):]))
			case column.Uint64:
				b.AppendUint64(uint64(v))
			case column.Float64:
				b.AppendFloat64(float64(v))
			case column.Decimal128:
				b.AppendDecimal128(decimal128.FromI64(v))
			case column.Decimal256:
				b.AppendDecimal256(decimal256.FromI64(v))
			default:
				b.AppendInt64(v)
			}
		}
		cols = append(cols, b.Array())
	}
	return cols
}

// Different keys with the same hash stay apart, whether both are indexed or one is looked for.
func TestIndexWithEqualDigests(t *testing.T) {
	pairs := func(rows int, extra ...uint64) []arrow.Array {
		a, b := column.NewBuilder(unsignedType, 0), column.NewBuilder(unsignedType, 0)
		for i := range uint64(rows) {
			a.AppendUint64(i << 40)
			b.AppendUint64(i << 41)
		}
		for _, v := range extra { // the second value cancels the hash of the first
			a.AppendUint64(v)
			b.AppendUint64(simd.HashWord(hashSeed ^ v))
		}
		return []arrow.Array{a.Array(), b.Array()}
	}
	for extra, want := range [][]int32{{-1, -1}, {manyKeys, -1}, {manyKeys, manyKeys + 1}} {
		g, err := NewGrouper([]*tipb.FieldType{unsignedType, unsignedType})
		require.NoError(t, err)
		_, err = indexNumbers(g, 3, pairs(manyKeys, []uint64{1, 2}[:extra]...), manyKeys+extra)
		require.NoError(t, err)
		require.Equal(t, extra < 2, g.form == formDigests)
		require.Equal(t, want, g.Find(pairs(0, 1, 2), 2, nil))
	}
}

// A parallel build assigns the same key numbers as a serial one, for sparse and dense keys, with few and with many duplicates.
func TestParallelIndexMatchesSerial(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	for _, keys := range []struct {
		name  string
		width uint64 // size of the range that keys are drawn from
		step  int64
	}{
		{"sparse", 1 << 40, 1 << 20}, {"sparse, duplicates", 50_000, 1 << 20},
		{"dense", 4 * manyKeys, 1}, {"dense, duplicates", 10_000, 1},
		{"medium", 40 * manyKeys, 1}, {"medium, duplicates", 50_000, 60},
	} {
		t.Run(keys.name, func(t *testing.T) {
			r, b := rand.New(rand.NewPCG(1, 2)), column.NewBuilder(intType, 0)
			for range manyKeys + 999 {
				b.AppendInt64(int64(r.Uint64N(keys.width)) * keys.step)
			}
			cols := []arrow.Array{b.Array()}
			want, wantFound := buildAndProbe(t, cols, 1)
			for _, workers := range []int{2, 3, 64} {
				ids, found := buildAndProbe(t, cols, workers)
				require.Equal(t, want, ids)
				require.Equal(t, wantFound, found)
			}
		})
	}
}

// buildAndProbe indexes cols. It returns the key numbers, and the result of probing the index with other keys.
func buildAndProbe(t *testing.T, cols []arrow.Array, workers int) ([]uint32, []int32) {
	g, err := NewGrouper([]*tipb.FieldType{intType})
	require.NoError(t, err)
	ids, err := indexNumbers(g, workers, cols, cols[0].Len())
	require.NoError(t, err)
	found := g.Find(cols, cols[0].Len(), nil)
	for i, id := range found {
		require.EqualValues(t, ids[i], id)
		require.Less(t, int(id), g.Len())
	}
	others := column.NewBuilder(intType, 0)
	for i := range int64(10_000) {
		others.AppendInt64(i*7 + 3)
	}
	return ids, g.Find([]arrow.Array{others.Array()}, others.Len(), nil)
}

func TestParallelIndexStopsOnError(t *testing.T) {
	b := column.NewBuilder(intType, 0)
	for i := range int64(manyKeys) {
		b.AppendInt64(i << 33)
	}
	g, err := NewGrouper([]*tipb.FieldType{intType})
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_, err = g.Index(ctx, testWorkers(4), []arrow.Array{b.Array()}, manyKeys)
	require.ErrorIs(t, err, context.Canceled)
}
