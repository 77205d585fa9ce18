package backup_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// restoreCluster restores a location into the running cluster.
func (r *fixture) restoreCluster(from objectstore.Store, at uint64) error {
	_, err := backup.Restore(r.Context(), r.client, r.server.Gateway().Etcd, backup.RestoreOptions{
		From: from, At: at, Dispatch: backup.Dispatch{Cluster: r.cluster.Backups()},
	})
	return err
}

// A running cluster gets the tables, accounts and settings of a point in time, but neither the schedule, the temporary tables nor
// the table locks of the original. A failed attempt shows nothing, blocks DDL and readiness, and can be repeated.
func TestOnlineRestore(t *testing.T) {
	t.Parallel()
	source, target := newFixture(t), newFixture(t)
	source.db.SetMaxOpenConns(1)
	target.db.SetMaxOpenConns(1)
	source.exec("CREATE DATABASE shop", "CREATE TABLE shop.t (id INT AUTO_INCREMENT PRIMARY KEY, v INT, KEY (v))",
		"INSERT INTO shop.t (v) VALUES (1), (2)", "ANALYZE TABLE shop.t", "SPLIT TABLE shop.t BY (2)",
		"CREATE TEMPORARY TABLE scratch (id INT PRIMARY KEY)", "INSERT INTO scratch VALUES (100)")
	key := kvclient.RawOptions{}
	require.NoError(t, source.client.Raw(key).Put(t.Context(), []byte("raw"), []byte("value")))
	source.exec("CREATE BACKUP SCHEDULE s TO 'location' LOG EVERY 1 SECOND RETENTION 1 DAY")
	source.awaitLog()
	source.exec("INSERT INTO shop.t (v) VALUES (4)", "CREATE USER joe IDENTIFIED BY 'pw'", "GRANT ALL ON test.* TO joe",
		"CREATE FUNCTION shop.twice (n INT) RETURNS INT DETERMINISTIC RETURN 2 * n", "SET GLOBAL max_connections = 77",
		"SET GLOBAL tidb_gc_life_time = '3h'", "LOCK TABLES shop.t WRITE")
	at := source.now()
	source.exec("DELETE FROM shop.t", "UNLOCK TABLES", "DROP USER joe")
	source.awaitLog()

	target.exec("CREATE USER root@'192.0.2.1'",
		"CREATE TEMPORARY TABLE scratch (id INT PRIMARY KEY)", "INSERT INTO scratch VALUES (5)")
	files, err := filepath.Glob(filepath.Join(source.location.String(), "full", "*", "0*.zst"))
	require.NoError(t, err)
	last := files[len(files)-1]
	require.NoError(t, os.Rename(last, last+".away"))
	require.ErrorIs(t, target.restoreCluster(source.location, at), os.ErrNotExist)
	target.refuses("SELECT * FROM shop.t", "shop")
	require.ErrorIs(t, target.ready(t.Context()), coordination.ErrRestoring)
	for _, statement := range []string{
		"CREATE TABLE t (id INT)", "CREATE TABLE t SELECT 1 AS id", "CREATE USER ann",
		"CREATE BACKUP SCHEDULE s TO 'location' RETENTION 1 DAY", "BACKUP DATABASE * TO 'partial'",
	} {
		target.refuses(statement, "run scree restore again")
	}
	require.NoError(t, os.Rename(last+".away", last))
	require.ErrorContains(t, target.restoreCluster(source.location, at+1), "the restore of another backup is unfinished")
	require.NoError(t, target.restoreCluster(source.location, 0), "continues with the time of the first attempt")
	require.NoError(t, target.ready(t.Context()))

	target.exec("INSERT INTO shop.t (v) VALUES (8)", "ADMIN CHECK TABLE shop.t", "CREATE TABLE fresh (id INT)")
	for query, want := range map[string]string{
		"SELECT shop.twice(SUM(v)) FROM shop.t": "30",
		"SELECT COUNT(*) FROM fresh":            "0",
		"SELECT SUM(id) FROM scratch":           "5",
		"SELECT GROUP_CONCAT(user, host ORDER BY user) FROM mysql.user WHERE user <> ''": "joe%,root%",
	} {
		require.Equal(t, want, target.row(query), query)
	}
	require.NoError(t, target.connectAs("joe:pw").Ping())
	raw, err := target.client.Raw(key).Get(t.Context(), []byte("raw"))
	require.NoError(t, err)
	require.Equal(t, "value", string(raw))
	table, err := target.server.Catalog().Current().Table("shop", "t")
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		stats, _ := target.server.Catalog().Stats(table.ID)
		return stats.Values != nil && target.row("SELECT CONCAT(@@global.max_connections, @@tidb_gc_life_time)") == "773h0m0s"
	}, patience, tick)
	schedules, _, err := target.server.Gateway().Backups.Schedules(t.Context())
	require.NoError(t, err)
	require.Empty(t, schedules)
	require.ErrorIs(t, target.restoreCluster(source.location, 0), catalog.ErrNotEmpty)
}

// An online restore overwrites nothing, and keeps the accounts if the backup has none.
func TestOnlineRestoreNeedsEmptyCluster(t *testing.T) {
	t.Parallel()
	source, target := newFixture(t), newFixture(t)
	source.exec("CREATE TABLE t (id INT)", "INSERT INTO t VALUES (7)")
	source.flushLog()
	for _, c := range []struct{ create, drop, found string }{
		{"CREATE DATABASE d", "DROP DATABASE d", "database d"},
		{"CREATE USER joe", "DROP USER joe", "account joe"},
		{"CREATE PROCEDURE p () SELECT 1", "DROP PROCEDURE p", "stored program test.p"},
		{"CREATE BACKUP SCHEDULE s TO 'location' RETENTION 1 DAY", "DROP BACKUP SCHEDULE s", "a backup schedule"},
		{"CREATE TABLE u (id INT)", "DROP TABLE u", "table test.u"},
		{"DO 1", "DO 1", "dropped data"},
	} {
		target.exec(c.create)
		require.ErrorContains(t, target.restoreCluster(source.location, 0), "found "+c.found)
		target.exec(c.drop)
	}
	require.NoError(t, target.server.Catalog().Purge(t.Context(), 1<<62))
	raw := target.client.Raw(kvclient.RawOptions{})
	require.NoError(t, raw.Put(t.Context(), []byte("key"), []byte("value")))
	require.ErrorContains(t, target.restoreCluster(source.location, 0), "keys of TiKV clients")
	require.NoError(t, raw.Delete(t.Context(), []byte("key")))

	target.exec("ALTER USER root IDENTIFIED BY 'pw'")
	require.NoError(t, target.restoreCluster(source.location, 0))
	require.Error(t, target.connectAs("root").Ping())
	target.db = target.connectAs("root:pw")
	require.Equal(t, "7", target.row("SELECT id FROM t"))
}
