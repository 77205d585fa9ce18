package dml_test

import (
	"context"
	"io"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/load"
)

func init() {
	dml.RunLoad = func(ctx context.Context, env *dml.Env, stmt *ast.LoadDataStmt, r io.Reader) (*dml.Result, error) {
		return load.Run(ctx, env, stmt, r, load.Options{})
	}
}
