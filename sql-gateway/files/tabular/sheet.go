package tabular

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// sheetReader reads the rows of a sheet. It accounts for all text of a cell: that is the value, a formula, a phonetic guide or an
// extension, or else the sheet is refused.
type sheetReader struct {
	sheetCells
	record record
	merged tally // ranges of merged cells, which follow the rows
}

// xmlCell is the element c.
type xmlCell struct {
	Name       string     `xml:"r,attr"`
	Kind       string     `xml:"t,attr"`
	Style      int        `xml:"s,attr"`
	Values     []xmlText  `xml:"v"`
	Inline     []richText `xml:"is"`
	Formulas   []struct{} `xml:"f"`
	Extensions []struct{} `xml:"extLst"`
	xmlText
}

// scan calls fn with each row of a sheet, including the empty rows that the file omits.
func (s *sheetReader) scan(part *xmlMeter, fn func(*record) error) error {
	limit := &io.LimitedReader{R: part, N: recordMax}
	d, r, inData, inRow := xml.NewDecoder(bufio.NewReaderSize(limit, 1<<16)), &s.record, false, false
	for {
		token, err := d.Token()
		switch e := token.(type) {
		case xml.CharData:
			if inData && len(bytes.TrimSpace(e)) > 0 {
				err = fmt.Errorf("the text %s after the start of row %d is in no cell", shorten(string(e)), r.line)
			}
		case xml.StartElement:
			switch name := e.Name.Local; {
			case name == "sheetData":
				inData = true
			case name == "mergeCell":
				s.merged.add([]byte(attribute(e, "ref")), new(position))
			case name == "extLst":
				err = d.Skip()
			case name == "row" && inData && !inRow:
				inRow, limit.N, err = true, recordMax, s.startRow(attribute(e, "r"), fn)
			case name == "c" && inRow:
				err = s.readCell(d, &e)
			case name == "c", name == "row" && inRow:
				err = errors.New("a cell is outside the rows")
			}
		case xml.EndElement:
			if inData = inData && e.Name.Local != "sheetData"; inRow && e.Name.Local == "row" {
				for len(r.cells) > 0 && len(r.cells[len(r.cells)-1].text) == 0 { // cells that have only a style
					r.cells = r.cells[:len(r.cells)-1]
				}
				inRow, err = false, fn(r)
			}
		}
		if part.keep(0); inRow {
			part.keep(recordMax - int(limit.N))
		}
		switch {
		case limit.N <= 0:
			return fmt.Errorf("row %d is larger than %d MiB", r.line, recordMax>>20)
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
	}
}

// startRow begins the row with the given number, after it has called fn with the empty rows before it.
func (s *sheetReader) startRow(number string, fn func(*record) error) error {
	const rowsMax = 1 << 20
	r := &s.record
	line, err := strconv.Atoi(cmp.Or(number, strconv.Itoa(r.line+1)))
	if err != nil || line <= r.line || line > rowsMax {
		return fmt.Errorf("invalid row number %s after row %d", shorten(number), r.line)
	}
	for err == nil && r.line < line {
		if *r = (record{cells: r.cells[:0], line: r.line + 1}); r.line < line {
			err = fn(r)
		}
	}
	return err
}

// readCell appends a cell to the record, after empty ones for the columns that the file omits.
func (s *sheetReader) readCell(d *xml.Decoder, start *xml.StartElement) (err error) {
	var c xmlCell
	r, column := &s.record, 0
	if err := d.DecodeElement(&c, start); err != nil {
		return fmt.Errorf("row %d: %w", r.line, err)
	}
	for _, letter := range strings.ToUpper(strings.Trim(c.Name, "$0123456789")) {
		if column = column*26 + int(letter-'A') + 1; letter < 'A' || letter > 'Z' || column > columnsMax {
			column = columnsMax + 1
		}
	}
	if column = cmp.Or(column, len(r.cells)+1); column <= len(r.cells) || column > columnsMax {
		return fmt.Errorf("invalid cell %s in row %d", shorten(c.Name), r.line)
	}
	for len(r.cells) < column {
		r.cells = append(r.cells, cell{form: bare})
	}
	if r.cells[column-1], err = s.convert(r, &c); err != nil {
		return fmt.Errorf("malformed cell in row %d, column %d: %w", r.line, column, err)
	}
	return nil
}

// sheetCells holds what the cells of all sheets refer to.
type sheetCells struct {
	shared   sharedStrings
	formats  []*numberFormat // by style
	from1904 bool
	// uncalculated is true if the workbook asks for its formulas to be calculated when it is opened.
	uncalculated bool
}

// text returns the content of a cell of r, and whether it is a string.
func (s *sheetCells) text(r *record, c *xmlCell) (value string, isString bool, err error) {
	switch {
	case c.hasText():
		return "", false, errStrayText
	case len(c.Values) > 1 || len(c.Inline) > 1:
		return "", false, errors.New("more than one value")
	case len(c.Values) == 1 && len(c.Values[0].Children) > 0:
		return "", false, fmt.Errorf("unexpected element %s in a value", shorten(c.Values[0].Children[0].XMLName.Local))
	case len(c.Values) == 1:
		value = c.Values[0].Text
	}
	for _, inline := range c.Inline {
		raw, raised, err := inline.join()
		if err != nil || value == "" {
			return decodeSheetString(r, raw, raised), true, err
		} else if raw != "" && (raw != value || c.Kind == "s") {
			return "", false, fmt.Errorf("both the value %s and the inline string %s", shorten(value), shorten(raw))
		}
	}
	if c.Kind == "s" && value != "" {
		value, err = s.shared.get(r, value)
		return value, true, err
	}
	return decodeSheetString(r, value, false), len(c.Values) > 0 && (c.Kind == "str" || c.Kind == "inlineStr"), nil
}

func (s *sheetCells) convert(r *record, c *xmlCell) (cell, error) {
	value, isString, err := s.text(r, c)
	switch formula := len(c.Formulas) > 0; {
	case value == "" && isString:
		r.warn("an empty string, as a value or as the result of a formula, is read as an empty cell")
	case value == "" && formula:
		r.warn("a formula without a saved result is read as an empty cell")
	case value == "0" && formula && s.uncalculated:
		r.warn("a formula's saved result 0 may be a placeholder: open and save the workbook to calculate it")
	}
	switch {
	case err != nil, value == "", c.Kind == "e":
		return cell{[]byte(value), bare}, err
	case isString:
	case c.Kind == "b":
		if b, err := strconv.ParseBool(value); err == nil {
			return cell{strconv.AppendBool(nil, b), truth}, nil
		}
	case c.Kind == "" || c.Kind == "n":
		if c.Style < 0 || c.Style >= len(s.formats) {
			return cell{}, fmt.Errorf("invalid style ID %d", c.Style)
		}
		number := s.number(value, *s.formats[c.Style])
		s.formats[c.Style].explain(r, value, number)
		return number, nil
	}
	return cell{[]byte(value), textual}, nil
}

func attribute(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}
