package tabular

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/files/parquet"
)

// layout describes the format of a file and the position of the table within it.
type layout struct {
	file    File
	options *Options
	// format describes the file for the first finding, and findings holds those that detection has made.
	format   string
	findings []string
	// unit names the file's records in messages: "line" or "row".
	unit string
	// scan calls fn with each record of the file. read, if not nil, receives the number of file bytes read.
	scan func(ctx context.Context, read func(n int), fn func(*record) error) error
	// names has an entry for each cell of a record, which is empty if the file gives no name. It may grow during the first scan.
	names []string
	// declared holds the SQL types of a Parquet file's columns, and units the row below the header. Entries may be empty.
	declared, units []string
	// durations has the units of a Parquet file's duration columns, by their indexes.
	durations map[int]time.Duration

	// keyed is true for JSON objects. There an absent cell has the text null, unless the object lacks the key.
	keyed bool

	charset charset
	dialect dialect

	// grid is true if not all records need be rows. The fields below are only for such files.
	grid bool
	// plain is true if the file looks written by a program: UTF-8, line feeds, commas or tabs, and no title.
	plain bool
	// ragged is true if records may differ in width, as in a sheet.
	ragged bool
	// width is the number of names before the first scan adds any. Both scans must select the same rows, so they use this number.
	width int
	// skip is the number of records before the first row. end, if it is not 0, is the number of records before the footer.
	skip, end int
}

func (l *layout) position(r *record) position { return position{l.file.Name, l.unit, r.line} }

// report adds a finding about the file.
func (l *layout) report(format string, args ...any) {
	l.findings = append(l.findings, l.file.Name+": "+fmt.Sprintf(format, args...))
}

// detectLayouts returns the layout of a file, or those of the selected members of an archive.
func detectLayouts(ctx context.Context, f File, o *Options) ([]*layout, error) {
	head, err := f.head(ctx)
	if err != nil {
		return nil, err
	}
	for _, other := range otherFormats {
		if strings.HasPrefix(head[min(other.offset, len(head)):], other.magic) {
			return nil, fmt.Errorf("%s: the format is not supported: the file is %s", f.Name, other.name)
		}
	}
	l := &layout{file: f, options: o, unit: "row"}
	switch {
	case strings.HasPrefix(head, zipMagic+"\x03\x04"), strings.HasPrefix(head, zipMagic+"\x05\x06"):
		return l.detectZip(ctx)
	case strings.HasPrefix(head, parquet.Magic) && strings.ContainsAny(head, "\x00\x15"):
		err = l.detectParquet(ctx)
	default:
		err = l.detectText(ctx)
	}
	return []*layout{l}, err
}

func (l *layout) detectText(ctx context.Context) (err error) {
	if l.charset, err = detectCharset(ctx, l.file, l.options); err != nil {
		return err
	}
	r, err := l.charset.text(ctx, l.file, nil)
	if err != nil {
		return err
	}
	sample, err := readSample(r)
	if err = errors.Join(err, r.Close()); err != nil {
		return fmt.Errorf("%s: %w", l.file.Name, err)
	}
	l.unit = "line"
	if l.options.Separator == 0 && l.options.Dialect == "" && isJSON(sample) {
		return l.detectJSON(ctx, sample)
	}
	if err := l.detectDialect(ctx, sample); err != nil {
		return err
	}
	l.scan = l.scanDelimited
	l.describeDialect()
	return l.detectGrid(ctx)
}

func separatorName(c byte) string {
	return cmp.Or(map[byte]string{',': "commas", ';': "semicolons", '\t': "tabs", '|': "bars"}[c], fmt.Sprintf("%q", c))
}

// reportUnusedOptions names the options that were given and do not apply to the file's format.
func (l *layout) reportUnusedOptions() {
	o, text, delimited := l.options, l.unit == "line", l.dialect.separator != 0
	for _, option := range []struct {
		name   string
		unused bool
	}{
		{"encoding", o.Encoding != "" && !text}, {"separator", o.Separator != 0 && !delimited},
		{"dialect", o.Dialect != "" && !delimited}, {"sheet", o.Sheet != "" && (text || !l.grid)},
		{"header", o.Header != AnyHeader && !l.grid}, {"skip-rows", o.Skip > 0 && !l.grid},
	} {
		if option.unused {
			l.report("%s has no effect on a file of this format", o.spell(option.name, ""))
		}
	}
	if named, err := namedCharset(o.Encoding); err == nil && l.charset.bomBytes > 0 &&
		!strings.HasPrefix(strings.ToUpper(named.String()), l.charset.String()) {
		l.report("%s has no effect, because the file begins with the byte-order mark of %s",
			o.spell("encoding", o.Encoding), l.charset)
	}
}

func (l *layout) describeDialect() {
	d, o := l.dialect, l.options
	l.format = fmt.Sprintf("%s, separated by %s", l.charset, separatorName(d.separator))
	if l.charset.name == "Windows-1252" && o.Encoding == "" {
		l.report("the file is not UTF-8 and looks like Windows-1252; if letters are wrong, use %s", o.spell("encoding", ""))
	}
	var rules []string
	if d.escapes {
		rules = append(rules, `backslashes are read as escapes, such as \n for a line break`)
	}
	if d.escapedQuotes {
		rules = append(rules, `\" within quotes is read as a quote`, `\\ within quotes as one backslash`)
	}
	if d.null != "" && d.escapes {
		rules = append(rules, "an empty cell is read as an empty string")
	}
	if d.null != "" {
		rules = append(rules, "the cell "+d.null+" is read as NULL")
	}
	if len(rules) > 0 && o.Dialect == "" {
		l.report("%s; %s reads such cells literally", strings.Join(rules, " and "), o.spell("dialect", string(CSV)))
	}
}

// sampledMax is the number of records from which the header is inferred.
const sampledMax = 200

// detectGrid finds the header and the first row of a file that has no names of its own for the cells.
func (l *layout) detectGrid(ctx context.Context) error {
	l.grid = true
	var records []*record
	skip, size := l.options.Skip, 0
	if t := l.options.Target; t != nil {
		skip = max(skip-1, 0) // the last skipped record may be a header
	}
	err := l.scan(ctx, nil, func(r *record) error {
		if l.skip < skip {
			l.skip++
			return nil
		}
		for _, c := range r.cells {
			size += len(c.text)
		}
		if records = append(records, r.clone()); len(records) == sampledMax || size > recordMax {
			return errEnough
		}
		return nil
	})
	if err != nil && !errors.Is(err, errEnough) {
		return err
	}
	if t := l.options.Target; t != nil {
		t.findHeader(l, records)
		return nil
	}
	if err := l.findHeader(records); err != nil {
		return err
	}
	if len(l.names) == 0 {
		return fmt.Errorf("%s: the file is empty", l.file.Name)
	}
	if len(l.names) == 1 && strings.Contains(l.names[0], `" "`) {
		l.report("the file has one column; if spaces separate its cells, use %s", l.options.spell("separator", " "))
	}
	return nil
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
	return !r.isEmpty() || l.options.KeepRows || l.plain && l.options.Target == nil || l.options.Target != nil && len(r.cells) > 1
}

// rows calls fn with the rows of a file that has been surveyed.
func (l *layout) rows(ctx context.Context, read func(n int), fn func(*record) error) error {
	n := 0
	return l.scan(ctx, read, func(r *record) error {
		if n++; n <= l.skip || l.end > 0 && n > l.end || !l.isRow(r) {
			return nil
		}
		return fn(r)
	})
}
