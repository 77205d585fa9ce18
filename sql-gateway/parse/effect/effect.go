// Package effect classifies statements by what they do.
package effect

import (
	"iter"
	"maps"
	"reflect"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
)

// Effect classifies a statement by what it does. The class affects authorization and the transaction in which the statement runs.
type Effect uint8

const (
	// ControlsSession statements manage the session's transaction, variables and prepared statements.
	ControlsSession Effect = iota + 1
	// ReadsRows statements read rows, or information about the schema and the server.
	ReadsRows
	// WritesRows statements are DML: they insert, update or delete rows.
	WritesRows
	// DefinesSchema statements are DDL. They commit the open transaction first.
	DefinesSchema
	// Administers statements manage users, the server or the cluster.
	Administers
)

// effects classifies every statement type that the parser can produce, including unsupported ones.
var effects = effectsOf(map[Effect][]ast.StmtNode{
	ControlsSession: {
		&ast.BeginStmt{}, &dialect.BeginStmt{}, &ast.CommitStmt{}, &ast.RollbackStmt{}, &ast.SavepointStmt{},
		&ast.ReleaseSavepointStmt{}, &ast.SetStmt{}, &dialect.SetStmt{},
		&ast.SetRoleStmt{}, &ast.SetResourceGroupStmt{}, &ast.SetSessionStatesStmt{}, &ast.UseStmt{},
		&ast.PrepareStmt{}, &ast.ExecuteStmt{}, &ast.DeallocateStmt{}, &ast.LockTablesStmt{}, &ast.UnlockTablesStmt{},
		&program.ConditionStmt{},
		&ast.CallStmt{}, // the procedure's statements are authorized individually
	},
	ReadsRows: {
		&ast.SelectStmt{}, &ast.SetOprStmt{}, &ast.DoStmt{}, &ast.ExplainStmt{},
		&ast.ExplainForStmt{}, &ast.TraceStmt{}, &ast.ShowStmt{}, &ast.HelpStmt{},
	},
	WritesRows: {
		&ast.InsertStmt{}, &ast.UpdateStmt{}, &ast.DeleteStmt{}, &ast.LoadDataStmt{}, &ast.ImportIntoStmt{},
		&ast.NonTransactionalDMLStmt{},
	},
	DefinesSchema: {
		&ast.CreateDatabaseStmt{}, &ast.AlterDatabaseStmt{}, &ast.DropDatabaseStmt{}, &ast.FlashBackDatabaseStmt{},
		&ast.CreateTableStmt{}, &ast.AlterTableStmt{}, &ast.RenameTableStmt{}, &ast.TruncateTableStmt{}, &ast.DropTableStmt{},
		&ast.RecoverTableStmt{}, &ast.FlashBackTableStmt{}, &ast.RepairTableStmt{}, &ast.CleanupTableLockStmt{},
		&ast.CreateIndexStmt{}, &ast.DropIndexStmt{}, &ast.CreateViewStmt{}, &dialect.CreateViewStmt{},
		&ast.CreateSequenceStmt{}, &ast.AlterSequenceStmt{}, &ast.DropSequenceStmt{}, &ast.ProcedureInfo{}, &ast.DropProcedureStmt{},
		&dialect.DropRoutineStmt{}, &dialect.AlterRoutineStmt{}, &program.CreateStmt{},
		&ast.CreatePlacementPolicyStmt{}, &ast.AlterPlacementPolicyStmt{}, &ast.DropPlacementPolicyStmt{}, &ast.AlterRangeStmt{},
		&ast.CreateResourceGroupStmt{}, &ast.AlterResourceGroupStmt{}, &ast.DropResourceGroupStmt{}, &ast.CreateMaskingPolicyStmt{},
		&ast.FlashBackToTimestampStmt{},
		&dialect.DropMaterializedViewStmt{}, &dialect.RefreshViewStmt{},
	},
	Administers: {
		&ast.CreateUserStmt{}, &dialect.CreateUserStmt{}, &ast.AlterUserStmt{}, &ast.RenameUserStmt{}, &ast.DropUserStmt{},
		&ast.SetPwdStmt{}, &ast.SetDefaultRoleStmt{},
		&ast.GrantStmt{}, &ast.GrantProxyStmt{}, &ast.GrantRoleStmt{}, &dialect.AdminGrantStmt{},
		&ast.RevokeStmt{}, &ast.RevokeRoleStmt{}, &dialect.OptionalRevokeStmt{},
		&ast.KillStmt{}, &ast.FlushStmt{}, &dialect.FlushListStmt{}, &dialect.InstanceLockStmt{}, &dialect.PurgeLogsStmt{},
		&ast.AdminStmt{},
		&ast.SetConfigStmt{}, &ast.AlterInstanceStmt{}, &ast.ShutdownStmt{}, &ast.RestartStmt{},
		&ast.AnalyzeTableStmt{}, &ast.OptimizeTableStmt{}, &dialect.TableStmt{},
		&ast.CreateStatisticsStmt{}, &ast.DropStatisticsStmt{}, &ast.DropStatsStmt{}, &ast.LoadStatsStmt{},
		&ast.LockStatsStmt{}, &ast.UnlockStatsStmt{}, &ast.RefreshStatsStmt{},
		&ast.SplitRegionStmt{}, &ast.CompactTableStmt{}, &ast.DistributeTableStmt{}, &ast.CancelDistributionJobStmt{},
		&ast.CreateBindingStmt{}, &ast.DropBindingStmt{}, &ast.SetBindingStmt{}, &ast.RecommendIndexStmt{}, &ast.PlanReplayerStmt{},
		&ast.CalibrateResourceStmt{}, &ast.AddQueryWatchStmt{}, &ast.DropQueryWatchStmt{},
		&ast.BRIEStmt{}, &dialect.BackupStmt{}, &ast.ImportIntoActionStmt{}, &ast.TrafficStmt{},
		&ast.BinlogStmt{}, &dialect.ReplicationStmt{}, &dialect.BackupScheduleStmt{},
	},
})

func effectsOf(lists map[Effect][]ast.StmtNode) map[reflect.Type]Effect {
	byType := make(map[reflect.Type]Effect)
	for e, list := range lists {
		for _, node := range list {
			byType[reflect.TypeOf(node)] = e
		}
	}
	return byType
}

// Of returns the effect of a statement, or 0 if its type is unknown.
func Of(node ast.StmtNode) Effect { return effects[reflect.TypeOf(node)] }

// Kinds returns the types of all statements, in no particular order.
func Kinds() iter.Seq[reflect.Type] { return maps.Keys(effects) }

// ChangesAccounts reports whether node is an account management statement, such as CREATE USER or GRANT.
func ChangesAccounts(node ast.StmtNode) bool {
	switch node.(type) {
	case *dialect.CreateUserStmt, *ast.AlterUserStmt, *ast.DropUserStmt, *ast.RenameUserStmt, *ast.SetPwdStmt,
		*ast.GrantStmt, *ast.RevokeStmt, *ast.GrantRoleStmt, *dialect.AdminGrantStmt, *ast.RevokeRoleStmt, *ast.SetDefaultRoleStmt,
		*dialect.OptionalRevokeStmt:
		return true
	}
	return false
}

// EndsTransaction reports whether a statement commits or rolls back, explicitly or implicitly. Such statements are forbidden inside
// triggers and functions.
func EndsTransaction(node ast.StmtNode) bool {
	switch n := node.(type) {
	case *dialect.BeginStmt, *ast.CommitStmt:
		return true
	case *ast.RollbackStmt:
		return n.SavepointName == ""
	case *ast.CreateTableStmt:
		return n.TemporaryKeyword == ast.TemporaryNone
	case *ast.DropTableStmt:
		return n.TemporaryKeyword == ast.TemporaryNone
	}
	return Of(node) == DefinesSchema || ChangesAccounts(node)
}

// CommitsImplicitly reports whether a statement commits the open transaction before it runs, even if it then fails.
func CommitsImplicitly(node ast.StmtNode) bool {
	switch node.(type) {
	case *dialect.BeginStmt, *ast.CommitStmt, *ast.RollbackStmt:
		return false
	case *ast.FlushStmt, *dialect.FlushListStmt:
		return true
	}
	return EndsTransaction(node)
}

// UsesNoTransaction reports whether n does not count as a transaction, so that the characteristics set by SET TRANSACTION carry
// over to the next statement.
func UsesNoTransaction(n ast.Node) bool {
	switch stmt := n.(type) {
	case *dialect.SetStmt, *ast.ShowStmt, *ast.DoStmt, *ast.UseStmt, *ast.PrepareStmt, *ast.DeallocateStmt, *ast.SavepointStmt:
		return true
	case *ast.CallStmt: // the procedure's statements count individually
		return true
	case *ast.SelectStmt:
		return stmt.From == nil
	}
	return false
}
