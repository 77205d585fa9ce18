package boundary

import (
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"
)

// class groups the types to which the same operations apply.
type class int

const (
	integer class = iota
	decimal
	double
	text
	bytes
	date // DATE, DATETIME and TIMESTAMP
	duration
	other // ENUM, SET, BIT and YEAR
	document
)

// columnType is a SQL type with the values of a column.
type columnType struct {
	sql       string
	class     class
	collation string // of text
	// domain has distinct literals. Those that fit the narrowest representation come first.
	domain []string
	// small is set if all numbers are within ±1000, so that arithmetic neither overflows nor loses digits.
	small    bool
	unsigned bool
	// narrow is set if each value needs about a byte.
	narrow bool
	// unindexed types cannot be a key without a prefix length.
	unindexed bool
}

// typeFamilies generate a type with about n values.
var typeFamilies = []func(g *Generator, n int) columnType{
	(*Generator).smallIntegers, (*Generator).flags, (*Generator).strings, (*Generator).integers,
	(*Generator).decimals, (*Generator).dates, (*Generator).strings, (*Generator).integers,
	(*Generator).doubles, (*Generator).durations, (*Generator).enumerations, (*Generator).documents,
}

func distinct(n int, next func(i int) string) (list []string) {
	seen := map[string]bool{}
	for i := range n {
		if v := next(i); !seen[v] {
			seen[v], list = true, append(list, v)
		}
	}
	return list
}

func (g *Generator) smallIntegers(n int) columnType {
	t := columnType{sql: pick(g, "SMALLINT", "INT", "BIGINT"), class: integer, small: true, narrow: n <= 100}
	low := pick(g, 0, 1, -3, -100)
	if n <= 100 && g.oneIn(2) {
		t.sql = "TINYINT"
	}
	if t.unsigned = low >= 0 && g.oneIn(3); t.unsigned {
		t.sql += " UNSIGNED"
	}
	t.domain = distinct(min(n, 1000), func(i int) string { return fmt.Sprint(low + i) })
	return t
}

func powerOfTwo(bits int) *big.Int { return new(big.Int).Lsh(big.NewInt(1), uint(bits)) }

// numbers returns up to n integers within [low, high]: a progression, followed by values around the limits of machine words.
func (g *Generator) numbers(n int, low, high *big.Int, format func(*big.Int) string) []string {
	base := pick(g, new(big.Int), new(big.Int), big.NewInt(-50), big.NewInt(1e6), powerOfTwo(32), low)
	step := big.NewInt(pick[int64](g, 1, 1, 3, 16, 100, 257, 70_001, 1<<32+1))
	extremes := pick(g, 0, 0, min(n, 2), n/2)
	return distinct(n, func(i int) string {
		v := new(big.Int).Add(base, new(big.Int).Mul(step, big.NewInt(int64(i))))
		if i >= n-extremes {
			v = powerOfTwo(pick(g, 7, 8, 15, 16, 31, 32, 53, 63, 64, 127, 128, 255))
			if v.Add(v, big.NewInt(int64(g.between(-1, 1)))); g.oneIn(3) {
				v.Neg(v)
			}
		}
		return format(slices.MinFunc([]*big.Int{slices.MaxFunc([]*big.Int{v, low}, (*big.Int).Cmp), high}, (*big.Int).Cmp))
	})
}

func (g *Generator) integers(n int) columnType {
	bits := pick(g, 16, 32, 32, 64, 64, 64)
	t := columnType{sql: map[int]string{16: "SMALLINT", 32: "INT", 64: "BIGINT"}[bits], class: integer, unsigned: g.oneIn(3)}
	low, high := new(big.Int).Neg(powerOfTwo(bits-1)), powerOfTwo(bits-1)
	if t.unsigned {
		t.sql, low, high = t.sql+" UNSIGNED", new(big.Int), powerOfTwo(bits)
	}
	t.domain = g.numbers(n, low, high.Sub(high, big.NewInt(1)), (*big.Int).String)
	return t
}

func powerOfTen(digits int) *big.Int {
	return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(digits)), nil)
}

// decimals lie on both sides of the 18 and 38 digits that 64 and 128 bits hold. Their sums fit in 65 digits.
func (g *Generator) decimals(n int) columnType {
	precision := pick(g, 5, 9, 12, 18, 19, 20, 30, 38, 39, 65)
	scale := min(pick(g, 0, 2, 2, 4, 10, 30), precision-3)
	digits, small := min(precision, 50), g.oneIn(2)
	if small {
		digits = scale + 3
	}
	high := powerOfTen(digits)
	high.Sub(high, big.NewInt(1))
	format := func(v *big.Int) string { return new(big.Rat).SetFrac(v, powerOfTen(scale)).FloatString(scale) }
	return columnType{sql: fmt.Sprintf("DECIMAL(%d,%d)", precision, scale), class: decimal, small: small,
		domain: g.numbers(n, new(big.Int).Neg(high), high, format)}
}

// doubles are multiples of 1/4, so that FLOAT holds them and arithmetic on them is exact.
func (g *Generator) doubles(n int) columnType {
	low := pick(g, 0, -8, -400)
	domain := distinct(min(n, 2000), func(i int) string { return fmt.Sprintf("%ge0", float64(low+i)/4) })
	return columnType{sql: pick(g, "DOUBLE", "DOUBLE", "FLOAT"), class: double, small: true, domain: append(domain, "-0e0")}
}

var collations = []string{
	"utf8mb4_bin", "utf8mb4_bin", "utf8mb4_0900_bin", "utf8mb4_0900_ai_ci", "utf8mb4_0900_ai_ci", "utf8mb4_general_ci",
	"utf8mb4_unicode_ci", "utf8mb4_0900_as_cs", "latin1_swedish_ci", "binary",
}

func stringType(collation, textType, binaryType string) columnType {
	if collation == "binary" {
		return columnType{sql: binaryType, class: bytes}
	}
	return columnType{sql: textType + " COLLATE " + collation, class: text, collation: collation}
}

// flags are strings of exactly one byte.
func (g *Generator) flags(n int) columnType {
	collation := pick(g, g.theme.collations...)
	t := stringType(collation, pick(g, "CHAR(1)", "VARCHAR(1)", "VARCHAR(10)"), pick(g, "BINARY(1)", "VARBINARY(4)"))
	letters := pick(g, "NYAFORbcdefghijk", "aAbBcCyYnN", "0123456789", "abcdefghijklmnopqrstuvwxyz")
	t.narrow = true
	t.domain = distinct(min(max(n, 2), len(letters)), func(i int) string { return "'" + letters[i:i+1] + "'" })
	return t
}

// inlineLengths are the sizes in bytes up to which some table, lane, slot or buffer holds a string.
var inlineLengths = []int{1, 3, 7, 7, 8, 15, 16, 23, 24, 32, 48, 64, 128, 300}

// alphabets have only variants of letters that sqlgen.Collated folds.
var alphabets = []string{"ab", "abcdefghijklmnopqrstuvwxyz", "aAbBcC", "ab c_%0", "aAäb", "яЯжЖюab", "中文ab😀"}

// strings have lengths around one of inlineLengths, shorter ones first. They may share a prefix or end with spaces.
func (g *Generator) strings(n int) columnType {
	collation, length, alphabet := pick(g, g.theme.collations...), pick(g, inlineLengths...), []rune(pick(g, alphabets...))
	if strings.HasPrefix(collation, "latin1") {
		alphabet = []rune(pick(g, alphabets[:5]...))
	}
	t := stringType(collation, fmt.Sprintf("VARCHAR(%d)", length+4), fmt.Sprintf("VARBINARY(%d)", length+4))
	switch {
	case length > 128 || g.oneIn(8):
		t = stringType(collation, "TEXT", "BLOB")
		t.unindexed = true
	case g.oneIn(6):
		t = stringType(collation, fmt.Sprintf("CHAR(%d)", length+4), fmt.Sprintf("BINARY(%d)", length+4))
	}
	extend := func(s string, size int) string {
		for range size {
			if next := s + string(pick(g, alphabet...)); len(next) <= size {
				s = next
			}
		}
		return s
	}
	prefix, padded, spread := extend("", pick(g, 0, 0, length/2, length-2)), g.oneIn(4), pick(g, 0, 1, 1, length)
	t.domain = distinct(n, func(i int) string {
		size := length - spread + (i*(spread+2))/n
		s := extend(prefix, size)
		if padded && g.oneIn(3) {
			s += " "
		}
		return "'" + s + "'"
	})
	return t
}

// dates start before the end of a month, a leap day, a change of daylight saving time in Berlin, or a year.
func (g *Generator) dates(n int) columnType {
	t := columnType{sql: pick(g, "DATE", "DATE", "DATETIME", "DATETIME(3)", "DATETIME(6)", "TIMESTAMP", "TIMESTAMP(3)"), class: date}
	start := pick(g, day(2024, 1, 27), day(2024, 3, 30), day(2024, 10, 26), day(1999, 12, 30))
	step, layout := pick(g, time.Second, 7*time.Minute, time.Hour, 25*time.Hour), "'2006-01-02 15:04:05.999'"
	switch {
	case t.sql == "DATE":
		step, layout = pick[time.Duration](g, 1, 1, 7)*24*time.Hour, "'2006-01-02'"
	case strings.HasSuffix(t.sql, ")") && g.oneIn(2):
		step += 250 * time.Millisecond
	}
	t.domain = distinct(min(n, 4000), func(i int) string {
		at := start.Add(time.Duration(i) * step)
		if at.Hour() == 2 && (at.Month() == time.March || at.Month() == time.October) { // missing or ambiguous in Berlin
			at = at.Add(time.Hour)
		}
		return at.Format(layout)
	})
	if strings.HasPrefix(t.sql, "DATETIME") && g.oneIn(4) {
		t.domain = append(t.domain, "'1000-01-01 00:00:00'", "'9000-12-31 23:59:59'")
	}
	return t
}

func day(year int, month time.Month, day int) time.Time {
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
}

func (g *Generator) durations(n int) columnType {
	step := pick(g, 1, 61, 3600)
	domain := distinct(min(n, 800), func(i int) string {
		return fmt.Sprintf("'%s%02d:%02d:%02d'", pick(g, "", "", "-"), (i+1)*step/3600, (i+1)*step/60%60, (i+1)*step%60)
	})
	return columnType{sql: pick(g, "TIME", "TIME(6)"), class: duration, domain: domain}
}

func (g *Generator) enumerations(int) columnType {
	return pick(g,
		columnType{sql: "ENUM('low','mid','high')", class: other, domain: []string{"'low'", "'mid'", "'high'"}},
		columnType{sql: "SET('a','b','c')", class: other, domain: []string{"'a'", "'b'", "'a,c'", "''"}},
		columnType{sql: "BIT(12)", class: other, domain: []string{"0", "1", "255", "256", "4095"}},
		columnType{sql: "YEAR", class: other, domain: []string{"1999", "2000", "2024", "1901", "2155"}})
}

func (g *Generator) documents(n int) columnType {
	domain := distinct(min(n, 50), func(i int) string {
		return fmt.Sprintf(pick(g, `'%d'`, `'"s%d"'`, `'[%d, 1, "a"]'`, `'{"k": %d, "l": [1, 2]}'`, `'{"k": "%d"}'`), i)
	})
	return columnType{sql: "JSON", class: document, domain: domain, unindexed: true}
}
