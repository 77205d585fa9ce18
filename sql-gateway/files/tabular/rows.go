package tabular

import (
	"bytes"
	"cmp"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// Every scan of a file must select the same rows, so the rules of this file depend only on the layout and on one record.

// Values of record.omitted.
const (
	commentLine    = "comment line"
	repeatedHeader = "repeated header"
	badRow         = "bad row"
)

// scanBody calls fn with the records between header and footer, and with all comments. It marks those that are left out.
func (l *layout) scanBody(ctx context.Context, read func(n int), fn func(*record) error) error {
	n := 0
	return l.scan(ctx, read, func(r *record) error {
		n++
		r.number = n
		if inBody, err := l.classify(r); !inBody {
			return err
		}
		if l.end > 0 && n > l.end && r.omitted == "" {
			return nil
		}
		return fn(r)
	})
}

// classify marks a record if it is left out. It returns false for one above the first row, and with an error.
func (l *layout) classify(r *record) (inBody bool, _ error) {
	switch {
	case l.isComment(r):
		r.omitted, r.fault = commentLine, nil
	case r.number <= l.skip:
		return false, nil
	case slices.ContainsFunc(l.header, r.repeats) && (l.distinctHeader || bytes.HasPrefix(r.raw, []byte("\ufeff"))):
		r.omitted = repeatedHeader
	case l.options.SkipBadRows:
		if r.fault = cmp.Or(r.fault, l.checkWidth(r), l.checkTypes(r)); errors.As(r.fault, new(*AmbiguousError)) {
			return false, r.fault
		} else if r.fault != nil {
			r.omitted = badRow
		}
	case r.fault != nil:
		return false, l.badRecord(r.fault)
	}
	return true, nil
}

// detectsTitles reports whether titles and a second row of names are recognized.
func (l *layout) detectsTitles() bool {
	return l.grid && l.options.Target == nil && !l.options.KeepRows && l.options.Dialect != Batch
}

// detectsRows reports whether comments, repeated headers, totals and notes are recognized and left out too. A query in place never
// does so: it reports findings only for its sample, and would lose other rows unnoticed.
func (l *layout) detectsRows() bool { return l.detectsTitles() && l.options.Kind == 0 }

// cutCommentMark removes the # or // that a line begins with.
func cutCommentMark(line []byte) (rest []byte, found bool) {
	line = bytes.TrimLeft(line, " ")
	if rest, found = bytes.CutPrefix(line, []byte("//")); found {
		return rest, true
	}
	return bytes.TrimLeft(line, "#"), bytes.HasPrefix(line, []byte("#"))
}

// isComment reports whether a record begins with the prefix of the options, or with a comment mark and is not divided like a row.
func (l *layout) isComment(r *record) bool {
	rest, marked := cutCommentMark(r.raw)
	if !marked || l.options.Comment != "" || l.usualCells == 0 || isMissing([]byte(r.at(0))) || strings.Contains(r.source(), "\n") {
		return r.omitted == commentLine
	}
	d, prose := l.dialect, len(rest) == 0 || rest[0] <= ' '
	if r.number <= l.skip {
		return len(r.cells) != l.usualCells && (prose || len(r.cells) == 1)
	}
	divided := d.gap == 0 && bytes.Count(rest, []byte(d.separator)) > bytes.Count(rest, []byte(d.separator+" "))
	return len(r.cells) != l.usualCells && (l.commented || !divided && (prose || l.typedStart && shapeOf(r.at(0)) == wordShape))
}

// hasComments reports whether a sample shows that the mark begins comments and no rows: the file begins with a comment, and no
// marked record below the first unmarked one has the width of a row.
func (l *layout) hasComments(records []*record) bool {
	marked := func(r *record) bool { _, found := cutCommentMark(r.raw); return found }
	below := slices.IndexFunc(records, func(r *record) bool { return !marked(r) && !r.isEmpty() })
	return below > 0 && l.isComment(records[0]) &&
		!slices.ContainsFunc(records[below:], func(r *record) bool { return marked(r) && len(r.cells) == l.usualCells })
}

// repeats reports whether r is another record again. Concatenated files may differ in case, quotes and byte-order marks.
func (r *record) repeats(other *record) bool {
	return slices.EqualFunc(r.cells, other.cells, func(a, b cell) bool {
		own, name := trim(a.text), trim(b.text)
		return bytes.EqualFold(own, name) || len(own) == len(name)+2 && bytes.Equal(bytes.Trim(own, `"`), name)
	})
}

// widens reports whether a record with more cells than the header adds columns.
func (l *layout) widens() bool {
	return l.options.Target == nil && (l.ragged || l.options.KeepRows)
}

// checkWidth returns an error if a record has values beyond the last column. Too few cells are one only if bad rows are skipped, or
// if spaces separate them, which do not show which cell is missing.
func (l *layout) checkWidth(r *record) error {
	if len(r.cells) == l.width && l.ruler != nil && isShifted(r, l.ruler) {
		return fmt.Errorf("%s has an empty or misaligned cell", l.position(r))
	} else if len(r.cells) == l.width || !l.grid {
		return nil
	}
	extra := record{cells: r.cells[min(l.width, len(r.cells)):]}
	short := len(r.cells) < l.width && !l.ragged && (l.options.SkipBadRows || l.options.FullRows || l.dialect.gap > 0) && !r.isEmpty()
	if filled, _ := extra.filled(); !short && (filled == 0 || l.widens()) {
		return nil
	}
	verb := "are"
	if l.width == 1 {
		verb = "is"
	}
	return fmt.Errorf("%s has %s, but there %s %s", l.position(r), count(len(r.cells), "cell"), verb, count(l.width, "column"))
}

// givenType returns the type that the options have for cell i of a record. It is the zero type if they have none.
func (l *layout) givenType(i int) *sqlType {
	for len(l.given) <= i {
		name := cmp.Or(normalizeName(entry(l.names, len(l.given))), fmt.Sprintf("c%d", len(l.given)+1))
		l.given = append(l.given, parseType(cmp.Or(l.options.existingType(name), l.options.Types[strings.ToLower(name)])))
	}
	return &l.given[i]
}

// badRecord returns the error that ends an import at a malformed record.
func (l *layout) badRecord(fault error, remedies ...string) error {
	if l.options.Spell == nil { // only the command has a file for them
		remedies = append(remedies, "--rejects FILE skips bad rows")
	}
	return fmt.Errorf("%s: %w%s", l.file.Name, fault, strings.TrimSuffix("; "+strings.Join(remedies, ", "), "; "))
}

// RejectsHeader is the first line that WriteRejects writes.
const RejectsHeader = "file,line,reason,text\n"

// WriteRejects writes the bad rows, comment lines and repeated headers that were left out as CSV, with their positions and reasons.
func (t *Table) WriteRejects(ctx context.Context, w io.Writer) error {
	out := csv.NewWriter(w)
	_, err := io.WriteString(w, RejectsHeader)
	for _, l := range t.parts {
		if err != nil || !l.omits {
			continue
		}
		err = l.scanBody(ctx, nil, func(r *record) error {
			if r.omitted == "" {
				return nil
			}
			return out.Write([]string{l.file.Name, strconv.Itoa(r.line), cmp.Or(r.fault, errors.New(r.omitted)).Error(), r.source()})
		})
	}
	out.Flush()
	return cmp.Or(err, out.Error())
}

// isRow reports whether a record between header and footer is a row. A record without values is one if the file shows that it is
// meant so: a program writes a row of NULLs as separators alone, while a spreadsheet writes its empty rows so.
func (l *layout) isRow(r *record) bool {
	if !l.grid || l.ragged && l.options.KeepRows {
		return true
	}
	if len(r.cells) <= 1 && l.width > 1 { // an empty line
		return r.at(0) != "" || !r.isEmpty() && r.cells[0].form == absent
	}
	o := l.options
	return !r.isEmpty() || o.KeepRows || o.Kind != 0 || l.plain && o.Target == nil || o.Target != nil && len(r.cells) > 1
}
