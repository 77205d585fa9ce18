package load

import (
	"bytes"
	"errors"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
)

// utf16File is the form of a file that begins with a mark of it.
var utf16File = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)

// loadText reads a file as UTF-8.
type loadText struct {
	io.Reader
	from *charset.Charset // nil: the text is as it came, or has no bytes that mean anything outside of the file
	// decoded tells that what is no text in the file is U+FFFD.
	decoded bool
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
		return loadText{Reader: r}, nil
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
	return loadText{transform.NewReader(r, set.NewDecoder()), set, true}, nil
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
