package tabular

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// null is NULL in the format of LOAD DATA.
const null = `\N`

// Write writes the rows in the default format of LOAD DATA: tab-separated values, one row per line, backslash escapes and \N for
// NULL. The values are in the order of t.Columns. read, if not nil, is called with the number of file bytes read since its last
// call.
func (t *Table) Write(ctx context.Context, w io.Writer, read func(n int)) error {
	for i := range t.Columns {
		if err := t.Columns[i].checkFinite(); err != nil {
			return err
		}
	}
	out := bufio.NewWriterSize(w, 1<<16)
	var line []byte
	first := true
	err := t.eachRow(ctx, read, func(values [][]byte) error {
		line = line[:0]
		for _, v := range values {
			line = append(append(line, v...), '\t')
		}
		if first && hasByteOrderMark(line) { // which LOAD DATA would interpret
			line = slices.Insert(line, 0, '\\')
		}
		first = false
		_, err := out.Write(append(line[:max(len(line)-1, 0)], '\n'))
		return err
	})
	if err != nil {
		return err
	}
	return out.Flush()
}

// checkFinite returns an error if an infinity would become NULL, unless the user has chosen the type of this column.
func (out *Column) checkFinite() error {
	first, o, remedy := out.values.cells.with(infinite), out.options, "a text column keeps it"
	if first.n == 0 || out.notation == text || out.chosen != "" {
		return nil
	} else if o.Target == nil {
		remedy += ", and " + o.spell("type", out.Name+"="+out.Type) + " stores NULL"
	}
	return out.values.errorAt(first, "%s: %w; %s", first.example(), errInfinite, remedy)
}

// Head returns the first rows, at most the given number, as they will be loaded. A nil value is NULL.
func (t *Table) Head(ctx context.Context, most int) (rows [][]*string, err error) {
	err = t.eachRow(ctx, nil, func(values [][]byte) error {
		row := make([]*string, len(values))
		for i, v := range values {
			if string(v) != null {
				row[i] = new(string(syntax.AppendValue(nil, v, 0, 0))) // a zero byte is escaped, so it can stand for the quote
			}
		}
		if rows = append(rows, row); len(rows) == most {
			return errEnough
		}
		return nil
	})
	return rows, unlessEnough(err)
}

// eachRow calls fn with the values of each row, in the format of LOAD DATA. The values are valid until fn returns.
func (t *Table) eachRow(ctx context.Context, read func(n int), fn func(values [][]byte) error) error {
	values := make([][]byte, len(t.Columns))
	for _, l := range t.parts {
		err := l.scanBody(ctx, read, func(r *record) error {
			if r.omitted != "" || !l.isRow(r) {
				return nil
			}
			if err := t.convertRow(values, l, r); err != nil {
				return fmt.Errorf("%s: %s: %w", l.file.Name, l.position(r), err)
			}
			return fn(values)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (t *Table) convertRow(values [][]byte, l *layout, r *record) error {
	for i := range values {
		values[i] = append(values[i][:0], null...)
	}
	for i, v := range r.cells[:min(len(r.cells), len(l.columns))] {
		if at := l.columns[i].index; at >= 0 {
			var err error
			if values[at], err = t.Columns[at].appendCell(values[at][:0], l, i, v); err != nil {
				return err
			}
		}
	}
	return nil
}

// appendCell appends cell i of a record of l as a value of the column.
func (out *Column) appendCell(dst []byte, l *layout, i int, v cell) (_ []byte, err error) {
	c := &out.conversion
	switch {
	case c.sql.members != nil && c.isIndex(v):
		return dst, fmt.Errorf("%s is not a member of column %s", v.text, out.Name)
	case c.notation == nested && v.form == textual && l.json: // the strings of a JSON file stay strings
		v = cell{value.AppendJSONQuoted(nil, v.text), document}
	case c.sql.name == "TIME":
		v = l.asTime(i, v)
	}
	var ok bool
	if c.sql.shape != nil {
		dst, ok = c.appendShape(dst, l, i, v)
	} else {
		dst, ok = c.appendValue(dst, v)
	}
	if !ok {
		return dst, errChanged
	}
	return dst, nil
}

func hasByteOrderMark(line []byte) bool {
	start := string(line[:min(len(line), 3)])
	return start == "\xef\xbb\xbf" || strings.HasPrefix(start, "\xff\xfe") || strings.HasPrefix(start, "\xfe\xff")
}
