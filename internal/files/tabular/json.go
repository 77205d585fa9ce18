package tabular

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// jsonObjects is the state of a JSON file with one object per row. The objects are either concatenated, as in JSON Lines, or in an
// array. Their keys are the column names.
type jsonObjects struct {
	array bool
	index map[string]int // maps a key to its index in layout.names
	seen  []jsonTypes    // indexed like layout.names
}

// jsonTypes is the set of JSON types seen in a column.
type jsonTypes uint8

const (
	seenText jsonTypes = 1 << iota
	seenNested
	seenOther // numbers, true and false
)

// detectObjects returns nil unless the sample begins with an object or an array of objects.
func detectObjects(sample []byte) *jsonObjects {
	sample = bytes.TrimLeft(sample, " \t\r\n")
	inside, array := bytes.CutPrefix(sample, []byte("["))
	inside = bytes.TrimLeft(inside, " \t\r\n")
	if len(inside) < 2 || inside[0] != '{' {
		return nil
	}
	return &jsonObjects{array: array, index: make(map[string]int)}
}

// objectRows implements rows for JSON. It adds new keys to the names. line is the ordinal of the object.
func (l *layout) objectRows(ctx context.Context, read func(n int), fn func(cells [][]byte, line int) error) (err error) {
	text, err := l.text(ctx, l.file, read)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, text.Close()) }()
	d := json.NewDecoder(text)
	if l.array {
		if _, err := d.Token(); err != nil {
			return l.jsonError(1, err)
		}
	}
	var cells [][]byte
	for line := 1; d.More(); line++ {
		if cells, err = l.readObject(d, cells[:0]); err != nil {
			return l.jsonError(line, err)
		}
		if err := fn(cells, line); err != nil {
			return err
		}
	}
	if _, err := d.Token(); err != nil && !errors.Is(err, io.EOF) {
		return l.jsonError(0, err)
	}
	return nil
}

func (l *layout) jsonError(line int, err error) error {
	if errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF) {
		err = errors.New("unexpected end of file")
	}
	return fmt.Errorf("%s: object %d: %w", l.file.Name, line, err)
}

// readObject reads one object into cells, in the order of the names. A missing key is NULL.
func (l *layout) readObject(d *json.Decoder, cells [][]byte) ([][]byte, error) {
	for range l.names {
		cells = append(cells, []byte(nullMark))
	}
	if open, err := d.Token(); err != nil {
		return nil, err
	} else if open != json.Delim('{') {
		return nil, fmt.Errorf("%v is not an object", open)
	}
	for d.More() {
		name, err := d.Token()
		if err != nil {
			return nil, err
		}
		var value json.RawMessage
		if err := d.Decode(&value); err != nil {
			return nil, err
		}
		i, known := l.index[name.(string)]
		if !known {
			i = len(l.names)
			l.index[name.(string)] = i
			l.names, l.seen, cells = append(l.names, name.(string)), append(l.seen, 0), append(cells, nil)
		}
		if cells[i], err = l.jsonCell(i, value); err != nil {
			return nil, err
		}
	}
	_, err := d.Token()
	return cells, err
}

// jsonCell converts a JSON value of column i to a cell and records its type.
func (l *layout) jsonCell(i int, value json.RawMessage) ([]byte, error) {
	switch value[0] {
	case 'n':
		return []byte(nullMark), nil
	case '"':
		var text string
		l.seen[i] |= seenText
		err := json.Unmarshal(value, &text)
		return []byte(text), err
	case '{', '[':
		l.seen[i] |= seenNested
		var out bytes.Buffer
		err := json.Compact(&out, value)
		return out.Bytes(), err
	}
	l.seen[i] |= seenOther
	return value, nil
}

// restrict excludes the kinds that the JSON types rule out: a string is never a number or boolean, and numbers use a decimal point.
func (s jsonTypes) restrict(c *column) {
	c.exclude(commaNumber)
	if s&(seenText|seenNested) != 0 {
		c.exclude(pointNumber)
		c.exclude(boolean)
	}
	c.nested = s == seenNested
}
