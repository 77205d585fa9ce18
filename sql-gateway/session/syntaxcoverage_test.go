package session_test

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

// Any syntax that the parser accepts must either take effect or produce an error or a warning. These tests compare the fields of
// the parser's AST, and the list of system variables, with what the gateway's code reads.

// harmlessSyntax lists the AST fields and options that no code reads, grouped by the reason why ignoring them is correct.
var harmlessSyntax = map[string]string{
	"internal to the parser, or duplicated in another field": `
		AlterDatabaseStmt.AlterDefaultDatabase ByItem.NullOrder ColumnOptionType.ColumnOptionNoOption
		CommonTableExpression.ConsumerCount CommonTableExpression.IsRecursive
		Constraint.IsEmptyIndex ConstraintType.ConstraintNoConstraint
		CreateViewStmt.SchemaCols DatabaseOptionType.DatabaseOptionNone DeleteStmt.BeforeFrom
		ExecuteStmt.BinaryArgs ExecuteStmt.FromGeneralStmt ExecuteStmt.IdxInMulti ExecuteStmt.PrepStmt
		ExecuteStmt.PrepStmtId FieldsClause.OptEnclosed FuncCallExpr.Tp
		InsertStmt.Setlist Join.ExplicitParens LoadDataStmt.Columns
		OrderByClause.ForUnion
		PatternLikeOrIlikeExpr.PatChars PatternLikeOrIlikeExpr.PatTypes PatternRegexpExpr.Re
		PatternRegexpExpr.Sexpr PositionExpr.P ResourceGroupOption.StrValue SelectField.Auxiliary SelectField.AuxiliaryColInAgg
		SelectField.AuxiliaryColInOrderBy SelectField.Offset SelectStmt.AsViewSchema SelectStmt.IsInBraces
		SelectStmt.QueryBlockOffset SelectStmt.WithBeforeBraces SelectStmtOpts.Distinct
		SelectStmtOpts.ExplicitAll SelectStmtOpts.TableHints SetOprStmt.IsInBraces
		SplitSyntaxOption.HasRegionFor SubqueryExpr.Correlated SubqueryExpr.Evaluated SubqueryExpr.Exists
		SubqueryExpr.MultiRows TableName.IsAlias TableOptionType.TableOptionNone UpdateStmt.MultipleTable
		UserSpec.IsRole VariableExpr.IsInstance
	`,
	"statements are not queued by priority": `
		DeleteStmt.Priority InsertStmt.Priority LoadDataStmt.LowPriority SelectStmtOpts.Priority
		UpdateStmt.Priority
	`,
	"it selects an execution strategy and does not change the result": `
		AlterTableSpec.OrderByList DeleteStmt.Quick
		SelectStmtOpts.SQLBigResult SelectStmtOpts.SQLBufferResult
		SelectStmtOpts.SQLCache SelectStmtOpts.SQLSmallResult
	`,
	"the statement is never written to the binary log": `
		AnalyzeTableStmt.NoWriteToBinLog FlushStmt.NoWriteToBinLog
		OptimizeTableStmt.NoWriteToBinLog
	`,
	"there is nothing to flush: tables are not held open, and logs and privileges are always current": `
		FlushStmt.FlushObjects FlushStmt.IsCluster FlushStmt.Plugins
	`,
	"the parser reports CASCADED if the clause is absent: package dialect reads the text": `
		CreateViewStmt.CheckOption
	`,
	"it is an option of MySQL's storage engines": `
		ColumnOption.SecondaryEngineAttr ColumnOptionType.ColumnOptionColumnFormat
		ColumnOptionType.ColumnOptionStorage
		IndexOption.KeyBlockSize
		TableOptionType.TableOptionAutoextendSize
		TableOptionType.TableOptionIetfQuotes TableOptionType.TableOptionPackKeys
		TableOptionType.TableOptionPageChecksum TableOptionType.TableOptionPageCompressed
		TableOptionType.TableOptionPageCompressionLevel TableOptionType.TableOptionSecondaryEngineNull
		TableOptionType.TableOptionStatsPersistent TableOptionType.TableOptionStorageMedia
		TableOptionType.TableOptionTransactional
	`,
	"transactions always provide the stronger guarantee": `
		BeginStmt.CausalConsistencyOnly
	`,
	"the statement has no options": `
		UnlockTablesStmt
	`,
	"package program parses the bodies of stored programs": `
		ProcedureRepeatStmt ProcedureWhileStmt SearchCaseStmt SearchWhenThenStmt SimpleCaseStmt SimpleWhenThenStmt
	`,
	"an index covers all partitions of a table": `
		HintTable.PartitionList
	`,
	"a hint resolves its tables by name in its query block, and warns if it finds none": `
		HintTable.QBName
	`,
}

// rejectedExamples has an example for each statement, field or option that produces an error or a warning. A type name stands for a
// statement that is entirely unsupported. An enum name stands for all of its constants that the code does not reference.
var rejectedExamples = map[string]string{
	"AdminStmt":                 "ADMIN SHOW SLOW RECENT 3",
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
	"SetSessionStatesStmt":      "SET SESSION_STATES '{}'",
	"ShutdownStmt":              "SHUTDOWN",
	"TraceStmt":                 "TRACE SELECT 1",
	"TrafficStmt":               "SHOW TRAFFIC JOBS",
	"UnlockStatsStmt":           "UNLOCK STATS t",
	"AlterTableSpec":            "ALTER TABLE t SET TIFLASH REPLICA 1",
	"AlterTableType":            "ALTER TABLE t CACHE",
	"AnalyzeTableStmt":          "ANALYZE TABLE t WITH 10 BUCKETS",
	"ConstraintType":            "CREATE TABLE r (a INT, COLUMNAR INDEX (a) USING INVERTED)",
	"CreateTableStmt":           "CREATE TABLE r (a INT PRIMARY KEY) SPLIT PRIMARY KEY BETWEEN (1) AND (9) REGIONS 2",
	"DatabaseOption":            "CREATE DATABASE r ENCRYPTION 'Y'",
	"DatabaseOptionType":        "CREATE DATABASE r ENCRYPTION 'Y'",
	"ExplainStmt":               "EXPLAIN EXPLORE SELECT 1",
	"IndexKeyType":              "CREATE FULLTEXT INDEX f ON t (a)",
	"IndexOption":               "CREATE TABLE r (a TEXT, FULLTEXT KEY (a) WITH PARSER mecab)",
	"LoadDataOpt":               "LOAD DATA LOCAL INFILE 'Reader::refused' INTO TABLE t WITH detached",
	"MatchAgainst":              "SELECT MATCH (a) AGAINST ('x') FROM t",
	"PartitionMethod": "CREATE TABLE r (a INT) PARTITION BY SYSTEM_TIME LIMIT 9 " +
		"(PARTITION p0 HISTORY, PARTITION p1 CURRENT)",
	"PartitionOptions": "CREATE TABLE r (a INT) PARTITION BY RANGE (a) " +
		"INTERVAL (10) FIRST PARTITION LESS THAN (10) LAST PARTITION LESS THAN (30)",
	"SelectIntoOption": "SELECT * FROM t INTO OUTFILE '/t.csv'",
	"ShowStmt":         "SHOW BINDINGS",
	"TableOption":      "CREATE TABLE r (a INT) UNION = (t)",
	"TableSample":      "SELECT * FROM t TABLESAMPLE REGIONS()",

	"ResourceGroupBackgroundOption": "ALTER RESOURCE GROUP `default` BACKGROUND = (UTILIZATION_LIMIT = 30)",
}

// checkedOptions lists the AST enums whose constants select a statement's behaviour.
var checkedOptions = []string{
	"AlterTableType", "ColumnOptionType", "ConstraintType", "DatabaseOptionType", "FlushStmtType", "IndexKeyType", "TableOptionType",
}

func TestNoSyntaxIsSilentlyIgnored(t *testing.T) {
	if testing.Short() {
		t.Skip("type-checks the gateway's packages")
	}
	parallel(t)
	known := map[string]bool{}
	for reason, names := range harmlessSyntax {
		for _, name := range strings.Fields(names) {
			require.False(t, known[name], "%s is listed twice in harmlessSyntax: %s", name, reason)
			known[name] = true
		}
	}
	for name := range rejectedExamples {
		known[name] = true
	}
	r := analyzeGateway(t)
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
	require.Empty(t, unknown, "The parser accepts these, but no code in sql-gateway reads them. For each one, either implement it; "+
		"or reject it or warn about it, and add an example to rejectedExamples; "+
		"or add it to harmlessSyntax with the reason why it can be ignored.")
	require.Empty(t, read, "The code now reads these: remove them from harmlessSyntax or rejectedExamples.")
}

func TestUnsupportedSyntaxFailsOrWarns(t *testing.T) {
	parallel(t)
	conn, err := open(t, "").Conn(context.Background())
	require.NoError(t, err)
	defer conn.Close()
	_, err = conn.ExecContext(context.Background(), "create table t (id int primary key, a int, b int, key ka (a))")
	require.NoError(t, err)
	driver.RegisterReaderHandler("refused", func() io.Reader { return strings.NewReader("") })
	defer driver.DeregisterReaderHandler("refused")
	for name, text := range rejectedExamples {
		_, err := conn.ExecContext(context.Background(), text)
		var e *driver.MySQLError
		if err != nil {
			require.ErrorAs(t, err, &e, text)
			assert.NotEqual(t, uint16(mysql.ErrParse), e.Number, "%s: %s", text, e.Message)
			continue
		}
		var warnings int
		require.NoError(t, conn.QueryRowContext(context.Background(), "select @@warning_count").Scan(&warnings))
		assert.Positivef(t, warnings, "%s is silently ignored in: %s", name, text)
	}
}

// variableExceptions lists the variables for which a mention of the name in the code does not indicate whether the variable has an
// effect, each with the reason.
var variableExceptions = map[string]string{
	"binlog_format":                   "the code refers to the variable of a replication source",
	"require_row_format":              "the code refers to an option of CHANGE REPLICATION SOURCE",
	"flush":                           "the code refers to the FLUSH statement of a replication source",
	"server_uuid":                     "the code refers to the variable of a replication source",
	"character_set_connection":        "collation_connection is derived from it",
	"character_set_results":           "results are UTF-8, which covers all character sets that it can be set to",
	"character_set_server":            "collation_server is derived from it",
	"max_prepared_stmt_count":         "an error message names it",
	"performance_schema":              "the code refers to the database",
	"default_storage_engine":          "a replica reads its source's",
	"lower_case_table_names":          "a replica reads its source's",
	"pseudo_thread_id":                "it shows the connection's id",
	"gtid_next":                       "the code only restricts setting it",
	"have_openssl":                    "it shows whether the gateway has a certificate",
	"have_ssl":                        "it shows whether the gateway has a certificate",
	"delay_key_write":                 "the code refers to the table option",
	"innodb_version":                  "it shows the version of MySQL that Scree follows",
	"ssl_cipher":                      "the code refers to a column of mysql.user",
	"tls_version":                     "it shows whether the gateway has a certificate",
	"tidb_skip_isolation_level_check": "package transaction reads it",
	"tidb_super_read_only":            "it is an alias of super_read_only",
	"tx_isolation":                    "it is an alias of transaction_isolation",
}

func TestVariablesHaveEffect(t *testing.T) {
	if testing.Short() {
		t.Skip("type-checks the gateway's packages")
	}
	parallel(t)
	r := analyzeGateway(t)
	var unread, used []string
	for _, name := range sysvar.Names() {
		d, _ := sysvar.Lookup(name)
		switch {
		case variableExceptions[name] != "" || r.texts[name] == (d.Class == sysvar.Obeyed):
		case d.Class != sysvar.Obeyed:
			used = append(used, name)
		default:
			unread = append(unread, name)
		}
	}
	require.Empty(t, unread, "No code reads these variables. Implement them, or classify them in sysvar/*.cnf.")
	require.Empty(t, used, "The code references these variables, but they are in sysvar/*.cnf: define them in sysvar/table.go.")
}
