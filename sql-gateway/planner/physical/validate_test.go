package physical

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Validate rejects an operator that declares other columns than it returns, or reads a column that its input lacks.
func TestValidate(t *testing.T) {
	id, amount := &scalar.Column{Name: "id", Type: scalar.IntType()}, &scalar.Column{Name: "amount", Type: scalar.IntType()}
	duration := &scalar.Column{Name: "duration", Type: scalar.DurationType(0)}
	base := func(cols ...*scalar.Column) Base { return Base{Cols: cols} }
	rows, amounts := &Values{Base: base(id, amount)}, &Values{Base: base(amount)}
	lock := &logical.Lock{Tables: []logical.LockedTable{{Handle: []*scalar.Column{id}}}}
	require.NoError(t, Validate(&Lock{Base: base(id, amount), Child: rows, Node: lock}, rows.Cols, nil))

	type unknown struct{ *Values }
	for want, p := range map[string]Node{
		"(amount#0, id#0) are declared": &Lock{Base: base(amount, id), Child: rows, Node: lock},
		"column id does not resolve":    &Lock{Base: base(amount), Child: amounts, Node: lock},
		"(id#0) are declared":           &Limit{Base: base(id), Child: rows},
		"(amount#0) are declared":       &Join{Base: base(amount), Left: amounts, Right: &Values{Base: base(id)}},
		"type of column duration":       &Project{base(duration), rows, []*scalar.Expr{scalar.Ref(id)}},
		"1 columns receive 2 values":    &Union{base(id), []Node{rows}},
		"does not know this operator":   unknown{rows},
	} {
		require.ErrorContains(t, Validate(p, p.Basics().Cols, nil), want)
	}
}
