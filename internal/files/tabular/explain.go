package tabular

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// explain returns the findings about a column: what its conversion changes, and why it is text if that may surprise. requested is
// true if the type was not inferred.
func (in *inferrer) explain(out *Column, requested bool, doubt string) (findings []string) {
	c, o, t := out.values, in.options, parseType(out.Type)
	report := func(format string, args ...any) {
		findings = append(findings, "column "+out.Name+fmt.Sprintf(format, args...))
	}
	remedy := func(sqlType, effect string) string {
		if requested {
			return ""
		}
		return "; " + o.spell("type", out.Name+"="+sqlType) + " " + effect
	}
	if c.cells < in.rows && o.Defaults[strings.ToLower(out.Name)] {
		report(" is NULL, not its default, in %s without it", count(in.rows-c.cells, "row"))
	}
	if out.kind == text {
		explainFixedLength(out, t, report)
		explainMembers(out, report)
		in.explainText(out, t, report)
		if doubt != "" {
			report(" is text, because %s%s", doubt, remedy("TYPE", "converts it"))
		} else if c.contrary.n > 0 && !requested && !o.AllText {
			report(" is text, because %s", in.contradiction(c))
		} else if c.outlier.n > 0 && (c.digits*2 >= c.values || c.declared != "") && !requested && !o.AllText {
			report(" is text, because of %s of %s", c.outlier.example(), c.outlier.at.file)
		} else if parseType(c.declared).kinds != 0 && !requested && !o.AllText {
			report(" is text, because %s cannot hold its values", c.declared)
		}
		if c.strings && c.nonStrings.n > 0 && c.nonStrings.at.unit == "line" {
			report(": JSON values such as %s are stored as text, like the strings of the column", c.nonStrings.example())
		}
		if out.hex {
			report(": values such as %s are read as hexadecimal", c.first.example())
		} else if requested && t.isBinary() && c.values > 0 && c.part.unit == "line" && c.part.dialect.separator == 0 {
			report(": the JSON strings are stored as they are, not decoded from base64")
		}
		if c.trimmed.n > 0 && !out.keepSpaces {
			report(": removed the spaces around %s without quotes, first in %s; %s keeps them",
				count(c.trimmed.n, "value"), c.trimmed.at, o.spell("all-text", ""))
		}
		return findings
	}
	if out.kind == nested && c.lossyJSON.n > 0 {
		report(": JSON does not keep all digits or repeated keys of %s", c.lossyJSON.example())
	}
	if out.kind == nested && requested && c.part.keyed && c.nulls.n > 0 {
		report(": null is stored as SQL's NULL, not JSON's, in %s, first in %s", count(c.nulls.n, "row"), c.nulls.at)
	}
	if out.local {
		report(": times without a zone are read in the session's time zone")
	}
	if out.bits && c.values > 0 && (c.part.dialect.escapes || c.part.dialect.null != "") && out.kind != boolean {
		report(": values such as %s are read as numbers, not as the bytes of a BIT value", c.first.example())
	}
	missing := &c.missing
	if out.kind == nested {
		missing = &c.nullInJSON
	}
	if missing.n > 0 {
		others := ""
		if len(c.marks) > 1 && out.kind != nested {
			others = ", as did " + strings.Join(c.marks[1:], " and ")
		}
		report(": %s such as %s became NULL%s%s", count(missing.n, "value"), missing.example(), others, remedy("TEXT", "keeps them"))
	}
	if c.empty.n > 0 && (out.kind != nested || c.empty.at.unit != "line" || slices.ContainsFunc(c.files, isDelimited)) {
		report(": %s, first in %s, became NULL%s", count(c.empty.n, "empty string"), c.empty.at, remedy("TEXT", "keeps them"))
	}
	switch out.kind {
	case pointNumber, commaNumber:
		in.explainNumbers(out, t, requested, report)
	case dayMonth, monthDay:
		in.explainTemporals(out, t, requested, report)
	case boolean:
		if c.values > 0 && !slices.Contains([]string{"BOOLEAN", "BOOL", "TINYINT", "BIT"}, t.name) {
			report(": true and false, such as %s, are read as 1 and 0", c.first.example())
		}
	case unchecked:
		if t.kinds != temporalKinds {
			report(": not all values are numbers in one notation, so the server converts them and may round them to fit %s", out.Type)
			break
		}
		first := cmp.Or(c.outlier, c.first)
		report(": because of values such as %s, the server converts all to %s by the rules of SQL", first.example(), out.Type)
		if c.fraction > t.scale && t.name != "DATE" {
			report(": fractions of seconds with %s are rounded to fit %s", count(c.fraction, "digit"), out.Type)
		}
	}
	return findings
}

func isDelimited(e fileEvidence) bool { return e.part.dialect.separator != 0 }

// explainText reports the empty cells that become empty strings, and the bytes that decoding changes.
func (in *inferrer) explainText(out *Column, t sqlType, report func(string, ...any)) {
	o := in.options
	var blank tally
	encoding := ""
	for _, e := range out.values.files {
		n := blank.n + e.blank.n
		blank = cmp.Or(blank, e.blank)
		if blank.n = n; e.part.unit == "line" && e.part.charset.String() != "UTF-8" {
			encoding = e.part.charset.String()
		}
	}
	if out.emptyIsText && blank.n > 0 && !o.Target.find(out.Name).NotNull && !strings.HasPrefix(out.Name, "@") {
		report(": the empty string, not NULL, is stored for %s, first in %s; %s='' stores NULL",
			count(blank.n, "empty cell"), blank.at, o.spell("fields_defined_null_by", ""))
	}
	if encoding != "" && (t.isBinary() || t.name == "BIT") && !out.hex && out.values.values > 0 {
		report(": the values are converted from %s to UTF-8, so their bytes may differ from those of the file", encoding)
	}
}

// explainFixedLength reports what CHAR, BINARY and BIT do to strings.
func explainFixedLength(out *Column, t sqlType, report func(string, ...any)) {
	c := out.values
	switch t.name {
	case "CHAR":
		ends := c.spaceEnd
		if out.keepSpaces && c.paddedEnd.n > 0 {
			ends = c.paddedEnd
			ends.n += c.spaceEnd.n
		}
		if ends.n > 0 {
			report(": %s drops the trailing spaces of %s, such as that in %s", out.Type, count(ends.n, "value"), ends.at)
		}
	case "BINARY":
		size := c.shortest
		if out.hex {
			size = (size - len("0x")) / 2
		}
		if c.values+c.missing.n > 0 && size < t.length || c.empty.n > 0 {
			report(": shorter values are padded with zero bytes to fit %s", out.Type)
		}
	case "BIT":
		report(": not all values are numbers, so all are read as the bytes of a BIT value")
	}
}

func (in *inferrer) explainNumbers(out *Column, t sqlType, requested bool, report func(string, ...any)) {
	c, o := out.values, in.options
	r := &c.numbers[out.kind]
	if r.unit != "" {
		report(": the values are stored without their unit %s", r.unit)
	}
	read := func(first *tally) string { return c.reading(out.kind, first) }
	switch both := c.possible&numberKinds == numberKinds; {
	case o.Decimal != 0 || r.separated.n == 0:
	case both && (in.separator != ',' || r.grouped.n > 0 || r.shortest == 0):
		other, _, _ := appendNumber(nil, []byte(r.separated.value), decimalOf(out.kind^1))
		report(": %s; %s changes that to %s", read(&r.separated), o.spell("decimal", string(decimalOf(out.kind^1))), other)
	case !both && r.either.n > 0 && !r.both && (r.pointed > 0 || in.files > 1):
		report(": %s, to agree with the other values", read(&r.either))
	}
	if out.year {
		in.explainYears(out, report)
	} else if r.padded.n > 0 && !out.literal {
		report(": %s", read(&r.padded))
	} else if r.paddedScale > r.shortest && !out.literal && !out.whole && !requested {
		report(": the values differ in their number of trailing zeros, which %s does not keep", out.Type)
	}
	if written := c.part.dialect.separator != 0 || c.strings; requested && written && r.pointed == 0 { // phone numbers and codes
		if r.plus.n > 0 && !r.negative {
			report(": %s, without its plus sign", read(&r.plus))
		}
		if r.exponent.n > 0 {
			report(": %s is read as a number with an exponent", r.exponent.example())
		}
	}
	if o.Target != nil && o.Target.find(out.Name) != nil && o.Target.find(out.Name).AutoIncrement && r.zero.n > 0 {
		report(": %s gets a generated value unless sql_mode has NO_AUTO_VALUE_ON_ZERO", r.zero.example())
	}
	switch most := string(r.greatest); {
	case requested && r.needed > t.scale:
		report(": values with %s are rounded to fit %s", count(r.needed, "decimal place"), out.Type)
	case out.single && r.roundedFloat, slices.Contains([]string{"FLOAT", "DOUBLE", "REAL"}, t.name) && r.roundedDouble:
		report(": values with %d digits are rounded to fit %s", max(r.significant, r.digits), out.Type)
	case requested || r.scale > 0 || !nameHas(c.name, dayWords):
	case len(most) == 8 && (most[:2] == "19" || most[:2] == "20"):
		report(" is numeric; if it holds dates, convert them with CAST(`%s` AS DATE)", out.Name)
	case len(most) == 5 && most >= "20000" && most < "80000": // days since 1899-12-30, from cells that have lost their date format
		report(" is numeric; if it holds spreadsheet serial dates, convert them with '1899-12-30' + INTERVAL `%s` DAY", out.Name)
	}
}

func (in *inferrer) explainYears(out *Column, report func(string, ...any)) {
	r := &out.values.numbers[out.kind]
	if r.shortYear.n > 0 {
		first, remedy := out.yearCalendar().century(), ""
		if in.options.FirstYear == 0 {
			remedy = "; " + in.options.spell("first-year", "") + " changes that"
		}
		year, _ := out.appendValue(nil, cell{[]byte(r.shortYear.value), bare})
		report(": two-digit years stand for %d to %d, so %s is read as %s%s", first, first+99, r.shortYear.example(), year, remedy)
	}
	if r.zeroYear.n > 0 {
		report(": %s is read as the year %s", r.zeroYear.example(), zeroYear)
	}
}

var dayWords = setOf("date datum day")

func (in *inferrer) explainTemporals(out *Column, t sqlType, requested bool, report func(string, ...any)) {
	c, o := out.values, in.options
	r := &c.temporals[out.kind-dayMonth]
	read := func(first *tally) string { return c.reading(out.kind, first) }
	if first := c.calendar.century(); r.shortYear.n > 0 && o.FirstYear == 0 {
		report(": two-digit years stand for %d to %d, so %s; %s or %s changes that",
			first, first+99, read(&r.shortYear), o.spell("first-year", ""), o.spell("date-order", "ymd"))
	}
	if c.may(dayMonth) && c.may(monthDay) && r.ordered.n > 0 && o.Order == "" {
		report(": %s, like the dates of another column; %s changes that", read(&r.ordered), o.spell("date-order", ""))
	}
	if r.minutes.n > 0 {
		report(": %s, in hours and minutes", read(&r.minutes))
	}
	if r.shifted.n > 0 {
		report(": times are converted to UTC and lose their offsets, so %s", read(&r.shifted))
	} else if r.zoned > 0 && requested && t.name != "TIMESTAMP" {
		report(": times are stored in UTC, because %s has no time zone", t.name)
	}
	switch {
	case !requested && r.outside:
		report(" is %s in UTC, because TIMESTAMP holds only the years 1970 to 2038", out.Type)
	case requested && t.name == "DATE" && r.daytime:
		report(": the times of day are dropped to fit DATE")
	case requested && t.name == "TIME" && r.date:
		report(": the dates are dropped to fit TIME")
	}
	if requested && r.needed > t.scale && (t.name != "DATE" || !r.daytime) {
		effect := "rounded"
		if t.scale == fractionMax { // appendTemporal drops the other digits, so the server has none to round
			effect = "truncated"
		}
		report(": fractions of seconds with %s are %s to fit %s", count(r.needed, "digit"), effect, out.Type)
	}
}
