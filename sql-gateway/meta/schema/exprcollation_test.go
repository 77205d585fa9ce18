package schema

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// An ALTER TABLE records a collation for new expressions only.
func TestUnchangedExpressionsKeepTheirCollation(t *testing.T) {
	const collation = "utf8mb4_0900_ai_ci"
	old := &Table{Columns: []*Column{{ID: 1, Generated: &Generated{Expr: "a"}}}, Checks: []*Check{{Expr: "b"}}}
	draft := &Table{
		Columns: []*Column{{ID: 1, Generated: &Generated{Expr: "a"}}, {ID: 2, Generated: &Generated{Expr: "a"}}},
		Checks:  []*Check{old.Checks[0], {Expr: "c"}},
	}
	session := Session{StoredExpr: func(_ *Table, text string) (string, string, error) { return text, collation, nil }}
	require.NoError(t, (&tableBuilder{Table: draft, old: old, session: session}).recordCollations())
	require.Empty(t, draft.Columns[0].Generated.Collation)
	require.Empty(t, draft.Checks[0].Collation)
	require.Equal(t, collation, draft.Columns[1].Generated.Collation)
	require.Equal(t, collation, draft.Checks[1].Collation)
}
