package infoschema

import "github.com/scree-db/scree/sql-gateway/meta/schema"

// SysName is the name of the database with MySQL's views for administrators. It has the commonly used views that apply to Scree.
// Columns that a release has added follow the older ones.
const SysName = "sys"

// sysDefinitions defines the columns of the views, in the format of definitions. sysQueries holds their queries.
const sysDefinitions = `
version
	sys_version s, mysql_version s
innodb_lock_waits
	wait_age_secs i, locked_table l, locked_index s, waiting_trx_id u, waiting_trx_started m, waiting_pid u, waiting_query t,
	waiting_lock_id t, blocking_trx_id u, blocking_pid u, blocking_query t, blocking_trx_started m, sql_kill_blocking_query s,
	sql_kill_blocking_connection s, wait_started m, waiting_lock_mode s, locked_table_schema s, locked_table_name s, wait_age h,
	locked_table_partition s, locked_table_subpartition s, locked_type s, waiting_trx_age h, waiting_trx_rows_locked u,
	waiting_trx_rows_modified u, blocking_lock_id t, blocking_lock_mode s, blocking_trx_age h, blocking_trx_rows_locked u,
	blocking_trx_rows_modified u
schema_auto_increment_columns
	table_schema s, table_name s, column_name s, data_type s, column_type s, is_signed i, is_unsigned i, max_value u,
	auto_increment u, auto_increment_ratio f
schema_redundant_indexes
	table_schema s, table_name s, redundant_index_name s, redundant_index_columns t, redundant_index_non_unique i,
	dominant_index_name s, dominant_index_columns t, dominant_index_non_unique i, subpart_exists i, sql_drop_index t
statement_analysis
	query t, db s, exec_count i, err_count i, warn_count i, total_latency i, max_latency i, avg_latency i, rows_sent_avg i,
	digest s, first_seen d, last_seen d, full_scan s, lock_latency i, cpu_latency i, rows_sent i, rows_examined i, rows_examined_avg i,
	rows_affected i, rows_affected_avg i, tmp_tables i, tmp_disk_tables i, rows_sorted i, sort_merge_passes i, max_controlled_memory i,
	max_total_memory i
`

// indexesWithColumns is a derived table with one row per B-tree index.
const indexesWithColumns = `(SELECT TABLE_SCHEMA s, TABLE_NAME t, INDEX_NAME i, MAX(NON_UNIQUE) non_unique,
	MAX(SUB_PART IS NOT NULL) parts,
	GROUP_CONCAT(COLUMN_NAME ORDER BY SEQ_IN_INDEX) cols FROM information_schema.STATISTICS
	WHERE INDEX_TYPE = 'BTREE' GROUP BY 1, 2, 3)`

var sysQueries = map[string]string{
	"version": `SELECT '2.1.2' sys_version, VERSION() mysql_version`,
	"innodb_lock_waits": `SELECT IFNULL(TIMESTAMPDIFF(SECOND, w.WAIT_STARTED, SYSDATE(6)), p.TIME) wait_age_secs,
		CONCAT('` + "`', t.TABLE_SCHEMA, '`.`', t.TABLE_NAME, '`" + `') locked_table,
		IF(w.KEY_INFO LIKE '%\_r\_%', 'PRIMARY', NULL) locked_index, w.TRX_ID waiting_trx_id, r.START_TIME waiting_trx_started,
		r.SESSION_ID waiting_pid, p.INFO waiting_query, w.KEY_INFO waiting_lock_id, w.CURRENT_HOLDING_TRX_ID blocking_trx_id,
		b.SESSION_ID blocking_pid, q.INFO blocking_query, b.START_TIME blocking_trx_started,
		CONCAT('KILL QUERY ', b.SESSION_ID) sql_kill_blocking_query, CONCAT('KILL ', b.SESSION_ID) sql_kill_blocking_connection,
		w.WAIT_STARTED wait_started, w.LOCK_MODE waiting_lock_mode, t.TABLE_SCHEMA locked_table_schema, t.TABLE_NAME locked_table_name,
		SEC_TO_TIME(IFNULL(TIMESTAMPDIFF(SECOND, w.WAIT_STARTED, SYSDATE(6)), p.TIME)) wait_age, t.part locked_table_partition,
		NULL locked_table_subpartition, 'RECORD' locked_type,
		SEC_TO_TIME(TIMESTAMPDIFF(SECOND, r.START_TIME, SYSDATE(6))) waiting_trx_age, NULL waiting_trx_rows_locked,
		NULL waiting_trx_rows_modified, NULL blocking_lock_id, NULL blocking_lock_mode,
		SEC_TO_TIME(TIMESTAMPDIFF(SECOND, b.START_TIME, SYSDATE(6))) blocking_trx_age, NULL blocking_trx_rows_locked,
		NULL blocking_trx_rows_modified
		FROM information_schema.DATA_LOCK_WAITS w
		LEFT JOIN information_schema.CLUSTER_TIDB_TRX r ON r.ID = w.TRX_ID
		LEFT JOIN information_schema.CLUSTER_PROCESSLIST p ON p.ID = r.SESSION_ID
		LEFT JOIN information_schema.CLUSTER_TIDB_TRX b ON b.ID = w.CURRENT_HOLDING_TRX_ID
		LEFT JOIN information_schema.CLUSTER_PROCESSLIST q ON q.ID = b.SESSION_ID
		LEFT JOIN (SELECT TABLE_SCHEMA, TABLE_NAME, TIDB_TABLE_ID id, NULL part FROM information_schema.TABLES UNION ALL
			SELECT TABLE_SCHEMA, TABLE_NAME, TIDB_PARTITION_ID, PARTITION_NAME FROM information_schema.PARTITIONS
			WHERE PARTITION_NAME IS NOT NULL) t
		ON t.id = SUBSTRING_INDEX(SUBSTRING_INDEX(w.KEY_INFO, '_', 2), '_', -1)`,
	"schema_auto_increment_columns": `SELECT *, auto_increment / max_value auto_increment_ratio FROM (
		SELECT t.TABLE_SCHEMA table_schema, t.TABLE_NAME table_name, c.COLUMN_NAME column_name,
		c.DATA_TYPE data_type, c.COLUMN_TYPE column_type,
		c.COLUMN_TYPE NOT LIKE '%unsigned%' is_signed, c.COLUMN_TYPE LIKE '%unsigned%' is_unsigned,
		CASE CONCAT(c.DATA_TYPE, IF(c.COLUMN_TYPE LIKE '%unsigned%', ' u', '')) WHEN 'tinyint' THEN 127 WHEN 'tinyint u' THEN 255
			WHEN 'smallint' THEN 32767 WHEN 'smallint u' THEN 65535 WHEN 'mediumint' THEN 8388607 WHEN 'mediumint u' THEN 16777215
			WHEN 'int' THEN 2147483647 WHEN 'int u' THEN 4294967295
			WHEN 'bigint' THEN 9223372036854775807 ELSE 18446744073709551615 END max_value, t.AUTO_INCREMENT auto_increment
		FROM information_schema.TABLES t JOIN information_schema.COLUMNS c
		ON c.TABLE_SCHEMA = t.TABLE_SCHEMA AND c.TABLE_NAME = t.TABLE_NAME
		WHERE c.EXTRA = 'auto_increment' AND t.TABLE_TYPE = 'BASE TABLE') a ORDER BY auto_increment_ratio DESC, max_value`,
	"schema_redundant_indexes": `SELECT r.s table_schema, r.t table_name, r.i redundant_index_name, r.cols redundant_index_columns,
		r.non_unique redundant_index_non_unique, d.i dominant_index_name, d.cols dominant_index_columns,
		d.non_unique dominant_index_non_unique,
		r.parts OR d.parts subpart_exists, CONCAT('ALTER TABLE ` + "`', r.s, '`.`', r.t, '` DROP INDEX `', r.i, '`" + `') sql_drop_index
		FROM ` + indexesWithColumns + ` r JOIN ` + indexesWithColumns + ` d ON d.s = r.s AND d.t = r.t AND d.i <> r.i
		WHERE r.i <> 'PRIMARY' AND (r.cols = d.cols AND (r.non_unique > d.non_unique OR r.non_unique = d.non_unique AND
			IF(d.i = 'PRIMARY', '', d.i) < r.i) OR LOCATE(CONCAT(r.cols, ','), d.cols) = 1 AND r.non_unique = 1)`,
	// Latencies are in nanoseconds, as released. x$statement_analysis has MySQL's units.
	"statement_analysis": `SELECT MIN(DIGEST_TEXT) query, SCHEMA_NAME db, CAST(SUM(EXEC_COUNT) AS SIGNED) exec_count,
		CAST(SUM(SUM_ERRORS) AS SIGNED) err_count, CAST(SUM(SUM_WARNINGS) AS SIGNED) warn_count,
		CAST(SUM(SUM_LATENCY) AS SIGNED) total_latency, MAX(MAX_LATENCY) max_latency, SUM(SUM_LATENCY) DIV SUM(EXEC_COUNT) avg_latency,
		SUM(AVG_RESULT_ROWS * EXEC_COUNT) DIV SUM(EXEC_COUNT) rows_sent_avg, DIGEST digest, MIN(FIRST_SEEN) first_seen,
		MAX(LAST_SEEN) last_seen, IF(SUM(SUM_FULL_SCANS) > 0, '*', '') full_scan, CAST(SUM(SUM_LOCK_TIME) AS SIGNED) lock_latency,
		0 cpu_latency, CAST(SUM(SUM_RESULT_ROWS) AS SIGNED) rows_sent, CAST(SUM(SUM_EXAMINED_ROWS) AS SIGNED) rows_examined,
		SUM(SUM_EXAMINED_ROWS) DIV SUM(EXEC_COUNT) rows_examined_avg, CAST(SUM(SUM_AFFECTED_ROWS) AS SIGNED) rows_affected,
		SUM(SUM_AFFECTED_ROWS) DIV SUM(EXEC_COUNT) rows_affected_avg, 0 tmp_tables, 0 tmp_disk_tables,
		CAST(SUM(SUM_SORTED_ROWS) AS SIGNED) rows_sorted, 0 sort_merge_passes, MAX(MAX_MEM) max_controlled_memory,
		MAX(MAX_MEM) max_total_memory FROM information_schema.CLUSTER_STATEMENTS_SUMMARY GROUP BY SCHEMA_NAME, DIGEST
		ORDER BY total_latency DESC`,
}

// sysViews returns the views of the sys database.
func sysViews() []*schema.Table {
	list := define(SysName, sysDefinitions)
	for _, t := range list {
		t.View = systemView(sysQueries[t.Name], "mysql.sys")
		if t.Name == "innodb_lock_waits" { // it formats nothing, so its twin is the same
			twin := virtualTable(SysName, "x$"+t.Name, "")
			twin.Columns, twin.View, list = t.Columns, t.View, append(list, twin)
		}
	}
	for _, v := range performanceViews() {
		t := virtualTable(SysName, v.name, v.columns)
		t.View, list = systemView(v.query, "mysql.sys"), append(list, t)
	}
	return list
}
