package tabular

import "strings"

// Target is a table that is there already and gets the rows of files that programs have written: every record is a row, but for the first ones
// that are to be skipped, and one that names the columns.
type Target struct {
	// Columns are those that the cells of a record are for.
	Columns []TargetColumn
	// Skip is how many records come before the rows.
	Skip int
	// Escapes: a backslash gives the character behind it another meaning.
	Escapes bool
}

// TargetColumn is a column of a Target.
type TargetColumn struct {
	Name string
	// Text: it has cells as they are, also with spaces and empty ones.
	Text bool
}

// find returns a column by its name, or nil.
func (t *Target) find(name string) *TargetColumn {
	for i := range t.Columns {
		if strings.EqualFold(t.Columns[i].Name, name) {
			return &t.Columns[i]
		}
	}
	return nil
}

// isNamedBy reports whether a record has the names of all columns, in whatever order.
func (t *Target) isNamedBy(r sampled) bool {
	seen := make(map[*TargetColumn]bool)
	for _, cell := range r.cells {
		seen[t.find(cell)] = true
	}
	return len(r.cells) == len(t.Columns) && len(seen) == len(t.Columns) && !seen[nil]
}

// arrange says which records are rows, and which column each cell is for.
func (t *Target) arrange(l *layout, records []sampled) {
	l.target, l.skip, l.escapes = t, t.Skip, t.Escapes
	for _, c := range t.Columns {
		l.names = append(l.names, c.Name)
	}
	for _, at := range []int{t.Skip - 1, t.Skip} {
		if at >= 0 && at < len(records) && t.isNamedBy(records[at]) {
			l.names, l.skip = records[at].cells, at+1
			return
		}
	}
}
