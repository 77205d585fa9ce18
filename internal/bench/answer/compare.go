package answer

import (
	"cmp"
	"database/sql"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/shopspring/decimal"
)

// Relative errors of floating-point numbers. MySQL's protocol has six digits of a FLOAT.
const (
	doubleError = 1e-9
	floatError  = 1e-5
)

// Options say how to compare.
type Options struct {
	Ordered   bool    // the order of the rows counts
	Tolerance float64 // a further relative error, which also applies to exact numbers
}

// Compare describes the first difference between two results, or returns "". rounded reports that some numbers are only close.
func Compare(a, b *Result, o Options) (difference string, rounded bool) {
	if len(a.Columns) != len(b.Columns) {
		return fmt.Sprintf("%d and %d columns", len(a.Columns), len(b.Columns)), false
	}
	if len(a.Rows) != len(b.Rows) {
		return fmt.Sprintf("%d and %d rows", len(a.Rows), len(b.Rows)), false
	}
	rules := make([]rule, len(a.Columns))
	for c := range rules {
		rules[c] = newRule(a.Columns[c].Kind, b.Columns[c].Kind, o.Tolerance)
	}
	left, right := prepare(a, rules, o.Ordered), prepare(b, rules, o.Ordered)
	for i, x := range left {
		y := right[i]
		for c, r := range rules {
			if x.canonical[c] == y.canonical[c] {
				continue
			}
			if rounded = r.close(x.row[c], y.row[c]); !rounded {
				return fmt.Sprintf("row %d, column %s: %.200s and %.200s",
					x.position+1, a.Columns[c].Name, quote(x.row[c]), quote(y.row[c])), false
			}
		}
	}
	return "", rounded
}

// rule compares the values of one column, which has a kind in each result.
type rule struct {
	a, b      Kind
	tolerance float64 // relative; 0 if values must be equal
}

func newRule(a, b Kind, tolerance float64) rule {
	if min(a, b) < Exact {
		return rule{a, b, 0}
	}
	return rule{a, b, tolerance + map[Kind]float64{Double: doubleError, Float: floatError}[max(a, b)]}
}

// canonical returns the same text for all spellings of a value.
func (r rule) canonical(text string) string {
	switch {
	case min(r.a, r.b) >= Exact:
		return canonicalNumber(text)
	case r.a == Time && r.b == Time:
		if strings.Contains(text, ".") {
			text = strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
		}
		return strings.TrimSuffix(text, " 00:00:00")
	case r.a == JSON && r.b == JSON:
		var document any
		decoder := json.NewDecoder(strings.NewReader(text))
		if decoder.UseNumber(); decoder.Decode(&document) == nil {
			if sorted, err := json.Marshal(document); err == nil {
				return string(sorted)
			}
		}
	}
	return text
}

func canonicalNumber(text string) string {
	if d, err := decimal.NewFromString(text); err == nil {
		return d.String()
	}
	return text
}

// close reports whether two numbers differ only by rounding. MySQL rounds a quotient to a decimal where DuckDB returns a double, so
// such a pair may also differ by half of the decimal's last digit.
func (r rule) close(a, b sql.NullString) bool {
	if r.tolerance == 0 || !a.Valid || !b.Valid {
		return false
	}
	x, y := number(a.String), number(b.String)
	allowed := r.tolerance * min(math.Abs(x), math.Abs(y))
	switch _, fraction, ok := strings.Cut(a.String, "."); {
	case r.a != Exact || r.b == Exact:
	case ok:
		allowed += math.Pow10(-len(fraction)) / 2
	case r.tolerance == doubleError && math.Abs(x) < 1<<53: // a double holds such an integer exactly
		allowed = min(allowed, 0.5)
	}
	return math.Abs(x-y) <= allowed
}

// number returns NaN, which is close to nothing, for text that is not a number.
func number(text string) float64 {
	f, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return math.NaN()
	}
	return f
}

type preparedRow struct {
	position       int
	row, canonical Row
	exact          string // the columns that must be equal
	inexact        []float64
}

// prepare makes values canonical, and sorts the rows unless their order counts. Inexact columns are the last sort keys, so that
// rounding does not pair the wrong rows.
func prepare(result *Result, rules []rule, ordered bool) []preparedRow {
	rows := make([]preparedRow, len(result.Rows))
	for i, row := range result.Rows {
		p := preparedRow{position: i, row: row, canonical: slices.Clone(row)}
		for c, r := range rules {
			if p.canonical[c].String = r.canonical(row[c].String); r.tolerance == 0 {
				p.exact += quote(p.canonical[c])
			} else {
				p.inexact = append(p.inexact, number(row[c].String))
			}
		}
		rows[i] = p
	}
	if !ordered {
		slices.SortFunc(rows, func(a, b preparedRow) int {
			return cmp.Or(strings.Compare(a.exact, b.exact), slices.Compare(a.inexact, b.inexact))
		})
	}
	return rows
}
