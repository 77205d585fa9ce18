package directplan

import (
	"cmp"
	"context"

	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// clientModules serves all plans of a client program that bring no cache. Its entries are addressed by content.
var clientModules wasm.Cache

func (q *Query) wasmEnv(ctx context.Context) *wasm.Env {
	source := catalog.Functions{Store: catalog.FromClient(q.client)}.Module
	return &wasm.Env{Context: ctx, Cache: cmp.Or(q.opts.Modules, &clientModules), Source: source, Memory: q.opts.Memory}
}

var _ bind.StoredFuncs = (*functions)(nil)

// WasmFunc implements bind.StoredFuncs.
func (f *functions) WasmFunc(db, name string) (*schema.Routine, error) {
	if db = cmp.Or(db, f.db); db == "" {
		return nil, nil
	}
	snapshot, err := f.readSchema()
	if err != nil {
		return nil, err
	}
	if r := snapshot.Routine(schema.FunctionKind, db, name); r != nil && r.Module != "" {
		return r, nil
	}
	return nil, nil
}
