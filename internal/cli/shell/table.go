package shell

import (
	"bufio"
	"database/sql"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/width"
)

// rowsForWidths is how many rows decide about the widths of columns; later rows may stick out.
const rowsForWidths = 1000

// box prints a table with borders.
type box struct {
	out     io.Writer
	columns []column
	hex     bool // bytes that are no text are printed as hexadecimal numbers
	kept    [][]string
	widths  []int
	opened  bool // the head is printed: no more rows gather to decide about widths
}

func (b *box) head(columns []column) error {
	b.columns = columns
	return nil
}

func (b *box) row(cells []sql.RawBytes) error {
	row := texts(cells)
	if b.hex {
		readable(b.columns, row)
	}
	if b.opened {
		b.line(row, true)
		return nil
	}
	b.kept = append(b.kept, row)
	if len(b.kept) == rowsForWidths {
		b.open()
	}
	return nil
}

func (b *box) end() error {
	if !b.opened {
		if len(b.kept) == 0 {
			return nil
		}
		b.open()
	}
	b.border()
	return nil
}

// measure decides the widths of columns, and returns that of the table.
func (b *box) measure() (total int) {
	b.widths = make([]int, len(b.columns))
	for i, c := range b.columns {
		b.widths[i] = displayWidth(c.name)
		for _, row := range b.kept {
			b.widths[i] = max(b.widths[i], displayWidth(row[i]))
		}
		total += b.widths[i] + len("|  ")
	}
	return total + len("|")
}

// open prints the head, and the rows that were kept.
func (b *box) open() {
	b.measure()
	b.opened = true
	b.border()
	names := make([]string, len(b.columns))
	for i, c := range b.columns {
		names[i] = c.name
	}
	b.line(names, false)
	b.border()
	for _, row := range b.kept {
		b.line(row, true)
	}
	b.kept = nil
}

func (b *box) border() {
	for _, w := range b.widths {
		fmt.Fprint(b.out, "+", strings.Repeat("-", w+2))
	}
	fmt.Fprintln(b.out, "+")
}

func (b *box) line(cells []string, aligned bool) {
	for i, cell := range cells {
		pad := strings.Repeat(" ", max(b.widths[i]-displayWidth(cell), 0))
		if aligned && b.columns[i].numeric() {
			fmt.Fprint(b.out, "| ", pad, cell, " ")
		} else {
			fmt.Fprint(b.out, "| ", cell, pad, " ")
		}
	}
	fmt.Fprintln(b.out, "|")
}

// displayWidth is how many columns of a terminal a text takes.
func displayWidth(s string) (n int) {
	for _, r := range s {
		switch width.LookupRune(r).Kind() {
		case width.EastAsianWide, width.EastAsianFullwidth:
			n += 2
		default:
			if !unicode.Is(unicode.Mn, r) {
				n++
			}
		}
	}
	return n
}

// readable replaces bytes that a terminal cannot show by hexadecimal numbers.
func readable(columns []column, row []string) {
	for i, cell := range row {
		if columns[i].kind == "BIT" && cell != "NULL" || columns[i].binary() && !printable(cell) {
			row[i] = fmt.Sprintf("0x%X", cell)
		}
	}
}

func printable(s string) bool {
	return utf8.ValidString(s) && strings.IndexFunc(s, func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }) < 0
}

// cards prints one line a value, for \G.
type cards struct {
	out     io.Writer
	hex     bool
	columns []column
	wide    int
	n       int
}

func (c *cards) head(columns []column) error {
	c.columns = columns
	for _, col := range columns {
		c.wide = max(c.wide, displayWidth(col.name))
	}
	return nil
}

func (c *cards) row(cells []sql.RawBytes) error {
	row := texts(cells)
	if c.hex {
		readable(c.columns, row)
	}
	c.card(row)
	return nil
}

func (c *cards) card(row []string) {
	c.n++
	stars := strings.Repeat("*", 27)
	fmt.Fprintf(c.out, "%s %d. row %s\n", stars, c.n, stars)
	for i, cell := range row {
		name := c.columns[i].name
		fmt.Fprintf(c.out, "%s%s: %s\n", strings.Repeat(" ", c.wide-displayWidth(name)), name, cell)
	}
}

func (c *cards) end() error { return nil }

// fitted prints a table that is wider than the terminal upright if it is short, and otherwise through a pager that scrolls sideways.
type fitted struct {
	box
	out  *bufio.Writer
	sink *sink
	s    *shell
}

func (f *fitted) head(columns []column) error {
	f.box.out, f.box.hex = f.out, true
	return f.box.head(columns)
}

func (f *fitted) row(cells []sql.RawBytes) error {
	if !f.opened && len(f.kept) == rowsForWidths-1 {
		if err := f.scroll(); err != nil {
			return err
		}
	}
	return f.box.row(cells)
}

// scroll starts a pager if the table is too wide.
func (f *fitted) scroll() error {
	columns, _ := f.s.screen()
	if columns == 0 || f.measure() <= columns {
		return nil
	}
	return f.sink.scrollSideways()
}

// hasLines reports whether a value has several lines, which tear a table apart.
func (f *fitted) hasLines() bool {
	return slices.ContainsFunc(f.kept, func(row []string) bool {
		return slices.ContainsFunc(row, func(cell string) bool { return strings.Contains(cell, "\n") })
	})
}

func (f *fitted) end() error {
	if f.opened {
		return f.box.end()
	}
	columns, height := f.s.screen()
	fits := columns == 0 || f.measure() <= columns || f.sink.paging() || f.s.pager == asIs
	if (!fits || f.hasLines()) && f.s.pager != asIs && len(f.kept)*(len(f.columns)+1) < max(height, 24) {
		c := cards{out: f.out}
		if err := c.head(f.columns); err != nil {
			return err
		}
		for _, row := range f.kept {
			c.card(row)
		}
		return nil
	}
	if !fits {
		if err := f.sink.scrollSideways(); err != nil {
			return err
		}
	}
	return f.box.end()
}
