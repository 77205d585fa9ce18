package mysqlimport_test

import (
	"database/sql"
	"os"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/cmd/scree/internal/mysqlimport"
	"github.com/scree-db/scree/tests/lib/mariadbtest"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// fixture is a source and a cluster.
type fixture struct {
	source, cluster         *sql.DB
	sourceAddr, clusterAddr string
	mariaDB                 bool
}

// forEachSource runs test with MariaDB and with MySQL as the source.
func forEachSource(t *testing.T, test func(t *testing.T, f *fixture)) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Run("MariaDB", func(t *testing.T) {
		test(t, newFixture(t, mariadbtest.Start(t, "--log-bin=bin", "--binlog-format=ROW", "--server-id=7"), true))
	})
	t.Run("MySQL", func(t *testing.T) {
		addr := os.Getenv("SCREE_TEST_MYSQL")
		if addr == "" {
			t.Skip("SCREE_TEST_MYSQL is not set")
		}
		test(t, newFixture(t, addr, false))
	})
}

func newFixture(t *testing.T, addr string, mariaDB bool) *fixture {
	f := &fixture{sourceAddr: addr, clusterAddr: testcluster.Start(t, testcluster.Options{}).Gateway.Addr().String(), mariaDB: mariaDB}
	f.source, f.cluster = mariadbtest.Connect(t, addr), mariadbtest.Connect(t, f.clusterAddr)
	f.source.SetMaxIdleConns(0) // so that session variables do not outlive a script
	return f
}

// database creates a database at the source, runs script in it, and returns the options to copy it once.
func (f *fixture) database(t *testing.T, name, script string) mysqlimport.Options {
	run(t, f.source, "CREATE DATABASE "+name+" CHARACTER SET utf8mb4")
	t.Cleanup(func() { run(t, f.source, "DROP DATABASE "+name) })
	run(t, f.source, "USE "+name+"; "+script)
	source, err := mysqlimport.ParseURL("mysql://root@" + f.sourceAddr + "/" + name)
	require.NoError(t, err)
	return mysqlimport.Options{Source: source, Server: login(f.clusterAddr, "root", ""), Connections: 2}
}

// createUser creates an account at the source for the duration of the test.
func (f *fixture) createUser(t *testing.T, name, options string) {
	run(t, f.source, "CREATE USER "+name+" "+options)
	t.Cleanup(func() { run(t, f.source, "DROP USER "+name) })
}

// requireSame checks that a query has the same result on both sides.
func (f *fixture) requireSame(t *testing.T, text string) {
	t.Helper()
	want := query(t, f.source, text)
	require.NotEmpty(t, want, text)
	require.Equal(t, want, query(t, f.cluster, text), text)
}

// copyExactly copies a database and checks that neither Copy nor Verify reports a difference.
func copyExactly(t *testing.T, o mysqlimport.Options) *mysqlimport.Result {
	t.Helper()
	r, err := mysqlimport.Copy(t.Context(), o)
	require.NoError(t, err)
	require.Empty(t, r.Problems)
	require.Empty(t, differences(t, o))
	return r
}

func differences(t *testing.T, o mysqlimport.Options) []string {
	t.Helper()
	c, err := mysqlimport.Verify(t.Context(), o)
	require.NoError(t, err)
	return c.Differences
}

func login(addr, user, password string) *mysql.Config {
	c := mysql.NewConfig()
	c.Net, c.Addr, c.User, c.Passwd = "tcp", addr, user, password
	return c
}

var run = sqltest.Exec

// query returns a result as text, with spaces between values and semicolons between rows.
func query(t *testing.T, db *sql.DB, text string) string {
	t.Helper()
	return strings.Join(sqltest.Query(t, db, text).Lines(" ", "NULL"), "; ")
}
