package tabular

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
)

// null is NULL in the format of LOAD DATA.
const null = `\N`

// Write writes the rows in the default format of LOAD DATA: tab-separated values, one row per line, backslash escapes and \N for
// NULL. The values are in the order of t.Columns. read, if not nil, is called with the number of file bytes read since its last
// call.
func (t *Table) Write(ctx context.Context, w io.Writer, read func(n int)) error {
	out := bufio.NewWriterSize(w, 1<<16)
	var line []byte
	for _, p := range t.parts {
		err := t.eachRow(ctx, p, read, func(values [][]byte) error {
			line = line[:0]
			for i, v := range values {
				if i > 0 {
					line = append(line, '\t')
				}
				line = append(line, v...)
			}
			_, err := out.Write(append(line, '\n'))
			return err
		})
		if err != nil {
			return err
		}
	}
	return out.Flush()
}

// eachRow calls fn with the values of each row of a file, in the format of LOAD DATA. The values are valid until fn returns.
func (t *Table) eachRow(ctx context.Context, p part, read func(n int), fn func(values [][]byte) error) error {
	given, values := make([][]byte, len(t.Columns)), make([][]byte, len(t.Columns))
	_, err := p.rows(ctx, read, func(cells [][]byte, at int) error {
		clear(given)
		for i, cell := range cells {
			if column := p.columns[i]; column >= 0 {
				given[column] = cell
			}
		}
		for i, value := range given {
			var ok bool
			if values[i], ok = t.Columns[i].appendValue(values[i][:0], value, p.exact()); !ok {
				return fmt.Errorf("%s: line %d: the file has changed while it was read", p.file.Name, at)
			}
		}
		return fn(values)
	})
	return err
}

// appendValue appends a cell as a value of the column's type. If exact is true, text keeps its surrounding spaces and an empty
// string is not NULL.
func (c *Column) appendValue(dst, cell []byte, exact bool) (_ []byte, ok bool) {
	if (exact || c.exact) && c.kind >= nested && cell != nil && string(cell) != nullMark {
		return appendEscaped(dst, cell), true
	}
	cell = trim(cell)
	if len(cell) == 0 || string(cell) == nullMark || c.kind < nested && isMissing(cell) {
		return append(dst, null...), true
	}
	switch c.kind {
	case pointNumber, commaNumber:
		begin := len(dst)
		dst, _, ok = appendNumber(dst, cell, decimalOf(c.kind))
		if at := bytes.IndexByte(dst[begin:], '.'); at >= 0 && c.whole {
			dst = dst[:begin+at]
		}
		return dst, ok
	case dayMonth, monthDay:
		dst, _, ok = appendTemporal(dst, cell, c.kind == dayMonth)
		return dst, ok
	case boolean:
		if cell[0]|0x20 == 't' {
			return append(dst, '1'), isBoolean(cell)
		}
		return append(dst, '0'), isBoolean(cell)
	}
	return appendEscaped(dst, cell), true
}

func appendEscaped(dst, value []byte) []byte {
	for _, c := range value {
		switch c {
		case '\\', '\t':
			dst = append(dst, '\\', c)
		case '\n':
			dst = append(dst, '\\', 'n')
		case 0:
			dst = append(dst, '\\', '0')
		default:
			dst = append(dst, c)
		}
	}
	return dst
}
