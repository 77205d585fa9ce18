package tabular

import (
	"slices"
	"strings"
)

// Surveys, pivot tables and data frames name their columns in two rows. A name of the upper row spans several columns: it is
// repeated, or followed by empty cells. The lower row distinguishes these columns.

// namesAllColumns reports whether the cells of a record are different and not empty, apart from separators at its end.
func namesAllColumns(r *record) bool {
	names := r.texts()
	for len(names) > 0 && names[len(names)-1] == "" {
		names = names[:len(names)-1]
	}
	slices.Sort(names)
	return !slices.Contains(names, "") && len(slices.Compact(names)) == len(names)
}

// joinNames returns the names that two records give together.
func joinNames(upper, lower *record) []string {
	names, group := make([]string, max(len(upper.cells), len(lower.cells))), ""
	for i := range names {
		if upper.at(i) != "" || lower.at(i) == "" {
			group = upper.at(i)
		}
		if names[i] = group; lower.at(i) != group {
			names[i] = strings.TrimSpace(group + " " + lower.at(i))
		}
		if lower.at(i) == "" { // its name spans both rows, and so no further columns
			group = ""
		}
	}
	return names
}

// hasTwoRowsOfNames reports whether the first two records are names. The first must span columns, both together must name every
// column, and the second must differ from the rows in at least two ways.
func hasTwoRowsOfNames(records []*record) bool {
	if len(records) < 3 || records[0].fault != nil || records[1].fault != nil ||
		!slices.ContainsFunc(records[1].texts(), func(text string) bool { return text != "" && !isKnownUnit(text) }) {
		return false
	}
	upper, lower, rows := records[0], records[1], slices.DeleteFunc(slices.Clone(records[2:]), (*record).isEmpty)
	if filled, first := upper.filled(); filled == 0 || filled == 1 && first == 0 || len(rows) == 0 || lower.repeats(upper) {
		return false
	}
	v := vote(lower, rows)
	spanned, signs, seen := 0, v.names, make(map[string]bool)
	for i, name := range joinNames(upper, lower) {
		empty, same := 0, 0
		for _, r := range rows {
			if text := r.at(i); text == "" {
				empty++
			} else if text == lower.at(i) {
				same++
			}
		}
		switch {
		case name == "" && (i == 0 || empty == len(rows)): // the index of a data frame, or a separator at the end
			continue
		case name == "" || seen[name]:
			return false
		case lower.at(i) == "":
			if empty == 0 {
				signs++
			}
		case i > 0 && name != lower.at(i) && (upper.at(i) == "" || upper.at(i) == upper.at(i-1)):
			if spanned++; empty > 0 && empty+same == len(rows) && same > 0 { // a choice of a survey, which its rows repeat
				signs++
			}
		}
		seen[name] = true
	}
	if spanned > 1 && (v.names > 0 || lower.at(0) == "") {
		signs++
	}
	return spanned > 0 && signs > 1 && v.values == 0 && vote(upper, rows).values == 0
}

// readTwoRows takes the names from the first two records.
func (l *layout) readTwoRows(records []*record) {
	l.header, l.names, l.plain = records[:2], joinNames(records[0], records[1]), false
	l.format += ", names in " + l.position(records[0]).String() + " and the next"
	l.report("%s has a second row of names, which were joined with those above them: %s; %s makes it a row",
		l.position(records[1]), records[1], l.options.spell("keep-rows", ""))
	if filled, first := records[2].filled(); l.names[0] == "" && filled == 1 && first == 0 && shapeOf(records[2].at(0)) == wordShape {
		l.header, l.names[0] = records[:3], records[2].at(0) // a data frame has the name of its index in a line of its own
		l.report("%s has the name of the first column: %s", l.position(records[2]), records[2])
	}
	l.skip, l.distinctHeader = l.header[len(l.header)-1].number, vote(records[1], records[2:]).isHeader()
}
