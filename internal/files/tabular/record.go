package tabular

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// form is how the text of a file is cut into records and cells.
type form struct {
	separator byte
	// lineEnd is a carriage return in files of old Macs, else a newline. One of either kind before it belongs to it.
	lineEnd byte
	// escapes: a backslash takes the meaning of the character behind it, as in files of MySQL and in those of programs that write \" in quotes.
	escapes bool
}

// recordMax bounds a record. What is larger is the rest of a file behind a quote that nobody closed.
const recordMax = 64 << 20

// records cuts a text into records. Quotes are doubled within quotes; one in the middle of a cell is a character like others, and one that
// never ends is an error.
type records struct {
	form
	name string
	r    *bufio.Reader
	line int // that was read last
	// buf has the cells of the record one behind the other, ends where each ends.
	buf   []byte
	ends  []int
	cells [][]byte
}

func newRecords(name string, r io.Reader, f form) *records {
	return &records{form: f, name: name, r: bufio.NewReaderSize(r, 1<<16)}
}

// next returns the cells of the next record and the line where it begins. They are good until the next call. At the end the error is io.EOF.
func (s *records) next() (cells [][]byte, line int, err error) {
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

// readLine reads a line with its end.
func (s *records) readLine() ([]byte, error) {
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

// cell reads the cell of text that begins at from. more reports whether another one follows, which begins at next. A cell in quotes may go on
// in further lines: text is then the last of them.
func (s *records) cell(text []byte, from int) (next int, more bool, rest []byte, err error) {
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

func (s *records) unescapedEnd(text []byte, from, end int) int {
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

// quoted reads on behind the quote at the front of a cell.
func (s *records) quoted(text []byte, from int) (next int, more bool, rest []byte, err error) {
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
			return 0, false, nil, fmt.Errorf("%s: line %d: a quote is opened that is never closed", s.name, begin)
		} else if err != nil {
			return 0, false, nil, err
		}
		from = 0
	}
}

// nullMark is what stands for \N, which is NULL in MySQL's files.
const nullMark = "\x00N"

func (s *records) unescape(cell []byte) {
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
