package tabular

import (
	"context"
	"errors"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// errEnough stops the iteration once enough rows have been read.
var errEnough = errors.New("enough rows")

// Head returns the first rows, at most the given number, as they will be loaded. A nil value is NULL.
func (t *Table) Head(ctx context.Context, most int) (rows [][]*string, err error) {
	for _, p := range t.parts {
		err := t.eachRow(ctx, p, nil, func(values [][]byte) error {
			rows = append(rows, t.unescapeRow(values))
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

// unescapeRow removes the LOAD DATA escapes from the values of a row.
func (t *Table) unescapeRow(values [][]byte) []*string {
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
