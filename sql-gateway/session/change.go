package session

import (
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/exec/batchdml"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// change is a data change under way. What it writes stays in the transaction's buffer.
type change struct {
	*execution
	env  *dml.Env
	rows *planner.Plan // those that it reads; nil for INSERT ... VALUES and LOAD DATA
	// toLock are the keys that the current run of a pessimistic statement has to lock.
	toLock record.Keys

	envRoom     dml.Env
	contextRoom bind.Context
	room        dml.Room
	keyRoom     [4][]byte // of toLock
}

func (e *execution) change(p *plan) (wire.OK, error) {
	if p != nil && p.Locks || e.loadsFromTables() {
		if err := e.beginLocking(); err != nil {
			return wire.OK{}, err
		}
	}
	if stmt, ok := e.node.(*ast.LoadDataStmt); ok && e.importing == nil { // before its file is opened or sent
		if _, err := bind.LoadTarget(e.planContext(), stmt); err != nil {
			return wire.OK{}, err
		}
	}
	if err := e.beginRequestedBulk(); err != nil {
		return wire.OK{}, err
	}
	c := newChange(e)
	if _, loads := e.node.(*ast.LoadDataStmt); !loads && e.imports == nil {
		c.env.Room = &c.room
	}
	if p != nil {
		c.rows, e.targets = p.Plan, p.Tables
		if len(p.Functions) > 0 {
			c.env.FunctionReads = e.functionReads
		}
		if _, inserts := e.node.(*ast.InsertStmt); inserts {
			c.env.MayBulk = func() bool { return !e.txn.Pessimistic && e.bulkObstacle() == "" }
		}
		if e.fillsNewTable && !p.Locks { // a locking read is repeated after a conflict
			c.env.Ingest = e.ingest
		}
	}
	res, err := c.run()
	// The statement may have missed writes, so its own outcome means nothing.
	if failed := c.env.Txn.Internal().Err(); failed != nil {
		err = failed
	}
	e.txn.RecordRead(transaction.Change) // even a statement that fails or changes nothing has read
	if err != nil {
		if c.env.Txn.Bulk() { // a flush fails as a commit does
			err = e.s.gw.Transactions.NameDuplicate(e.ctx, c.env.Txn, err)
		}
		return wire.OK{}, err
	}
	if res.LastInsertID != 0 && strconv.FormatUint(res.LastInsertID, 10) == e.s.vars.Text("insert_id") {
		e.s.vars.Set("insert_id", "0") // it was for one statement
	}
	// Part of the rows may have been committed on the way (dml.Env.Flush): they count with the rest.
	e.s.txn.Current().AddRows(res.RowDelta)
	e.s.txn.Current().AddRows(c.env.CascadedRows())
	e.m.affected = res.Affected
	ok := wire.OK{Affected: res.Affected, LastInsertID: e.insertID(res), Info: res.Info}
	if e.s.replicates || e.w != nil && e.w.Conn().Has(mysql.ClientFoundRows) { // such clients count the rows that matched, changed or not
		ok.Affected += res.Matched - res.Changed
	}
	return ok, nil
}

// insertID is the insert id of the OK packet: the first number that was generated, else what LAST_INSERT_ID(id) said, else the number in the last
// row. Frameworks write it into the object that they have stored. LAST_INSERT_ID() returns the first two alone.
func (e *execution) insertID(res *dml.Result) uint64 {
	switch {
	case res.LastInsertID != 0:
		e.lastInsertID = &res.LastInsertID
		return res.LastInsertID
	case e.lastInsertID != nil:
		return *e.lastInsertID
	default:
		return res.LastNumber
	}
}

// newEnv makes what dml works in, with the transaction that e has opened.
func newEnv(e *execution) *dml.Env { return newChange(e).env }

func newChange(e *execution) *change {
	c, alone := e.m.frame.newChange(), !e.s.txn.MultiStatement()
	c.execution = e
	e.initPlanContext(&c.contextRoom)
	env := &c.envRoom
	c.env, *env = env, dml.Env{
		Plan: &c.contextRoom, Runtime: &e.reads, Txn: e.txn.Txn, IDs: attemptIDs{e}, Strict: e.s.parser.mode.HasStrictMode(),
		CheckNow: !alone && !e.txn.Pessimistic, ForeignKeyChecks: e.s.vars.At(sysvar.ForeignKeyChecks).On, Usage: tables{e},
		Related: tables{e}, Arena: &e.txn.Arena, SnapshotOf: transaction.SnapshotOf,
	}
	if env.Replicates = e.s.replicates; !e.s.replicates {
		env.Triggers = triggerRunner{e}
	}
	if e.cachesPlans() {
		if e.cache.exprs == nil {
			e.cache.exprs = new(dml.KeptExprs)
		}
		env.Kept = e.cache.exprs
	}
	if alone || e.txn.Pessimistic { // an optimistic transaction does not wait before COMMIT
		env.Guard = c
	}
	if alone && e.reads.Mode != transaction.Bulk {
		e.s.txn.CommitInBatches(env, e.reads.Mode)
	}
	return c
}

// run has dml run the statement. In a pessimistic transaction it locks the rows that it reads to change them.
func (c *change) run() (res *dml.Result, err error) {
	if stmt, ok := c.node.(*ast.LoadDataStmt); ok {
		return c.runLoad(stmt)
	}
	var reads *exec.Query
	if _, insert := c.node.(*ast.InsertStmt); c.rows != nil && (!insert || c.rows.Locks) {
		reads = c.rows.Query
	}
	if c.txn.LockKind(transaction.Change) == transaction.LockAtCommit {
		if err := c.readSpeculatively(); err != nil {
			return res, err
		}
		if !c.s.txn.UsesRangeLocks() {
			return c.write()
		}
		err = c.lockRows(transaction.Change, record.ExclusiveLock(c.s.vars), reads, func() (none record.Keys, err error) {
			res, err = c.write()
			return none, err
		})
		return res, err
	}
	return c.runPessimistic(reads, c.write)
}

// runPessimistic calls write for each attempt, and locks what it has written or found. reads may be nil.
func (c *change) runPessimistic(reads *exec.Query, write func() (*dml.Result, error)) (res *dml.Result, err error) {
	// New rows with hidden row IDs need no locks, because no other transaction can have those IDs. An INSERT into a table without
	// unique keys therefore makes no request, unless the transaction still needs its primary lock.
	filter := dml.LockFilter{Tables: c.execution, SkipHiddenIDs: c.env.Txn.Internal().HoldsLocks() && c.InsertsOnly()}
	err = c.lockRows(transaction.Change, record.ExclusiveLock(c.s.vars), reads, func() (_ record.Keys, err error) {
		txn := c.env.Txn
		c.toLock, c.env.Found = record.KeysIn(c.keyRoom[:]), &c.toLock
		if res, err = write(); err != nil {
			return c.toLock, err
		}
		err = txn.Internal().EachWrittenSince(c.undoTo, func(written [][]byte) error {
			for _, key := range written {
				if filter.NeedsLock(key) {
					c.toLock.Add(txn, key)
				} else if c.txn.DeclaresWrites() {
					txn.Internal().DeclareWrite(key)
				}
			}
			return c.ctx.Err()
		})
		return c.toLock, err
	})
	return res, err
}

// checkConstraintsWithRanges has the search of the current attempt, if there is one, protect the reads of unique and foreign keys.
func (c *change) checkConstraintsWithRanges() {
	if constraints := c.locking.Search.Constraints(); constraints != nil {
		c.env.Constraints, c.env.Guard = constraints, nil
	}
}

func (c *change) write() (_ *dml.Result, err error) {
	c.checkConstraintsWithRanges()
	if c.returns != nil {
		if err := c.returning.Close(); err != nil { // the rows of a run that met a lock conflict
			return nil, err
		}
		if c.returning, err = dml.NewReturning(c.env, c.syntax().(*ast.InsertStmt), c.returns); err != nil {
			return nil, err
		}
		c.env.Returning = c.returning
	}
	switch stmt := c.node.(type) {
	case *ast.InsertStmt:
		return dml.Insert(c.ctx, c.env, stmt, c.rows)
	case *dml.BulkInsert:
		return dml.InsertBulk(c.ctx, c.env, stmt)
	case *ast.UpdateStmt:
		return dml.Update(c.ctx, c.env, stmt, c.rows)
	case *ast.DeleteStmt:
		return dml.Delete(c.ctx, c.env, stmt, c.rows)
	default:
		return nil, sqlerr.StatementNotSupported(c.text)
	}
}

// runBatches runs non-transactional DML.
func (e *execution) runBatches(stmt *ast.NonTransactionalDMLStmt) (*result, error) {
	s := e.s
	if err := batchdml.Check(stmt, s.txn.MultiStatement(), len(e.params) > 0); err != nil {
		return nil, err
	}
	s.txn.Rollback() // the transaction that begin opened for the BATCH statement
	e.txn = nil
	jobs, affected, err := batchdml.Runner{
		Plan: e.unlockedContext(),
		Parse: func(text string) (ast.StmtNode, error) {
			st, err := s.prepareInternal(text)
			if err != nil {
				return nil, err
			}
			return st.node, nil
		},
		Execute: func(node ast.StmtNode, params ...wire.Param) ([][]datum.Datum, uint64, error) {
			return s.runInternal(e.ctx, &InternalStatement{s, &statement{node: node, text: e.text}}, params...)
		},
	}.Run(stmt)
	if err != nil {
		return nil, err
	}
	e.m.affected = affected
	t := show.NewResult("number of jobs", "job status")
	t.Add(strconv.Itoa(jobs), "all succeeded")
	return memoryResult(t)
}
