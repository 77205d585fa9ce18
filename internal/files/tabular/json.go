package tabular

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"
)

// A JSON file has one object per row. The objects are concatenated, as in JSON Lines, or are the elements of one or more arrays.
// Their keys are the column names. Rows may be arrays instead, if an option says whether the first one is a header.

const (
	jsonSpace = " \t\r\n"
	jsonNull  = "null"
)

// isJSON reports whether a sample begins like JSON and not like a header such as "[id],[name]".
func isJSON(sample []byte) bool {
	sample = bytes.TrimLeft(sample, jsonSpace)
	inside := bytes.TrimLeft(sample, "["+jsonSpace)
	if rest, ok := bytes.CutPrefix(inside, []byte("{")); ok {
		rest = bytes.TrimLeft(rest, jsonSpace)
		return len(rest) > 0 && (rest[0] == '"' || rest[0] == '}')
	}
	if len(inside) == len(sample) || len(inside) == 0 {
		return false
	}
	return inside[0] == '"' || json.Valid(firstLine(sample)) || json.Valid(sample) ||
		bytes.Count(sample[:len(sample)-len(inside)], []byte("[")) > 1
}

func (l *layout) detectJSON(ctx context.Context, sample []byte) error {
	sample = bytes.TrimLeft(sample, jsonSpace)
	inside := bytes.TrimLeft(sample[1:], jsonSpace)
	if sample[0] == '{' || inside[0] == '{' || inside[0] == ']' {
		objects := &jsonObjects{layout: l, index: make(map[string][]int)}
		l.format, l.scan, l.keyed = l.charset.String()+", JSON objects", objects.scan, true
		return nil
	}
	if l.options.Header == AnyHeader && l.options.Target == nil {
		return l.options.ambiguous(l.file.Name+": the rows are not JSON objects but arrays, so the first may be a header or a row",
			"The rows are JSON arrays. What is the first?", "header", Reading{"names of columns", "yes"}, Reading{"a row", "no"})
	}
	l.options, l.format, l.ragged = new(*l.options), l.charset.String()+", JSON arrays", true
	l.options.KeepRows = true
	l.scan = func(ctx context.Context, read func(n int), fn func(*record) error) error {
		return l.scanJSON(ctx, read, inside[0] == '[', func(r *record, value []byte) error {
			if value[0] != '[' {
				return fmt.Errorf("%s is not an array", shorten(string(value)))
			}
			return eachMember(value, func(_, element []byte) error {
				if len(r.cells) == columnsMax {
					return fmt.Errorf("more than %d elements", columnsMax)
				}
				c, err := jsonCell(r, element)
				r.cells = append(r.cells, c)
				return err
			})
		}, fn)
	}
	return l.detectGrid(ctx)
}

// jsonObjects reads objects. It adds new keys to the layout's names.
type jsonObjects struct {
	*layout
	// index maps a key to its indexes in the names. It has several if an object repeats the key.
	index map[string][]int
}

func (j *jsonObjects) scan(ctx context.Context, read func(n int), fn func(*record) error) error {
	var seen []bool
	return j.scanJSON(ctx, read, true, func(r *record, value []byte) error {
		if value[0] != '{' {
			return fmt.Errorf("%s is not an object", shorten(string(value)))
		}
		r.cells, seen = append(r.cells, make([]cell, len(j.names))...), append(seen[:0], make([]bool, len(j.names))...)
		return eachMember(value, func(key, member []byte) (err error) {
			at := -1
			for _, i := range j.index[string(key)] {
				if at < 0 && !seen[i] {
					at = i
				}
			}
			if at < 0 {
				if at = len(j.names); at == columnsMax {
					return fmt.Errorf("more than %d different keys", columnsMax)
				}
				j.index[string(key)], j.names = append(j.index[string(key)], at), append(j.names, string(key))
				r.cells, seen = append(r.cells, cell{}), append(seen, false)
			}
			seen[at] = true
			if r.cells[at], err = jsonCell(r, member); r.cells[at].form == absent {
				r.cells[at].text = member
			}
			return err
		})
	}, fn)
}

// scanJSON calls fill with each value of the file and then fn with the record. If unwrap is true, the elements of a top-level array
// count as values.
func (l *layout) scanJSON(
	ctx context.Context, read func(n int), unwrap bool, fill func(r *record, value []byte) error, fn func(*record) error,
) (err error) {
	text, err := l.charset.text(ctx, l.file, read)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, text.Close()) }()
	values := jsonReader{r: bufio.NewReaderSize(text, 1<<16), unwrap: unwrap, line: 1}
	var r record
	for n := 1; ; n++ {
		value, line, err := values.next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		r = record{cells: r.cells[:0], line: line}
		if err == nil && !utf8.Valid(value) {
			return invalidUTF8(l.position(&r), l.options)
		}
		if err == nil {
			err = l.checkText(&r, value)
		}
		if err == nil {
			err = checkJSON(value)
		}
		if err == nil {
			err = fill(&r, value)
		}
		if err != nil {
			return fmt.Errorf("%s: line %d, object %d: %w", l.file.Name, line, n, err)
		}
		if err := fn(&r); err != nil {
			return err
		}
	}
}

// jsonReader splits a stream into JSON values without validating them.
type jsonReader struct {
	r       *bufio.Reader
	unwrap  bool
	inArray bool
	line    int
	value   []byte
}

var errJSONEnd = errors.New("unexpected end of file")

// next returns the next value, which is valid until the next call, and its first line. At the end it returns io.EOF.
func (j *jsonReader) next() (value []byte, line int, err error) {
	var nesting jsonNesting
	for j.value = j.value[:0]; len(j.value) <= recordMax; {
		c, err := j.r.ReadByte()
		if errors.Is(err, io.EOF) && (j.inArray || len(j.value) > 0) {
			err = errJSONEnd
		}
		if err != nil {
			return nil, j.line, err
		}
		if c == '\n' {
			j.line++
		}
		if len(j.value) == 0 {
			switch line = j.line; {
			case c == ' ' || c == '\t' || c == '\r' || c == '\n' || c == ',':
				continue
			case c == '[' && j.unwrap && !j.inArray, c == ']' && j.inArray:
				j.inArray = !j.inArray
				continue
			case c != '{' && c != '[':
				return nil, line, fmt.Errorf("a row must be an object or an array, but begins with %q", c)
			}
		}
		if j.value = append(j.value, c); nesting.add(c) {
			return j.value, line, nil
		}
	}
	return nil, line, fmt.Errorf("the value is larger than %d MiB", recordMax>>20)
}

// jsonCell converts a valid JSON value to a cell of r.
func jsonCell(r *record, value []byte) (cell, error) {
	switch value[0] {
	case 'n':
		return cell{}, nil
	case 't', 'f':
		return cell{value, truth}, nil
	case '"':
		text, err := unquoteJSON(value)
		if bytes.Contains(text, []byte("\ufffd")) && !bytes.Contains(value, []byte("\ufffd")) &&
			!bytes.Contains(bytes.ToLower(value), []byte(`\ufffd`)) {
			r.warn("half of a surrogate pair became U+FFFD")
		}
		return cell{text, textual}, err
	case '{', '[':
		finite := withoutNonFinite(value)
		if !bytes.Equal(finite, value) {
			r.warn(warnNonFinite)
		}
		var out bytes.Buffer
		err := json.Compact(&out, finite)
		return documentCell(r, out.Bytes()), err
	}
	if nonFiniteLength(value) > 0 {
		return cell{value, notFinite}, nil
	}
	return cell{value, numeric}, nil
}

const warnNonFinite = "NaN or an infinity within a nested value became null"

// documentCell returns the cell of r for valid JSON. It is text if a JSON column would change it.
func documentCell(r *record, value []byte) cell {
	if fitsJSONColumn(value, 0) {
		return cell{value, document}
	}
	r.warn("a nested value has digits, a repeated key or a depth that only a text column keeps")
	return cell{value, verbatim}
}
