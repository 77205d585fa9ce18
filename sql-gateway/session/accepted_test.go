package session

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	driver "github.com/go-sql-driver/mysql"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// Whatever parses either works or says so. These tests compare what the parser's syntax tree can hold, and which variables there are, with
// what the gateway's code reads.

// idle are fields and options of the syntax tree that no code reads, by the reason why a statement that has them is right all the same.
var idle = map[string]string{
	"the parser keeps it for itself, or says it a second time in another field": `
		AlterDatabaseStmt.AlterDefaultDatabase ByItem.NullOrder ColumnOptionType.ColumnOptionNoOption
		CommonTableExpression.ConsumerCount CommonTableExpression.IsRecursive
		Constraint.IsEmptyIndex ConstraintType.ConstraintNoConstraint
		CreateViewStmt.SchemaCols DatabaseOptionType.DatabaseOptionNone DeleteStmt.BeforeFrom
		ExecuteStmt.BinaryArgs ExecuteStmt.FromGeneralStmt ExecuteStmt.IdxInMulti ExecuteStmt.PrepStmt
		ExecuteStmt.PrepStmtId FieldsClause.OptEnclosed FlushStmtType.FlushNone FuncCallExpr.Tp
		InsertStmt.Setlist Join.ExplicitParens KillStmt.TiDBExtension
		OrderByClause.ForUnion
		PatternLikeOrIlikeExpr.PatChars PatternLikeOrIlikeExpr.PatTypes PatternRegexpExpr.Re
		PatternRegexpExpr.Sexpr PositionExpr.P ResourceGroupOption.StrValue SelectField.Auxiliary SelectField.AuxiliaryColInAgg
		SelectField.AuxiliaryColInOrderBy SelectField.Offset SelectStmt.AsViewSchema SelectStmt.IsInBraces
		SelectStmt.QueryBlockOffset SelectStmt.WithBeforeBraces SelectStmtOpts.Distinct
		SelectStmtOpts.ExplicitAll SelectStmtOpts.TableHints SetOprStmt.IsInBraces
		SplitSyntaxOption.HasRegionFor SubqueryExpr.Correlated SubqueryExpr.Evaluated SubqueryExpr.Exists
		SubqueryExpr.MultiRows TableName.IsAlias TableOptionType.TableOptionNone UpdateStmt.MultipleTable
		UserSpec.IsRole VariableExpr.ExplicitScope VariableExpr.IsInstance
	`,
	"no statement waits behind others by priority": `
		DeleteStmt.Priority InsertStmt.Priority LoadDataStmt.LowPriority SelectStmtOpts.Priority
		UpdateStmt.Priority
	`,
	"it asks for a way to get the same rows": `
		AlterTableSpec.LockType AlterTableSpec.OrderByList
		CreateIndexStmt.LockAlg DeleteStmt.Quick DropIndexStmt.LockAlg
		SelectStmtOpts.SQLBigResult SelectStmtOpts.SQLBufferResult
		SelectStmtOpts.SQLCache SelectStmtOpts.SQLSmallResult
	`,
	"there is no binary log": `
		AlterTableSpec.NoWriteToBinlog AnalyzeTableStmt.NoWriteToBinLog FlushStmt.NoWriteToBinLog
		OptimizeTableStmt.NoWriteToBinLog
	`,
	"there is nothing to flush: tables are not held open, logs and privileges are up to date": `
		FlushStmt.FlushObjects FlushStmt.IsCluster FlushStmt.Plugins
		FlushStmtType.FlushClientErrorsSummary FlushStmtType.FlushHosts
	`,
	"the parser says CASCADED where the statement says nothing: dialect.CheckOption reads the text": `
		CreateViewStmt.CheckOption
	`,
	"MySQL ignores REFERENCES behind a column, too; a warning says so": `
		ColumnOption.Refer
	`,
	"it says how an engine of MySQL's keeps rows and indexes": `
		ColumnOption.SecondaryEngineAttr ColumnOptionType.ColumnOptionColumnFormat
		ColumnOptionType.ColumnOptionStorage
		IndexOption.KeyBlockSize IndexOption.SecondaryEngineAttr
		TableOptionType.TableOptionAutoextendSize
		TableOptionType.TableOptionAvgRowLength TableOptionType.TableOptionCheckSum
		TableOptionType.TableOptionDelayKeyWrite TableOptionType.TableOptionEngine
		TableOptionType.TableOptionIetfQuotes TableOptionType.TableOptionKeyBlockSize
		TableOptionType.TableOptionMaxRows TableOptionType.TableOptionMinRows TableOptionType.TableOptionPackKeys
		TableOptionType.TableOptionPageChecksum TableOptionType.TableOptionPageCompressed
		TableOptionType.TableOptionPageCompressionLevel TableOptionType.TableOptionRowFormat
		TableOptionType.TableOptionSecondaryEngineNull TableOptionType.TableOptionStatsAutoRecalc
		TableOptionType.TableOptionStatsPersistent TableOptionType.TableOptionStatsSamplePages
		TableOptionType.TableOptionStorageMedia TableOptionType.TableOptionTableCheckSum
		TableOptionType.TableOptionTransactional
	`,
	"a transaction has all guarantees in any case": `
		BeginStmt.CausalConsistencyOnly
	`,
	"it has nothing to say but its name": `
		UnlockTablesStmt
	`,
	"package program reads the bodies of stored programs": `
		ProcedureRepeatStmt ProcedureWhileStmt SearchCaseStmt SearchWhenThenStmt SimpleCaseStmt SimpleWhenThenStmt
	`,
	"an index serves all partitions of a table": `
		HintTable.PartitionList
	`,
	"a hint looks for its tables by name in the block that it is for, and warns if there are none": `
		HintTable.QBName
	`,
}

// refusedExamples has an example of each statement, field or option that is refused or warned of. A type's name stands for a statement that is
// not supported at all, the name of an enumeration for all of its constants that the code does not name.
var refusedExamples = map[string]string{
	"AdminStmt":                 "ADMIN RECOVER INDEX t i",
	"AlterInstanceStmt":         "ALTER INSTANCE RELOAD TLS",
	"AlterRangeStmt":            "ALTER RANGE global PLACEMENT POLICY p",
	"AlterSequenceStmt":         "ALTER SEQUENCE s CACHE 5",
	"BRIEStmt":                  "BACKUP LOGS TO 'local:///x'",
	"BinlogStmt":                "BINLOG 'x'",
	"CalibrateResourceStmt":     "CALIBRATE RESOURCE",
	"CallStmt":                  "CALL p()",
	"CancelDistributionJobStmt": "CANCEL DISTRIBUTION JOB 1",
	"CleanupTableLockStmt":      "ADMIN CLEANUP TABLE LOCK t",
	"CompactTableStmt":          "ALTER TABLE t COMPACT",
	"CreateBindingStmt":         "CREATE BINDING FOR SELECT * FROM t USING SELECT * FROM t",
	"CreateMaskingPolicyStmt":   "CREATE MASKING POLICY p ON t (a) AS a",
	"CreateSequenceStmt":        "CREATE SEQUENCE s",
	"CreateStatisticsStmt":      "CREATE STATISTICS s (CARDINALITY) ON t(a, b)",
	"DistributeTableStmt":       "DISTRIBUTE TABLE t RULE = 'leader-scatter' ENGINE = 'tikv'",
	"DropBindingStmt":           "DROP BINDING FOR SELECT * FROM t",
	"DropProcedureStmt":         "DROP PROCEDURE p",
	"DropSequenceStmt":          "DROP SEQUENCE s",
	"DropStatisticsStmt":        "DROP STATISTICS s",
	"DropStatsStmt":             "DROP STATS t",
	"ExplainForStmt":            "EXPLAIN FOR CONNECTION 1",
	"FlashBackDatabaseStmt":     "FLASHBACK DATABASE d",
	"GrantProxyStmt":            "GRANT PROXY ON u TO v",
	"HelpStmt":                  "HELP 'select'",
	"ImportIntoActionStmt":      "CANCEL IMPORT JOB 1",
	"ImportIntoStmt":            "IMPORT INTO t FROM '/t.csv'",
	"LoadStatsStmt":             "LOAD STATS 's.json'",
	"LockStatsStmt":             "LOCK STATS t",
	"PlanReplayerStmt":          "PLAN REPLAYER DUMP EXPLAIN SELECT 1",
	"RecommendIndexStmt":        "RECOMMEND INDEX RUN",
	"RecoverTableStmt":          "RECOVER TABLE BY JOB 7",
	"RefreshStatsStmt":          "REFRESH STATS t",
	"RepairTableStmt":           "ADMIN REPAIR TABLE t CREATE TABLE t (a INT)",
	"RestartStmt":               "RESTART",
	"SetBindingStmt":            "SET BINDING DISABLED FOR SELECT * FROM t",
	"SetConfigStmt":             "SET CONFIG tikv log.level = 'info'",
	"SetSessionStatesStmt":      "SET SESSION_STATES '{}'",
	"ShutdownStmt":              "SHUTDOWN",
	"TraceStmt":                 "TRACE SELECT 1",
	"TrafficStmt":               "SHOW TRAFFIC JOBS",
	"UnlockStatsStmt":           "UNLOCK STATS t",
	"AlterTableSpec":            "ALTER TABLE t SET TIFLASH REPLICA 1",
	"AlterTableType":            "ALTER TABLE t CACHE",
	"AnalyzeTableStmt":          "ANALYZE TABLE t WITH 10 BUCKETS",
	"ConstraintType":            "CREATE TABLE r (a INT, VECTOR INDEX ((VEC_COSINE_DISTANCE(a))))",
	"CreateTableStmt":           "CREATE TABLE r (a INT PRIMARY KEY) SPLIT PRIMARY KEY BETWEEN (1) AND (9) REGIONS 2",
	"DatabaseOption":            "CREATE DATABASE r ENCRYPTION 'Y'",
	"DatabaseOptionType":        "CREATE DATABASE r ENCRYPTION 'Y'",
	"ExplainStmt":               "EXPLAIN EXPLORE SELECT 1",
	"IndexKeyType":              "CREATE FULLTEXT INDEX f ON t (a)",
	"IndexOption":               "CREATE TABLE r (a TEXT, FULLTEXT KEY (a) WITH PARSER mecab)",
	"LoadDataOpt":               "LOAD DATA LOCAL INFILE 'Reader::refused' INTO TABLE t WITH detached",
	"MatchAgainst":              "SELECT MATCH (a) AGAINST ('x') FROM t",
	"PartitionMethod":           "CREATE TABLE r (a INT) PARTITION BY SYSTEM_TIME LIMIT 9 (PARTITION p0 HISTORY, PARTITION p1 CURRENT)",
	"PartitionOptions":          "CREATE TABLE r (a INT, b INT) PARTITION BY RANGE (a) SUBPARTITION BY HASH (b) (PARTITION p VALUES LESS THAN (1))",
	"SelectIntoOption":          "SELECT * FROM t INTO OUTFILE '/t.csv'",
	"ShowStmt":                  "SHOW BINDINGS",
	"TableOption":               "CREATE TABLE r (a INT) UNION = (t)",
	"TableSample":               "SELECT * FROM t TABLESAMPLE REGIONS()",

	"ResourceGroupBackgroundOption": "ALTER RESOURCE GROUP `default` BACKGROUND = (UTILIZATION_LIMIT = 30)",
}

// checkedOptions are the enumerations whose constants say what a statement asks for.
var checkedOptions = []string{"AlterTableType", "ColumnOptionType", "ConstraintType", "DatabaseOptionType", "FlushStmtType", "IndexKeyType", "TableOptionType"}

func TestNothingIsIgnored(t *testing.T) {
	known := map[string]bool{}
	for reason, names := range idle {
		for _, name := range strings.Fields(names) {
			require.False(t, known[name], "%s stands twice in idle: %s", name, reason)
			known[name] = true
		}
	}
	for name := range refusedExamples {
		known[name] = true
	}
	r := readGateway(t)
	ignored := slices.Concat(r.unread(), r.options(checkedOptions...))
	var unknown, read []string
	for _, name := range ignored {
		if enumeration, _, _ := strings.Cut(name, "."); !known[name] && !known[enumeration] {
			unknown = append(unknown, name)
		}
	}
	for name := range known {
		if strings.Contains(name, ".") && !slices.Contains(ignored, name) {
			read = append(read, name)
		}
	}
	require.Empty(t, unknown, "These parse, and no code of sql-gateway reads them. For each, either read it; or refuse statements that have it, or warn of them, "+
		"and enter an example into refusedExamples; or enter it into idle with the reason why nothing depends on it.")
	require.Empty(t, read, "These are read by now: delete their entries in idle or refusedExamples.")
}

func TestRefused(t *testing.T) {
	conn, err := open(t, "").Conn(context.Background())
	require.NoError(t, err)
	defer conn.Close()
	_, err = conn.ExecContext(context.Background(), "create table t (id int primary key, a int, b int, key ka (a))")
	require.NoError(t, err)
	driver.RegisterReaderHandler("refused", func() io.Reader { return strings.NewReader("") })
	defer driver.DeregisterReaderHandler("refused")
	for name, text := range refusedExamples {
		_, err := conn.ExecContext(context.Background(), text)
		var e *driver.MySQLError
		if err != nil {
			require.ErrorAs(t, err, &e, text)
			assert.NotEqual(t, uint16(mysql.ErrParse), e.Number, "%s: %s", text, e.Message)
			continue
		}
		var warnings int
		require.NoError(t, conn.QueryRowContext(context.Background(), "select @@warning_count").Scan(&warnings))
		assert.Positivef(t, warnings, "%s is accepted and ignored in: %s", name, text)
	}
}

// readOtherwise are variables whose names the code does not show to have an effect, or none, and why that is right.
var readOtherwise = map[string]string{
	"binlog_format":                   "what the code names is that of a replication source",
	"require_row_format":              "what the code names is an option of CHANGE REPLICATION SOURCE",
	"server_uuid":                     "what the code names is that of a replication source",
	"character_set_connection":        "collation_connection follows from it",
	"character_set_results":           "results are UTF-8, which has the characters of all sets that it can be",
	"character_set_server":            "collation_server follows from it",
	"offline_mode":                    "it can only be OFF",
	"optimizer_switch":                "of its switches only use_invisible_indexes is read: results are the same with any plan",
	"performance_schema":              "what the code names is the database",
	"pseudo_thread_id":                "it shows the connection's id",
	"sql_auto_is_null":                "it can only be OFF",
	"gtid_next":                       "the code says who may set it",
	"have_openssl":                    "it shows whether the gateway has a certificate",
	"have_ssl":                        "it shows whether the gateway has a certificate",
	"sql_log_bin":                     "the code says who may set it",
	"ssl_cipher":                      "what the code names is a column of mysql.user",
	"tls_version":                     "it shows whether the gateway has a certificate",
	"tidb_enable_foreign_key":         "it can only be ON",
	"tidb_enable_noop_functions":      "package sysvar reads it for sql_auto_is_null",
	"tidb_skip_isolation_level_check": "package transaction reads it",
	"tidb_super_read_only":            "it is another name of super_read_only",
	"tx_isolation":                    "it is another name of transaction_isolation",
}

func TestVariablesHaveEffect(t *testing.T) {
	r := readGateway(t)
	var idle, used []string
	for _, name := range sysvar.Names() {
		d, _ := sysvar.Lookup(name)
		switch {
		case readOtherwise[name] != "" || r.texts[name] != d.NoEffect():
		case d.NoEffect():
			used = append(used, name)
		default:
			idle = append(idle, name)
		}
	}
	require.Empty(t, idle, "No code reads these variables. Read them; or move them to a list of variables without effect (sysvar/*.cnf), which warns who sets them.")
	require.Empty(t, used, "Code names these variables, and the lists of variables without effect have them: define them in sysvar/table.go.")
}
