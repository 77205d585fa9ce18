package tabular

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/scree-db/scree/internal/charge"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

const (
	// recordMax bounds the size of a record.
	recordMax = 64 << 20
	// columnsMax bounds the number of cells in a record. It is that of a spreadsheet.
	columnsMax = 1 << 14
)

// errQuote is the cause of errors about quotes.
var errQuote = errors.New("a quote is not closed")

var errSpan = errors.New("within the size that a row may have")

// recordReader splits a text into records. A quote within a quoted cell is doubled. A quote in the middle of a cell is an ordinary
// character.
type recordReader struct {
	dialect
	lines     *bufio.Scanner // nil if the whole text is in unread; the cells of all records then stay valid
	searched  int            // the number of bytes in which splitLine has found no line ending
	unread    []byte         // lines to read again, after a malformed record
	failed    int            // the last line of that record; a quote that is open before it would fail there again
	opened    int            // the last line whose quoted cell may not have ended in it, or 0
	line      int            // number of the line read last
	text      []byte         // that line
	buf       []byte         // the cells of the record, back to back
	record    record
	plain     bool        // the cells are in text instead
	exhausted bool        // a line beyond the end was needed
	held      charge.Held // for long records
	longest   int         // of the lines
}

// newRecordReader returns a reader that charges account, unless that is nil. The caller then releases held.
func newRecordReader(r io.Reader, d dialect, account charge.Account) *recordReader {
	s := &recordReader{dialect: d, lines: bufio.NewScanner(r), held: charge.Held{Account: account}}
	s.lines.Buffer(make([]byte, 1<<16), recordMax)
	s.lines.Split(func(data []byte, last bool) (int, []byte, error) {
		end, line, _ := s.splitLine(data, last)
		if end == 0 {
			return 0, nil, s.cover(len(data), 0)
		}
		return end, line, s.cover(end, end)
	})
	return s
}

// cover charges for a line of at least so many bytes, of which the record gets some now.
func (s *recordReader) cover(line, added int) error {
	if len(s.record.raw)+line <= ordinaryRecord {
		return nil
	}
	s.longest = max(s.longest, line)
	return s.held.Cover(min(1<<bits.Len(uint(s.longest)), recordMax) + delimitedCopies*(len(s.record.raw)+added))
}

// scanDelimited implements layout.scan for delimited text.
func (l *layout) scanDelimited(ctx context.Context, read func(n int), fn func(*record) error) error {
	return l.withText(ctx, read, func(text io.Reader) error {
		s := newRecordReader(text, l.dialect, l.file.Memory)
		defer s.held.Release()
		for ctx.Err() == nil {
			r, err := s.next()
			if errors.Is(err, io.EOF) {
				return nil
			} else if err != nil {
				return l.file.wrap(err)
			}
			if l.options.SkipBadRows && s.opened > 0 && r.fault == nil && slices.ContainsFunc(r.cells, closesQuote) {
				return fmt.Errorf("%s: lines %d to %d may be one row: double the quotes within its cell", l.file.Name, s.opened, r.line)
			}
			l.checkRecord(s, r)
			if err := fn(r); err != nil {
				return err
			}
		}
		return context.Cause(ctx)
	})
}

// closesQuote reports whether a cell ends with a quote that it has not opened.
func closesQuote(c cell) bool {
	return c.form != quoted && bytes.HasSuffix(c.text, []byte(`"`)) && bytes.Count(c.text, []byte(`"`))%2 == 1
}

// checkRecord finds the faults of the reader's last record that depend on the options.
func (l *layout) checkRecord(s *recordReader, r *record) {
	o := l.options
	if r.fault != nil && s.separator == "\t" {
		r.fault = fmt.Errorf("%w; %s reads quotes as ordinary characters", r.fault, o.spell("dialect", string(s.withoutQuotes())))
	}
	if s.line > r.line && o.Dialect == "" {
		if possible, likely := s.mergesRows(); likely {
			s.reject(fmt.Errorf("lines %d to %d are one row only if the quote is meant to span them; otherwise %w; %s reads them as one row",
				r.line, s.line, errQuote, o.spell("dialect", string(CSV))))
		} else if possible {
			r.warn("a quoted cell spans lines that would be complete rows without its quotes")
		}
	}
	switch {
	case r.fault == nil && s.plain:
		r.fault = l.checkText(r, s.text)
	case r.fault == nil:
		r.fault = l.checkText(r, s.buf)
	case errors.Is(r.fault, errSpan):
		r.fault = fmt.Errorf("%w; %s raises that", r.fault, o.spell("span", ""))
	}
	for i := 0; len(o.Nulls) > 0 && i < len(r.cells); i++ {
		if c := r.cells[i]; c.form != quoted && slices.Contains(o.Nulls, string(c.text)) {
			r.cells[i] = cell{}
		}
	}
}

// mergesRows reports whether each line of the last record would be a complete row without quotes. That happens when two cells have
// a single quote each, such as a ditto mark or the sign for inches. It is not likely in a narrow table or in prose.
func (s *recordReader) mergesRows() (possible, likely bool) {
	cells, sep := s.record.cells, []byte(s.separator)
	for i, c := range cells {
		if c.form != quoted || !bytes.Contains(c.text, []byte("\n")) {
			continue
		}
		have, whole := i, bytes.Count(c.text, sep) > 0
		for line := range bytes.Lines(c.text) {
			if have += bytes.Count(line, sep); line[len(line)-1] == '\n' {
				whole, have = whole && have == len(cells)-1, 0
			}
		}
		if whole && have == i {
			possible = true
			likely = likely || len(cells) >= 3 && bytes.Count(c.text, []byte(s.separator+" ")) < bytes.Count(c.text, sep)/2
		}
	}
	return possible, likely
}

// next returns the next record, which is valid until the next call. At the end it returns io.EOF.
func (s *recordReader) next() (_ *record, err error) {
	r := &s.record
	cells, raw := r.cells[:0], r.raw[:0]
	*r = record{}
	r.cells, r.raw, r.line, s.buf, s.plain = cells, raw, s.line+1, s.emptyBuffer(), false
	if s.text, err = s.readLine(); err != nil {
		return nil, err
	}
	switch content := s.text[:s.contentEnd(s.text)]; {
	case s.byteEscapes && string(content) == `\.`:
		return nil, fmt.Errorf(`line %d is the end marker \. of a script: remove it and the lines after it`, s.line)
	case s.comment != "" && bytes.HasPrefix(content, []byte(s.comment)):
		r.omitted = commentLine
		return r, nil
	case len(content) == 0 && s.null != "NULL":
		r.cells = append(r.cells, cell{form: bare})
		return r, nil
	case s.splitPlain(content):
		s.plain = true
		return r, nil
	}
	for at := 0; at >= 0; {
		var f form
		begin := len(s.buf)
		switch at, f, err = s.cell(at); {
		case errors.Is(err, errQuote):
			s.opened = r.line
			s.reject(err)
			return r, nil
		case err != nil:
			return nil, err
		case len(r.cells) == columnsMax:
			return nil, fmt.Errorf("line %d has more than %d cells", r.line, columnsMax)
		}
		r.cells = append(r.cells, cell{s.buf[begin:], f})
	}
	return r, nil
}

// emptyBuffer returns the buffer for the cells of the next record.
func (s *recordReader) emptyBuffer() []byte {
	const block, least = 32 << 10, 1 << 10
	switch {
	case s.lines != nil || len(s.buf) == 0:
		return s.buf[:0]
	case cap(s.buf)-len(s.buf) < least:
		return make([]byte, 0, block)
	}
	return s.buf[len(s.buf):]
}

// splitPlain is the fast path for a line that is a record, and whose cells are parts of it: they have no escapes and no inner
// quotes. It leaves other lines to cell.
func (s *recordReader) splitPlain(line []byte) bool {
	if len(s.separator) > 1 || s.separator == " " || s.gap > 0 || (s.escapes || s.escapedQuotes) && bytes.IndexByte(line, '\\') >= 0 {
		return false
	}
	cells, separator, quote := s.record.cells, s.separator[0], s.quote()
	for at := 0; at <= len(line) && len(cells) <= columnsMax; {
		rest := line[at:]
		if len(rest) > 0 && (rest[0] == quote || rest[0] == ' ') && !s.noQuotes {
			if rest[0] == quote {
				end := bytes.IndexByte(rest[1:], quote) + 1
				if end == 0 || end+1 < len(rest) && rest[end+1] != separator {
					return false
				}
				cells, at = append(cells, cell{rest[1:end], quoted}), at+end+2
				continue
			} else if text := bytes.TrimLeft(rest, " "); len(text) > 0 && text[0] == quote {
				return false
			}
		}
		text := rest[:indexOrEnd(rest, separator)]
		at += len(text) + 1
		if s.null == "" {
			cells = append(cells, cell{text, s.spacing(text)})
		} else if f := s.bareForm(text); f == absent {
			cells = append(cells, cell{})
		} else {
			cells = append(cells, cell{text, f})
		}
	}
	if len(cells) > columnsMax {
		return false
	}
	s.record.cells = cells
	return true
}

// indexOrEnd returns the index of c, or the length of text. Cells are short, so it compares words instead of calling IndexByte.
func indexOrEnd(text []byte, c byte) (at int) {
	const ones, signs = 0x0101010101010101, 0x8080808080808080
	for ; at+8 <= len(text); at += 8 {
		word := binary.LittleEndian.Uint64(text[at:]) ^ ones*uint64(c)
		if zeros := (word - ones) &^ word & signs; zeros != 0 {
			return at + bits.TrailingZeros64(zeros)/8
		}
	}
	for at < len(text) && text[at] != c {
		at++
	}
	return at
}

// bareForm returns the form of a cell without quotes and escapes.
func (d *dialect) bareForm(text []byte) form {
	switch {
	case d.null != "" && string(text) == d.null:
		return absent
	case d.null != "" && d.escapes && len(text) == 0, d.null == "NULL":
		return quoted
	}
	return d.spacing(text)
}

func (d *dialect) spacing(text []byte) form {
	if d.keepSpaces || d.keepControls && len(text) > 0 && text[0] != ' ' && text[len(text)-1] != ' ' {
		return spaced
	}
	return bare
}

// reject makes the first line of the current record a malformed record of one cell. Its other lines are read again.
func (s *recordReader) reject(fault error) {
	r := &s.record
	end, line, _ := s.splitLine(r.raw, true)
	if end < len(r.raw) {
		s.unread, s.failed, s.line = slices.Concat(r.raw[end:], s.unread), s.line, r.line
	}
	r.raw, r.cells, r.fault = line, append(r.cells[:0], cell{line, bare}), fault
}

// readLine reads a line, including its line ending, and adds it to the text of the record.
func (s *recordReader) readLine() (line []byte, _ error) {
	switch {
	case len(s.unread) > 0:
		_, line, _ = s.splitLine(s.unread, true)
		s.unread = s.unread[len(line):]
	case s.lines == nil:
		s.exhausted = true
		return nil, io.EOF
	case s.lines.Scan() && s.lines.Err() == nil:
		line = s.lines.Bytes()
	case errors.Is(s.lines.Err(), bufio.ErrTooLong):
		return nil, fmt.Errorf("line %d is longer than %d MiB", s.line+1, recordMax>>20)
	default:
		return nil, fmt.Errorf("line %d: %w", s.line+1, cmp.Or(s.lines.Err(), io.EOF))
	}
	s.line, s.record.raw = s.line+1, append(s.record.raw, line...)
	return line, nil
}

// splitLine is the bufio.SplitFunc for the line endings of the dialect. It does not fail.
func (s *recordReader) splitLine(data []byte, last bool) (end int, line []byte, _ error) {
	var at int
	if s.crEnds {
		at = bytes.IndexAny(data[s.searched:], "\r\n")
	} else {
		at = bytes.IndexByte(data[s.searched:], '\n')
	}
	switch end = s.searched + at + 1; {
	case len(data) == 0, !last && (at < 0 || end == len(data)): // a line feed may follow a carriage return
		s.searched = max(len(data)-1, 0)
		return 0, nil, nil
	case at < 0:
		end = len(data)
	case data[end-1] == '\r' && end < len(data) && data[end] == '\n':
		end++
	}
	s.searched = 0
	return end, data[:end], nil
}

// contentEnd returns the length of a line without its line ending.
func (s *recordReader) contentEnd(line []byte) int {
	end := len(line)
	for end > 0 && (line[end-1] == '\n' || line[end-1] == '\r' && !s.crIsText || line[end-1] == ' ' && s.gap > 0) {
		end--
	}
	return end
}

// cell appends the cell that begins at s.text[from] to s.buf. It returns where the next cell begins, or -1. A cell may span lines.
func (s *recordReader) cell(from int) (next int, _ form, err error) {
	start := from
	for start < len(s.text) && s.text[start] == ' ' && (s.separator != " " || s.gap > 0) {
		start++
	}
	if s.gap > 0 {
		from = min(start, s.contentEnd(s.text))
	}
	if start < len(s.text) && s.text[start] == s.quote() && !s.noQuotes {
		return s.quotedCell(from, start)
	}
	return s.bareCell(from)
}

func (s *recordReader) bareCell(from int) (next int, _ form, err error) {
	end, next := s.contentEnd(s.text), -1
	at := bytes.Index(s.text[from:end], []byte(s.separator))
	if s.gap > 1 {
		at = bytes.Index(s.text[from:end], []byte("  "))
	}
	if at >= 0 {
		end, next = from+at, from+at+len(s.separator)
	}
	text := s.text[from:end]
	f := s.bareForm(text)
	if f == absent {
		return next, absent, nil
	}
	if s.escapes && bytes.IndexByte(text, '\\') >= 0 {
		next, err = s.escapedCell(from)
		return next, quoted, err
	}
	s.buf = append(s.buf, text...)
	return next, f, nil
}

// escapedCell reads a cell without quotes in which a backslash may escape a separator or a line feed.
func (s *recordReader) escapedCell(from int) (next int, err error) {
	for i, end := from, s.contentEnd(s.text); i < end; i++ {
		switch c := s.text[i]; {
		case s.separatorAt(i):
			return i + len(s.separator), nil
		case c != '\\' || i+1 == len(s.text) || i+1 == end && s.text[end] != '\n':
			s.buf = append(s.buf, c)
		case i+1 < end:
			i += s.unescape(s.text[i+1 : end])
		default:
			s.buf = append(s.buf, '\n')
			if s.text, err = s.readLine(); err != nil && !errors.Is(err, io.EOF) {
				return 0, err
			} else if len(s.buf) > recordMax {
				return 0, fmt.Errorf("line %d: the row is longer than %d MiB", s.record.line, recordMax>>20)
			}
			i, end = -1, s.contentEnd(s.text)
		}
	}
	return -1, nil
}

// unescape appends the character of the escape at the start of text, which follows a backslash. It returns the escape's length.
func (s *recordReader) unescape(text []byte) int {
	c := text[0]
	from, base := 0, 8
	if c == 'x' {
		from, base = 1, 16
	}
	for n := min(len(text), 3); s.byteEscapes && n > from; n-- { // up to three octal or two hexadecimal digits
		if v, err := strconv.ParseUint(string(text[from:n]), base, 16); err == nil {
			s.buf = append(s.buf, byte(v))
			return n
		}
	}
	switch {
	case s.controlEscapes && c == 'f':
		c = '\f'
	case s.controlEscapes && c == 'v':
		c = '\v'
	case c == s.separator[0], strings.IndexByte("0nrtb'\"\\\n", c) >= 0, c == 'Z' && !s.byteEscapes:
		c = syntax.Unescaped(c)
	case s.allEscapes:
		r, _ := utf8.DecodeRune(text)
		s.record.warnWith("the backslash of an unknown escape was dropped", shorten(`\`+string(r)))
	default:
		s.buf = append(s.buf, '\\')
	}
	s.buf = append(s.buf, c)
	return 1
}

// quotedCell reads the cell that begins at s.text[from] and has its opening quote at s.text[quote].
func (s *recordReader) quotedCell(from, quote int) (next int, _ form, err error) {
	line, begin, stray, mark := s.line, len(s.buf), false, s.quote()
	for i := quote + 1; ; i = 0 {
		for text := s.text; i < len(text); i++ {
			switch c := text[i]; {
			case c == '\\' && i+1 < len(text) && (s.escapes || s.escapedQuotes && (text[i+1] == mark || text[i+1] == c)):
				i += s.unescape(text[i+1:])
			case stray && (s.separatorAt(i) || i >= s.contentEnd(text)): // "Hello" she said
				s.buf = s.buf[:begin]
				return s.bareCell(from)
			case c != mark:
				s.buf = append(s.buf, c)
			case i+1 < len(text) && text[i+1] == mark && !(stray && s.cellEnd(i+2) != 0):
				i++
				s.buf = append(s.buf, c)
			case s.cellEnd(i+1) != 0:
				if stray {
					if bytes.Count(s.buf[begin:], []byte{mark})%2 == 1 {
						s.opened = line
					}
					s.record.warnWith("a cell with quotes that are not doubled lost its outer quotes",
						shorten(string(s.buf[begin:])))
				}
				return s.cellEnd(i + 1), quoted, nil
			case s.line > line || bytes.Contains(s.buf[begin:], []byte(s.separator)):
				return 0, 0, fmt.Errorf("line %d: %w, or one in line %d should be doubled", line, errQuote, s.line)
			default: // "a "big" one"
				s.buf, stray = append(s.buf, c), true
			}
		}
		if stray {
			s.buf = s.buf[:begin]
			return s.bareCell(from)
		} else if s.line < s.failed {
			return 0, 0, fmt.Errorf("line %d: %w", line, errQuote)
		}
		if s.text, err = s.readLine(); errors.Is(err, io.EOF) || len(s.buf) > recordMax || len(s.record.cells) == columnsMax {
			return 0, 0, fmt.Errorf("line %d: unterminated quoted cell: %w", line, errQuote)
		} else if err != nil {
			return 0, 0, err
		} else if s.spanMax > 0 && len(s.record.raw) > s.spanMax {
			return 0, 0, fmt.Errorf("line %d: %w %w", line, errQuote, errSpan)
		}
	}
}

// cellEnd checks whether only spaces are between s.text[at] and the end of a cell. It returns where the next cell begins, -1 at the
// end of the line, and 0 if the cell continues.
func (s *recordReader) cellEnd(at int) int {
	for at < len(s.text) && s.text[at] == ' ' && s.separator != " " {
		at++
	}
	switch {
	case at >= s.contentEnd(s.text):
		return -1
	case s.separatorAt(at):
		return at + len(s.separator)
	}
	return 0
}

// separatorAt reports whether a separator begins at s.text[at].
func (s *recordReader) separatorAt(at int) bool {
	return s.text[at] == s.separator[0] && bytes.HasPrefix(s.text[at:], []byte(s.separator))
}
