package flightsql_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Statements outside a transaction commit and return all rows, whatever the global defaults are.
func TestGlobalDefaults(t *testing.T) {
	admin := connect(t)
	admin.exec("CREATE TABLE test.kept (a INT)")
	admin.exec("SET GLOBAL autocommit = 0, GLOBAL sql_select_limit = 1")
	defer admin.exec("SET GLOBAL autocommit = DEFAULT, GLOBAL sql_select_limit = DEFAULT")
	connect(t).exec("INSERT INTO test.kept VALUES (1), (2)")
	require.Len(t, connect(t).query("SELECT a FROM test.kept"), 2)
}
