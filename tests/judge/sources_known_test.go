package judge

import (
	"fmt"
	"math"
	"math/big"
	"strings"
)

// knownOfSource is a kind of difference that docs/reference/limitations.md lists under its name. The comment on its rule gives
// the cause. Most rules apply only if Scree's value is the one that MySQL computes for a column; see asColumn.
type knownOfSource struct {
	name    string
	matches func(sourceDifference) bool
}

// has matches the source and the expression, in which the varied argument is in braces.
func (d sourceDifference) has(source, expr string) bool {
	return re(source).MatchString(d.source) && re(expr).MatchString(d.expr)
}

// onlyCollation reports whether the values and their types agree.
func (d sourceDifference) onlyCollation() bool { return d.sameValue() && d.ours.Type == d.oracle.Type }

// onlyOracleFails reports whether MySQL refuses what Scree computes.
func (d sourceDifference) onlyOracleFails() bool { return d.oracle.Failed && !d.ours.Failed }

// asColumn reports whether Scree returns the value that MySQL returns if the argument is a column. The column of doubles is a
// FLOAT, so for them a literal also counts.
func (d sourceDifference) asColumn() bool {
	for i, answer := range d.plain {
		if d.oracle = answer; (i == 0 || d.has(``, `\{v_float`)) && d.sameValue() {
			return true
		}
	}
	return false
}

func (d sourceDifference) within(tolerance float64) bool {
	x, y := numberIn(d.ours.Value), numberIn(d.oracle.Value)
	return x != nil && y != nil && isClose(x, y, tolerance)
}

func (d sourceDifference) differsByLessThan(limit float64) bool {
	x, y := numberIn(d.ours.Value), numberIn(d.oracle.Value)
	return x != nil && y != nil && x.Abs(x.Sub(x, y)).Cmp(new(big.Rat).SetFloat64(limit)) < 0
}

const (
	temporalValue  = `v_(date|time)`
	numericValue   = `v_(int|unsigned|small|float|decimal|year|bit)`
	textValue      = `v_(text|set|enum)`
	comparesValues = `[<=>] |BETWEEN| IN |NULLIF|^CASE [^W]`
	latin1         = "latin1_swedish_ci"
)

// hasBoth reports whether the expression matches two patterns, in any order.
func (d sourceDifference) hasBoth(source, a, b string) bool {
	return d.has(source, a) && d.has(source, b)
}

// dateAsTime reports whether a parameter with a date stands where MySQL expects a TIME.
func (d sourceDifference) dateAsTime() bool {
	return d.has(`parameter`, `^((ADD|SUB)TIME|TIME_TO_SEC)\(\{v_date`) || d.hasBoth(`parameter`, `\{v_date`, `peers.v_time`)
}

// followsFromSignedYear reports whether the servers agree except for the range of their integers. A YEAR is signed in Scree, and
// unsigned in MySQL. So only Scree has negative results, only MySQL has those from 2^63, and either may choose a decimal.
func (d sourceDifference) followsFromSignedYear() bool {
	ours, oracle := numberIn(d.ours.Value), numberIn(d.oracle.Value)
	switch {
	case !d.has(``, `v_year`):
		return false
	case d.onlyOracleFails():
		return ours != nil && ours.Sign() < 0
	case d.ours.Failed:
		return oracle != nil && oracle.Cmp(new(big.Rat).SetInt64(math.MaxInt64)) > 0
	}
	return d.sameValue() && d.ours.isExact() && d.oracle.isExact()
}

const (
	lostInPlace = "a parameter that its place cannot hold"
	signedYear  = "signedness of YEAR, BIT and hexadecimal literals"
)

// knownOfColumns are the differences of values and types if all arguments are columns.
var knownOfColumns = []knownOfSource{
	{"BIT and hexadecimal literals as strings", func(d sourceDifference) bool { return d.has(``, `v_bit`) }},
	{"YEAR outside arithmetic", func(d sourceDifference) bool { return d.hasBoth(``, `v_year`, timeFunction+`|^NULLIF`) }},
	{signedYear, sourceDifference.followsFromSignedYear},
	{"arguments that MySQL refuses", func(d sourceDifference) bool { return d.has(``, `v_bytes|JSON`) && d.onlyOracleFails() }},
	{"binary strings in JSON", func(d sourceDifference) bool { return d.has(``, `v_bytes\} AS JSON`) }},
	{"types of numeric results", func(d sourceDifference) bool {
		return d.within(0) && (d.has(``, `^(IF\(|CASE )`) || d.hasBoth(``, temporalValue, `^(-|ABS|CEIL|FLOOR|ROUND|TRUNCATE)`))
	}},
	{"digits of FLOAT", func(d sourceDifference) bool { return d.has(``, `AS FLOAT|\{v_float`) && d.within(1e-5) }},
	{"fractions of DOUBLE seconds", func(d sourceDifference) bool { return d.has(``, `\{v_float\} SECOND`) }},
	{"times beside other types", func(d sourceDifference) bool {
		return d.has(``, comparing) && d.hasBoth(``, temporalValue, `v_bytes|v_year|`+textValue)
	}},
	{"character set and weight of other types", func(d sourceDifference) bool {
		return d.hasBoth(``, `v_bytes`, timeFunction) && d.sameValue()
	}},
	// MySQL adds the time of day of a literal or of NOW(). For a column with the same value, it returns NULL or adds the days too.
	{"dates where a TIME is expected", func(d sourceDifference) bool { return d.has(``, `^(ADD|SUB)TIME\(.*, .*v_date`) }},
	// MySQL's LAG loses a default that is a TIME beside a date.
	{"values of subqueries and window functions", func(d sourceDifference) bool {
		return d.has(``, `^LAG.*v_date.*v_time`) && d.oracle.Value == `"0000-00-00 00:00:00"`
	}},
	// Beside a number, MySQL compares the digits of a DATE with those of a DATETIME, so BETWEEN contradicts its own <=.
	{"times beside other types", func(d sourceDifference) bool {
		return d.hasBoth(``, `BETWEEN`, numericValue) && d.hasBoth(``, `v_date\b`, `v_datetime`)
	}},
	// MySQL finds no string that is equal in the collation but has another number of bytes.
	{"LOCATE, INSTR, regular expressions", func(d sourceDifference) bool {
		return d.has(``, `^(LOCATE|POSITION|INSTR|FIND_IN_SET)\(.*v_(text|bytes)`)
	}},
}

var knownOfSources = []knownOfSource{
	// MySQL's answer differs from its own for the column: a subquery passes a time as text, a FLOAT as a DOUBLE and a BIT as an
	// integer. A window function loses the types BIT, YEAR, ENUM and SET.
	{"values of subqueries and window functions", func(d sourceDifference) bool {
		return d.asColumn() && (d.has(`subquery`, `\{v_(time|date|float|bit)\}`) || d.has(`window`, `\{v_(bit|year|enum|set)`))
	}},
	// Against its manual, MySQL counts a constant NULL. Its BIT_OR of a NULL parameter has 65,535 bytes, although it refuses a binary
	// variable because that may have more than 511.
	{"aggregates of constants", func(d sourceDifference) bool {
		return d.has(`NULL`, `^COUNT\(DISTINCT`) && d.ours.Value == `"0"` ||
			d.has(`NULL parameter`, `^BIT_X?OR`) && d.ours.Value == `"0"` ||
			d.has(`user variable`, `^BIT_X?OR\(\{v_b`) && d.onlyOracleFails()
	}},
	// In MySQL, the sum of a decimal is a DOUBLE in SELECT SUM(?), but exact in SELECT SUM(?), MAX(?).
	{"a decimal parameter without a typed operand", func(d sourceDifference) bool {
		return d.has(`decimal parameter|EXECUTE`, `^(SUM|AVG)`) && d.ours.Type == "decimal" && d.sameValue()
	}},
	// Error 1525 for a constant that is not a date, and 3141 to 3146 for a parameter that is not declared as text.
	{"arguments that MySQL refuses", func(d sourceDifference) bool {
		return d.onlyOracleFails() &&
			(d.hasBoth(`literal|view`, temporalValue, comparesValues) || d.has(`parameter`, `JSON_|MEMBER OF`))
	}},
	// Coercibility 1 marks a conflict of collations, with which the next comparison fails.
	{"mixes that MySQL refuses (1267, 1271, 3854)", func(d sourceDifference) bool {
		return d.has(`user variable|view`, `peers.`+textValue) &&
			(d.onlyOracleFails() || d.oracle.Coercibility == 1 && (d.sameValue() || d.asColumn()))
	}},
	// MySQL reports latin1 for a computed time and binary for a stored one. Against its manual, JSON_VALID of a NULL that is not
	// text is 0, and a number in a user variable has the coercibility 2. JSON is binary or text, depending on the plan.
	{"character set and weight of other types", func(d sourceDifference) bool {
		return d.onlyCollation() && d.ours.Collation == "" && d.oracle.Collation == latin1 ||
			d.onlyCollation() && d.has(``, `^JSON_\w+AGG|^(MIN|FIRST_VALUE)\(\{v_json`) ||
			d.has(``, `^CHARSET`) && d.oracle.Value == `"latin1"` || d.has(`NULL .* variable`, `^JSON_VALID`) && d.ours.Value == "" ||
			d.has(`user variable`, `^COERCIBILITY\(\{`+numericValue)
	}},
	// The same faults reach the text that is made of such a value, to which the manual gives the connection's collation. NULLIF
	// of a time is such a text.
	{"collation of converted values", func(d sourceDifference) bool {
		return d.onlyCollation() &&
			(d.has(`user variable`, `\{(`+numericValue+`|`+temporalValue+`)`) || d.oracle.Collation == latin1) ||
			d.has(`parameter`, `^NULLIF`) && d.sameValue() && d.oracle.Collation == latin1
	}},
	// Not a fault of MySQL: existing indexes on JSON_VALUE have utf8mb4_bin, and serve only comparisons in that collation.
	{"collation of JSON_VALUE", func(d sourceDifference) bool {
		return d.onlyCollation() && d.has(``, `^JSON_VALUE`) && d.oracle.Collation == "utf8mb4_0900_bin"
	}},
	// MySQL truncates a DOUBLE in a user variable to an integer, and rounds every other one. It gives a DATETIME or TIME parameter
	// six fraction digits that were not sent, with which an integer overflow becomes a decimal.
	{"digits of parameters and user variables", func(d sourceDifference) bool {
		return d.asColumn() && (d.has(`user variable`, `\{v_float\}`) ||
			d.ours.Failed && d.hasBoth(`temporal`, ` [-*] `, `\{v_(date)?time`) ||
			d.has(`temporal`, ` / `))
	}},
	// The same six digits make a decimal of what is an integer for a column.
	{"digits of parameters and user variables", func(d sourceDifference) bool {
		return d.hasBoth(`parameter`, temporalValue, ` [-+*%] |MOD`) && d.sameValue() && d.ours.isExact() && d.oracle.isExact()
	}},
	{signedYear, sourceDifference.followsFromSignedYear},
	// Beside a YEAR or BIT, MySQL drops what these types cannot hold. In a bit operation with a DOUBLE, it drops an integer's
	// digits. Its NULLIF returns a text as 0 after comparing it with a number.
	{lostInPlace, func(d sourceDifference) bool {
		return d.asColumn() && d.has(`parameter`, `peers.v_(year|bit)|peers.v_float [&|^]|[&|^] peers.v_float|^NULLIF\(\{`) ||
			d.has(`text|blob`, `^NULLIF\(\{`+temporalValue+`.*`+numericValue) && d.ours.Type == "text" && d.oracle.Type != "text" ||
			d.hasBoth(`text|blob`, `^(IF|CASE |COALESCE|LAG).*\{`+temporalValue, `peers.v_bit`)
	}},
	// In arithmetic with a date, MySQL converts a number to a date, which drops its fraction and the digits of a small quotient.
	{lostInPlace, func(d sourceDifference) bool {
		return d.hasBoth(`parameter`, `peers.`+temporalValue, ` [-+*/%&|^] |DIV|MOD`) &&
			(d.asColumn() || d.has(`double`, ``) && d.within(1e-5) ||
				d.has(``, ` / `) && trimFraction(d.oracle.Value) == `"0"`)
	}},
	// Beside a time, YEAR or BIT, MySQL makes a fractional parameter an integer. It keeps the fraction of a literal, and that of a
	// parameter beside an INT.
	{lostInPlace, func(d sourceDifference) bool {
		if len(d.plain) == 0 {
			return false
		}
		rounded := d.oracle.isExact()
		d.oracle = d.plain[len(d.plain)-1]
		return rounded && d.hasBoth(`double|text`, `peers.v_(date|time|year|bit)`, ` [-+*/%] |MOD`) &&
			d.has(``, `\{v_(decimal|float)`) && d.within(1e-3)
	}},
	// MySQL divides a parameter by an INT with nine fraction digits, by a TIME with ten, and by a YEAR with four.
	{"digits of parameters and user variables", func(d sourceDifference) bool {
		return d.has(`parameter`, `\} / peers.v_time`) && d.differsByLessThan(1e-9) ||
			d.has(`parameter`, `\} / peers.v_year`) && d.differsByLessThan(1e-4)
	}},
	// TIMEDIFF of a date and a number is NULL in MySQL, except that it reads the text of a date in a parameter as 00:20:20.
	{lostInPlace, func(d sourceDifference) bool {
		return d.hasBoth(`text|blob`, `^TIMEDIFF.*\{v_date`, `peers.`+numericValue) && d.ours.Value == "" &&
			(d.asColumn() || re(`^"-?00:20:(19|20)`).MatchString(d.oracle.Value))
	}},
	// In a list that begins with a number, MySQL compares a word as 0, which then equals every other word.
	{lostInPlace, func(d sourceDifference) bool {
		return d.asColumn() && d.has(`parameter`, `^\{(v_bytes|`+textValue+`)\} (NOT )?(IN|BETWEEN) \(?peers.`+numericValue)
	}},
	// Where it expects a TIME, MySQL drops the date, and reads the text 2020-02-28T10:00:00 as 00:20:20.
	{lostInPlace, func(d sourceDifference) bool {
		return d.dateAsTime() && (d.asColumn() || d.has(`text|blob`, ``) && !d.ours.Failed)
	}},
	// MySQL returns a text in a column that it has declared as a number. Scree declares text, or warns of the conversion.
	{lostInPlace, func(d sourceDifference) bool {
		isNumber := d.oracle.isExact() || d.oracle.Type == "real"
		return d.has(`parameter`, `^(IF|CASE |NULLIF)`) && isNumber && d.oracle.Value != "" && numberIn(d.oracle.Value) == nil
	}},
	// MySQL gives a TIME parameter the date 0000-00-00, and reads the text 9:00:00 as the year 9: WEEK(?) is 613566757.
	{"a time of day as a parameter", func(d sourceDifference) bool {
		return d.has(`temporal`, `\{v_time\}`) && d.asColumn() ||
			d.has(`parameter`, `peers.v_time`) && strings.HasPrefix(d.oracle.Value, `"0000-00-00 `) &&
				trimFraction(strings.Replace(d.oracle.Value, "0000-00-00", sourcesDate, 1)) == trimFraction(d.ours.Value) ||
			d.hasBoth(`user variable`, `^TIMEDIFF.*\{v_time\}`, `peers.v_date`) && d.asColumn() ||
			d.has(`text parameter`, `\{v_time\}`) && !d.ours.Failed &&
				(d.asColumn() || d.ours.Value == "" || d.has(``, `peers.v_date`))
	}},
	// MySQL shows the digits of the branch that it takes, unless the plan has a temporary table. Its NULLIF returns a literal as
	// it was converted for the comparison.
	{"types of numeric results", func(d sourceDifference) bool {
		return d.has(`NULL`, `^(IF\(|CASE )`) && d.within(0) ||
			d.hasBoth(``, `(^IF\(|WHEN )\{v_(enum|set|bit)`, `peers.v_decimal`) && d.within(0) ||
			d.asColumn() && (d.has(`NEW`, `^(IF|CASE |COALESCE|ANY_VALUE|LEAST|MIN|MAX).*\{v_float`) ||
				d.has(`literal|view`, `^NULLIF\(\{.*peers.`+numericValue))
	}},
	// MySQL sends six digits of a FLOAT as text, and all of them in the binary protocol.
	{"digits of FLOAT", func(d sourceDifference) bool {
		ours := numberIn(d.ours.Value)
		if ours == nil || !d.has(`routine|NEW`, `^(IF|CASE |COALESCE).*\{v_float`) {
			return false
		}
		x, _ := ours.Float64()
		d.ours.Value = fmt.Sprintf(`"%.6g"`, x)
		return d.within(0)
	}},
	// MySQL casts a variable of these types by its text, and a column by its number.
	{"ENUM and SET variables in CAST", func(d sourceDifference) bool {
		return d.has(`routine|NEW`, `^CAST\(\{v_(set|enum)`) && d.asColumn()
	}},
	// MySQL compares a TIME with a string as text or as a time, depending on which of them is constant. Beside a YEAR it cuts a
	// constant to its year, and in a list with a date it takes all non-dates for equal.
	{"times beside other types", func(d sourceDifference) bool {
		return d.has(``, comparesValues) && (d.hasBoth(``, `peers.(v_bytes|`+textValue+`)`, `peers.v_time`) ||
			d.asColumn() && (d.hasBoth(`literal|view|variable`, temporalValue, `v_year|v_time`) ||
				d.hasBoth(`parameter|literal|user variable`, `peers.`+temporalValue, ` IN |BETWEEN`)))
	}},
	// In MySQL, s IN (date, 'x') is true although both s = date and s = 'x' are false. With a parameter for s it is NULL.
	{"times beside other types", func(d sourceDifference) bool {
		found := map[bool]string{false: `"1"`, true: `"0"`}[d.has(``, ` NOT IN `)]
		return d.hasBoth(`literal|text|user variable`, ` IN .*peers.v_date`, `peers.v_(set|enum)`) && d.has(``, `\{v_bit`) &&
			(d.oracle.Value == found || d.has(`text`, `^\{.* \(peers.v_date`) && d.oracle.Value == "")
	}},
	// MySQL reads a date as 00:20:20 in a variable or in ISO format, and drops the day of a TIMESTAMP literal.
	{"dates where a TIME is expected", func(d sourceDifference) bool {
		return d.asColumn() && (d.has(`literal|user variable`, `^(EXTRACT|ADDTIME|SUBTIME|TIMEDIFF)\(.*\{v_date`) ||
			d.hasBoth(`derived`, `\{v_datetime`, `TIME|HOUR|MINUTE|SECOND`))
	}},
	// What is not a date or a year gives 0 or NULL in MySQL, depending on its source. A DATE parameter has no year.
	{"incomplete dates", func(d sourceDifference) bool {
		return d.asColumn() && (d.has(`routine`, `^UNIX_TIMESTAMP`) || d.has(`temporal`, ` AS YEAR`)) ||
			d.has(`parameter`, `^LAG`) && d.ours.Value == "" && re(`^"[-0:. ]+"$`).MatchString(d.oracle.Value) ||
			d.has(`parameter`, ` AS YEAR`) && d.ours.Value == "" && d.oracle.Value == `"0"`
	}},
	// MySQL returns the byte of a BIT as the digits of an integer, and reads that byte as the text of a time. The type of an opaque
	// value depends on its source.
	{"BIT and hexadecimal literals as strings", func(d sourceDifference) bool {
		return d.has(``, `^(IF|CASE |COALESCE).*v_bit`) && re(`^"\\x0[35]"$`).MatchString(d.oracle.Value) ||
			d.has(``, `^\w*TIME\w*\(.*peers.v_bit`) && d.oracle.Value == "" && !d.oracle.Failed ||
			d.has(`user variable`, `JSON_.*\{v_b`) && strings.Replace(d.oracle.Value, "type250", "type15", 1) == d.ours.Value
	}},
	// MySQL takes a document in a BLOB parameter for an opaque value, and refuses it from any other source. Scree's CAST of bytes
	// fails or warns.
	{"binary strings in JSON", func(d sourceDifference) bool {
		return d.has(`blob|EXECUTE`, `JSON.*\{v_json|OF\(\{v_json|^JSON_VALID`) && d.asColumn() ||
			d.has(``, ` AS JSON`) && strings.Contains(d.oracle.Value, "base64:")
	}},
	// Against its manual, MySQL ignores case when it searches text for a binary string.
	{"LOCATE, INSTR, regular expressions", func(d sourceDifference) bool {
		return d.has(`parameter`, `^INSTR\(\{.*peers.v_bytes`) && d.asColumn()
	}},
}
