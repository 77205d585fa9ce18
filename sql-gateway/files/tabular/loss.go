package tabular

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// loss is something that happens to some cells of a column under a condition.
type loss struct {
	applies bool
	cells   tally
	// message may contain the number of cells as {n} with the plural ending {s}, the first as {example}, and its position as {at}.
	message string
}

func (l loss) occurs() bool { return l.applies && l.cells.n > 0 }

// format fills in the message. more has further placeholders, each followed by its text.
func (l loss) format(more ...string) string {
	return strings.NewReplacer(append(more, "{n}", strconv.Itoa(l.cells.n), "{s}", "s"[:min(l.cells.n-1, 1)],
		"{example}", l.cells.example(), "{at}", l.cells.at.String())...).Replace(l.message)
}

// reportLosses adds a finding for each way in which the stored values of a column differ from its cells. why is the result of
// infer. Messages may also contain the column's {type}, and {read} for how their first cell is read.
func (t *Table) reportLosses(out *Column, why string) {
	c, o := out.values, t.options
	losses := []loss{{o.Defaults[strings.ToLower(out.Name)], tally{n: int(t.Rows) - c.cells.with(0).n},
		" is NULL, not its default, in {n} row{s} without it"}}
	switch k := out.notation; {
	case out.sql.shape != nil:
		losses = append(losses, out.shapeLosses()...)
	case k == text || k == hexadecimal:
		losses = slices.Concat(losses, out.textReasons(why), out.textLosses())
	case numbers.has(k):
		losses = slices.Concat(losses, out.valueLosses(), out.numberLosses())
	case times.has(k) || k == sqlTime:
		losses = slices.Concat(losses, out.valueLosses(), out.timeLosses())
	default:
		losses = append(losses, out.valueLosses()...)
	}
	for _, l := range losses {
		if l.occurs() {
			t.report("column %s%s", out.Name, l.format("{type}", out.Type, "{read}", out.reading(l.cells)))
		}
	}
}

// reading says how the first of some cells is read.
func (out *Column) reading(first tally) string {
	meaning := out.options.meaning(first.value, out.notation)
	if out.sql.name == "YEAR" {
		year, _ := out.appendValue(nil, cell{[]byte(first.value), bare})
		meaning = string(year)
	}
	return first.example() + " is read as " + meaning
}

// remedy names the option that gives an inferred column another type.
func (out *Column) remedy(sqlType, effect string) string {
	if out.requested {
		return ""
	}
	return "; " + out.options.spell("type", out.Name+"="+sqlType) + " " + effect
}

// textReasons says why a column is text, if that may surprise.
func (out *Column) textReasons(why string) []loss {
	c, inferred := out.values, !out.requested && !out.options.AllText
	switch {
	case why != "":
		return []loss{{true, c.values(), " is text, because " + why + out.remedy("TYPE", "converts it")}}
	case c.outlier.n > 0 && (c.cells.with(digitEnds).n*2 >= c.values().n || c.declared != ""):
		return []loss{{inferred, c.outlier, " is text, because of {example} of " + c.outlier.at.file}}
	}
	return []loss{{inferred && parseType(c.declared).notations != 0, c.values(),
		" is text, because " + c.declared + " cannot hold its values"}}
}

func (out *Column) textLosses() []loss {
	const matched = "stored in the spelling and order of the members that match by the column's collation"
	c, o, t, hex := out.values, out.options, out.sql, out.notation == hexadecimal
	target, checked, shortest := o.Target.find(out.Name), maps.Equal(t.members, c.given.members), c.shortest
	if hex {
		shortest = (shortest - len("0x")) / 2
	}
	encoding, onlyBlanks := "", ""
	for _, f := range c.files {
		if encoding = cmp.Or(encoding, f.charset.name); f.cells&(blank|emptyString) == blank {
			onlyBlanks = f.file.Name
		}
	}
	return []loss{
		{t.name == "CHAR", c.cells.with(endsInSpace), ": {type} drops the trailing spaces of {n} value{s}, such as that in {at}"},
		{t.name == "BINARY" && (c.cells.has(hasValue|missing) && shortest < t.length || c.cells.has(emptyString)), c.cells.with(0),
			": shorter values are padded with zero bytes to fit {type}"},
		{t.name == "BIT", c.cells.with(0), ": not all values are numbers, so all are read as the bytes of a BIT value"},
		{t.members != nil && !checked, c.cells.with(0), ": values are " + matched},
		{checked, c.cells.with(notMember), ": {n} value{s} not written as in the type, such as {example}; these are " + matched},
		{out.emptyIsText && !target.NotNull && !strings.HasPrefix(out.Name, "@"), c.cells.with(blank),
			": the empty string, not NULL, is stored for {n} empty cell{s}, first in {at}; " +
				o.spell("fields_defined_null_by", "") + "='' stores NULL"},
		{target != nil && !o.Target.EmptyIsNull && !out.emptyIsText && onlyBlanks != "", c.cells.with(emptyString),
			": the empty cells of " + onlyBlanks + " are NULL, because another file has explicit empty strings"},
		{encoding != "" && (t.isBinary() || t.name == "BIT") && !hex, c.values(),
			": the values are converted from " + encoding + " to UTF-8, so their bytes may differ from those of the file"},
		{c.cells.has(typedString), c.cells.with(typedOther),
			": JSON values such as {example} are stored as text, like the strings of the column"},
		{hex, c.values(), ": values such as {example} are read as hexadecimal"},
		{t.isBinary() && c.file().json, c.values(), ": the JSON strings are stored as they are, not decoded from base64"},
		{!o.keepsSpaces() && t.name != "BIT", c.cells.with(padding),
			": removed the spaces around {n} value{s} without quotes, first in {at}; " + o.spell("all-text", "") + " keeps them"},
	}
}

// valueLosses lists the losses that are not specific to text, numbers or times.
func (out *Column) valueLosses() []loss {
	c, k, others, keep := out.values, out.notation, "", out.remedy("TEXT", "keeps them")
	if len(c.marks) > 1 {
		others = ", as did " + strings.Join(c.marks[1:], " and ")
	}
	return []loss{
		{k == nested && out.sql.name != "VECTOR", c.cells.with(inexactJSON),
			": JSON does not keep all digits or repeated keys of {example}"},
		{out.sql.name == "JSON" && out.requested && c.file().keyed, c.cells.with(nullCell),
			": null is stored as SQL's NULL, not JSON's, in {n} row{s}, first in {at}"},
		{k == nested, c.cells.with(nullInJSON), ": {n} value{s} such as {example} became NULL" + keep},
		{k != nested, c.cells.with(missing), ": {n} value{s} such as {example} became NULL" + others + keep},
		{k != nested || slices.ContainsFunc(c.files, func(f columnFile) bool { return !f.json }), c.cells.with(emptyString),
			": {n} empty string{s}, first in {at}, became NULL" + keep},
		{k == boolean && !slices.Contains([]string{"BOOLEAN", "BOOL", "TINYINT", "BIT"}, out.sql.name), c.values(),
			": true and false, such as {example}, are read as 1 and 0"},
		{k == sqlNumber, c.values(),
			": not all values are numbers in one notation, so the server converts them and may round them to fit {type}"},
	}
}

// dayName matches the names of columns whose integers get a hint on how to convert them to dates.
var dayName = regexp.MustCompile(`((^|\PL)(?i:date|datum|day)|\p{Ll}(Date|Datum|Day))($|\P{Ll})`)

func (out *Column) numberLosses() []loss {
	c, o, t, p := out.values, out.options, out.sql, &out.values.profiles[out.notation]
	all, open, other, target := c.values(), c.disputed(out.notation), out.notation^1, o.Target.find(out.Name)
	rounded, integers, year := out.requested && p.most.needed > t.scale, p.with(fractional).n < all.n, t.name == "YEAR"
	labels := out.requested && !p.has(fractional) && (c.file().dialect.separator != "" || c.cells.has(typedString))
	days := !out.requested && p.most.scale == 0 && dayName.MatchString(c.name)
	return []loss{
		{t.name == "BIT" && c.file().dialect.isDump(), all,
			": values such as {example} are read as numbers, not as the bytes of a BIT value"},
		{p.most.unit != "", all, ": the values are stored without their unit " + p.most.unit},
		{o.Decimal == 0 && (!c.file().dialect.impliesPoint() || p.has(thousands) || integers), open,
			": {read}; " + o.spell("decimal", choices[other].value) + " changes that to " + o.meaning(open.value, other)},
		{year, p.with(shortYear), o.centuryMessage(sqlFirstYear)},
		{year, p.with(zeroYear), ": {example} is read as the year 0000"},
		{!year, p.with(leadingZeros), ": {read}"},
		{!out.requested && !out.literal && t.scale > 0 && (p.paddedScale > p.leastScale || p.paddedScale > 0 && integers), all,
			": the values differ in their number of trailing zeros, which {type} does not keep"},
		{labels && !p.has(negative), p.with(plusSign), ": {read}, without its plus sign"},
		{labels && p.with(scientific|quantity).n == 0, p.with(scientific), ": {example} is read as a number with an exponent"},
		{target != nil && target.AutoIncrement, p.with(zero),
			": {example} gets a generated value unless sql_mode has NO_AUTO_VALUE_ON_ZERO"},
		{rounded, all, ": values with " + count(p.most.needed, "decimal place") + " are rounded to fit {type}"},
		{!rounded && p.has(t.rounds), all,
			": values with " + count(max(p.most.significant, p.most.digits), "digit") + " are rounded to fit {type}"},
		{days && p.most.digits == 8 && all.value >= "19" && all.value < "21", all,
			" is numeric; if it holds dates, convert them with CAST(`" + out.Name + "` AS DATE)"},
		{days && p.most.digits == 5 && all.value >= "2" && all.value < "8", all,
			" is numeric; if it holds spreadsheet serial dates, convert them with '1899-12-30' + INTERVAL `" + out.Name + "` DAY"},
	}
}

func (o *Options) centuryMessage(first int) string {
	first = cmp.Or(o.FirstYear, first)
	return fmt.Sprintf(": two-digit years stand for %d to %d, so {read}; %s changes that", first, first+99, o.spell("first-year", ""))
}

func (out *Column) timeLosses() []loss {
	c, o, t, p := out.values, out.options, out.sql, &out.values.profiles[out.notation]
	effect := "rounded"
	if t.scale == fractionMax && out.notation != sqlTime { // appendClock drops the other digits, so the server has none to round
		effect = "truncated"
	}
	return []loss{
		{out.hasLocalTimes(), c.values(), ": times without a zone are read in the session's time zone"},
		{out.notation == sqlTime, cmp.Or(c.outlier, c.values()),
			": because of values such as {example}, the server converts all to {type} by the rules of SQL"},
		{o.FirstYear == 0, p.with(shortYear), o.centuryMessage(defaultFirstYear)},
		{o.Order == "", c.disputed(out.notation),
			": {read}, like the dates of another column; " + o.spell("date-order", "") + " changes that"},
		{true, p.with(noSeconds), ": {read}, in hours and minutes"},
		{o.Kind == 0, p.with(shifted), ": times are converted to UTC and lose their offsets, so {read}"},
		{o.Kind == 0 && out.requested && t.name != "TIMESTAMP" && !p.has(shifted), p.with(zoned),
			": times are stored in UTC, because " + t.name + " has no time zone"},
		{o.Kind == 0 && !out.requested, p.with(beyondEpoch), " is {type} in UTC, because TIMESTAMP holds only the years 1970 to 2038"},
		{t.name == "DATE", p.with(daytime), ": the times of day are dropped to fit DATE"},
		{t.name == "TIME", p.with(hasDate), ": the dates are dropped to fit TIME"},
		{p.most.needed > t.scale && t.name != "DATE", c.values(),
			": fractions of seconds with " + count(p.most.needed, "digit") + " are " + effect + " to fit {type}"},
	}
}

// reportSpellings adds an example of each spelling that is not SQL's, unless another finding has it. Columns with the same
// spellings share a finding.
func (t *Table) reportSpellings() {
	const spellings = notSQL | decimalComma | thousands | parentheses | trailingMinus | dashFraction | monthName | yearLast |
		swappable | twelveHours
	type group struct {
		notation notation
		seen     traits
	}
	finding, joint := make(map[group]int), make(map[group]string)
	for _, out := range t.Columns {
		g, prefix := group{notation: out.notation}, "column "+out.Name+": "
		var readings []string
		for _, b := range out.values.profiles[out.notation].buckets {
			if !b.has(notSQL) || !b.has(spellings&^g.seen) {
				continue
			}
			g.seen |= b.traits & spellings
			own := out.reading(b.tally)
			if !slices.ContainsFunc(t.Findings, func(f string) bool { return strings.HasPrefix(f, prefix) && strings.Contains(f, own) }) {
				readings = append(readings, own)
			}
		}
		if len(readings) > 0 && joint[g] != "" && g.seen != notSQL {
			t.Findings[finding[g]] += joint[g] + out.Name
			joint[g] = ", "
		} else if len(readings) > 0 {
			finding[g], joint[g] = len(t.Findings), "; likewise in "
			t.report("%s%s", prefix, strings.Join(readings, "; "))
		}
	}
}
