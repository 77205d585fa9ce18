package tabular

import (
	"archive/zip"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/xuri/excelize/v2"
)

// The library holds a workbook's compressed file and all of its parts in memory, except large sheets, which it extracts to
// temporary files. These limits bound both.
const (
	workbookMemoryMax = 256 << 20 // the file, and separately its parts in memory
	workbookMax       = 4 << 30   // all parts
	partInMemoryMax   = 4 << 20   // a larger sheet or string table goes to a temporary file
	structureMax      = 32 << 20  // an XML part that the library decodes as a whole
)

// workbook is an open xlsx file.
type workbook struct {
	*excelize.File
	archive *zip.Reader
	// parts maps the name of each worksheet to its part in the archive.
	parts map[string]string
}

var errNoPart = errors.New("the workbook has no part")

// withWorkbook opens a workbook and calls fn. It returns a panic of the library as an error.
func (f File) withWorkbook(ctx context.Context, read func(n int), fn func(*workbook) error) (err error) {
	archive, file, err := f.openZip(ctx, read)
	if err != nil {
		return err
	}
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%s: cannot read the workbook: %v", f.Name, cause)
		}
		err = errors.Join(err, file.Close())
	}()
	w := &workbook{archive: archive}
	if err = w.checkSize(file.size); err == nil {
		err = w.findSheets()
	}
	if err == nil {
		w.File, err = excelize.OpenReader(io.NewSectionReader(file, 0, file.size),
			excelize.Options{UnzipSizeLimit: workbookMax, UnzipXMLSizeLimit: partInMemoryMax})
	}
	if w.File != nil {
		defer func() { err = errors.Join(err, w.Close()) }()
	}
	if err != nil {
		return fmt.Errorf("%s: %w", f.Name, err)
	}
	return fn(w)
}

// checkSize applies the limits to the sizes in the archive's directory. Package zip fails a part that exceeds its size.
func (w *workbook) checkSize(fileSize int64) error {
	var all, inMemory uint64
	for _, part := range w.archive.File {
		name, size := strings.ToLower(part.Name), min(part.UncompressedSize64, workbookMax+1)
		all += size
		switch {
		case strings.HasPrefix(name, "xl/worksheets/sheet") && size > partInMemoryMax:
		case size > structureMax && (name == "xl/styles.xml" || name == "xl/workbook.xml" || name == "[content_types].xml" ||
			name == "xl/calcchain.xml" || strings.HasSuffix(name, ".rels") || strings.HasPrefix(name, "xl/theme/")):
			inMemory += workbookMemoryMax + 1
		default: // the string table counts in any case, because the library keeps an index of it
			inMemory += size
		}
	}
	if fileSize > workbookMemoryMax || inMemory > workbookMemoryMax || all > workbookMax {
		return errors.New("the workbook is too large to read: save the sheet as CSV")
	}
	return nil
}

func (w *workbook) openPart(name string) (io.ReadCloser, error) {
	for _, part := range w.archive.File {
		if strings.EqualFold(strings.ReplaceAll(part.Name, `\`, "/"), name) {
			return part.Open()
		}
	}
	return nil, fmt.Errorf("%w %s", errNoPart, name)
}

func (w *workbook) decodePart(name string, into any) error {
	r, err := w.openPart(name)
	if err != nil {
		return err
	}
	return errors.Join(xml.NewDecoder(r).Decode(into), r.Close())
}

// findSheets locates the worksheets. Charts are sheets too, and are left out.
func (w *workbook) findSheets() error {
	var book struct {
		Sheets []struct {
			Name string `xml:"name,attr"`
			ID   string `xml:"id,attr"`
		} `xml:"sheets>sheet"`
	}
	var related struct {
		Relationship []struct {
			ID     string `xml:"Id,attr"`
			Type   string `xml:",attr"`
			Target string `xml:",attr"`
		}
	}
	if err := errors.Join(w.decodePart("xl/workbook.xml", &book), w.decodePart("xl/_rels/workbook.xml.rels", &related)); err != nil {
		return err
	}
	targets := make(map[string]string)
	for _, r := range related.Relationship {
		if target, absolute := strings.CutPrefix(r.Target, "/"); absolute && path.Base(r.Type) == "worksheet" {
			targets[r.ID] = target
		} else if path.Base(r.Type) == "worksheet" {
			targets[r.ID] = path.Join("xl", target)
		}
	}
	w.parts = make(map[string]string)
	for _, sheet := range book.Sheets {
		if target, ok := targets[sheet.ID]; ok {
			w.parts[sheet.Name] = target
		}
	}
	return nil
}

func (l *layout) detectWorkbook(ctx context.Context) error {
	var sheet string
	var shared *sharedStrings
	err := l.file.withWorkbook(ctx, nil, func(w *workbook) (err error) {
		if sheet, err = l.chooseSheet(w); err != nil {
			return err
		}
		if shared, err = w.readSharedStrings(ctx); err != nil {
			return fmt.Errorf("%s: %w", l.file.Name, err)
		}
		return l.reportAnnotations(w, sheet)
	})
	if err != nil {
		return err
	}
	l.format, l.ragged = "workbook, sheet "+shorten(sheet), true
	var once sync.Once // the first complete scan is part of the survey
	end := func(merged tally) {
		if merged.n > 0 {
			once.Do(func() {
				l.report("in %s of merged cells, such as %s, the value is not copied from the first cell to the others",
					count(merged.n, "range"), shorten(merged.value))
			})
		}
	}
	l.scan = func(ctx context.Context, read func(n int), fn func(*record) error) error {
		return l.file.withWorkbook(ctx, read, func(w *workbook) error { return w.scan(ctx, l.file.Name, sheet, shared, fn, end) })
	}
	return l.detectGrid(ctx)
}

// reportAnnotations reports the comments and link targets of a sheet, which are not imported.
func (l *layout) reportAnnotations(w *workbook, sheet string) error {
	dir, file := path.Split(w.parts[sheet])
	name := dir + "_rels/" + file + ".rels"
	if !slices.ContainsFunc(w.archive.File, func(part *zip.File) bool { return part.Name == name }) {
		return nil
	}
	var related struct {
		Relationship []struct {
			Type string `xml:",attr"`
		}
	}
	if err := w.decodePart(name, &related); err != nil {
		return fmt.Errorf("%s: %w", l.file.Name, err)
	}
	kinds := make(map[string]bool)
	for _, r := range related.Relationship {
		kinds[path.Base(r.Type)] = true
	}
	if kinds["comments"] {
		l.report("the comments on cells were left out")
	}
	if kinds["hyperlink"] {
		l.report("the targets of links were left out; their cells have the text that is shown")
	}
	return nil
}

// chooseSheet returns the sheet that the options name, or else the only visible one that has values.
func (l *layout) chooseSheet(w *workbook) (string, error) {
	o := l.options
	sheets := slices.DeleteFunc(w.GetSheetList(), func(name string) bool { return w.parts[name] == "" })
	if o.Sheet != "" {
		at := slices.IndexFunc(sheets, func(name string) bool { return strings.EqualFold(name, o.Sheet) })
		if n, err := strconv.Atoi(o.Sheet); at < 0 && err == nil {
			at = n - 1
		}
		if at < 0 || at >= len(sheets) {
			return "", fmt.Errorf("%s has no sheet %s, but %s", l.file.Name, o.Sheet, printable(strings.Join(sheets, ", "), 400))
		}
		return sheets[at], nil
	}
	var visible, hidden []Reading
	for _, name := range sheets {
		filled, err := w.hasValues(name)
		if err != nil {
			return "", fmt.Errorf("%s: sheet %s: %w", l.file.Name, shorten(name), err)
		}
		shown, err := w.GetSheetVisible(name)
		if err != nil {
			return "", fmt.Errorf("%s: sheet %s: %w", l.file.Name, shorten(name), err)
		}
		if filled && shown {
			visible = append(visible, Reading{shorten(name), name})
		} else if filled {
			hidden = append(hidden, Reading{shorten(name), name})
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
