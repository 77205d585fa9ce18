package tabular

import (
	"context"
	"fmt"
	"strings"
)

// Options decide what a file leaves open, or what was found wrongly. The zero value finds everything out.
type Options struct {
	// Encoding is a name of the WHATWG's list, such as windows-1251.
	Encoding string
	// Separator stands between cells.
	Separator byte
	Header    Header
	// Order is that of day and month where both are numbers.
	Order Order
	// Decimal is the character before the fraction of a number: a point or a comma.
	Decimal byte
	// Target is the table that the rows are for, if it is there already.
	Target *Target
	// Read is told how many bytes of the files were read; nil: nobody asks.
	Read func(n int)
}

// Header says whether a file names its columns.
type Header uint8

// Whether a file names its columns.
const (
	AnyHeader Header = iota // to be found out
	WithHeader
	NoHeader
)

// Table is what some files hold together.
type Table struct {
	Columns []Column
	Rows    int64
	// Findings say what was taken for what, a sentence each.
	Findings []string
	parts    []part
}

// Column is a column of a Table.
type Column struct {
	Name string
	// Type is the SQL type, such as DECIMAL(18,2).
	Type string
	// Unit is what the file says beside the values or below the name, such as kg.
	Unit string
	// Key: the values are whole numbers that grow from row to row, and the name is that of a key.
	Key  bool
	kind kind
	// whole: fractions are zeros, which are left out.
	whole bool
	// exact: cells are texts as they are.
	exact bool
}

// part is a file of a table.
type part struct {
	*layout
	// columns are those of the table, by the cells of the file's records; -1: none.
	columns []int
}

// survey collects what files have.
type survey struct {
	Options
	columns []*column
	byName  map[string]int
	table   *Table
}

// Survey reads files that make one table. Columns of the same name belong together.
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
	return s.table, s.decide()
}

// add reads a file to its end.
func (s *survey) add(ctx context.Context, l *layout) error {
	p := part{layout: l}
	meet := func() {
		for i := len(p.columns); i < len(l.names); i++ {
			p.columns = append(p.columns, s.column(l.names[i], i, l))
			if l.declared != nil {
				c := s.columns[p.columns[i]]
				c.declared, c.possible = l.declared[i], 0
			}
		}
	}
	meet()
	notes, err := l.rows(ctx, s.Read, func(cells [][]byte, line int) error {
		meet() // objects may have new names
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
	if l.objects != nil {
		for i, at := range p.columns {
			l.seen[i].restrict(s.columns[at])
		}
	}
	s.table.parts = append(s.table.parts, p)
	s.describe(l, notes)
	return nil
}

// column finds or makes the column for the i-th cell of a file's records.
func (s *survey) column(name string, i int, l *layout) int {
	name = strings.Join(strings.Fields(name), " ")
	if name == "" {
		name = fmt.Sprintf("c%d", i+1)
	}
	key := strings.ToLower(name)
	for n := 2; l.has(key, i); n++ { // the file has the name twice
		key = fmt.Sprintf("%s_%d", strings.ToLower(name), n)
	}
	if at, ok := s.byName[key]; ok {
		return at
	}
	if key != strings.ToLower(name) {
		name += key[len(name):]
	}
	c := newColumn(cutName(name))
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

// has reports whether a cell before the i-th has a name.
func (l *layout) has(key string, i int) bool {
	for _, name := range l.names[:i] {
		if strings.ToLower(strings.Join(strings.Fields(name), " ")) == key {
			return true
		}
	}
	return false
}

// nameMax is MySQL's longest name, in characters.
const nameMax = 64

func cutName(name string) string {
	if r := []rune(name); len(r) > nameMax {
		return strings.TrimSpace(string(r[:nameMax]))
	}
	return name
}

// decide gives the columns their types.
func (s *survey) decide() error {
	have := conventions{s.Decimal, s.Order}
	for _, c := range s.columns {
		c.learn(&have)
	}
	if s.Target != nil && have.decimal == 0 {
		have.decimal = '.' // as programs write numbers
	}
	place := make([]int, len(s.columns)) // in the table
	for i, c := range s.columns {
		k, err := c.decide(have)
		if err != nil {
			return err
		}
		if s.Target == nil {
			s.table.Findings = append(s.table.Findings, c.doubts(k)...)
		}
		if place[i] = -1; c.values+c.missing > 0 || !s.unnamed(i) {
			place[i] = len(s.table.Columns)
			s.table.Columns = append(s.table.Columns, c.result(k, s.table.Rows))
		}
	}
	for _, p := range s.table.parts {
		for i, at := range p.columns {
			p.columns[i] = place[at]
		}
	}
	return nil
}

// unnamed reports whether no file has a name for a column. Such ones come of a separator at the end of each line.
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

// describe says how a file was read.
func (s *survey) describe(l *layout, notes []sampled) {
	name := map[byte]string{',': "commas", ';': "semicolons", '\t': "tabs", '|': "bars"}[l.separator]
	if name == "" {
		name = fmt.Sprintf("%q", l.separator)
	}
	encoding := l.charset.name
	if encoding == "" {
		encoding = "UTF-8"
	}
	found := fmt.Sprintf("%s: %s, cells between %s", l.file.Name, encoding, name)
	switch {
	case l.declared != nil:
		found = l.file.Name + ": Parquet"
	case l.objects != nil:
		found = fmt.Sprintf("%s: %s, JSON objects", l.file.Name, encoding)
	case l.unnamed:
		found += ", without names of columns"
	case l.skip > 1 && l.units == nil || l.skip > 2:
		found += fmt.Sprintf(", rows from record %d on", l.skip+1)
	}
	s.table.Findings = append(s.table.Findings, found)
	for _, n := range notes {
		s.table.Findings = append(s.table.Findings, fmt.Sprintf("%s: line %d is no row and left out: %s", l.file.Name, n.line, strings.TrimSpace(strings.Join(n.cells, " "))))
	}
}
