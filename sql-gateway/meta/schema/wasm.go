package schema

import (
	"encoding/base64"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/wasm"
)

const (
	// DigestPrefix marks a reference to a stored module, in place of the module in base64.
	DigestPrefix = "sha256:"
)

// Language returns SQL or WASM.
func (r *Routine) Language() string {
	if r.Module != "" {
		return "WASM"
	}
	return "SQL"
}

// WasmBody returns the body of a WebAssembly function that refers to a stored module.
func WasmBody(digest string) string { return "AS '" + DigestPrefix + digest + "'" }

// WithModule returns r with its module in the body, so that its CREATE statement works in another cluster. Without a module it
// returns r.
func (r *Routine) WithModule(binary []byte) *Routine {
	if binary == nil {
		return r
	}
	whole := *r
	whole.Body = "AS '" + base64.StdEncoding.EncodeToString(binary) + "'"
	return &whole
}

// WasmFunction returns what the executor needs in order to call r, which must have a module.
func (r *Routine) WasmFunction() *wasm.Function {
	f := &wasm.Function{Name: r.DB + "." + r.Name, Module: r.Module, Aggregate: r.Aggregate, Returns: WasmType(r.Returns)}
	for _, p := range r.Params {
		f.Params = append(f.Params, WasmType(p.Type))
	}
	return f
}

// WasmType returns the type in which values of a declared type are exchanged with a module: text for JSON, and otherwise ft.
func WasmType(ft *tipb.FieldType) *tipb.FieldType {
	const utf8mb4Bin = 46
	if ft.Tp == column.TypeJSON {
		return &tipb.FieldType{Tp: column.TypeLongBlob, Flen: column.MaxData, Charset: "utf8mb4", Collate: -utf8mb4Bin}
	}
	return ft
}

// CheckWasm returns an error if a WebAssembly function cannot have the name or types of r.
func (r *Routine) CheckWasm() error {
	if strings.Contains(r.DB, ".") {
		return NotSupported("a WebAssembly function in a database with a point in its name")
	}
	if r.Aggregate && len(r.Params) == 0 {
		return NotSupported("an aggregate function without parameters")
	}
	for _, p := range append([]RoutineParam{{Type: r.Returns}}, r.Params...) {
		if !wasm.Supports(WasmType(p.Type)) {
			return NotSupported("%s in a WebAssembly function", wasmTypeName(p.Type))
		}
	}
	return nil
}

func wasmTypeName(ft *tipb.FieldType) string {
	if HasCollation(ft) {
		return TypeString(ft) + " CHARSET " + ft.Charset
	}
	return TypeString(ft)
}
