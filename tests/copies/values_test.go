package copies

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"
)

// random generates SQL. Values favor the edges of their types.
type random struct {
	*rand.Rand
	mariaDB      bool // MariaDB is the origin or the copy, so MySQL's own features are left out
	typedJSON    bool // JSON documents may contain decimals, dates and times
	binaryJSON   bool // and binary strings
	zonedColumns bool // generated columns may depend on the time zone
	noVectors    bool // the copy may be MySQL 8.4
}

func pick[T any](r *random, from ...T) T { return from[r.IntN(len(from))] }

func (r *random) oneIn(n int) bool { return r.IntN(n) == 0 }

func quote(s string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `''`, "\x00", `\0`, "\n", `\n`).Replace(s) + "'"
}

func (r *random) integer(bits int, unsigned bool) string {
	top := uint64(math.MaxUint64) >> (64 - bits)
	n := pick(r, 0, 1, top, top>>1, top>>1+1, r.Uint64N(20), r.Uint64()&top, r.Uint64()&top)
	if unsigned {
		return strconv.FormatUint(n, 10)
	}
	return strconv.FormatInt(int64(n<<(64-bits))>>(64-bits), 10)
}

func (r *random) digits(n int) string {
	from, out := pick(r, "9", "0", "09", "0123456789", "0123456789"), make([]byte, n)
	for i := range out {
		out[i] = from[r.IntN(len(from))]
	}
	return string(out)
}

func (r *random) decimal(precision, scale int) string {
	text := pick(r, "", "-") + "0" + r.digits(pick(r, precision-scale, r.IntN(precision-scale+1)))
	if scale > 0 {
		text += "." + r.digits(scale)
	}
	return text
}

// float returns a number whose decimal exponent is within ±limit.
func (r *random) float(limit int) string {
	if r.oneIn(3) {
		return pick(r, "0e0", "1e0", "0.1e0", "-1.5e0", "16777217e0", "3.4028234e38", "1.17549435e-38", "1e15", "123456789e0")
	}
	return strconv.FormatFloat((r.Float64()*2-1)*math.Pow10(r.IntN(2*limit)-limit), 'e', -1, 64)
}

func (r *random) fraction(digits int) string {
	if digits == 0 {
		return ""
	}
	return "." + r.digits(digits)
}

func (r *random) date() string {
	if r.oneIn(4) {
		return pick(r, "1000-01-01", "9999-12-31", "2024-02-29", "1970-01-01", "0001-01-01", "1582-10-10")
	}
	return time.Unix(r.Int64N(4e9)-1e9, 0).UTC().Format(time.DateOnly)
}

func (r *random) clock() string {
	return pick(r, "00:00:00", "23:59:59", fmt.Sprintf("%02d:%02d:%02d", r.IntN(24), r.IntN(60), r.IntN(60)))
}

// moment returns a time in the range of TIMESTAMP. Some are skipped or repeated by daylight saving time in the zones of the test.
func (r *random) moment() string {
	if r.oneIn(3) {
		return pick(r, "1970-01-02 00:00:01", "2038-01-18 03:14:07", "2024-03-10 02:30:00", "2024-11-03 01:30:00",
			"2024-11-03 04:00:00", "2024-10-27 02:30:00")
	}
	return time.Unix(1e5+r.Int64N(2e9), 0).UTC().Format(time.DateTime)
}

func (r *random) duration() string {
	return pick(r, "", "-") + pick(r, "00:00:00", "838:59:58", "00:00:01", r.clock(), fmt.Sprintf("%d:30:01", r.IntN(838)))
}

// length returns the length of a string for a column that holds limit units.
func (r *random) length(limit int) int {
	return min(limit, pick(r, 0, 1, 2, 3, r.IntN(20), r.IntN(20), r.IntN(300), min(limit, 300)))
}

// text returns a string of ASCII characters and letters. Many such strings are equal under a collation, but not identical.
func (r *random) text(limit int, letters string) string {
	from := []rune(pick(r, "aA ", "aA"+letters, "b"+letters, "abcXYZ019 '\"\\%_,\t\n\x00"+letters))
	out := make([]rune, r.length(limit))
	for i := range out {
		out[i] = pick(r, from...)
	}
	return string(out)
}

func (r *random) bytes(limit int) string {
	out := make([]byte, r.length(limit))
	for i := range out {
		out[i] = pick(r, 0, 0, ' ', 0xff, '\\', byte(r.Uint32()), byte(r.Uint32()))
	}
	return fmt.Sprintf("x'%x'", out)
}

// document returns a JSON expression. The member "t" has a type that JSON text cannot express.
func (r *random) document() string {
	if !r.typedJSON || r.oneIn(2) {
		return quote(r.jsonText(2))
	}
	typed := []string{
		r.decimal(30, 20), r.decimal(8, 2), "DATE'" + r.date() + "'", "TIME'" + r.duration() + r.fraction(6) + "'",
		"TIMESTAMP'" + r.moment() + r.fraction(6) + "'", r.integer(64, true),
	}
	if r.binaryJSON {
		typed = append(typed, r.bytes(10))
	}
	return "JSON_OBJECT('t', " + pick(r, typed...) + ", 'u', CAST(" + quote(r.jsonText(1)) + " AS JSON))"
}

func (r *random) jsonText(depth int) string {
	if depth == 0 || r.oneIn(3) {
		return pick(r, "null", "true", "false", r.integer(64, false), r.integer(64, true), r.integer(16, false), "1.0", "0.25",
			"-1.5e20", `""`, `"é😀\n\"\\\u0001"`, `"2024-01-01"`, `"`+strings.Repeat("x", r.IntN(200))+`"`)
	}
	items, object := make([]string, r.IntN(4)), r.oneIn(2)
	for i := range items {
		if items[i] = r.jsonText(depth - 1); object {
			items[i] = fmt.Sprintf(`"%s%d": %s`, pick(r, "", "k", "é", "long key "), i, items[i])
		}
	}
	if object {
		return "{" + strings.Join(items, ", ") + "}"
	}
	return "[" + strings.Join(items, ", ") + "]"
}
