package tabular

import (
	"cmp"
	"slices"
	"strings"
)

// Target is an existing table that receives the rows of machine-generated files. Every record is a row, except a header and those
// that Options.Skip names.
type Target struct {
	// Columns lists the columns in the order of a record's cells.
	Columns []TargetColumn
	// Others lists the table's remaining columns, which files with their own column names may fill.
	Others []TargetColumn
	// EmptyIsNull makes an empty cell without quotes NULL in text columns too.
	EmptyIsNull bool
}

// TargetColumn is a column of a Target.
type TargetColumn struct {
	Name string
	// Type is the SQL type. A text column receives cells verbatim, including surrounding spaces.
	Type                              string
	NotNull, AutoIncrement, Generated bool
	// Optional is true for a column of Others that a header may name, such as an invisible one.
	Optional bool
	// Variable is the name of the user variable that receives the cells, if they are not for a column of the table.
	Variable string
}

// find returns the column with the given name, or nil. t may be nil.
func (t *Target) find(name string) *TargetColumn {
	if t == nil {
		return nil
	}
	return cmp.Or(findColumn(t.Columns, name), findColumn(t.Others, name))
}

func findColumn(columns []TargetColumn, name string) *TargetColumn {
	for i := range columns {
		if strings.EqualFold(columns[i].Name, name) {
			return &columns[i]
		}
	}
	return nil
}

// isHeader reports whether a record consists of the names of all columns, in any order. It may name generated and optional
// columns too.
func (t *Target) isHeader(r *record) bool {
	seen, listed := make(map[*TargetColumn]bool), 0
	for i := range r.cells {
		c := findColumn(t.Columns, r.at(i))
		if c != nil {
			listed++
		} else if c = findColumn(t.Others, r.at(i)); c == nil || !c.Generated && !c.Optional {
			return false
		}
		seen[c] = true
	}
	return listed == len(t.Columns) && len(seen) == len(r.cells)
}

// isHeaderWithVariables reports whether Columns has variables, and a record names all other columns at their positions. If there
// are only variables, it must name these.
func (t *Target) isHeaderWithVariables(r *record) bool {
	if len(r.cells) != len(t.Columns) || !slices.ContainsFunc(t.Columns, func(c TargetColumn) bool { return c.Variable != "" }) {
		return false
	}
	onlyVariables := !slices.ContainsFunc(t.Columns, func(c TargetColumn) bool { return c.Variable == "" })
	for i, c := range t.Columns {
		if (c.Variable == "" || onlyVariables) && !strings.EqualFold(r.at(i), cmp.Or(c.Variable, c.Name)) {
			return false
		}
	}
	return true
}

// findHeader sets the first row of l and the column of each cell. records begins with the last skipped record, if there is one. The
// header is that record or the one after it.
func (t *Target) findHeader(l *layout, records []*record) {
	o := l.options
	for _, c := range t.Columns {
		l.names = append(l.names, c.Name)
	}
	l.skip = o.Skip
	if len(records) > 0 && isSeparatorLine(records[0]) {
		l.skip = max(o.Skip, 1)
	}
	var header *record // the last record that is skipped
	for _, r := range records {
		switch {
		case o.Header == NoHeader:
		case t.isHeaderWithVariables(r):
			l.skip = r.number
			return
		case t.isHeader(r):
			names := r.texts()
			listed := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return findColumn(t.Columns, name) == nil })
			if !slices.EqualFunc(l.names, listed, strings.EqualFold) {
				l.report("the cells go by the names in %s, not by the order of the columns", l.position(r))
			}
			l.names, l.skip = names, r.number
			return
		}
		if r.number <= l.skip || o.Header == WithHeader {
			header = r
		}
		if r.number > l.skip {
			break
		}
	}
	if header != nil {
		l.skip = header.number
		t.reportMisplacedNames(l, header)
	}
}

// reportMisplacedNames reports the cells of a skipped header that name a column other than the one that they are loaded into.
func (t *Target) reportMisplacedNames(l *layout, header *record) {
	var misplaced []string
	for i, c := range t.Columns[:min(len(t.Columns), len(header.cells))] {
		if name := header.at(i); t.find(name) != nil && !strings.EqualFold(name, c.Name) && !strings.HasPrefix(c.Name, "@") {
			misplaced = append(misplaced, name+" into column "+c.Name)
		}
	}
	if len(misplaced) > 0 {
		l.report("cells are loaded by position, because %s does not have the names of all columns: %s",
			l.position(header), strings.Join(misplaced, ", "))
	}
}
