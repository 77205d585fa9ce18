package tabular

import (
	"bufio"
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

// The library streams the values of a sheet, but without the types and styles of its cells, and it stops silently at malformed XML.
// A sheetScanner therefore runs ahead of it through the same XML, for those attributes and for errors.

// cellInfo holds the attributes of a cell.
type cellInfo struct {
	kind           string // the attribute t
	style          int
	formula, value bool         // the cell has these elements
	index          string       // of a shared string
	inline         *sheetString // replaces the library's value of an inline string
}

// sheetScanner reads the attributes of a sheet's cells, row by row.
type sheetScanner struct {
	d     *xml.Decoder
	limit *io.LimitedReader // bounds the size of a row
	io.Closer
	row, next int // the number of the current row, and that of the following one or 0
	cells     []cellInfo
	inData    bool  // within the element sheetData
	merged    tally // ranges of merged cells, which follow the rows
}

func (w *workbook) scanSheet(sheet string) (*sheetScanner, error) {
	part, err := w.openPart(w.parts[sheet])
	if err != nil {
		return nil, err
	}
	s := &sheetScanner{limit: &io.LimitedReader{R: part}, Closer: part}
	s.d = xml.NewDecoder(bufio.NewReaderSize(s.limit, 1<<16))
	if err := s.advance(); err != nil {
		return nil, errors.Join(err, part.Close())
	}
	return s, nil
}

// advance makes the following row the current one, and reads up to the start of the next.
func (s *sheetScanner) advance() error {
	s.row, s.next, s.cells, s.limit.N = s.next, 0, s.cells[:0], recordMax
	for {
		token, err := s.d.Token()
		switch {
		case s.limit.N <= 0:
			return fmt.Errorf("row %d is larger than %d MiB", s.row, recordMax>>20)
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
		switch e := token.(type) {
		case xml.CharData:
			if s.inData && len(bytes.TrimSpace(e)) > 0 {
				return fmt.Errorf("the text %s after the start of row %d is in no cell", shorten(string(e)), s.row)
			}
		case xml.EndElement:
			s.inData = s.inData && e.Name.Local != "sheetData"
		case xml.StartElement:
			if e.Name.Local == "row" {
				return s.startRow(attribute(e, "r"))
			}
			if err := s.readElement(e); err != nil && s.limit.N > 0 { // the next iteration reports the limit
				return err
			}
		}
	}
}

// readElement handles the start of an element other than a row.
func (s *sheetScanner) readElement(e xml.StartElement) error {
	switch e.Name.Local {
	case "sheetData":
		s.inData = true
	case "mergeCell":
		s.merged.add([]byte(attribute(e, "ref")), new(position))
	case "extLst":
		return s.d.Skip()
	case "c":
		if s.row == 0 || !s.inData {
			return errors.New("a cell is outside the rows")
		}
		if err := s.startCell(e); err != nil {
			return err
		}
		if err := s.readCell(&s.cells[len(s.cells)-1]); err != nil {
			return fmt.Errorf("malformed cell in row %d, column %d: %w", s.row, len(s.cells), err)
		}
	}
	return nil
}

func attribute(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

func (s *sheetScanner) startRow(number string) (err error) {
	if s.next = s.row + 1; number != "" {
		s.next, err = strconv.Atoi(number)
	}
	if err != nil || s.next <= s.row || s.next > excelize.TotalRows {
		return fmt.Errorf("invalid row number %s after row %d", shorten(number), s.row)
	}
	return nil
}

func (s *sheetScanner) startCell(e xml.StartElement) (err error) {
	column, info := len(s.cells)+1, cellInfo{kind: attribute(e, "t")}
	if name := attribute(e, "r"); name != "" {
		column, _, err = excelize.CellNameToCoordinates(name)
	}
	if style := attribute(e, "s"); style != "" && err == nil {
		info.style, err = strconv.Atoi(style)
	}
	if err != nil || column <= len(s.cells) || column > columnsMax {
		return fmt.Errorf("invalid cell %s in row %d", shorten(attribute(e, "r")), s.row)
	}
	s.cells = append(append(s.cells, make([]cellInfo, column-1-len(s.cells))...), info)
	return nil
}

func (w *workbook) hasValues(sheet string) (found bool, err error) {
	s, err := w.scanSheet(sheet)
	if err != nil {
		return false, err
	}
	for s.next > 0 && !found && err == nil {
		err = s.advance()
		found = slices.ContainsFunc(s.cells, func(c cellInfo) bool { return c.value || c.formula })
	}
	return found, errors.Join(err, s.Close())
}

// scan calls fn with each row of a sheet, and then end with the ranges of merged cells.
func (w *workbook) scan(
	ctx context.Context, file, sheet string, shared *sharedStrings, fn func(*record) error, end func(merged tally),
) (err error) {
	failed := func(err error) error { return fmt.Errorf("%s: sheet %s: %w", file, shorten(sheet), err) }
	properties, err := w.GetWorkbookProps()
	if err != nil {
		return failed(err)
	}
	calculation, err := w.GetCalcProps()
	if err != nil {
		return failed(err)
	}
	cells := sheetCells{
		w: w, shared: shared, formats: make(map[int]numberFormat), from1904: properties.Date1904 != nil && *properties.Date1904,
		uncalculated: calculation.FullCalcOnLoad != nil && *calculation.FullCalcOnLoad,
	}
	s, err := w.scanSheet(sheet)
	if err != nil {
		return failed(err)
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	rows, err := w.Rows(sheet)
	if err != nil {
		return failed(err)
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	var r record
	for line := 1; s.next > 0; line++ {
		r = record{cells: r.cells[:0], line: line}
		var infos []cellInfo
		if s.next == line {
			if err := s.advance(); err != nil {
				return failed(err)
			}
			infos = s.cells
		}
		if !rows.Next() {
			return failed(errors.Join(fmt.Errorf("cannot read row %d", line), rows.Error()))
		}
		values, err := rows.Columns(excelize.Options{RawCellValue: true})
		if err == nil {
			err = cells.fill(&r, values, infos)
		}
		if err = errors.Join(err, context.Cause(ctx)); err != nil {
			return failed(fmt.Errorf("row %d: %w", line, err))
		}
		if err := fn(&r); err != nil {
			return err
		}
	}
	end(s.merged)
	return nil
}

// sheetCells converts the raw values of a sheet to cells.
type sheetCells struct {
	w        *workbook
	shared   *sharedStrings
	formats  map[int]numberFormat // by style
	from1904 bool
	// uncalculated is true if the workbook asks for its formulas to be calculated when it is opened.
	uncalculated bool
}

func (s *sheetCells) fill(r *record, values []string, infos []cellInfo) error {
	if len(values) > len(infos) {
		return errors.New("malformed cells")
	}
	for i, info := range infos {
		value := ""
		if i < len(values) {
			value = values[i]
		}
		value, err := s.shared.text(r, &info, value)
		if err != nil {
			return err
		}
		if info.formula && s.uncalculated && value == "0" {
			r.warn("a formula's saved result 0 may be a placeholder: open and save the workbook to calculate it")
		}
		c := cell{[]byte(value), textual}
		switch {
		case value == "":
			switch c.form = bare; {
			case info.value && (info.kind == "str" || info.kind == "inlineStr" || info.index != ""):
				r.warn("an empty string, as a value or as the result of a formula, is read as an empty cell")
			case info.formula:
				r.warn("a formula without a saved result is read as an empty cell")
			}
		case info.kind == "b" && (value == "0" || value == "1" || isBoolean([]byte(value))):
			c = cell{strconv.AppendBool(nil, value != "0" && !strings.EqualFold(value, "false")), truth}
		case info.kind == "e":
			c.form = bare
		case info.kind == "" || info.kind == "n":
			format, err := s.format(info.style)
			if err != nil {
				return err
			}
			c = s.number(value, format)
			format.explain(r, value, c)
		}
		r.cells = append(r.cells, c)
	}
	for len(r.cells) > 0 && len(r.cells[len(r.cells)-1].text) == 0 { // cells that have only a style
		r.cells = r.cells[:len(r.cells)-1]
	}
	return nil
}
