package session

import (
	"errors"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/maintenance"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/storage/kvclient"
)

// repairIndex runs ADMIN RECOVER INDEX and ADMIN CLEANUP INDEX. They commit the open transaction first, whose locks they might
// wait for.
func (e tableMaintenance) repairIndex(stmt *ast.AdminStmt) (*result, error) {
	txn := e.s.txn
	switch {
	case txn.Inner():
		return nil, errCode(mysql.ErrCommitNotAllowedInSfOrTrg)
	case e.s.gw.ReadOnly():
		return nil, transaction.ErrReadOnly
	case txn.ReadOnly():
		return nil, errCode(mysql.ErrCantExecuteInReadOnlyTransaction)
	}
	if err := txn.CheckWrite(); err != nil {
		return nil, err
	}
	if err := txn.Commit(e.ctx); err != nil {
		return nil, err
	}
	defer txn.Rollback() // releases the metadata lock, also without autocommit
	t, err := e.Table(stmt.Tables[0].Schema.O, stmt.Tables[0].Name.O)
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
		err = errCode(mysql.ErrLockWaitTimeout)
	}
	if err != nil {
		return nil, err
	}
	return memoryResult(res)
}

// checksumKeys runs ADMIN CHECKSUM TABLE at the transaction's snapshot.
func (e tableMaintenance) checksumKeys(stmt *ast.AdminStmt) (*result, error) {
	res := maintenance.AdminResult(stmt)
	for _, name := range stmt.Tables {
		t, err := e.Table(name.Schema.O, name.Name.O)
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
