package tabular

import (
	"context"
	"errors"
	"slices"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// errEnough ends reading when nothing more is wanted.
var errEnough = errors.New("enough rows")

// Head gives the first rows as the table will have them; nil is NULL.
func (t *Table) Head(ctx context.Context, most int) (rows [][]*string, err error) {
	for _, p := range t.parts {
		err := t.eachRow(ctx, p, nil, func(values [][]byte) error {
			rows = append(rows, t.shown(values))
			if len(rows) == most {
				return errEnough
			}
			return nil
		})
		if errors.Is(err, errEnough) {
			return rows, nil
		} else if err != nil {
			return nil, err
		}
	}
	return rows, nil
}

// shown are values of a row without the escapes of LOAD DATA.
func (t *Table) shown(values [][]byte) []*string {
	row := make([]*string, len(values))
	for i, v := range values {
		if string(v) == null {
			continue
		}
		text := make([]byte, 0, len(v))
		for at := 0; at < len(v); at++ {
			c := v[at]
			if c == '\\' {
				at++
				c = syntax.Unescaped(v[at])
			}
			text = append(text, c)
		}
		shown := string(text)
		row[i] = &shown
	}
	return row
}

// With is the same rows with other columns: names and types are taken over, and a column of texts gets them as they are in the files. The server
// judges whether values fit.
func (t *Table) With(columns []Column) *Table {
	changed := *t
	changed.Columns = slices.Clone(t.Columns)
	for i, c := range columns {
		own := &changed.Columns[i]
		if own.Type != c.Type && isTextType(c.Type) && own.kind != nested {
			own.kind = text
		}
		own.Name, own.Type, own.Unit, own.Key = c.Name, c.Type, c.Unit, c.Key
	}
	return &changed
}
