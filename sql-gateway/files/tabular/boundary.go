package tabular

import (
	"bytes"
	"errors"
	"io"
)

// Boundary returns the start of a record at or after an offset of the file, and within so many bytes. It reads nothing before the
// offset, and does not guess: it returns false if the bytes do not prove a start, or if the file cannot be divided.
func (t *Text) Boundary(file io.ReaderAt, offset, within int64) (at int64, ok bool, _ error) {
	const firstWindow = 64 << 10
	l := t.layout
	if !t.divisible || offset < t.bodyAt+int64(len(l.charset.bom)) {
		return 0, false, nil
	}
	var window []byte
	for _, size := range []int64{firstWindow, int64(l.dialect.spanMax) + 2*firstWindow} {
		if size = min(size, within); size <= int64(len(window)) {
			break
		}
		more := make([]byte, size-int64(len(window)))
		n, err := file.ReadAt(more, offset+int64(len(window)))
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, false, err
		}
		if window = append(window, more[:n]...); l.json {
			n, ok = jsonBoundary(window)
		} else {
			n, ok = l.dialect.boundary(window)
		}
		if ok {
			return offset + int64(n), true, nil
		}
	}
	return 0, false, nil
}

// jsonBoundary finds an object on a new line right after another. Within a value, a comma would have to separate them.
func jsonBoundary(text []byte) (int, bool) {
	for at := 0; ; {
		n := bytes.Index(text[at:], []byte("\n{"))
		if n < 0 {
			return 0, false
		}
		if at += n + 1; bytes.HasSuffix(bytes.TrimRight(text[:at], jsonSpace), []byte("}")) {
			return at, true
		}
	}
}

// boundary finds the start of a record in a text that begins and ends anywhere.
//
// A line either begins a record or continues a quoted cell. It follows both readings of the first line, until they reach the same
// start, or until one is malformed. In a valid file, that is the wrong one. In another, the reader of the text before the boundary
// fails, because it does not end there. Text without quotes ends the second reading after spanMax bytes.
func (d *dialect) boundary(text []byte) (int, bool) {
	start := 0
	for { // a backslash may escape a line feed
		n := bytes.IndexByte(text[start:], '\n')
		if n < 0 {
			return 0, false
		}
		if start += n + 1; !d.escapes || start > 1 && text[start-2] != '\\' {
			break
		}
	}
	if d.noQuotes {
		return start, true
	}
	text = text[:bytes.LastIndexByte(text, '\n')+1]
	outside, inside := d.inMemory(text[start:], 0), d.inMemory(append([]byte{d.quote(), '\n'}, text[start:]...), 0)
	inside.comment = ""
	first := -1 // of the second reading
	for {
		s := inside
		if first >= 0 && len(outside.unread) > len(inside.unread) {
			s = outside
		}
		r, err := s.next()
		if err != nil || s.exhausted {
			return 0, false
		}
		if _, marked := cutCommentMark(r.raw); r.fault != nil && !marked { // a comment may have any quotes
			if s == inside {
				return start, true
			}
			return first, true
		}
		if first < 0 {
			first, inside.comment = len(text)-len(inside.unread), d.comment
		}
		if len(outside.unread) == len(inside.unread) {
			return len(text) - len(s.unread), true
		}
	}
}
