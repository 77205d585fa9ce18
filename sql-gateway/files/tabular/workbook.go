package tabular

import (
	"archive/zip"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/scree-db/scree/internal/charge"
)

// Sheets are streamed. The string table and the structure of a workbook are in memory during a scan.
const (
	workbookFileMax = 256 << 20 // the file, and separately its parts other than sheets
	workbookMax     = 4 << 30   // all parts
	structureMax    = 32 << 20  // a part that is decoded as a whole
)

// workbook is an open xlsx file.
type workbook struct {
	archive *zip.Reader
	cells   sheetCells
	sheets  []sheet
	held    charge.Held
	kept    int // the memory of the parts that have been decoded
}

type sheet struct {
	Name  string `xml:"name,attr"`
	ID    string `xml:"id,attr"`
	State string `xml:"state,attr"`
	part  string
}

// relationships lists what a part refers to.
type relationships struct {
	Relationship []struct {
		ID           string `xml:"Id,attr"`
		Type, Target string `xml:",attr"`
	}
}

// withWorkbook opens a workbook and calls fn.
func (f File) withWorkbook(ctx context.Context, read func(n int), fn func(*workbook) error) error {
	archive, file, err := f.openZip(ctx, read)
	if err != nil {
		return err
	}
	w := &workbook{archive: archive, held: f.held()}
	defer w.held.Release()
	if err = w.checkSize(file.size); err == nil {
		err = cmp.Or(w.readSheets(), w.readFormats(), w.readPart("xl/sharedStrings.xml", w.cells.shared.read))
	}
	if err != nil {
		return errors.Join(f.wrap(err), file.Close())
	}
	return errors.Join(fn(w), file.Close())
}

// checkSize applies the limits to the sizes in the archive's directory. Package zip fails a part that exceeds its size.
func (w *workbook) checkSize(fileSize int64) error {
	var all, others, structure uint64
	for _, part := range w.archive.File {
		name, size := partName(part), min(part.UncompressedSize64, workbookMax+1)
		if all += size; !strings.HasPrefix(name, "xl/worksheets/") {
			others += size
		}
		if name == "xl/styles.xml" || name == "xl/workbook.xml" || strings.HasSuffix(name, ".rels") {
			structure = max(structure, size)
		}
	}
	if fileSize > workbookFileMax || others > workbookFileMax || all > workbookMax || structure > structureMax {
		return errors.New("the workbook is too large to read: save the sheet as CSV")
	}
	return nil
}

func partName(part *zip.File) string { return strings.ToLower(strings.ReplaceAll(part.Name, `\`, "/")) }

// readPart calls fn with the contents of a part, if the workbook has it.
func (w *workbook) readPart(name string, fn func(*xmlMeter) error) error {
	at := slices.IndexFunc(w.archive.File, func(part *zip.File) bool { return partName(part) == strings.ToLower(name) })
	if at < 0 {
		return nil
	}
	r, err := w.archive.File[at].Open()
	if err != nil {
		return err
	}
	part := &xmlMeter{r: r, held: &w.held, before: w.kept}
	err = fn(part)
	w.kept += part.kept
	return errors.Join(err, r.Close())
}

func (w *workbook) decodePart(name string, into any) error {
	return w.readPart(name, func(r *xmlMeter) error { return xml.NewDecoder(r).Decode(into) })
}

// readSheets locates the worksheets. Charts are sheets too, and are left out.
func (w *workbook) readSheets() error {
	type properties struct {
		From1904     bool `xml:"date1904,attr"`
		Uncalculated bool `xml:"fullCalcOnLoad,attr"`
	}
	var book struct {
		Sheets      []sheet    `xml:"sheets>sheet"`
		General     properties `xml:"workbookPr"`
		Calculation properties `xml:"calcPr"`
	}
	var related relationships
	err := cmp.Or(w.decodePart("xl/workbook.xml", &book), w.decodePart("xl/_rels/workbook.xml.rels", &related))
	w.cells.from1904, w.cells.uncalculated = book.General.From1904, book.Calculation.Uncalculated
	parts := make(map[string]string)
	for _, r := range related.Relationship {
		if target, absolute := strings.CutPrefix(r.Target, "/"); absolute && path.Base(r.Type) == "worksheet" {
			parts[r.ID] = target
		} else if path.Base(r.Type) == "worksheet" {
			parts[r.ID] = path.Join("xl", target)
		}
	}
	for _, s := range book.Sheets {
		if s.part = parts[s.ID]; s.part != "" {
			w.sheets = append(w.sheets, s)
		}
	}
	return err
}

// scan calls fn with each row of a sheet, and returns its ranges of merged cells.
func (w *workbook) scan(file string, s sheet, fn func(*record) error) (merged tally, err error) {
	var stopped error
	reader, absent := sheetReader{sheetCells: w.cells}, fmt.Errorf("the workbook has no part %s", s.part)
	err = w.readPart(s.part, func(part *xmlMeter) error {
		absent = nil
		return reader.scan(part, func(r *record) error {
			stopped = fn(r)
			return stopped
		})
	})
	if err = cmp.Or(err, absent); err != nil && stopped == nil {
		err = fmt.Errorf("%s: sheet %s: %w", file, shorten(s.Name), err)
	}
	return reader.merged, err
}

func (l *layout) detectWorkbook(ctx context.Context) error {
	var once sync.Once // the first complete scan is part of the survey
	return l.file.withWorkbook(ctx, nil, func(open *workbook) error {
		s, err := l.chooseSheet(open)
		if err != nil {
			return err
		}
		l.format, l.ragged = "workbook, sheet "+shorten(s.Name), true
		l.scan = func(ctx context.Context, read func(n int), fn func(*record) error) error {
			return l.file.withWorkbook(ctx, read, func(w *workbook) error {
				merged, err := w.scan(l.file.Name, s, fn)
				if err == nil {
					once.Do(func() { err = l.reportAnnotations(w, s, merged) })
				}
				return err
			})
		}
		return l.detectGrid(ctx)
	})
}

// reportAnnotations reports the merged cells, comments and link targets of a sheet, which are not imported.
func (l *layout) reportAnnotations(w *workbook, s sheet, merged tally) error {
	var related relationships
	if err := w.decodePart(path.Dir(s.part)+"/_rels/"+path.Base(s.part)+".rels", &related); err != nil {
		return l.file.wrap(err)
	}
	for _, r := range related.Relationship {
		switch path.Base(r.Type) {
		case "comments":
			l.report("the comments on cells were left out")
		case "hyperlink":
			l.report("the targets of links were left out; their cells have the text that is shown")
		}
	}
	if merged.n > 0 {
		l.report("in %s of merged cells, such as %s, the value is not copied from the first cell to the others",
			count(merged.n, "range"), shorten(merged.value))
	}
	return nil
}

// chooseSheet returns the sheet that the options name, or else the only visible one that has values.
func (l *layout) chooseSheet(w *workbook) (sheet, error) {
	name := l.options.Sheet
	if name == "" {
		var err error
		if name, err = l.onlySheet(w); err != nil {
			return sheet{}, err
		}
	}
	var names []string
	for _, s := range w.sheets {
		if names = append(names, s.Name); strings.EqualFold(s.Name, name) {
			return s, nil
		}
	}
	if n := smallNumber(name); n >= 1 && n <= len(w.sheets) {
		return w.sheets[n-1], nil
	}
	return sheet{}, fmt.Errorf("%s has no sheet %s, but %s", l.file.Name, name, printable(strings.Join(names, ", "), 400))
}

func (l *layout) onlySheet(w *workbook) (string, error) {
	o := l.options
	var visible, hidden []Reading
	for _, s := range w.sheets {
		_, err := w.scan(l.file.Name, s, func(r *record) error {
			if len(r.cells) == 0 && len(r.warnings) == 0 {
				return nil
			} else if s.State == "" || s.State == "visible" {
				visible = append(visible, Reading{shorten(s.Name), s.Name})
			} else {
				hidden = append(hidden, Reading{shorten(s.Name), s.Name})
			}
			return errEnough
		})
		if unlessEnough(err) != nil {
			return "", err
		}
	}
	all := slices.Concat(visible, hidden)
	switch {
	case len(all) == 0:
		return "", fmt.Errorf("%s: the workbook is empty", l.file.Name)
	case len(all) > 1 && len(visible) != 1:
		return "", o.ambiguous(fmt.Sprintf("%s has %d sheets with values", l.file.Name, len(all)),
			"Which sheet should be imported?", "sheet", all...)
	}
	for _, other := range all[1:] {
		l.report("the hidden sheet %s was left out; %s reads it", other.Meaning, o.spell("sheet", other.Meaning))
	}
	return all[0].Value, nil
}
