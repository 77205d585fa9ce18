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

// layout is where the table stands in a file.
type layout struct {
	file File
	charset
	form
	// skip is how many records there are before the rows.
	skip int
	// names and units have an entry for each cell of a record; units is nil without a row of them.
	names, units []string
	// unnamed: no record has names.
	unnamed bool
	// objects is set for a file of JSON, which has no form. Names are added as they are met.
	*objects
	// declared are the SQL types of a Parquet file's columns, empty for texts; nil for other files.
	declared []string
	// target is the table that all records are rows of; nil: the file decides.
	target *Target
}

// exact reports whether texts are as they are meant, also with spaces and empty ones.
func (l *layout) exact() bool { return l.objects != nil || l.declared != nil }

// sampled is a record of the first part of a file.
type sampled struct {
	cells []string
	line  int
}

// sampledMax is how many records decide about the layout.
const sampledMax = 200

func detectLayout(ctx context.Context, f File, o Options) (*layout, error) {
	l := &layout{file: f}
	is, err := f.isParquet(ctx)
	if err != nil {
		return nil, err
	}
	if is {
		return l, l.arrangeParquet(ctx)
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
	if l.objects = detectObjects(sample); l.objects != nil {
		return l, nil
	}
	l.form = detectForm(sample, o.Separator)
	if o.Target != nil {
		o.Target.arrange(l, l.sample(sample))
	} else {
		l.arrange(l.sample(sample), o.Header)
	}
	if len(l.names) == 0 {
		return nil, fmt.Errorf("%s: the file is empty", f.Name)
	}
	return l, nil
}

func (l *layout) sample(text []byte) []sampled {
	var out []sampled
	r := newRecords(l.file.Name, bytes.NewReader(text), l.form)
	for len(out) < sampledMax {
		cells, line, err := r.next()
		if err != nil {
			break // the end, or a record that the sample cuts; one that is wrong is met again
		}
		s := sampled{line: line}
		for _, c := range cells {
			s.cells = append(s.cells, string(trim(c)))
		}
		out = append(out, s)
	}
	return out
}

// arrange finds the names: they are in the first record that is about as full as the fullest one. Before it are titles and notes.
func (l *layout) arrange(records []sampled, h Header) {
	widest := usualWidth(records)
	at := 0
	for at < len(records) && (isFrame(records[at]) || records[at].filled()*10 < widest*7 || records[at].filled() == 0) {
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

// usualWidth is how many cells the fullest records have, without the few that are wider than all others: those have a separator too many.
func usualWidth(records []sampled) int {
	var widths []int
	for _, r := range records {
		if !isFrame(r) {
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

func (s sampled) filled() int {
	n := 0
	for _, c := range s.cells {
		if c != "" {
			n++
		}
	}
	return n
}

// isFrame reports whether a record is no part of a table: a comment, the mark of a code block, or Excel's line about the separator.
func isFrame(s sampled) bool {
	first := s.cells[0]
	return strings.HasPrefix(first, "```") || strings.HasPrefix(first, "# ") || s.line == 1 && strings.HasPrefix(strings.ToLower(first), "sep=")
}

// hasNames reports whether the record has names of columns and no values. Years are names where they stand beside others.
func (s sampled) hasNames() bool {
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

// isTyped reports whether a cell is something else than text.
func isTyped(c string) bool {
	probe := newColumn("")
	probe.add([]byte(c), "", 1)
	return probe.values > 0 && probe.possible != 0
}

// isUnits reports whether the record below the names has units: texts above columns of numbers or dates.
func isUnits(s sampled, below []sampled) bool {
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

// rows calls fn with the cells of each row. Empty records are passed over; so are totals and notes behind the last row, which are returned.
func (l *layout) rows(ctx context.Context, read func(n int), fn func(cells [][]byte, line int) error) (notes []sampled, err error) {
	switch {
	case l.objects != nil:
		return nil, l.objectRows(ctx, read, fn)
	case l.declared != nil:
		return nil, l.parquetRows(ctx, read, fn)
	}
	text, err := l.text(ctx, l.file, read)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, text.Close()) }()
	r := newRecords(l.file.Name, text, l.form)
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
			notes = append(notes, keep(cells, line))
			continue
		}
		for _, note := range notes { // a row follows, so that they are rows, too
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

// notesMax bounds what may stand behind the last row.
const notesMax = 20

func (l *layout) row(cells [][]byte, line int, fn func([][]byte, int) error) error {
	for i := len(l.names); i < len(cells); i++ {
		if len(trim(cells[i])) > 0 {
			return fmt.Errorf("%s: line %d has %d cells, but there are %d columns", l.file.Name, line, len(cells), len(l.names))
		}
	}
	return fn(cells[:min(len(cells), len(l.names))], line)
}

func keep(cells [][]byte, line int) sampled {
	s := sampled{line: line}
	for _, c := range cells {
		s.cells = append(s.cells, string(c))
	}
	return s
}

func (s sampled) bytes() [][]byte {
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

// totals are what spreadsheets call the sum below a table.
var totals = map[string]bool{
	"total": true, "totals": true, "grand total": true, "sum": true, "summe": true, "gesamt": true, "gesamtsumme": true, "insgesamt": true,
	"total général": true, "somme": true, "totale": true, "totaal": true, "suma": true, "итого": true, "合计": true, "总计": true, "合計": true,
}

// isNote reports whether a record may be one behind the last row: a total, or a single text that stands alone or behind a gap.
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
