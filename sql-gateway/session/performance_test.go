package session_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Every table of performance_schema and every view of sys can be read with two gateways, and has the columns that it declares.
func TestPerformanceTablesAreReadable(t *testing.T) {
	parallel(t)
	c := connect(t, secondGateway(t))
	tables := lines(t, c.Conn, `select concat(table_schema, '.', table_name) from information_schema.tables
		where table_schema in ('performance_schema', 'sys')`)
	require.Subset(t, tables, []string{"performance_schema.data_locks", "sys.innodb_lock_waits"})
	for _, table := range tables {
		rows, err := c.QueryContext(t.Context(), "select * from "+table)
		require.NoError(t, err, table)
		names, err := rows.Columns()
		require.NoError(t, err)
		require.NoError(t, rows.Close(), table)
		require.Equal(t, lines(t, c.Conn, `select column_name from information_schema.columns
			where concat(table_schema, '.', table_name) = ? and table_schema in ('performance_schema', 'sys')
			order by ordinal_position`, table), names)
	}
}

// The summaries add up the statements of all gateways, including those with cached plans, and TRUNCATE resets them everywhere.
func TestPerformanceSummaries(t *testing.T) {
	parallel(t)
	c := clientsIn(t, "summed", serverOf(t), secondGateway(t))
	do(t, c[0].Conn, "create table t (id int primary key, a int, b int, u int, key a (a), key b (b), unique key u (u))",
		"insert into t values (1, 1, 1, 1), (2, 2, 2, 2)", "explain select * from t force index (b) where b = 1")
	for _, conn := range c {
		for i := range 3 {
			lines(t, conn.Conn, "select b from t where id = ?", i)
			lines(t, conn.Conn, fmt.Sprintf("select sum(a + b) + %d from t", i))
		}
	}
	do(t, c[1].Conn, "update t force index (a) set u = 5 where a = 1", "delete from t where id = 2")
	const usage = `select index_name, count_fetch, count_insert, count_update, count_delete
		from performance_schema.table_io_waits_summary_by_index_usage where object_schema = 'summed' order by 1`
	const unused = "select index_name from sys.schema_unused_indexes where object_schema = 'summed'"
	const digests = `select count_star, sum_rows_sent, sum_no_index_used, avg_timer_wait = sum_timer_wait div 6,
		min_timer_wait between 1 and avg_timer_wait, query_sample_timer_wait = max_timer_wait, first_seen < last_seen,
		quantile_95 = max_timer_wait and quantile_999 = quantile_95, sum_cpu_time
		from performance_schema.events_statements_summary_by_digest where schema_name = 'summed' and digest_text like 'select sum%'`
	for _, conn := range c {
		require.Equal(t, []string{"|6|2|1|1", "a|1|0|0|0", "b|0|0|0|0", "PRIMARY|7|0|0|0", "u|0|0|0|0"}, lines(t, conn.Conn, usage))
		require.Equal(t, []string{"b"}, lines(t, conn.Conn, unused))
		require.Equal(t, []string{"6|6|6|1|1|1|1|1|0"}, lines(t, conn.Conn, digests))
		require.Equal(t, []string{"6|*|6"}, lines(t, conn.Conn,
			"select exec_count, full_scan, rows_sent from sys.statement_analysis where db = 'summed' and query like 'select sum%'"))
	}
	do(t, c[0].Conn, "truncate performance_schema.events_statements_summary_by_digest", "truncate performance_schema.host_cache",
		"truncate performance_schema.table_io_waits_summary_by_index_usage")
	require.Empty(t, lines(t, c[0].Conn, digests))
	require.Equal(t, []string{"a", "b"}, lines(t, c[0].Conn, unused))
}

// Each way of reading a row counts it as examined once, and a failed statement has neither affected rows nor warnings.
func TestDigestFigures(t *testing.T) {
	parallel(t)
	c := clientsIn(t, "figures", serverOf(t))[0]
	do(t, c.Conn, "create table t (id int primary key, a int, b int, v int, key a (a, b))",
		"insert into t select i, i div 2, i, 0 from generate_series(0, 999) s (i)")
	requireCode(t, mysql.ErrDupEntry, <-c.start(t, "insert into t (id) values (1)"))
	do(t, c.Conn, "select 1 / 0")
	for range 3 { // also with cached plans
		do(t, c.Conn, "select v as point from t where id = 1", "select v as batch from t where id in (1, 2, 3, 5000)",
			"update t set v = v + 1 where id = 7", "select v as lookup from t force index (a) where a = 5",
			"select v as filtered from t force index (a) where a = 5 and b % 2 = 0",
			"select sum(v) as wide from t force index (a) where a < 300")
		lines(t, c.Conn, "select v as prepared from t where id = ?", 1)
	}
	for text, want := range map[string]string{
		"insert%values%": "1|0|0|0", "select ? / ?": "0|1|0|0", "%point%": "0|0|0|3", "%batch%": "0|0|0|9", "update%": "0|0|3|3",
		"%lookup%": "0|0|0|6", "%filtered%": "0|0|0|6", "%wide%": "0|0|0|1800", "%prepared%": "0|0|0|3",
	} {
		assert.Equal(t, []string{want}, lines(t, c.Conn, `select sum_errors, sum_warnings, sum_rows_affected, sum_rows_examined
			from performance_schema.events_statements_summary_by_digest where schema_name = 'figures' and digest_text like ?`, text), text)
	}
}

// Sorted rows are counted as in MySQL: those that a sort returns.
func TestRowsSorted(t *testing.T) {
	parallel(t)
	c := clientsIn(t, "sorts", serverOf(t))[0]
	do(t, c.Conn, "create table t (id int primary key, v int)", "insert into t select i, i % 7 from generate_series(1, 100) s (i)")
	for range 2 {
		do(t, c.Conn, "select id as whole from t order by v", "select id as top from t order by v limit 3",
			"select id as keyed from t order by id")
	}
	for text, want := range map[string]string{"%whole%": "200", "%top%": "6", "%keyed%": "0"} {
		assert.Equal(t, []string{want}, lines(t, c.Conn,
			"select rows_sorted from sys.x$statement_analysis where db = 'sorts' and query like ?", text), text)
	}
}

// Rows are counted for the table that has them, whichever statement, trigger or foreign key reads or writes them, at any gateway.
func TestTableStatistics(t *testing.T) {
	parallel(t)
	c := clientsIn(t, "counted", serverOf(t), secondGateway(t))
	do(t, c[0].Conn, "create table p (id int primary key, v int)", "create table log (id int)",
		"create table c (id int primary key, p int, foreign key (p) references p (id) on delete cascade)",
		"create trigger logs after delete on p for each row insert into log values (old.id)",
		"create table copy select i from generate_series(1, 300) s (i)", "create table r (id int primary key, v int)",
		"insert into p select i, 0 from generate_series(1, 10) s (i)", "insert into c values (1, 1), (2, 1), (3, 2)",
		"insert into r select i, i from generate_series(1, 20) s (i)")
	do(t, c[1].Conn, "update p set v = id % 2", "delete from p where id = 1",
		"insert into p values (2, 0), (11, 0) on duplicate key update v = 9",
		"replace into p values (3, 7)", "select * from r where id in (1, 2, 99)", "select sum(v) from r",
		"select count(*) from r join copy on r.v = copy.i + 0 where r.id < 6")
	const from = " from sys.schema_table_statistics where table_schema = 'counted' "
	require.Equal(t, []string{"c|3|0|2", "log|2|0|0", "p|12|6|2", "r|20|0|0"},
		lines(t, c[0].Conn, "select table_name, rows_inserted, rows_updated, rows_deleted"+from+"and table_name <> 'copy' order by 1"))
	require.Equal(t, []string{"copy|300", "log|0", "r|27"},
		lines(t, c[0].Conn, "select table_name, rows_fetched"+from+"and table_name not in ('p', 'c') order by 1"))
}

// An index that a foreign key has searched is not unused.
func TestForeignKeysUseIndexes(t *testing.T) {
	parallel(t)
	c := clientsIn(t, "searched", serverOf(t))[0]
	do(t, c.Conn, "create table p (id int primary key, k int, unique key k (k))", "insert into p values (1, 1)",
		"create table c (k int, key child (k), foreign key (k) references p (k) on delete cascade)")
	const used = `select index_name from performance_schema.table_io_waits_summary_by_index_usage
		where object_schema = 'searched' and count_fetch > 0 order by 1`
	const unused = "select index_name from sys.schema_unused_indexes where object_schema = 'searched'"
	c.exec(t, "insert into c values (1)")
	require.Equal(t, []string{"k"}, lines(t, c.Conn, used))
	require.Equal(t, []string{"child"}, lines(t, c.Conn, unused))
	c.exec(t, "delete from p where id = 1")
	require.Empty(t, lines(t, c.Conn, unused))
}

// Without PROCESS, a user sees only its own connections at all gateways, and only the tables on which it has privileges.
func TestPerformancePrivileges(t *testing.T) {
	parallel(t)
	there := secondGateway(t)
	root := clientsIn(t, "observed", there)[0]
	do(t, root.Conn, "create table open (a int)", "create table hidden (a int)", "create user observer",
		"grant select on observed.open to observer", "insert into open values (1)",
		"select * from hidden", "set @password = 'secret'", "begin", "select * from open")
	defer do(t, root.Conn, "rollback", "drop user observer")
	user, second := mustLogin(t, serverOf(t), "observer", "", "observed"), mustLogin(t, there, "observer", "", "observed")
	do(t, second, "begin", "select * from open")
	defer do(t, second, "rollback")
	do(t, user, "set @mine = 1")
	for query, want := range map[string][]string{
		"processlist_user from performance_schema.threads":                                       {"observer", "observer"},
		"user from performance_schema.processlist":                                               {"observer", "observer"},
		"count(*) from performance_schema.events_statements_current":                             {"1"},
		"count(distinct processlist_id) from performance_schema.session_connect_attrs":           {"2"},
		"user, current_connections, total_connections from performance_schema.users":             {"observer|2|2"},
		"count(distinct processlist_id) from performance_schema.session_account_connect_attrs":   {"2"},
		"object_name from performance_schema.metadata_locks":                                     {"open"},
		"object_name, count_fetch from performance_schema.table_io_waits_summary_by_table":       {"open|2"},
		"variable_name, variable_value from performance_schema.user_variables_by_thread limit 5": {"mine|1"},
	} {
		require.Equal(t, want, lines(t, user, "select "+query), query)
	}
	for _, statement := range []string{
		"select * from performance_schema.events_statements_summary_by_digest", "select * from sys.x$statement_analysis",
		"select * from performance_schema.hosts", "select * from performance_schema.replication_connection_status",
		"lock instance for backup", "flush status, logs",
	} {
		refused(t, user, mysql.ErrSpecificAccessDenied, "Access denied", statement)
	}
	refused(t, user, mysql.ErrTableaccessDenied, "DROP", "truncate performance_schema.table_io_waits_summary_by_table")
}

// An open transaction is ACTIVE in sys.session.
func TestOpenTransactionIsActive(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table t (a int)", "begin", "insert into t values (1)")
	defer do(t, c, "rollback")
	require.Equal(t, []string{"ACTIVE"}, lines(t, c, "select trx_state from sys.session where conn_id = connection_id()"))
}

// INNODB_TRX has the transactions of all gateways, once each. Those of other users require PROCESS.
func TestInnoDBTransactionsOfAllGateways(t *testing.T) {
	parallel(t)
	db, other := openAdmin(t, "trxone", "trxtwo"), secondGateway(t)
	mustExec(t, db, "create user trxone, trxtwo")
	begin := func(srv *Server, user string) string {
		c := mustLogin(t, srv, user, "", "")
		require.NoError(t, tryExec(t, c, "start transaction with consistent snapshot"))
		return queryString(t, c, "select connection_id()")
	}
	ids := []string{begin(serverOf(t), "trxone"), begin(other, "trxone"), begin(other, "trxtwo")}
	reader := mustLogin(t, serverOf(t), "trxone", "", "")
	list := strings.Join(ids, ",")
	query := "select group_concat(trx_mysql_thread_id order by field(trx_mysql_thread_id, " + list + ")) " +
		"from information_schema.innodb_trx where trx_started <= now() + interval 1 second and trx_mysql_thread_id in (" + list + ")"
	require.Equal(t, ids[0]+","+ids[1], queryString(t, reader, query))
	mustExec(t, db, "grant process on *.* to trxone")
	require.Equal(t, list, queryString(t, reader, query))
}

// A session's greatest memory outlasts its statement.
func TestMemoryOfSessions(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "sorter")
	mustExec(t, db, "create user sorter")
	c := mustLogin(t, serverOf(t), "sorter", "", "")
	lines(t, c, "select word from information_schema.keywords order by reverse(word)")
	require.Equal(t, "1", queryString(t, c,
		"select max_total_memory > 1000 from performance_schema.threads where processlist_id = connection_id()"))
	require.Equal(t, "1", queryString(t, c, "select max_session_total_memory > 1000 from performance_schema.users"))
}
