package mysqlimport_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/cmd/scree/internal/mysqlimport"
	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
	"github.com/scree-db/scree/tests/lib/mariadbtest"
)

func TestSwitchChecksChannels(t *testing.T) {
	forEachSource(t, func(t *testing.T, f *fixture) {
		const a, b, ab = "scree_a", "scree_b", "scree_a_scree_b"
		var o mysqlimport.Options
		for _, db := range []string{a, b, ab} {
			o = f.database(t, db, "CREATE TABLE t (id INT PRIMARY KEY); CREATE VIEW v AS SELECT 1 AS one")
		}
		defer run(t, f.source, "SET GLOBAL read_only = 0")
		of := func(databases ...string) mysqlimport.Options {
			o.Source.Databases, o.Follow, o.Users = databases, true, true
			return o
		}
		follow := func(databases ...string) string {
			r, err := mysqlimport.Copy(t.Context(), of(databases...))
			require.NoError(t, err)
			return r.Channel
		}
		refused := func(want string, databases ...string) {
			t.Helper()
			_, err := mysqlimport.Switch(t.Context(), of(databases...))
			require.ErrorContains(t, err, want)
			require.Equal(t, "0", query(t, f.source, "SELECT @@read_only + 0"))
		}
		run(t, f.cluster, "SET GLOBAL sql_replica_skip_counter = 1")
		_, err := mysqlimport.Copy(t.Context(), of(a, b))
		require.ErrorContains(t, err, "would skip transactions")
		run(t, f.cluster, "SET GLOBAL sql_replica_skip_counter = 0")

		first := follow(a, b)
		refused("does not follow this source for database "+ab, ab)
		refused("also replicates "+b, a)
		require.NotEqual(t, first, follow(ab))

		if f.mariaDB {
			addr := o.Source.Server.Addr
			o.Source.Server.Addr = mariadbtest.Start(t, "--log-bin=bin", "--binlog-format=ROW")
			other := mariadbtest.Connect(t, o.Source.Server.Addr)
			run(t, other, "CREATE DATABASE "+ab)
			for id, want := range map[int]string{8: "has server_id 8", 7: "the addressed server has no "} {
				run(t, other, "SET GLOBAL server_id = "+strconv.Itoa(id))
				refused(want, ab)
			}
			o.Source.Server.Addr = addr
		}

		channel := " FOR CHANNEL '" + first + "';"
		ignore := func(tables string) {
			run(t, f.cluster, "STOP REPLICA"+channel+"CHANGE REPLICATION FILTER REPLICATE_IGNORE_TABLE = ("+tables+")"+channel+
				"START REPLICA"+channel)
		}
		ignore("scree_a.t")
		refused("Replicate_Ignore_Table = scree_a.t", a, b)
		ignore("")
		run(t, f.cluster, "DROP VIEW scree_b.v")
		refused("the cluster lacks view scree_b.v", a, b)
		run(t, f.cluster, "CREATE VIEW scree_b.v AS SELECT 1 AS one")

		run(t, f.source, "INSERT INTO scree_b.t VALUES (1); INSERT INTO "+ab+".t VALUES (2)")
		_, err = mysqlimport.Switch(t.Context(), of(b, ab, a))
		require.NoError(t, err)
		f.requireSame(t, "SELECT * FROM scree_b.t, "+ab+".t AS u")
		require.Empty(t, query(t, f.cluster, "SHOW REPLICA STATUS"))
	})
}

// A channel's position belongs to the copy that it was created for.
func TestReplacedDatabase(t *testing.T) {
	forEachSource(t, func(t *testing.T, f *fixture) {
		o := f.database(t, "scree_replaced", "CREATE TABLE t (id INT PRIMARY KEY)")
		defer run(t, f.source, "SET GLOBAL read_only = 0")
		copyWith := func(follow bool) {
			o.Follow = follow
			_, err := mysqlimport.Copy(t.Context(), o)
			require.NoError(t, err)
		}
		copyWith(true)
		run(t, f.cluster, "STOP REPLICA; DROP DATABASE scree_replaced")
		copyWith(false)
		require.Empty(t, query(t, f.cluster, "SHOW REPLICA STATUS"))

		run(t, f.cluster, "DROP DATABASE scree_replaced")
		copyWith(true)
		location := "'" + objectstoretest.Start(t).URL("bucket/replaced") + "'"
		run(t, f.cluster, "BACKUP DATABASE scree_replaced TO "+location)
		run(t, f.cluster, "DROP DATABASE scree_replaced")
		run(t, f.cluster, "RESTORE DATABASE scree_replaced FROM "+location)
		cutover, err := mysqlimport.Switch(t.Context(), o)
		require.NoError(t, err)
		require.Len(t, cutover.ChannelWarnings, 2)
		require.Contains(t, cutover.ChannelWarnings[0], "DROP DATABASE was issued for scree_replaced")
		require.Contains(t, cutover.ChannelWarnings[1], "RESTORE was issued for scree_replaced")
	})
}

func TestSwitchNamesMissedEventRuns(t *testing.T) {
	forEachSource(t, func(t *testing.T, f *fixture) {
		defer run(t, f.source, "SET GLOBAL read_only = 0; SET GLOBAL event_scheduler = "+query(t, f.source, "SELECT @@event_scheduler"))
		o := f.database(t, "scree_events", `SET GLOBAL event_scheduler = OFF; SET time_zone = '+05:00';
			CREATE EVENT later ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DO 1;
			CREATE EVENT missed ON SCHEDULE EVERY 1 DAY DO DO 1;
			CREATE EVENT once ON SCHEDULE AT NOW() + INTERVAL 1 SECOND ON COMPLETION PRESERVE DO DO 1`)
		o.Follow = true
		_, err := mysqlimport.Copy(t.Context(), o)
		require.NoError(t, err)
		due := func(name string) string {
			return query(t, f.source, "SELECT IFNULL(starts, execute_at) FROM information_schema.events WHERE event_name = '"+name+"'")
		}
		overdue := "SELECT UTC_TIMESTAMP() + INTERVAL 5 HOUR >= '" + due("once") + "'"
		require.Eventually(t, func() bool { return query(t, f.source, overdue) == "1" }, time.Minute, 20*time.Millisecond)
		cutover, err := mysqlimport.Switch(t.Context(), o)
		require.NoError(t, err)
		require.Len(t, cutover.ChannelWarnings, 3)
		for i, name := range []string{"missed", "once"} {
			require.Contains(t, cutover.ChannelWarnings[i], name+" may be missing, incomplete or repeated: due at "+due(name))
		}
		require.Contains(t, cutover.ChannelWarnings[2], "scree_events.once has ended")
		require.Equal(t, "later; missed",
			query(t, f.cluster, "SELECT event_name FROM information_schema.events WHERE status = 'ENABLED' ORDER BY 1"))
	})
}

// A source that has lost the end of its log assigns the same GTIDs and positions to other transactions.
func TestSourceReusesLog(t *testing.T) {
	forEachSource(t, func(t *testing.T, f *fixture) {
		o := f.database(t, "scree_reused", "CREATE TABLE t (id INT PRIMARY KEY)")
		reset := "RESET BINARY LOGS AND GTIDS;"
		if f.mariaDB {
			reset = "RESET MASTER;"
		}
		run(t, f.source, reset+"INSERT INTO scree_reused.t VALUES (1)")
		o.Follow = true
		r, err := mysqlimport.Copy(t.Context(), o)
		require.NoError(t, err)
		run(t, f.source, "INSERT INTO scree_reused.t VALUES (2)")
		require.NoError(t, mysqlimport.CatchUp(t.Context(), o, r.Channel, nil))
		run(t, f.cluster, "STOP REPLICA")
		run(t, f.source, reset+"INSERT INTO scree_reused.t VALUES (3); INSERT INTO scree_reused.t VALUES (4)")
		run(t, f.cluster, "START REPLICA")
		require.Eventually(t, func() bool {
			return strings.Contains(query(t, f.cluster, "SHOW REPLICA STATUS"), "restored from an older copy")
		}, 30*time.Second, 20*time.Millisecond)
		_, err = mysqlimport.Switch(t.Context(), o)
		require.ErrorContains(t, err, "restored from an older copy")
	})
}

// A table whose values DDL may have changed holds up the switch until the channel has compared it.
func TestSwitchNeedsVerifiedTables(t *testing.T) {
	forEachSource(t, func(t *testing.T, f *fixture) {
		o := f.database(t, "scree_unverified", "CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 2)")
		defer run(t, f.source, "SET GLOBAL read_only = 0")
		f.createUser(t, "scree_reader", "")
		run(t, f.source, "GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO scree_reader")
		o.Follow = true
		r, err := mysqlimport.Copy(t.Context(), o)
		require.NoError(t, err)
		connectAs := func(user string) {
			run(t, f.cluster, "STOP REPLICA; CHANGE REPLICATION SOURCE TO SOURCE_USER = '"+user+"' FOR CHANNEL '"+r.Channel+"';"+
				"START REPLICA")
		}
		connectAs("scree_reader")
		run(t, f.source, "ALTER TABLE scree_unverified.t MODIFY v DOUBLE")
		_, err = mysqlimport.Switch(t.Context(), o)
		require.ErrorContains(t, err, "the rows of scree_unverified.t are not verified after DDL: cannot read the source")
		require.Equal(t, "0", query(t, f.source, "SELECT @@read_only + 0"))

		connectAs("root")
		run(t, f.source, "ALTER TABLE scree_unverified.t MODIFY v DECIMAL(5,1)")
		cutover, err := mysqlimport.Switch(t.Context(), o)
		require.NoError(t, err)
		require.NotContains(t, strings.Join(cutover.ChannelWarnings, "\n"), "not verified")
	})
}
