package load

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/bits"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/charge"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// loadField is one field of a record.
type loadField struct {
	text []byte
	null bool
}

// loadScanner cuts a stream into records. Fields live in an arena that the caller empties with release once it is done with
// the records so far.
//
// A record without escapes and enclosures, which many are, is found by searching for its end and cut at the separators. In others, fields
// that have no escape or quote inside are found so, and the rest from one byte that may mean something to the next.
type loadScanner struct {
	// escapesReturns is true once a \r has been read as an escape. Such a file has none that belongs to its line ends.
	escapesReturns bool

	loadFormat
	r      io.Reader
	buf    []byte // what has been read; data from at on is unread
	at     int
	eof    bool
	arena  []byte
	fields []loadField // of the record at hand; nil: none
	room   []loadField // their memory, which the next record uses again

	byLine       bool      // records are found by the end of their line
	plain        bool      // and no end has an escape or a quote in it
	stable       bool      // buf stays as it is until release: fields may refer to it
	bare, quoted [256]bool // the bytes that may mean something outside and inside of quotes
	ahead        int       // how much of what follows such a byte tells what it means

	// fieldsMax, if not 0, bounds the fields of a record, which then has its first ones and its last.
	fieldsMax int
	// held covers long records, from the buffer to the commit of their rows.
	held charge.Held
}

const (
	// chunkBytes ends a chunk of rows, however few they are.
	chunkBytes = 4 << 20
	// longRecord is the size from which a record is charged, and recordCopies are its text, its fields, its row and the entries of
	// its transaction.
	longRecord, recordCopies = 1 << 20, 4
)

// cover charges for a record of n bytes.
func (s *loadScanner) cover(n int) error {
	if n <= longRecord {
		return nil
	}
	return s.held.Cover(recordCopies * n)
}

// add appends a field to those of a record.
func (s *loadScanner) add(fields []loadField, f loadField) []loadField {
	if len(fields) == s.fieldsMax && s.fieldsMax > 0 {
		fields = fields[:len(fields)-1]
	}
	return append(fields, f)
}

// maxRecord bounds one record.
const maxRecord = 1 << 30

func newLoadScanner(r io.Reader, f loadFormat) *loadScanner {
	s := &loadScanner{loadFormat: f, r: r, buf: make([]byte, 0, 256<<10), byLine: f.disjoint()}
	s.plain = s.byLine
	for _, c := range append(f.fieldEnd[:len(f.fieldEnd):len(f.fieldEnd)], f.lineEnd...) {
		s.plain = s.plain && int(c) != f.escaped && int(c) != f.enclosed
	}
	for _, end := range [][]byte{f.fieldEnd, f.lineEnd} {
		if len(end) > 0 {
			s.bare[end[0]] = true
		}
		s.ahead = max(s.ahead, len(end)+2) // a quote, and the \r that may stand in front of \n
	}
	if f.escaped >= 0 {
		s.bare[f.escaped], s.quoted[f.escaped] = true, true
	}
	if f.enclosed >= 0 {
		s.quoted[f.enclosed] = true
	}
	return s
}

// release forgets the fields of all records.
func (s *loadScanner) release() { s.arena = s.arena[:0] }

// open has the scanner read text, which was cut from a stream and stays as it is until the next call.
func (s *loadScanner) open(text []byte) {
	s.release()
	s.buf, s.at, s.eof, s.stable = text, 0, true, true
}

// cut appends the text of up to n records or about chunkBytes to dst, for a scanner to open.
// It returns io.EOF with the last ones. Only for formats with lines.
func (s *loadScanner) cut(dst []byte, n int) (text []byte, records int, err error) {
	from := s.at
	for records < n && len(dst)+s.at-from < chunkBytes {
		if s.at < len(s.buf) {
			if size, isRecord, ok := s.pass(s.buf[s.at:]); ok {
				s.at += size
				if isRecord {
					records++
				}
				continue
			}
		} else if s.eof {
			return append(dst, s.buf[from:s.at]...), records, io.EOF
		}
		dst = append(dst, s.buf[from:s.at]...)
		if err := s.fill(); err != nil {
			return dst, records, err
		}
		from = s.at
	}
	return append(dst, s.buf[from:s.at]...), records, nil
}

// pass is record without the fields.
func (s *loadScanner) pass(data []byte) (n int, isRecord, ok bool) {
	if len(s.lineStart) == 0 {
		end := bytes.Index(data, s.lineEnd)
		if end >= 0 && indexByte(data[:end], s.enclosed) < 0 && !s.escapes(data[:end]) {
			return end + len(s.lineEnd), true, true
		}
	}
	s.stable = true // as long as the fields are wanted
	n, ok = s.record(data)
	s.stable = false
	s.release()
	return n, s.fields != nil, ok
}

// escapes reports whether a line may escape its end.
func (s *loadScanner) escapes(line []byte) bool {
	if s.escaped < 0 {
		return false
	}
	n := len(line)
	for n > 0 && int(line[n-1]) == s.escaped {
		n--
	}
	return (len(line)-n)%2 == 1 || !s.plain && bytes.IndexByte(line, byte(s.escaped)) >= 0
}

// skip drops n lines, in which quotes mean nothing, or records where lines have no end.
func (s *loadScanner) skip(n uint64) error {
	if s.count > 0 {
		for ; n > 0; n-- {
			if _, err := s.next(); err != nil && !errors.Is(err, io.EOF) {
				return err
			}
		}
		return nil
	}
	for n > 0 {
		size, ok := s.line(s.buf[s.at:])
		switch {
		case ok:
			s.at += size
			n--
		case s.eof:
			s.at = len(s.buf)
			return nil
		default:
			if err := s.fill(); err != nil {
				return err
			}
		}
	}
	return nil
}

// line returns the size of the line that data begins with; an escaped end is none.
func (s *loadScanner) line(data []byte) (n int, ok bool) {
	for n < len(data) {
		end := bytes.Index(data[n:], s.lineEnd)
		if end < 0 {
			return 0, false
		}
		escape := indexByte(data[n:n+end], s.escaped)
		if escape < 0 {
			return n + end + len(s.lineEnd), true
		}
		n += escape + 2
	}
	return 0, false
}

// indexByte finds a byte of which -1 says that there is none.
func indexByte(s []byte, c int) int {
	if c < 0 {
		return -1
	}
	return bytes.IndexByte(s, byte(c))
}

// next returns the fields of the next record, io.EOF at the end.
func (s *loadScanner) next() ([]loadField, error) {
	for {
		if s.at < len(s.buf) {
			if n, ok := s.record(s.buf[s.at:]); ok {
				s.at += n
				if s.fields != nil {
					return s.fields, nil
				}
				continue
			}
		} else if s.eof {
			return nil, io.EOF
		}
		if err := s.fill(); err != nil {
			return nil, err
		}
	}
}

// fill reads more behind what is unread: a fixed part of that, so that a long record is not looked at for each piece of it.
func (s *loadScanner) fill() error {
	if s.eof {
		return errors.New("load data: unread input at its end")
	}
	if s.at > 0 {
		s.buf = s.buf[:copy(s.buf, s.buf[s.at:])]
		s.at = 0
	}
	if len(s.buf) >= maxRecord {
		return convert.NewError(mysql.ErrNetPacketTooLarge)
	}
	more := max(len(s.buf), 1)
	if len(s.buf) > longRecord {
		more /= 4 // the charge stays near the size of the record
	}
	if err := s.cover(len(s.buf) + more); err != nil {
		return err
	}
	if len(s.buf)+more > cap(s.buf) {
		s.buf = append(make([]byte, 0, len(s.buf)+more), s.buf...)
	}
	n, err := io.ReadAtLeast(s.r, s.buf[len(s.buf):cap(s.buf)], more)
	s.buf = s.buf[:len(s.buf)+n]
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		s.eof, err = true, nil
	}
	return err
}

// record cuts the first record off data. ok is false where its end has not been read yet; fields is nil where there is none in
// the n bytes.
func (s *loadScanner) record(data []byte) (n int, ok bool) {
	s.fields = nil
	skipped := 0
	if len(s.lineStart) > 0 {
		i := bytes.Index(data, s.lineStart)
		if i < 0 {
			if !s.eof { // it may have begun
				n = len(data) - len(s.lineStart) + 1
				return max(n, 0), n > 0
			}
			return len(data), true
		}
		skipped = i + len(s.lineStart)
		if data = data[skipped:]; len(data) == 0 && s.eof {
			return skipped, true
		}
	}
	if s.byLine {
		end, size := bytes.Index(data, s.lineEnd), len(s.lineEnd)
		if end < 0 {
			if !s.eof {
				return 0, false
			}
			end, size = len(data), 0
		}
		if line := data[:end]; indexByte(line, s.enclosed) < 0 && indexByte(line, s.escaped) < 0 {
			s.cutLine(line)
			return skipped + end + size, true
		}
	}
	n, ok = s.cutFields(data)
	return skipped + n, ok
}

// cutLine splits a line at the separators.
func (s *loadScanner) cutLine(line []byte) {
	line = s.keep(line)
	fields := s.reuse()
	for {
		i := s.fieldBreak(line)
		if i < 0 {
			s.setFields(s.add(fields, loadField{line, s.isNull(line)}))
			return
		}
		fields = s.add(fields, loadField{line[:i:i], s.isNull(line[:i])})
		line = line[i+len(s.fieldEnd):]
	}
}

func (s *loadScanner) fieldBreak(line []byte) int {
	switch len(s.fieldEnd) {
	case 0:
		return -1
	case 1:
		if len(line) >= 8 { // most fields end soon: that is known before a call would begin
			if at := firstByte(binary.LittleEndian.Uint64(line), s.fieldEnd[0]); at < 8 {
				return at
			}
		}
		return bytes.IndexByte(line, s.fieldEnd[0])
	}
	return bytes.Index(line, s.fieldEnd)
}

// firstByte is the place of a byte among eight, 8 if it is not there.
func firstByte(eight uint64, c byte) int {
	const ones = 0x0101010101010101
	differs := eight ^ ones*uint64(c)
	return bits.TrailingZeros64((differs-ones)&^differs&(ones<<7)) / 8
}

// isNull reports whether text is the word for NULL.
func (s *loadScanner) isNull(text []byte) bool {
	return s.nullWord != nil && string(text) == *s.nullWord
}

// reuse returns memory for the fields of a record.
func (s *loadScanner) reuse() []loadField {
	if s.room == nil {
		s.room = make([]loadField, 0, 32)
	}
	return s.room[:0]
}

// setFields ends a record; the slice may have grown beyond the room there was.
func (s *loadScanner) setFields(fields []loadField) { s.fields, s.room = fields, fields }

// cutFields reads a record field by field.
func (s *loadScanner) cutFields(data []byte) (n int, ok bool) {
	fields, mark := s.reuse(), len(s.arena)
	next := landmarks{lineEnd: -1, escape: -1}
	for {
		f, size, end := s.cutPlain(data, n, &next)
		if end == goesOn {
			f, size, end = s.cutField(data[n:])
		}
		if end == unread {
			s.arena = s.arena[:mark]
			return 0, false
		}
		fields, n = s.add(fields, f), n+size
		if end == endsLine || len(fields) == s.count {
			s.setFields(fields)
			return n, true
		}
	}
}

// landmarks are where the next line end and the next escape are, if not before the field at hand.
type landmarks struct{ lineEnd, escape int }

// cutPlain reads the field that begins at n, if it has no escape in it but that of \N, and no quotes but those around it. For others it returns
// goesOn.
func (s *loadScanner) cutPlain(data []byte, n int, next *landmarks) (f loadField, size int, end ending) {
	if !s.plain {
		return f, 0, goesOn
	}
	if next.lineEnd < n {
		if next.lineEnd = n + bytes.Index(data[n:], s.lineEnd); next.lineEnd < n {
			if !s.eof {
				return f, 0, unread
			}
			return f, 0, goesOn
		}
	}
	if next.escape < n {
		if next.escape = n + indexByte(data[n:next.lineEnd], s.escaped); next.escape < n {
			next.escape = next.lineEnd
		}
	}
	line := data[n:next.lineEnd]
	if len(line) > 0 && int(line[0]) == s.enclosed {
		return s.cutQuoted(line, next.escape-n)
	}
	text, end, size := line, endsLine, len(line)+len(s.lineEnd)
	if i := s.fieldBreak(line); i >= 0 {
		text, end, size = line[:i], endsField, i+len(s.fieldEnd)
	}
	switch {
	case next.escape >= n+len(text):
		return loadField{s.keep(text), s.isNull(text)}, size, end
	case len(text) == 2 && text[1] == 'N' && next.escape == n:
		return loadField{s.keep(text[1:]), true}, size, end
	}
	return f, 0, goesOn
}

// cutQuoted is cutPlain for a field in quotes. The line's next escape is at an offset.
func (s *loadScanner) cutQuoted(line []byte, escape int) (f loadField, size int, end ending) {
	n := bytes.IndexByte(line[1:], line[0])
	if n < 0 || s.escaped != s.enclosed && escape <= n {
		return f, 0, goesOn
	}
	text, rest := line[1:n+1], line[n+2:]
	switch {
	case len(rest) == 0:
		size, end = len(line)+len(s.lineEnd), endsLine
	case len(s.fieldEnd) > 0 && bytes.HasPrefix(rest, s.fieldEnd):
		size, end = n+2+len(s.fieldEnd), endsField
	default:
		return f, 0, goesOn
	}
	return loadField{s.keep(text), s.nullInQuote && s.isNull(text)}, size, end
}

// keep has a field's text stay until release.
func (s *loadScanner) keep(text []byte) []byte {
	if !s.stable {
		from := len(s.arena)
		s.arena = append(s.arena, text...)
		text = s.arena[from:]
	}
	return text[:len(text):len(text)]
}

// ending is what stands behind a byte of a field.
type ending int

const (
	goesOn ending = iota // more of the field
	endsField
	endsLine
	unread // what tells has not been read yet
)

// cutField reads the field that data begins with, up to behind what ends it. A quote without a separator behind it is text, and
// so is the first one if no other ends the field.
func (s *loadScanner) cutField(data []byte) (f loadField, n int, end ending) {
	from, special, inQuotes := len(s.arena), &s.bare, false
	if len(data) > 0 && int(data[0]) == s.enclosed {
		s.arena = append(s.arena, data[0])
		n, special, inQuotes = 1, &s.quoted, true
	}
	escapedN := false
	for {
		run := n
		for n < len(data) && !special[data[n]] {
			n++
		}
		s.arena = append(s.arena, data[run:n]...)
		if !s.eof && len(data)-n < s.ahead {
			return f, 0, unread
		}
		if n == len(data) {
			return s.field(from, false, escapedN), n, endsLine
		}
		c, rest, size := data[n], data[n+1:], 0
		switch {
		case int(c) == s.escaped && len(rest) > 0 && (s.escaped != s.enclosed || rest[0] == c):
			c, escapedN = syntax.Unescaped(rest[0]), rest[0] == 'N'
			s.escapesReturns = s.escapesReturns || rest[0] == 'r'
			n++
		case inQuotes && int(c) == s.enclosed && len(rest) > 0 && rest[0] == c:
			n++
		case inQuotes && int(c) == s.enclosed:
			if end, size = s.endBehindQuote(rest); end != goesOn {
				return s.field(from+1, true, escapedN), n + 1 + size, end
			}
		case !inQuotes:
			if end, size = s.endIn(data[n:]); end != goesOn {
				return s.field(from, false, escapedN), n + size, end
			}
		}
		s.arena = append(s.arena, c)
		n++
	}
}

// endIn tells what data begins with. The end of a line comes first, as a separator of fields may begin like it.
func (s *loadScanner) endIn(data []byte) (end ending, size int) {
	switch {
	case len(data) == 0, len(s.lineEnd) > 0 && bytes.HasPrefix(data, s.lineEnd):
		return endsLine, min(len(data), len(s.lineEnd))
	case len(s.fieldEnd) > 0 && bytes.HasPrefix(data, s.fieldEnd):
		return endsField, len(s.fieldEnd)
	}
	return goesOn, 0
}

// endBehindQuote is endIn, but lets lines end with \r\n that should with \n. Otherwise the quote would be none, and the field
// went on into the next lines, as it does in MySQL.
func (s *loadScanner) endBehindQuote(data []byte) (end ending, size int) {
	end, size = s.endIn(data)
	if end == goesOn && data[0] == '\r' && string(s.lineEnd) == "\n" {
		if end, size = s.endIn(data[1:]); end == endsLine {
			return end, size + 1
		}
		return goesOn, 0
	}
	return end, size
}

// field is the text that the arena has from an offset on. An N that was escaped, and nothing else, is NULL.
func (s *loadScanner) field(from int, inQuotes, escapedN bool) loadField {
	text := s.arena[from:len(s.arena):len(s.arena)]
	return loadField{text, escapedN && len(text) == 1 || (!inQuotes || s.nullInQuote) && s.isNull(text)}
}
