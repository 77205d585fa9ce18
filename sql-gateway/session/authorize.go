package session

import (
	"reflect"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// effect classifies a statement by what it does. The class affects authorization and the transaction in which the statement runs.
type effect uint8

const (
	// controlsSession statements manage the session's transaction, variables and prepared statements.
	controlsSession effect = iota + 1
	// readsRows statements read rows, or information about the schema and the server.
	readsRows
	// writesRows statements are DML: they insert, update or delete rows.
	writesRows
	// definesSchema statements are DDL. They commit the open transaction first.
	definesSchema
	// administers statements manage users, the server or the cluster.
	administers
)

// effects classifies every statement type that the parser can produce, including unsupported ones.
var effects = effectsOf(map[effect][]ast.StmtNode{
	controlsSession: {
		&ast.BeginStmt{}, &ast.CommitStmt{}, &ast.RollbackStmt{}, &ast.SavepointStmt{}, &ast.ReleaseSavepointStmt{},
		&ast.SetStmt{}, &ast.SetRoleStmt{}, &ast.SetResourceGroupStmt{}, &ast.SetSessionStatesStmt{}, &ast.UseStmt{},
		&ast.PrepareStmt{}, &ast.ExecuteStmt{}, &ast.DeallocateStmt{}, &ast.LockTablesStmt{}, &ast.UnlockTablesStmt{},
		&program.ConditionStmt{},
		&ast.CallStmt{}, // the procedure's statements are authorized individually
	},
	readsRows: {
		&ast.SelectStmt{}, &ast.SetOprStmt{}, &ast.DoStmt{}, &ast.ExplainStmt{},
		&ast.ExplainForStmt{}, &ast.TraceStmt{}, &ast.ShowStmt{}, &ast.HelpStmt{},
	},
	writesRows: {
		&ast.InsertStmt{}, &dml.BulkInsert{}, &ast.UpdateStmt{}, &ast.DeleteStmt{}, &ast.LoadDataStmt{}, &ast.ImportIntoStmt{},
		&ast.NonTransactionalDMLStmt{},
	},
	definesSchema: {
		&ast.CreateDatabaseStmt{}, &ast.AlterDatabaseStmt{}, &ast.DropDatabaseStmt{}, &ast.FlashBackDatabaseStmt{},
		&ast.CreateTableStmt{}, &ast.AlterTableStmt{}, &ast.RenameTableStmt{}, &ast.TruncateTableStmt{}, &ast.DropTableStmt{},
		&ast.RecoverTableStmt{}, &ast.FlashBackTableStmt{}, &ast.RepairTableStmt{}, &ast.CleanupTableLockStmt{},
		&ast.CreateIndexStmt{}, &ast.DropIndexStmt{}, &ast.CreateViewStmt{}, &dialect.AlterViewStmt{},
		&ast.CreateSequenceStmt{}, &ast.AlterSequenceStmt{}, &ast.DropSequenceStmt{}, &ast.ProcedureInfo{}, &ast.DropProcedureStmt{},
		&dialect.DropRoutineStmt{}, &dialect.AlterRoutineStmt{}, &program.CreateStmt{},
		&ast.CreatePlacementPolicyStmt{}, &ast.AlterPlacementPolicyStmt{}, &ast.DropPlacementPolicyStmt{}, &ast.AlterRangeStmt{},
		&ast.CreateResourceGroupStmt{}, &ast.AlterResourceGroupStmt{}, &ast.DropResourceGroupStmt{}, &ast.CreateMaskingPolicyStmt{},
		&ast.FlashBackToTimestampStmt{},
		&dialect.CreateMaterializedViewStmt{}, &dialect.DropMaterializedViewStmt{}, &dialect.RefreshViewStmt{},
	},
	administers: {
		&ast.CreateUserStmt{}, &dialect.CreateUserStmt{}, &ast.AlterUserStmt{}, &ast.RenameUserStmt{}, &ast.DropUserStmt{},
		&ast.SetPwdStmt{}, &ast.SetDefaultRoleStmt{},
		&ast.GrantStmt{}, &ast.GrantProxyStmt{}, &ast.GrantRoleStmt{}, &dialect.AdminGrantStmt{},
		&ast.RevokeStmt{}, &ast.RevokeRoleStmt{},
		&ast.KillStmt{}, &ast.FlushStmt{}, &dialect.FlushListStmt{}, &dialect.InstanceLockStmt{}, &dialect.PurgeLogsStmt{},
		&ast.AdminStmt{},
		&ast.SetConfigStmt{}, &ast.AlterInstanceStmt{}, &ast.ShutdownStmt{}, &ast.RestartStmt{},
		&ast.AnalyzeTableStmt{}, &ast.OptimizeTableStmt{}, &dialect.TableStmt{},
		&ast.CreateStatisticsStmt{}, &ast.DropStatisticsStmt{}, &ast.DropStatsStmt{}, &ast.LoadStatsStmt{},
		&ast.LockStatsStmt{}, &ast.UnlockStatsStmt{}, &ast.RefreshStatsStmt{},
		&ast.SplitRegionStmt{}, &ast.CompactTableStmt{}, &ast.DistributeTableStmt{}, &ast.CancelDistributionJobStmt{},
		&ast.CreateBindingStmt{}, &ast.DropBindingStmt{}, &ast.SetBindingStmt{}, &ast.RecommendIndexStmt{}, &ast.PlanReplayerStmt{},
		&ast.CalibrateResourceStmt{}, &ast.AddQueryWatchStmt{}, &ast.DropQueryWatchStmt{},
		&ast.BRIEStmt{}, &dialect.RestoreStmt{}, &ast.ImportIntoActionStmt{}, &ast.TrafficStmt{},
		&ast.BinlogStmt{}, &dialect.ReplicationStmt{},
	},
})

func effectsOf(lists map[effect][]ast.StmtNode) map[reflect.Type]effect {
	byType := make(map[reflect.Type]effect)
	for e, list := range lists {
		for _, node := range list {
			byType[reflect.TypeOf(node)] = e
		}
	}
	return byType
}

// authorize sets st.effect and returns an error if the session's user may not execute the statement. Every client statement passes
// through it, including each execution of a prepared statement, so checks of privileges, auditing and limits belong here.
func (s *Session) authorize(st *statement) error {
	st.effect = effects[reflect.TypeOf(st.node)]
	if st.effect == 0 {
		return sqlerr.StatementNotSupported(st.text)
	}
	if err := s.countStatement(st); err != nil {
		return err
	}
	if err := s.checkPrivileges(st); err != nil {
		return err
	}
	return s.checkWrite(st)
}
