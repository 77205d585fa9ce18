package copies

import (
	"fmt"
	"strings"
)

// family is a group of column types.
type family int

const (
	integers family = iota
	decimals
	floats
	bits
	years
	dates
	datetimes
	timestamps
	times
	texts
	binaries
	enums
	sets
	documents
	families // the number of families that MariaDB 10 has too
	vectors
	geometries
)

// conversions lists the other families to which ALTER TABLE converts a column.
var conversions = map[family][]family{
	integers: {decimals, floats, texts}, decimals: {integers, floats, texts}, floats: {decimals}, bits: {integers}, years: {integers},
	dates: {datetimes, texts}, datetimes: {timestamps, dates, texts}, timestamps: {datetimes, dates, texts}, times: {texts},
	texts: {binaries}, enums: {texts}, sets: {texts},
}

// columnType is a type and the generator of its values.
type columnType struct {
	family family
	sql    string
	value  func() string
	large  bool   // TEXT, BLOB, JSON, VECTOR or a geometry: it has no literal default, and no index on the whole value
	size   int    // the capacity of a string
	now    string // the CURRENT_TIMESTAMP of the type's precision, if it can be a default
}

// collation is a collation and some characters of its character set beyond ASCII.
type collation struct{ name, letters string }

func (c collation) String() string {
	set, _, _ := strings.Cut(c.name, "_")
	return " CHARACTER SET " + set + " COLLATE " + c.name
}

func (r *random) collation() collation {
	if !r.mariaDB && r.oneIn(5) {
		return collation{pick(r, "utf8mb4_0900_ai_ci", "utf8mb4_0900_as_cs", "utf8mb4_0900_bin"), "áß😀語"}
	}
	return pick(r, []collation{
		{"utf8mb4_bin", "áß😀語"}, {"utf8mb4_general_ci", "áß😀語"}, {"utf8mb4_unicode_ci", "áß😀語"}, {"utf8mb3_general_ci", "áß語"},
		{"latin1_swedish_ci", "áßÿ€"}, {"latin1_bin", "áßÿ€"}, {"ascii_general_ci", "~"}, {"cp1251_general_ci", "жЖё"},
		{"latin2_general_ci", "łŁá"}, {"gbk_chinese_ci", "中語"}, {"sjis_japanese_ci", "表ソｱ"}, {"ucs2_general_ci", "áß語"},
		{"utf16_general_ci", "á😀語"}, {"utf32_bin", "á😀語"},
	}...)
}

func (r *random) anyType() columnType {
	if !r.mariaDB && r.oneIn(10) && !r.noVectors {
		return r.typeOf(vectors)
	}
	return r.typeOf(pick(r, family(r.IntN(int(families))), family(r.IntN(int(families))),
		pick(r, texts, texts, binaries, timestamps, documents)))
}

func (r *random) typeOf(f family) columnType {
	t := columnType{family: f}
	switch f {
	case integers:
		i, unsigned := r.IntN(5), r.oneIn(2)
		if t.sql = []string{"TINYINT", "SMALLINT", "MEDIUMINT", "INT", "BIGINT"}[i]; unsigned {
			t.sql += pick(r, " UNSIGNED", " UNSIGNED", " UNSIGNED ZEROFILL")
		}
		t.value = func() string { return r.integer([]int{8, 16, 24, 32, 64}[i], unsigned) }
	case decimals:
		precision := pick(r, 1, 9, 10, 18, 19, 38, 65, 1+r.IntN(65))
		scale := r.IntN(min(precision, 30) + 1)
		t.sql, t.value = fmt.Sprintf("DECIMAL(%d,%d)", precision, scale), func() string { return r.decimal(precision, scale) }
	case floats:
		switch t.sql = pick(r, "FLOAT", "FLOAT", "DOUBLE", "DOUBLE", "FLOAT(9,3)", "DOUBLE(16,4)", "DOUBLE(30,14)"); t.sql {
		case "FLOAT":
			t.value = func() string { return r.float(37) }
		case "DOUBLE":
			t.value = func() string { return r.float(pick(r, 5, 300)) }
		default:
			t.value = func() string { return r.decimal(8, 3) }
		}
	case bits:
		n := pick(r, 1, 8, 9, 63, 64, 1+r.IntN(64))
		t.sql, t.value = fmt.Sprintf("BIT(%d)", n), func() string { return r.integer(n, true) }
	case years:
		t.sql, t.value = "YEAR", func() string { return fmt.Sprint(pick(r, 0, 1901, 2155, 1901+r.IntN(255))) }
	case dates, datetimes, timestamps, times:
		r.temporal(&t)
	case texts, binaries:
		r.stringType(&t)
	case enums, sets:
		r.memberType(&t)
	case geometries:
		t.sql, t.large = pick(r, "GEOMETRY", "LINESTRING", "GEOMETRY /*!80003 SRID 0 */"), true
		t.value = func() string {
			return "LINESTRING(POINT(" + r.float(300) + ", " + r.float(5) + "), POINT(" + r.integer(8, false) + ", 0))"
		}
	case vectors:
		t.sql, t.large = pick(r, "VECTOR(2)", "VECTOR"), true
		t.value = func() string { return "TO_VECTOR('[" + r.float(30) + "," + r.float(5) + "]')" }
	default:
		t.sql, t.value, t.large = "JSON", r.document, true
	}
	return t
}

func (r *random) temporal(t *columnType) {
	digits := pick(r, 0, 0, 6, r.IntN(7))
	// Strict modes reject some of the unusual values.
	value := func(usual func() string, unusual ...string) func() string {
		return func() string {
			if r.oneIn(15) {
				return quote(pick(r, unusual...))
			}
			return quote(usual())
		}
	}
	switch t.family {
	case dates:
		t.sql, t.value = "DATE", value(r.date, "0000-00-00", "2020-00-00", "2021-02-30")
		return
	case times:
		t.sql, t.value = fmt.Sprintf("TIME(%d)", digits), value(func() string { return r.duration() + r.fraction(digits) }, "-838:59:59")
		return
	case datetimes:
		t.sql, t.value = "DATETIME", value(func() string { return pick(r, r.moment(), r.date()+" "+r.clock()) + r.fraction(digits) },
			"0000-00-00 00:00:00", "2020-05-00 01:02:03")
	default:
		t.sql, t.value = "TIMESTAMP", value(func() string { return r.moment() + r.fraction(digits) }, "0000-00-00 00:00:00")
	}
	t.sql, t.now = fmt.Sprintf("%s(%d)", t.sql, digits), fmt.Sprintf("CURRENT_TIMESTAMP(%d)", digits)
}

func (r *random) stringType(t *columnType) {
	names := []string{"CHAR", "VARCHAR", "TEXT"}
	if t.family == binaries {
		names = []string{"BINARY", "VARBINARY", "BLOB"}
	}
	switch r.IntN(3) {
	case 0:
		t.size = pick(r, 1, 4, 16, 16, 100, 255)
		t.sql = fmt.Sprintf("%s(%d)", names[0], t.size)
	case 1:
		t.size = pick(r, 3, 20, 64, 255, 256)
		t.sql = fmt.Sprintf("%s(%d)", names[1], t.size)
	default:
		t.sql, t.size, t.large = pick(r, "TINY", "", "MEDIUM", "LONG")+names[2], 255, true
	}
	size := t.size
	if t.family == binaries {
		t.value = func() string { return r.bytes(size) }
		return
	}
	c := r.collation()
	t.sql, t.value = t.sql+c.String(), func() string { return quote(r.text(size, c.letters)) }
}

func (r *random) memberType(t *columnType) {
	c := r.collation()
	members := []string{"a", "2", "1", "it's", "x" + strings.ReplaceAll(c.letters, "😀", "")} // SHOW CREATE TABLE cannot print 😀
	name, count := "ENUM", pick(r, 5, 5, 300)
	if t.family == sets {
		name, count = "SET", pick(r, 5, 9, 64)
	}
	for len(members) < count {
		members = append(members, fmt.Sprint("m", len(members)))
	}
	quoted := make([]string, count)
	for i, m := range members {
		quoted[i] = quote(m)
	}
	t.sql = name + "(" + strings.Join(quoted, ",") + ")" + c.String()
	if t.family == sets {
		t.value = func() string { return quote(pick(r, "", pick(r, members...), members[0]+","+members[count-1])) }
		return
	}
	t.value = func() string {
		if r.oneIn(15) {
			return "'missing'" // stored as the error value unless the mode is strict
		}
		return pick(r, quoted[r.IntN(5)], pick(r, quoted...))
	}
}
