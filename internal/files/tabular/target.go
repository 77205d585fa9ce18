package tabular

import "strings"

// Target is an existing table that receives the rows of machine-generated files. Every record is a row, except the first Skip
// records and a header.
type Target struct {
	// Columns lists the columns in the order of a record's cells.
	Columns []TargetColumn
	// Skip is the number of records before the first row.
	Skip int
	// Escapes is true if a backslash escapes the next character.
	Escapes bool
}

// TargetColumn is a column of a Target.
type TargetColumn struct {
	Name string
	// Text is true if the column receives cells verbatim, including surrounding spaces and empty strings.
	Text bool
}

// find returns the column with the given name, or nil.
func (t *Target) find(name string) *TargetColumn {
	for i := range t.Columns {
		if strings.EqualFold(t.Columns[i].Name, name) {
			return &t.Columns[i]
		}
	}
	return nil
}

// isHeader reports whether a record consists of the names of all columns, in any order.
func (t *Target) isHeader(r sampleRecord) bool {
	seen := make(map[*TargetColumn]bool)
	for _, cell := range r.cells {
		seen[t.find(cell)] = true
	}
	return len(r.cells) == len(t.Columns) && len(seen) == len(t.Columns) && !seen[nil]
}

// fillLayout sets the first row of l and the column of each cell. The header, if any, is the last skipped record or the one after
// it.
func (t *Target) fillLayout(l *layout, records []sampleRecord) {
	l.target, l.skip, l.escapes = t, t.Skip, t.Escapes
	for _, c := range t.Columns {
		l.names = append(l.names, c.Name)
	}
	for _, at := range []int{t.Skip - 1, t.Skip} {
		if at >= 0 && at < len(records) && t.isHeader(records[at]) {
			l.names, l.skip = records[at].cells, at+1
			return
		}
	}
}
