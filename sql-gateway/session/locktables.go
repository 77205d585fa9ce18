package session

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// lockTables runs LOCK TABLES. It first commits the open transaction and releases the connection's previous table locks. It
// also locks the tables that the views, triggers and routines of the named ones use.
func (e command) lockTables(stmt *ast.LockTablesStmt) error {
	s := e.s
	for _, l := range stmt.TableLocks {
		if _, err := e.planContext().AuthorizeTable(l.Table, privilege.Use{Need: account.Select}); err != nil {
			return err
		}
	}
	if err := e.commitAndUnlock(); err != nil {
		return err
	}
	used := s.newFootprint()
	for _, l := range stmt.TableLocks {
		uses, err := e.resolveLocked(l.Table)
		if err != nil {
			return err
		}
		for _, u := range uses {
			if !u.Private { // temporary tables need no lock
				used.AddTable(u.DB, u.Table, l.Type == ast.TableLockWrite || l.Type == ast.TableLockWriteLocal)
			}
		}
	}
	for _, r := range e.calls {
		used.AddRoutine(r)
	}
	var wanted []catalog.WantedLock
	for t, access := range used.Tables {
		if t.View == nil && access&(interpreter.Read|interpreter.Written) != 0 {
			wanted = append(wanted, catalog.WantedLock{DB: t.DB, Name: t.Name, Write: access&interpreter.Written != 0})
		}
	}
	slices.SortFunc(wanted, func(a, b catalog.WantedLock) int {
		return cmp.Or(cmp.Compare(a.DB, b.DB), cmp.Compare(a.Name, b.Name))
	})
	return e.lock(wanted, false)
}

// flushWithReadLock runs FLUSH TABLES WITH READ LOCK. It blocks writes to all existing tables until the connection unlocks them or
// closes.
func (e command) flushWithReadLock(stmt *ast.FlushStmt) error {
	if len(stmt.Tables) > 0 { // with a table list this is LOCK TABLES, as in MySQL
		locks := &ast.LockTablesStmt{}
		for _, t := range stmt.Tables {
			locks.TableLocks = append(locks.TableLocks, ast.TableLock{Table: t, Type: ast.TableLockRead})
		}
		return e.lockTables(locks)
	}
	if err := e.commitAndUnlock(); err != nil {
		return err
	}
	var wanted []catalog.WantedLock
	for t := range e.s.gw.Catalog.Current().StoredEntries() {
		if !t.IsView {
			wanted = append(wanted, catalog.WantedLock{DB: t.DB, Name: t.Name})
		}
	}
	return e.lock(wanted, true)
}

// commitAndUnlock commits the open transaction and releases the connection's table locks.
func (e command) commitAndUnlock() error {
	if err := e.s.txn.Commit(e.ctx); err != nil {
		return err
	}
	return e.s.gw.TableLocks.Unlock(e.ctx, e.s.id)
}

func (e command) lock(wanted []catalog.WantedLock, global bool) error {
	s := e.s
	s.txn.Rollback() // release the metadata locks taken while resolving the tables
	if err := s.txn.AwaitLease(e.ctx); err != nil {
		return err
	}
	return s.gw.TableLocks.Lock(e.ctx, s.id, wanted, global, s.vars.At(sysvar.LockWaitTimeout).Seconds())
}

// lockInstance runs LOCK INSTANCE FOR BACKUP. The transaction stays open.
func (e command) lockInstance() error {
	if err := e.s.txn.AwaitLease(e.ctx); err != nil {
		return err
	}
	return e.s.instanceLock.Lock(e.ctx, e.s.vars.At(sysvar.LockWaitTimeout).Seconds())
}

// unlockTables runs UNLOCK TABLES. If the connection holds locks from LOCK TABLES, it also commits the open transaction.
func (e command) unlockTables() error {
	if !e.s.gw.TableLocks.Has(e.s.id) {
		return nil
	}
	if e.s.gw.TableLocks.HasGlobalReadLock(e.s.id) {
		return e.s.gw.TableLocks.Unlock(e.ctx, e.s.id)
	}
	return e.commitAndUnlock()
}

// resolveLocked returns the uses of an authorized table, or of a view and the tables in it. It fails if the table does not exist,
// or the view is invalid.
func (e command) resolveLocked(name *ast.TableName) ([]privilege.Use, error) {
	before := len(e.uses)
	g, err := e.unlockedContext().Table(name, privilege.Use{Need: account.Select})
	if err != nil || g.Table.View == nil {
		return e.uses[before:], err
	}
	c, auth := e.planContext(), statementAuthorizer{e.execution}
	c.Authorizer, c.Files = trustedTables{auth}, new(bind.UnopenedFiles)
	if _, err := e.optimize(c, selectAll(name)); err != nil {
		return nil, err
	}
	uses := e.uses[before:]
	// As in MySQL, either the definer or the session's account must be allowed to lock each table of the view.
	for _, u := range uses {
		if u.View == nil || u.Table == "" || privilege.IsSystemDB(u.DB) {
			continue
		}
		u.Need = account.Select | account.LockTables
		if err := auth.Authorize(u); err != nil && auth.Authorize(privilege.Use{DB: u.DB, Table: u.Table, Need: u.Need}) != nil {
			return nil, err
		}
	}
	return uses, nil
}

// selectAll returns the statement TABLE name.
func selectAll(name *ast.TableName) *ast.SelectStmt {
	return &ast.SelectStmt{
		SelectStmtOpts: &ast.SelectStmtOpts{}, Kind: ast.SelectStmtKindTable,
		From:   &ast.TableRefsClause{TableRefs: &ast.Join{Left: &ast.TableSource{Source: name}}},
		Fields: &ast.FieldList{Fields: []*ast.SelectField{{WildCard: &ast.WildCardField{}}}},
	}
}

// checkLocks waits until the table locks of other connections allow the statement to use def. A connection that holds table locks
// itself does not wait, and may use only the tables that it has locked.
func (t tables) checkLocks(def *schema.Table) error {
	s := t.e.s
	locked := s.gw.TableLocks.Has(s.id)
	if len(def.Locks) == 0 && !locked || def.View != nil {
		return nil
	}
	if _, locks := t.e.node.(*ast.LockTablesStmt); locked && !locks {
		return s.gw.Catalog.Current().CheckLocked(def, s.id, t.e.targetsTable(def.DB, def.Name))
	}
	return t.awaitLocks(def, t.e.writes(def.DB, def.Name))
}

// awaitLocks waits until the table locks of other connections allow the statement to read or write def.
func (t tables) awaitLocks(def *schema.Table, writes bool) error {
	s := t.e.s
	if def.LockedFor(s.id, writes) == nil {
		return nil
	}
	defer t.recordWait(def, time.Now())
	ctx, cancel := context.WithTimeout(t.e.ctx, s.vars.At(sysvar.LockWaitTimeout).Seconds())
	defer cancel()
	t.e.admission.setPaused(true)
	defer t.e.admission.setPaused(false)
	err := s.gw.Catalog.AwaitTableLock(ctx, def.ID, s.id, writes)
	if clienterr.Code(ctx, err) == mysql.ErrLockDeadlock {
		s.blocksRename = def
	}
	return err
}

// yieldToRename resolves a deadlock with RENAME TABLE for an attempt that failed with err and was the first of its transaction to
// use a table. It releases the metadata locks and waits for the RENAME. It reports whether the statement should run again, and
// otherwise returns its error.
func (e *execution) yieldToRename(err error) (bool, error) {
	s := e.s
	def := s.blocksRename
	if def == nil || clienterr.Code(e.ctx, err) != mysql.ErrLockDeadlock ||
		s.txn.Inner() || !e.leftNoTrace() || !s.txn.ReleaseTables() {
		return false, err
	}
	s.blocksRename = nil
	err = tables{e}.checkLocks(def)
	return err == nil, err
}

// leftNoTrace reports whether a failed attempt has neither committed rows nor exchanged them with the client.
func (e *execution) leftNoTrace() bool {
	switch e.node.(type) {
	case *ast.InsertStmt, *dml.BulkInsert, *ast.UpdateStmt, *ast.DeleteStmt:
		return e.imports == nil && !e.txn.Flushed()
	}
	return !e.definitions.running
}

// shareInstance waits until no other connection holds the lock of LOCK INSTANCE FOR BACKUP, and makes that statement wait until
// release is called. DDL, account management and table rebuilds call it before they take any other lock.
func (e *execution) shareInstance() (release func(), err error) {
	s := e.s
	if release, ok := s.instanceLock.TryShare(); ok {
		return release, nil
	}
	if err := s.txn.Commit(e.ctx); err != nil { // DDL commits anyway, and must not wait with the transaction's locks
		return nil, err
	}
	return s.instanceLock.Share(e.ctx, s.vars.At(sysvar.LockWaitTimeout).Seconds())
}

// hasLocks reports whether the session holds locks that outlast its transactions.
func (s *Session) hasLocks() bool { return s.gw.HasLocks(s.id) || s.instanceLock.Held() }

// HasLocks reports whether a connection holds user-level locks or table locks.
func (g *Gateway) HasLocks(conn uint64) bool { return g.UserLocks.Held(conn) || g.TableLocks.Has(conn) }
