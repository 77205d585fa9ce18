package scalar

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
)

// A long CASE of parameters needs no column for each of them, runs on batches, and has the values of each execution.
func TestProgramWithManyParameters(t *testing.T) {
	const arms = 100
	b := NewBuilder(&Context{Expr: new(expr.Context)})
	id := b.NewColumn(IntType(), "id")
	var args []*Expr
	for i := range arms {
		when, err := b.Compare(CmpEQ, Ref(id), IntConst(int64(i)))
		require.NoError(t, err)
		args = append(args, when, b.Marker(ClientMarkers, i, datum.NewInt64(0), nil))
	}
	e, err := b.CaseOf(args)
	require.NoError(t, err)
	p, err := NewProgram(e, OffsetsOf([]*Column{id}))
	require.NoError(t, err)
	for want := range int64(3) {
		values := FirstValues(b.Params)
		values[arms-1] = datum.NewInt64(want)
		run, err := p.Begin(b.Ctx.Expr, values)
		require.NoError(t, err)
		require.Len(t, run.cols, 1)
		require.True(t, run.IsFunctionOf(func(int) bool { return true }))
		got, err := run.Row(func(int) datum.Datum { return datum.NewInt64(arms - 1) })
		require.NoError(t, err)
		require.Equal(t, want, got.Int64())
		run.End()
	}
}
