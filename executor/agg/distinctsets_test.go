package agg

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

const distinctRows = 64 << 10

// Duplicate elimination yields the same counts and sums as a map, also if the set is spilled in between.
func TestDistinctMatchesMap(t *testing.T) {
	x := &expr.Context{Flags: optimization.Set{}.With(optimization.DirectIndexing).Flags}
	checkDistinct(t, x, distinctRows, 7, func(d *Distinct) bool { return d.bitmaps == nil })
}

// So do bitmaps, and the hash table that replaces them if there are many groups.
func TestDistinctBitmapsMatchMap(t *testing.T) {
	checkDistinct(t, nil, distinctRows, 7, func(d *Distinct) bool { return d.bitmaps != nil })
	checkDistinct(t, nil, distinctRows, 5000, func(d *Distinct) bool { return d.bitmaps == nil })
}

// checkDistinct compares DISTINCT aggregates with a map. expected tests the state after half of the rows.
func checkDistinct(t *testing.T, x *expr.Context, rows int, groups int64, expected func(*Distinct) bool) {
	if testing.Short() {
		t.Skip("large input")
	}
	const values = 20_000
	for _, drainAt := range []int{-1, rows / 2, rows} {
		for _, text := range []bool{false, true} {
			t.Run(fmt.Sprint("text ", text, ", drained at ", drainAt), func(t *testing.T) {
				in, f := intType, &tipb.Expr{Tp: tipb.ExprType_Sum, FieldType: decimalType(41, 0), HasDistinct: true}
				if text {
					in, f = foldedType, &tipb.Expr{Tp: tipb.ExprType_Count, FieldType: intType, HasDistinct: true}
				}
				acc, err := New(f, []*tipb.FieldType{in}, x)
				require.NoError(t, err)
				d := acc.(*Distinct)
				d.Resize(int(groups))
				rng, seen, want := rand.New(rand.NewPCG(1, 2)), map[[2]int64]bool{}, make([]int64, groups)
				var spilled [][]arrow.Array
				drain := func() {
					require.NoError(t, d.Drain(func(pairs []arrow.Array, _ int) error {
						spilled = append(spilled, pairs)
						return nil
					}))
				}
				numbers, b := make([]uint32, column.BatchSize), column.NewBuilder(in, 0)
				for from := 0; from < rows; from += len(numbers) {
					b.Reset()
					for i := range numbers {
						g, v := rng.Int64N(groups), rng.Int64N(values)
						numbers[i] = uint32(g)
						if v == 0 {
							b.AppendNull()
							continue
						}
						add := v
						if text {
							name := fmt.Sprint("value ", v)
							if rng.IntN(2) == 0 {
								name = strings.ToUpper(name)
							}
							b.AppendBytes([]byte(name))
							add = 1
						} else {
							b.AppendInt64(v)
						}
						if !seen[[2]int64{g, v}] {
							seen[[2]int64{g, v}] = true
							want[g] += add
						}
					}
					require.NoError(t, d.Update(numbers, []arrow.Array{b.Array()}))
					if from == drainAt {
						require.True(t, expected(d))
						drain()
					}
				}
				if drainAt >= 0 {
					drain()
					for _, pairs := range spilled {
						d.Add(pairs, pairs[0].Len())
					}
					require.NoError(t, d.Count())
				}
				out, err := d.Final(0, int(groups))
				require.NoError(t, err)
				for g, n := range want {
					got := column.CoefAt(out, g)
					require.Equal(t, fmt.Sprint(n), got.BigInt().String(), "group %d", g)
				}
			})
		}
	}
}
