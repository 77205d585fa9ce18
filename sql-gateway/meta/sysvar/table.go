package sysvar

import (
	"math"
	"strconv"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/compat"
)

// YearSeconds is the largest value of most limits in seconds.
const YearSeconds = 31_536_000

// MemQuotaDefault is the default of tidb_mem_quota_query, unless a gateway's queries have more memory.
const MemQuotaDefault = 2 << 30

// BroadcastRows and BroadcastBytes bound the build side of a join on the stores by default. It also has to fit in half of a query's memory.
const (
	BroadcastRows  = 1 << 24
	BroadcastBytes = 1 << 30
)

// ExchangeStores is the name by which a plan asks its session for the number of stores that may exchange rows. Users do not see it.
const ExchangeStores = "scree_exchange_stores"

// Earlier is the prefix of the names by which a plan asks its session for the values of schema.Snapshot.EarlierCollations.
// Users do not see them.
const Earlier = "earlier "

// VectorSearchEffort trades time for the recall of a vector index; see vectorindex.Query.Effort.
const (
	VectorSearchEffort        = "scree_vector_search_effort"
	VectorSearchEffortDefault = 200
)

const (
	defaultSQLMode = "ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION"
	maxInt63       = 1<<63 - 1
	maxStaleness   = 1 << 31 // seconds
)

// effective are the variables that code reads. mysql.cnf and tidb.cnf have the others.
var effective = []*Definition{
	// Connections
	text("character_set_client", mysql.DefaultCharset).means(checkCharset),
	text("character_set_connection", mysql.DefaultCharset).means(checkCharset),
	text("character_set_database", mysql.DefaultCharset).means(checkCharset),
	text("character_set_results", mysql.DefaultCharset).means(checkCharset),
	text("character_set_server", mysql.DefaultCharset).means(checkCharset),
	text("collation_connection", compat.DefaultCollation).means(checkCollation),
	text("collation_database", compat.DefaultCollation).means(checkCollation),
	text("collation_server", compat.DefaultCollation).means(checkCollation),
	text("default_collation_for_utf8mb4", compat.DefaultCollation).means(checkUTF8MB4Collation),
	oneOf("scree_default_collations", compat.MySQLCollations, compat.BinaryCollations, compat.MySQLCollations).only(Global),
	number("connect_timeout", 10, 2, YearSeconds).only(Global),
	number("interactive_timeout", 28_800, 1, YearSeconds),
	onOff("local_infile", "ON").only(Global),
	number("max_allowed_packet", 64<<20, 1024, 1<<30),
	number("max_connections", 0, 0, 100_000).only(Global),
	number("max_user_connections", 0, 0, 100_000).only(Global),
	number("net_read_timeout", 30, 1, YearSeconds),
	number("net_write_timeout", 60, 1, YearSeconds),
	onOff("require_secure_transport", "OFF").only(Global),
	onOff("scree_auto_tls", "OFF").only(Global),
	number("wait_timeout", 28_800, 0, YearSeconds),

	// Accounts
	onOff("activate_all_roles_on_login", "OFF").only(Global),
	oneOf("default_authentication_plugin", mysql.AuthCachingSha2Password, mysql.AuthCachingSha2Password, mysql.AuthNativePassword).only(Global),
	number("default_password_lifetime", 0, 0, 65_535).only(Global),
	text("mandatory_roles", "").only(Global),
	number("password_history", 0, 0, 100).only(Global),
	number("password_reuse_interval", 0, 0, 65_535).only(Global),
	onOff("validate_password.check_user_name", "ON").only(Global),
	text("validate_password.dictionary", "").only(Global),
	onOff("validate_password.enable", "OFF").only(Global),
	number("validate_password.length", 8, 0, 1024).only(Global),
	number("validate_password.mixed_case_count", 1, 0, 1024).only(Global),
	number("validate_password.number_count", 1, 0, 1024).only(Global),
	oneOf("validate_password.policy", "MEDIUM", "LOW", "MEDIUM", "STRONG").only(Global),
	number("validate_password.special_char_count", 1, 0, 1024).only(Global),

	text("init_connect", "").only(Global),

	// Binary log: see session.loggedAs for the values that one has
	text("binlog_checksum", "CRC32").only(Global),
	oneOf("binlog_format", "ROW", "ROW", "STATEMENT", "MIXED"),
	oneOf("binlog_row_image", "FULL", "FULL", "MINIMAL", "NOBLOB"),
	oneOf("binlog_row_metadata", "MINIMAL", "MINIMAL", "FULL").only(Global),
	text("binlog_row_value_options", ""),
	onOff("binlog_rows_query_log_events", "OFF"),
	onOff("binlog_transaction_compression", "OFF"),
	text("gtid_purged", "").only(Global).means(checkPurged).merges(mergePurged),
	number("server_id", 1, 0, 1<<32-1).only(Global),
	onOff("sql_log_bin", "ON").only(Session),

	// Binary log
	number("binlog_expire_logs_seconds", 30*24*3600, 0, 1<<32-1).only(Global),
	number("max_binlog_size", 1<<30, 4096, 1<<30).only(Global),
	number("max_binlog_total_size", 0, 0, maxInt63).only(Global),

	// Transactions
	onOff("autocommit", "ON"),
	oneOf("completion_type", "NO_CHAIN", "NO_CHAIN", "CHAIN", "RELEASE"),
	onOff("foreign_key_checks", "ON"),
	number("innodb_lock_wait_timeout", 50, 1, 3600),
	number("lock_wait_timeout", YearSeconds, 1, YearSeconds),
	onOff("read_only", "OFF").only(Global),
	onOff("super_read_only", "OFF").only(Global).also("tidb_super_read_only"),
	onOff("tidb_super_read_only", "OFF").only(Global).also("super_read_only"),
	oneOf("tidb_dml_type", "standard", "standard", "bulk").only(Session),
	onOff("tidb_enable_shared_lock_promotion", "OFF"),
	number("tidb_idle_transaction_timeout", 0, 0, YearSeconds),
	number("tidb_read_staleness", 0, -maxStaleness, 0).only(Session),
	oneOf("tidb_replica_read", "leader", "leader", "follower", "leader-and-follower", "closest-replicas", "closest-adaptive", "prefer-leader", "learner"),
	number("tidb_adaptive_closest_read_threshold", 4096, 0, math.MaxInt64),
	text("tidb_snapshot", "").only(Session),
	onOff("tidb_skip_isolation_level_check", "OFF"),
	oneOf("tidb_txn_mode", "pessimistic", "", "optimistic", "pessimistic"),
	isolation("transaction_isolation").also("tx_isolation"),
	isolation("tx_isolation").also("transaction_isolation"),
	onOff("transaction_read_only", "OFF").also("tx_read_only"),
	onOff("tx_read_only", "OFF").also("transaction_read_only"),

	// Statements
	onOff("allow_auto_random_explicit_insert", "OFF"),
	number("auto_increment_increment", 1, 1, 65_535),
	number("auto_increment_offset", 1, 1, 65_535),
	oneOf("block_encryption_mode", "aes-128-ecb", encryptionModes()...),
	number("cte_max_recursion_depth", 1000, 0, 1<<32-1),
	number("default_week_format", 0, 0, 7),
	number("div_precision_increment", 4, 0, 30),
	oneOf("explain_format", "TRADITIONAL", "ROW", "TRADITIONAL", "TRADITIONAL_STRICT", "JSON", "TREE"),
	onOff("automatic_sp_privileges", "ON").only(Global),
	onOff("event_scheduler", "ON").only(Global),
	number("max_sp_recursion_depth", 0, 0, 255),
	number("group_concat_max_len", 1024, 4, maxInt63),
	number("identity", 0, 0, maxInt63).only(Session).also("last_insert_id"),
	number("insert_id", 0, 0, maxInt63).only(Session),
	number("last_insert_id", 0, 0, maxInt63).only(Session).also("identity"),
	number("max_error_count", 1024, 0, 1024), // no more are kept
	number("max_execution_time", 0, 0, 1<<31-1),
	number("max_join_size", maxInt63, 1, maxInt63),
	text("optimizer_switch", defaultSwitches).listOf(checkSwitches).merges(mergeSwitches),
	onOff("sql_big_selects", "ON"),
	text("sql_mode", defaultSQLMode).listOf(checkSQLMode),
	onOff("sql_notes", "ON"),
	onOff("sql_require_primary_key", "OFF"),
	onOff("sql_quote_show_create", "ON"),
	onOff("sql_safe_updates", "OFF"),
	number("sql_select_limit", maxInt63, 0, maxInt63),
	onOff("tidb_enable_non_prepared_plan_cache", "ON"),
	onOff("tidb_enable_prepared_plan_cache", "ON"),
	number("tidb_session_plan_cache_size", 100, 1, 100_000),
	onOff("scree_vectors_as_text", "OFF"),
	text("time_zone", "SYSTEM").means(checkZone),
	decimal("timestamp", "0", 1<<31-1).only(Session),

	// Resources
	number("tidb_broadcast_join_threshold_count", BroadcastRows, 0, 1<<31),
	number("tidb_broadcast_join_threshold_size", BroadcastBytes, 0, BroadcastBytes),
	text("scree_disabled_optimizations", "").listOf(checkOptimizations),
	onOff("tidb_allow_mpp", "ON"),
	onOff("tidb_enforce_mpp", "OFF"),
	number("tidb_distsql_scan_concurrency", 0, 0, 256),
	onOff("tidb_resource_control_strict_mode", "ON").only(Global),
	onOff("tidb_wait_split_region_finish", "ON"),
	number("tidb_wait_split_region_timeout", 300, 1, YearSeconds),
	number("tidb_mem_quota_query", MemQuotaDefault, -1, maxInt63),
	number(VectorSearchEffort, VectorSearchEffortDefault, 1, 100_000),
	number("scree_memory_wait_timeout", 600, 0, YearSeconds),
	onOff("tidb_opt_broadcast_join", "ON"),
	onOff("tidb_opt_use_invisible_indexes", "OFF").only(Session),

	// Monitoring
	decimal("long_query_time", "0.300000", YearSeconds),
	onOff("slow_query_log", "ON").only(Global).also("tidb_enable_slow_log"),
	onOff("tidb_enable_slow_log", "ON").only(Global).also("slow_query_log"),
	onOff("tidb_enable_stmt_summary", "ON").only(Global),
	oneOf("tidb_redact_log", "ON", "OFF", "ON").only(Global),
	number("tidb_slow_log_threshold", 300, 0, YearSeconds).only(Global),

	number("tidb_stmt_summary_max_sql_length", 4096, 0, 1<<31-1).only(Global),
	number("tidb_stmt_summary_max_stmt_count", 3000, 1, 32_767).only(Global),

	// Statistics
	text("tidb_auto_analyze_end_time", "23:59 +0000").only(Global).means(checkTimeOfDay),
	decimal("tidb_auto_analyze_ratio", "0.5", 1).only(Global).means(checkRatio),
	text("tidb_auto_analyze_start_time", "00:00 +0000").only(Global).means(checkTimeOfDay),
	onOff("tidb_enable_auto_analyze", "ON").only(Global),
	number("tidb_max_auto_analyze_time", 43_200, 0, 1<<31-1).only(Global),

	// Rows that expire
	number("tidb_ttl_delete_batch_size", 100, 1, 10_240).only(Global),
	number("tidb_ttl_delete_rate_limit", 0, 0, maxInt63).only(Global),
	number("tidb_ttl_delete_worker_count", 4, 1, 256).only(Global),
	number("scree_clock_confirmed", 0, 0, 1<<37).only(Global),
	onOff("tidb_ttl_job_enable", "ON").only(Global),
	text("tidb_ttl_job_schedule_window_end_time", "23:59 +0000").only(Global).means(checkTimeOfDay),
	text("tidb_ttl_job_schedule_window_start_time", "00:00 +0000").only(Global).means(checkTimeOfDay),

	// Garbage collection. A life time has to exceed a few ticks of its worker: younger transactions do not hold the safe point back.
	onOff("tidb_gc_enable", "ON").ofGC(),
	duration("tidb_gc_life_time", "10m0s", time.Minute, YearSeconds*time.Second).ofGC(),
	number("replica_parallel_workers", 8, 0, 1024).only(Global),
	number("sql_replica_skip_counter", 0, 0, 1<<31-1).only(Global),
	number("sql_slave_skip_counter", 0, 0, 1<<31-1).only(Global),
	number("tidb_gc_max_wait_time", 86_400, 600, YearSeconds).ofGC(),
	duration("tidb_gc_run_interval", "10m0s", time.Minute, YearSeconds*time.Second).ofGC(),
}

// computed are read-only variables whose values the server or the session fills in.
var computed = []*Definition{
	text("datadir", "").only(ReadOnly),
	text("enforce_gtid_consistency", "OFF").only(ReadOnly),
	number("error_count", 0, 0, maxInt63).only(ReadOnly),
	onOff("tidb_use_plan_baselines", "ON"),
	onOff("last_plan_from_binding", "OFF").only(ReadOnly),
	onOff("last_plan_from_cache", "OFF").only(ReadOnly),
	text("gtid_executed", "").only(ReadOnly),
	text("gtid_mode", "OFF").only(ReadOnly),
	text("hostname", "").only(ReadOnly),
	text("innodb_version", compat.Number).only(ReadOnly),
	onOff("log_bin", "OFF").only(ReadOnly),
	text("log_bin_basename", "").only(ReadOnly),
	number("port", 0, 0, 65_535).only(ReadOnly),
	text("secure_file_priv", "").only(ReadOnly),
	text("server_uuid", "").only(ReadOnly),
	text("slow_query_log_file", "").only(ReadOnly),
	text("socket", "").only(ReadOnly),
	text("system_time_zone", "").only(ReadOnly),
	number("tidb_current_ts", 0, 0, maxInt63).only(ReadOnly),
	text("version", "").only(ReadOnly),
	text("version_compile_machine", "").only(ReadOnly),
	text("version_compile_os", "").only(ReadOnly),
	number("warning_count", 0, 0, maxInt63).only(ReadOnly),
}

// encryptionModes are the values of block_encryption_mode.
func encryptionModes() (modes []string) {
	for _, bits := range []string{"128", "192", "256"} {
		for _, mode := range []string{"ecb", "cbc", "cfb1", "cfb8", "cfb128", "ofb"} {
			modes = append(modes, "aes-"+bits+"-"+mode)
		}
	}
	return modes
}

func text(name, def string) *Definition { return &Definition{Name: name, Default: def} }
func onOff(name, def string) *Definition {
	return &Definition{Name: name, Default: def, kind: kindBool}
}

func number(name string, def, low, high int64) *Definition {
	return &Definition{Name: name, Default: strconv.FormatInt(def, 10), kind: kindInt, min: low, max: high}
}

// decimal is a variable with a fraction of up to six digits, from 0 on.
func decimal(name, def string, high int64) *Definition {
	return &Definition{Name: name, Default: def, kind: kindDecimal, max: high}
}

func oneOf(name, def string, values ...string) *Definition {
	return &Definition{Name: name, Default: def, kind: kindOneOf, oneOf: values}
}

// duration is a variable in the form of Go's durations.
func duration(name, def string, low, high time.Duration) *Definition {
	return &Definition{Name: name, Default: def, kind: kindDuration, min: int64(low), max: int64(high)}
}

func isolation(name string) *Definition {
	return oneOf(name, "REPEATABLE-READ", "READ-UNCOMMITTED", "READ-COMMITTED", "REPEATABLE-READ", "SERIALIZABLE")
}

func (d *Definition) only(s Scope) *Definition { d.Scope = s; return d }

// also names the same variable's other name.
func (d *Definition) also(alias string) *Definition { d.alias = alias; return d }

func (d *Definition) means(check func(name, val string) (string, error)) *Definition {
	d.validate = check
	return d
}

func (d *Definition) merges(merge func(current, val string) string) *Definition {
	d.merge = merge
	return d
}

func (d *Definition) ofGC() *Definition { d.gc = true; return d.only(Global) }

// listOf is means for a set of names.
func (d *Definition) listOf(check func(name, val string) (string, error)) *Definition {
	d.isList = true
	return d.means(check)
}
