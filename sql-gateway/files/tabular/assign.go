package tabular

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// inferTypes assigns the first types to the columns of a survey.
func (t *Table) inferTypes() error {
	t.proven, t.fileFindings = t.provenNotations(), len(t.Findings)
	for _, name := range slices.Sorted(maps.Keys(t.options.Types)) {
		at := slices.IndexFunc(t.Columns, func(c Column) bool { return strings.ToLower(c.Name) == name })
		if at < 0 {
			return fmt.Errorf("%s: there is no column %s", t.options.spell("type", name+"="+t.options.Types[name]), name)
		}
		t.Columns[at].chosen = t.options.Types[name]
	}
	return t.assignTypes()
}

// assignTypes gives each column its type in the existing table, or else the chosen or inferred one. It replaces the findings about
// the columns.
func (t *Table) assignTypes() error {
	o := t.options
	t.Findings = slices.Clone(t.Findings[:t.fileFindings])
	for i := range t.Columns {
		c := &t.Columns[i]
		existing, file := o.existingType(c.Name), c.values.file().file.Name
		switch {
		case existing != "" && c.chosen != "" && !strings.EqualFold(existing, c.chosen):
			t.report("column %s is %s in the table, so the type %s has no effect", c.Name, existing, c.chosen)
		case existing != "" || len(o.Existing) == 0:
		case !c.values.named:
			return fmt.Errorf("%s: column %d has no name, and rows are appended by the names of their columns", file, i+1)
		default:
			return fmt.Errorf("%s: the table has no column %s", file, c.Name)
		}
		if err := t.assign(c, cmp.Or(existing, c.chosen)); err != nil {
			return err
		}
	}
	t.reportSpellings()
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
		large := strings.HasSuffix(name, "TEXT") || strings.HasSuffix(name, "BLOB") || parseType(c.Type).isDocument() ||
			own.sql.shape != nil
		own.Unit, own.Key = c.Unit, c.Key && !large
		if name == "TIME" && durationUnits[own.Unit] != 0 {
			own.Unit = ""
		}
	}
	return &changed, nil
}

// Into returns a copy of the table as if it had been surveyed with the given Options.Existing, Defaults and ExistingColumns.
func (t *Table) Into(existing map[string]string, defaults map[string]bool, columns ...ExistingColumn) (*Table, error) {
	changed, o := *t, *t.options
	o.Existing, o.Defaults, o.ExistingColumns = existing, defaults, columns
	changed.Columns, changed.options = slices.Clone(t.Columns), &o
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

// assign sets the type of a column and how its cells are converted. If requested is empty, the type is inferred.
func (t *Table) assign(out *Column, requested string) (err error) {
	c, o, why := out.values, t.options, ""
	out.Type, out.conversion = requested, conversion{options: o, notation: text, requested: requested != ""}
	if !out.requested && !o.AllText {
		out.Type = t.declaredShapeType(out)
	}
	if out.sql = parseType(out.Type); out.sql.shape != nil {
		return t.assignShapes(out)
	}
	switch declared := parseType(c.declared); {
	case out.requested:
		out.notation, err = t.notationFor(c, parseType(requested))
	case o.AllText:
	case c.declared != "" && (declared.notations == 0 || c.possible&c.inferable&declared.notations != 0) &&
		(declared.notations != times || !c.profiles[dayFirst].has(beyondMicros)):
		out.Type, out.literal = c.declared, true
		if out.notation, err = t.notationFor(c, declared); c.profiles[dayFirst].has(beyondEpoch) {
			out.Type = strings.Replace(out.Type, "TIMESTAMP", "DATETIME", 1)
		}
	default:
		out.notation, why, err = t.infer(c)
	}
	if err != nil {
		return err
	}
	out.Type = cmp.Or(out.Type, c.sqlType(out.notation, int(t.Rows)))
	if o.Kind != 0 && !out.requested && c.profiles[out.notation].has(zoned) { // see NewDecoder
		out.Type = strings.Replace(out.Type, "DATETIME", "TIMESTAMP", 1)
	}
	out.sql = parseType(out.Type)
	p := &c.profiles[out.notation]
	out.Key = c.key && numbers.has(out.notation) && !p.has(negative|huge) && p.most.scale == 0 && out.sql.scale == 0 &&
		c.values().n == int(t.Rows) && t.Rows > 0 && c.declared == "" && c.possible.has(pointNumber)
	out.round = p.most.needed > out.sql.scale
	if target := o.Target.find(out.Name); target != nil && out.sql.notations == 0 {
		// A file that quotes empty strings writes NULL as an empty cell.
		out.emptyIsText = !o.Target.EmptyIsNull && (!c.cells.has(emptyString) || target.NotNull)
	}
	t.reportLosses(out, why)
	t.assignUnit(out)
	return t.checkFiles(out)
}

// notationFor returns the notation that converts the cells of a column to a type that was not inferred.
func (t *Table) notationFor(c *column, to sqlType) (notation, error) {
	candidates, d, bit := c.possible&to.notations, c.file().dialect, to.name == "BIT"
	if candidates == 0 && to.notations == times { // the server would guess at other forms: 45123 is 2045-12-03 to it
		candidates = c.possible & (1 << sqlTime)
	}
	k := min(candidates.first(), text)
	p := &c.profiles[k]
	switch {
	case to.isBinary() && c.possible.has(hexadecimal) && c.cells.traits&(hasValue|missing) == hasValue && d.separator != "":
		return hexadecimal, nil
	case to.notations == 0, bit && (c.cells.has(controlByte) || k == text && (c.cells.has(binaryString) || d.isDump())):
		return text, nil // dumps and Parquet files have BIT values as raw bytes
	case to.isDocument():
		return nested, nil
	case bit && (k == text || p.has(negative|huge)):
		return k, c.errorAt(c.values(), "not all values are unsigned integers, which BIT needs")
	case to.name != "TIME" && p.with(hasClock).n > p.with(hasClock|hasDate).n: // the server would read 10:11:12 as 2010-11-12
		return k, c.errorAt(p.with(hasClock), "%s is a time without a date", p.with(hasClock).example())
	case k != text:
		return t.choose(c, candidates)
	case to.notations == times, to.name == "YEAR", t.options.Decimal == ',' && d.separator != "": // the server has other rules
		first := cmp.Or(c.outlier, c.values())
		return k, c.errorAt(first, "%s is not a valid %s", first.example(), to.name)
	}
	return sqlNumber, nil
}
