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

	"github.com/scree-db/scree/internal/files/export"
)

// rowsForWidths is the number of rows that determine the column widths. Later rows may overflow their columns.
const rowsForWidths = 1000

// boxPrinter prints a table with borders.
type boxPrinter struct {
	out      io.Writer
	columns  []export.Column
	hex      bool // print unprintable binary values in hexadecimal
	terminal bool // control characters are printed as escapes, which count for the widths
	buffered [][]string
	widths   []int
	opened   bool // the header is printed, so the widths are final and rows are no longer buffered
}

// Head implements export.Writer.
func (b *boxPrinter) Head(columns []export.Column) error {
	b.columns = slices.Clone(columns)
	if b.terminal {
		for i, c := range columns {
			b.columns[i].Name = visible(c.Name)
		}
	}
	return nil
}

// Row implements export.Writer.
func (b *boxPrinter) Row(cells []sql.RawBytes) error {
	row := export.Strings(cells)
	if b.hex {
		hexEncodeBinary(b.columns, row)
	}
	if b.terminal {
		for i, cell := range row {
			row[i] = visible(cell)
		}
	}
	if b.opened {
		b.line(row, true)
		return nil
	}
	b.buffered = append(b.buffered, row)
	if len(b.buffered) == rowsForWidths {
		b.open()
	}
	return nil
}

// End implements export.Writer.
func (b *boxPrinter) End() error {
	if !b.opened {
		if len(b.buffered) == 0 {
			return nil
		}
		b.open()
	}
	b.border()
	return nil
}

// measure computes the column widths and returns the width of the table.
func (b *boxPrinter) measure() (total int) {
	b.widths = make([]int, len(b.columns))
	for i, c := range b.columns {
		b.widths[i] = displayWidth(c.Name)
		for _, row := range b.buffered {
			b.widths[i] = max(b.widths[i], displayWidth(row[i]))
		}
		total += b.widths[i] + len("|  ")
	}
	return total + len("|")
}

// open prints the header and the buffered rows.
func (b *boxPrinter) open() {
	b.measure()
	b.opened = true
	b.border()
	names := make([]string, len(b.columns))
	for i, c := range b.columns {
		names[i] = c.Name
	}
	b.line(names, false)
	b.border()
	for _, row := range b.buffered {
		b.line(row, true)
	}
	b.buffered = nil
}

func (b *boxPrinter) border() {
	for _, w := range b.widths {
		fmt.Fprint(b.out, "+", strings.Repeat("-", w+2))
	}
	fmt.Fprintln(b.out, "+")
}

func (b *boxPrinter) line(cells []string, aligned bool) {
	for i, cell := range cells {
		pad := strings.Repeat(" ", max(b.widths[i]-displayWidth(cell), 0))
		if aligned && b.columns[i].Numeric() {
			fmt.Fprint(b.out, "| ", pad, cell, " ")
		} else {
			fmt.Fprint(b.out, "| ", cell, pad, " ")
		}
	}
	fmt.Fprintln(b.out, "|")
}

// displayWidth returns the number of terminal columns that s occupies.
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

// hexEncodeBinary replaces BIT values and unprintable binary values in row with their hexadecimal form.
func hexEncodeBinary(columns []export.Column, row []string) {
	for i, cell := range row {
		if columns[i].Kind == "BIT" && cell != "NULL" || columns[i].Binary() && !printable(cell) {
			row[i] = fmt.Sprintf("0x%X", cell)
		}
	}
}

func printable(s string) bool {
	return utf8.ValidString(s) && strings.IndexFunc(s, func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }) < 0
}

// verticalPrinter prints one value per line, for \G.
type verticalPrinter struct {
	out       io.Writer
	hex       bool
	columns   []export.Column
	nameWidth int
	n         int
}

// Head implements export.Writer.
func (c *verticalPrinter) Head(columns []export.Column) error {
	c.columns = columns
	for _, col := range columns {
		c.nameWidth = max(c.nameWidth, displayWidth(col.Name))
	}
	return nil
}

// Row implements export.Writer.
func (c *verticalPrinter) Row(cells []sql.RawBytes) error {
	row := export.Strings(cells)
	if c.hex {
		hexEncodeBinary(c.columns, row)
	}
	c.printRow(row)
	return nil
}

func (c *verticalPrinter) printRow(row []string) {
	c.n++
	stars := strings.Repeat("*", 27)
	fmt.Fprintf(c.out, "%s %d. row %s\n", stars, c.n, stars)
	for i, cell := range row {
		name := c.columns[i].Name
		fmt.Fprintf(c.out, "%s%s: %s\n", strings.Repeat(" ", c.nameWidth-displayWidth(name)), name, cell)
	}
}

// End implements export.Writer.
func (c *verticalPrinter) End() error { return nil }

// adaptivePrinter prints a table for a terminal. A result that is too wide is printed vertically if it is short, and otherwise
// through a pager that scrolls horizontally. A short result with multi-line values is also printed vertically.
type adaptivePrinter struct {
	boxPrinter
	out  *bufio.Writer
	sink *sink
	s    *shell
}

// Head implements export.Writer.
func (f *adaptivePrinter) Head(columns []export.Column) error {
	f.boxPrinter.out, f.hex, f.terminal = f.out, true, isTerminal(f.s.Out)
	return f.boxPrinter.Head(columns)
}

// Row implements export.Writer.
func (f *adaptivePrinter) Row(cells []sql.RawBytes) error {
	if !f.opened && len(f.buffered) == rowsForWidths-1 {
		if err := f.pageIfTooWide(); err != nil {
			return err
		}
	}
	return f.boxPrinter.Row(cells)
}

// pageIfTooWide starts a pager if the table is wider than the terminal.
func (f *adaptivePrinter) pageIfTooWide() error {
	columns, _ := f.s.screenSize()
	if columns == 0 || f.measure() <= columns {
		return nil
	}
	return f.sink.scrollSideways()
}

// hasMultilineValue reports whether a buffered value contains a newline, which would break the table layout.
func (f *adaptivePrinter) hasMultilineValue() bool {
	return slices.ContainsFunc(f.buffered, func(row []string) bool {
		return slices.ContainsFunc(row, func(cell string) bool { return strings.Contains(cell, "\n") })
	})
}

// End implements export.Writer.
func (f *adaptivePrinter) End() error {
	if f.opened {
		return f.boxPrinter.End()
	}
	columns, height := f.s.screenSize()
	fits := columns == 0 || f.measure() <= columns || f.sink.paging() || f.s.pager == asIs
	if (!fits || f.hasMultilineValue()) && f.s.pager != asIs && len(f.buffered)*(len(f.columns)+1) < max(height, 24) {
		c := verticalPrinter{out: f.out}
		if err := c.Head(f.columns); err != nil {
			return err
		}
		for _, row := range f.buffered {
			c.printRow(row)
		}
		return nil
	}
	if !fits {
		if err := f.sink.scrollSideways(); err != nil {
			return err
		}
	}
	return f.boxPrinter.End()
}
