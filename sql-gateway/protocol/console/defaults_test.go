package console_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

// A statement that reports success is committed, or the response says that it was rolled back.
func TestWritesAreCommittedOrReported(t *testing.T) {
	run(t, "CREATE TABLE kept (a INT)", 0)
	run(t, "CREATE PROCEDURE leaves_open() BEGIN START TRANSACTION; INSERT INTO kept VALUES (9); END", 0)
	run(t, "SET GLOBAL autocommit = 0, GLOBAL sql_select_limit = 1", 0)
	defer run(t, "SET GLOBAL autocommit = DEFAULT, GLOBAL sql_select_limit = DEFAULT", 0)
	run(t, "INSERT INTO kept VALUES (1)", 0)

	const rolledBack = "its changes were rolled back"
	status, text := ask(t, open, "/api/query", `{"db": "test", "sql": "CALL leaves_open()"}`, nil)
	require.NotEqual(t, http.StatusOK, status)
	require.Contains(t, text, rolledBack)
	for _, script := range []string{"BEGIN; INSERT INTO kept VALUES (8)", "BEGIN; INSERT INTO kept VALUES (8); SELECT missing"} {
		_, text = ask(t, open, "/api/script", `{"db": "test", "sql": "`+script+`"}`, nil)
		require.Contains(t, text, rolledBack)
	}
	_, text = ask(t, open, "/api/script",
		`{"db": "test", "sql": "BEGIN; INSERT INTO kept VALUES (2); COMMIT; BEGIN; SELECT 1"}`, nil)
	require.NotContains(t, text, rolledBack)
	require.Equal(t, []string{"1", "2"}, run(t, "SELECT a FROM kept ORDER BY a", 0).values())
}
