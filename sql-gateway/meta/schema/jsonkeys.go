package schema

import (
	"github.com/pingcap/tidb/pkg/parser/types"

	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// jsonValueLength is the length of JSON_VALUE without RETURNING.
const jsonValueLength = 512

// SizeJSONKeys gives a length to the index expressions of a draft that are a JSON_VALUE ... RETURNING CHAR or BINARY without one.
// Release 0.4.0 accepted those, and gave their keys 20 characters. The caller must rebuild the indexes.
func (t *Table) SizeJSONKeys() error {
	for _, c := range t.Columns[len(t.Named()):] {
		node, err := ParseExpr(c.Generated.Expr)
		if err != nil {
			return err
		}
		call, ok := node.(*dialect.JSONValue)
		if !ok || !c.IsString() || call.Returning == nil || call.Returning.Tp.GetFlen() != types.UnspecifiedLength {
			continue
		}
		call.Returning.Tp.SetFlen(jsonValueLength)
		g := *c.Generated
		if g.Expr, err = ExprText(call); err != nil {
			return err
		}
		c.Generated, c.Type.Flen = &g, jsonValueLength
	}
	return nil
}
