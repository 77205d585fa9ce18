package tabular

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/scree-db/scree/internal/charge"
	"github.com/scree-db/scree/internal/files/parquet"
)

// Text is a file of delimited text or JSON whose layout is known. It is read in pieces of whole records, which can be decoded
// concurrently. The pieces of any division have the same rows.
type Text struct {
	layout *layout
	// bodyAt and bodyLine are the bytes and lines of a delimited text before its first row.
	bodyAt   int64
	bodyLine int
	// divisible is true if Boundary can find records in the file's bytes.
	divisible bool
}

// DetectText reads the start of a file. o.Kind must be set.
func DetectText(ctx context.Context, f File, o *Options) (*Text, error) {
	const headBytes = 64 << 10
	head, err := (&layout{file: f}).head(ctx, headBytes)
	switch {
	case err != nil:
		return nil, err
	case bytes.HasPrefix(head, []byte(zipMagic+"\x03\x04")):
		return nil, fmt.Errorf("%s: querying a zip archive or a workbook is not supported: import it", f.Name)
	case bytes.HasPrefix(head, []byte(parquet.Magic+"\x15")):
		return nil, fmt.Errorf("%s: the file is a Parquet file: use read_parquet", f.Name)
	}
	layouts, err := detectLayouts(ctx, f, o)
	if err != nil {
		return nil, err
	}
	l := layouts[0]
	if l.unit != "line" {
		return nil, fmt.Errorf("%s: querying a file of this format is not supported: import it", f.Name)
	}
	t := &Text{layout: l}
	if t.divisible, err = f.beginsWith(head); err != nil {
		return nil, err
	}
	t.divisible = t.divisible && l.charset.decoder == nil
	if j := l.objects; j != nil {
		_, byLine := jsonBoundary(head)
		t.divisible = t.divisible && byLine && l.keyed && j.path == "" && !j.frame && o.Comment == "" &&
			bytes.HasPrefix(head[len(l.charset.bom):], []byte("{"))
		return t, nil
	}
	if len(o.Names) > len(l.names) {
		return nil, fmt.Errorf("%s: the file has %s, but %d names are given", f.Name, count(len(l.names), "column"), len(o.Names))
	}
	copy(l.names, o.Names)
	t.divisible = t.divisible && !l.dialect.crEnds
	return t, t.findBody(ctx)
}

// beginsWith reports whether the bytes of the file begin with a text, which they do unless they are compressed.
func (f File) beginsWith(text []byte) (bool, error) {
	raw, err := f.Open()
	if err != nil {
		return false, err
	}
	head, err := io.ReadAll(io.LimitReader(raw, int64(len(text))))
	return bytes.Equal(head, text), errors.Join(err, raw.Close())
}

func (t *Text) findBody(ctx context.Context) error {
	l, n := t.layout, 0
	return unlessEnough(l.scan(ctx, nil, func(r *record) error {
		if n++; n > l.skip {
			return errEnough
		}
		t.bodyAt, t.bodyLine = t.bodyAt+int64(len(r.raw)), t.bodyLine+l.dialect.countLines(r.raw)
		return nil
	}))
}

// countLines returns the number of line endings in a text.
func (d *dialect) countLines(text []byte) int {
	n := bytes.Count(text, []byte("\n"))
	if d.crEnds {
		n += bytes.Count(text, []byte("\r")) - bytes.Count(text, []byte("\r\n"))
	}
	return n
}

// Names returns the names of the columns, or nil for JSON objects.
func (t *Text) Names() []string { return t.layout.names }

// Separator returns that of the cells, or "" for JSON.
func (t *Text) Separator() string { return t.layout.dialect.separator }

// HasHeader reports whether a record was taken for the names of the columns.
func (t *Text) HasHeader() bool { return t.layout.named }

// Keyed reports whether the rows are JSON objects, each of which may have other columns.
func (t *Text) Keyed() bool { return t.layout.keyed }

// Range is a part of a text file that begins and ends with a record.
type Range struct {
	// Open returns its bytes.
	Open func() (io.ReadCloser, error)
	// First is true if it has the start of the file.
	First bool
	// LinesBefore is added to the lines in messages.
	LinesBefore int
}

// Piece has whole records of a Text.
type Piece struct {
	// Text is a result of Cutter.Buffer, or has replaced one.
	Text []byte
	line int // the number of lines before it
	rows []jsonRow
}

type jsonRow struct{ end, line int }

// Cutter receives the pieces of a range.
type Cutter struct {
	// Size is the usual size of a piece.
	Size int
	// Buffer returns memory for a piece.
	Buffer func(size int) []byte
	Emit   func(Piece) error
}

// Cut divides a range into pieces, in their order.
func (t *Text) Cut(ctx context.Context, r Range, c Cutter) error {
	l := *t.layout
	if l.file.Open = r.Open; !r.First {
		l.charset.bom = ""
	}
	if l.json {
		return l.cutJSON(ctx, r, c)
	}
	if !r.First { // its first bytes might pass for those of a compressed file
		text, err := r.Open()
		if err != nil {
			return err
		}
		return errors.Join(t.cutRecords(text, r, c), text.Close())
	}
	return l.withText(ctx, nil, func(text io.Reader) error {
		if _, err := io.CopyN(io.Discard, text, t.bodyAt); err != nil {
			return l.file.wrap(err)
		}
		r.LinesBefore += t.bodyLine
		return t.cutRecords(text, r, c)
	})
}

// longPieces charges for the pieces of long records. One is decoded and one waits while the next is read.
type longPieces struct {
	held charge.Held
	// longest is the longest piece so far, and earlier the longest before another long one. reading is the most for one piece.
	longest, earlier, reading int
}

// add counts a piece that is complete, or the memory of reading one.
func (p *longPieces) add(piece, reading int) error {
	if piece > ordinaryRecord {
		p.longest, p.earlier = max(p.longest, piece), max(p.earlier, min(p.longest, piece))
	}
	if reading > (1+delimitedCopies)*ordinaryRecord {
		p.reading = max(p.reading, reading)
	}
	return p.held.Cover(p.reading + 2*p.earlier)
}

func (l *layout) cutJSON(ctx context.Context, r Range, c Cutter) error {
	j, n := *l.objects, 0
	j.layout, j.linesBefore = l, r.LinesBefore
	var p Piece
	flush := func() (err error) {
		if len(p.rows) > 0 {
			err = c.Emit(p)
		}
		p = Piece{}
		return err
	}
	var stopped error
	long := longPieces{held: l.file.held()}
	defer long.held.Release()
	err := j.eachRow(ctx, nil, func(r *record) error {
		if n++; n <= l.skip || r.omitted != "" {
			return nil
		} else if err := long.add(len(r.raw), 0); err != nil {
			return l.file.wrap(err)
		} else if len(p.Text)+len(r.raw) > c.Size {
			stopped = flush()
		}
		if p.Text == nil {
			p.Text = c.Buffer(c.Size)[:0]
		}
		p.Text = append(p.Text, r.raw...)
		p.rows = append(p.rows, jsonRow{len(p.Text), r.line})
		return stopped
	})
	if stopped == nil { // the rows before an error count
		stopped = flush()
	}
	if stopped != nil {
		return stopped
	}
	return err
}

func (t *Text) cutRecords(text io.Reader, r Range, c Cutter) error {
	l, line := t.layout, r.LinesBefore
	long := longPieces{held: l.file.held()}
	defer long.held.Release()
	// cover charges for the buffer, and for the copies that a reader makes of the records in it.
	cover := func(buffer, records int) error { return l.file.wrap(long.add(0, buffer+delimitedCopies*records)) }
	for buffer := c.Buffer(c.Size)[:0:c.Size]; ; {
		n, err := io.ReadFull(text, buffer[len(buffer):cap(buffer)])
		buffer = buffer[:len(buffer)+n]
		if err := cover(cap(buffer), len(buffer)); err != nil {
			return err
		}
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			if len(buffer) == 0 {
				return nil
			}
			return c.Emit(Piece{Text: buffer, line: line})
		} else if err != nil {
			return l.file.wrap(err)
		}
		end := l.dialect.wholeRecords(buffer)
		if end == 0 && len(buffer) > recordMax {
			return fmt.Errorf("%s: line %d is longer than %d MiB", l.file.Name, line+1, recordMax>>20)
		}
		rest, lines := buffer[end:], l.dialect.countLines(buffer[:end])
		size := max(c.Size, len(rest)+len(rest)/2+1)
		if err := cmp.Or(l.file.wrap(long.add(end, 0)), cover(size+cap(buffer), 0)); err != nil {
			return err
		}
		next := append(c.Buffer(size)[:0:size], rest...)
		if end > 0 {
			if err := c.Emit(Piece{Text: buffer[:end], line: line}); err != nil {
				return err
			}
		}
		buffer, line = next, line+lines
	}
}

// inMemory returns a reader of a whole text, which has so many lines before it.
func (d *dialect) inMemory(text []byte, line int) *recordReader {
	return &recordReader{dialect: *d, unread: text, line: line}
}

// lineStart returns the start of the line that has text[at]. text begins with a line.
func (d *dialect) lineStart(text []byte, at int) int {
	if !d.crEnds {
		return bytes.LastIndexByte(text[:at], '\n') + 1
	} else if at > 0 && text[at] == '\n' && text[at-1] == '\r' {
		at--
	}
	return bytes.LastIndexAny(text[:at], "\r\n") + 1
}

// wholeRecords returns the length of the whole records at the start of a text that continues. Only quotes and escapes can make a
// record span lines, so it reads only the records that have some.
func (d *dialect) wholeRecords(text []byte) (end int) {
	limit := d.lineStart(text, len(text)-1)
	text = text[:limit]
	next := func(c byte, matters bool) int {
		if matters {
			if at := bytes.IndexByte(text[end:limit], c); at >= 0 {
				return end + at
			}
		}
		return limit
	}
	s := d.inMemory(nil, 0)
	for quote, escape := -1, -1; end < limit; end = len(text) - len(s.unread) {
		if quote < end {
			quote = next(d.quote(), !d.noQuotes)
		}
		if escape < end {
			escape = next('\\', d.escapes)
		}
		if min(quote, escape) == limit {
			return limit
		}
		end += d.lineStart(text[end:], min(quote, escape)-end)
		s.unread, s.failed = text[end:], 0
		if _, err := s.next(); s.exhausted {
			return end
		} else if err != nil { // the reader of the piece reports it
			return len(text)
		}
	}
	return end
}
