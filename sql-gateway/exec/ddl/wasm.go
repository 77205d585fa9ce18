package ddl

import (
	"context"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/sql-gateway/exec/program"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// attachModule makes r a WebAssembly function, and returns its module. The module must compile and accept the name and types of r.
func (s *Statement) attachModule(ctx context.Context, r *schema.Routine, h *program.Header) ([]byte, error) {
	r.Aggregate = h.Aggregate
	if err := r.CheckWasm(); err != nil {
		return nil, err
	}
	binary, digest, err := h.DecodeModule()
	if err != nil {
		return nil, err
	}
	if binary == nil {
		if binary, err = s.Catalog.Module(ctx, digest); err != nil {
			return nil, value.Errorf(wasm.CodeFailed, "%s.%s UDF failed; %v", r.DB, r.Name, err)
		}
	}
	r.Module = wasm.Digest(binary)
	r.Body = schema.WasmBody(r.Module)
	env := *s.Wasm
	env.Source = func(context.Context, string) ([]byte, error) { return binary, nil }
	return binary, r.WasmFunction().Check(&env)
}
