package backup_test

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

const (
	patience = 2 * time.Minute
	tick     = 50 * time.Millisecond
)

func (r *fixture) now() uint64 {
	ts, err := r.client.TS(r.Context())
	require.NoError(r, err)
	return ts
}

// awaitSchedule returns the only schedule, once done holds for it.
func (r *fixture) awaitSchedule(done func(*backup.Schedule) bool) (s *backup.Schedule) {
	r.Helper()
	require.EventuallyWithT(r, func(t *assert.CollectT) {
		all, _, err := r.server.Gateway().Backups.Schedules(r.Context())
		require.NoError(t, err)
		require.Len(t, all, 1)
		s = all[0]
		require.True(t, done(s), "%+v", s)
	}, patience, tick)
	return s
}

// awaitLog returns the only schedule, once its log has all committed changes.
func (r *fixture) awaitLog() *backup.Schedule {
	r.Helper()
	now := r.now()
	return r.awaitSchedule(func(s *backup.Schedule) bool { return s.LogEnd.To > now && s.LastFull != 0 && !s.Failing() })
}

// flushSchedule has the schedule s, whose log interval is long, begin a new term, and waits for its first flush.
func (r *fixture) flushSchedule() *backup.Schedule {
	r.Helper()
	now := r.now()
	r.exec("ALTER BACKUP SCHEDULE s LOG EVERY 1 HOUR")
	return r.awaitSchedule(func(s *backup.Schedule) bool { return s.LogEnd.To > now && s.LastFull != 0 })
}

// shown returns the first row of SHOW BACKUP SCHEDULES by column.
func (r *fixture) shown() map[string]string {
	r.Helper()
	return sqltest.Query(r, r.db, "SHOW BACKUP SCHEDULES").First(r).Records("")[0]
}

func (r *fixture) refuses(statement, want string) {
	r.Helper()
	_, err := r.db.Exec(statement)
	require.ErrorContains(r, err, want, statement)
}

// barrier returns the timestamp of the GC barrier of the schedule s, or 0.
func (r *fixture) barrier() uint64 {
	state, err := r.cluster.PD().GCState(r.Context())
	require.NoError(r, err)
	for _, b := range state.GcBarriers {
		if b.BarrierId == "backup schedule s" {
			return b.BarrierTs
		}
	}
	return 0
}

func (r *fixture) gauge(name string) float64 {
	registry := prometheus.NewRegistry()
	require.NoError(r, registry.Register(r.server))
	families, err := registry.Gather()
	require.NoError(r, err)
	for _, f := range families {
		if f.GetName() == name {
			return f.Metric[0].GetGauge().GetValue()
		}
	}
	return -1
}

func (r *fixture) inspect() *backup.Contents {
	r.Helper()
	c, err := backup.Inspect(r.Context(), r.location)
	require.NoError(r, err)
	return c
}

// A schedule takes full backups beside its log, and deletes the expired ones. The times that it shows can be restored. Dropping it
// releases garbage collection and leaves the backups, which a new schedule continues.
func TestScheduleLifeCycle(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (1)",
		"CREATE BACKUP SCHEDULE S TO 'location' FULL EVERY 1 SECOND LOG EVERY 1 SECOND RETENTION 2 SECOND")
	first := r.awaitLog().Earliest
	r.exec("INSERT INTO t VALUES (2)", "ALTER TABLE t ADD v INT, ADD INDEX (v)")
	changed := r.now()
	r.awaitSchedule(func(s *backup.Schedule) bool { return s.Earliest > max(first, changed) })
	r.exec("ALTER BACKUP SCHEDULE s FULL EVERY 1 WEEK RETENTION 36 HOUR RATE_LIMIT = 5 MB/SECOND")
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		row := r.shown()
		assert.Equal(t, "running", row["State"], row)
		assert.Greater(t, row["Latest_restorable"], row["Earliest_restorable"])
		assert.Greater(t, r.inspect().Full[0].TS, changed)
		assert.Positive(t, r.gauge("scree_backup_restorable_time_seconds"))
	}, patience, tick)
	row := r.shown()
	require.Equal(t, "FULL EVERY 7 DAY LOG EVERY 1 SECOND RETENTION 36 HOUR HOLD 1 DAY RATE_LIMIT = 5 MB/SECOND", row["Options"])
	for _, column := range []string{"Earliest_restorable", "Latest_restorable"} {
		r.row(fmt.Sprintf("RESTORE TABLE t AS %s FROM 'location' RESTORED_TS = '%s'", column, row[column]))
		require.Equal(t, "3", r.row("SELECT SUM(id) FROM "+column))
	}
	r.awaitLog()
	r.check()
	require.NotZero(t, r.barrier())

	r.exec("DROP BACKUP SCHEDULE s", "DROP BACKUP SCHEDULE IF EXISTS s", "INSERT INTO t (id) VALUES (3)")
	require.Eventually(t, func() bool { return r.barrier() == 0 && r.gauge("scree_backup_failing") < 0 }, patience, tick)
	dropped := r.now()
	r.exec("CREATE BACKUP SCHEDULE other TO 'location' LOG EVERY 1 SECOND RETENTION 1 DAY")
	r.awaitSchedule(func(s *backup.Schedule) bool { return s.LastFull > dropped })
	r.awaitLog()
	r.check()
	require.Len(t, r.inspect().Ranges(), 1)
	require.NoError(t, r.inspect().Verify(t.Context(), nil))
}

func TestScheduleStatementsAreChecked(t *testing.T) {
	t.Parallel()
	r, other := newFixture(t), newFixture(t)
	r.row("BACKUP DATABASE * TO 'used'")
	r.exec("CREATE BACKUP SCHEDULE s TO 'location' RETENTION 1 DAY",
		"CREATE BACKUP SCHEDULE IF NOT EXISTS s TO 'ignored' RETENTION 1 DAY", "CREATE USER joe", "GRANT ALL ON test.* TO joe")
	r.awaitSchedule(func(s *backup.Schedule) bool { return s.LastFull != 0 })
	key := filepath.Join(filepath.Dir(r.location.String()), "key")
	require.NoError(t, os.WriteFile(key, []byte(strings.Repeat("0f", 32)), 0o600))
	const create = "CREATE BACKUP SCHEDULE n "
	for statement, want := range map[string]string{
		"CREATE BACKUP SCHEDULE s TO 'new' RETENTION 1 DAY":            "already exists",
		create[:len(create)-1] + strings.Repeat("n", 64) + " TO 'new'": "at most 64 characters",
		"ALTER BACKUP SCHEDULE n RETENTION 1 DAY":                      "Unknown backup schedule 'n'",
		"DROP BACKUP SCHEDULE n":                                       "Unknown backup schedule 'n'",
		"ALTER BACKUP SCHEDULE s":                                      "Error 1064",
		"ALTER BACKUP SCHEDULE s HOLD 1 DAY HOLD 2 DAY":                "Error 1064",
		"ALTER BACKUP SCHEDULE s RETENTION 1 MONTH":                    "Error 1064",
		"ALTER BACKUP SCHEDULE s RETENTION 0 DAY":                      "want 1 second to 50 years",
		"ALTER BACKUP SCHEDULE s RETENTION 999999999999 WEEK":          "want 1 second to 50 years",
		"ALTER BACKUP SCHEDULE s LOG EVERY 1 DAY":                      "must be more than twice",
		"ALTER BACKUP SCHEDULE s STARTS 'soon'":                        "Incorrect STARTS value",
		"ALTER BACKUP SCHEDULE s STARTS '9999-01-01 03:00:00'":         "Incorrect STARTS value",
		"ALTER BACKUP SCHEDULE s ENCRYPTION_KEYFILE = 'key'":           "another key needs another location",
		"ALTER BACKUP SCHEDULE s ENCRYPTION_KEYFILE = '../ke'":         "is not below the directory",
		create + "TO 'new'":                                            "needs a destination (TO) and a RETENTION",
		create + "RETENTION 1 DAY":                                     "needs a destination (TO) and a RETENTION",
		create + "TO '../new' RETENTION 1 DAY":                         "is not below the directory",
		create + "TO 'used' RETENTION 1 DAY":                           "is not empty",
		create + "TO 'location' RETENTION 1 DAY":                       "belongs to backup schedule s",
	} {
		r.refuses(statement, want)
	}
	joe := r.connectAs("joe")
	for _, statement := range []string{"SHOW BACKUP SCHEDULES", "DROP BACKUP SCHEDULE s", create + "TO 'new' RETENTION 1 DAY"} {
		_, err := joe.Exec(statement)
		require.ErrorContains(t, err, "SUPER or BACKUP_ADMIN", statement)
	}
	err := backup.WriteLog(t.Context(), r.client, backup.LogOptions{To: r.location, ClusterID: r.cluster.PD().ClusterID()})
	require.ErrorContains(t, err, "is the destination of a backup schedule")
	require.NoError(t, os.Symlink(r.location.String(), other.location.String()))
	other.refuses("CREATE BACKUP SCHEDULE s TO 'location' RETENTION 1 DAY", "has backups of another cluster")
}

// The credentials of a schedule are neither shown nor backed up.
func TestScheduleHidesCredentials(t *testing.T) {
	t.Parallel()
	r, url := newFixture(t), objectstoretest.Start(t).URL("bucket/shop")
	var err error
	r.location, err = objectstore.Open(url)
	require.NoError(t, err)
	r.exec("SET GLOBAL tidb_redact_log = OFF", "CREATE BACKUP SCHEDULE s TO '"+url+"' LOG EVERY 1 SECOND RETENTION 1 DAY")
	r.awaitLog()
	pairs, _ := r.restored()
	summary := r.row("SELECT query_sample_text AS text FROM information_schema.statements_summary HAVING text LIKE 'CREATE BACKUP%'")
	for _, text := range []string{fmt.Sprint(r.shown()), summary, fmt.Sprint(pairs)} {
		require.NotContains(t, text, "="+objectstoretest.SecretKey)
	}
	require.Contains(t, r.shown()["Destination"], "s3://bucket/shop")
}

// A schedule that cannot write shows why, and releases garbage collection after its HOLD although it is retried all the time. When
// it can write again, it restarts with a full backup, and shows that the earlier times do not lead up to the present.
func TestFailingScheduleIsVisibleAndReleasesGC(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for the HOLD")
	}
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE TABLE t (id INT)", "CREATE BACKUP SCHEDULE s TO 'location' LOG EVERY 1 SECOND RETENTION 1 DAY")
	r.awaitLog()
	obstacle := filepath.Join(r.location.String(), "log", "end.json.part") // only writes of the end marker fail
	require.Eventually(t, func() bool { return os.Mkdir(obstacle, 0o700) == nil }, patience, tick)
	require.NoError(t, os.WriteFile(filepath.Join(obstacle, "file"), nil, 0o600))
	stuck := r.awaitSchedule(func(s *backup.Schedule) bool { return s.Failing() }).LogEnd.To
	row := r.shown()
	require.Equal(t, "failing", row["State"])
	require.Contains(t, row["Error"], "end.json.part")
	require.Eventually(t, func() bool { return r.gauge("scree_backup_failing") == 1 }, patience, tick)
	require.Eventually(t, func() bool { return r.barrier() == stuck }, patience, tick)

	r.exec("ALTER BACKUP SCHEDULE s HOLD 5 SECOND")
	r.awaitSchedule(func(s *backup.Schedule) bool { return s.Earliest > stuck })
	require.NotEqual(t, stuck, r.barrier())
	require.NoError(t, os.RemoveAll(obstacle))
	r.exec("INSERT INTO t VALUES (1)", "ALTER BACKUP SCHEDULE s HOLD 1 DAY")
	r.awaitLog()
	r.check()
	require.NoError(t, r.inspect().Verify(t.Context(), nil))

	require.NoError(t, os.Rename(r.location.String(), r.location.String()+"-unmounted"))
	r.awaitSchedule(func(s *backup.Schedule) bool { return strings.Contains(s.LogError, "has no schedule.json") })
	require.NoError(t, os.RemoveAll(r.location.String())) // a flush may have been under way
	r.exec("ALTER BACKUP SCHEDULE s TO 'location'")
	r.awaitLog()
	r.check()
}

// A former owner that resumes cannot delete anything, and the end marker that it leaves causes no gap.
func TestFormerOwnerDoesNoHarm(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE TABLE t (id INT)", "CREATE BACKUP SCHEDULE s TO 'location' RETENTION 1 DAY FULL EVERY 1 SECOND")
	r.awaitSchedule(func(s *backup.Schedule) bool { return s.LastFull > s.Earliest && s.LogEnd.To != 0 })
	r.exec("ALTER BACKUP SCHEDULE s FULL EVERY 1 DAY")
	former := r.flushSchedule()
	former.Retention = time.Millisecond
	marker := filepath.Join(r.location.String(), "log", "end.json")
	stale, err := os.ReadFile(marker)
	require.NoError(t, err)
	r.exec("INSERT INTO t VALUES (1)")
	r.flushSchedule()
	fulls := len(r.inspect().Full)

	flushErr, retentionErr := backup.ResumeAsFormerOwner(t.Context(), r.server.Gateway().Backups, former)
	require.ErrorIs(t, flushErr, coordination.ErrNotLeader)
	require.ErrorIs(t, retentionErr, coordination.ErrNotLeader)
	r.check()
	r.flushSchedule()
	idle := r.flushSchedule().LogEnd.To
	require.Eventually(t, func() bool { return r.barrier() == idle }, patience, tick)
	_, _, err = r.cluster.PD().AdvanceTxnSafePoint(t.Context(), idle)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(marker, stale, 0o600))
	r.exec("INSERT INTO t VALUES (2)")
	r.flushSchedule()
	r.check()
	c := r.inspect()
	require.Len(t, c.Full, fulls)
	require.Len(t, c.Ranges(), 1)
	require.NoError(t, c.Verify(t.Context(), nil))
}

// What other clusters write below the destination of a schedule does not change what can be restored from it.
func TestScheduleIgnoresOtherClustersBelowIt(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE TABLE t (id INT PRIMARY KEY)", "CREATE BACKUP SCHEDULE s TO 'location' LOG EVERY 1 SECOND RETENTION 1 DAY")
	r.awaitLog()
	foreign := *r.inspect().Full[0].Manifest
	foreign.ClusterID, foreign.TS, foreign.Files = foreign.ClusterID+1, r.now(), nil
	for name, content := range map[string]any{
		"single/backup.json": foreign, "staging/schedule.json": "unreadable", "staging/full/1/backup.json": "unreadable",
		"other-key/backup.json": "unreadable", "other-log/log/1/raw.json": "unreadable",
	} {
		require.NoError(t, r.location.Put(t.Context(), name, func(w io.Writer) error { return json.NewEncoder(w).Encode(content) }))
	}
	r.exec("INSERT INTO t VALUES (7)")
	r.awaitLog()
	r.row("RESTORE TABLE t AS restored FROM 'location'")
	require.Equal(t, "7", r.row("SELECT SUM(id) FROM restored"))
}
