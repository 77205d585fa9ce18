package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// The log of a new cluster creates root once, before the first statement that needs it on a MySQL replica.
func TestLogCreatesRoot(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{LogBin: true})
	c.Exec("CREATE TABLE test.t (n INT)", "CREATE VIEW test.a AS SELECT n FROM test.t", "CREATE VIEW test.b AS SELECT n FROM test.a",
		"SHOW BINARY LOG STATUS")
	var statements []string
	for _, event := range sqltest.Query(t, c.DB, "SHOW BINLOG EVENTS").Records("") {
		if event["Event_type"] == "Query" {
			statements = append(statements, event["Info"])
		}
	}
	want := []string{
		"CREATE DATABASE", "CREATE TABLE", "CREATE USER IF NOT EXISTS 'root'@'%' ACCOUNT LOCK", "GRANT ALL", "VIEW `a`", "VIEW `b`",
	}
	require.Len(t, statements, len(want))
	for i, text := range statements {
		require.Contains(t, text, want[i])
	}
}
