package tabular

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"
)

// layout describes the format of a file and the position of the table within it.
type layout struct {
	file File
	charset
	dialect
	// skip is the number of records before the first row.
	skip int
	// names and units have an entry for each cell of a record. units is nil if the file has no row of units.
	names, units []string
	// unnamed is true if the file has no header.
	unnamed bool
	// jsonObjects is set for a JSON file, which has no dialect. Its keys are added to names as they are encountered.
	*jsonObjects
	// declared holds the SQL types of a Parquet file's columns, with "" for text columns. It is nil for other files.
	declared []string
	// target is the existing table that the records are loaded into. If it is nil, the layout is inferred from the file.
	target *Target
}

// exact reports whether text values are loaded verbatim, including surrounding spaces and empty strings.
func (l *layout) exact() bool { return l.jsonObjects != nil || l.declared != nil }

// sampleRecord is a copy of a record with its line number.
type sampleRecord struct {
	cells []string
	line  int
}

// sampledMax is the number of records from which the layout is inferred.
const sampledMax = 200

func detectLayout(ctx context.Context, f File, o Options) (*layout, error) {
	l := &layout{file: f}
	is, err := f.isParquet(ctx)
	if err != nil {
		return nil, err
	}
	if is {
		return l, l.readParquetSchema(ctx)
	}
	if o.Encoding != "" {
		l.charset, err = namedCharset(o.Encoding)
	} else {
		l.charset, err = detectCharset(ctx, f)
	}
	if err != nil {
		return nil, err
	}
	r, err := l.text(ctx, f, nil)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	sample, err := readSample(r)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.Name, err)
	}
	if l.jsonObjects = detectObjects(sample); l.jsonObjects != nil {
		return l, nil
	}
	l.dialect = detectDialect(sample, o.Separator)
	if o.Target != nil {
		o.Target.fillLayout(l, l.sample(sample))
	} else {
		l.findHeader(l.sample(sample), o.Header)
	}
	if len(l.names) == 0 {
		return nil, fmt.Errorf("%s: the file is empty", f.Name)
	}
	return l, nil
}

func (l *layout) sample(text []byte) []sampleRecord {
	var out []sampleRecord
	r := newRecordReader(l.file.Name, bytes.NewReader(text), l.dialect)
	for len(out) < sampledMax {
		cells, line, err := r.next()
		if err != nil {
			break // EOF, or a record that the sample truncates; the full read reports malformed records
		}
		s := sampleRecord{line: line}
		for _, c := range cells {
			s.cells = append(s.cells, string(trim(c)))
		}
		out = append(out, s)
	}
	return out
}

// findHeader locates the header and the row of units. The header is the first record that has at least 70% of the usual number of
// non-empty cells. The records before it are titles and notes.
func (l *layout) findHeader(records []sampleRecord, h Header) {
	widest := usualWidth(records)
	at := 0
	for at < len(records) && (isMarkup(records[at]) || records[at].filled()*10 < widest*7 || records[at].filled() == 0) {
		at++
	}
	if at == len(records) {
		return
	}
	head, below := records[at], records[at+1:]
	if h == NoHeader || h == AnyHeader && !head.hasNames() {
		l.skip, l.names, l.unnamed = at, make([]string, len(head.cells)), true
		return
	}
	l.skip, l.names = at+1, head.cells
	if len(below) > 1 && isUnits(below[0], below[1:]) {
		l.skip, l.units = at+2, below[0].cells
	}
}

// usualWidth returns the number of non-empty cells in the fullest records. It ignores the few widest ones, which may have a stray
// separator.
func usualWidth(records []sampleRecord) int {
	var widths []int
	for _, r := range records {
		if !isMarkup(r) {
			widths = append(widths, r.filled())
		}
	}
	if len(widths) == 0 {
		return 0
	}
	slices.SortFunc(widths, func(a, b int) int { return b - a })
	if len(widths) < 3 {
		return widths[0]
	}
	return widths[max(1, len(widths)/10)]
}

func (s sampleRecord) filled() int {
	n := 0
	for _, c := range s.cells {
		if c != "" {
			n++
		}
	}
	return n
}

// isMarkup reports whether a record is not part of the table: a comment, a Markdown code fence or Excel's "sep=" line.
func isMarkup(s sampleRecord) bool {
	first := s.cells[0]
	return strings.HasPrefix(first, "```") || strings.HasPrefix(first, "# ") ||
		s.line == 1 && strings.HasPrefix(strings.ToLower(first), "sep=")
}

// hasNames reports whether the record looks like a header, with no typed values. Years count as names if the record has other names
// too.
func (s sampleRecord) hasNames() bool {
	years := 0
	for _, c := range s.cells {
		switch {
		case c == "" || !isTyped(c):
		case len(c) == 4 && (c[:2] == "19" || c[:2] == "20"):
			years++
		default:
			return false
		}
	}
	return years < s.filled()
}

// isTyped reports whether a cell is a number, date, time or boolean.
func isTyped(c string) bool {
	probe := newColumn("")
	probe.add([]byte(c), "", 1)
	return probe.values > 0 && probe.possible != 0
}

// isUnits reports whether the record below the header holds units: short texts above columns of numbers or dates.
func isUnits(s sampleRecord, below []sampleRecord) bool {
	if s.filled() == 0 {
		return false
	}
	for i, c := range s.cells {
		if c == "" {
			continue
		}
		if isTyped(c) || isDigit(rune(c[0])) || utf8.RuneCountInString(c) > 16 {
			return false
		}
		typed, others := 0, 0
		for _, r := range below {
			if i < len(r.cells) && r.cells[i] != "" && isTyped(r.cells[i]) {
				typed++
			} else if i < len(r.cells) && r.cells[i] != "" {
				others++
			}
		}
		if typed <= others {
			return false
		}
	}
	return true
}

// rows calls fn with the cells of each row and skips empty records. It returns the totals and notes after the last row instead of
// passing them to fn.
func (l *layout) rows(
	ctx context.Context, read func(n int), fn func(cells [][]byte, line int) error,
) (notes []sampleRecord, err error) {
	switch {
	case l.jsonObjects != nil:
		return nil, l.objectRows(ctx, read, fn)
	case l.declared != nil:
		return nil, l.parquetRows(ctx, read, fn)
	}
	text, err := l.text(ctx, l.file, read)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, text.Close()) }()
	r := newRecordReader(l.file.Name, text, l.dialect)
	gap := false
	for n := 0; ; n++ {
		cells, line, err := r.next()
		if errors.Is(err, io.EOF) {
			return notes, nil
		}
		if err != nil {
			return nil, err
		}
		if n < l.skip {
			continue
		}
		if isBlank(cells) && (l.target == nil || len(cells) == 1) {
			gap = true
			continue
		}
		if l.target == nil && l.isNote(cells, gap) && len(notes) < notesMax {
			notes = append(notes, copyRecord(cells, line))
			continue
		}
		for _, note := range notes { // a row follows, so these were rows and not notes
			if err := l.row(note.bytes(), note.line, fn); err != nil {
				return nil, err
			}
		}
		notes, gap = nil, false
		if err := l.row(cells, line, fn); err != nil {
			return nil, err
		}
	}
}

// notesMax bounds the number of notes and totals after the last row.
const notesMax = 20

func (l *layout) row(cells [][]byte, line int, fn func([][]byte, int) error) error {
	for i := len(l.names); i < len(cells); i++ {
		if len(trim(cells[i])) > 0 {
			return fmt.Errorf("%s: line %d has %d cells, but there are %d columns", l.file.Name, line, len(cells), len(l.names))
		}
	}
	return fn(cells[:min(len(cells), len(l.names))], line)
}

func copyRecord(cells [][]byte, line int) sampleRecord {
	s := sampleRecord{line: line}
	for _, c := range cells {
		s.cells = append(s.cells, string(c))
	}
	return s
}

func (s sampleRecord) bytes() [][]byte {
	out := make([][]byte, len(s.cells))
	for i, c := range s.cells {
		out[i] = []byte(c)
	}
	return out
}

func isBlank(cells [][]byte) bool {
	for _, c := range cells {
		if len(trim(c)) > 0 {
			return false
		}
	}
	return true
}

// totals are the labels that spreadsheets use for the sum below a table.
var totals = map[string]bool{
	"total": true, "totals": true, "grand total": true, "sum": true,
	"summe": true, "gesamt": true, "gesamtsumme": true, "insgesamt": true,
	"total général": true, "somme": true, "totale": true, "totaal": true, "suma": true,
	"итого": true, "合计": true, "总计": true, "合計": true,
}

// isNote reports whether a record may be a footer: a total, a code fence, or a single value that has no separators or follows an
// empty record.
func (l *layout) isNote(cells [][]byte, gap bool) bool {
	filled, first := 0, ""
	for _, c := range cells {
		if c := trim(c); len(c) > 0 {
			if filled++; filled == 1 {
				first = strings.ToLower(strings.TrimRight(string(c), ": "))
			}
		}
	}
	if len(l.names) < 2 {
		return strings.HasPrefix(first, "```")
	}
	return totals[first] && filled > 1 || strings.HasPrefix(first, "```") || filled == 1 && (gap || len(cells) == 1)
}
