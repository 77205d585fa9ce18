package tabular

import (
	"fmt"
	"strings"
)

// result returns the Column for kind k, in a table with the given number of rows.
func (c *column) result(k kind, rows int64) Column {
	out := Column{Name: c.name, Unit: c.unit, kind: k, exact: c.exact}
	switch k {
	case pointNumber, commaNumber:
		r := &c.numbers[k]
		if out.Unit == "" {
			out.Unit = r.unit
		}
		out.whole = r.scale == 0 || r.scale == 1 && r.zeros // programs write 12 as 12.0 if the column has missing values
		out.Type = r.sqlType(out.whole)
		out.Key = c.ascending && out.whole && r.scale == 0 && int64(c.values) == rows && isKeyName(c.name)
	case dayMonth, monthDay:
		out.Type = c.temporals[k-dayMonth].sqlType()
	case boolean:
		out.Type = "BOOLEAN"
	case nested:
		out.Type = "JSON"
	default:
		if out.Type = c.declared; out.Type == "" {
			out.Type = textType(c.longest)
		}
	}
	return out
}

// decimal18 is the highest precision of decimals that fit in 64 bits, which are the fastest.
const decimal18 = 18

func (r *numberRange) sqlType(whole bool) string {
	digits := string(r.greatest)
	fits := func(most string) bool { return len(digits) < len(most) || len(digits) == len(most) && digits <= most }
	switch {
	case r.digits >= digitsMax || r.scale >= scaleMax || !whole && r.digits+r.scale > digitsMax:
		return "DOUBLE"
	case !whole:
		return fmt.Sprintf("DECIMAL(%d,%d)", max(r.digits+r.scale, decimal18), r.scale)
	case fits("2147483647"):
		return "INT"
	case fits("9223372036854775807"):
		return "BIGINT"
	case fits("18446744073709551615") && !r.negative:
		return "BIGINT UNSIGNED"
	}
	return fmt.Sprintf("DECIMAL(%d)", r.digits)
}

func (r *temporalRange) sqlType() string {
	name := "TIME"
	switch {
	case r.zoned:
		name = "TIMESTAMP"
	case r.both:
		name = "DATETIME"
	case r.date:
		return "DATE"
	}
	if r.fraction > 0 {
		name += fmt.Sprintf("(%d)", r.fraction)
	}
	return name
}

func textType(longest int) string {
	const short, medium, long = 255, 16000, 4 << 20 // in characters of up to four bytes
	switch {
	case longest <= short:
		return "VARCHAR(255)"
	case longest <= medium:
		return "TEXT"
	case longest <= long:
		return "MEDIUMTEXT"
	}
	return "LONGTEXT"
}

// isTextType reports whether sqlType is a character or binary string type.
func isTextType(sqlType string) bool {
	name, _, _ := strings.Cut(strings.ToUpper(strings.TrimSpace(sqlType)), "(")
	return strings.HasSuffix(name, "CHAR") || strings.HasSuffix(name, "TEXT") ||
		strings.HasSuffix(name, "BINARY") || strings.HasSuffix(name, "BLOB")
}

func isKeyName(name string) bool {
	name = strings.ToLower(name)
	return name == "id" || strings.HasSuffix(name, "_id") || strings.HasSuffix(name, " id") || strings.HasSuffix(name, "key")
}
