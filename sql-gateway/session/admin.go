package session

import (
	"errors"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/maintenance"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// runAdmin runs the supported ADMIN statements: those that show or cancel DDL jobs, and those that check or repair tables.
func (e *execution) runAdmin(stmt *ast.AdminStmt) (*result, error) {
	c := e.s.gw.Catalog
	switch stmt.Tp {
	case ast.AdminCheckTable:
		return e.adminCheck(stmt)
	case ast.AdminRecoverIndex, ast.AdminCleanupIndex:
		return tableMaintenance{e}.repairIndex(stmt)
	case ast.AdminChecksumTable:
		return tableMaintenance{e}.checksumKeys(stmt)
	case ast.AdminCancelDDLJobs:
		return memoryResult(show.DDLCancel(stmt.JobIDs, func(id int64) error { return c.CancelJob(e.ctx, id) }))
	case ast.AdminShowDDLJobs, ast.AdminShowDDLJobQueries:
	default:
		return nil, sqlerr.StatementNotSupported(e.text)
	}
	jobs, err := c.Jobs(e.ctx)
	if err != nil {
		return nil, err
	}
	if stmt.Tp == ast.AdminShowDDLJobQueries {
		return memoryResult(show.DDLJobQueries(jobs, stmt.JobIDs))
	}
	rows := func(table int64) float64 {
		if st, ok := c.Stats(table); ok {
			return float64(st.Rows)
		}
		return -1
	}
	return memoryResult(show.DDLJobs(e.planContext(), stmt, jobs, rows))
}

// adminCheck runs ADMIN CHECK TABLE. It performs the checks of CHECK TABLE, but reports an inconsistency as an error.
func (e *execution) adminCheck(stmt *ast.AdminStmt) (*result, error) {
	problem, err := maintenance.Inconsistency(e.ctx, tableMaintenance{e}, stmt.Tables)
	if err == nil && problem != "" {
		err = sqlerr.Errorf(sqlerr.CodeInconsistent, "data inconsistency: %s", problem)
	}
	return &result{ok: wire.OK{}}, err
}

// repairIndex runs ADMIN RECOVER INDEX and ADMIN CLEANUP INDEX. They commit the open transaction first, whose locks they might
// wait for.
func (e tableMaintenance) repairIndex(stmt *ast.AdminStmt) (*result, error) {
	txn := e.s.txn
	switch {
	case txn.Inner():
		return nil, mysql.NewErr(mysql.ErrCommitNotAllowedInSfOrTrg)
	case e.s.gw.ReadOnly():
		return nil, transaction.ErrReadOnly
	case txn.ReadOnly():
		return nil, mysql.NewErr(mysql.ErrCantExecuteInReadOnlyTransaction)
	}
	if err := txn.CheckWrite(); err != nil {
		return nil, err
	}
	if err := txn.Commit(e.ctx); err != nil {
		return nil, err
	}
	defer txn.Rollback() // releases the metadata lock, also without autocommit
	t, err := e.Table(stmt.Tables[0])
	if err != nil {
		return nil, err
	}
	repair := &maintenance.IndexRepair{
		Env: &dml.Env{Plan: e.planContext(), Runtime: &e.reads}, Begin: txn.BeginSeparate,
		LockWait: e.s.vars.At(sysvar.InnodbLockWaitTimeout).Seconds(), Warn: e.Warn,
	}
	res := maintenance.AdminResult(stmt)
	var changed, scanned int64
	if stmt.Tp == ast.AdminRecoverIndex {
		changed, scanned, err = repair.Recover(e.ctx, t, stmt.Index)
		res.Add(changed, scanned)
	} else {
		changed, err = repair.CleanUp(e.ctx, t, stmt.Index)
		res.Add(changed)
	}
	if errors.As(err, new(*kvclient.LockTimeoutError)) {
		err = mysql.NewErr(mysql.ErrLockWaitTimeout)
	}
	return resultOrError(res, err)
}

// checksumKeys runs ADMIN CHECKSUM TABLE at the transaction's snapshot.
func (e tableMaintenance) checksumKeys(stmt *ast.AdminStmt) (*result, error) {
	res := maintenance.AdminResult(stmt)
	for _, name := range stmt.Tables {
		t, err := e.Table(name)
		if err != nil {
			return nil, err
		}
		ranges, err := maintenance.StoredRanges(t)
		if err != nil {
			return nil, err
		}
		txn, err := e.reads.Transaction(e.ctx)
		if err != nil {
			return nil, err
		}
		sum, err := distsql.Checksum(e.ctx, e.s.gw.Client, txn.Txn.Snapshot(), ranges)
		if err != nil {
			return nil, err
		}
		res.Add(t.DB, t.Name, sum.Checksum, sum.TotalKvs, sum.TotalBytes)
	}
	return memoryResult(res)
}
