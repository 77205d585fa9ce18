package tabular

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/files/arrowfile"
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
	// geometries has the SRIDs of the columns that a GeoJSON or GeoParquet file declares as such, by their entries in names.
	geometries map[string]uint32

	// columns has the column of each cell of a record, and given caches the results of givenType.
	columns []*column
	given   []sqlType
	styles  []style // of the cells that have a given type, if bad rows are skipped
	omits   bool    // the survey has left out records that WriteRejects lists

	json    bool
	objects *jsonFile // reads the rows of a JSON file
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
	header    []*record // the names and units, if their repetitions are detected
	named     bool      // the file has a header
	// distinctHeader is true if a name does not fit the type of its column, so that a repetition is not a row.
	distinctHeader bool
	// usualCells is the number of cells of a row, or 0 if comments are not detected. typedStart is true if the first is not text.
	usualCells int
	typedStart bool
	commented  bool    // see hasComments
	ruler      [][]int // the ranges of the first line's words, if the columns are aligned below them
}

func (l *layout) position(r *record) position { return position{l.file.Name, l.unit, r.line} }

// report adds a finding about the file, unless it has that already.
func (l *layout) report(format string, args ...any) {
	if finding := l.file.Name + ": " + fmt.Sprintf(format, args...); !slices.Contains(l.findings, finding) {
		l.findings = append(l.findings, finding)
	}
}

// errEnough stops a scan early.
var errEnough = errors.New("enough records")

func unlessEnough(err error) error {
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}

// detectLayouts returns the layout of a file, or those of the selected members of an archive.
func detectLayouts(ctx context.Context, f File, o *Options) ([]*layout, error) {
	return unlessRefused(f, func(f File) ([]*layout, error) { return detectFormat(ctx, f, o) })
}

func detectFormat(ctx context.Context, f File, o *Options) ([]*layout, error) {
	const charsetBytes, formatBytes = 4096, 512 // from which the encoding and the format are detected
	l := &layout{file: f, options: o, unit: "row", geometries: make(map[string]uint32)}
	start, err := l.head(ctx, charsetBytes)
	if err != nil {
		return nil, err
	}
	head := string(start[:min(len(start), formatBytes)])
	for _, other := range otherFormats {
		if strings.HasPrefix(head[min(other.offset, len(head)):], other.magic) {
			return nil, fmt.Errorf("%s: the format is not supported: the file is %s", f.Name, other.name)
		}
	}
	switch {
	case strings.HasPrefix(head, zipMagic+"\x03\x04"), strings.HasPrefix(head, zipMagic+"\x05\x06"):
		return l.detectZip(ctx)
	case strings.HasPrefix(head, parquet.Magic) && strings.ContainsAny(head, "\x00\x15"):
		err = l.detectParquet(ctx)
	case strings.HasPrefix(head, arrowfile.FileMagic), strings.HasPrefix(head, arrowfile.StreamMagic):
		err = l.detectArrow(ctx, strings.HasPrefix(head, arrowfile.StreamMagic))
	default:
		err = l.detectText(ctx, start)
	}
	return []*layout{l}, err
}

// head returns the first n bytes of the text, or all of a shorter one.
func (l *layout) head(ctx context.Context, n int64) (head []byte, err error) {
	err = l.withText(ctx, nil, func(text io.Reader) (err error) {
		head, err = io.ReadAll(io.LimitReader(text, n))
		return l.file.wrap(err)
	})
	return head, err
}

func (l *layout) detectText(ctx context.Context, head []byte) (err error) {
	if l.charset, err = l.detectCharset(ctx, head); err != nil {
		return err
	}
	const sampleMax = 256 << 10
	sample, err := l.head(ctx, sampleMax)
	if err != nil {
		return err
	}
	if end := bytes.LastIndexAny(sample, "\r\n"); len(sample) == sampleMax && end >= sampleMax/2 {
		sample = sample[:end+1]
	}
	o, start := l.options, sample[len(leadingComments.Find(sample)):]
	for o.Comment != "" && bytes.HasPrefix(start, []byte(o.Comment)) && len(firstLine(start)) > 0 {
		start = bytes.TrimLeft(start[len(firstLine(start)):], jsonSpace)
	}
	if l.unit = "line"; o.Separator == "" && o.Dialect == "" && o.Kind != DelimitedText && isJSON(start) {
		return l.detectJSON(ctx, start)
	} else if o.Kind == JSONText {
		return fmt.Errorf("%s: the file does not begin with a JSON object or array", l.file.Name)
	}
	if err := l.detectDialect(ctx, sample); err != nil {
		return err
	}
	l.scan = l.scanDelimited
	l.format = fmt.Sprintf("%s, separated by %s", l.charset, separatorName(l.dialect.separator))
	if l.charset.name == "Windows-1252" && o.Encoding == "" {
		l.report("the file is not UTF-8 and looks like Windows-1252; if letters are wrong, use %s", o.spell("encoding", ""))
	}
	return l.detectGrid(ctx)
}

// reportUnusedOptions names the options that were given and do not apply to the file's format.
func (l *layout) reportUnusedOptions() {
	o, text, delimited := l.options, l.unit == "line", l.dialect.separator != ""
	for _, option := range []struct {
		name   string
		unused bool
	}{
		{"encoding", o.Encoding != "" && !text}, {"separator", o.Separator != "" && !delimited},
		{"dialect", o.Dialect != "" && !delimited}, {"sheet", o.Sheet != "" && (text || !l.grid)},
		{"header", o.Header != AnyHeader && !l.grid}, {"skip-rows", o.Skip > 0 && !l.grid},
		{"comment", o.Comment != "" && !text}, {"json-path", o.JSONPath != "" && !l.json},
	} {
		if option.unused {
			l.report("%s has no effect on a file of this format", o.spell(option.name, ""))
		}
	}
	if named, err := namedCharset(o.Encoding); err == nil && l.charset.bom != "" &&
		!strings.HasPrefix(strings.ToUpper(named.String()), l.charset.String()) {
		l.report("%s has no effect, because the file begins with the byte-order mark of %s",
			o.spell("encoding", o.Encoding), l.charset)
	}
}
