package tabular

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"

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

// recordReader splits a text into records. A quote within a quoted cell is doubled. A quote in the middle of a cell is an ordinary
// character.
type recordReader struct {
	dialect
	r    *bufio.Reader
	line int    // number of the line read last
	text []byte // that line
	// buf holds the cells of the record back to back, and ends holds their end offsets.
	buf    []byte
	ends   []int
	long   []byte // holds a line that is not contiguous in r's buffer
	record record
}

func newRecordReader(r io.Reader, d dialect) *recordReader {
	return &recordReader{dialect: d, r: bufio.NewReaderSize(r, 1<<16)}
}

// scanDelimited implements layout.scan for delimited text.
func (l *layout) scanDelimited(ctx context.Context, read func(n int), fn func(*record) error) (err error) {
	text, err := l.charset.text(ctx, l.file, read)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, text.Close()) }()
	for r := newRecordReader(text, l.dialect); ; {
		record, err := r.next()
		possible, likely := false, false
		if err == nil && r.line > record.line && l.options.Dialect == "" {
			possible, likely = r.mergesRows()
		}
		if possible {
			record.warn("a quoted cell spans lines that would be complete rows without its quotes")
		}
		if likely {
			err = fmt.Errorf("lines %d to %d are one row only if the quote is meant to span them; otherwise %w",
				record.line, r.line, errQuote)
			return fmt.Errorf("%s: %w; %s reads them as one row", l.file.Name, err, l.options.spell("dialect", string(CSV)))
		}
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.Is(err, errQuote) && l.dialect.separator == '\t':
			return fmt.Errorf("%s: %w; %s reads quotes as ordinary characters",
				l.file.Name, err, l.options.spell("dialect", string(l.dialect.withoutQuotes())))
		case err != nil:
			return fmt.Errorf("%s: %w", l.file.Name, err)
		}
		if err := l.checkText(record, r.buf); err != nil {
			return err
		}
		if err := fn(record); err != nil {
			return err
		}
	}
}

// mergesRows reports whether each line of the last record would be a complete row without quotes. That happens when two cells have
// a single quote each, such as a ditto mark or the sign for inches. It is not likely in a narrow table or in prose.
func (s *recordReader) mergesRows() (possible, likely bool) {
	cells, sep := s.record.cells, []byte{s.separator}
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
			likely = likely || len(cells) >= 3 && bytes.Count(c.text, []byte{s.separator, ' '}) < bytes.Count(c.text, sep)/2
		}
	}
	return possible, likely
}

// next returns the next record, which is valid until the next call. At the end it returns io.EOF.
func (s *recordReader) next() (_ *record, err error) {
	s.buf, s.ends = s.buf[:0], s.ends[:0]
	if s.text, err = s.readLine(); err != nil {
		return nil, err
	}
	if s.byteEscapes && string(s.text[:s.contentEnd(s.text)]) == `\.` {
		return nil, fmt.Errorf(`line %d is the end marker \. of a script: remove it and the lines after it`, s.line)
	}
	s.record = record{cells: s.record.cells[:0], line: s.line}
	for at := 0; at >= 0; {
		var f form
		if at, f, err = s.cell(at); err != nil {
			return nil, err
		}
		if len(s.ends) == columnsMax {
			return nil, fmt.Errorf("line %d has more than %d cells", s.record.line, columnsMax)
		}
		s.ends, s.record.cells = append(s.ends, len(s.buf)), append(s.record.cells, cell{form: f})
	}
	from := 0
	for i, end := range s.ends {
		s.record.cells[i].text, from = s.buf[from:end], end
	}
	c := &s.record.cells[0]
	if len(s.ends) == 1 && len(c.text) == 0 && c.form == quoted && s.contentEnd(s.text) == 0 && s.null != "NULL" {
		c.form = bare // an empty line
	}
	return &s.record, nil
}

// readLine reads a line, including its line ending.
func (s *recordReader) readLine() ([]byte, error) {
	s.long = s.long[:0]
	for {
		text, err := s.readSlice()
		if full := errors.Is(err, bufio.ErrBufferFull); full || len(s.long) > 0 {
			if s.long = append(s.long, text...); len(s.long) > recordMax {
				return nil, fmt.Errorf("line %d is longer than %d MiB", s.line+1, recordMax>>20)
			}
			if text = s.long; full {
				continue
			}
		}
		if errors.Is(err, io.EOF) && len(text) == 0 {
			return nil, io.EOF
		} else if err != nil && !errors.Is(err, io.EOF) {
			return nil, fmt.Errorf("line %d: %w", s.line+1, err)
		}
		s.line++
		return text, nil
	}
}

// readSlice is bufio.Reader.ReadSlice for the line endings of the dialect.
func (s *recordReader) readSlice() ([]byte, error) {
	if !s.crEnds {
		return s.r.ReadSlice('\n')
	}
	text, err := s.r.Peek(max(s.r.Buffered(), 2))
	if err != nil && (!errors.Is(err, io.EOF) || len(text) == 0) {
		return nil, err
	}
	end := bytes.IndexAny(text, "\r\n") + 1
	switch {
	case end == 0:
		end, err = len(text), bufio.ErrBufferFull
	case text[end-1] == '\r' && end == len(text) && err == nil: // a line feed may follow
		end, err = end-1, bufio.ErrBufferFull
	case text[end-1] == '\r' && end < len(text) && text[end] == '\n':
		end++
	}
	if _, err := s.r.Discard(end); err != nil {
		return nil, err
	}
	return text[:end], err
}

// contentEnd returns the length of a line without its line ending.
func (s *recordReader) contentEnd(line []byte) int {
	end := len(line)
	for end > 0 && (line[end-1] == '\n' || line[end-1] == '\r' && !s.crIsText) {
		end--
	}
	return end
}

// cell appends the cell that begins at s.text[from] to s.buf. It returns where the next cell begins, or -1. A cell may span lines.
func (s *recordReader) cell(from int) (next int, _ form, err error) {
	start := from
	for start < len(s.text) && s.text[start] == ' ' && s.separator != ' ' {
		start++
	}
	if start < len(s.text) && s.text[start] == '"' && !s.noQuotes {
		return s.quotedCell(from, start)
	}
	return s.bareCell(from)
}

func (s *recordReader) bareCell(from int) (next int, _ form, err error) {
	end := s.contentEnd(s.text)
	if at := bytes.IndexByte(s.text[from:end], s.separator); at >= 0 {
		end, next = from+at, from+at+1
	} else {
		next = -1
	}
	text, f := s.text[from:end], bare
	switch {
	case s.null != "" && string(text) == s.null:
		return next, absent, nil
	case s.null != "" && s.escapes && len(text) == 0, s.null == "NULL":
		f = quoted
	case s.keepSpaces, s.keepControls && len(text) > 0 && text[0] != ' ' && text[len(text)-1] != ' ':
		f = spaced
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
		case c == s.separator:
			return i + 1, nil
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
	if s.byteEscapes {
		if value, n := byteEscape(text); n > 0 {
			s.buf = append(s.buf, value)
			return n
		}
	}
	switch {
	case s.controlEscapes && c == 'f':
		c = '\f'
	case s.controlEscapes && c == 'v':
		c = '\v'
	case c == s.separator, strings.IndexByte("0nrtb'\"\\\n", c) >= 0, c == 'Z' && !s.byteEscapes:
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

// byteEscape parses up to three octal digits, or x and up to two hexadecimal digits. n is 0 if text begins with neither.
func byteEscape(text []byte) (value byte, n int) {
	from, base := 0, 8
	if text[0] == 'x' {
		from, base = 1, 16
	}
	for n = min(len(text), 3); n > from; n-- {
		if v, err := strconv.ParseUint(string(text[from:n]), base, 16); err == nil {
			return byte(v), n
		}
	}
	return 0, 0
}

// quotedCell reads the cell that begins at s.text[from] and has its opening quote at s.text[quote].
func (s *recordReader) quotedCell(from, quote int) (next int, _ form, err error) {
	line, begin, stray := s.line, len(s.buf), false
	for i := quote + 1; ; i = 0 {
		for text := s.text; i < len(text); i++ {
			switch c := text[i]; {
			case c == '\\' && i+1 < len(text) && (s.escapes || s.escapedQuotes && (text[i+1] == '"' || text[i+1] == c)):
				i += s.unescape(text[i+1:])
			case stray && (c == s.separator || i >= s.contentEnd(text)): // "Hello" she said
				s.buf = s.buf[:begin]
				return s.bareCell(from)
			case c != '"':
				s.buf = append(s.buf, c)
			case i+1 < len(text) && text[i+1] == '"' && !(stray && s.cellEnd(i+2) != 0):
				i++
				s.buf = append(s.buf, c)
			case s.cellEnd(i+1) != 0:
				if stray {
					s.record.warnWith("a cell with quotes that are not doubled lost its outer quotes",
						shorten(string(s.buf[begin:])))
				}
				return s.cellEnd(i + 1), quoted, nil
			case s.line > line || bytes.IndexByte(s.buf[begin:], s.separator) >= 0:
				return 0, 0, fmt.Errorf("line %d: %w, or one in line %d should be doubled", line, errQuote, s.line)
			default: // "a "big" one"
				s.buf, stray = append(s.buf, c), true
			}
		}
		if stray {
			s.buf = s.buf[:begin]
			return s.bareCell(from)
		}
		if s.text, err = s.readLine(); errors.Is(err, io.EOF) || len(s.buf) > recordMax {
			return 0, 0, fmt.Errorf("line %d: unterminated quoted cell: %w", line, errQuote)
		} else if err != nil {
			return 0, 0, err
		}
	}
}

// cellEnd checks whether only spaces are between s.text[at] and the end of a cell. It returns where the next cell begins, -1 at the
// end of the line, and 0 if the cell continues.
func (s *recordReader) cellEnd(at int) int {
	for at < len(s.text) && s.text[at] == ' ' && s.separator != ' ' {
		at++
	}
	switch {
	case at >= s.contentEnd(s.text):
		return -1
	case s.text[at] == s.separator:
		return at + 1
	}
	return 0
}
