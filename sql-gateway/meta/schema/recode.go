package schema

import (
	"slices"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/pingcap/tidb/pkg/parser/types"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
)

// Bytes in a definition are text in the character set of their column. The exception is a plain string of a binary connection that
// is valid UTF-8: SHOW CREATE TABLE sends that to such a connection, and a dump must restore it.

// recode converts text, the value of the literal node, to the form in which a column of type ft holds it. ok is false if the bytes
// are not valid in their character set.
func (b *tableBuilder) recode(text string, node ast.ExprNode, ft *tipb.FieldType) (_ string, ok bool) {
	v, ok := node.(*driver.ValueExpr)
	if !ok || !isString(ft.Tp) || v.Kind() != driver.KindString && v.Kind() != driver.KindBinaryLiteral {
		return text, true
	}
	from, out := charset.Find(v.Type.GetCharset()), []byte(text)
	isRaw := v.Type.GetFlag()&mysql.UnderScoreCharsetFlag != 0 || v.Kind() == driver.KindBinaryLiteral || !utf8.Valid(out)
	switch {
	case from == nil:
	case !isRaw && !HasCollation(ft) && !from.Native():
		out, ok = from.AppendEncoded(nil, out)
	case !isRaw || !HasCollation(ft):
	case from.Name == binaryCharset:
		out, ok = charset.Find(ft.Charset).AppendDecoded(nil, out)
	default:
		out, ok = from.AppendDecoded(nil, out)
	}
	return string(out), ok
}

// DeclaredType is FieldTypeOf for a type that a user has written. It decodes elements of an ENUM or SET in its
// character set: hexadecimal and bit literals, or all if one is not UTF-8.
func DeclaredType(name string, written *types.FieldType, cs, collate string) (*tipb.FieldType, error) {
	ft, err := FieldTypeOf(name, written, cs, collate)
	if err != nil || ft.Tp != column.TypeEnum && ft.Tp != column.TypeSet {
		return ft, err
	}
	allRaw := slices.ContainsFunc(ft.Elems, func(s string) bool { return !utf8.ValidString(s) })
	ft.Elems = slices.Clone(ft.Elems)
	for i, element := range ft.Elems {
		if !allRaw && !written.GetElemIsBinaryLit(i) {
			continue
		}
		text, ok := charset.Find(ft.Charset).AppendDecoded(nil, []byte(element))
		if ok {
			ft.Elems[i] = string(text)
		} else if allRaw { // otherwise it stays UTF-8, as in 0.7.0, so that stored programs with 0x41 in utf16 still load
			return nil, NewError(mysql.ErrInvalidCharacterString, ft.Charset, text)
		}
	}
	return ft, checkElems(name, ft)
}
