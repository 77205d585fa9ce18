package backup_test

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/recoveryepoch"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

var allRows = kvclient.KeyRange{Start: []byte("t"), End: catalog.TemporaryRows().Start}

// removals take data from the cluster without writing a version. Each begins with changes that the log has yet to read.
var removals = map[string]func(*fixture){
	"unsafe recovery": func(r *fixture) {
		_, err := r.etcd.Put(r.Context(), recoveryepoch.RecordKey, fmt.Sprintf(`{"stores":[%d],"done":true}`, r.now()))
		require.NoError(r, err)
		require.NoError(r, r.client.DeleteRange(r.Context(), allRows))
	},
	"purge on a full disk": func(r *fixture) {
		r.exec("CREATE TABLE short (id INT PRIMARY KEY)", "INSERT INTO short VALUES (1)", "DROP TABLE short")
		require.NoError(r, r.server.Catalog().Purge(r.Context(), math.MaxInt64))
	},
	"flashback of an index": func(r *fixture) {
		past := r.now()
		r.exec("ALTER TABLE t ADD INDEX k (v)", fmt.Sprintf("FLASHBACK CLUSTER TO TSO %d", past), "ALTER TABLE t ADD INDEX other (v, id)")
	},
	"range deletion of a client": func(r *fixture) {
		require.NoError(r, r.client.DeleteRange(r.Context(), kvclient.KeyRange{Start: []byte("a"), End: []byte("b")}))
	},
}

// A log does not continue past a removal of data. It restarts with a full backup, and only the times in between are not restorable.
func TestLogRestartsAfterRemovals(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		setup string
		flush func(*fixture)
	}{
		"command": {"DO 0", (*fixture).flushLog},
		"schedule": {"CREATE BACKUP SCHEDULE s TO 'location' LOG EVERY 1 HOUR RETENTION 1 DAY", func(r *fixture) {
			r.flushSchedule()
			r.awaitSchedule(func(s *backup.Schedule) bool { return !s.Failing() })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, ranges := newFixture(t), 1
			r.exec("CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, v INT)", test.setup)
			for _, removal := range slices.Sorted(maps.Keys(removals)) {
				r.exec("INSERT INTO t (v) VALUES (1)")
				test.flush(r)
				removals[removal](r)
				r.exec("INSERT INTO t (v) VALUES (2)")
				test.flush(r)
				r.check()
				ranges++
				require.Len(t, r.inspect().Ranges(), ranges, removal)
			}
		})
	}
}

// Schema changes keep the data that they remove until garbage collection, so the log continues.
func TestLogContinuesPastSchemaChanges(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE TABLE t (id VARCHAR(9) PRIMARY KEY, v INT, w TEXT, KEY k (v), FULLTEXT f (w))", "CREATE DATABASE d",
		"CREATE TABLE p (id INT) PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (5), PARTITION b VALUES LESS THAN (9))",
		"INSERT INTO t VALUES ('a', 1, 'word'), ('b', 1, 'word')", "CREATE TABLE d.t (id INT)", "CREATE TEMPORARY TABLE own (id INT)")
	r.flushLog()
	r.refuses("ALTER TABLE t ADD UNIQUE (v)", "Duplicate entry")
	r.exec("ALTER TABLE t DROP INDEX k", "ALTER TABLE t DROP INDEX f", "ALTER TABLE t MODIFY v VARCHAR(9)", "TRUNCATE t",
		"ALTER TABLE p DROP PARTITION a", "ALTER TABLE p TRUNCATE PARTITION b", "ALTER TABLE p REMOVE PARTITIONING", "DROP TABLE p",
		"CREATE MATERIALIZED VIEW m AS SELECT id, v FROM t", "DROP MATERIALIZED VIEW m", "DROP DATABASE d")
	r.flushLog()
	r.check()
	require.Len(t, r.inspect().Full, 1)
}

// A schedule stops if the whole cluster has returned to an older copy, although nothing has recorded that. The abandoned history
// stays restorable, and the new one goes to another location.
func TestScheduleStopsAfterOlderCopy(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE TABLE t (id INT PRIMARY KEY)", "CREATE BACKUP SCHEDULE s TO 'location' LOG EVERY 1 HOUR RETENTION 1 DAY")
	r.flushSchedule()
	startCurrent, startOlder := r.fork()
	r = startCurrent()
	r.exec("INSERT INTO t VALUES (1)")
	r.flushSchedule()
	r.stop()

	r = startOlder()
	r.exec("INSERT INTO t VALUES (2)")
	r.awaitSchedule(func(s *backup.Schedule) bool { return strings.Contains(s.LogError, "has returned to an older state") })
	r.exec("ALTER BACKUP SCHEDULE s TO 'new' LOG EVERY 1 SECOND")
	r.awaitLog()
	for location, want := range map[string]string{"location": "1", "new": "2"} {
		r.row(fmt.Sprintf("RESTORE TABLE t AS from_%s FROM '%[1]s'", location))
		require.Equal(t, want, r.row("SELECT SUM(id) FROM from_"+location))
	}
}
