package session_test

import (
	"database/sql"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// jobTest is a running ALTER TABLE that cannot finish while the transaction of holder uses the table.
type jobTest struct {
	holder *client
	job    *catalog.Job
	failed <-chan error // the result of the ALTER TABLE statement
}

// startJob starts an ALTER TABLE on c, for a table of several backfill batches. The job cannot finish until the holder's
// transaction ends.
func startJob(t *testing.T, c *client, clause string) *jobTest {
	for {
		j := tryJob(t, c, clause)
		if latestJob(t, j.job.Table.DB).Ended == 0 {
			return j
		}
		j.holder.exec(t, "rollback")
		t.Log("the job finished too early; retrying:", <-j.failed)
	}
}

// tryJob is one attempt of startJob.
func tryJob(t *testing.T, c *client, clause string) *jobTest {
	j := &jobTest{holder: connect(t, serverOf(t))}
	db := "job_" + strings.ToLower(strings.ReplaceAll(t.Name(), "/", "_"))
	before := latestJob(t, db)
	sqltest.Exec(t, j.holder,
		"drop database if exists "+db, "create database "+db, "use "+db, "set cte_max_recursion_depth = 20000",
		"create table t (id int primary key, a int, b varchar(20))",
		"insert into t with recursive n (i) as (select 1 union all select i + 1 from n where i < 12000) select i, i, 'x' from n")
	c.exec(t, "use "+db)
	j.failed = c.start(t, "alter table t "+clause)
	require.Eventually(t, func() bool {
		j.job = latestJob(t, db)
		return j.job != nil && (before == nil || j.job.ID != before.ID)
	}, time.Minute, time.Millisecond)
	j.holder.exec(t, "begin")
	j.holder.exec(t, "insert into t values (-1, 0, 'y')")
	return j
}

func latestJob(t *testing.T, db string) *catalog.Job {
	jobs, err := serverOf(t).catalog.Jobs(t.Context())
	require.NoError(t, err)
	for _, j := range jobs {
		if j.Table.DB == db {
			return j
		}
	}
	return nil
}

// await waits until the job ends in the given state, and checks that it left no keys behind.
func (j *jobTest) await(t *testing.T, state catalog.JobState) {
	require.Eventually(t, func() bool {
		job := latestJob(t, j.job.Table.DB)
		return job.ID == j.job.ID && job.Ended != 0 && job.State == state
	}, time.Minute, time.Millisecond)
	require.Eventually(t, func() bool { // the gateway loads the new schema after the job ends
		now, err := serverOf(t).catalog.Current().Table(j.job.Table.DB, "t")
		return err == nil && now.JobID == 0
	}, time.Minute, time.Millisecond)
	unused := []kvclient.KeyRange{
		kvclient.KeyRange(tablekey.TableRange(j.job.Table.ID)),
		{Start: tablekey.IndexPrefix(j.job.OldID, math.MinInt64), End: tablekey.IndexPrefix(j.job.OldID, 0)}, // change logs
	}
	if state == catalog.JobSynced {
		unused = unused[1:] // the new rows are in use; the old ones remain until garbage collection
	}
	require.Eventually(t, func() bool {
		ts, err := serverOf(t).client.TS(t.Context())
		require.NoError(t, err)
		for _, r := range unused {
			it := serverOf(t).client.Snapshot(ts).Scan(t.Context(), r, false)
			_, _, found, err := it.Next()
			it.Close()
			require.NoError(t, err)
			if found {
				return false
			}
		}
		return true
	}, time.Minute, time.Millisecond)
	var name, op, kind, text string
	require.NoError(t, j.holder.QueryRowContext(t.Context(), "check table t").Scan(&name, &op, &kind, &text))
	require.Equal(t, "OK", text)
	require.Equal(t, int64(12001), j.holder.ask(t, "select count(*) from t"))
}

// An ALTER TABLE continues after the gateway that runs it stops.
func TestAlterSurvivesGatewayShutdown(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for another gateway to take over")
	}
	parallel(t)
	cfg := serverOf(t).cfg
	cfg.GatewayID, cfg.SlowLog.Path = t.Name(), ""
	other := newServer(t, cfg)
	served := make(chan error, 1)
	go func() { served <- other.Serve(t.Context()) }()
	j := startJob(t, connect(t, other), "modify a varchar(20), add key (a)")
	require.NoError(t, other.Close())
	require.NoError(t, <-served)
	require.Error(t, <-j.failed)
	j.holder.exec(t, "commit")
	j.await(t, catalog.JobSynced)
	require.Equal(t, int64(1), j.holder.ask(t, "select count(*) from t where a = '77'"))
}

// KILL QUERY and ADMIN CANCEL DDL JOBS cancel an ALTER TABLE.
func TestAlterCancelled(t *testing.T) {
	if testing.Short() {
		t.Skip("fills large tables")
	}
	parallel(t)
	for name, test := range map[string]struct {
		end  func(*client, *jobTest) string
		code uint16
	}{
		"kill":   {func(c *client, _ *jobTest) string { return fmt.Sprintf("kill query %d", c.id) }, mysql.ErrQueryInterrupted},
		"cancel": {func(_ *client, j *jobTest) string { return fmt.Sprintf("admin cancel ddl jobs %d", j.job.ID) }, 8214},
	} {
		t.Run(name, func(t *testing.T) {
			c := connect(t, serverOf(t))
			j := startJob(t, c, "drop primary key")
			rows, err := connect(t, serverOf(t)).QueryContext(t.Context(), test.end(c, j))
			require.NoError(t, err)
			require.NoError(t, rows.Close())
			requireCode(t, test.code, <-j.failed)
			j.holder.exec(t, "commit")
			j.await(t, catalog.JobCancelled)
			require.Equal(t, int64(1),
				j.holder.ask(t, "select count(*) from information_schema.columns where table_schema = database() and column_key = 'PRI'"))
		})
	}
}

// Other DDL on the table waits for a running ALTER TABLE, or times out. ADMIN SHOW DDL JOBS lists the job.
func TestAlterBlocksOtherDDL(t *testing.T) {
	parallel(t)
	c := connect(t, serverOf(t))
	j := startJob(t, c, "modify b varchar(10) not null")
	d := connect(t, serverOf(t))
	d.exec(t, "use "+j.job.Table.DB)
	d.exec(t, "set lock_wait_timeout = 1")
	_, err := d.ExecContext(t.Context(), "drop table t")
	requireCode(t, mysql.ErrLockWaitTimeout, err)
	d.exec(t, "set lock_wait_timeout = 600")
	next := d.start(t, "alter table t add c int")
	j.holder.exec(t, "commit")
	require.NoError(t, <-j.failed)
	require.NoError(t, <-next)
	j.await(t, catalog.JobSynced)
	var id int64
	var db, table, kind, schema, state, comments string
	var ignored any
	var end sql.NullString
	require.NoError(t, d.QueryRowContext(t.Context(), fmt.Sprintf("admin show ddl jobs 50 where job_id = %d", j.job.ID)).Scan(
		&id, &db, &table, &kind, &schema, &ignored, &ignored, &ignored, &ignored, &ignored, &end, &state, &comments))
	require.Equal(t, []string{j.job.Table.DB, "t", "alter table", "public", "synced", ""},
		[]string{db, table, kind, schema, state, comments})
	require.True(t, end.Valid)
}
