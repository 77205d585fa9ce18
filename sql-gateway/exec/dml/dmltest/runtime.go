package dmltest

import (
	"context"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/storage/kvclient"
)

// NewRuntime returns a exec.Runtime that runs pushed DAGs here. current returns the statement's expression context and its
// transaction, both of which may change while it runs.
func NewRuntime(current func() (*expr.Context, *kvclient.Txn)) exec.Runtime {
	return memRuntime{current}
}

type memRuntime struct {
	current func() (*expr.Context, *kvclient.Txn)
}

func (r memRuntime) Env() *executor.Env {
	e, _ := r.current()
	return &executor.Env{Expr: e}
}

func (r memRuntime) Lock(_ *exec.RowLock, rows executor.Operator) (executor.Operator, error) {
	return rows, nil
}

func (r memRuntime) Virtual(context.Context, *schema.Table, schema.NameFilter) (executor.Operator, error) {
	return nil, schema.NotSupported("virtual tables")
}

func (r memRuntime) Read(ctx context.Context, req *exec.ReadRequest) (executor.Operator, error) {
	_, txn := r.current()
	local := &distsql.Request{DAG: req.DAG, Given: req.Given, Fields: req.Fields, Env: r.Env()}
	return distsql.SelectLocally(local, distsql.ScanRanges(ctx, txn, req.Ranges, distsql.ScansBackward(req.DAG)))
}
