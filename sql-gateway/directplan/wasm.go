package directplan

import (
	"cmp"
	"context"

	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// clientModules serves all plans of a client program that bring no cache. Its entries are addressed by content.
var clientModules wasm.Cache

// wasmFunctions resolves the WebAssembly functions of a plan. They are the current ones, whatever the plan's snapshot.
type wasmFunctions struct {
	env       wasm.Env
	functions catalog.Functions
	db        string
	resolved  map[[2]string]*schema.Routine
}

func (q *Query) newWasmFunctions(ctx context.Context) *wasmFunctions {
	functions := catalog.Functions{Store: catalog.FromClient(q.client)}
	return &wasmFunctions{
		env:       wasm.Env{Context: ctx, Cache: cmp.Or(q.opts.Modules, &clientModules), Source: functions.Module, Memory: q.opts.Memory},
		functions: functions, db: q.table.DB, resolved: map[[2]string]*schema.Routine{},
	}
}

// WasmFunc implements planner.WasmFuncs.
func (w *wasmFunctions) WasmFunc(db, name string) (r *schema.Routine, err error) {
	key := [2]string{cmp.Or(db, w.db), name}
	r, known := w.resolved[key]
	if !known {
		if r, err = w.functions.Routine(w.env.Context, key[0], name); err == nil {
			w.resolved[key] = r
		}
	}
	return r, err
}
