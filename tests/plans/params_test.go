package plans

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/planclient"
)

// testParams checks that parameters act as literals, whatever they contain.
func (c *cluster) testParams(t *testing.T) {
	const orders = `{"from": "test.orders", `
	c.requireRows(t, c.sqlRows(t, "SELECT COUNT(*) FROM orders WHERE city IN ('Oslo', 'Lima') AND amount > 500.5"),
		orders+`"select": ["COUNT(*)"], "where": "city IN @in AND amount > @n", "params": {"in": ["Oslo", "Lima"], "n": 500.5}}`)
	c.requireRows(t, []string{"5999 18446744073709551615 3 @big 1"}, orders+`"limit": 1, "order_by": ["@one DESC"],
		"select": ["id", "@big", "1-@minus", "'@big'", "@none IS NULL AND @yes"],
		"params": {"one": 1, "big": 18446744073709551615, "minus": -2, "none": null, "yes": true}}`)
	c.requireRows(t, []string{"Lima", "Oslo", "Pune"}, `{"from": {"prefix": "order/"}, "select": ["value->>@key"],
		"group_by": ["value->>@key"], "order_by": ["1"], "params": {"key": "$.city"}}`)
	c.requireRows(t, c.sqlRows(t, "SELECT id FROM orders ORDER BY id LIMIT 2 OFFSET 3"),
		orders+`"select": ["id"], "order_by": ["id"], "limit": "@n", "offset": "@from", "params": {"n": 2, "from": 3}}`)

	const plan = orders + `"select": ["HEX(@v)", "HEX(/*! @v */)"], "where": "id IN @ids", "params": {"v": "default"}}`
	for _, v := range []any{"", "O'Neil", `C:\dir\`, "a */ b -- @v\n\x00\"é", `\%`, []byte{0xff, '\''}} {
		q, err := planclient.CompileWithParams(t.Context(), c.client, plan, map[string]any{"v": v, "ids": []int{7}})
		require.NoError(t, err)
		var rows []string
		for r, err := range q.Records(t.Context()) {
			require.NoError(t, err)
			rows = appendRows(rows, r)
		}
		require.Equal(t, []string{fmt.Sprintf("%X %[1]X", v)}, rows)
	}

	long := strings.Repeat("x", 100<<10)
	for want, fields := range map[string]string{
		"where: parameter @citty has no value (did you mean city?)": `"where": "@citty", "params": {"city": 1}`,
		"params.a: no expression uses @a":                           `"params": {"a": 1}`,
		"limit: want a whole number":                                `"limit": "@n", "params": {"n": -1}`,
		"offset: parameter @n has no value":                         `"offset": "@n"`,
		"params: want an object":                                    `"params": [1]`,
		"@a: want at least one value":                               `"where": "id IN @a", "params": {"a": []}`,
		"@a: want a string":                                         `"where": "@a", "params": {"a": {}}`,
		"write a parameter as @name":                                `"where": "id = ?"`,
		"parameters have more than":                                 `"where": "@a IN (@a, @a)", "params": {"a": "` + long + `"}`,
	} {
		_, err := run(t.Context(), c.client, orders+fields+"}")
		require.ErrorContains(t, err, want)
	}
}
