package tabular

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// A column has one decimal separator, one date order and one meaning of the empty cell, even if its files come from different
// programs. This file finds the cells whose reading depends on another file.

// fileEvidence holds what one file shows about a column. The arrays are indexed by the kinds of numbers and dates.
type fileEvidence struct {
	part *layout
	// open is the first cell that has another value as the opposite kind, and proof the first that is invalid as that kind.
	open, proof [monthDay + 1]tally
	// blank counts the empty cells without quotes. emptyString is true if the file has an explicit empty string.
	blank       tally
	emptyString bool
}

// current returns the evidence of the file that is being read.
func (c *column) current() *fileEvidence { return &c.files[len(c.files)-1] }

// addEvidence records a cell of kind k whose value depends on the decimal separator or the date order.
func (c *column) addEvidence(k kind, value []byte, at *position) {
	e := c.current()
	if e.proof[k].n > 0 {
		return
	}
	var room [64]byte
	var either bool
	if k <= commaNumber {
		_, _, either = appendNumber(room[:0], value, decimalOf(k^1))
	} else {
		_, _, either = c.calendar.appendTemporal(room[:0], value, k^1 == dayMonth)
	}
	if either {
		e.open[k].add(value, at)
	} else {
		e.proof[k].add(value, at)
	}
}

// undecided reports whether the file has cells of kind k that could be read otherwise, and none that rules that out.
func (e *fileEvidence) undecided(k kind) bool { return e.open[k].n > 0 && e.proof[k].n == 0 }

// fileKind identifies a decimal separator or a date order in a file.
type fileKind struct {
	part *layout
	kind kind
}

// addProofs records the files in which a column proves kind k.
func (in *inferrer) addProofs(c *column, k kind) {
	for i := range c.files {
		if e := &c.files[i]; e.proof[k].n > 0 {
			in.proofs[fileKind{e.part, k}] = e.proof[k].example() + " of column " + c.name
		}
	}
}

// checkFiles returns a finding if other files decide how the cells of a file are read. It fails if that file shows the opposite in
// another column.
func (in *inferrer) checkFiles(out *Column) (findings []string, err error) {
	c, k, o := out.values, out.kind, in.options
	if in.files == 1 {
		return nil, nil
	}
	if k == text && o.Target != nil && !o.Target.EmptyIsNull && !out.emptyIsText && c.empty.n > 0 {
		if at := slices.IndexFunc(c.files, func(e fileEvidence) bool { return e.blank.n > 0 && !e.emptyString }); at >= 0 {
			first := c.files[at].blank.at
			return []string{fmt.Sprintf("column %s: empty cells, first in %s of %s, are NULL, because %s has explicit empty strings",
				out.Name, first, first.file, c.empty.at.file)}, nil
		}
	}
	if k > monthDay || k <= commaNumber && o.Decimal != 0 || k >= dayMonth && o.Order != "" {
		return nil, nil
	}
	convention := "decimal separator"
	if k >= dayMonth {
		convention = "order of day and month"
	}
	var undecided []*tally
	for i := range c.files {
		e := &c.files[i]
		if !e.undecided(k) {
			continue
		}
		first, agrees := &e.open[k], in.proofs[fileKind{e.part, k}] != ""
		if contrary := in.proofs[fileKind{e.part, k ^ 1}]; contrary != "" && !agrees {
			return nil, fmt.Errorf(
				"%s: column %s: to agree with the other files, %s, but %s has another %s; import the files separately",
				first.at.file, out.Name, c.reading(k, first), contrary, convention)
		}
		if k != pointNumber || e.part.dialect.separator != ',' || strings.Contains(first.value, ",") {
			undecided = append(undecided, first)
		}
	}
	if len(undecided) == 0 {
		return nil, nil
	}
	finding := fmt.Sprintf("column %s: the %s is ambiguous in %s and taken to be the same in all files, so %s",
		out.Name, convention, undecided[0].at.file, c.reading(k, undecided[0]))
	if len(undecided) > 1 {
		finding += "; likewise in " + count(len(undecided)-1, "other file")
	}
	return []string{finding}, nil
}

// reportAbsentColumns names the columns that only some of the files have.
func (s *survey) reportAbsentColumns() {
	t := s.table
	for _, c := range t.Columns {
		files := c.values.files
		if len(files) == len(t.parts) {
			continue
		}
		at := 0 // both lists are in the order of the files
		for at < len(files) && files[at].part == t.parts[at].layout {
			at++
		}
		t.Findings = append(t.Findings, fmt.Sprintf("column %s is not in %s, such as %s, and is NULL in their rows",
			c.Name, count(len(t.parts)-len(files), "file"), t.parts[at].file.Name))
	}
}

// reportPartitions names the columns that directories such as year=2026 stand for and that the file lacks, each once per import.
func (s *survey) reportPartitions(l *layout, source File) {
	directories := cmp.Or(source.Dir, filepath.Dir(source.Name)) + "/" + path.Dir(strings.TrimPrefix(l.file.Name, source.Name))
	for directory := range strings.SplitSeq(filepath.ToSlash(directories), "/") {
		key, _, found := strings.Cut(directory, "=")
		inFile := (!l.grid || s.options.Target == nil) &&
			slices.ContainsFunc(l.names, func(name string) bool { return strings.EqualFold(name, key) })
		if found && key != "" && !inFile && !slices.Contains(s.partitions, key) {
			s.partitions = append(s.partitions, key)
			l.report("if the directory %s is a partition, its column %s is not in the file and not imported", directory, key)
		}
	}
}
