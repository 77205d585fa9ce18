package tabular

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// objects is a file of JSON objects, one a row: one behind the other, as in JSON lines, or in an array. Their keys are the names of the columns.
type objects struct {
	array bool
	index map[string]int // into the layout's names
	seen  []seenAs       // by the same
}

// seenAs are the types of JSON that a column's values had.
type seenAs uint8

const (
	seenText seenAs = 1 << iota
	seenNested
	seenOther // numbers, true and false
)

// detectObjects returns nil if a text begins neither with an object nor with an array of them.
func detectObjects(sample []byte) *objects {
	sample = bytes.TrimLeft(sample, " \t\r\n")
	inside, array := bytes.CutPrefix(sample, []byte("["))
	inside = bytes.TrimLeft(inside, " \t\r\n")
	if len(inside) < 2 || inside[0] != '{' {
		return nil
	}
	return &objects{array: array, index: make(map[string]int)}
}

// objectRows is rows for objects. It adds the names that it meets; line is the number of the object.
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
		if cells, err = l.object(d, cells[:0]); err != nil {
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
		err = errors.New("the file ends within it")
	}
	return fmt.Errorf("%s: object %d: %w", l.file.Name, line, err)
}

// object reads one into cells in the order of the names. What it lacks is NULL.
func (l *layout) object(d *json.Decoder, cells [][]byte) ([][]byte, error) {
	for range l.names {
		cells = append(cells, []byte(nullMark))
	}
	if open, err := d.Token(); err != nil {
		return nil, err
	} else if open != json.Delim('{') {
		return nil, fmt.Errorf("%v is no object", open)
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
		if cells[i], err = l.value(i, value); err != nil {
			return nil, err
		}
	}
	_, err := d.Token()
	return cells, err
}

// value gives the cell for a value of the i-th name.
func (l *layout) value(i int, value json.RawMessage) ([]byte, error) {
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

// restrict leaves a column those kinds that the types of JSON allow: a text is no number, and a number has a point.
func (s seenAs) restrict(c *column) {
	c.exclude(commaNumber)
	if s&(seenText|seenNested) != 0 {
		c.exclude(pointNumber)
		c.exclude(boolean)
	}
	c.nested = s == seenNested
}
