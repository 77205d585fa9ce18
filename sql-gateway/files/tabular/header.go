package tabular

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/charge"
)

const (
	sampledMax = 200 // the number of records from which the header is inferred
	titlesMax  = 30  // bounds the number of titles and notes above the header
)

// detectGrid finds the header and the first row of a file that has no names of its own for the cells.
func (l *layout) detectGrid(ctx context.Context) error {
	l.grid, l.skip = true, math.MaxInt // until the header is known, every record may be above it
	held := l.file.held()
	defer held.Release()
	records, err := l.sampleRecords(ctx, &held)
	if err != nil {
		return err
	}
	if t := l.options.Target; t != nil {
		t.findHeader(l, records)
	} else {
		err = l.findHeader(records, l.detectsTitles())
	}
	l.width = len(l.names)
	return err
}

// sampleRecords returns the first records that are neither skipped nor comments. For a Target, it adds the last skipped one.
func (l *layout) sampleRecords(ctx context.Context, held *charge.Held) (records []*record, err error) {
	var unmarked []*record
	o, n, size := l.options, 0, 0
	err = l.scan(ctx, nil, func(r *record) error {
		if n++; n < o.Skip || n == o.Skip && o.Target == nil {
			return nil
		}
		if size += len(r.source()) + 32*len(r.cells) + 256; size > ordinaryRecord {
			if err := held.Cover(delimitedCopies * size); err != nil {
				return l.file.wrap(err)
			}
		}
		r = r.clone()
		r.number, records = n, append(records, r)
		if _, marked := cutCommentMark(r.raw); !marked && r.omitted == "" && !r.isEmpty() {
			if unmarked = append(unmarked, r); r.fault != nil && !o.SkipBadRows {
				return l.badRecord(r.fault)
			}
		}
		if len(unmarked) == sampledMax || size > recordMax || size > sampleBytesMax && len(unmarked) > 2 {
			return errEnough
		}
		return nil
	})
	if l.detectsRows() && len(unmarked) > 0 {
		byWidth := slices.SortedFunc(slices.Values(unmarked), func(a, b *record) int { return len(a.cells) - len(b.cells) })
		l.usualCells, l.typedStart = len(byWidth[len(byWidth)/2].cells), sampleColumn(unmarked[1:], 0).shape > wordShape
		l.commented = l.hasComments(records)
	}
	return slices.DeleteFunc(records, l.isComment), unlessEnough(err)
}

var headerReadings = []Reading{{"names of columns", "yes"}, {"a row", "no"}}

// findHeader locates the header and the row of units in the first records, and reports what it leaves out.
func (l *layout) findHeader(records []*record, hasTitles bool) error {
	o, reported := l.options, len(l.findings)
	at := slices.IndexFunc(records, func(r *record) bool { return !r.isEmpty() && !isSeparatorLine(r) })
	if at < 0 && o.Kind != 0 && o.Header == NoHeader && len(records) > 0 {
		at = 0 // rows of NULLs
	} else if at < 0 {
		return fmt.Errorf("%s: the file is empty", l.file.Name)
	}
	titles := 0
	if hasTitles && o.Skip == 0 && !records[at].isEmpty() {
		titles = countTitles(records[at:])
	}
	twoRows := hasTitles && o.Header != NoHeader && (o.Names == nil || o.Header == WithHeader)
	if twoRows && titles > 0 && !namesAllColumns(records[at+titles]) && hasTwoRowsOfNames(records[at+titles-1:]) {
		titles-- // the upper row has few cells, as a title has
	}
	for n := range titles {
		if n > titlesMax {
			l.report("further %ss above the table were left out", l.unit)
		} else if !records[at].isEmpty() {
			l.report("%s is above the table and was left out: %s", l.position(records[at]), records[at])
		}
		at++
	}
	head := records[at]
	if twoRows && hasTwoRowsOfNames(records[at:]) {
		l.readTwoRows(records[at:])
		l.named = true
		return nil
	}
	below := slices.DeleteFunc(slices.Clone(records[at+1:]), head.repeats)
	v := votes{names: 1}
	if o.Header == AnyHeader && o.Dialect != Batch {
		if v = vote(head, below); o.Names != nil {
			v = o.voteWithNames(head, v)
		}
	}
	if titles > 0 && o.Kind != 0 && (o.Header == NoHeader || v.values > 0) { // in place, only a header shows that these are no rows
		l.findings = l.findings[:reported]
		return l.findHeader(records, false)
	}
	l.skip, l.plain, l.names = head.number-1, l.plain && head.number == o.Skip+1, make([]string, len(head.cells))
	if o.Kind != 0 && (o.Header == NoHeader || v.values > 0) && !isSeparatorLine(records[0]) {
		l.skip = o.Skip // the first rows may have only NULLs
	}
	switch where := l.position(head).String(); {
	case head.fault != nil:
		return l.file.wrap(head.fault)
	case o.Header == NoHeader:
		l.format += ", no header"
	case v.names > 0 && v.values > 0:
		return o.ambiguous(fmt.Sprintf("%s: %s can be a header or a row: %s", l.file.Name, where, head),
			fmt.Sprintf("What is %s: %s?", where, head), "header", headerReadings...)
	case v.values > 0:
		l.format += ", no header (" + o.spell("header", "yes") + " changes that)"
	default:
		if l.format += ", names in " + where; v.names == 0 {
			l.format += " (" + o.spell("header", "no") + " makes it a row)"
		}
		l.readHeader(head, below)
	}
	return nil
}

// voteWithNames decides about a header if the options name the columns. A record is then a row, unless it has those names, or a
// word where the options or the other rows have numbers or times.
func (o *Options) voteWithNames(r *record, byRows votes) votes {
	lacksType := func(name string) bool { return o.Types[strings.ToLower(name)] == "" }
	same, misfit := true, byRows.isHeader() && slices.ContainsFunc(o.Names, lacksType)
	for i, name := range o.Names {
		same = same && foldName(r.at(i)) == foldName(name)
		typed := parseType(o.Types[strings.ToLower(name)]).notations&(numbers|times) != 0
		misfit = misfit || typed && shapeOf(r.at(i)) == wordShape
	}
	if same || misfit && byRows.values == 0 {
		return votes{names: 1}
	}
	return votes{values: 1}
}

// readHeader takes the names from a record, and the units from the next if it has some.
func (l *layout) readHeader(head *record, below []*record) {
	o, header := l.options, []*record{head}
	l.named = true
	for i := range l.names {
		if l.names[i] = head.at(i); head.cells[i].isWhiteSpace() {
			l.report("the name of column %d is only white space and was left out", i+1)
		}
		l.distinctHeader = l.distinctHeader || shapeOf(l.names[i]) == wordShape && sampleColumn(below, i).shape > wordShape
	}
	if !o.KeepRows && !o.AllText && o.Kind == 0 && len(below) > 1 && isUnits(below[0], below[1:]) &&
		len(below[0].cells) <= len(l.names) {
		header = append(header, below[0])
		l.units = below[0].texts()
		effect := "became comments of the columns"
		if len(o.Existing) > 0 {
			effect = "were left out"
		}
		l.report("%s has units, which %s: %s", l.position(below[0]), effect, below[0])
	}
	// A single column of text may well have its name as a value.
	if l.skip = header[len(header)-1].number; l.detectsRows() && (len(l.names) > 1 || l.distinctHeader) {
		l.header = header
	}
}

func isSeparatorLine(r *record) bool {
	return r.line == 1 && len(r.cells) <= 2 && strings.EqualFold(r.at(0), "sep=") && r.at(1) == ""
}

// countTitles returns the number of records above the table. Records count as titles only on evidence; without it, the first record
// begins the table, and wider ones after it are an error.
func countTitles(records []*record) int {
	width, start := usualWidth(records), 0
	for start+1 < len(records) && (records[start].isEmpty() || isRemark(records[start], records[start+1:], width)) {
		start++
	}
	if records[start].isEmpty() {
		return 0
	}
	if n := countLabelled(records[start:]); n > 0 {
		return start + n
	}
	titles, widest := 0, 0
	for at := start; at < len(records) && titles <= titlesMax; at++ {
		r := records[at]
		filled, first := r.filled()
		// A header may lack some names, as that of a data frame lacks the first.
		if filled*10 < width*7 && (at == start || filled < 2 || filled*2 <= width || !vote(r, records[at+1:]).isHeader()) {
			if filled > 0 {
				titles, widest = titles+1, max(widest, filled)
			}
			continue
		}
		if at == start {
			break
		}
		v, gap := vote(r, records[at+1:]), records[at-1].isEmpty()
		_, indent := records[start].filled()
		// Prose has a space after each comma.
		prose := slices.ContainsFunc(r.cells, func(c cell) bool { return len(c.text) > 0 && c.text[0] == ' ' })
		if v.isHeader() && (gap || widest*2 <= width) ||
			widest == 1 && (gap && indent <= first || width >= 3 && v.values == 0 && !prose && indent == first) {
			return at
		}
		break
	}
	return start
}

// countLabelled returns the number of records such as "Account:;123" above a header, with the empty ones among and after them.
func countLabelled(records []*record) int {
	at := slices.IndexFunc(records, func(r *record) bool { return !r.isEmpty() && !strings.HasSuffix(r.at(0), ":") })
	if at < 2 || at > titlesMax || !records[at-1].isEmpty() || !vote(records[at], records[at+1:]).isHeader() {
		return 0
	}
	return at
}

// usualWidth returns the number of non-empty cells in the fullest records. It ignores the few widest ones, which may have a stray
// separator.
func usualWidth(records []*record) int {
	var widths []int
	for _, r := range records {
		filled, _ := r.filled()
		widths = append(widths, filled)
	}
	slices.SortFunc(widths, func(a, b int) int { return b - a })
	if len(widths) < 3 {
		return widths[0]
	}
	return max(widths[max(1, len(widths)/10)], 1)
}

// isRemark reports whether a record is a Markdown code fence or a comment, and not a header such as "# of items,price".
func isRemark(r *record, below []*record, width int) bool {
	if strings.HasPrefix(r.at(0), "```") {
		return true
	}
	if first := r.at(0); !strings.HasPrefix(first, "# ") && (first != "#" || len(r.cells) > 1) {
		return false
	}
	filled, _ := r.filled()
	return filled < width || len(r.cells) != len(below[0].cells) || strings.HasPrefix(below[0].at(0), "# ") ||
		vote(below[0], below[1:]).isHeader()
}
