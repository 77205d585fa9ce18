package session

import (
	"context"
	"errors"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// Lock implements read.Session.
func (r readSession) Lock(l *exec.RowLock, rows executor.Operator) (executor.Operator, error) {
	locks := record.LockOf(l.Clause, r.e.s.vars)
	for i, t := range l.Tables {
		l.Tables[i].Covered = t.Covered && locks.Shared && r.Search().KeepsRanges()
		if err := triggerRunner(r).locks(t.Table, locks); err != nil {
			return nil, errors.Join(err, rows.Close())
		}
	}
	if logical.Skips(l.Clause) && r.e.reads.Purpose.Locks() {
		r.e.reads.Purpose = transaction.SkipLocked
	}
	txn := r.e.s.txn.Current().Txn // r.e may be the execution of an isolated view, which opens none
	env := &dml.Env{Plan: r.e.planContext(), Runtime: &r.e.reads, Txn: txn, SharesLocks: locks.Shared}
	return dml.LockRows(env, l, rows, func(ctx context.Context, keys, covered record.Keys) error {
		defer covered.Clear()
		err := r.Search().LockRanges(ctx)
		if err == nil && !covered.Empty() {
			err = r.Search().AwaitRecords(ctx, &covered, locks)
		}
		if err != nil || keys.Empty() {
			keys.Clear()
			return err
		}
		r.e.SetWaiting(true)
		defer r.e.SetWaiting(false)
		return locks.AcquireAll(ctx, txn, keys)
	})
}

// GuardKeys implements dml.Guard, in the transaction that the Env has by then.
func (c *change) GuardKeys(ctx context.Context, keys [][]byte) (exist map[string]bool, err error) {
	e := c.execution
	e.SetWaiting(true)
	exist, err = c.env.Txn.Internal().Guard(ctx, keys, e.s.vars.At(sysvar.InnodbLockWaitTimeout).Seconds())
	e.SetWaiting(false)
	if _, load := e.node.(*ast.LoadDataStmt); load || !e.txn.Pessimistic { // else lockRows does so
		e.s.gw.Connections.RecordDeadlock(err)
		err = e.s.txn.LockError(ctx, err)
	}
	return exist, err
}

// lockRows runs a statement that locks rows, see transaction.Statement. q, which may be nil, is the query that reads them.
func (e *execution) lockRows(purpose transaction.Purpose, lock record.Lock, q *exec.Query, try func() (record.Keys, error)) error {
	undoTo, st := e.setRestartPoint(), &e.locking
	*st = transaction.Statement{
		Txn: e.txn, Access: e.reads.Access, Lock: lock, UndoTo: undoTo, Inner: e.s.txn.Inner(), Rerunnable: e.rerunnable,
		Sources: e.sources(purpose), Session: e, IntentWait: record.ExclusiveLock(e.s.vars).Wait,
		SemiConsistent: e.isSemiConsistent(), Contended: e.isContended(),
	}
	if st.Purpose = purpose; q != nil {
		if st.Query = q; q.SkipsLocked {
			st.Purpose = transaction.SkipLocked
		}
	}
	reads := e.txn.ReadSavepoint()
	err := st.Run(e.ctx, try)
	e.releaseUserLocks(e.s.userLocks.TakeReserved(e.restart.sideEffects.userLocks))
	// Once a query with SKIP LOCKED has been opened, the result is not serializable by definition, and the consumers of a queue would
	// abort each other.
	if e.reads.Purpose == transaction.SkipLocked {
		st.ForgetReads(reads)
	}
	e.s.gw.Connections.RecordDeadlock(err)
	return e.s.txn.LockError(e.ctx, err)
}

var _ transaction.Session = (*execution)(nil)

// TableByID implements transaction.Session.
func (e *execution) TableByID(id int64) *schema.Table { return e.s.gw.Catalog.ByID(id) }

// plainInsert returns the statement if it is an INSERT of values that fails on a duplicate key, and otherwise nil.
func (e *execution) plainInsert() *ast.InsertStmt {
	insert, ok := e.node.(*ast.InsertStmt)
	if !ok || insert.IsReplace || insert.IgnoreErr || len(insert.OnDuplicate) > 0 || !e.InsertsValues() {
		return nil
	}
	return insert
}

// InsertsValues implements transaction.Session.
func (e *execution) InsertsValues() bool {
	insert, ok := e.node.(*ast.InsertStmt)
	hasSubquery := func(v ast.ExprNode) bool { return v.GetFlag()&ast.FlagHasSubquery != 0 }
	return ok && insert.Select == nil &&
		!slices.ContainsFunc(insert.Lists, func(row []ast.ExprNode) bool { return slices.ContainsFunc(row, hasSubquery) }) &&
		!slices.ContainsFunc(insert.OnDuplicate, func(a *ast.Assignment) bool { return hasSubquery(a.Expr) })
}

// InsertsOnly implements transaction.Session. Changes of tables with foreign keys read others, and those of tables with triggers
// look for duplicates before they lock.
func (e *execution) InsertsOnly() bool {
	if e.insertsOnly { // the metadata lock keeps the table as it is
		return true
	}
	insert := e.plainInsert()
	if insert == nil {
		return false
	}
	g, err := e.planContext().Table(bind.InsertedTable(insert), privilege.Use{Need: account.Insert, Writes: true})
	e.insertsOnly = err == nil && g.Table.View == nil && !g.Table.InForeignKey() && len(g.Table.Triggers) == 0
	return e.insertsOnly
}

// SetWaiting implements transaction.Session: the process list shows it.
func (e *execution) SetWaiting(waits bool) {
	e.s.process.SetWaitingForLocks(waits)
	e.admission.noteLocking()
	e.setBlocked(waits)
}

// beginLocking opens the transaction of a plan that locks rows. A statement by itself holds its locks for as long as it runs.
func (e *execution) beginLocking() error {
	if e.s.txn.Historical() {
		return errStaleLock
	}
	e.reads.Purpose = max(e.reads.Purpose, transaction.LockingRead)
	if e.txn != nil && (e.txn.Pessimistic || e.s.txn.MultiStatement()) {
		return nil
	}
	if e.txn != nil { // a change that did not expect locks, and has written nothing yet
		e.s.txn.Rollback()
	}
	e.reads.Mode = transaction.Pessimistic
	return e.open()
}

// lockQuery calls read, which runs the plan of a query that locks rows, until the rows that it reads are the ones that it has locked.
func (e *execution) lockQuery(query ast.Node, p *plan, read func() error) error {
	if err := e.beginLocking(); err != nil {
		return err
	}
	locks := record.ExclusiveLock(e.s.vars)
	if clause := p.LockClause(); clause != nil {
		locks = record.LockOf(clause, e.s.vars)
	} else if stmt, ok := query.(*ast.SelectStmt); ok {
		locks = record.LockOf(stmt.LockInfo, e.s.vars)
	}
	return e.lockRows(transaction.LockingRead, locks, p.Query, func() (none record.Keys, err error) { return none, read() })
}

// lockingRead runs a query that locks rows. All rows are there and locked before the first is sent.
func (e *execution) lockingRead(p *plan) (*result, error) {
	var rows executor.Operator
	err := e.lockQuery(e.node, p, func() (err error) {
		if records := p.recordKeys(); records != nil && e.txn.LockKind(e.reads.Purpose) != transaction.LockAtCommit { // they are locked
			rows, err = e.reads.OpenRecords(p.stored, records, e.retainsRows())
			return err
		}
		var empty bool
		rows, empty, err = dml.ReadRows(e.ctx, newEnv(e), p.Query)
		e.locking.Provisional = empty || p.MaySkipUnlocked
		return err
	})
	return e.resultRoom.Of(result{columns: p.columns, rows: rows, plan: p}), err
}
