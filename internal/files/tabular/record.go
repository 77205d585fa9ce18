package tabular

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// dialect is a CSV dialect: the rules that split a text into records and cells.
type dialect struct {
	separator byte
	// lineEnd is a carriage return in classic Mac OS files and a newline otherwise. Carriage returns and newlines just before it
	// are part of the line ending.
	lineEnd byte
	// escapes is true if a backslash escapes the next character, as in files from MySQL and from programs that write \" within
	// quotes.
	escapes bool
}

// recordMax bounds the size of a record. A larger one is assumed to result from an unterminated quote.
const recordMax = 64 << 20

// recordReader splits a text into records. A quote within a quoted cell is doubled. A quote in the middle of a cell is an ordinary
// character. An unterminated quote is an error.
type recordReader struct {
	dialect
	name string
	r    *bufio.Reader
	line int // number of the line read last
	// buf holds the cells of the record back to back, and ends holds their end offsets.
	buf   []byte
	ends  []int
	cells [][]byte
}

func newRecordReader(name string, r io.Reader, f dialect) *recordReader {
	return &recordReader{dialect: f, name: name, r: bufio.NewReaderSize(r, 1<<16)}
}

// next returns the cells of the next record and the line on which it begins. The cells are valid until the next call. At the end it
// returns io.EOF.
func (s *recordReader) next() (cells [][]byte, line int, err error) {
	s.buf, s.ends, s.cells = s.buf[:0], s.ends[:0], s.cells[:0]
	text, err := s.readLine()
	if err != nil {
		return nil, 0, err
	}
	line = s.line
	for at, more := 0, true; more; {
		if at, more, text, err = s.cell(text, at); err != nil {
			return nil, 0, err
		}
	}
	from := 0
	for _, end := range s.ends {
		s.cells = append(s.cells, s.buf[from:end])
		from = end
	}
	return s.cells, line, nil
}

// readLine reads a line, including its line ending.
func (s *recordReader) readLine() ([]byte, error) {
	text, err := s.r.ReadSlice(s.lineEnd)
	if errors.Is(err, bufio.ErrBufferFull) {
		long := bytes.Clone(text)
		for errors.Is(err, bufio.ErrBufferFull) && len(long) <= recordMax {
			text, err = s.r.ReadSlice(s.lineEnd)
			long = append(long, text...)
		}
		text = long
	}
	if err != nil && (!errors.Is(err, io.EOF) || len(text) == 0) {
		if errors.Is(err, io.EOF) {
			return nil, io.EOF
		}
		return nil, fmt.Errorf("%s: line %d: %w", s.name, s.line+1, err)
	}
	s.line++
	return text, nil
}

// cell reads the cell that begins at text[from]. more reports whether another cell follows, which begins at rest[next]. A quoted
// cell may span lines; rest is the last line read.
func (s *recordReader) cell(text []byte, from int) (next int, more bool, rest []byte, err error) {
	start := from
	for start < len(text) && text[start] == ' ' {
		start++
	}
	if start < len(text) && text[start] == '"' {
		return s.quoted(text, start+1)
	}
	end := len(bytes.TrimRight(text, "\r\n"))
	n := end
	if s.escapes {
		n = s.unescapedEnd(text, from, end)
	} else if at := bytes.IndexByte(text[from:end], s.separator); at >= 0 {
		n = from + at
	}
	if s.escapes {
		s.unescape(text[from:n])
	} else {
		s.buf = append(s.buf, text[from:n]...)
	}
	s.ends = append(s.ends, len(s.buf))
	return n + 1, n < end, text, nil
}

func (s *recordReader) unescapedEnd(text []byte, from, end int) int {
	for i := from; i < end; i++ {
		switch text[i] {
		case '\\':
			i++
		case s.separator:
			return i
		}
	}
	return end
}

// quoted reads a quoted cell, starting after its opening quote.
func (s *recordReader) quoted(text []byte, from int) (next int, more bool, rest []byte, err error) {
	begin := s.line
	for {
		for i := from; i < len(text); i++ {
			switch c := text[i]; {
			case c == '\\' && s.escapes && i+1 < len(text):
				i++
				s.buf = append(s.buf, syntax.Unescaped(text[i]))
			case c != '"':
				s.buf = append(s.buf, c)
			case i+1 < len(text) && text[i+1] == '"':
				i++
				s.buf = append(s.buf, c)
			default:
				end := i + 1
				for end < len(text) && text[end] == ' ' && s.separator != ' ' {
					end++
				}
				if end == len(text) || text[end] == s.separator || text[end] == '\n' || text[end] == '\r' {
					s.ends = append(s.ends, len(s.buf))
					return end + 1, end < len(text) && text[end] == s.separator, text, nil
				}
				s.buf = append(s.buf, c)
			}
		}
		if text, err = s.readLine(); errors.Is(err, io.EOF) || len(s.buf) > recordMax {
			return 0, false, nil, fmt.Errorf("%s: line %d: unterminated quoted cell", s.name, begin)
		} else if err != nil {
			return 0, false, nil, err
		}
		from = 0
	}
}

// nullMark is the internal representation of a NULL cell, such as \N in MySQL's files.
const nullMark = "\x00N"

func (s *recordReader) unescape(cell []byte) {
	if string(cell) == `\N` {
		s.buf = append(s.buf, nullMark...)
		return
	}
	for i := 0; i < len(cell); i++ {
		if cell[i] == '\\' && i+1 < len(cell) {
			i++
			s.buf = append(s.buf, syntax.Unescaped(cell[i]))
			continue
		}
		s.buf = append(s.buf, cell[i])
	}
}
