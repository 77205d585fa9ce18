package ddl

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// attachModule makes r a WebAssembly function, and returns its module. The module must compile and accept the name and types of r.
func (s *Statement) attachModule(ctx context.Context, r *schema.Routine, h *program.Header) ([]byte, error) {
	r.Aggregate = h.Aggregate
	if err := r.CheckWasm(); err != nil {
		return nil, err
	}
	binary, digest, err := decodeModule(h.Module)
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

// decodeModule returns the module of a WebAssembly function, or the digest of the stored module that it names.
func decodeModule(body string) (binary []byte, digest string, err error) {
	if digest, ok := strings.CutPrefix(body, schema.DigestPrefix); ok {
		if sum, err := hex.DecodeString(digest); err == nil && len(sum) == 32 {
			return nil, hex.EncodeToString(sum), nil
		}
	}
	if binary, err = base64.StdEncoding.DecodeString(body); err != nil || len(binary) == 0 {
		message := "The body of a WebAssembly function must be a module in base64, or 'sha256:' and its digest"
		return nil, "", &sqlerr.Error{Code: mysql.ErrWrongArguments, Message: message}
	}
	return binary, "", nil
}
