package program

import (
	"encoding/base64"
	"encoding/hex"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// wasmBody parses the body of a function with LANGUAGE WASM.
func (p *parser) wasmBody(h *Header) {
	p.expect("as")
	h.Module = p.stringValue()
}

// DecodeModule returns the module of a WebAssembly function, or the digest of the stored module that it names.
func (h *Header) DecodeModule() (binary []byte, digest string, err error) {
	if digest, ok := strings.CutPrefix(h.Module, schema.DigestPrefix); ok {
		if sum, err := hex.DecodeString(digest); err == nil && len(sum) == 32 {
			return nil, hex.EncodeToString(sum), nil
		}
	}
	if binary, err = base64.StdEncoding.DecodeString(h.Module); err != nil || len(binary) == 0 {
		message := "The body of a WebAssembly function must be a module in base64, or 'sha256:' and its digest"
		return nil, "", &sqlerr.Error{Code: mysql.ErrWrongArguments, Message: message}
	}
	return binary, "", nil
}
