package tabular

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
)

// Table is the table inferred from one or more files.
type Table struct {
	Columns []Column
	Rows    int64
	// Findings describes how the files were interpreted, one sentence each. It begins with one about the format of each file. The
	// others say what was left out or changed.
	Findings []string
	// fileFindings is the number of leading findings that do not depend on the types of the columns.
	fileFindings int
	parts        []*layout
	options      *Options
	proven       notations // see provenNotations
}

func (t *Table) report(format string, args ...any) {
	t.Findings = append(t.Findings, fmt.Sprintf(format, args...))
}

// Column is a column of a Table.
type Column struct {
	Name string
	// Type is the SQL type, such as DECIMAL(18,2).
	Type string
	// Unit is the unit that the file gives next to the values or below the name, such as kg.
	Unit string
	// FullName is the name in the file, if it had to be shortened or differs from another only in case or white space.
	FullName string
	// Key is true if the values are strictly increasing integers and the name suggests a key.
	Key bool
	conversion
	values *column
	// chosen is the type that the user has asked for, if any.
	chosen string
	// renamed is true if the user has chosen the name.
	renamed bool
}

// Warnings returns the findings that say what was left out or changed.
func (t *Table) Warnings() []string { return t.Findings[len(t.parts):] }

// HasLocalTimes reports whether a TIMESTAMP column receives times without a zone, which the session's time zone must interpret.
func (t *Table) HasLocalTimes() bool {
	return slices.ContainsFunc(t.Columns, func(c Column) bool { return c.hasLocalTimes() })
}

func (out *Column) hasLocalTimes() bool {
	return out.sql.name == "TIMESTAMP" && out.values.profiles[out.notation].with(zoned).n < out.values.values().n
}

// InvalidNumber returns an error for the first cell that is left to the server to convert to a number and is none, or nil.
func (t *Table) InvalidNumber() error {
	for _, c := range t.Columns {
		if bad := c.values.profiles[sqlNumber].unread; c.notation == sqlNumber && bad.n > 0 {
			return c.values.errorAt(bad, "%s is not a valid %s, and the values are not all in one notation", bad.example(), c.Type)
		}
	}
	return nil
}

// survey accumulates the columns of all files.
type survey struct {
	*Table
	columns []*column
	byName  map[string][]*column // by lower-case name
	// partitions lists the partition columns that have been reported.
	partitions []string
	// firstFault is that of the first bad row that was left out.
	firstFault error
}

// Survey reads files and infers one table from them. Columns with the same name in different files are merged.
func Survey(ctx context.Context, files []File, o Options) (*Table, error) {
	s := &survey{Table: &Table{options: &o}, byName: make(map[string][]*column)}
	for _, f := range files {
		layouts, err := detectLayouts(ctx, f, &o)
		if err != nil {
			return nil, err
		}
		for _, l := range layouts {
			l.reportUnusedOptions()
			if err := s.add(ctx, l); err != nil {
				return nil, err
			}
			s.reportPartitions(l, f)
		}
	}
	if s.Rows == 0 && s.firstFault != nil {
		return nil, fmt.Errorf("all rows are bad: %w", s.firstFault)
	}
	for _, p := range s.parts {
		s.Findings = append(s.Findings, p.findings...)
	}
	s.dropUnusedColumns()
	if len(s.columns) == 0 && o.Target == nil {
		return nil, fmt.Errorf("%s: the file has no columns", files[0].Name)
	}
	s.nameColumns()
	if err := s.matchNames(o.ExistingColumns); err != nil {
		return nil, err
	}
	s.reportAbsentColumns()
	return s.Table, s.inferTypes()
}

// partSurvey is the state of a survey within one file.
type partSurvey struct {
	*layout
	s    *survey
	rows int
	// footer holds the totals and notes since the last row. They become rows if another row follows.
	footer []*record
	// lastRow is the number of records up to the last row that has values, and emptyRows the number of rows after it.
	lastRow, emptyRows int
	gap                bool // an empty record follows the last row
	empty              tally
	falseTotal         int // the line of the last row if it has the label of a total
	losses             []loss
}

// count adds a record to the loss with the given message, in which {value} stands for the first example.
func (p *partSurvey) count(r *record, message, example string) {
	at := slices.IndexFunc(p.losses, func(l loss) bool { return l.message == message })
	if at < 0 {
		at, p.losses = len(p.losses), append(p.losses, loss{message: message})
	}
	p.losses[at].cells.add([]byte(example), new(p.position(r)))
}

// add reads a whole file and updates the statistics of its columns.
func (s *survey) add(ctx context.Context, l *layout) error {
	p := &partSurvey{layout: l, s: s}
	if err := cmp.Or(p.addColumns(), l.findStyles(ctx)); err != nil {
		return err
	}
	if err := l.scanBody(ctx, s.options.Read, p.addRecord); err != nil {
		return err
	}
	if len(p.footer) > 0 {
		l.end, p.rows = p.lastRow, p.rows-p.emptyRows
	}
	p.describe()
	s.Rows, s.parts = s.Rows+int64(p.rows), append(s.parts, l)
	s.report("%s: %s", l.file.Name, l.format)
	return nil
}

const whiteSpaceLost = "left out {n} cell{s} with only white space, first in {at}"

func (p *partSurvey) addRecord(r *record) error {
	if r.omitted != "" {
		if p.omits = true; p.s.firstFault == nil && r.omitted == badRow {
			p.s.firstFault = p.file.wrap(r.fault)
		}
		p.count(r, "left out {n} "+r.omitted+"{s}, first in {at}: {value}", printable(r.source(), 200))
		return nil
	}
	for _, w := range r.warnings {
		p.count(r, w.message+", in {n} row{s}, first in {at}: {value}", w.example)
	}
	if row := p.isRow(r); p.grid && (!row || r.isEmpty()) {
		if len(r.cells) > 1 || p.width == 1 || row {
			p.empty.add(nil, new(p.position(r)))
		} else if slices.ContainsFunc(r.cells, cell.isWhiteSpace) {
			p.count(r, whiteSpaceLost, "")
		}
		if p.gap = true; row && p.options.Target != nil { // text columns receive its cells, and there is no footer
			return p.addRow(r)
		} else if row {
			p.rows, p.emptyRows = p.rows+1, p.emptyRows+1
		}
		return nil
	}
	total := false
	if p.detectsRows() && len(p.footer) < footerMax && p.rows > 0 {
		total = hasTotalLabel(r)
		if total && p.isSum(r) || !total && p.isNote(r, p.gap || len(p.footer) > 0) {
			p.footer = append(p.footer, r.clone())
			return nil
		}
	}
	for _, earlier := range p.footer {
		if err := p.addRow(earlier); err != nil {
			return err
		}
	}
	p.footer, p.gap, p.lastRow, p.emptyRows, p.falseTotal = nil, false, r.number, 0, 0
	if total {
		p.falseTotal = r.line
	}
	return p.addRow(r)
}

func (p *partSurvey) addRow(r *record) error {
	if err := p.checkWidth(r); err != nil {
		return p.badRecord(err, p.widthRemedies(r)...)
	}
	for i := len(p.names); i < len(r.cells); i++ {
		if whiteSpace := r.cells[i].isWhiteSpace(); p.widens() && (whiteSpace || r.at(i) != "") {
			p.names = append(p.names, make([]string, i+1-len(p.names))...)
		} else if whiteSpace {
			p.count(r, whiteSpaceLost, "")
		}
	}
	if err := p.addColumns(); err != nil {
		return err
	}
	if p.grid && !p.ragged && len(r.cells) < len(p.names) {
		p.count(r, "fewer cells than columns in {n} row{s}, first in {at}; the missing cells are NULL", "")
	}
	if slices.ContainsFunc(p.header, r.repeats) {
		p.count(r, "kept {n} row{s} equal to the header, first in {at}", "")
	} else if p.usualCells > 0 && p.options.Comment == "" && (bytes.HasPrefix(r.raw, []byte("# ")) ||
		p.omits && bytes.HasPrefix(r.raw, []byte("#"))) {
		p.count(r, "kept {n} row{s} beginning with #, first in {at}; "+p.options.spell("comment", "#")+" leaves them out", "")
	}
	at := p.position(r)
	for i, c := range r.cells[:min(len(r.cells), len(p.columns))] {
		if !p.keyed || c.form != absent || len(c.text) > 0 {
			p.columns[i].add(c, &at)
		}
	}
	p.rows++
	return nil
}

// widthRemedies names the options that help with a record that is too wide.
func (p *partSurvey) widthRemedies(r *record) []string {
	switch o := p.options; {
	case p.dialect.gap > 0 && !o.Spaces && len(r.cells) <= p.width:
		return []string{"spaces were taken for the separator, and " + o.spell("separator", `\t`) + " keeps the lines whole"}
	case o.Target != nil || len(r.cells) <= p.width:
		return nil
	case p.rows == 0 && p.skip > 0 && p.width > 1 && len(r.cells) == p.width+1:
		return []string{"if the rows begin with row names, as R writes them, add a name for these to the header",
			"if their last column has no name, use " + o.spell("keep-rows", "")}
	default:
		return []string{o.spell("keep-rows", "") + " adds columns for the other cells",
			o.spell("skip-rows", "") + " skips lines above the header", o.spell("separator", "") + " sets another separator"}
	}
}

// addColumns assigns a column to each name of the file that has none yet. No two cells of a record share a column.
func (p *partSurvey) addColumns() error {
	const all = notations(1<<text - 1)
	for s, i := p.s, len(p.columns); i < len(p.names); i++ {
		name, original, declared := normalizeName(p.names[i]), p.names[i], entry(p.declared, i)
		named := name != ""
		if !named {
			name = fmt.Sprintf("c%d", i+1)
			original = name
		}
		c, err := p.mergeCandidate(name, original)
		switch key := strings.ToLower(name); {
		case err != nil:
			return err
		case c == nil && len(s.columns) == columnsMax:
			return fmt.Errorf("%s has more than %d columns", p.file.Name, columnsMax)
		case c == nil:
			c = &column{heading: heading{name: name, declared: declared}, possible: all, inferable: scalars | 1<<nested}
			c.given, c.key = *p.givenType(i), isKeyName(name)
			s.columns, s.byName[key] = append(s.columns, c), append(s.byName[key], c)
		case min(c.declared, declared) == "DOUBLE" && max(c.declared, declared) == "FLOAT":
			c.declared = "DOUBLE"
		case c.declared != declared: // the values decide
			c.declared = ""
		}
		if c.named = c.named || named; !slices.Contains(c.spellings, original) {
			c.spellings = append(c.spellings, original)
		}
		c.files = append(c.files, columnFile{layout: p.layout, index: i, spelling: original, possible: all})
		p.columns = append(p.columns, c)
	}
	return nil
}

// describe adds the findings about the records of a file.
func (p *partSurvey) describe() {
	keep := p.options.spell("keep-rows", "")
	for _, r := range p.footer {
		why := "is a note below the table"
		if hasTotalLabel(r) {
			why = "is the sum of the rows above it"
		}
		p.report("%s %s and was left out: %s; %s keeps it", p.position(r), why, r, keep)
	}
	if p.falseTotal > 0 {
		p.report("%s %d is labelled as a total but is not the sum of the rows above it, so it is a row", p.unit, p.falseTotal)
	}
	switch kept := p.isRow(&record{cells: slices.Repeat([]cell{{form: bare}}, len(p.names))}); {
	case kept && len(p.footer) > 0 && p.empty.n <= p.emptyRows, p.empty.n == 0:
	case kept && (p.options.Target != nil || p.options.AllText): // text columns keep spaces, or take empty cells as empty strings
		p.report("kept %s without values, first in %s", count(p.empty.n, "row"), p.empty.at)
	case kept:
		p.report("%s without values, first in %s, became NULL in every column", count(p.empty.n, "row"), p.empty.at)
	case p.options.Target != nil:
		p.report("left out %s without values, first in %s", count(p.empty.n, "row"), p.empty.at)
	default:
		p.report("left out %s without values, first in %s; %s keeps them", count(p.empty.n, "row"), p.empty.at, keep)
	}
	for _, l := range p.losses {
		p.report("%s", strings.TrimSuffix(l.format("{value}", l.cells.value), ": "))
	}
}

// dropUnusedColumns removes the columns without a name, a value or an explicit NULL. A separator at the end of each line
// produces one.
func (s *survey) dropUnusedColumns() {
	var kept []*column
	named := slices.ContainsFunc(s.columns, func(c *column) bool { return c.named })
	for _, c := range s.columns {
		if c.index = -1; c.named || c.cells.has(hasValue|missing|nullCell) {
			c.index, kept = len(kept), append(kept, c)
		} else if c.longest > 0 || c.cells.has(emptyString) {
			s.report("column %s has no name and only white space or empty strings, and was left out", c.name)
		} else if !named { // without names, the position of a column is all that identifies it
			s.report("column %s has no values and was left out", c.name)
		}
	}
	s.columns = kept
}
