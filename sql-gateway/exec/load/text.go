package load

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// utf16File is the form of a file that begins with a mark of it.
var utf16File = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)

// loadText reads a file as UTF-8.
type loadText struct {
	io.Reader
	from *charset.Charset // nil: the text is as it came, or has no bytes that mean anything outside of the file
	// decoded tells that what is no text in the file is U+FFFD.
	decoded bool
	binary  bool // the fields are bytes in the character sets of their columns
}

// newLoadText reads r in the statement's character set. A mark at the file's begin says more than the statement: Windows and
// spreadsheets write one, of UTF-8 or UTF-16, and it belongs to no field.
func newLoadText(r io.Reader, name *string) (t loadText, err error) {
	set := charset.Find("utf8mb4")
	if name != nil {
		if set = charset.Find(*name); set == nil {
			return t, value.Errorf(value.CodeUnknownCharset, "Unknown character set: '%s'", *name)
		}
	}
	if set.Name == "binary" {
		return loadText{Reader: r, binary: true}, nil
	}
	var first [3]byte
	n, err := io.ReadFull(r, first[:])
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return t, err
	}
	head := first[:n]
	if string(head) == "\xEF\xBB\xBF" {
		return loadText{Reader: r}, nil
	}
	r = io.MultiReader(bytes.NewReader(head), r)
	switch {
	case bytes.HasPrefix(head, []byte("\xFF\xFE")) || bytes.HasPrefix(head, []byte("\xFE\xFF")):
		return loadText{Reader: transform.NewReader(r, utf16File.NewDecoder()), decoded: true}, nil
	case set.Native():
		return loadText{Reader: r}, nil
	}
	return loadText{Reader: transform.NewReader(r, set.NewDecoder()), from: set, decoded: true}, nil
}

// charsetName returns the character set of the fields, or "" if the statement has named none.
func (t *loadText) charsetName(named bool) string {
	switch {
	case !named:
		return ""
	case t.binary:
		return "binary"
	case t.from != nil:
		return t.from.Name
	}
	return "utf8mb4"
}

// field gives what a column gets of a field's text: one of bytes has them as they were in the file.
func (t *loadText) field(c *convert.Converter, f *convert.Field, s []byte) ([]byte, error) {
	switch {
	case !t.decoded || assign.IsASCII(s):
		return s, nil
	case f.IsBinary():
		if t.from != nil {
			s, _ = t.from.AppendEncoded(nil, s)
		}
		return s, nil
	case bytes.ContainsRune(s, utf8.RuneError): // where the file's bytes were no text
		return s, c.ReportInvalidString(&f.Target, s)
	}
	return s, nil
}

// check fails if a field of a UTF-8 file is invalid for the text column f. A lenient load would store only its beginning. The usual
// cause is a file in another character set, in which that happens to many rows.
func (t *loadText) check(f *convert.Field, s []byte) error {
	if t.decoded || t.binary || f.Collator == nil || f.IsBinary() || utf8.Valid(s) {
		return nil
	}
	const shown = 64
	return sqlerr.New(mysql.ErrInvalidCharacterString, "utf8mb4", strings.ToValidUTF8(string(s[:min(len(s), shown)]), "?"))
}

// fieldType returns the type of the fields for dml.RowBuilder.Assign.
func (t *loadText) fieldType(f *convert.Field) *tipb.FieldType {
	if t.binary && f.Recodes() {
		return scalar.BinaryType(-1)
	}
	return nil
}
