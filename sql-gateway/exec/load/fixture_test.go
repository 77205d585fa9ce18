package load

import (
	"context"
	"testing"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/dml/dmltest"
	"github.com/scree-db/scree/storage/kvclient"
)

// fixture runs statements on an in-memory database.
type fixture struct{ *dmltest.DB }

func newFixture(t testing.TB) *fixture { return &fixture{dmltest.New(t)} }

// env begins a statement in a new transaction.
func (w *fixture) env(ctx context.Context) *dml.Env {
	env := &dml.Env{Plan: w.Plan(), Txn: w.Begin(ctx), IDs: w, Strict: w.Strict}
	env.Runtime = dmltest.NewRuntime(func() (*expr.Context, *kvclient.Txn) { return env.Plan.Expr, env.Txn })
	env.Flush = func(ctx context.Context) error {
		w.Commit(ctx, env.Txn)
		env.Txn = w.Begin(ctx)
		return nil
	}
	return env
}
