package session_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/cluster/ttlworker"
	"github.com/scree-db/scree/sql-gateway/jobs"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// newTTLWorker returns a TTL worker that uses *now as its clock. It disables the server's own worker during the test.
func newTTLWorker(t *testing.T, now *time.Time) *ttlworker.Worker {
	t.Helper()
	db := open(t, "")
	mustExec(t, db, "SET GLOBAL tidb_ttl_job_enable = OFF")
	mustExec(t, db, "SET GLOBAL tidb_ttl_delete_batch_size = 3")
	cleanup(t, func() {
		mustExec(t, db, "SET GLOBAL tidb_ttl_job_enable = DEFAULT")
		mustExec(t, db, "SET GLOBAL tidb_ttl_delete_batch_size = DEFAULT")
	})
	o := jobs.TTLOptions(serverOf(t).gw, func() time.Time { return *now })
	o.Leads = func(context.Context) (bool, error) { return true, nil }
	settings := o.Settings
	o.Settings = func(now time.Time) ttlworker.Settings {
		s := settings(now)
		s.Enable = true
		return s
	}
	return ttlworker.New(o)
}

// Expired rows are deleted in batches of three, for every kind of record key. Other rows remain.
func TestTTL(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	now := time.Date(2030, 1, 31, 12, 0, 0, 0, time.Local)
	const old, young = "('2030-01-01 00:00:00')", "('2030-01-30 00:00:00')"
	tables := map[string]string{
		"number":      "id int auto_increment primary key, at datetime",
		"hidden":      "at timestamp null",
		"text":        "id varchar(40) default (uuid()) primary key, at datetime(3)",
		"several":     "tenant int default 1, id int auto_increment, at date, key (id), primary key (tenant, id)",
		"partitioned": "id int auto_increment primary key, at datetime",
	}
	for name, columns := range tables {
		end := ""
		if name == "partitioned" {
			end = " partition by hash (id) partitions 3"
		}
		do(t, c, "create table "+name+" ("+columns+") ttl = at + interval 1 week ttl_job_interval = '2h'"+end,
			"insert into "+name+" (at) values "+old+","+young+","+old+","+old+","+old+","+young+","+old+","+old+","+old+","+old+", (null)")
	}
	do(t, c, "create materialized view dated as select count(at), min(at) from hidden")
	w := newTTLWorker(t, &now)
	step := func() {
		t.Helper()
		for range 2 { // there are more tables than concurrent jobs
			require.NoError(t, w.Step(context.Background()))
			w.Wait()
		}
	}
	step()
	for name := range tables {
		require.Equal(t, []string{"3|2"}, lines(t, c, "select count(*), count(at) from "+name), name)
		require.Equal(t, []string{"finished|8|2030-01-24 12:00:00"}, lines(t, c,
			`select status, deleted_rows, date_format(ttl_expire, '%Y-%m-%d %H:%i:%s')
			from mysql.tidb_ttl_job_history where table_schema = database() and table_name = ?`, name))
	}
	require.Equal(t, []string{"2|2030-01-30 00:00:00"}, lines(t, c, "select * from dated"))
	require.Equal(t, []string{"1|1"}, lines(t, c,
		"select builds, gateway_reads from information_schema.materialized_views where table_schema = database()"))
	do(t, c, "insert into number (at) values "+old)
	now = now.Add(time.Hour)
	step()
	require.Equal(t, []string{"4"}, lines(t, c, "select count(*) from number"), "the next job is not due")
	now = now.Add(time.Hour)
	step()
	require.Equal(t, []string{"3"}, lines(t, c, "select count(*) from number"))
	do(t, c, "alter table number ttl_enable = 'OFF'", "insert into number (at) values "+old)
	now = now.Add(24 * time.Hour)
	step()
	require.Equal(t, []string{"4"}, lines(t, c, "select count(*) from number"))
	require.Equal(t, []string{"2"},
		lines(t, c, "select count(*) from mysql.tidb_ttl_job_history where table_schema = database() and table_name = 'number'"))
}

// The rows of a table that is replicated from another cluster expire there, until the channel is removed.
func TestTTLLeavesReplicatedRows(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	now := time.Date(2031, 1, 1, 0, 0, 0, 0, time.Local)
	for _, name := range []string{"replicated", "own"} {
		do(t, c, "create table "+name+" (at datetime) ttl = at + interval 1 day", "insert into "+name+" values ('2030-01-01')")
	}
	filter := replica.Filter{DoTable: []string{lines(t, c, "select database()")[0] + ".replicated"}}
	require.NoError(t, replica.EditChannels(t.Context(), serverOf(t).client, func(e *replica.Edit) error {
		return e.Put(&replica.Channel{Name: "expires", Filter: filter, SourceExpiresRows: true})
	}))
	w := newTTLWorker(t, &now)
	remaining := func() []string {
		now = now.Add(24 * time.Hour)
		for range jobs.TTLOptions(serverOf(t).gw, time.Now).Tables() { // each round starts at least one job
			require.NoError(t, w.Step(t.Context()))
			w.Wait()
		}
		return lines(t, c, "select (select count(*) from replicated), (select count(*) from own)")
	}
	require.Equal(t, []string{"1|0"}, remaining())
	do(t, c, "reset replica all for channel 'expires'")
	require.Equal(t, []string{"0|0"}, remaining())
	do(t, c, "drop table replicated, own")
}

func TestTTLDefinitions(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	definition := func() string {
		t.Helper()
		_, text, _ := strings.Cut(lines(t, c, "show create table r")[0], "COLLATE=utf8mb4_0900_ai_ci")
		return text
	}
	do(t, c, "create table r (id int primary key, `At` datetime, n int) ttl = at + interval 3 month ttl_enable = 'OFF'")
	require.Equal(t, " /*T![ttl] TTL=`At` + INTERVAL 3 MONTH */ /*T![ttl] TTL_ENABLE='OFF' */ /*T![ttl] TTL_JOB_INTERVAL='1h' */",
		definition())
	do(t, c, "alter table r rename column at to made, ttl_job_interval = '1d'",
		"alter table r ttl = made + interval 1 day", "alter table r add x int first")
	require.Equal(t, " /*T![ttl] TTL=`made` + INTERVAL 1 DAY */ /*T![ttl] TTL_ENABLE='OFF' */ /*T![ttl] TTL_JOB_INTERVAL='1d' */",
		definition())
	do(t, c, `alter table r ttl = made + interval '1\\''x' day`)
	require.Contains(t, definition(), `+ INTERVAL '1\\''x' DAY */`, "the interval string stays escaped")
	refused(t, c, 8149, "needed by TTL config", "alter table r drop column made")
	refused(t, c, 8148, "not supported type", "alter table r modify made int")
	refused(t, c, 8148, "'n'", "alter table r ttl = n + interval 1 day")
	refused(t, c, 8152, "referenced by foreign key",
		"create table child (id int primary key, r int, foreign key (r) references r (id))")
	do(t, c, "alter table r remove ttl", "create table child (id int primary key, r int, foreign key (r) references r (id))")
	require.Empty(t, definition())
	defer do(t, c, "drop table child")
	refused(t, c, 8152, "referenced by foreign key", "alter table r ttl = made + interval 1 day")
	refused(t, c, 8150, "TTL_ENABLE", "alter table r ttl_enable = 'ON'")
	refused(t, c, 8151, "temporary", "create temporary table tmp (at datetime) ttl = at + interval 1 day")
}
