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

// pairedViews have a twin with the prefix x$, which shows latencies in picoseconds instead of formatting them.
var pairedViews = []sysView{{
	"statements_with_errors_or_warnings",
	"query t, db s, exec_count u, errors u, error_pct f, warnings u, warning_pct f, first_seen m, last_seen m, digest s",
	`SELECT DIGEST_TEXT query, SCHEMA_NAME db, COUNT_STAR exec_count, SUM_ERRORS errors, 100 * SUM_ERRORS / COUNT_STAR error_pct,
		SUM_WARNINGS warnings, 100 * SUM_WARNINGS / COUNT_STAR warning_pct, FIRST_SEEN first_seen, LAST_SEEN last_seen, DIGEST digest` +
		digestTable + `WHERE SUM_ERRORS > 0 OR SUM_WARNINGS > 0 ORDER BY SUM_ERRORS DESC, SUM_WARNINGS DESC`,
}, {
	"statements_with_full_table_scans",
	`query t, db s, exec_count u, total_latency p, no_index_used_count u, no_index_used_pct f, rows_sent u, rows_examined u,
		rows_sent_avg f, rows_examined_avg f, first_seen m, last_seen m, digest s`,
	`SELECT DIGEST_TEXT query, SCHEMA_NAME db, COUNT_STAR exec_count, LATENCY(SUM_TIMER_WAIT) total_latency,
		SUM_NO_INDEX_USED no_index_used_count, ROUND(100 * SUM_NO_INDEX_USED / COUNT_STAR) no_index_used_pct, SUM_ROWS_SENT rows_sent,
		SUM_ROWS_EXAMINED rows_examined, ROUND(SUM_ROWS_SENT / COUNT_STAR) rows_sent_avg,
		ROUND(SUM_ROWS_EXAMINED / COUNT_STAR) rows_examined_avg, FIRST_SEEN first_seen, LAST_SEEN last_seen, DIGEST digest` +
		digestTable + `WHERE SUM_NO_INDEX_USED > 0 ORDER BY no_index_used_pct DESC, SUM_TIMER_WAIT DESC`,
}, {
	"schema_table_statistics", "table_schema s, table_name s, rows_fetched u, rows_inserted u, rows_updated u, rows_deleted u",
	`SELECT OBJECT_SCHEMA table_schema, OBJECT_NAME table_name, COUNT_FETCH rows_fetched, COUNT_INSERT rows_inserted,
		COUNT_UPDATE rows_updated, COUNT_DELETE rows_deleted FROM performance_schema.table_io_waits_summary_by_table
		ORDER BY COUNT_STAR DESC`,
}, {
	"schema_table_lock_waits",
	`object_schema s, object_name s, waiting_thread_id u, waiting_pid u, waiting_account t, waiting_lock_type s,
		waiting_lock_duration s, waiting_query t, waiting_query_secs i, blocking_thread_id u, blocking_pid u, blocking_account t,
		blocking_lock_type s, blocking_lock_duration s, sql_kill_blocking_query s, sql_kill_blocking_connection s`,
	// A request for a shared lock can also wait behind a pending exclusive one.
	`WITH locks AS (SELECT * FROM performance_schema.metadata_locks m JOIN performance_schema.threads t
		ON t.THREAD_ID = m.OWNER_THREAD_ID)
		SELECT w.OBJECT_SCHEMA object_schema, w.OBJECT_NAME object_name, w.THREAD_ID waiting_thread_id, w.THREAD_ID waiting_pid, ` +
		accountOf("w") + ` waiting_account, w.LOCK_TYPE waiting_lock_type, w.LOCK_DURATION waiting_lock_duration,
		w.PROCESSLIST_INFO waiting_query, w.PROCESSLIST_TIME waiting_query_secs, b.THREAD_ID blocking_thread_id,
		b.THREAD_ID blocking_pid, ` + accountOf("b") + ` blocking_account, b.LOCK_TYPE blocking_lock_type,
		b.LOCK_DURATION blocking_lock_duration, CONCAT('KILL QUERY ', b.THREAD_ID) sql_kill_blocking_query,
		CONCAT('KILL ', b.THREAD_ID) sql_kill_blocking_connection
		FROM locks w JOIN locks b ON b.OBJECT_SCHEMA <=> w.OBJECT_SCHEMA AND b.OBJECT_NAME <=> w.OBJECT_NAME
		AND b.THREAD_ID <> w.THREAD_ID
		WHERE w.LOCK_STATUS = 'PENDING' AND IF(w.LOCK_TYPE = 'SHARED', b.LOCK_TYPE <> 'SHARED', b.LOCK_STATUS = 'GRANTED')`,
}}

// singleViews have no twin. x$statement_analysis is that of a view with other units.
var singleViews = []sysView{{
	"x$statement_analysis",
	`query t, db s, full_scan s, exec_count u, err_count u, warn_count u, total_latency u, max_latency u, avg_latency u, rows_sent u,
		rows_sent_avg f, rows_examined u, rows_examined_avg f, rows_affected u, rows_affected_avg f, rows_sorted u,
		max_controlled_memory u, digest s, first_seen m, last_seen m`,
	`SELECT DIGEST_TEXT query, SCHEMA_NAME db, IF(SUM_NO_INDEX_USED > 0, '*', '') full_scan, COUNT_STAR exec_count,
		SUM_ERRORS err_count, SUM_WARNINGS warn_count,
		SUM_TIMER_WAIT total_latency, MAX_TIMER_WAIT max_latency, AVG_TIMER_WAIT avg_latency,
		SUM_ROWS_SENT rows_sent, ROUND(SUM_ROWS_SENT / COUNT_STAR) rows_sent_avg, SUM_ROWS_EXAMINED rows_examined,
		ROUND(SUM_ROWS_EXAMINED / COUNT_STAR) rows_examined_avg, SUM_ROWS_AFFECTED rows_affected,
		ROUND(SUM_ROWS_AFFECTED / COUNT_STAR) rows_affected_avg, SUM_SORT_ROWS rows_sorted,
		MAX_CONTROLLED_MEMORY max_controlled_memory, DIGEST digest,
		FIRST_SEEN first_seen, LAST_SEEN last_seen` + digestTable + `ORDER BY SUM_TIMER_WAIT DESC`,
}, {
	"schema_unused_indexes", "object_schema s, object_name s, index_name s",
	// Unique indexes enforce a constraint even if no statement reads them.
	`SELECT OBJECT_SCHEMA object_schema, OBJECT_NAME object_name, u.INDEX_NAME index_name` + indexTable + `u
		JOIN information_schema.STATISTICS s ON s.TABLE_SCHEMA = OBJECT_SCHEMA AND s.TABLE_NAME = OBJECT_NAME
		AND s.INDEX_NAME = u.INDEX_NAME
		WHERE COUNT_STAR = 0 AND NON_UNIQUE = 1 AND SEQ_IN_INDEX = 1 AND` + userObjects + `ORDER BY 1, 2, 3`,
}, {
	"session",
	"thd_id u, conn_id u, user s, db s, command s, state s, time i, current_statement t, current_memory i, trx_state s, pid u",
	"SELECT * FROM sys.processlist",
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
