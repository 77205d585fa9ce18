package judge

import "strings"

// knownOfSource is a kind of difference that docs/reference/limitations.md lists under its name.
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

func (d sourceDifference) within(tolerance float64) bool {
	x, y := numberIn(d.ours.Value), numberIn(d.oracle.Value)
	return x != nil && y != nil && isClose(x, y, tolerance)
}

const (
	temporalValue = `v_(date|time)`
	numericValue  = `v_(int|unsigned|small|float|decimal|year|bit)`
	textValue     = `v_(text|set|enum)`
	bitOperation  = `[&|^~]|<<|>>|BIT_COUNT`
)

var knownOfSources = []knownOfSource{
	{"arguments that MySQL refuses", func(d sourceDifference) bool {
		return d.oracle.Failed && !d.ours.Failed && (d.has(`literal|view`, temporalValue) || d.has(`parameter`, `JSON_`))
	}},
	{"mixes that MySQL refuses (1267, 1271, 3854)", func(d sourceDifference) bool {
		return d.has(`user variable|view`, textValue+`.*`+textValue) && (d.oracle.Failed && !d.ours.Failed || d.oracle.Coercibility == 1)
	}},
	{"character set and weight of other types", func(d sourceDifference) bool {
		isText := d.oracle.Type == "text" || d.oracle.Type == "bytes"
		return d.has(`NULL|variable`, `^(COERCIBILITY|CHARSET|COLLATION)\(`) ||
			d.onlyCollation() && (!isText && d.ours.Collation == "" || d.has(``, `JSON_VALUE`))
	}},
	{"collation of converted values", func(d sourceDifference) bool {
		return d.onlyCollation() && (d.has(`user variable`, `\{(`+numericValue+`|`+temporalValue+`)`) ||
			d.oracle.Collation == "latin1_swedish_ci" || d.has(``, `DATE_FORMAT|INSERT\(.*`+temporalValue) ||
			d.has(`NULL`, `COALESCE|IF|CASE `))
	}},
	{"digits of parameters and user variables", func(d sourceDifference) bool {
		return d.has(`parameter|user variable`, ` / `) && d.within(1e-3) || d.has(`double`, `^FORMAT\(`) ||
			d.has(`user variable`, `\{v_float\}`) && (d.has(``, `SIGNED`) || d.has(``, bitOperation))
	}},
	{"a parameter beside a YEAR", func(d sourceDifference) bool { return d.has(`parameter`, `peers.v_year`) }},
	{"types of numeric results", func(d sourceDifference) bool { return d.has(``, `IF\(|CASE `) && d.within(1e-6) }},
	{"NULL and negative options", func(d sourceDifference) bool { return d.has(`NULL`, `WEEK\(|BIN_TO_UUID`) }},
	{"times beside other types", func(d sourceDifference) bool {
		return d.has(``, `[<=>]|BETWEEN| IN |NULLIF`) && d.has(``, temporalValue) && d.has(``, numericValue) ||
			d.has(`variable|parameter`, `v_time.*v_date|v_date.*v_time`) || d.has(`double`, temporalValue+`.* [-+*/] `)
	}},
	{"dates where a TIME is expected", func(d sourceDifference) bool {
		return d.has(`text parameter`, `\{v_time\}|(ADD|SUB)TIME\(`) || d.has(`literal`, `EXTRACT\(DAY_`)
	}},
	{"incomplete dates", func(d sourceDifference) bool { return d.has(``, `UNIX_TIMESTAMP\(\{v_bytes|`+textValue+`\} AS YEAR`) }},
	{"BIT and hexadecimal literals as strings", func(d sourceDifference) bool {
		return d.has(`literal|user variable`, `\{v_bit\}`) && d.oracle.Type == "bytes" || d.has(`parameter`, `IF.*v_bit`) ||
			d.has(`user variable`, `JSON_.*\{v_b`) && strings.Contains(d.oracle.Value, "base64:")
	}},
	{"a binary string as a parameter", func(d sourceDifference) bool {
		return d.has(`parameter`, `\{v_bytes\}|v_bytes.*\{|\{.*v_bytes`) || d.has(`text parameter|EXECUTE`, bitOperation)
	}},
}
