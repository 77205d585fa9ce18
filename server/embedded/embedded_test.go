package embedded

import (
	"database/sql"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// Two clusters can run side by side, and a cluster that is reopened still has its data.
func TestReopenKeepsData(t *testing.T) {
	dir := t.TempDir()
	first := open(t, dir)
	exec(t, first, "CREATE TABLE t (v INT)", "INSERT INTO t VALUES (1), (2)")
	second := open(t, t.TempDir())
	exec(t, second, "CREATE TABLE t (v INT)")
	_, err := Open(dir)
	require.Error(t, err, "the directory is already in use")
	require.NoError(t, first.Close())
	require.NoError(t, first.Close())
	again := open(t, dir)
	db, err := sql.Open("mysql", again.DSN("test"))
	require.NoError(t, err)
	defer db.Close()
	require.Equal(t, 3, sqltest.Value[int](t, db, "SELECT SUM(v) FROM t"))
}

func open(t *testing.T, dir string) *Cluster {
	c, err := Open(dir)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	return c
}

func exec(t *testing.T, c *Cluster, statements ...string) {
	db, err := sql.Open("mysql", c.DSN("test"))
	require.NoError(t, err)
	defer db.Close()
	sqltest.Exec(t, db, statements...)
}
