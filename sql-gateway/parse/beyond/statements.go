package beyond

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
)

// isStatement reports whether MySQL has a statement of this kind in programs. A kind that is not listed is Scree's own.
func isStatement(stmt ast.StmtNode) bool {
	switch n := stmt.(type) {
	case *dialect.BeginStmt:
		return n.Mode == "" && n.AsOf == nil
	case *dialect.CreateViewStmt:
		return !n.Materialized && !n.IfNotExists
	case *ast.ExplainStmt:
		return isStatement(n.Stmt)
	case *dialect.TableStmt:
		return n.Op != "check"
	case *ast.KillStmt:
		return !n.TiDBExtension
	case *ast.FlushStmt:
		return n.Tp != ast.FlushHosts && n.Tp != ast.FlushTiDBPlugin && n.Tp != ast.FlushClientErrorsSummary
	case *ast.AnalyzeTableStmt:
		return n.HistogramOperation != ast.HistogramOperationNop ||
			len(n.AnalyzeOpts)+len(n.PartitionNames) == 0 && !n.IndexFlag && !n.Incremental && n.ColumnChoice == ast.DefaultChoice
	case *ast.GrantStmt:
		return len(n.AuthTokenOrTLSOptions) == 0 && !slices.ContainsFunc(n.Users, func(u *ast.UserSpec) bool { return u.AuthOpt != nil })
	case *ast.ShowStmt:
		return slices.Contains(shows, n.Tp)
	case *ast.SelectStmt, *ast.SetOprStmt, *ast.DoStmt, *ast.ExplainForStmt, *ast.InsertStmt, *ast.UpdateStmt, *ast.DeleteStmt,
		*ast.CommitStmt, *ast.RollbackStmt, *ast.SavepointStmt, *ast.ReleaseSavepointStmt, *dialect.SetStmt, *ast.SetRoleStmt,
		*ast.SetResourceGroupStmt, *ast.PrepareStmt, *ast.ExecuteStmt, *ast.DeallocateStmt, *ast.CallStmt, *program.ConditionStmt,
		*ast.CreateDatabaseStmt, *ast.AlterDatabaseStmt, *ast.DropDatabaseStmt, *ast.CreateTableStmt, *ast.AlterTableStmt,
		*ast.RenameTableStmt, *ast.TruncateTableStmt, *ast.DropTableStmt, *ast.CreateIndexStmt, *ast.DropIndexStmt,
		*dialect.DropRoutineStmt, *dialect.AlterRoutineStmt, *program.CreateStmt, *ast.DropResourceGroupStmt,
		*dialect.CreateUserStmt, *ast.AlterUserStmt, *ast.RenameUserStmt, *ast.DropUserStmt, *ast.SetPwdStmt, *ast.SetDefaultRoleStmt,
		*ast.GrantProxyStmt, *ast.GrantRoleStmt, *dialect.AdminGrantStmt, *ast.RevokeStmt, *ast.RevokeRoleStmt,
		*dialect.OptionalRevokeStmt, *dialect.FlushListStmt, *dialect.InstanceLockStmt,
		*dialect.PurgeLogsStmt, *ast.AlterInstanceStmt, *ast.ShutdownStmt, *ast.RestartStmt,
		*ast.OptimizeTableStmt, *dialect.ReplicationStmt:
		return true
	}
	return false
}

var shows = []ast.ShowStmtType{
	ast.ShowDatabases, ast.ShowTables, ast.ShowTableStatus, ast.ShowColumns, ast.ShowIndex, ast.ShowCreateTable, ast.ShowCreateView,
	ast.ShowCreateDatabase, ast.ShowOpenTables, ast.ShowTriggers, ast.ShowEvents, ast.ShowProcedureStatus, ast.ShowFunctionStatus,
	ast.ShowVariables, ast.ShowStatus, ast.ShowWarnings, ast.ShowErrors, ast.ShowEngines, ast.ShowCharset, ast.ShowCollation,
	ast.ShowProcessList, ast.ShowGrants, ast.ShowCreateUser, ast.ShowPlugins, ast.ShowPrivileges, ast.ShowBinlogStatus,
	ast.ShowReplicaStatus, ast.ShowProfiles, ast.ShowProfile, ast.ShowCreateProcedure, dialect.ShowCreateEvent,
	dialect.ShowCreateTrigger, dialect.ShowCreateFunction, dialect.ShowEngineStatus, dialect.ShowBinaryLogs, dialect.ShowReplicas,
	dialect.ShowLogEvents,
}
