package directplan

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzPlan checks that a plan whose fields are accepted forms a statement with exactly the clauses that it names.
func FuzzPlan(f *testing.F) {
	f.Add([]byte(`{"from": "a.b", "where": "x > 1 -- c", "group_by": ["k"],
		"select": ["k", "COUNT(*) AS n"], "order_by": ["n DESC"], "limit": 1}`))
	f.Add([]byte(`{"from": {"prefix": "hex:00", "raw": true}, "select": ["key", "value->>'$.a'"], "having": "1", "offset": 3}`))
	f.Add([]byte(`{"from": "a.b", "where": "1 /*!50000 ORDER BY 1 */", "select": ["1;"]}`))
	f.Add([]byte(`{"from": "a.b", "where": "x IN @l /*! AND @s */", "params": {"l": [1, null], "s": "' */ ORDER BY 1"}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		p, err := parsePlan(text)
		if err != nil || p.bindParams(nil) != nil || p.checkFields() != nil {
			return
		}
		stmt, err := parseSelect(p.statement("t"), defaultCollation)
		if err != nil {
			return // such as * after another item
		}
		require.Len(t, stmt.Fields.Fields, len(p.selects))
		require.Nil(t, stmt.From.TableRefs.Right)
		require.Equal(t, p.where != "", stmt.Where != nil)
		require.Equal(t, p.having != "", stmt.Having != nil)
		require.Equal(t, len(p.groupBy) > 0, stmt.GroupBy != nil)
		require.Equal(t, len(p.orderBy) > 0, stmt.OrderBy != nil)
		require.Equal(t, p.limit != nil || p.offset > 0, stmt.Limit != nil)
	})
}
