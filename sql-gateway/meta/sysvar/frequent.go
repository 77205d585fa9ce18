package sysvar

import "time"

// Frequent identifies a variable that nearly every statement reads, often several times. Sessions cache the parsed values in an
// array, because looking them up by name would take a significant share of a short statement's time.
type Frequent int

// The frequent variables.
const (
	Autocommit Frequent = iota
	CharacterSetClient
	CharacterSetResults
	CollationConnection
	DivPrecisionIncrement
	ForeignKeyChecks
	GroupConcatMaxLen
	InnodbLockWaitTimeout
	LockWaitTimeout
	MaxAllowedPacket
	MaxExecutionTime
	NetReadTimeout
	NetWriteTimeout
	OptimizerSwitch
	ScreeDisabledOptimizations
	ScreeMemoryWaitTimeout
	ScreeVectorsAsText
	SQLBigSelects
	SQLLogBin
	SQLMode
	SQLRequirePrimaryKey
	SQLSafeUpdates
	SQLSelectLimit
	TiDBAdaptiveClosestReadThreshold
	TiDBDistSQLScanConcurrency
	TiDBDMLType
	TiDBEnableNonPreparedPlanCache
	TiDBEnablePreparedPlanCache
	TiDBIdleTransactionTimeout
	TiDBMemQuotaQuery
	TiDBOptUseInvisibleIndexes
	TiDBReadStaleness
	TiDBReplicaRead
	TiDBSkipIsolationLevelCheck
	TiDBTxnMode
	Timestamp
	TransactionIsolation
	TransactionReadOnly
	WaitTimeout
	frequentCount
)

var frequentNames = [frequentCount]string{
	Autocommit:                       "autocommit",
	CharacterSetClient:               "character_set_client",
	CharacterSetResults:              "character_set_results",
	CollationConnection:              "collation_connection",
	DivPrecisionIncrement:            "div_precision_increment",
	ForeignKeyChecks:                 "foreign_key_checks",
	GroupConcatMaxLen:                "group_concat_max_len",
	InnodbLockWaitTimeout:            "innodb_lock_wait_timeout",
	LockWaitTimeout:                  "lock_wait_timeout",
	MaxAllowedPacket:                 "max_allowed_packet",
	MaxExecutionTime:                 "max_execution_time",
	NetReadTimeout:                   "net_read_timeout",
	NetWriteTimeout:                  "net_write_timeout",
	OptimizerSwitch:                  "optimizer_switch",
	ScreeDisabledOptimizations:       "scree_disabled_optimizations",
	ScreeMemoryWaitTimeout:           "scree_memory_wait_timeout",
	ScreeVectorsAsText:               "scree_vectors_as_text",
	SQLBigSelects:                    "sql_big_selects",
	SQLLogBin:                        "sql_log_bin",
	SQLMode:                          "sql_mode",
	SQLRequirePrimaryKey:             "sql_require_primary_key",
	SQLSafeUpdates:                   "sql_safe_updates",
	SQLSelectLimit:                   "sql_select_limit",
	TiDBAdaptiveClosestReadThreshold: "tidb_adaptive_closest_read_threshold",
	TiDBDistSQLScanConcurrency:       "tidb_distsql_scan_concurrency",
	TiDBDMLType:                      "tidb_dml_type",
	TiDBEnableNonPreparedPlanCache:   "tidb_enable_non_prepared_plan_cache",
	TiDBEnablePreparedPlanCache:      "tidb_enable_prepared_plan_cache",
	TiDBIdleTransactionTimeout:       "tidb_idle_transaction_timeout",
	TiDBMemQuotaQuery:                "tidb_mem_quota_query",
	TiDBOptUseInvisibleIndexes:       "tidb_opt_use_invisible_indexes",
	TiDBReadStaleness:                "tidb_read_staleness",
	TiDBReplicaRead:                  "tidb_replica_read",
	TiDBSkipIsolationLevelCheck:      "tidb_skip_isolation_level_check",
	TiDBTxnMode:                      "tidb_txn_mode",
	Timestamp:                        "timestamp",
	TransactionIsolation:             "transaction_isolation",
	TransactionReadOnly:              "transaction_read_only",
	WaitTimeout:                      "wait_timeout",
}

// String returns the variable's name.
func (f Frequent) String() string { return frequentNames[f] }

var frequentByName = func() map[string]Frequent {
	byName := make(map[string]Frequent, frequentCount)
	for f, name := range frequentNames {
		byName[name] = Frequent(f)
	}
	return byName
}()

// Value is the parsed value of a variable.
type Value struct {
	Text string
	Int  int64 // the integer part of a number
	On   bool  // the value of a boolean
}

func valueOf(text string) Value { return Value{Text: text, Int: toInt(text), On: text == "ON"} }

// Seconds interprets the value as a duration in seconds.
func (v *Value) Seconds() time.Duration { return time.Duration(v.Int) * time.Second }
