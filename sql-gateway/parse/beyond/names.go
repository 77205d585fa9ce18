package beyond

import (
	"slices"
	"strings"
)

// names is a set of lower-case names. An element that ends with * stands for all names that begin like it.
type names []string

func (list names) has(name string) bool {
	name = strings.ToLower(name)
	return slices.ContainsFunc(list, func(n string) bool {
		prefix, open := strings.CutSuffix(n, "*")
		return n == name || open && strings.HasPrefix(name, prefix)
	})
}

var functions = names(strings.Fields(`approx_* arg_max arg_min corr covar_* current_resource_group date_trunc distance from_vector
	max_by median min_by percentile_* quantile_* regr_* scree_* string_to_vector tidb_* to_vector uuid_timestamp uuid_v4 uuid_v7
	uuid_version vec_* vector_*`))

var tables = map[string]names{
	"information_schema": strings.Fields(`cluster_* columnar_replicas data_lock_waits deadlocks global_status global_variables
		materialized_views memory_usage metadata_locks placement_policies runaway_watches session_status session_variables slow_query
		statements_summary tidb_* tikv_*`),
	"mysql":              {"event", "proc", "tidb_*"},
	"performance_schema": {"blocking_statements", "session_waits"},
}

// columns are those that Scree adds to system tables of MySQL.
var columns = map[string]names{
	"information_schema.partitions":      {"tidb_*"},
	"information_schema.processlist":     {"digest", "disk", "mem", "txnstart"},
	"information_schema.resource_groups": {"background", "burstable", "name", "priority", "query_limit", "ru_per_sec"},
	"information_schema.tables":          {"tidb_*"},
	"performance_schema.events_statements_summary_by_digest": strings.Fields(`sum_admission_time sum_backoff_time sum_client_time
		sum_commit_time sum_metadata_lock_time sum_planning_time sum_row_lock_time sum_running_time sum_store_time sum_timestamp_time`),
}

// Reserved are the words that MySQL 8.4 reserves, and the parser does not.
var Reserved = strings.Fields(`accessible asensitive before condition cube dec declare deterministic each empty function get
	grouping insensitive io_after_gtids io_before_gtids json_table loop manual modifies optimizer_costs parallel purge qualify
	read_write reads resignal return schema schemas sensitive separator signal specific system undo`)

// variables are those of Scree, TiDB and earlier versions of MySQL, and of plug-ins and builds that a server may lack.
var variables = names(strings.Fields(`allow_auto_random_explicit_insert authentication_ldap_* avoid_temporal_upgrade
	binlog_transaction_dependency_tracking ddl_slow_threshold debug_sync default_authentication_plugin expire_logs_days have_openssl
	have_ssl innodb_numa_interleave last_plan_from_* last_sql_use_alloc log_bin_use_v1_row_events master_info_repository
	max_binlog_total_size metadata_locks_* mpp_* myisam_repair_threads new old old_passwords pd_* plugin_load query_cache_*
	relay_log_info_* scree_* show_old_temporals slave_rows_search_algorithms storage_engine tidb_* tiflash_* tikv_*
	transaction_write_set_extraction tx_isolation tx_read_only validate_password.*`))

// Collation returns the closest collation of MySQL for one of MariaDB's, and "" for other lower-case names.
func Collation(name string) string {
	set, rules, _ := strings.Cut(name, "_")
	if !strings.HasPrefix(set, "utf8") || !strings.Contains(rules, "uca1400_") && !strings.Contains(rules, "nopad_") {
		return ""
	}
	strength := "ai_ci"
	for _, other := range []string{"as_ci", "as_cs", "bin"} {
		if strings.HasSuffix(rules, other) {
			strength = other
		}
	}
	switch {
	case set == "utf8mb4":
		return "utf8mb4_0900_" + strength
	case strength != "ai_ci": // a unique key must not find more duplicates
		return set + "_bin"
	case strings.HasPrefix(rules, "general"):
		return set + "_general_ci"
	}
	return set + "_unicode_520_ci"
}
