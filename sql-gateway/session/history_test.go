package session_test

import (
	"database/sql"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func runAll(t *testing.T, conn *sql.Conn, statements ...string) {
	t.Helper()
	for _, text := range statements {
		require.NoError(t, tryExec(t, conn, text), text)
	}
}

// whileBlocked runs a statement until its blocker is known, and then has the holder run release.
func whileBlocked(t *testing.T, root, waiter *sql.Conn, text string, holder *sql.Conn, release string) {
	t.Helper()
	seen := fmt.Sprintf(`select count(*) from performance_schema.session_waits
		where thread_id = %s and blocker_conn_id = %s and blocker_state = 'idle'
		and (state <> 'row lock' or blocker_lock_statement is not null)`,
		queryString(t, waiter, "select connection_id()"), queryString(t, root, "select @holder"))
	done := make(chan error, 1)
	go func() { done <- tryExec(t, waiter, text) }()
	require.Eventually(t, func() bool { return queryString(t, root, seen) == "1" }, time.Minute, 50*time.Millisecond, text)
	runAll(t, holder, release)
	require.NoError(t, <-done)
}

// A lock wait names its holder at another gateway, as far as the reader's privileges go.
func TestLockWaitsNameTheHolder(t *testing.T) {
	parallel(t)
	first := serverOf(t)
	second, _, _, _ := startLoggingGateway(t)
	root := mustLogin(t, second, "root", "", "test")
	runAll(t, root, "create table t (id varchar(9) collate utf8mb4_general_ci primary key, n int)", "insert into t values ('Ann', 0)",
		"create user batch, app, watcher, guest", "grant all on test.* to batch, app", "grant process on *.* to watcher",
		"grant select (n) on test.t to watcher", "set time_zone = 'Asia/Kolkata'", "set global tidb_redact_log = off")
	holder, app := mustLogin(t, first, "batch", "", "test"), mustLogin(t, second, "app", "", "test")
	runAll(t, root, "set @holder = "+queryString(t, holder, "select connection_id()"))
	runAll(t, holder, "begin", "update t set n = 4711", "select 1")
	whileBlocked(t, root, app, "delete from t where id = 'ann'", holder, "commit")
	runAll(t, holder, "insert into t values ('Ann', 0)")

	const blocker = "select coalesce(max(concat_ws('|', blocker_user, blocker_statement, locked_table, locked_row, " +
		"blocker_lock_statement)), 'none') from information_schema."
	for user, want := range map[string]string{
		"root": "batch|select ?|t|'Ann'|update `t` set `n` = ?", "watcher": "batch|select ?|t|update `t` set `n` = ?",
		"app": "t|'Ann'", "guest": "none",
	} {
		for table, at := range map[string]*Server{"slow_query": second, "cluster_slow_query": first, "cluster_session_history": second} {
			require.Equal(t, want, queryString(t, mustLogin(t, at, user, "", ""), blocker+table+" where blocker_conn_id"), user+" "+table)
		}
	}
	for table, at := range map[string]*Server{
		"slow_query": second, "cluster_slow_query": first, "cluster_statement_history": second,
	} {
		for user, want := range map[string]string{"watcher": "1", "app": "0"} { // a plan could show the definition of a view
			query := "select count(plan) > 0 from information_schema." + table + " where user = 'app'"
			require.Equal(t, want, queryString(t, mustLogin(t, at, user, "", ""), query), user+" "+table)
		}
	}
	for _, query := range []string{
		`select min(abs(running_time + planning_time + store_time + client_time + commit_time + timestamp_time + backoff_time +
			admission_time + metadata_lock_time + row_lock_time - query_time) < 1e-6) from information_schema.slow_query`,
		`select least(row_lock_time, planning_time, timestamp_time) > 0 from information_schema.slow_query where query like 'delete%'`,
		`select commit_time > 0 and row_lock_time = 0 from information_schema.slow_query where query like 'insert%'`,
		`select sum_row_lock_time > 0 and sum_lock_time = sum_row_lock_time from performance_schema.events_statements_summary_by_digest
			where digest_text like 'delete%'`,
		`select sum(exec_count) = 1 and max(plan) not like '%ann%' from information_schema.cluster_statement_history
			where time > now() - interval 10 minute and time <= now() and digest_text like 'delete%'`,
		`select count(*) from information_schema.cluster_event_history where kind = 'ddl' and message like '%create table%'`,
	} {
		require.Equal(t, "1", queryString(t, root, query), query)
	}
	for _, table := range []string{"cluster_event_history", "cluster_metric_history"} {
		refused(t, app, 1227, "PROCESS", "select * from information_schema."+table)
	}

	runAll(t, holder, "begin", "update t set n = 1")
	runAll(t, app, "begin")
	whileBlocked(t, root, app, "explain analyze select * from t where id = 'ann' for update", holder, "commit")
	require.Contains(t, firstWarning(t, app), "held a lock on test.t, row 'Ann'.")
	require.Regexp(t, `statement:\{total:.*, planning:.*, store:`, queryString(t, app, "explain analyze format=tree select * from t"))

	runAll(t, holder, "begin", "select * from t")
	whileBlocked(t, root, app, "alter table t add m int", holder, "commit")
	require.Equal(t, "batch|select * from `t`|t", queryString(t, root, blocker+"slow_query where query like 'alter%'"))
	runAll(t, holder, "lock tables t write")
	whileBlocked(t, root, app, "select m from t", holder, "unlock tables")

	runAll(t, root, "create view v as select n from t", "grant select, update on test.v to guest")
	guest := mustLogin(t, second, "guest", "", "test")
	runAll(t, holder, "begin", "update t set n = 2")
	whileBlocked(t, root, guest, "update v set n = 3", holder, "commit")
	require.Empty(t, queryString(t, guest, blocker+"cluster_session_history where blocker_conn_id"))
}

func firstWarning(t *testing.T, conn *sql.Conn) (message string) {
	if err := conn.QueryRowContext(t.Context(), "show warnings").Scan(new(string), new(int), &message); err != nil {
		require.ErrorIs(t, err, sql.ErrNoRows)
	}
	return message
}
