package assign

import (
	"github.com/cockroachdb/crlib/crbytes"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
)

// nonUTF8Charset returns the character set of a type if its encoding differs from UTF-8, in which all text is stored. Otherwise it
// returns nil.
func nonUTF8Charset(ft *tipb.FieldType) *charset.Charset {
	if ft == nil || ft.Charset == "utf8mb4" || ft.Charset == "binary" || ft.Charset == "" {
		return nil
	}
	if set := charset.Find(ft.Charset); set != nil && !set.Native() {
		return set
	}
	return nil
}

// Recodes reports whether the target's character set is encoded differently from UTF-8.
func (f *Target) Recodes() bool { return nonUTF8Charset(f.ft) != nil }

// recode converts a string of type src to the character set of column f. A binary column receives the text encoded in the source's
// character set. A binary string is decoded as text in the column's character set.
func (c *Converter) recode(f *Target, s []byte, src *tipb.FieldType) ([]byte, error) {
	from, to := nonUTF8Charset(src), nonUTF8Charset(f.ft)
	switch {
	case from == nil && to == nil && f.ft.Charset != "utf8":
		return s, nil
	case f.IsBinary():
		s, _ = from.AppendEncoded(nil, s)
		return s, nil
	case to != nil && isBinaryString(src):
		if rest := len(s) % to.MinLen(); rest != 0 { // as in MySQL, 0x41 is 'A' in utf16
			s = append(make([]byte, to.MinLen()-rest, len(s)+to.MinLen()), s...)
		}
		text, ok := to.AppendDecoded(nil, s)
		if !ok {
			return text, c.ReportInvalidString(f, s)
		}
		return text, nil
	}
	return c.checkCharacters(f, s)
}

func isBinaryString(ft *tipb.FieldType) bool {
	return ft != nil && ft.Charset == "binary" &&
		(ft.Tp == column.TypeVarString || ft.Tp == column.TypeVarchar || ft.Tp == column.TypeString ||
			ft.Tp >= column.TypeTinyBlob && ft.Tp <= column.TypeBlob)
}

// checkCharacters replaces the characters that the column's character set lacks with question marks, and reports error 1366 for
// them.
func (c *Converter) checkCharacters(f *Target, s []byte) ([]byte, error) {
	set := charset.Find(f.ft.Charset)
	if set == nil || set.Has(s) {
		return s, nil
	}
	code, _ := set.AppendEncoded(nil, s)
	text, _ := set.AppendDecoded(nil, code)
	return text, c.ReportInvalidString(f, s[crbytes.CommonPrefix(s, text):])
}
