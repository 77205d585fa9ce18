package tabular

import (
	"context"
	"fmt"
	"strings"
)

// Options resolves ambiguities and overrides detection. With the zero value, everything is detected.
type Options struct {
	// Encoding is a WHATWG encoding name, such as windows-1251.
	Encoding string
	// Separator is the cell separator.
	Separator byte
	Header    Header
	// Order is the order of day and month in numeric dates.
	Order Order
	// Decimal is the decimal separator: a point or a comma.
	Decimal byte
	// Target is the table that the rows will be loaded into, if it already exists.
	Target *Target
	// Read, if not nil, is called with the number of file bytes read since its last call.
	Read func(n int)
}

// Header specifies whether a file has a header with column names.
type Header uint8

// Values of Header.
const (
	AnyHeader Header = iota // detect it
	WithHeader
	NoHeader
)

// Table is the table inferred from one or more files.
type Table struct {
	Columns []Column
	Rows    int64
	// Findings describes how the files were interpreted, one sentence each.
	Findings []string
	parts    []part
}

// Column is a column of a Table.
type Column struct {
	Name string
	// Type is the SQL type, such as DECIMAL(18,2).
	Type string
	// Unit is the unit that the file gives next to the values or below the name, such as kg.
	Unit string
	// Key is true if the values are strictly increasing integers and the name suggests a key.
	Key  bool
	kind kind
	// whole is true if all fractions are zero and are dropped.
	whole bool
	// exact is true if cells are loaded verbatim as text.
	exact bool
}

// part is one file of a table.
type part struct {
	*layout
	// columns maps each cell of a record to a column of the table, or to -1 if it is dropped.
	columns []int
}

// survey accumulates the columns of all files.
type survey struct {
	Options
	columns []*column
	byName  map[string]int
	table   *Table
}

// Survey reads files and infers one table from them. Columns with the same name are merged.
func Survey(ctx context.Context, files []File, o Options) (*Table, error) {
	s := &survey{Options: o, byName: make(map[string]int), table: new(Table)}
	for _, f := range files {
		l, err := detectLayout(ctx, f, o)
		if err != nil {
			return nil, err
		}
		if err := s.add(ctx, l); err != nil {
			return nil, err
		}
	}
	return s.table, s.inferTypes()
}

// add reads a whole file and updates the statistics of its columns.
func (s *survey) add(ctx context.Context, l *layout) error {
	p := part{layout: l}
	addNewColumns := func() {
		for i := len(p.columns); i < len(l.names); i++ {
			p.columns = append(p.columns, s.column(l.names[i], i, l))
			if l.declared != nil {
				c := s.columns[p.columns[i]]
				c.declared, c.possible = l.declared[i], 0
			}
		}
	}
	addNewColumns()
	notes, err := l.rows(ctx, s.Read, func(cells [][]byte, line int) error {
		addNewColumns() // a JSON object may introduce new names
		for i := range p.columns {
			var value []byte
			if i < len(cells) {
				value = cells[i]
			}
			s.columns[p.columns[i]].add(value, l.file.Name, line)
		}
		s.table.Rows++
		return nil
	})
	if err != nil {
		return err
	}
	if l.jsonObjects != nil {
		for i, at := range p.columns {
			l.seen[i].restrict(s.columns[at])
		}
	}
	s.table.parts = append(s.table.parts, p)
	s.describe(l, notes)
	return nil
}

// column returns the index of the column for cell i of a file's records, and creates the column if necessary.
func (s *survey) column(name string, i int, l *layout) int {
	name = strings.Join(strings.Fields(name), " ")
	if name == "" {
		name = fmt.Sprintf("c%d", i+1)
	}
	key := strings.ToLower(name)
	for n := 2; l.hasNameBefore(key, i); n++ { // duplicate name within the file
		key = fmt.Sprintf("%s_%d", strings.ToLower(name), n)
	}
	if at, ok := s.byName[key]; ok {
		return at
	}
	if key != strings.ToLower(name) {
		name += key[len(name):]
	}
	c := newColumn(truncateName(name))
	if i < len(l.units) {
		c.unit = l.units[i]
	}
	if s.Target != nil {
		if to := s.Target.find(name); to != nil && to.Text {
			c.exact, c.possible = true, 0
		}
	}
	s.byName[key] = len(s.columns)
	s.columns = append(s.columns, c)
	return len(s.columns) - 1
}

// hasNameBefore reports whether a cell before cell i has the normalized name key.
func (l *layout) hasNameBefore(key string, i int) bool {
	for _, name := range l.names[:i] {
		if strings.ToLower(strings.Join(strings.Fields(name), " ")) == key {
			return true
		}
	}
	return false
}

// nameMax is MySQL's maximum length of a column name, in characters.
const nameMax = 64

func truncateName(name string) string {
	if r := []rune(name); len(r) > nameMax {
		return strings.TrimSpace(string(r[:nameMax]))
	}
	return name
}

// inferTypes assigns types to the columns, and drops those that have neither a name nor a value.
func (s *survey) inferTypes() error {
	have := conventions{s.Decimal, s.Order}
	for _, c := range s.columns {
		c.inferConventions(&have)
	}
	if s.Target != nil && have.decimal == 0 {
		have.decimal = '.' // programs use a decimal point
	}
	index := make([]int, len(s.columns)) // of each column in the table; -1: dropped
	for i, c := range s.columns {
		k, err := c.inferKind(have)
		if err != nil {
			return err
		}
		if s.Target == nil {
			s.table.Findings = append(s.table.Findings, c.hints(k)...)
		}
		if index[i] = -1; c.values+c.missing > 0 || !s.unnamed(i) {
			index[i] = len(s.table.Columns)
			s.table.Columns = append(s.table.Columns, c.result(k, s.table.Rows))
		}
	}
	for _, p := range s.table.parts {
		for i, at := range p.columns {
			p.columns[i] = index[at]
		}
	}
	return nil
}

// unnamed reports whether no file names the column. A trailing separator on each line produces such a column.
func (s *survey) unnamed(column int) bool {
	for _, p := range s.table.parts {
		for i, at := range p.columns {
			if at == column && p.names[i] != "" {
				return false
			}
		}
	}
	return true
}

// describe adds findings that say how a file was read.
func (s *survey) describe(l *layout, notes []sampleRecord) {
	name := map[byte]string{',': "commas", ';': "semicolons", '\t': "tabs", '|': "bars"}[l.separator]
	if name == "" {
		name = fmt.Sprintf("%q", l.separator)
	}
	encoding := l.charset.name
	if encoding == "" {
		encoding = "UTF-8"
	}
	found := fmt.Sprintf("%s: %s, separated by %s", l.file.Name, encoding, name)
	switch {
	case l.declared != nil:
		found = l.file.Name + ": Parquet"
	case l.jsonObjects != nil:
		found = fmt.Sprintf("%s: %s, JSON objects", l.file.Name, encoding)
	case l.unnamed:
		found += ", no header"
	case l.skip > 1 && l.units == nil || l.skip > 2:
		found += fmt.Sprintf(", rows start at record %d", l.skip+1)
	}
	s.table.Findings = append(s.table.Findings, found)
	for _, n := range notes {
		s.table.Findings = append(s.table.Findings,
			fmt.Sprintf("%s: line %d is not a row and was skipped: %s", l.file.Name, n.line, strings.TrimSpace(strings.Join(n.cells, " "))))
	}
}
