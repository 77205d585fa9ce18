package embedded

import (
	"database/sql"
	"testing"

	"github.com/stretchr/testify/require"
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
	var sum int
	require.NoError(t, db.QueryRow("SELECT SUM(v) FROM t").Scan(&sum))
	require.Equal(t, 3, sum)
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
	for _, s := range statements {
		_, err := db.Exec(s)
		require.NoError(t, err, s)
	}
}
