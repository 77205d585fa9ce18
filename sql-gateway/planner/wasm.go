package planner

import (
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// WasmFuncs is implemented by sessions that have WebAssembly functions.
type WasmFuncs = bind.WasmFuncs

// WasmFunc implements WasmFuncs.
func (v recordingVars) WasmFunc(db, name string) (*schema.Routine, error) {
	funcs, ok := v.Vars.(WasmFuncs)
	if !ok {
		return nil, nil
	}
	r, err := funcs.WasmFunc(db, name)
	if r != nil {
		v.deps.singleUse = true
	}
	return r, err
}
