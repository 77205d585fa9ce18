package tabular

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// A column has one notation and one unit, even if its files come from different programs.

// checkFiles reports the files whose cells are read as other files decide. It fails if such a file shows the opposite in another
// column.
func (t *Table) checkFiles(out *Column) error {
	c, k := out.values, out.notation
	if len(t.parts) == 1 || t.options.selected()&k.family() != 0 {
		return nil
	}
	var undecided tally
	for _, f := range c.files {
		others := f.possible & k.family() &^ (1 << k)
		if others == 0 || f.disputed.n == 0 {
			continue
		}
		if contrary := t.proofIn(f.layout, others); contrary != "" && t.proofIn(f.layout, 1<<k) == "" {
			return c.errorAt(f.disputed, "to agree with the other files, %s, but %s has another %s; import the files separately",
				out.reading(f.disputed), contrary, choices[k].about)
		}
		if k != pointNumber || f.dialect.separator != "," || strings.Contains(f.disputed.value, ",") {
			undecided.add([]byte(f.disputed.value), &f.disputed.at)
		}
	}
	if undecided.n > 0 {
		t.report("column %s: the %s is ambiguous in %s, such as %s, and taken to be the same in all files, so %s",
			out.Name, choices[k].about, count(undecided.n, "file"), undecided.at.file, out.reading(undecided))
	}
	return nil
}

// proofIn describes a cell of a file that leaves its column only one of the given notations. It returns "" if there is none.
func (t *Table) proofIn(l *layout, among notations) string {
	for _, c := range l.columns {
		f := c.files[slices.IndexFunc(c.files, func(f columnFile) bool { return f.layout == l })]
		if only := f.possible & c.inferable; only.isSingle() && only&among&c.possible&t.proven != 0 {
			return f.proof.example() + " of column " + c.name
		}
	}
	return ""
}

// assignUnit sets the unit of a column, and reports if its files or the comment of the existing column disagree about it.
func (t *Table) assignUnit(out *Column) {
	unit, mixed := "", false
	for _, f := range out.values.files {
		own, duration := entry(f.units, f.index), f.durations[f.index] != 0
		if own == "" && (!f.grid || f.units == nil) || duration && out.sql.name == "TIME" {
			continue
		}
		if duration {
			t.report("%s: column %s has durations, which are stored as numbers of %s", f.file.Name, out.Name, own)
		}
		if unit != "" && unit != own {
			t.report("%s: column %s has the unit %q here and %q in another file; values are not converted", f.file.Name, out.Name, own, unit)
			mixed = true
		}
		unit = own
	}
	p := &out.values.profiles[out.notation]
	if out.Unit = cmp.Or(unit, p.most.unit); mixed {
		out.Unit = p.most.unit
	}
	words := strings.NewReplacer("(", " ", ")", " ", "[", " ", "]", " ", ",", " ")
	for _, e := range t.options.ExistingColumns {
		if out.Unit == "" || !strings.EqualFold(e.Name, out.Name) {
			continue
		}
		if _, comment := e.parseComment(); comment == "" && unit != "" {
			t.report("column %s has the unit %q here and none in the table", out.Name, out.Unit)
		} else if comment != "" &&
			!strings.Contains(" "+words.Replace(e.Comment)+" ", " "+strings.TrimSpace(words.Replace(out.Unit))+" ") {
			t.report("column %s has the unit %q here and the comment %q in the table; values are not converted",
				out.Name, out.Unit, shorten(comment))
		}
	}
	if p.has(zoned) && out.sql.name == "DATETIME" {
		out.Unit = cmp.Or(out.Unit, "UTC")
	}
}

// reportAbsentColumns names the columns that only some of the files have.
func (t *Table) reportAbsentColumns() {
	for _, c := range t.Columns {
		if absent := len(t.parts) - len(c.values.files); absent > 0 {
			at := slices.IndexFunc(t.parts, func(l *layout) bool { return !slices.Contains(l.columns, c.values) })
			t.report("column %s is not in %s, such as %s, and is NULL in their rows", c.Name, count(absent, "file"), t.parts[at].file.Name)
		}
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
