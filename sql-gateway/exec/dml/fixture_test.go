package dml

import (
	"context"
	"io"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/dml/dmltest"
	"github.com/scree-db/scree/storage/kvclient"
)

// fixture runs statements on an in-memory database.
type fixture struct{ *dmltest.DB }

func newFixture(t testing.TB) *fixture { return &fixture{dmltest.New(t)} }

// env begins a statement in a new transaction.
func (w *fixture) env(ctx context.Context) *Env {
	env := &Env{Plan: w.Plan(), Txn: w.Begin(ctx), IDs: w, Strict: w.Strict}
	env.Runtime = dmltest.NewRuntime(func() (*expr.Context, *kvclient.Txn) { return env.Plan.Expr, env.Txn })
	env.Flush = func(ctx context.Context) error {
		w.Commit(ctx, env.Txn)
		env.Txn = w.Begin(ctx)
		return nil
	}
	return env
}

// RunLoad is load.Run, for the scripts of TestStatements. Package load imports this one, so the external test package sets it.
var RunLoad func(context.Context, *Env, *ast.LoadDataStmt, io.Reader) (*Result, error)
