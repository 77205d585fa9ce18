package boundary

import (
	"fmt"
	"strings"
)

// statistic returns a call whose result is a DOUBLE.
func statistic(call string) value {
	return value{columnType: columnType{class: double, domain: smallDomain}}.with("%s", call)
}

// aggregate returns a call of an aggregate function. over is "" or an OVER clause.
func (g *Generator) aggregate(from source, over string) value {
	s := from.cols
	v, number, small := g.sortable(s), g.column(s, value.isNumber), g.column(s, value.isSmall)
	if g.oneIn(3) {
		number = g.function(number, s)
	}
	distinct := pick(g, "", "", "", "DISTINCT ")
	g.extension = g.extension || distinct != "" && over != ""
	switch g.r.IntN(16) {
	case 0, 1:
		return count("COUNT(*)%s", over)
	case 2:
		return count("COUNT(%s%s)%s", distinct, v, over)
	case 3, 4:
		if over == "" {
			return count("COUNT(DISTINCT %s)", scope(repeat(pick(g, 1, 1, 1, 2, 3, 7), func() value { return g.sortable(s) })))
		}
	case 5, 6, 7:
		extreme := v.grouped().with("%s(%s)%s", pick(g, "MIN", "MAX"), v, over)
		if v.class == other { // an ENUM becomes text
			return opaque("CAST(%s AS BINARY)", extreme)
		}
		return extreme
	case 8:
		name := pick(g, "BIT_AND", "BIT_OR", "BIT_XOR")
		if v = g.column(s, value.isString); v.isString() && !v.representative && over == "" && g.oneIn(3) {
			return opaque("HEX(%s(CAST(LEFT(HEX(%s), 3) AS BINARY(3))))", name, v)
		}
		return total("%s(%s)%s", name, g.column(s, func(v value) bool { return v.class == integer }), over)
	case 9:
		return statistic(fmt.Sprintf("%s(%s)%s", pick(g, "VAR_POP", "VAR_SAMP", "STDDEV_POP", "STDDEV_SAMP"), small, over))
	case 10:
		if over == "" {
			return g.concatenation(from)
		}
	case 11, 12:
		return g.analytical(from, over)
	}
	if number.class == double { // so that each addition has a rounding error
		number = number.with("(%s * 0.1e0)", number)
	}
	sum := total("%s(%s%s)%s", pick(g, "SUM", "SUM", "AVG"), distinct, number, over)
	sum.class = max(decimal, number.class)
	return sum
}

// concatenation returns an aggregate that lists its rows, in a defined order or only by its size.
func (g *Generator) concatenation(from source) value {
	v := g.column(from.cols, func(v value) bool { return v.isSortable() && v.class != double && v.class != other })
	key := g.column(from.cols, func(v value) bool { return v.class == integer })
	switch kind := g.r.IntN(5); {
	case kind == 0:
		return count("JSON_LENGTH(JSON_OBJECTAGG(IFNULL(%s, 0), %s))", key, key)
	case kind == 1:
		return count("LENGTH(JSON_ARRAYAGG(%s))", key)
	case kind == 2:
		return count("LENGTH(GROUP_CONCAT(%s))", v)
	case kind == 3 && v.class != text:
		return opaque("HEX(GROUP_CONCAT(DISTINCT %s ORDER BY %[1]s%s))", v, pick(g, "", " DESC"))
	}
	return opaque("HEX(GROUP_CONCAT(%s ORDER BY %s SEPARATOR ';'))", v, g.totalOrder(from, g.r.IntN(2)))
}

// analytical returns an aggregate that MySQL lacks.
func (g *Generator) analytical(from source, over string) value {
	g.extension = true
	s := from.cols
	x, y := g.column(s, value.isSmall), g.column(s, value.isSmall)
	v := g.column(s, func(v value) bool { return v.class < other })
	fraction := pick(g, "0", "0.25", "0.5", "0.75", "1")
	switch g.r.IntN(8) {
	case 0:
		name := pick(g, "COVAR_POP", "COVAR_SAMP", "REGR_AVGX", "REGR_AVGY", "REGR_COUNT")
		return statistic(fmt.Sprintf("%s(%s, %s)%s", name, x, y, over))
	case 1:
		return statistic(fmt.Sprintf("%s(%s, %s)%s", pick(g, "CORR", "REGR_R2", "REGR_SLOPE", "REGR_INTERCEPT"), x, y, over))
	case 2:
		v = g.column(s, func(v value) bool { return v.isNumber() || v.class == date || v.class == duration })
		return v.grouped().with("QUANTILE_CONT(%s, %s)%s", v, fraction, over)
	case 3:
		return v.grouped().with("PERCENTILE_DISC(%s) WITHIN GROUP (ORDER BY %s%s)%s", fraction, v, pick(g, "", " DESC"), over)
	case 4:
		return v.grouped().with("%s(%s, %s)%s", pick(g, "MIN_BY", "MAX_BY"), v, g.column(s, value.isSortable), over)
	case 5:
		if over == "" {
			return count("APPROX_COUNT_DISTINCT(%s)", pick(g, v, from.key[0]))
		}
	case 6:
		if from.rows <= 1000 { // the estimate is exact
			return x.grouped().with("APPROX_QUANTILE(%s, %s)%s", x, fraction, over)
		}
	}
	return count("COUNT(*) FILTER (WHERE %s)%s", g.predicate(s, 0), over)
}

// order returns n sort keys.
func (g *Generator) order(s scope, n int) []string {
	return repeat(n, func() string { return g.sortKey(s).text + pick(g, "", "", " DESC") })
}

// sortKey avoids a constant, which ORDER BY would take for a position, and long strings, of which MySQL compares a prefix.
func (g *Generator) sortKey(s scope) value {
	for {
		if v := g.sortable(s); !strings.Contains(v.text, "REPEAT(") {
			return v
		}
	}
}

// totalOrder returns n sort keys, followed by the key of the source.
func (g *Generator) totalOrder(from source, n int) string {
	return strings.Join(append(g.order(from.cols, n), from.key.String()), ", ")
}

// window returns a call of a window function. partition is "" or a PARTITION BY clause.
func (g *Generator) window(from source, partition string) value {
	s := from.cols
	byPeers := partition + " ORDER BY " + strings.Join(g.order(s, g.between(1, 2)), ", ")
	byRows := partition + " ORDER BY " + g.totalOrder(from, g.r.IntN(2))
	rows := " OVER (" + byRows + " ROWS " + g.frame(func(n int) string { return fmt.Sprint(n) }) + ")"
	v, nulls := pick(g, s...), pick(g, "", "", " IGNORE NULLS")
	switch g.r.IntN(12) {
	case 0:
		return count("%s OVER (%s)", pick(g, "RANK()", "DENSE_RANK()"), byPeers)
	case 1:
		return statistic(pick(g, "PERCENT_RANK()", "CUME_DIST()") + " OVER (" + byPeers + ")")
	case 2:
		return count("%s OVER (%s)", pick(g, "ROW_NUMBER()", "ROW_NUMBER()", "NTILE(3)", "NTILE(100)"), byRows)
	case 3:
		g.extension = g.extension || nulls != ""
		name, offset := pick(g, "LAG", "LEAD"), pick(g, 0, 1, 1, 2, 40)
		return v.with("%s(%s, %d%s)%s OVER (%s)", name, v, offset, pick(g, "", ", "+v.text), nulls, byRows)
	case 4:
		g.extension = g.extension || nulls != ""
		return v.with(pick(g, "FIRST_VALUE(%s)", "LAST_VALUE(%s)", "NTH_VALUE(%s, 2)")+"%s%s", v, nulls, rows)
	case 5, 6:
		whole := partition + " ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING"
		return g.aggregate(from, " OVER ("+pick(g, partition, partition, whole, byPeers)+")")
	case 7, 8:
		key := g.column(s, func(v value) bool { return v.isSmall() || v.class == date })
		offset, unit := func(n int) string { return fmt.Sprint(n) }, pick(g, "SECOND", "HOUR", "DAY", "MONTH")
		if key.class == date {
			offset = func(n int) string { return fmt.Sprint("INTERVAL ", n, " ", unit) }
		}
		return g.aggregate(from, fmt.Sprintf(" OVER (%s ORDER BY %s%s RANGE %s)", partition, key, pick(g, "", " DESC"), g.frame(offset)))
	}
	return g.aggregate(from, rows)
}

func (g *Generator) frame(offset func(int) string) string {
	a, b := pick(g, 0, 1, 2, 5, 20, 100), pick(g, 0, 1, 2, 5, 20, 100)
	near, far := offset(min(a, b)), offset(max(a, b))
	switch g.r.IntN(8) {
	case 0:
		return "BETWEEN " + far + " PRECEDING AND " + near + " PRECEDING"
	case 1:
		return "BETWEEN " + near + " FOLLOWING AND " + pick(g, far, "UNBOUNDED") + " FOLLOWING"
	}
	before := pick(g, "UNBOUNDED PRECEDING", offset(a)+" PRECEDING", offset(a)+" PRECEDING", "CURRENT ROW")
	return "BETWEEN " + before + " AND " + pick(g, "CURRENT ROW", "CURRENT ROW", offset(b)+" FOLLOWING", "UNBOUNDED FOLLOWING")
}
