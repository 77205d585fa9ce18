package contexts

import (
	"database/sql"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/tests/lib/sqlgen"
)

// result is the outcome of a query, of a change, or of both.
type result struct {
	columns  []column
	rows     [][]sql.NullString
	affected int64
	err      error
}

// column is the type of a result's column.
type column struct {
	typeName string
	scale    int
}

// maxScale is the greatest scale that a type can declare. A floating-point type without one reports more.
const maxScale = 30

// textDigits is less than the digits that a DOUBLE keeps when it is converted to text of 22 characters, as in MySQL.
const textDigits = 13

func (c column) binary() bool {
	return strings.HasSuffix(c.typeName, "BINARY") || strings.HasSuffix(c.typeName, "BLOB") || c.typeName == "BIT" ||
		c.typeName == "VECTOR" || c.typeName == "GEOMETRY"
}

// canonical removes the differences between the protocols' notations of a value: of floating-point numbers, and of leading zeros.
func (c column) canonical(field string) string {
	switch {
	case c.typeName == "DOUBLE" || c.typeName == "FLOAT":
		bits := map[string]int{"DOUBLE": 64, "FLOAT": 32}[c.typeName]
		f, err := strconv.ParseFloat(field, bits)
		if errors.Is(err, strconv.ErrRange) && bits == 64 { // in 22 characters, the least DOUBLE is rounded out of the range
			f, err = math.Copysign(math.MaxFloat64, f), nil
		}
		if err == nil && c.scale <= maxScale {
			return strconv.FormatFloat(f+0, 'f', c.scale, bits)
		} else if err == nil {
			return strconv.FormatFloat(f+0, 'g', textDigits, bits) // adding zero turns -0 into 0
		}
	case c.typeName == "BIT":
		return strings.TrimLeft(field, "\x00")
	case strings.HasSuffix(c.typeName, "INT") || c.typeName == "YEAR" || c.typeName == "DECIMAL":
		for len(field) > 1 && field[0] == '0' && field[1] != '.' {
			field = field[1:]
		}
	}
	return field
}

// lines returns the rows in a form that can be compared, sorted unless their order counts.
func (r result) lines(s sqlgen.Statement, columns []column, ordered bool) []string {
	lines := make([]string, len(r.rows))
	var line []byte
	for i, row := range r.rows {
		line = line[:0]
		for j, field := range row {
			if !field.Valid {
				line = append(line, `\N`...)
			} else if j < len(columns) {
				field.String = columns[j].canonical(field.String)
				line = append(line, s.Normalize(j, field)...)
			}
			line = append(line, '|')
		}
		lines[i] = string(line)
	}
	if !ordered {
		slices.Sort(lines)
	}
	return lines
}

// diff describes the first difference from the result of the plain statement. It returns "" if there is none.
func (r result) diff(want result, s sqlgen.Statement, ordered bool) string {
	if r.err != nil {
		return r.err.Error()
	}
	if r.affected != want.affected {
		return fmt.Sprintf("changed %d rows, want %d", r.affected, want.affected)
	}
	got, wanted := r.lines(s, want.columns, ordered), want.lines(s, want.columns, ordered)
	at := func(lines []string, i int) string {
		if i < len(lines) {
			return fmt.Sprintf("%.400q", lines[i])
		}
		return "no row"
	}
	for i := range max(len(got), len(wanted)) {
		if i >= len(got) || i >= len(wanted) || got[i] != wanted[i] {
			return fmt.Sprintf("got %d rows, want %d; at %d got %s, want %s", len(got), len(wanted), i, at(got, i), at(wanted, i))
		}
	}
	return ""
}
