package export

import (
	"sync"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/column"
)

// CSVFormat configures NewCSVEncoder.
type CSVFormat struct {
	Header bool
	// Delimiter must not occur in numbers, dates or Null.
	Delimiter byte
	// Null is the text of NULL. A value with the same text is quoted.
	Null        string
	Compression Compression
}

// csvEncoder is the Encoder of CSV with RFC 4180 quoting and LF line ends. A chunk is one piece.
type csvEncoder struct {
	CSVFormat
	fields  []Field
	classes [256]uint8
	texts   sync.Pool // of *[]byte
}

// Classes of bytes.
const (
	needsQuotes = 1 << iota
	notASCII
)

// NewCSVEncoder returns the Encoder of CSV files.
func NewCSVEncoder(fields []Field, format CSVFormat) Encoder {
	e := &csvEncoder{CSVFormat: format, fields: fields, texts: sync.Pool{New: func() any { return new([]byte) }}}
	for _, c := range []byte{format.Delimiter, '"', '\r', '\n', '#'} { // readers detect # as the mark of comments
		e.classes[c] = needsQuotes
	}
	if len(fields) == 1 { // readers would detect any of these as the delimiter
		e.classes[','], e.classes[';'], e.classes['|'], e.classes['\t'] = needsQuotes, needsQuotes, needsQuotes, needsQuotes
	}
	for c := utf8.RuneSelf; c < len(e.classes); c++ {
		e.classes[c] = notASCII
	}
	return e
}

// ChunkRows implements Encoder.
func (*csvEncoder) ChunkRows() int { return 2 * column.BatchSize }

// Pieces implements Encoder.
func (*csvEncoder) Pieces() int { return 1 }

// Encode implements Encoder.
func (e *csvEncoder) Encode(p *Piece, chunk column.Batch, _ int) (err error) {
	if e.Compression == Uncompressed {
		p.Data, err = e.appendRows(p.Data[:0], chunk)
		return err
	}
	text := e.texts.Get().(*[]byte)
	defer e.texts.Put(text)
	if *text, err = e.appendRows((*text)[:0], chunk); err == nil {
		p.Data, err = e.Compression.compress(p.Data[:0], *text)
	}
	return err
}

func (e *csvEncoder) appendRows(dst []byte, chunk column.Batch) (_ []byte, err error) {
	type cells struct {
		print   Printer
		nulls   []byte
		checked bool // the text may need quotes
	}
	columns := make([]cells, len(e.fields))
	for i, f := range e.fields {
		columns[i] = cells{f.NewPrinter(chunk.Cols[i], &err), column.NullBits(chunk.Cols[i]), f.isString() || e.Null != ""}
	}
	for row := range chunk.Rows {
		for i := range columns {
			c, begin := &columns[i], len(dst)
			if !column.IsValid(c.nulls, row) {
				dst = append(dst, e.Null...)
			} else if dst = c.print(dst, row); c.checked {
				var valid bool
				if dst, valid = e.quote(dst, begin); !valid {
					return nil, e.fields[i].notUTF8()
				}
			}
			dst = append(dst, e.Delimiter)
		}
		dst[len(dst)-1] = '\n'
	}
	return dst, err
}

// quote encloses the cell dst[begin:] in quotes if it needs them, and reports whether it is UTF-8.
func (e *csvEncoder) quote(dst []byte, begin int) (_ []byte, valid bool) {
	cell, classes := dst[begin:], uint8(0)
	for _, c := range cell {
		classes |= e.classes[c]
	}
	if classes&notASCII != 0 && !utf8.Valid(cell) {
		return dst, false
	}
	if classes&needsQuotes == 0 && len(cell) > 0 && cell[0] > ' ' && cell[len(cell)-1] > ' ' && string(cell) != e.Null &&
		cell[0] != "\ufeff"[0] {
		return dst, true
	}
	end := len(dst)
	dst = append(dst, '"')
	for _, c := range cell {
		if dst = append(dst, c); c == '"' {
			dst = append(dst, '"')
		}
	}
	dst = append(dst, '"')
	return dst[:begin+copy(dst[begin:], dst[end:])], true
}

// NewFile implements Encoder.
func (e *csvEncoder) NewFile() (File, []byte, error) {
	var line []byte
	if e.Header {
		for i, name := range fieldNames(e.fields) {
			var valid bool
			if line, valid = e.quote(append(line, name...), len(line)); !valid {
				return nil, nil, e.fields[i].notUTF8()
			}
			line = append(line, e.Delimiter)
		}
		line[len(line)-1] = '\n'
	}
	head, err := e.Compression.compress(nil, line)
	return csvFile{}, head, err
}

// csvFile is a File without a tail.
type csvFile struct{}

// Add implements File.
func (csvFile) Add(int, []Piece) error { return nil }

// Tail implements File.
func (csvFile) Tail() ([]byte, error) { return nil, nil }

// Memory implements File.
func (csvFile) Memory() int64 { return 0 }
