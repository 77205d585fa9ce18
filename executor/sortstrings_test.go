package executor

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
)

// Strings with common prefixes sort in collation order. Ties are broken by the next column, and then by input order.
func TestStringSortMatchesComparisonSort(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		ft := rapid.SampledFrom([]*tipb.FieldType{
			varchar, folded, {Tp: column.TypeVarchar, Collate: -63}, {Tp: column.TypeVarchar, Collate: -255},
		}).Draw(rt, "type")
		rng, rows := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 0)), rapid.IntRange(1, 600).Draw(rt, "rows")
		texts, numbers := column.NewBuilder(ft, rows), column.NewBuilder(bigint, rows)
		for range rows {
			text := strings.Repeat("http://", rng.IntN(4))
			for range rng.IntN(4) {
				text += []string{"a", "A", "ä", "\x00", " ", "zzzzzz"}[rng.IntN(6)]
			}
			if numbers.AppendInt64(rng.Int64N(3)); rng.IntN(10) == 0 {
				texts.AppendNull()
			} else {
				texts.AppendBytes([]byte(text))
			}
		}
		specs, err := newSortSpecs([]*tipb.ByItem{{Desc: rapid.Bool().Draw(rt, "descending")}, {}}, types(ft, bigint))
		require.NoError(rt, err)
		cols, got, want := []arrow.Array{texts.Array(), numbers.Array()}, rowNumbers(rows), rowNumbers(rows)
		require.NoError(rt, sortRows(context.Background(), nil, got, specs, cols))
		first, second := specs[0].comparer(cols[0]), specs[1].comparer(cols[1])
		slices.SortStableFunc(want, func(i, j int32) int { return cmp.Or(first(int(i), int(j)), second(int(i), int(j))) })
		require.Equal(rt, want, got)
	})
}

// The radix sort is stable for any distribution of keys.
func TestRadixSortIsStable(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		rng, mask := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 0)), rapid.Uint64().Draw(rt, "bits")
		items := make([]keyedRow, rapid.SampledFrom([]int{0, 20, 100, 5000}).Draw(rt, "rows"))
		for i := range items {
			items[i] = keyedRow{rng.Uint64() >> rng.IntN(64) & mask, int32(i)}
		}
		want := slices.Clone(items)
		slices.SortStableFunc(want, func(a, b keyedRow) int { return cmp.Compare(a.key, b.key) })
		(&radixSorter{stop: &interrupt{ctx: context.Background()}}).sort(items)
		require.True(rt, slices.Equal(want, items))
	})
}

// A few rows lie before and after the prefix that all splitters share.
func TestSortByRangesWithCommonPrefix(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		ft := rapid.SampledFrom([]*tipb.FieldType{varchar, folded, {Tp: column.TypeVarchar, Collate: -255}}).Draw(rt, "type")
		specs, err := newSortSpecs([]*tipb.ByItem{{Desc: rapid.Bool().Draw(rt, "descending")}}, types(ft))
		require.NoError(rt, err)
		rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 0))
		texts := func(rows int, prefixes ...string) *column.Builder {
			b := column.NewBuilder(ft, rows)
			for range rows - 1 {
				text := prefixes[rng.IntN(len(prefixes))]
				for range rng.IntN(4) {
					text += []string{"a", "Ä", "ß", "\x00", " ", "zzzzzzzz"}[rng.IntN(6)]
				}
				b.AppendBytes([]byte(text))
			}
			b.AppendNull()
			return b
		}
		sample, order := []arrow.Array{texts(15, "каталог/").Array()}, rowNumbers(15)
		require.NoError(rt, sortRows(t.Context(), nil, order, specs, sample))
		s := &splitters{specs: specs, keys: gatherAll(nil, sample, order), positions: make([]int, 15)}
		s.index()
		require.NotNil(rt, s.common)
		rows := texts(100, "каталог/", "КАТАЛОГ/", "кат", "я", "")
		c := &sortChunk{pieces: []Batch{{Cols: []arrow.Array{rows.Array()}, Rows: 100}}, rows: 100}
		s.assign(c, []int{0}, new(rangeWorker))
		compare := specs[0].comparerOf(rows.Array(), s.keys[0])
		require.Len(rt, c.ranges, 100)
		for row, got := range c.ranges {
			want := 0
			for want < 15 && compare(row, want) >= 1-min(row, 1) { // an equal splitter has position 0
				want++
			}
			require.EqualValues(rt, want, got, "row %d", row)
		}
	})
}
