package convert

import (
	"github.com/pingcap/tidb/pkg/parser/mysql"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
)

// otherSet is the character set of a type whose text is not held as its clients may see it: in another form than UTF-8.
func otherSet(ft *tipb.FieldType) *charset.Charset {
	if ft == nil || ft.Charset == "utf8mb4" || ft.Charset == "binary" || ft.Charset == "" {
		return nil
	}
	if set := charset.Find(ft.Charset); set != nil && !set.Native() {
		return set
	}
	return nil
}

// recode brings a string to the character set of its column. Bytes that text has there go into a column of bytes, and bytes are read as text
// of the column's set.
func (c *Converter) recode(f *Field, s []byte, src *tipb.FieldType) ([]byte, error) {
	from, to := otherSet(src), otherSet(f.ft)
	switch {
	case from == nil && to == nil && f.ft.Charset != "utf8":
		return s, nil
	case f.IsBinary():
		s, _ = from.AppendEncoded(nil, s)
		return s, nil
	case to != nil && isBytes(src):
		text, ok := to.AppendDecoded(nil, s)
		if !ok {
			return text, c.ReportInvalidString(f, s)
		}
		return text, nil
	}
	return c.checkCharacters(f, s)
}

// recodes reports whether a literal is text of another character set than UTF-8, as its introducer or the column says.
func (f *Field) recodes(v *driver.ValueExpr) bool {
	introduced := v.Type.GetFlag()&mysql.UnderScoreCharsetFlag != 0
	if introduced || f.IsBinary() {
		if set := charset.Find(v.Type.GetCharset()); set != nil && !set.Native() {
			return true
		}
	}
	return (introduced || v.Kind() == driver.KindBinaryLiteral) && otherSet(f.ft) != nil
}

func isBytes(ft *tipb.FieldType) bool {
	return ft != nil && ft.Charset == "binary" && (ft.Tp == column.TypeVarString || ft.Tp == column.TypeVarchar || ft.Tp == column.TypeString ||
		ft.Tp >= column.TypeTinyBlob && ft.Tp <= column.TypeBlob)
}

// checkCharacters makes question marks of characters that the column's set lacks.
func (c *Converter) checkCharacters(f *Field, s []byte) ([]byte, error) {
	set := charset.Find(f.ft.Charset)
	if set == nil || set.Has(s) {
		return s, nil
	}
	code, _ := set.AppendEncoded(nil, s)
	text, _ := set.AppendDecoded(nil, code)
	return text, c.ReportInvalidString(f, s[sharedPrefix(s, text):])
}

func sharedPrefix(a, b []byte) (n int) {
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}
