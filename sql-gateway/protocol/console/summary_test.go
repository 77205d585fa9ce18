package console_test

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

// summarize asks for the summary of a statement with columns of the given types.
func summarize(t *testing.T, text string, earlier []string, types ...string) (status int, answer string) {
	t.Helper()
	columns := make([]object, len(types))
	for i, kind := range types {
		columns[i] = object{"name": "same`", "type": kind}
	}
	return ask(t, open, "/api/summary", marshal(t, object{"sql": text, "db": "test", "earlier": earlier, "columns": columns}), nil)
}

// A summary describes the whole result, whatever the names, types and collations of its columns.
func TestSummaryHasAllRows(t *testing.T) {
	run(t, "CREATE TABLE summarized (id INT PRIMARY KEY, city VARCHAR(9) CHARACTER SET latin1 COLLATE latin1_swedish_ci, day DATE)", 1)
	t.Cleanup(func() { run(t, "DROP TABLE summarized", 1) })
	run(t, "INSERT INTO summarized "+numbers+"SELECT (a.n - 1) * 200 + b.n, ELT(LEAST(a.n, 5), 'Köln', '<b>', 'a', NULL, 'Z'), "+
		"'2026-01-01' + INTERVAL a.n % 4 DAY FROM d a, d b WHERE a.n <= 10", 1)
	const five = `200,200,200,200,200`
	for _, c := range []struct{ expression, kind, want string }{
		{"id", "INT", `"distinct":2000,"smallest":"1","largest":"2000","frequent":[],"nulls":0,
			"histogram":{"low":1,"step":100,"heights":[100,100,100,100,100,100,100,100,100,100,100,100,100,100,100,100,100,100,100,100]}`},
		{"(id - 1) DIV 400 * 2 + id % 2", "BIGINT", `"distinct":10,"smallest":"0","largest":"9","frequent":[],"nulls":0,
			"histogram":{"low":0,"step":1,"heights":[` + five + `,` + five + `]}`},
		{"city", "VARCHAR", `"distinct":4,"smallest":"<b>","largest":"Z","nulls":200,
			"frequent":[{"value":"Z","rows":1200},{"value":"<b>","rows":200},{"value":"a","rows":200}]`},
		{"NULLIF(city, 'z')", "VARCHAR", `"distinct":3,"smallest":"<b>","largest":"Köln","nulls":1400,
			"frequent":[{"value":"<b>","rows":200},{"value":"a","rows":200},{"value":"Köln","rows":200}]`},
		{"day", "DATE", `"distinct":4,"smallest":"2026-01-01","largest":"2026-01-04","frequent":[],"nulls":0,
			"histogram":{"low":1767225600000,"step":12960001,"heights":[400,0,0,0,0,0,600,0,0,0,0,0,0,600,0,0,0,0,0,400]}`},
		{"IF(id > 1, 18446744073709551615, 18446744073709551614)", "UNSIGNED BIGINT", `"distinct":2,"nulls":0,
			"smallest":"18446744073709551614","largest":"18446744073709551615",
			"frequent":[{"value":"18446744073709551615","rows":1999},{"value":"18446744073709551614","rows":1}]`},
		{"IF(id > 1, 1e308, -1e308)", "DOUBLE", `"distinct":2,"nulls":0,"smallest":"-1e308","largest":"1e308",
			"frequent":[{"value":"1e308","rows":1999},{"value":"-1e308","rows":1}]`},
		{"X'FF00'", "VARBINARY", `"distinct":1,"nulls":0,"smallest":"0xff00","largest":"0xff00",
			"frequent":[{"value":"0xff00","rows":2000}]`},
		{"JSON_ARRAY('é')", "JSON", `"distinct":1,"nulls":0,"smallest":"[\"é\"]","largest":"[\"é\"]",
			"frequent":[{"value":"[\"é\"]","rows":2000}]`},
		{"NULL", "NULL", `"distinct":0,"nulls":2000,"smallest":null,"largest":null,"frequent":[]`},
	} {
		text := "SELECT " + c.expression + " AS x, @v AS x FROM summarized ORDER BY id DESC -- ) comment"
		status, answer := summarize(t, text, []string{"SET @v = '文', sql_select_limit = 1"}, c.kind, "TEXT")
		require.Equal(t, http.StatusOK, status, answer)
		var got struct{ Columns []json.RawMessage }
		require.NoError(t, json.Unmarshal([]byte(answer), &got))
		require.JSONEq(t, `{"rows":2000,`+c.want+"}", string(got.Columns[0]), c.expression)
		require.Contains(t, string(got.Columns[1]), "文")
	}
}

// A summary repeats no effect of a statement.
func TestSummaryRepeatsNoEffects(t *testing.T) {
	run(t, "CREATE TABLE counted (n INT)", 1)
	run(t, "CREATE FUNCTION count_call() RETURNS INT DETERMINISTIC BEGIN INSERT INTO counted VALUES (1); RETURN 1; END", 1)
	t.Cleanup(func() {
		run(t, "DROP FUNCTION count_call", 1)
		run(t, "DROP TABLE counted", 1)
	})
	for text, reason := range map[string]string{
		"SELECT n FROM counted FOR UPDATE": "locks", "SELECT (SELECT n FROM counted FOR SHARE)": "locks",
		"SELECT n FROM counted LOCK IN SHARE MODE": "locks", "SELECT GET_LOCK('a', 0)": "locks",
		"SELECT @n := @n + 1": "assigns", "SHOW TABLES": "not a query", "CALL p()": "may write", "": "may write",
		"WITH c AS (SELECT 1) DELETE FROM counted": "syntax", "SELECT count_call()": "READ ONLY",
	} {
		status, answer := summarize(t, text, nil, "INT")
		require.NotEqual(t, http.StatusOK, status, text)
		require.Contains(t, answer, reason, text)
	}
	require.Equal(t, []string{"0"}, run(t, "SELECT COUNT(*) FROM counted", 1).values())
	status, answer := summarize(t, "SELECT 'for update' AS `get_lock`;", nil, "VARCHAR")
	require.Equal(t, http.StatusOK, status, answer)
}
