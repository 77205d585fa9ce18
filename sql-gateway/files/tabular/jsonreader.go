package tabular

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/scree-db/scree/internal/charge"
)

// jsonReader splits a stream into JSON values without validating them. After an error, it is at the end.
type jsonReader struct {
	r            *bufio.Reader
	line, offset int
	buf          []byte
	err          error
	// comment begins the lines between values that onComment receives.
	comment   string
	onComment func(text []byte)
	// held covers the current value, and the kept bytes that the caller holds of earlier ones.
	held charge.Held
	kept int
}

// jsonEnd is the result of peek at the end.
const jsonEnd = -1

var errJSONEnd = errors.New("unexpected end of file")

// newJSONReader returns a reader of the file's text. The caller releases held.
func (l *layout) newJSONReader(text io.Reader) *jsonReader {
	return &jsonReader{
		r: bufio.NewReaderSize(text, 1<<16), line: 1, comment: l.options.Comment, onComment: func([]byte) {}, held: l.file.held(),
	}
}

// cover charges for a value that needs so many bytes, and reports whether it may be read.
func (j *jsonReader) cover(bytes int) bool {
	if bytes += j.kept; bytes > ordinaryRecord {
		j.fail(j.held.Cover(bytes))
	}
	return j.err == nil
}

func (j *jsonReader) fail(err error) { j.err = cmp.Or(j.err, err) }

// ahead returns the next bytes: at least n, except at the end.
func (j *jsonReader) ahead(n int) []byte {
	text, err := j.r.Peek(max(n, j.r.Buffered()))
	if !errors.Is(err, io.EOF) {
		j.fail(err)
	}
	return text
}

// advance consumes the start of a result of ahead.
func (j *jsonReader) advance(text []byte) {
	j.line, j.offset = j.line+bytes.Count(text, []byte("\n")), j.offset+len(text)
	_, err := j.r.Discard(len(text))
	j.fail(err)
}

// peek skips white space, commas, colons and comments, and returns the next byte.
func (j *jsonReader) peek() int {
	for {
		switch text := j.ahead(len(j.comment) + 1); {
		case len(text) == 0 || j.err != nil:
			return jsonEnd
		case strings.IndexByte(jsonSpace+",:", text[0]) >= 0:
			j.advance(text[:1])
		case j.comment != "" && bytes.HasPrefix(text, []byte(j.comment)):
			j.onComment(j.value(true))
		default:
			return int(text[0])
		}
	}
}

// value reads the value at which peek has stopped, or the rest of its line. The result is valid until the next call.
func (j *jsonReader) value(wholeLine bool) []byte {
	var nesting jsonNesting
	complete, ended, items, copies := wholeLine, false, 0, jsonCopies
	for j.buf = j.buf[:0]; !ended && j.err == nil; {
		text, n := j.ahead(1), 0
		if wholeLine {
			line, _, _ := bytes.Cut(text, []byte("\n"))
			n, items = len(line), items+bytes.Count(line, []byte("}"))+bytes.Count(line, []byte("]"))
		}
		for ; n < len(text) && !(complete && strings.IndexByte(jsonSpace+`,:[]{}"`, text[n]) >= 0); n++ {
			if nesting.depth > 0 {
				n = nesting.skip(text, n)
			}
			if text[n] == '\n' && nesting.inString { // only an object on a line of its own shows where the next value begins
				start := string(j.buf) + string(text[:n])
				complete = !strings.Contains(start, "\n") && strings.HasSuffix(strings.TrimRight(start, jsonSpace+","), "}")
				if !complete {
					j.fail(errors.New("invalid JSON: a string is not closed"))
				}
				break
			}
			if complete = nesting.add(text[n]); text[n] == ',' && !nesting.inString {
				items++
			}
		}
		if len(j.buf) > 0 && bytes.IndexByte(text[:n], '\\') >= 0 { // its strings are decoded twice
			copies = jsonCopies + 1
		}
		if !j.cover(copies*(len(j.buf)+n) + jsonItemBytes*items) {
			break
		}
		j.buf, ended = append(j.buf, text[:n]...), n < len(text) || n == 0
		if j.advance(text[:n]); len(j.buf) > recordMax {
			j.fail(fmt.Errorf("the value is larger than %d MiB", recordMax>>20))
		}
	}
	if !complete {
		j.fail(errJSONEnd)
	}
	return bytes.TrimRight(j.buf, jsonSpace)
}

// each calls fn at each element of the next array, or at each key of the next object. fn must read the element or the member.
func (j *jsonReader) each(fn func()) {
	closing := j.peek() + ']' - '['
	j.advance([]byte("["))
	for j.peek() != closing {
		if j.peek() == jsonEnd {
			j.fail(errJSONEnd)
			return
		}
		fn()
	}
	j.advance([]byte("]"))
}

// eachKey calls fn at the value of each member of the next object. fn must read the value.
func (j *jsonReader) eachKey(fn func(key string)) {
	j.each(func() {
		var key string
		if j.fail(json.Unmarshal(j.value(false), &key)); j.peek() != jsonEnd {
			fn(key)
		}
	})
}

// eachPath calls fn at each value, other than an object, in the next object and the objects in it. fn must read the value.
func (j *jsonReader) eachPath(path string, fn func(path string)) {
	const pathMax = 1000
	if j.peek() != '{' || len(path) > pathMax {
		fn(strings.TrimPrefix(path, "."))
		return
	}
	j.eachKey(func(key string) { j.eachPath(path+"."+key, fn) })
}

// skip reads a value, and reports whether it is an array that begins with an object.
func (j *jsonReader) skip() (objects bool) {
	if j.peek() != '[' {
		j.value(false)
		return false
	}
	first := 0
	j.each(func() {
		first = cmp.Or(first, j.peek())
		j.value(false)
	})
	return first == '{'
}

// eachElementAt calls fn at each element of the array with the given path in the next value.
func (j *jsonReader) eachElementAt(path string, fn func()) {
	absent := fmt.Errorf("there is no JSON array at %s", path)
	j.eachPath("", func(own string) {
		switch {
		case own != path || j.peek() != '[':
			j.skip()
		case absent == nil:
			j.fail(fmt.Errorf("there are several JSON arrays at %s", path))
		default:
			absent = nil
			j.each(fn)
		}
	})
	j.fail(absent)
}
