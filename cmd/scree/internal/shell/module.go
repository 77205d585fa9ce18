package shell

import (
	"bytes"
	"database/sql"
	"encoding/base64"
	"fmt"
	"slices"

	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/internal/files/export"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// moduleAbbreviator replaces the megabytes of base64 in the result of SHOW CREATE FUNCTION by the module's digest. The statement
// stays valid in the same cluster. It is only for the formats that people read: scripts and dumps need the module.
type moduleAbbreviator struct {
	export.Writer
	column int
}

// abbreviateModules wraps w if the columns are those of SHOW CREATE FUNCTION.
func abbreviateModules(w export.Writer, columns []export.Column) export.Writer {
	if i := slices.IndexFunc(columns, func(c export.Column) bool { return c.Name == "Create Function" }); i >= 0 {
		return moduleAbbreviator{w, i}
	}
	return w
}

// Row implements export.Writer.
func (a moduleAbbreviator) Row(cells []sql.RawBytes) error {
	const marker = "LANGUAGE WASM\nAS '"
	head, body, found := bytes.Cut(cells[a.column], []byte(marker))
	body, tail, _ := bytes.Cut(body, []byte("'")) // the tail ends the comment that hides the function from MySQL
	if module, err := base64.StdEncoding.AppendDecode(nil, body); found && err == nil {
		cells = slices.Clone(cells)
		cells[a.column] = fmt.Appendf(nil, "%s%s%s%s'%s /* %d bytes; scree sql --batch --raw prints them */",
			head, marker, schema.DigestPrefix, wasm.Digest(module), tail, len(module))
	}
	return a.Writer.Row(cells)
}
