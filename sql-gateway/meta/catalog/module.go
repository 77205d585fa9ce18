package catalog

import (
	"context"
	"fmt"

	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// A WebAssembly module is stored once under its digest, apart from the schema, for as long as a function refers to it.

func moduleKey(digest string) []byte { return []byte(modulePrefix + digest) }

func readModule(ctx context.Context, txn Txn, digest string) ([]byte, error) {
	binary, err := txn.Get(ctx, moduleKey(digest))
	if err == nil && binary == nil {
		err = fmt.Errorf("module %s%s does not exist", schema.DigestPrefix, digest)
	}
	return binary, err
}

// putModule stores the module of r, if it has one.
func (e *edit) putModule(r *schema.Routine, binary []byte) error {
	if r.Module == "" {
		return nil
	}
	return e.txn.Set(moduleKey(r.Module), binary)
}

// releaseModule deletes the module of a routine that has left the schema, unless another one uses it.
func (e *edit) releaseModule(gone *schema.Routine) error {
	if gone.Module == "" {
		return nil
	}
	for r := range e.next.AllRoutines() {
		if r.Module == gone.Module {
			return nil
		}
	}
	return e.txn.Delete(moduleKey(gone.Module))
}

// Module returns a WebAssembly module. It is a wasm.Source.
func (c *Catalog) Module(ctx context.Context, digest string) ([]byte, error) {
	return Functions{c.store}.Module(ctx, digest)
}

// Functions reads the current WebAssembly functions, for processes that do not follow the schema. It implements wasm.Catalog.
type Functions struct{ Store Store }

// Module returns the module with a digest.
func (f Functions) Module(ctx context.Context, digest string) ([]byte, error) {
	txn, err := f.Store.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer txn.Rollback()
	return readModule(ctx, txn, digest)
}

// Function returns the WebAssembly function with a name, or nil. It does not read the definitions of tables.
func (f Functions) Function(ctx context.Context, db, name string) (*wasm.Function, error) {
	txn, err := f.Store.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer txn.Rollback()
	s := schema.NewSnapshot()
	if err := scanJSON(ctx, txn, databasePrefix, s.PutDatabase); err != nil {
		return nil, err
	}
	if err := readRoutines(ctx, txn, s); err != nil {
		return nil, err
	}
	if r := s.Routine(schema.FunctionKind, db, name); r != nil && r.Module != "" {
		return r.WasmFunction(), nil
	}
	return nil, nil
}
