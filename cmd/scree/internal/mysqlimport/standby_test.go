package mysqlimport_test

import (
	"context"
	"database/sql"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/cmd/scree/internal/mysqlimport"
	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestStandbyMishaps takes two clusters through what the manual's procedures do not plan for. Each step builds on the last.
func TestStandbyMishaps(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	a, b := testcluster.Start(t, testcluster.Options{LogBin: true}), testcluster.Start(t, testcluster.Options{LogBin: true})
	pair := func(cluster, source *testcluster.Cluster) mysqlimport.Options {
		from, err := mysqlimport.ParseURL("mysql://root@" + source.Gateway.Addr().String())
		require.NoError(t, err)
		return mysqlimport.Options{Source: from, Server: login(cluster.Gateway.Addr().String(), "root", ""), Users: true, Follow: true}
	}
	ctx := t.Context()
	run(t, a.DB, `CREATE TABLE t (id INT PRIMARY KEY, at DATETIME) TTL = at + INTERVAL 1 DAY; INSERT INTO t VALUES (1, NULL);
		CREATE TABLE reports_progress (id INT PRIMARY KEY, v LONGTEXT); INSERT INTO reports_progress VALUES (1, REPEAT('x', 1100000));
		CREATE USER u; CREATE TABLE gone (a INT); GRANT SELECT, INSERT ON gone TO u WITH GRANT OPTION; DROP TABLE gone;
		CREATE EVENT idle ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DISABLE ON SLAVE DO DO 1`)

	// TTL jobs spare the tables of a running copy.
	for _, start := range []func(context.Context, mysqlimport.Options) (*mysqlimport.Result, error){
		mysqlimport.Copy, mysqlimport.BecomeStandby,
	} {
		require.Empty(t, query(t, b.DB, "SHOW REPLICA STATUS"))
		interrupted, interrupt := context.WithCancel(ctx)
		var spared atomic.Bool
		o := pair(b, a)
		o.Progress = func(int64, int64) {
			atSource, err := replica.ExpiresAtSource(ctx, b.Client, "test", "t")
			spared.Store(atSource && err == nil)
			interrupt()
		}
		_, err := start(interrupted, o)
		interrupt()
		require.Error(t, err)
		require.True(t, spared.Load())
	}

	// An interrupted copy is not switched to, and can be repeated, even if it could not clean up.
	require.Equal(t, "1", query(t, b.DB, "SELECT @@read_only + 0"))
	run(t, b.DB, "CREATE TABLE test.half (id INT PRIMARY KEY)")
	_, err := mysqlimport.ForceSwitch(ctx, pair(b, a))
	require.ErrorContains(t, err, "first copy is incomplete")
	r, err := mysqlimport.BecomeStandby(ctx, pair(b, a))
	require.NoError(t, err)
	require.Empty(t, r.Problems)
	require.Equal(t, "DISABLED", eventStatus(t, b.DB, "idle"))
	run(t, a.DB, "REVOKE INSERT ON test.gone FROM u")

	// The standby repeats what the log only implies: the grant to a routine's creator, the counter of a reloaded table, and the
	// collation of a restored routine.
	run(t, a.DB, `GRANT CREATE ROUTINE ON test.* TO u; CREATE TABLE test.counted (id INT AUTO_INCREMENT PRIMARY KEY, x INT);
		INSERT INTO test.counted VALUES (1, 1), (500, 1); DELETE FROM test.counted WHERE id = 500;
		ALTER TABLE test.counted MODIFY x TEXT`)
	run(t, a.DB, "DROP TABLE test.counted; RECOVER TABLE test.counted; CREATE ROLE dev; GRANT ALL ON test.* TO dev; GRANT dev TO u")
	creator, err := sql.Open("mysql", "u@tcp("+a.Gateway.Addr().String()+")/test?multiStatements=true")
	require.NoError(t, err)
	run(t, creator, "CREATE PROCEDURE own() DO 1; SET ROLE dev; CREATE PROCEDURE by_role() DO 1")
	require.NoError(t, creator.Close())
	backup := "'" + objectstoretest.Start(t).URL("bucket/r") + "'"
	run(t, a.DB, `REVOKE EXECUTE ON PROCEDURE test.own FROM u; CREATE DATABASE r; CREATE FUNCTION r.f() RETURNS INT RETURN 'a' = 'Ä';
		BACKUP DATABASE r TO `+backup+"; DROP DATABASE r; RESTORE DATABASE r FROM "+backup)
	compared, err := mysqlimport.Verify(ctx, pair(b, a))
	require.NoError(t, err)
	require.Empty(t, compared.Differences)
	run(t, a.DB, "DROP DATABASE r")
	_, err = b.DB.Exec("RESTORE DATABASE r AS other FROM " + backup)
	require.ErrorContains(t, err, "1290")
	require.Equal(t, "1", query(t, b.DB, "SELECT auto_increment > 500 FROM information_schema.tables WHERE table_name = 'counted'"))

	// A local write at the standby holds up the switch until it is undone.
	writeLocally := func(c *testcluster.Cluster, statement string) {
		run(t, c.DB, "SET GLOBAL read_only = 0; "+statement+"; SET GLOBAL super_read_only = 1")
	}
	writeLocally(b, "INSERT INTO test.t VALUES (2, NULL)")
	_, err = mysqlimport.Switch(ctx, pair(b, a))
	require.ErrorContains(t, err, "keep writing to the source: the standby has been writable: table test.t differs")
	writeLocally(b, "DELETE FROM test.t WHERE id = 2")

	// The switch names a run whose event is already dropped, and settles an event that is overdue.
	run(t, a.DB, "CREATE EVENT slow ON SCHEDULE AT NOW() DO DO SLEEP(3600)")
	require.Eventually(t, func() bool { return eventStatus(t, a.DB, "slow") == "" }, time.Minute, 20*time.Millisecond)
	run(t, a.DB, `SET GLOBAL event_scheduler = OFF; SET timestamp = 1700000000;
		CREATE EVENT test.overdue ON SCHEDULE AT NOW() + INTERVAL 1 SECOND ON COMPLETION PRESERVE DO DO 1; SET timestamp = DEFAULT`)
	cutover, err := mysqlimport.Switch(ctx, pair(b, a))
	require.NoError(t, err)
	require.True(t, cutover.Reversible)
	require.Contains(t, strings.Join(cutover.ChannelWarnings, "\n"), "A run of event test.slow was under way")
	_, err = mysqlimport.Switch(ctx, pair(b, a))
	require.ErrorContains(t, err, "already the primary")
	require.NotContains(t, err.Error(), "keep writing to the source")
	_, err = mysqlimport.BecomeStandby(ctx, pair(a, b))
	require.NoError(t, err)
	require.Equal(t, "DISABLED", eventStatus(t, a.DB, "overdue"))
	require.Equal(t, "DISABLED", eventStatus(t, a.DB, "idle"), "a forced switch would enable it")

	// A former primary that has been written cannot follow.
	_, err = mysqlimport.Switch(ctx, pair(a, b))
	require.NoError(t, err)
	writeLocally(b, "INSERT INTO test.t VALUES (3, NULL)")
	_, err = mysqlimport.BecomeStandby(ctx, pair(b, a))
	require.ErrorContains(t, err, "has been written since the switch")

	// A forced switch learns from a live primary that nothing is missing. It enables no event that did not run there.
	run(t, b.DB, "SET GLOBAL read_only = 0; RESET REPLICA ALL; DROP DATABASE test")
	_, err = mysqlimport.BecomeStandby(ctx, pair(b, a))
	require.NoError(t, err)
	run(t, a.DB, "CREATE EVENT test.later ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DISABLE ON SLAVE DO DO 1")
	forced, err := mysqlimport.ForceSwitch(ctx, pair(b, a))
	require.NoError(t, err)
	require.True(t, forced.Complete)
	require.Equal(t, "DISABLED", eventStatus(t, b.DB, "later"))
}

// A reload empties the standby's table first. If the primary is lost then, rows that are much older must not vanish.
func TestForcedSwitchDuringReload(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	a, b := testcluster.Start(t, testcluster.Options{LogBin: true}), testcluster.Start(t, testcluster.Options{LogBin: true})
	from, err := mysqlimport.ParseURL("mysql://root@" + a.Gateway.Addr().String())
	require.NoError(t, err)
	o := mysqlimport.Options{Source: from, Server: login(b.Gateway.Addr().String(), "root", ""), Users: true, Follow: true}
	run(t, a.DB, "CREATE TABLE t (id INT PRIMARY KEY, n CHAR(3)); INSERT INTO t VALUES (1, '7'), (2, '8')")
	_, err = mysqlimport.BecomeStandby(t.Context(), o)
	require.NoError(t, err)
	run(t, b.DB, "STOP REPLICA")
	run(t, a.DB, "ALTER TABLE test.t MODIFY n INT")
	executed := query(t, a.DB, "SELECT @@global.gtid_executed")
	rows := executed[:strings.IndexByte(executed, ':')+1] + executed[strings.LastIndexByte(executed, '-')+1:]
	run(t, b.DB, "START REPLICA UNTIL SQL_BEFORE_GTIDS = '"+rows+"' FOR CHANNEL 'standby'")
	const isAltered = "SELECT data_type = 'int' FROM information_schema.columns WHERE table_name = 't' AND column_name = 'n'"
	require.Eventually(t, func() bool { return query(t, b.DB, isAltered) == "1" }, time.Minute, 20*time.Millisecond)

	run(t, b.DB, "STOP REPLICA")
	_, err = mysqlimport.ForceSwitch(t.Context(), o)
	require.ErrorContains(t, err, "the former rows of `test`.`t` are now in scree_before_reload_1")
	require.Equal(t, "1", query(t, b.DB, "SELECT @@read_only + 0"))
	run(t, b.DB, "INSERT IGNORE INTO test.t SELECT * FROM test.scree_before_reload_1")
	_, err = mysqlimport.ForceSwitch(t.Context(), o)
	require.NoError(t, err)
	require.Equal(t, "15", query(t, b.DB, "SELECT SUM(n) FROM test.t"))
}

func eventStatus(t *testing.T, db *sql.DB, name string) string {
	return query(t, db, "SELECT status FROM information_schema.events WHERE event_name = '"+name+"'")
}
