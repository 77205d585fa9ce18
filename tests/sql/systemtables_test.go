package sql

import (
	"database/sql"
	"math"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/replication/binlog"
	"github.com/scree-db/scree/sql-gateway/replication/changes/changestest"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// recordedColumns has a line for each system table and SHOW statement of MySQL 8.4: its name and its columns, separated by tabs.
const recordedColumns = "testdata/system_columns.tsv"

// shows are the SHOW statements whose columns are compared. The objects are those of showObjects.
var shows = strings.Split("BINARY LOG STATUS|BINARY LOGS|BINLOG EVENTS LIMIT 0|CHARACTER SET|COLLATION|COLUMNS FROM t|"+
	"FULL COLUMNS FROM t|COUNT(*) WARNINGS|CREATE DATABASE script|CREATE EVENT e|CREATE FUNCTION f|CREATE PROCEDURE p|CREATE TABLE t|"+
	"CREATE TRIGGER g|CREATE VIEW v|DATABASES|ENGINE INNODB STATUS|ENGINES|ERRORS|EVENTS|FUNCTION STATUS|INDEX FROM t|OPEN TABLES|"+
	"PLUGINS|PRIVILEGES|PROCEDURE STATUS|PROCESSLIST|PROFILE|PROFILES|REPLICA STATUS|REPLICAS|STATUS|TABLE STATUS|TABLES|FULL TABLES|"+
	"TRIGGERS|VARIABLES|WARNINGS", "|")

var showObjects = []string{
	"CREATE TABLE t (a INT)", "CREATE VIEW v AS SELECT a FROM t", "CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.a = 1",
	"CREATE FUNCTION f() RETURNS INT DETERMINISTIC RETURN 1", "CREATE PROCEDURE p() SELECT 1",
	"CREATE EVENT e ON SCHEDULE EVERY 1 DAY DISABLE DO SELECT 1",
}

// exemptions has the reasons for which Scree lacks tables, each with a database and patterns of names. A table that exists must
// have all of its columns, unless a pattern such as "table/column" exempts one.
var exemptions = map[string]string{
	"they describe the internals of InnoDB": "information_schema innodb_buffer_* innodb_cached_indexes innodb_columns " +
		"innodb_datafiles innodb_fields innodb_foreign* innodb_ft_* innodb_indexes innodb_session_temp_tablespaces innodb_tables " +
		"innodb_tablespaces_brief innodb_tablestats innodb_temp_table_info innodb_virtual",
	"no function takes a unit": "information_schema st_units_of_measure",
	"a dump of all databases may have created tables of these names": "mysql component engine_cost *_log gtid_executed " +
		"help_* innodb_*_stats ndb_binlog_index password_history plugin proxies_priv replication_* server* slave_* time_zone*",
	"stages, transactions and errors are not recorded": "performance_schema events_stages_* events_transactions_* events_errors_*",
	"statements are summarized by digest alone; the history is in information_schema": "performance_schema " +
		"events_statements_hist* events_statements_summary_by_*_by_event_name events_statements_summary_by_program " +
		"events_statements_summary_global_by_event_name prepared_statements_instances",
	"waits, memory and status are not summarized by thread, account or object": "performance_schema events_waits_current " +
		"events_waits_history* events_waits_summary_by_* memory_summary_by_* status_by_* variables_by_thread objects_summary_*",
	"they describe the internals of MySQL's process": "performance_schema cond_instances mutex_instances rwlock_instances socket_* " +
		"file_instances table_handles innodb_redo_log_files log_status binary_log_transaction_compression_stats performance_timers",
	"the instruments cannot be configured": "performance_schema setup_actors setup_meters setup_metrics setup_objects setup_threads",
	"there are no keyrings, loadable functions or option files": "performance_schema keyring_* user_defined_functions " +
		"persisted_variables variables_info tls_channel_status error_log",
	"channels have no delay, coordinator or failover; SHOW REPLICA STATUS has their filters": "performance_schema " +
		"replication_applier_configuration replication_applier_*filters replication_applier_status_by_coordinator replication_async*",
	"they need summaries that Scree does not keep": "sys *host_summary* *user_summary* " +
		"*innodb_buffer_* *io_by_* *io_global_* *latest_file_io *memory_* metrics ps_* x$ps_* *wait_classes_* *waits_by_* " +
		"*waits_global_* session_ssl_status sys_config *schema_index_statistics *_with_buffer *schema_tables_with_full_table_scans " +
		"*statements_with_runtimes_* *statements_with_sorting *statements_with_temp_tables",
	"they serve only other views": "sys x$schema_flattened_keys",
}

// TestSystemColumns checks that the system tables and SHOW statements have the columns of MySQL 8.4, whose version the cluster
// reports. With -judge, it records them instead.
func TestSystemColumns(t *testing.T) {
	parallel(t)
	if *judge != "" {
		require.NoError(t, os.WriteFile(recordedColumns, []byte(strings.Join(systemColumns(t, server(t)), "\n")+"\n"), 0o644))
		return
	}
	log := changestest.New([16]byte{1}, new(binlog.Writer))
	log.Resolve(math.MaxUint64) // SHOW BINARY LOG STATUS waits for the log
	cluster := testcluster.Start(t, testcluster.Options{Changes: log})
	ours := map[string][]string{}
	for _, line := range systemColumns(t, cluster.DB) {
		fields := strings.Split(strings.ToLower(line), "\t")
		ours[fields[0]] = fields[1:]
	}
	recorded, err := os.ReadFile(recordedColumns)
	require.NoError(t, err)
	unused := map[string]bool{}
	for _, list := range exemptions {
		words := strings.Fields(list)
		for _, pattern := range words[1:] {
			unused[words[0]+"."+pattern] = true
		}
	}
	requireExempt := func(name string) {
		found := false
		for pattern := range unused {
			matches, err := path.Match(pattern, name)
			require.NoError(t, err)
			if matches {
				found, unused[pattern] = true, false
			}
		}
		assert.True(t, found, "%s is neither present nor exempt", name)
	}
	for line := range strings.Lines(strings.ToLower(string(recorded))) {
		fields := strings.Split(strings.TrimSpace(line), "\t")
		columns, ok := ours[fields[0]]
		if !ok {
			requireExempt(fields[0])
			continue
		}
		for _, c := range fields[1:] {
			if !slices.Contains(columns, c) {
				requireExempt(fields[0] + "/" + c)
			}
		}
	}
	for pattern, isUnused := range unused {
		assert.False(t, isUnused, "the exemption %s matches nothing that is missing", pattern)
	}
}

// recordedTextTypes has a line for each column of MySQL 8.4's system tables that distinguishes case: its name, and the members if
// it is an ENUM.
const recordedTextTypes = "testdata/system_text.tsv"

// caselessColumns matches the columns that ignore case although MySQL's do not.
var caselessColumns = regexp.MustCompile(`(?i)` + strings.Join([]string{
	// So do MySQL's with lower_case_table_names = 2, which the cluster reports.
	`(_catalog|_schema|\.db|(catalog|schema|table|view)_name|_object_table)$`,
	// Names of columns ignore case in statements.
	`\.column_name$`,
	// These are empty, or describe processes.
	`\.(files|func|tablespaces_extensions)\.|\.tablespace_name$|^performance_schema\.replication_|^sys\.`,
}, "|"))

// TestSystemTextTypes checks that the text of system tables distinguishes case, and is an ENUM, where that of MySQL
// 8.4 does. With -judge, it records those columns instead.
func TestSystemTextTypes(t *testing.T) {
	parallel(t)
	const query = `SELECT LOWER(CONCAT_WS('.', table_schema, table_name, column_name)) name, collation_name LIKE '%bin',
		IF(data_type = 'enum', column_type, '') FROM information_schema.columns
		WHERE table_schema IN ('information_schema', 'mysql', 'performance_schema', 'sys') AND collation_name IS NOT NULL ORDER BY name`
	var db *sql.DB
	if *judge != "" {
		db = server(t)
	} else {
		db = testcluster.Start(t, testcluster.Options{}).DB
	}
	var exact []string
	text := map[string]bool{}
	for scan := range sqltest.Each(t, db, query) {
		var name, members string
		var binary bool
		scan(&name, &binary, &members)
		if text[name] = true; binary && !caselessColumns.MatchString(name) {
			exact = append(exact, strings.TrimSpace(name+"\t"+members))
		}
	}
	if *judge != "" {
		require.NoError(t, os.WriteFile(recordedTextTypes, []byte(strings.Join(exact, "\n")+"\n"), 0o644))
		return
	}
	recorded, err := os.ReadFile(recordedTextTypes)
	require.NoError(t, err)
	for line := range strings.Lines(string(recorded)) {
		if name, _, _ := strings.Cut(strings.TrimSpace(line), "\t"); text[name] {
			assert.True(t, slices.Contains(exact, strings.TrimSpace(line)), "missing: %s", line)
		}
	}
	columns, err := os.ReadFile(recordedColumns)
	require.NoError(t, err)
	for _, line := range exact {
		table := line[:strings.LastIndex(strings.Fields(line)[0], ".")]
		if strings.Contains(strings.ToLower(string(columns)), table+"\t") { // MySQL has the table
			assert.True(t, strings.Contains(string(recorded), line+"\n"), "MySQL's ignores case: %s", line)
		}
	}
}

// systemColumns returns the lines of recordedColumns for a server. It also reads each table of ours, whose result must have the
// columns that the catalog lists.
func systemColumns(t *testing.T, db *sql.DB) (lines []string) {
	conn := connect(t, db, "DROP DATABASE IF EXISTS script", "CREATE DATABASE script")
	sqltest.Exec(t, conn, showObjects...)
	sqltest.Exec(t, conn, "SET group_concat_max_len = 100000")
	header := func(query string) string {
		rows, err := conn.QueryContext(t.Context(), query)
		require.NoError(t, err, query)
		defer rows.Close()
		names, err := rows.Columns()
		require.NoError(t, err)
		require.NoError(t, rows.Close(), query) // it reads the remaining rows
		require.NoError(t, rows.Err(), query)
		return strings.Join(names, "\t")
	}
	for scan := range sqltest.Each(t, conn, `SELECT CONCAT(table_schema, '.', table_name) name,
		GROUP_CONCAT(column_name ORDER BY ordinal_position SEPARATOR '\t') FROM information_schema.columns
		WHERE table_schema IN ('information_schema', 'mysql', 'performance_schema', 'sys') GROUP BY name ORDER BY name`) {
		var name, columns string
		scan(&name, &columns)
		lines = append(lines, name+"\t"+columns)
	}
	if *judge == "" {
		for _, line := range lines {
			name, columns, _ := strings.Cut(line, "\t")
			assert.Equal(t, columns, header("SELECT * FROM "+name), name)
		}
	}
	for _, show := range shows {
		lines = append(lines, "SHOW "+show+"\t"+header("SHOW "+show))
	}
	return lines
}
