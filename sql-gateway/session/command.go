package session

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/connections"
	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// command runs session, server, account and transaction-control statements. They have no result set and are answered with an OK
// packet.
type command struct{ *execution }

func (e command) run() error {
	switch stmt := e.node.(type) {
	case *ast.UseStmt:
		return e.s.use(stmt.DBName)
	case *dialect.SetStmt:
		return e.setAndWarnChannels(stmt)
	case *ast.SetConfigStmt:
		return e.setConfig(stmt)
	case *ast.DoStmt:
		return evaluator(e).do(stmt)
	case *program.ConditionStmt:
		_, err := interpreter.Run(e.ctx, stmt.Program, e.s.programHost(e.ctx, e.w, nil), new(interpreter.Frame))
		return err
	case *ast.PrepareStmt:
		e.s.stateChanges++
		return e.prepare(stmt)
	case *ast.DeallocateStmt:
		return e.deallocate(stmt)
	case *ast.KillStmt:
		return e.kill(stmt)
	case *ast.SetResourceGroupStmt:
		e.s.stateChanges++
		return e.s.setResourceGroup(stmt.Name.O)
	case *ast.DropQueryWatchStmt:
		return e.queryWatch().Remove(e.ctx, stmt)
	case *ast.CreateBindingStmt:
		return e.bindings().Create(e.ctx, stmt)
	case *ast.DropBindingStmt:
		return e.dropBinding(stmt)
	case *ast.SetRoleStmt:
		e.s.stateChanges++
		return e.s.setRole(stmt)
	case *ast.FlushStmt:
		return e.flush(stmt)
	case *dialect.FlushListStmt:
		for _, option := range stmt.List {
			if err := e.flush(option); err != nil {
				return err
			}
		}
		return nil
	case *dialect.InstanceLockStmt:
		if stmt.Lock {
			return e.lockInstance()
		}
		e.s.instanceLock.Unlock()
		return nil
	case *dialect.ReplicationStmt:
		return e.s.gw.Channels.Control(e.ctx, stmt, e.now, e.s.warnOf)
	case *dialect.BackupScheduleStmt:
		return e.s.gw.Backups.ChangeSchedule(e.ctx, stmt, e.s.location, e.s.warnOf)
	case *dialect.PurgeLogsStmt:
		return e.purgeLogs(stmt)
	case *ast.LockTablesStmt:
		return e.lockTables(stmt)
	case *ast.UnlockTablesStmt:
		return e.unlockTables()
	case *dialect.BeginStmt:
		if !e.s.gw.TableLocks.HasGlobalReadLock(e.s.id) {
			if err := e.s.gw.TableLocks.Unlock(e.ctx, e.s.id); err != nil {
				return err
			}
		}
		return txnControl(e).run()
	default:
		if effect.ChangesAccounts(e.node) {
			return e.changeAccounts()
		}
		return txnControl(e).run()
	}
}

// prepare runs PREPARE. Unless the new text is NULL, an existing statement of the same name is deallocated even if the new one
// fails to prepare.
func (e command) prepare(stmt *ast.PrepareStmt) error {
	s, text := e.s, stmt.SQLText
	if stmt.SQLVar != nil {
		v := s.userVar(stmt.SQLVar.Name)
		if v.val.IsNull() {
			return sqlerr.Errorf(mysql.ErrParse, "the text of a prepared statement is NULL")
		}
		text = s.statementText(v)
	}
	name := compat.FoldName(stmt.Name)
	delete(s.prepared, name)
	p, err := s.prepare(e.ctx, text)
	if err == nil {
		s.prepared[name] = p
	}
	return err
}

// deallocate runs DEALLOCATE PREPARE.
func (e command) deallocate(stmt *ast.DeallocateStmt) error {
	if _, err := e.s.findPrepared(stmt.Name, "DEALLOCATE PREPARE"); err != nil {
		return err
	}
	delete(e.s.prepared, compat.FoldName(stmt.Name))
	return nil
}

// flush runs FLUSH. READ LOCK locks, LOGS rotates the binary log, PRIVILEGES resets account quotas and STATS_DELTA saves
// statistics. Most other variants are no-ops, because the gateway holds no tables open.
func (e command) flush(stmt *ast.FlushStmt) error {
	switch {
	case stmt.ReadLock:
		return e.flushWithReadLock(stmt)
	case stmt.Tp == ast.FlushTiDBPlugin:
		return sqlerr.NotSupported("FLUSH TIDB PLUGINS")
	case stmt.Tp == ast.FlushPrivileges:
		e.s.gw.Quotas.Reset()
	case stmt.Tp == ast.FlushLogs:
		return e.rotateLog(stmt)
	case stmt.Tp == ast.FlushStatsDelta:
		return e.s.gw.Catalog.FlushStats(e.ctx)
	}
	return nil
}

func (e command) kill(stmt *ast.KillStmt) error {
	id := stmt.ConnectionID
	if stmt.Expr != nil {
		text, null, err := evaluator(e).valueText(stmt.Expr)
		if err != nil {
			return err
		}
		if id, err = parseID(text); err != nil || null {
			return connections.NoSuchThread(0)
		}
	}
	if err := e.s.kill(id, stmt.Query); err != nil || id != e.s.id {
		return err
	}
	return sqlerr.ErrKilled // this statement is the one that it has interrupted
}
