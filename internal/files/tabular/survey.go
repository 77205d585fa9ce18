package tabular

import (
	"context"
	"errors"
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
	parts        []part
	inferrer     inferrer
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
	return slices.ContainsFunc(t.Columns, func(c Column) bool { return c.local })
}

// InvalidNumber returns an error for the first cell that is left to the server to convert to a number and is none, or nil.
func (t *Table) InvalidNumber() error {
	for _, c := range t.Columns {
		if bad := &c.values.notNumber; c.kind == unchecked && parseType(c.Type).kinds&numberKinds != 0 && bad.n > 0 {
			return fmt.Errorf("%s: column %s: %s is not a valid %s, and the values are not all in one notation",
				bad.at.file, c.Name, bad.example(), c.Type)
		}
	}
	return nil
}

// part is one file of a table.
type part struct {
	*layout
	// columns maps each cell of a record to a column of the table, or to -1 if the column has neither a name nor a value.
	columns []int
}

// survey accumulates the columns of all files.
type survey struct {
	options *Options
	columns []*column
	byName  map[string][]int // by lower-case name
	table   *Table
	// partitions lists the partition columns that have been reported.
	partitions []string
}

// Survey reads files and infers one table from them. Columns with the same name in different files are merged.
func Survey(ctx context.Context, files []File, o Options) (*Table, error) {
	s := &survey{options: &o, byName: make(map[string][]int), table: new(Table)}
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
	for _, p := range s.table.parts {
		s.table.Findings = append(s.table.Findings, p.file.Name+": "+p.format)
	}
	for _, p := range s.table.parts {
		s.table.Findings = append(s.table.Findings, p.findings...)
	}
	s.dropUnusedColumns()
	if len(s.columns) == 0 && o.Target == nil {
		return nil, fmt.Errorf("%s: the file has no columns", files[0].Name)
	}
	s.nameColumns()
	if err := s.table.matchNames(o.ExistingColumns); err != nil {
		return nil, err
	}
	s.reportAbsentColumns()
	return s.table, s.inferTypes()
}

// partSurvey is the state of a survey within one file.
type partSurvey struct {
	part
	s       *survey
	records int // read so far
	rows    int
	// footer holds the totals and notes since the last row. They become rows if another row follows.
	footer []*record
	// lastRow is the number of records up to the last row that has values, and emptyRows the number of rows after it.
	lastRow, emptyRows int
	gap                bool // an empty record follows the last row
	empty, short       tally
	whiteSpace         tally // cells of white space that are in no row or beyond the last column
	falseTotal         int   // the line of the last row if it has the label of a total
	// warnings counts the records with each warning, by message, and messages lists these in order.
	warnings map[string]*tally
	messages []string
}

func (p *partSurvey) column(i int) *column { return p.s.columns[p.columns[i]] }

// add reads a whole file and updates the statistics of its columns.
func (s *survey) add(ctx context.Context, l *layout) error {
	p := &partSurvey{part: part{layout: l}, s: s, lastRow: l.skip, warnings: make(map[string]*tally)}
	l.width = len(l.names)
	for _, c := range s.columns {
		c.numbers[pointNumber].sum, c.numbers[commaNumber].sum = 0, 0
	}
	if err := p.addColumns(); err != nil {
		return err
	}
	if err := l.scan(ctx, s.options.Read, p.addRecord); err != nil {
		return err
	}
	if len(p.footer) > 0 {
		l.end, p.rows = p.lastRow, p.rows-p.emptyRows
	}
	p.describe()
	s.table.Rows += int64(p.rows)
	s.table.parts = append(s.table.parts, p.part)
	return nil
}

func (p *partSurvey) addRecord(r *record) error {
	if p.records++; p.records <= p.skip {
		return nil
	}
	for _, w := range r.warnings {
		if p.warnings[w.message] == nil {
			p.warnings[w.message], p.messages = new(tally), append(p.messages, w.message)
		}
		p.warnings[w.message].add([]byte(w.example), new(p.position(r)))
	}
	if p.grid && (r.isEmpty() || !p.isRow(r)) {
		if len(r.cells) > 1 || p.width == 1 || p.isRow(r) {
			p.empty.add(nil, &position{p.file.Name, p.unit, r.line})
		} else if slices.ContainsFunc(r.cells, cell.isWhiteSpace) {
			p.whiteSpace.add(nil, new(p.position(r)))
		}
		if p.gap = true; p.isRow(r) && p.options.Target != nil { // text columns receive its cells, and there is no footer
			return p.addRow(r)
		} else if p.isRow(r) {
			p.rows, p.emptyRows = p.rows+1, p.emptyRows+1
		}
		return nil
	}
	total := false
	if o := p.options; p.grid && o.Target == nil && !o.KeepRows && o.Dialect != Batch && len(p.footer) < footerMax && p.rows > 0 {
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
	p.footer, p.gap, p.lastRow, p.emptyRows, p.falseTotal = nil, false, p.records, 0, 0
	if total {
		p.falseTotal = r.line
	}
	return p.addRow(r)
}

func (p *partSurvey) addRow(r *record) error {
	at := p.position(r)
	for i := len(p.names); i < len(r.cells); i++ {
		switch whiteSpace := r.cells[i].isWhiteSpace(); {
		case r.at(i) == "" && !whiteSpace:
		case p.options.Target == nil && (p.ragged || p.options.KeepRows):
			p.names = append(p.names, make([]string, i+1-len(p.names))...)
		case whiteSpace:
			p.whiteSpace.add(nil, &at)
		default:
			return p.tooWide(r)
		}
	}
	if err := p.addColumns(); err != nil {
		return err
	}
	if p.grid && !p.ragged && len(r.cells) < len(p.names) {
		p.short.add(nil, &at)
	}
	for i, c := range r.cells[:min(len(r.cells), len(p.columns))] {
		if !p.keyed || c.form != absent || len(c.text) > 0 {
			p.column(i).add(c, &at)
			if times := p.column(i).asTime; times != nil {
				times.add(p.asTime(i, c), &at)
			}
		}
	}
	p.rows++
	return nil
}

func (p *partSurvey) tooWide(r *record) error {
	o := p.options
	columns := fmt.Sprintf("are %d columns", len(p.names))
	if len(p.names) == 1 {
		columns = "is 1 column"
	}
	cause := fmt.Sprintf("%s: %s has %d cells, but there %s", p.file.Name, p.position(r), len(r.cells), columns)
	if o.Target != nil {
		return errors.New(cause)
	}
	if p.rows == 0 && p.skip > 0 && len(p.names) > 1 && len(r.cells) == len(p.names)+1 {
		return fmt.Errorf("%s; if the rows begin with row names, as R writes them, add a name for these to the header, or else use %s",
			cause, o.spell("keep-rows", ""))
	}
	return fmt.Errorf("%s; %s adds columns for the other cells, %s skips lines above the header, %s sets another separator",
		cause, o.spell("keep-rows", ""), o.spell("skip-rows", ""), o.spell("separator", ""))
}

// addColumns assigns a column to each name of the file that has none yet. No two cells of a record share a column.
func (p *partSurvey) addColumns() error {
	s := p.s
	for i := len(p.columns); i < len(p.names); i++ {
		name, original := normalizeName(p.names[i]), p.names[i]
		named := name != ""
		if !named {
			name = fmt.Sprintf("c%d", i+1)
			original = name
		}
		key := strings.ToLower(name)
		at, err := p.mergeCandidate(name, original)
		if err != nil {
			return err
		}
		declared := ""
		if i < len(p.declared) {
			declared = p.declared[i]
		}
		if at < 0 {
			if at = len(s.columns); at == columnsMax {
				return fmt.Errorf("%s has more than %d columns", p.file.Name, columnsMax)
			}
			s.columns = append(s.columns, newColumn(name, calendar{s.options.Order, s.options.FirstYear}))
			s.byName[key], s.columns[at].declared, s.columns[at].decimal = append(s.byName[key], at), declared, s.options.Decimal
			s.columns[at].memberCheck = newMemberCheck(name, s.options)
		}
		c := s.columns[at]
		if c.spelling = original; !slices.Contains(c.spellings, original) {
			c.spellings = append(c.spellings, original)
		}
		c.files = append(c.files, fileEvidence{part: p.layout})
		p.addDurationFile(c, i)
		if c.part, c.named = p.layout, c.named || named; c.declared != declared {
			c.declared = commonType(c.declared, declared)
		}
		if i < len(p.units) && (p.grid || p.units[i] != "") {
			if c.unit != "" && c.unit != p.units[i] {
				const mixed = "column %s has the unit %q here and %q in another file; values are not converted"
				if c.asTime != nil && p.durations[i] != 0 {
					c.unitFindings = append(c.unitFindings, p.file.Name+": "+fmt.Sprintf(mixed, name, p.units[i], c.unit))
				} else {
					p.report(mixed, name, p.units[i], c.unit)
				}
				c.mixedUnits = true
			}
			c.unit = p.units[i]
		}
		p.columns = append(p.columns, at)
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
	if p.whiteSpace.n > 0 {
		p.report("left out %s with only white space, first in %s", count(p.whiteSpace.n, "cell"), p.whiteSpace.at)
	}
	if p.short.n > 0 {
		p.report("fewer cells than columns in %s, first in %s; the missing cells are NULL", count(p.short.n, "row"), p.short.at)
	}
	for _, message := range p.messages {
		w := p.warnings[message]
		p.report("%s, in %s, first in %s%s", message, count(w.n, "row"), w.at, strings.TrimSuffix(": "+w.value, ": "))
	}
}

// dropUnusedColumns removes the columns without a name, a value or an explicit NULL. A separator at the end of each line
// produces one.
func (s *survey) dropUnusedColumns() {
	index := make([]int, len(s.columns))
	var kept []*column
	for i, c := range s.columns {
		if index[i] = -1; c.named || c.values+c.missing.n+c.nulls.n > 0 {
			index[i], kept = len(kept), append(kept, c)
		} else if c.longest > 0 || c.empty.n > 0 {
			s.table.Findings = append(s.table.Findings,
				fmt.Sprintf("column %s has no name and only white space or empty strings, and was left out", c.name))
		}
	}
	s.columns = kept
	for _, p := range s.table.parts {
		for i, at := range p.columns {
			p.columns[i] = index[at]
		}
	}
}
