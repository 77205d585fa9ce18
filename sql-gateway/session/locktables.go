package session

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner"
)

// tableLockers are the connections of this gateway that have locked tables.
type tableLockers struct {
	catalog *catalog.Catalog
	tasks   *taskGroup
	log     *slog.Logger

	n     atomic.Int64
	conns sync.Map // of uint64 to bool: the locks are those of FLUSH TABLES WITH READ LOCK
}

func (l *tableLockers) add(conn uint64, flushed bool) {
	if _, again := l.conns.Swap(conn, flushed); !again {
		l.n.Add(1)
	}
}

// hasFlushed reports whether a connection has locked tables with FLUSH TABLES. Transactions neither end such locks nor end with them.
func (l *tableLockers) hasFlushed(conn uint64) bool {
	if l.n.Load() == 0 {
		return false
	}
	flushed, _ := l.conns.Load(conn)
	return flushed == true
}

func (l *tableLockers) remove(conn uint64) {
	if _, was := l.conns.LoadAndDelete(conn); was {
		l.n.Add(-1)
	}
}

func (l *tableLockers) has(conn uint64) bool {
	if l.n.Load() == 0 {
		return false
	}
	_, ok := l.conns.Load(conn)
	return ok
}

// lockTables is LOCK TABLES. It ends the transaction, and gives up the locks that the connection had.
func (e command) lockTables(stmt *ast.LockTablesStmt) error {
	s := e.s
	if err := e.giveUpLocks(); err != nil {
		return err
	}
	var wanted []catalog.WantedLock
	for _, l := range stmt.TableLocks {
		db := cmp.Or(l.Table.Schema.O, s.db)
		if own, err := s.temporaryTable(db, l.Table.Name.O); own != nil || err != nil {
			if err != nil {
				return err
			}
			continue // nobody else sees it
		}
		tables, err := e.tablesBehind(db, l.Table)
		if err != nil {
			return err
		}
		for _, t := range tables {
			wanted = append(wanted, catalog.WantedLock{DB: t.DB, Name: t.Name, Write: l.Type == ast.TableLockWrite || l.Type == ast.TableLockWriteLocal})
		}
	}
	return e.lock(wanted, false)
}

// lockForReading is FLUSH TABLES WITH READ LOCK: nobody writes until the connection unlocks the tables or ends.
func (e command) lockForReading(stmt *ast.FlushStmt) error {
	if len(stmt.Tables) > 0 { // in MySQL, too, this is LOCK TABLES
		locks := &ast.LockTablesStmt{}
		for _, t := range stmt.Tables {
			locks.TableLocks = append(locks.TableLocks, ast.TableLock{Table: t, Type: ast.TableLockRead})
		}
		return e.lockTables(locks)
	}
	if err := e.giveUpLocks(); err != nil {
		return err
	}
	var wanted []catalog.WantedLock
	e.s.srv.catalog.Current().SomeTable(func(t *schema.Table) bool {
		if !t.Virtual && t.View == nil {
			wanted = append(wanted, catalog.WantedLock{DB: t.DB, Name: t.Name})
		}
		return false
	})
	return e.lock(wanted, true)
}

// giveUpLocks ends the transaction, and unlocks the tables that the connection has locked.
func (e command) giveUpLocks() error {
	if err := e.s.txn.Commit(e.ctx); err != nil {
		return err
	}
	return e.s.srv.tableLocks.unlock(e.ctx, e.s.id)
}

func (e command) lock(wanted []catalog.WantedLock, flushed bool) error {
	s := e.s
	s.txn.Rollback() // it has looked at tables
	s.srv.tableLocks.add(s.id, flushed)
	ctx := catalog.WithLockWait(e.ctx, s.id, s.vars.At(sysvar.LockWaitTimeout).Seconds())
	if err := s.srv.catalog.LockTables(ctx, s.id, wanted); err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(e.ctx), unlockTimeout)
		defer cancel()
		return errors.Join(err, s.srv.tableLocks.unlock(ctx, s.id)) // the tables may be locked all the same
	}
	return nil
}

// unlockTables is UNLOCK TABLES. It ends the transaction if there were locks.
func (e command) unlockTables() error {
	if !e.s.srv.tableLocks.has(e.s.id) {
		return nil
	}
	if e.s.srv.tableLocks.hasFlushed(e.s.id) {
		return e.s.srv.tableLocks.unlock(e.ctx, e.s.id)
	}
	return e.giveUpLocks()
}

// unlock gives up the table locks of a connection.
func (l *tableLockers) unlock(ctx context.Context, conn uint64) error {
	if !l.has(conn) {
		return nil
	}
	err := l.catalog.UnlockTables(ctx, func(lock schema.TableLock) bool { return lock.Conn == conn })
	if err == nil {
		l.remove(conn)
	}
	return err
}

const (
	// unlockTimeout bounds the time for giving up locks that their client does not wait for.
	unlockTimeout = 5 * time.Second
	unlockRetry   = time.Second
)

// unlockClosed gives up the table locks of a connection that has ended. Nobody else would: if that fails, it is tried until the server stops.
func (l *tableLockers) unlockClosed(conn uint64) {
	if !l.has(conn) {
		return
	}
	unlock := func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, unlockTimeout)
		defer cancel()
		return l.unlock(ctx, conn)
	}
	err := unlock(context.Background())
	if err == nil {
		return
	}
	l.log.Warn("cannot give up the table locks of a connection; retrying", "connection", conn, "err", err)
	l.tasks.Go(func() {
		for err != nil {
			select {
			case <-l.tasks.ctx.Done():
				return
			case <-time.After(unlockRetry):
				err = unlock(l.tasks.ctx)
			}
		}
	})
}

// tablesBehind are the table of a name, or those that a view reads.
func (e command) tablesBehind(db string, name *ast.TableName) ([]*schema.Table, error) {
	t, err := e.s.srv.catalog.Current().Table(db, name.Name.O)
	switch {
	case err != nil:
		return nil, err
	case t.Virtual:
		return nil, nil
	case t.View == nil:
		return []*schema.Table{t}, nil
	}
	c := e.planContext()
	found := &usedTables{Schema: c.Schema}
	c.Schema = found
	_, err = e.optimize(c, &ast.SelectStmt{SelectStmtOpts: &ast.SelectStmtOpts{}, Kind: ast.SelectStmtKindTable, From: &ast.TableRefsClause{TableRefs: &ast.Join{Left: &ast.TableSource{Source: name}}},
		Fields: &ast.FieldList{Fields: []*ast.SelectField{{WildCard: &ast.WildCardField{}}}}})
	return found.tables, err
}

// usedTables notes the stored tables that the planner asks for.
type usedTables struct {
	planner.Schema
	tables []*schema.Table
}

func (u *usedTables) Table(db, name string) (*schema.Table, error) {
	t, err := u.Schema.Table(db, name)
	if err == nil && t.View == nil && !t.Virtual && !schema.IsTemporary(t.ID) {
		u.tables = append(u.tables, t)
	}
	return t, err
}

// checkLocks waits for the locks that other connections have of a table. One that has locked tables itself may use these alone.
func (t tables) checkLocks(def *schema.Table) error {
	s := t.e.s
	locked := s.srv.tableLocks.has(s.id)
	if len(def.Locks) == 0 && !locked || def.View != nil {
		return nil
	}
	writes := t.e.writes(def)
	if _, locks := t.e.node.(*ast.LockTablesStmt); locked && !locks {
		return s.srv.catalog.Current().CheckLocked(def, s.id, writes)
	}
	ctx, cancel := context.WithTimeout(t.e.ctx, s.vars.At(sysvar.LockWaitTimeout).Seconds())
	defer cancel()
	s.process.setWaiting(infoschema.MetadataLockState)
	defer s.process.setWaiting("")
	return s.srv.catalog.AwaitTableLock(ctx, def.ID, s.id, writes)
}

// writes reports whether a statement that uses a table may change it. One that names a view may change any that the view reads.
func (e *execution) writes(def *schema.Table) bool {
	if e.effect != writesRows {
		return false
	}
	names := &namedTables{}
	switch stmt := e.node.(type) {
	case *ast.InsertStmt:
		stmt.Table.Accept(names)
	case *dml.BulkInsert:
		stmt.Table.Accept(names)
	case *ast.LoadDataStmt:
		stmt.Table.Accept(names)
	case *ast.UpdateStmt:
		stmt.TableRefs.Accept(names)
	case *ast.DeleteStmt:
		if stmt.TableRefs.Accept(names); stmt.IsMultiTable && stmt.Tables != nil && !names.aliases {
			names = &namedTables{}
			stmt.Tables.Accept(names)
		}
	}
	for _, n := range names.list {
		db := cmp.Or(n.Schema.O, e.s.db)
		if strings.EqualFold(n.Name.O, def.Name) && strings.EqualFold(db, def.DB) {
			return true
		}
		if t, err := e.s.srv.catalog.Current().Table(db, n.Name.O); err == nil && t.View != nil {
			return true
		}
	}
	return false
}

// namedTables lists the tables of a FROM clause, but for those in its subqueries.
type namedTables struct {
	list    []*ast.TableName
	aliases bool
}

// Enter implements ast.Visitor.
func (v *namedTables) Enter(n ast.Node) (ast.Node, bool) {
	switch n := n.(type) {
	case *ast.TableSource:
		v.aliases = v.aliases || n.AsName.L != ""
	case *ast.TableName:
		v.list = append(v.list, n)
	case *ast.SelectStmt, *ast.SetOprStmt, *ast.SubqueryExpr:
		return n, true
	}
	return n, false
}

// Leave implements ast.Visitor.
func (v *namedTables) Leave(n ast.Node) (ast.Node, bool) { return n, true }
