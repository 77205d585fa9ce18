package tabular

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// inferrer chooses the types of a table's columns.
type inferrer struct {
	options *Options
	rows    int
	// decimal and order resolve ambiguous numbers and dates. They are zero if neither the options nor the files decide.
	decimal byte
	order   Order
	// separator is that of the table's delimited files, or 0. mixed is true if they have different ones.
	separator byte
	mixed     bool
	files     int
	// proofs has a cell for each decimal separator and date order that a file proves.
	proofs map[fileKind]string
}

// inferTypes assigns types to the columns.
func (s *survey) inferTypes() error {
	o, t := s.options, s.table
	t.inferrer = inferrer{options: o, rows: int(t.Rows), files: len(t.parts), proofs: make(map[fileKind]string)}
	for _, p := range t.parts {
		t.inferrer.mixed = t.inferrer.mixed || p.dialect.separator != t.parts[0].dialect.separator
		if d := p.dialect; d.null == "NULL" && d.crIsText {
			t.inferrer.separator = ',' // an SQL shell wrote the file, so numbers are as in a comma-separated one
		} else {
			t.inferrer.separator = cmp.Or(d.separator, t.inferrer.separator)
		}
	}
	t.inferrer.findConventions(s.columns)
	t.fileFindings = len(t.Findings)
	unused := maps.Clone(o.Types)
	for i := range t.Columns {
		c := &t.Columns[i]
		c.chosen = o.Types[strings.ToLower(c.Name)]
		delete(unused, strings.ToLower(c.Name))
	}
	for _, name := range slices.Sorted(maps.Keys(unused)) {
		return fmt.Errorf("%s: there is no column %s", o.spell("type", name+"="+unused[name]), name)
	}
	return t.assignTypes()
}

// assignTypes gives each column its type in the existing table, or else the chosen or inferred one. It replaces the findings about
// the columns.
func (t *Table) assignTypes() error {
	o := t.inferrer.options
	t.Findings = slices.Clone(t.Findings[:t.fileFindings])
	for i := range t.Columns {
		c := &t.Columns[i]
		existing := o.Existing[strings.ToLower(c.Name)]
		switch {
		case o.Target != nil && o.Target.find(c.Name) != nil:
			existing = o.Target.find(c.Name).Type
		case len(o.Existing) == 0 || existing != "":
		case !c.values.named:
			return fmt.Errorf("%s: column %d has no name, and rows are appended by the names of their columns",
				c.values.part.file.Name, i+1)
		default:
			return fmt.Errorf("%s: the table has no column %s", c.values.part.file.Name, c.Name)
		}
		if existing != "" && c.chosen != "" && !strings.EqualFold(existing, c.chosen) {
			t.Findings = append(t.Findings, fmt.Sprintf("column %s is %s in the table, so the type %s has no effect",
				c.Name, existing, c.chosen))
		}
		findings, err := t.inferrer.assignColumn(c, cmp.Or(existing, c.chosen))
		if err != nil {
			return err
		}
		t.Findings = append(t.Findings, findings...)
		t.explainUnit(c)
	}
	t.explainNotations()
	return nil
}

// With returns a copy of the table with the given column names and types, and with findings for these. A column that is changed to
// a text type receives the cells as the files have them. With does not check that values fit the new types; the server does.
func (t *Table) With(columns []Column) (*Table, error) {
	changed := *t
	changed.Columns = slices.Clone(t.Columns)
	for i, c := range columns {
		own := &changed.Columns[i]
		own.renamed = own.renamed || own.Name != c.Name
		if own.Name = c.Name; !strings.EqualFold(own.Type, c.Type) {
			own.chosen = c.Type
		}
	}
	if err := changed.assignTypes(); err != nil {
		return nil, err
	}
	for i, c := range columns {
		own, name := &changed.Columns[i], parseType(c.Type).name
		own.Unit, own.Key = c.Unit, c.Key && !strings.HasSuffix(name, "TEXT") && !strings.HasSuffix(name, "BLOB") && name != "JSON"
		if own.durations && own.Unit == own.values.unit {
			own.Unit = ""
		}
	}
	return &changed, nil
}

// Into returns a copy of the table as if it had been surveyed with the given Options.Existing, Defaults and ExistingColumns.
func (t *Table) Into(existing map[string]string, defaults map[string]bool, columns ...ExistingColumn) (*Table, error) {
	changed, o := *t, *t.inferrer.options
	o.Existing, o.Defaults, o.ExistingColumns = existing, defaults, columns
	changed.Columns, changed.inferrer.options = slices.Clone(t.Columns), &o
	changed.Findings = slices.Clone(t.Findings[:t.fileFindings])
	if err := changed.matchNames(columns); err != nil {
		return nil, err
	}
	changed.fileFindings = len(changed.Findings)
	if err := changed.assignTypes(); err != nil {
		return nil, err
	}
	return &changed, nil
}

// findConventions sets the decimal separator and the date order to those that the options give, or else that some columns prove and
// none contradicts.
func (in *inferrer) findConventions(columns []*column) {
	var proven kinds
	for _, c := range columns {
		for k := pointNumber; k <= monthDay && c.values > 0; k++ {
			if !c.may(k) || c.may(k^1) || c.inferable&(1<<k) == 0 {
				continue
			}
			if k <= commaNumber && c.numbers[k].separated.n > 0 && in.numberDoubt(c, k) == "" ||
				k >= dayMonth && c.temporals[k-dayMonth].ordered.n > 0 && in.temporalDoubt(c, k) == "" {
				proven |= 1 << k
				in.addProofs(c, k)
			}
		}
	}
	in.decimal = cmp.Or(in.options.Decimal, map[kinds]byte{1 << pointNumber: '.', 1 << commaNumber: ','}[proven&numberKinds])
	in.order = cmp.Or(in.options.Order, map[kinds]Order{1 << dayMonth: DayFirst, 1 << monthDay: MonthFirst}[proven&temporalKinds])
}

// assign sets the type of a column and how its cells are converted. If sqlType is empty, the type is inferred.
func (in *inferrer) assign(out *Column, sqlType string) (findings []string, err error) {
	c, o := out.values, in.options
	*out = Column{
		Name: out.Name, FullName: out.FullName, Unit: c.unit, Type: sqlType, values: c, chosen: out.chosen, renamed: out.renamed,
	}
	if c.mixedUnits {
		out.Unit = ""
	}
	doubt := ""
	switch declared := parseType(c.declared); {
	case sqlType != "":
		out.kind, err = in.requestedKind(c, parseType(sqlType))
	case o.AllText:
		out.kind = text
	case c.declared != "" && (declared.kinds == 0 || c.possible&c.inferable&declared.kinds != 0) && c.temporals[0].precise.n == 0:
		out.Type, out.literal = c.declared, true
		if out.kind, err = in.requestedKind(c, declared); c.temporals[0].outside {
			out.Type = strings.Replace(out.Type, "TIMESTAMP", "DATETIME", 1)
		}
	default:
		out.kind, doubt, err = in.inferKind(c)
	}
	if err != nil {
		return nil, err
	}
	if out.Type == "" {
		out.Type = c.sqlType(out.kind, in.rows)
	}
	in.setConversion(out)
	findings, err = in.checkFiles(out)
	return append(findings, in.explain(out, sqlType != "", doubt)...), err
}

func (in *inferrer) setConversion(out *Column) {
	c, o, t := out.values, in.options, parseType(out.Type)
	out.calendar, out.keepSpaces = c.calendar, o.AllText || o.Target != nil
	switch out.kind {
	case pointNumber, commaNumber:
		r := &c.numbers[out.kind]
		out.Unit = cmp.Or(out.Unit, r.unit)
		out.bits = t.name == "BIT"
		out.year, out.single = t.name == "YEAR", t.name == "FLOAT" && t.length <= floatBits
		out.round, out.scale = r.needed > t.scale, t.scale
		out.whole = t.scale == 0 && r.needed == 0
		out.Key = c.ascending && r.scale == 0 && !r.huge && c.values == in.rows && c.values > 0 && t.scale == 0 && isKeyName(c.name) &&
			out.kind == pointNumber && c.declared == ""
	case boolean:
		out.bits = t.name == "BIT"
	case dayMonth, monthDay:
		r := &c.temporals[out.kind-dayMonth]
		out.offset, out.local = t.name == "TIMESTAMP", t.name == "TIMESTAMP" && r.zoned < c.values
		if out.dateOnly = t.name == "DATE" && r.date; r.zoned > 0 && t.name == "DATETIME" {
			out.Unit = cmp.Or(out.Unit, "UTC")
		}
	case unchecked:
		out.local = t.name == "TIMESTAMP"
	case text:
		out.keepSpaces = out.keepSpaces || t.name == "BIT"
		out.hex = !c.notHex && !c.binary && c.values > 0 && c.part.dialect.separator != 0 && t.isBinary()
		if t.name == "ENUM" || t.name == "SET" {
			out.members = out.Type
		}
		if o.Target != nil && o.Target.find(out.Name) != nil && t.name != "BIT" {
			// A file that quotes empty strings writes NULL as an empty cell.
			out.emptyIsText = !o.Target.EmptyIsNull && (c.empty.n == 0 || o.Target.find(out.Name).NotNull)
		}
	}
}

// requestedKind returns the kind that converts the column's cells to a type that was not inferred.
func (in *inferrer) requestedKind(c *column, t sqlType) (kind, error) {
	switch possible := c.possible & t.kinds; {
	case t.kinds == 0:
		return text, nil
	case c.contrary.n > 0 && t.kinds != 1<<nested:
		return 0, fmt.Errorf("%s: column %s: %s", c.contrary.at.file, c.name, in.contradiction(c))
	case t.name == "BIT":
		return in.bitKind(c)
	case possible&numberKinds != 0:
		return in.numberKind(c)
	case possible&temporalKinds != 0 && c.values > 0 && t.name != "TIME" && !c.temporals[0].date && !c.temporals[1].date:
		return 0, fmt.Errorf("%s: column %s: %s is a time without a date", c.first.at.file, c.name, c.first.example())
	case possible&temporalKinds != 0:
		return in.temporalKind(c)
	case possible&(1<<boolean) != 0:
		return boolean, nil
	case t.kinds == 1<<nested:
		return nested, nil
	case t.kinds == temporalKinds && c.notTime.n > 0: // the server would guess: 45123 is 2045-12-03 to it
		first := cmp.Or(c.outlier, c.notTime)
		return 0, fmt.Errorf("%s: column %s: %s is not a valid %s", first.at.file, c.name, first.example(), t.name)
	case t.kinds == temporalKinds && t.name != "TIME" && c.clockOnly.n > 0: // the server would read 10:11:12 as 2010-11-12
		return 0, fmt.Errorf("%s: column %s: %s is a time without a date", c.clockOnly.at.file, c.name, c.clockOnly.example())
	case t.name == "YEAR", // the server has its own rule for two-digit years
		t.kinds != temporalKinds && c.decimal == ',' && c.part.dialect.separator != 0: // the server knows only the point
		first := cmp.Or(c.outlier, c.first)
		return 0, fmt.Errorf("%s: column %s: %s is not a valid %s", first.at.file, c.name, first.example(), t.name)
	}
	return unchecked, nil
}

// contradiction describes the value of a column that contradicts an option.
func (in *inferrer) contradiction(c *column) string {
	value := string(in.options.Order)
	if c.contradicted == "decimal" {
		value = string(in.options.Decimal)
	}
	return c.contrary.example() + " contradicts " + in.options.spell(c.contradicted, value)
}

// bitKind returns the kind of a BIT column. It is text for the raw bytes that INTO OUTFILE, SQL shells and Parquet writers produce.
func (in *inferrer) bitKind(c *column) (kind, error) {
	switch d := c.part.dialect; {
	case c.controls:
		return text, nil
	case c.possible&numberKinds != 0:
		k, err := in.numberKind(c)
		if err != nil || !c.numbers[k].negative && !c.numbers[k].huge {
			return k, err
		}
	case c.may(boolean):
		return boolean, nil
	case c.binary || d.escapes || d.null != "":
		return text, nil
	}
	return 0, fmt.Errorf("%s: column %s: not all values are unsigned integers, which BIT needs", c.first.at.file, c.name)
}

// inferKind chooses the kind of a column. If the cells could be converted but might lose something, the kind is text and doubt says
// why.
func (in *inferrer) inferKind(c *column) (k kind, doubt string, err error) {
	switch {
	case c.possible&c.inferable == 0:
		return text, "", nil
	case c.values == 0 && c.notFinite:
		return pointNumber, "", nil
	case c.values == 0:
		return text, "", nil
	case c.padded.n > 0:
		return text, fmt.Sprintf("%q in %s has spaces that are part of the value", shorten(c.padded.value), c.padded.at), nil
	case c.empty.n > 0 && c.values+c.missing.n+c.empty.n < in.rows:
		return text, "it has both NULL and empty strings, first in " + c.empty.at.String(), nil
	case c.may(nested):
		return nested, "", nil
	case c.may(boolean):
		return boolean, "", nil
	}
	choose, doubtOf, first := in.numberKind, in.numberDoubt, pointNumber
	if c.possible&numberKinds == 0 {
		choose, doubtOf, first = in.temporalKind, in.temporalDoubt, dayMonth
	}
	if k, err = choose(c); err == nil {
		doubt = doubtOf(c, k)
	} else if doubtOf(c, first+1) != "" { // no question is needed if both answers give text
		doubt = doubtOf(c, first)
	}
	if doubt != "" {
		return text, doubt, nil
	}
	return k, "", err
}

// numberKind chooses the decimal separator of a column of numbers.
func (in *inferrer) numberKind(c *column) (kind, error) {
	r := &c.numbers[pointNumber]
	semicolons := func(e fileEvidence) bool { return e.part.dialect.separator == ';' && e.undecided(pointNumber) }
	switch {
	case !c.may(pointNumber):
		return commaNumber, nil
	case !c.may(commaNumber) || r.separated.n == 0 || in.decimal == '.':
		return pointNumber, nil
	case in.decimal == ',':
		return commaNumber, nil
	// Where the comma is the decimal separator, files have semicolons. With another separator, 1.234 beside 987 is still suspect.
	case r.grouped.n == 0 && in.separator != ';' && !slices.ContainsFunc(c.files, semicolons) &&
		(in.separator == ',' || in.separator == 0 || r.shortest > 0 || in.options.Target != nil):
		return pointNumber, nil
	}
	var readings []Reading
	for _, decimal := range ".," {
		meaning, _, _ := appendNumber(nil, []byte(r.separated.value), byte(decimal))
		readings = append(readings, Reading{string(meaning), string(decimal)})
	}
	return 0, in.ambiguous(c, &r.separated, "decimal", readings)
}

// temporalKind chooses the order of day and month in a column of dates.
func (in *inferrer) temporalKind(c *column) (kind, error) {
	first := &c.temporals[0].ordered
	switch {
	case !c.may(dayMonth):
		return monthDay, nil
	case !c.may(monthDay) || first.n == 0 || in.order == DayFirst:
		return dayMonth, nil
	case in.order == MonthFirst:
		return monthDay, nil
	}
	var readings []Reading
	for _, order := range []Order{DayFirst, MonthFirst} {
		meaning, _, _ := c.calendar.appendTemporal(nil, []byte(first.value), order == DayFirst)
		readings = append(readings, Reading{string(meaning), string(order)})
	}
	return 0, in.ambiguous(c, first, "date-order", readings)
}

func (in *inferrer) ambiguous(c *column, first *tally, option string, readings []Reading) error {
	return in.options.ambiguous(
		fmt.Sprintf("%s: %s: %s in column %s can be %s or %s, and no other value resolves the ambiguity",
			first.at.file, first.at, first.value, c.name, readings[0].Meaning, readings[1].Meaning),
		fmt.Sprintf("What does %s in column %s, %s, mean?", first.value, c.name, first.at),
		option, readings...)
}

// numberDoubt returns the reason not to convert a column whose cells all parse as numbers of kind k, or "".
func (in *inferrer) numberDoubt(c *column, k kind) string {
	r := &c.numbers[k]
	if r.inexact && (r.huge || r.digits+r.scale > precisionMax) {
		return "no numeric type holds all of its digits"
	}
	if r.padded.n > 0 {
		return r.padded.example() + " would lose its leading zeros"
	}
	if r.suffixed.n > 0 && !r.signedAmount {
		return r.suffixed.example() + " may be a label or an open range, not a negative number"
	}
	// The separator of thousands is trusted if the kind of file, a value with both separators or an option confirms it.
	if r.either.n > 0 && !c.may(k^1) && r.pointed > 0 && !r.both && in.options.Decimal == 0 &&
		(in.mixed || (k == commaNumber) != (in.separator == ';')) {
		return r.either.example() + " may have a fraction or thousands, and other values have the other decimal separator"
	}
	if r.unit != "" || c.part.dialect.separator == 0 { // other formats distinguish numbers from text
		return ""
	}
	fractions := r.pointed > 0
	const phoneDigits = 9
	switch {
	case r.addresses > 0 && r.addresses == r.grouped.n && !fractions:
		return r.grouped.example() + " looks like an IP address"
	case r.grouped.n > 0 && !fractions && in.options.Decimal == 0 && !r.amount && r.group != '\'':
		return r.grouped.example() + " may be a list or a code"
	case r.group == '.' && !fractions && in.decimal != ',' && in.separator != ';' && !c.may(pointNumber):
		return r.grouped.example() + " may be a version or a code"
	case r.plus.n > 0 && !r.negative && (!fractions || r.plus.n == c.values && r.significant >= phoneDigits && r.digits <= 3):
		return r.plus.example() + " would lose its plus sign"
	case r.exponent.n > 0 && !fractions:
		return r.exponent.example() + " may be a code"
	case r.marked == c.values && !fractions && r.grouped.n == 0:
		return c.first.example() + " may be a label, not a negative number"
	case k == pointNumber && r.paddedScale > 0 && nameHas(c.name, codeWords) && (r.needed > 0 || c.values == in.rows),
		k == pointNumber && r.scale > r.shortest && nameHas(c.name, codeWords),
		// 3.9 beside 3.10: a writer of numbers would give all values the same scale, or drop the zero.
		(k == pointNumber && r.shortest > 0 || k == commaNumber && in.separator == ',') && r.paddedScale > max(r.shortest, 1) &&
			r.scale <= 2 && r.digits <= 2 && !r.leadingZero &&
			!r.negative && r.plus.n == 0:
		return c.first.example() + " may be a version or a code, in which 1.1 and 1.10 differ"
	}
	return ""
}

// temporalDoubt returns the reason not to convert a column whose cells all parse as dates or times of kind k, or "".
func (in *inferrer) temporalDoubt(c *column, k kind) string {
	r := &c.temporals[k-dayMonth]
	switch {
	case r.precise.n > 0:
		return r.precise.example() + " is more precise than a microsecond"
	case r.zoned > 0 && r.zoned < c.values:
		return "only some of its values have a time zone"
	case r.minutes.n > 0 && nameHas(c.name, durationWords):
		return r.minutes.example() + " may be minutes and seconds, or a score"
	case nameHas(c.name, dateWords):
	case r.doubtful.n > 0 && (!r.padded && in.options.Order == "" || nameHas(c.name, codeWords)):
		return r.doubtful.example() + " may be a version or a code"
	}
	return ""
}
