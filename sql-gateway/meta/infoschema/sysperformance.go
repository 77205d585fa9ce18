package infoschema

import "strings"

// sysView is a view of sys over performance_schema.
type sysView struct {
	name    string
	columns string // in the format of definitions; the type p is a latency
	query   string // with LATENCY(x) around each latency
}

const (
	digestTable = " FROM performance_schema.events_statements_summary_by_digest "
	indexTable  = " FROM performance_schema.table_io_waits_summary_by_index_usage "
	userObjects = " OBJECT_SCHEMA <> 'mysql' "
)

// accountOf is the user and host of a row of threads.
func accountOf(alias string) string {
	return "CONCAT(" + alias + ".PROCESSLIST_USER, '@', SUBSTRING_INDEX(" + alias + ".PROCESSLIST_HOST, ':', 1))"
}

// sessionColumns are the columns of processlist and session.
const sessionColumns = `thd_id u, conn_id u, user s, db s, command s, state s, time i, current_statement t, current_memory i,
	trx_state s, pid u, execution_engine s, statement_latency p, progress f, lock_latency p, cpu_latency p, rows_examined u,
	rows_sent u, rows_affected u, tmp_tables u, tmp_disk_tables u, full_scan s, last_statement t, last_statement_latency p,
	last_wait s, last_wait_latency p, source s, trx_latency p, trx_autocommit s, program_name l`

const sessionQuery = `SELECT p.ID thd_id, p.ID conn_id, CONCAT(p.USER, '@', SUBSTRING_INDEX(p.HOST, ':', 1)) user,
		p.DB db, p.COMMAND command,
		p.STATE state, p.TIME time, p.INFO current_statement, p.MEM current_memory,
		IF(t.ID IS NULL, NULL, 'ACTIVE') trx_state, p.ID pid, 'PRIMARY' execution_engine,
		LATENCY(s.TIMER_WAIT) statement_latency, NULL progress, LATENCY(s.LOCK_TIME) lock_latency,
		LATENCY(s.CPU_TIME) cpu_latency, s.ROWS_EXAMINED rows_examined, s.ROWS_SENT rows_sent, s.ROWS_AFFECTED rows_affected,
		s.CREATED_TMP_TABLES tmp_tables, s.CREATED_TMP_DISK_TABLES tmp_disk_tables, NULL full_scan, NULL last_statement,
		NULL last_statement_latency, NULL last_wait, NULL last_wait_latency, NULL source,
		LATENCY(CAST(GREATEST(TIMESTAMPDIFF(MICROSECOND, t.START_TIME, SYSDATE(6)), 0) AS UNSIGNED) * 1000000) trx_latency,
		NULL trx_autocommit, a.ATTR_VALUE program_name
		FROM information_schema.CLUSTER_PROCESSLIST p LEFT JOIN information_schema.CLUSTER_TIDB_TRX t ON t.SESSION_ID = p.ID
		LEFT JOIN performance_schema.events_statements_current s ON s.THREAD_ID = p.ID
		LEFT JOIN performance_schema.session_connect_attrs a ON a.PROCESSLIST_ID = p.ID AND a.ATTR_NAME = BINARY 'program_name'`

// pairedViews have a twin with the prefix x$, which shows latencies in picoseconds instead of formatting them.
var pairedViews = []sysView{{
	"processlist", sessionColumns, sessionQuery,
}, {
	"session", sessionColumns, sessionQuery,
}, {
	"statements_with_errors_or_warnings",
	"query t, db s, exec_count u, errors u, error_pct f, warnings u, warning_pct f, first_seen m, last_seen m, digest s",
	`SELECT DIGEST_TEXT query, SCHEMA_NAME db, COUNT_STAR exec_count, SUM_ERRORS errors, 100 * SUM_ERRORS / COUNT_STAR error_pct,
		SUM_WARNINGS warnings, 100 * SUM_WARNINGS / COUNT_STAR warning_pct, FIRST_SEEN first_seen, LAST_SEEN last_seen, DIGEST digest` +
		digestTable + `WHERE SUM_ERRORS > 0 OR SUM_WARNINGS > 0 ORDER BY SUM_ERRORS DESC, SUM_WARNINGS DESC`,
}, {
	"statements_with_full_table_scans",
	`query t, db s, exec_count u, total_latency p, no_index_used_count u, no_index_used_pct f, rows_sent u, rows_examined u,
		rows_sent_avg f, rows_examined_avg f, first_seen m, last_seen m, digest s, no_good_index_used_count u`,
	`SELECT DIGEST_TEXT query, SCHEMA_NAME db, COUNT_STAR exec_count, LATENCY(SUM_TIMER_WAIT) total_latency,
		SUM_NO_INDEX_USED no_index_used_count, ROUND(100 * SUM_NO_INDEX_USED / COUNT_STAR) no_index_used_pct, SUM_ROWS_SENT rows_sent,
		SUM_ROWS_EXAMINED rows_examined, ROUND(SUM_ROWS_SENT / COUNT_STAR) rows_sent_avg,
		ROUND(SUM_ROWS_EXAMINED / COUNT_STAR) rows_examined_avg, FIRST_SEEN first_seen, LAST_SEEN last_seen, DIGEST digest,
		SUM_NO_GOOD_INDEX_USED no_good_index_used_count` +
		digestTable + `WHERE SUM_NO_INDEX_USED > 0 ORDER BY no_index_used_pct DESC, SUM_TIMER_WAIT DESC`,
}, {
	"schema_table_statistics",
	`table_schema s, table_name s, rows_fetched u, rows_inserted u, rows_updated u, rows_deleted u, total_latency p, fetch_latency p,
		insert_latency p, update_latency p, delete_latency p, io_read_requests u, io_read u, io_read_latency p, io_write_requests u,
		io_write u, io_write_latency p, io_misc_latency p, io_misc_requests u`,
	`SELECT OBJECT_SCHEMA table_schema, OBJECT_NAME table_name, COUNT_FETCH rows_fetched, COUNT_INSERT rows_inserted,
		COUNT_UPDATE rows_updated, COUNT_DELETE rows_deleted, LATENCY(SUM_TIMER_WAIT) total_latency,
		LATENCY(SUM_TIMER_FETCH) fetch_latency, LATENCY(SUM_TIMER_INSERT) insert_latency, LATENCY(SUM_TIMER_UPDATE) update_latency,
		LATENCY(SUM_TIMER_DELETE) delete_latency, NULL io_read_requests, NULL io_read, NULL io_read_latency, NULL io_write_requests,
		NULL io_write, NULL io_write_latency, NULL io_misc_latency, NULL io_misc_requests
		FROM performance_schema.table_io_waits_summary_by_table ORDER BY COUNT_STAR DESC`,
}, {
	"schema_table_lock_waits",
	`object_schema s, object_name s, waiting_thread_id u, waiting_pid u, waiting_account t, waiting_lock_type s,
		waiting_lock_duration s, waiting_query t, waiting_query_secs i, blocking_thread_id u, blocking_pid u, blocking_account t,
		blocking_lock_type s, blocking_lock_duration s, sql_kill_blocking_query s, sql_kill_blocking_connection s,
		waiting_query_rows_affected u, waiting_query_rows_examined u`,
	// A request for a shared lock can also wait behind a pending exclusive one.
	`WITH locks AS (SELECT * FROM performance_schema.metadata_locks m JOIN performance_schema.threads t
		ON t.THREAD_ID = m.OWNER_THREAD_ID)
		SELECT w.OBJECT_SCHEMA object_schema, w.OBJECT_NAME object_name, w.THREAD_ID waiting_thread_id, w.THREAD_ID waiting_pid, ` +
		accountOf("w") + ` waiting_account, w.LOCK_TYPE waiting_lock_type, w.LOCK_DURATION waiting_lock_duration,
		w.PROCESSLIST_INFO waiting_query, w.PROCESSLIST_TIME waiting_query_secs, b.THREAD_ID blocking_thread_id,
		b.THREAD_ID blocking_pid, ` + accountOf("b") + ` blocking_account, b.LOCK_TYPE blocking_lock_type,
		b.LOCK_DURATION blocking_lock_duration, CONCAT('KILL QUERY ', b.THREAD_ID) sql_kill_blocking_query,
		CONCAT('KILL ', b.THREAD_ID) sql_kill_blocking_connection, 0 waiting_query_rows_affected, 0 waiting_query_rows_examined
		FROM locks w JOIN locks b ON b.OBJECT_SCHEMA <=> w.OBJECT_SCHEMA AND b.OBJECT_NAME <=> w.OBJECT_NAME
		AND b.THREAD_ID <> w.THREAD_ID
		WHERE w.LOCK_STATUS = 'PENDING' AND IF(w.LOCK_TYPE = 'SHARED', b.LOCK_TYPE <> 'SHARED', b.LOCK_STATUS = 'GRANTED')`,
}}

// singleViews have no twin. x$statement_analysis is that of a view with other units.
var singleViews = []sysView{{
	"x$statement_analysis",
	`query t, db s, full_scan s, exec_count u, err_count u, warn_count u, total_latency u, max_latency u, avg_latency u, rows_sent u,
		rows_sent_avg f, rows_examined u, rows_examined_avg f, rows_affected u, rows_affected_avg f, rows_sorted u,
		max_controlled_memory u, digest s, first_seen m, last_seen m, exec_secondary_count u, lock_latency u, cpu_latency u,
		tmp_tables u, tmp_disk_tables u, sort_merge_passes u, max_total_memory u`,
	`SELECT DIGEST_TEXT query, SCHEMA_NAME db, IF(SUM_NO_INDEX_USED > 0, '*', '') full_scan, COUNT_STAR exec_count,
		SUM_ERRORS err_count, SUM_WARNINGS warn_count,
		SUM_TIMER_WAIT total_latency, MAX_TIMER_WAIT max_latency, AVG_TIMER_WAIT avg_latency,
		SUM_ROWS_SENT rows_sent, ROUND(SUM_ROWS_SENT / COUNT_STAR) rows_sent_avg, SUM_ROWS_EXAMINED rows_examined,
		ROUND(SUM_ROWS_EXAMINED / COUNT_STAR) rows_examined_avg, SUM_ROWS_AFFECTED rows_affected,
		ROUND(SUM_ROWS_AFFECTED / COUNT_STAR) rows_affected_avg, SUM_SORT_ROWS rows_sorted,
		MAX_CONTROLLED_MEMORY max_controlled_memory, DIGEST digest,
		FIRST_SEEN first_seen, LAST_SEEN last_seen, COUNT_SECONDARY exec_secondary_count, SUM_LOCK_TIME lock_latency,
		SUM_CPU_TIME cpu_latency, SUM_CREATED_TMP_TABLES tmp_tables, SUM_CREATED_TMP_DISK_TABLES tmp_disk_tables,
		SUM_SORT_MERGE_PASSES sort_merge_passes, MAX_TOTAL_MEMORY max_total_memory` + digestTable + `ORDER BY SUM_TIMER_WAIT DESC`,
}, {
	"schema_unused_indexes", "object_schema s, object_name s, index_name s",
	// Unique indexes enforce a constraint even if no statement reads them.
	`SELECT OBJECT_SCHEMA object_schema, OBJECT_NAME object_name, u.INDEX_NAME index_name` + indexTable + `u
		JOIN information_schema.STATISTICS s ON s.TABLE_SCHEMA = OBJECT_SCHEMA AND s.TABLE_NAME = OBJECT_NAME
		AND s.INDEX_NAME = u.INDEX_NAME
		WHERE COUNT_STAR = 0 AND NON_UNIQUE = 1 AND SEQ_IN_INDEX = 1 AND` + userObjects + `ORDER BY 1, 2, 3`,
}, {
	"schema_object_overview", "db s, object_type s, count i",
	`SELECT TABLE_SCHEMA db, TABLE_TYPE object_type, COUNT(*) count FROM information_schema.TABLES GROUP BY 1, 2
		UNION ALL SELECT TABLE_SCHEMA, CONCAT('INDEX (', INDEX_TYPE, ')'), COUNT(*) FROM information_schema.STATISTICS GROUP BY 1, 2
		UNION ALL SELECT ROUTINE_SCHEMA, ROUTINE_TYPE, COUNT(*) FROM information_schema.ROUTINES GROUP BY 1, 2
		UNION ALL SELECT TRIGGER_SCHEMA, 'TRIGGER', COUNT(*) FROM information_schema.TRIGGERS GROUP BY 1
		UNION ALL SELECT EVENT_SCHEMA, 'EVENT', COUNT(*) FROM information_schema.EVENTS GROUP BY 1 ORDER BY 1, 2`,
}}

// performanceViews returns singleViews, and pairedViews with their twins.
func performanceViews() []sysView {
	list := singleViews[:len(singleViews):len(singleViews)]
	for _, v := range pairedViews {
		form := func(prefix, kind, function string) sysView {
			return sysView{prefix + v.name, strings.ReplaceAll(v.columns, " p,", kind), strings.ReplaceAll(v.query, "LATENCY(", function)}
		}
		list = append(list, form("", " s,", "FORMAT_PICO_TIME("), form("x$", " u,", "("))
	}
	return list
}
