package sql

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// keyedRows is the number of rows that a random table is filled with, less those that its unique keys refuse.
const keyedRows = 250

// keyedColumn is a column of a random table, with the literals that rows and conditions take.
type keyedColumn struct {
	name, definition string
	values           []string
	notNull          bool
}

// columnTypes are types of columns in keys.
var columnTypes = slices.Concat(wideTypes, []keyedColumn{
	{definition: "INT", values: []string{"-2147483648", "-1", "0", "1", "2", "3", "2147483647"}},
	{definition: "INT UNSIGNED", values: []string{"0", "1", "2", "3", "4294967295"}},
	{definition: "BIGINT UNSIGNED", values: []string{"0", "1", "2", "3", "9223372036854775807", "9223372036854775808", "18446744073709551615"}},
	{definition: "YEAR", values: []string{"1901", "1970", "1999", "2000", "2024", "2155"}},
	{definition: "DECIMAL(6,2)", values: []string{"-9999.99", "-1.50", "0.00", "0.01", "1.00", "1.50", "12.00"}},
	{definition: "DOUBLE", values: []string{"-1.5", "0", "0.5", "1", "2", "1e10"}},
	{definition: "FLOAT", values: []string{"-1.5", "0", "0.5", "1", "2"}},
	{definition: "BIT(8)", values: []string{"0", "1", "2", "255"}},
	{definition: "VARCHAR(12) COLLATE utf8mb4_bin", values: someTexts},
	{definition: "VARCHAR(12) COLLATE utf8mb4_general_ci", values: someTexts},
	{definition: "VARCHAR(12) COLLATE utf8mb4_unicode_ci", values: someTexts},
	{definition: "VARCHAR(12) CHARACTER SET latin2 COLLATE latin2_bin", values: someTexts},
	{definition: "VARCHAR(12) CHARACTER SET ucs2 COLLATE ucs2_bin", values: someTexts},
	{definition: "CHAR(8) COLLATE utf8mb4_bin", values: someTexts},
	{definition: "VARBINARY(12)", values: someTexts},
	{definition: "ENUM('b', 'a', 'C', 'ab') COLLATE utf8mb4_general_ci", values: []string{"'b'", "'a'", "'C'", "'ab'"}},
	{definition: "SET('b', 'a') COLLATE utf8mb4_general_ci", values: []string{"''", "'b'", "'a'", "'b,a'"}},
	{definition: "DATE", values: []string{"'1999-12-31'", "'2020-02-29'", "'2024-01-01'", "'2024-01-02'"}},
	{definition: "DATETIME", values: []string{"'1999-12-31 23:59:59'", "'2020-02-29 00:00:00'", "'2024-01-01 00:00:00'", "'2024-01-01 00:00:01'"}},
	{definition: "DATETIME(3)", values: []string{"'1999-12-31 23:59:59.999'", "'2020-02-29 00:00:00.000'", "'2024-01-01 00:00:00.001'"}},
	{definition: "TIMESTAMP", values: []string{"'1999-12-31 23:59:59'", "'2020-02-29 00:00:00'", "'2024-01-01 00:00:00'", "'2024-07-01 00:00:01'"}},
	{definition: "TIME", values: []string{"'-01:00:00'", "'00:00:00'", "'00:00:01'", "'100:00:00'"}},
})

// wideTypes have enough values for a unique key by themselves.
var wideTypes = []keyedColumn{
	{definition: "INT", values: series("%d", 100)},
	{definition: "BIGINT", values: series("%d", 300)},
	{definition: "DECIMAL(10,3)", values: series("%d.125", 200)},
	{definition: "VARCHAR(20) COLLATE utf8mb4_general_ci", values: series("'Key %d'", 200)},
	{definition: "VARCHAR(20) COLLATE utf8mb4_bin", values: series("'%d key'", 200)},
}

var someTexts = []string{"''", "' '", "'a'", "'a '", "'a  '", "'A'", "'A '", "'ab'", "'aB c'", "'b'", "'B'", "'ba'", "'é'", "'E'"}

func series(format string, n int) []string {
	out := make([]string, n)
	for i := range out {
		out[i] = fmt.Sprintf(format, i)
	}
	return out
}

func (c *keyedColumn) isText() bool {
	return strings.Contains(c.definition, "CHAR") || strings.HasPrefix(c.definition, "VARB")
}

func (c *keyedColumn) value(r *rand.Rand) string {
	if !c.notNull && r.IntN(8) == 0 {
		return "NULL"
	}
	return pickOf(r, c.values...)
}

func pickOf[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

// keyedTable is a table with random keys. Column id tells its rows apart, n is in no key.
type keyedTable struct {
	r       *rand.Rand
	columns []*keyedColumn // but for n
	keys    [][]*keyedColumn
	desc    [][]bool // by key and part
	indexes []string // names of the secondary ones
	unique  map[*keyedColumn]bool
	options []string // the keys as CREATE TABLE has them
	rows    int      // that were made
}

func newKeyedTable(r *rand.Rand) *keyedTable {
	t := &keyedTable{r: r, unique: map[*keyedColumn]bool{}}
	add := func(name string, kind keyedColumn) {
		kind.name, kind.notNull = name, kind.notNull || r.IntN(3) == 0
		t.columns = append(t.columns, &kind)
	}
	add("id", keyedColumn{definition: "INT", values: series("%d", keyedRows), notNull: true})
	add("c1", pickOf(r, wideTypes...))
	for i := range 2 + r.IntN(2) {
		add(fmt.Sprintf("c%d", i+2), pickOf(r, columnTypes...))
	}
	if r.IntN(6) > 0 {
		primary := t.subset(true)
		for _, c := range primary {
			c.notNull = true
		}
		t.addKey("PRIMARY KEY", primary, true)
		t.options[0] += pickOf(r, "", "", "", " /*T![clustered_index] NONCLUSTERED */")
		if slices.Contains(t.columns[:2], primary[0]) && r.IntN(2) == 0 { // a part of the primary key that is unique by itself
			t.indexes = append(t.indexes, "k")
			t.addKey("UNIQUE KEY k", primary[:1], true)
		}
	}
	for i := range 2 + r.IntN(3) {
		name, unique := fmt.Sprintf("k%d", i), r.IntN(3) == 0
		t.indexes = append(t.indexes, name)
		t.addKey(map[bool]string{true: "UNIQUE "}[unique]+"KEY "+name, t.subset(unique), unique)
	}
	return t
}

// subset draws the columns of a key in any order; those of a unique key include id or c1.
func (t *keyedTable) subset(unique bool) []*keyedColumn {
	columns := slices.Clone(t.columns)
	t.r.Shuffle(len(columns), func(i, k int) { columns[i], columns[k] = columns[k], columns[i] })
	columns = columns[:1+t.r.IntN(3)]
	if wide := t.columns[t.r.IntN(2)]; unique && !slices.Contains(columns, wide) {
		columns[t.r.IntN(len(columns))] = wide
	}
	return columns
}

func (t *keyedTable) addKey(kind string, columns []*keyedColumn, unique bool) {
	parts, desc := make([]string, len(columns)), make([]bool, len(columns))
	for i, c := range columns {
		parts[i] = c.name
		if c.isText() && !unique && t.r.IntN(4) == 0 {
			parts[i] += "(2)"
		}
		if desc[i] = t.r.IntN(5) < 2; desc[i] {
			parts[i] += " DESC"
		}
		t.unique[c] = t.unique[c] || unique
	}
	t.keys, t.desc = append(t.keys, columns), append(t.desc, desc)
	t.options = append(t.options, kind+" ("+strings.Join(parts, ", ")+")")
}

// create makes the table, with or without its keys.
func (t *keyedTable) create(name string, keys bool) string {
	var parts []string
	for _, c := range t.columns {
		parts = append(parts, c.name+" "+c.definition+map[bool]string{true: " NOT NULL", false: " NULL"}[c.notNull])
	}
	parts = append(parts, "n INT")
	if keys {
		parts = append(parts, t.options...)
	}
	return "CREATE TABLE " + name + " (" + strings.Join(parts, ", ") + ") DEFAULT CHARACTER SET utf8mb4"
}

// insert adds new rows, but for those that a unique key refuses.
func (t *keyedTable) insert(rows int) string {
	tuples := make([]string, rows)
	for i := range tuples {
		fields := make([]string, len(t.columns))
		for k, c := range t.columns {
			fields[k] = c.value(t.r)
		}
		fields[0] = fmt.Sprint(t.rows)
		t.rows++
		tuples[i] = "(" + strings.Join(fields, ", ") + ", 0)"
	}
	return "INSERT IGNORE INTO keyed VALUES " + strings.Join(tuples, ", ")
}

// condition is a predicate with a mark (?) for each of its values, and columns in braces.
type condition struct {
	text   string
	values []string
	from   []*keyedColumn // where other values may be drawn from
}

func (c condition) marked() string { return strings.NewReplacer("{", "", "}", "").Replace(c.text) }

// literal is the condition with its values in place, on columns of a table.
func (c condition) literal(prefix string) string {
	parts := strings.Split(strings.NewReplacer("{", prefix, "}", "").Replace(c.text), "?")
	var b strings.Builder
	for i, v := range c.values {
		b.WriteString(parts[i] + v)
	}
	return b.String() + parts[len(parts)-1]
}

// redraw has the same text with other values.
func (c condition) redraw(r *rand.Rand) condition {
	c.values = slices.Clone(c.values)
	for i, from := range c.from {
		c.values[i] = from.value(r)
	}
	return c
}

func (c condition) and(o condition) condition {
	return condition{c.text + " AND " + o.text, slices.Concat(c.values, o.values), slices.Concat(c.from, o.from)}
}

// where draws a condition that some key can help with: on its first columns, most of them by equality.
func (t *keyedTable) where() condition {
	key := pickOf(t.r, t.keys...)
	var list []condition
	if len(key) > 1 && t.r.IntN(6) == 0 {
		list, key = append(list, t.pair(key[0], key[1])), key[2:]
	}
	for i, c := range key {
		if i > 0 && t.r.IntN(5) == 0 {
			break
		}
		if t.r.IntN(3) > 0 {
			list = append(list, t.predicate(c, "{@} = ?", "{@} = ?", "{@} IN (?, ?, ?)", "{@} IN (?, ?)", "{@} IN (?, ?, ?, ?, ?)", "{@} <=> ?"))
		} else {
			list = append(list, t.anyPredicate(c))
		}
	}
	if t.r.IntN(4) == 0 {
		list = append(list, t.anyPredicate(pickOf(t.r, t.columns...)))
	}
	if t.r.IntN(12) == 0 {
		list = append(list, t.either(t.anyPredicate(pickOf(t.r, t.columns...)), t.anyPredicate(pickOf(t.r, t.columns...))))
	}
	t.r.Shuffle(len(list), func(i, k int) { list[i], list[k] = list[k], list[i] })
	all := list[0]
	for _, c := range list[1:] {
		all = all.and(c)
	}
	return all
}

// pair compares two columns at once.
func (t *keyedTable) pair(a, b *keyedColumn) condition {
	text := pickOf(t.r, "({a}, {b}) = (?, ?)", "({a}, {b}) IN ((?, ?), (?, ?))", "({a}, {b}) > (?, ?)", "({a}, {b}) <= (?, ?)")
	out := condition{text: strings.NewReplacer("{a}", "{"+a.name+"}", "{b}", "{"+b.name+"}").Replace(text)}
	for range strings.Count(text, "?") / 2 {
		for _, c := range []*keyedColumn{a, b} {
			out.values, out.from = append(out.values, c.value(t.r)), append(out.from, c)
		}
	}
	return out
}

func (t *keyedTable) either(a, b condition) condition {
	out := a.and(b)
	out.text = "(" + a.text + " OR " + b.text + ")"
	return out
}

func (t *keyedTable) anyPredicate(c *keyedColumn) condition {
	if c.isText() && t.r.IntN(4) == 0 {
		return condition{text: "{" + c.name + "} LIKE " + pickOf(t.r, "'a%'", "'Key 1%'", "'1%'", "'_'", "'a'", "'%b'")}
	}
	return t.predicate(c, "{@} > ?", "{@} >= ?", "{@} < ?", "? >= {@}", "{@} BETWEEN ? AND ?", "({@} > ? AND {@} <= ?)", "{@} <> ?", "{@} NOT IN (?, ?)",
		"({@} = ? OR {@} = ?)", "({@} < ? OR {@} > ?)", "({@} = ? OR {@} IS NULL)", "{@} IS NULL", "{@} IS NOT NULL", "NOT {@} <= ?")
}

func (t *keyedTable) predicate(c *keyedColumn, forms ...string) condition {
	out := condition{text: strings.ReplaceAll(pickOf(t.r, forms...), "@", c.name)}
	for range strings.Count(out.text, "?") {
		v := t.operand(c)
		if strings.Contains(out.text, "BETWEEN") { // of values of several types it is no pair of comparisons
			v = pickOf(t.r, c.values...)
		}
		out.values, out.from = append(out.values, v), append(out.from, c)
	}
	return out
}

// operand is a value of a column, or now and then NULL or one that it cannot have.
func (t *keyedTable) operand(c *keyedColumn) string {
	if t.r.IntN(10) > 0 {
		return pickOf(t.r, c.values...)
	}
	kind, _, _ := strings.Cut(c.definition, "(")
	switch kind {
	case "VARCHAR", "CHAR", "VARBINARY":
		return pickOf(t.r, "NULL", "'a '", "'KEY 7'", "'7 KEY'", "'zz'")
	case "DATE", "DATETIME", "TIMESTAMP":
		return pickOf(t.r, "NULL", "'2024-01-01 00:00:00.500'", "'2024-1-1'", "20240101", "'2019-01-01'")
	case "TIME":
		return pickOf(t.r, "NULL", "'00:00:00.5'", "1", "'-838:59:59'")
	case "ENUM", "SET":
		return pickOf(t.r, "NULL", "'B'", "2", "'x'")
	case "YEAR":
		return pickOf(t.r, "NULL", "1969", "2156", "2000.5")
	}
	return pickOf(t.r, "NULL", "-1", "1.5", "2.0", "'2'", "'1.5'", "1e0", "99999999999999999999", "-99999999999")
}

// order draws an order by the columns of a key, mostly in its directions or in the opposite ones.
func (t *keyedTable) order() string {
	k, backward := t.r.IntN(len(t.keys)), t.r.IntN(2) == 0
	var by []string
	for i := t.r.IntN(len(t.keys[k])); i < len(t.keys[k]); i++ {
		by = append(by, t.keys[k][i].name+map[bool]string{true: " DESC"}[t.desc[k][i] != backward])
		if t.r.IntN(6) == 0 {
			backward = !backward
		}
	}
	return strings.Join(by, ", ")
}

// free is a column that may be set without regard to unique keys.
func (t *keyedTable) free() *keyedColumn {
	for _, c := range t.columns {
		if !t.unique[c] {
			return c
		}
	}
	return nil
}
