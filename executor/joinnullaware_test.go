package executor

import (
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/spill"
)

var nullAwareJoinTypes = []tipb.JoinType{tipb.JoinType_TypeAntiSemiJoin, tipb.JoinType_TypeLeftOuterSemiJoin}

// The index gives the same rows as a join that tests all pairs. Wrapping an equality in COALESCE keeps it out of the index.
func TestNullAwareIndexMatchesNestedLoop(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		keys := rapid.SampledFrom([]int{3, 10, 40}).Draw(rt, "values")
		left, right := randomTable(rapid.Uint64().Draw(rt, "left"), 120, keys), randomTable(rapid.Uint64().Draw(rt, "right"), 110, keys)
		root := joinOf(rapid.SampledFrom(nullAwareJoinTypes).Draw(rt, "type"), nil, nil)
		if keys == 3 && rapid.Bool().Draw(rt, "key") {
			root.Join.LeftJoinKeys, root.Join.RightJoinKeys = exprs(col(1, folded)), exprs(col(1, folded))
		}
		if rapid.Bool().Draw(rt, "condition") {
			root.Join.OtherConditions = exprs(drawComparison(rt, tipb.ScalarFuncSig_NEInt, tipb.ScalarFuncSig_LTInt))
		}
		equality := rapid.Custom(func(t *rapid.T) *tipb.Expr { return drawComparison(t, tipb.ScalarFuncSig_EQInt) })
		equalities := rapid.SliceOfN(equality, 1, 4).Draw(rt, "equalities")
		run := func(build int64, hidden int) []string {
			root.Join.InnerIdx, root.Join.OtherEqConditionsFromIn = build, slices.Clone(equalities)
			for i, e := range equalities[:hidden] {
				root.Join.OtherEqConditionsFromIn[i] = call(tipb.ScalarFuncSig_CoalesceInt, e)
			}
			rows, err := rowsUnder(rt, testEnv(), root, left, right)
			require.NoError(rt, err)
			slices.Sort(rows)
			return rows
		}
		want := run(1, len(equalities))
		for build := range int64(2) {
			require.Equal(rt, want, run(build, 0))
			require.Equal(rt, want, run(build, 1))
		}
	})
}

// Each row has few candidates, whether the values are distinct or repeat.
func TestNullAwareIndexBoundsCandidates(t *testing.T) {
	const rows = 5000
	for _, values := range []int{2, 70, 100_000} {
		for _, tp := range nullAwareJoinTypes {
			for build := range int64(2) {
				d := joinOf(tp, nil, nil).Join
				d.InnerIdx, d.OtherEqConditionsFromIn = build, exprs(
					call(tipb.ScalarFuncSig_EQInt, col(0, bigint), col(5, bigint)),
					call(tipb.ScalarFuncSig_EQReal, col(3, double), col(8, double)))
				side := func(seed uint64) Operator { return NewValues(spillFields, randomTable(seed, rows, values)...) }
				j, err := newHashJoin(d, []Operator{side(1), side(2)}, testEnv())
				for err == nil {
					_, err = j.Next(t.Context())
				}
				require.ErrorIs(t, err, io.EOF)
				require.NoError(t, j.Close())
				require.Less(t, j.probed, 10*rows, "%d values, %s, build side %d", values, tp, build)
			}
		}
	}
}

// A constant operand is indexed like a column of the other side.
func TestNullAwareIndexTakesConstants(t *testing.T) {
	const rows = 3000
	for _, operand := range []*tipb.Expr{col(0, bigint), col(5, bigint), intConst(1)} {
		for build := range int64(2) {
			root := joinOf(tipb.JoinType_TypeLeftOuterSemiJoin, nil, nil)
			equality := call(tipb.ScalarFuncSig_EQInt, operand, intConst(7))
			sides := [][]Batch{randomTable(1, rows, 5000), randomTable(2, rows, 5000)}
			root.Join.InnerIdx, root.Join.OtherEqConditionsFromIn = build, exprs(equality)
			j, err := newHashJoin(root.Join, []Operator{NewValues(spillFields, sides[0]...), NewValues(spillFields, sides[1]...)}, testEnv())
			require.NoError(t, err)
			got, err := drain(t, j)
			require.NoError(t, errors.Join(err, j.Close()))
			require.Less(t, j.probed, 20*rows, "%v, build side %d", operand, build)
			root.Join.OtherEqConditionsFromIn = exprs(call(tipb.ScalarFuncSig_CoalesceInt, equality))
			want, err := rowsUnder(t, testEnv(), root, sides...)
			require.NoError(t, err)
			require.Equal(t, sortedText(want, false), sortedText(got, false))
		}
	}
}

// With a range condition too, each row has few candidates if either the range or the equality is selective.
func TestNullAwareIndexYieldsToShorterRanges(t *testing.T) {
	const rows = 5000
	for _, c := range []struct{ values, width int }{{rows, rows}, {1, 40}} {
		for build := range int64(2) {
			fields := types(bigint, bigint)
			side := func(shift int) Operator {
				return NewValues(fields, batchesOf(500, fields, rows, func(i int, out []*column.Builder) {
					out[0].AppendInt64(int64(i))
					out[1].AppendInt64(int64((i + shift) % c.values))
				})...)
			}
			d := joinOf(tipb.JoinType_TypeAntiLeftOuterSemiJoin, nil, nil).Join
			d.InnerIdx, d.OtherEqConditionsFromIn = build, exprs(call(tipb.ScalarFuncSig_EQInt, col(1, bigint), col(3, bigint)))
			end := call(tipb.ScalarFuncSig_PlusInt, col(2-2*int(build), bigint), intConst(int64(c.width)))
			d.OtherConditions = exprs(call(tipb.ScalarFuncSig_GTInt, col(2*int(build), bigint), col(2-2*int(build), bigint)),
				call(tipb.ScalarFuncSig_LTInt, col(2*int(build), bigint), end))
			j, err := newHashJoin(d, []Operator{side(0), side(7)}, testEnv())
			for err == nil {
				_, err = j.Next(t.Context())
			}
			require.ErrorIs(t, err, io.EOF)
			require.NoError(t, j.Close())
			require.Less(t, j.probed, 50*rows, "%+v, build side %d", c, build)
		}
	}
}

// A join whose build side and operand tables exceed the memory spills.
func TestNullAwareIndexWithLittleMemory(t *testing.T) {
	const rows = 10_000
	equalities := exprs(call(tipb.ScalarFuncSig_EQInt, col(0, bigint), col(5, bigint)),
		call(tipb.ScalarFuncSig_EQReal, col(3, double), col(8, double)))
	for _, values := range []int{2, 100_000} {
		for _, tp := range nullAwareJoinTypes {
			for build := range int64(2) {
				root := joinOf(tp, nil, nil)
				root.Join.InnerIdx, root.Join.OtherEqConditionsFromIn = build, equalities
				if values == 2 {
					root.Join.LeftJoinKeys, root.Join.RightJoinKeys = exprs(col(1, folded)), exprs(col(1, folded))
				}
				sides := [][]Batch{randomTable(0, 500, values), randomTable(1, 500, values)}
				sides[build] = randomTable(2, rows, values)
				sameSpilled(t, 900_000, false, root, sides...)
			}
		}
	}
}

// A spilled join has few blocks if its probe side has few combinations of NULLs, however many the operands would allow.
func TestSpilledNullAwareJoinReservesTablesThatItNeeds(t *testing.T) {
	const rows = 20_000
	d := joinOf(tipb.JoinType_TypeAntiSemiJoin, nil, nil).Join
	d.InnerIdx = 1
	equality := call(tipb.ScalarFuncSig_EQInt, col(4, bigint), col(9, bigint))
	d.OtherEqConditionsFromIn = slices.Repeat(exprs(equality), maxIndexedOperands)
	side := func(rows int) Operator { return NewValues(spillFields, randomTable(1, rows, 100)...) }
	j, err := newHashJoin(d, []Operator{side(rows + 1), side(rows)}, spilling(&spill.MemFS{}, 16<<20))
	require.NoError(t, err)
	out, err := drain(t, j)
	require.NoError(t, err)
	require.Len(t, out, 1)
	require.True(t, j.split.active())
	require.Equal(t, 1, j.build.operandTables)
	require.NoError(t, j.Close())
}
