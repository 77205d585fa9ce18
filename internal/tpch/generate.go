// Package tpch generates, loads and runs TPC-H against any MySQL server. Rows are those of the benchmark's own generator; they
// reach the server through LOAD DATA LOCAL INFILE, so loading takes the same path as a user's data.
package tpch

import (
	"io"
	"slices"
	"strconv"
)

// Tables in loading order. Tables of one group are generated together. Region comes last: its rows say that a load is
// complete.
var Tables = [][]string{{"nation"}, {"supplier"}, {"customer"}, {"part", "partsupp"}, {"orders", "lineitem"}, {"region"}}

// Generator makes the rows of one scale. It holds 300 MB of text, of which all comments are pieces. Safe for concurrent use.
type Generator struct {
	scale Scale
	text  []byte
}

var _ Source = (*Generator)(nil)

// NewGenerator prepares the rows of scale s.
func NewGenerator(s Scale) *Generator { return &Generator{scale: s, text: makeText(textBytes)} }

// Generate writes the rows of one group of Tables, one line a row with fields separated by '|', to the writers of the
// tables' names.
func (g *Generator) Generate(group []string, out map[string]io.Writer) error {
	lines := make([]*lineWriter, len(group))
	for i, table := range group {
		lines[i] = &lineWriter{w: out[table]}
	}
	row := g.rowsOf(group[0], lines)
	for i := range g.scale.Rows(group[0]) {
		row(i + 1)
		for _, l := range lines {
			if err := l.flush(lineBuffer); err != nil {
				return err
			}
		}
	}
	for _, l := range lines {
		if err := l.flush(0); err != nil {
			return err
		}
	}
	return nil
}

// rowsOf returns what makes the i-th row of a group's first table, and the rows of the second that belong to it. Rows are made in
// their order, from the first on.
func (g *Generator) rowsOf(table string, out []*lineWriter) func(i int64) {
	switch table {
	case "nation":
		return g.nations(out[0])
	case "region":
		return g.regions(out[0])
	case "supplier":
		return g.suppliers(out[0])
	case "customer":
		return g.customers(out[0])
	case "part":
		return g.parts(out[0], out[1])
	default:
		return g.orders(out[0], out[1])
	}
}

// lineBuffer is how much of a table is written at once.
const lineBuffer = 1 << 18

// lineWriter collects rows as lines.
type lineWriter struct {
	w   io.Writer
	buf []byte
}

// flush writes the lines once there are more than n bytes of them.
func (l *lineWriter) flush(n int) error {
	if len(l.buf) <= n {
		return nil
	}
	_, err := l.w.Write(l.buf)
	l.buf = l.buf[:0]
	return err
}

// int appends a field, as all the methods below do. The last one of a row is text or a number followed by end.
func (l *lineWriter) int(v int64) { l.buf = append(strconv.AppendInt(l.buf, v, 10), '|') }

func (l *lineWriter) text(s string) { l.buf = append(append(l.buf, s...), '|') }

// padded is a name with a number of at least width digits.
func (l *lineWriter) padded(name string, v int64, width int) {
	l.buf = append(l.buf, name...)
	l.digits(v, width)
	l.buf = append(l.buf, '|')
}

func (l *lineWriter) digits(v int64, width int) {
	begin := len(l.buf)
	l.buf = strconv.AppendInt(l.buf, v, 10)
	for len(l.buf)-begin < width {
		l.buf = slices.Insert(l.buf, begin, '0')
	}
}

// money is an amount in cents.
func (l *lineWriter) money(cents int64) {
	if cents < 0 {
		l.buf = append(l.buf, '-')
		cents = -cents
	}
	l.buf = append(strconv.AppendInt(l.buf, cents/100, 10), '.')
	l.digits(cents%100, 2)
	l.buf = append(l.buf, '|')
}

// end is the end of a row: it takes the place of the last field's separator.
func (l *lineWriter) end() { l.buf[len(l.buf)-1] = '\n' }
