package tabular

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
)

// sampleBytesMax bounds the text of a file's sample, whatever its number of rows.
const sampleBytesMax = 16 << 20

// firstLines ends a text after some lines, or after the line in which it exceeds some bytes.
type firstLines struct {
	r            io.Reader
	lines, bytes int
}

// Read implements io.Reader.
func (f *firstLines) Read(p []byte) (int, error) {
	if f.lines == 0 {
		return 0, io.EOF
	}
	n, err := f.r.Read(p)
	if f.bytes -= n; f.bytes < 0 {
		f.lines = 1
	}
	for at := 0; ; {
		end := bytes.IndexByte(p[at:n], '\n')
		if end < 0 && f.bytes < 0 {
			end = bytes.IndexByte(p[at:n], '\r')
		}
		if end < 0 {
			return n, err
		}
		if at, f.lines = at+end+1, f.lines-1; f.lines == 0 {
			return at, nil
		}
	}
}

// Rule says how the cells of a column become values. It can be serialized, for a process of the same version.
type Rule struct {
	// Type is the SQL type.
	Type string
	// Given is true if the user has chosen the type. Values are then rounded to it, as in an import.
	Given bool
	// Guess is true if the type is that of a sample that lacks some rows. Narrow is true if Narrowed has limited it.
	Guess, Narrow bool
	// Open has the notations that the sample of a text column has not ruled out. Traits is then 0 if it had no values.
	Open uint16
	// Rivals has, for a Given type, the other notations that a sample which lacks some rows has not ruled out. Settled is true if
	// Notation wins where they read a cell differently.
	Rivals  uint16
	Settled bool
	// Declared is true for a column of a format that has types. Of the fields below, it has only the Unit of durations.
	Declared bool
	// The other fields describe the cells of the sample. PaddedScale is the largest scale of those that end with a zero.
	Notation           uint8
	Scale, PaddedScale int
	Traits             uint64
	Unit               string
	Marks              []string
	// For a Guess, Spellings has the different results of Rule.spelling, and Cells the traits that do not depend on a notation.
	Spellings []uint64
	Cells     uint64
}

// SampledColumn is a column of a Sample.
type SampledColumn struct {
	Name string
	// Source is the name in the files. See MatchColumns.
	Source string
	Rule   Rule
	// InFirst is true if the first file has the column.
	InFirst bool
	// Distinct is the number of different cells in the sample if few of them occur only once, and otherwise 0. Width is their
	// average size.
	Distinct, Width int
}

// Sample infers columns from the first rows of files.
type Sample struct {
	// Rows and Bytes measure the records that were read.
	Rows, Bytes int64
	// Partial is true if the files have other rows too. The caller sets it if it leaves out files.
	Partial bool
	// Corrects is true if the sample replaces a smaller one. Its binary fractions are then DOUBLE, as in that one.
	Corrects bool
	// CheckWidth, if not nil, is called with the number of columns before each row, and may refuse it.
	CheckWidth func(columns int) error

	s     *survey
	cells map[*column]*cellCounts
}

// cellCounts measures the first cells of a column.
type cellCounts struct {
	distinct     map[string]bool
	cells, bytes int
}

// NewSample returns an empty sample. The texts must have been detected with the same options.
func NewSample(o *Options) *Sample {
	s := &survey{Table: &Table{options: o}, byName: make(map[string][]*column)}
	return &Sample{s: s, cells: make(map[*column]*cellCounts)}
}

// Add reads so many rows of a text, or all of them if that is 0. The text cannot be used afterwards.
func (s *Sample) Add(ctx context.Context, t *Text, rows int) error {
	l := t.layout
	all, n, size := l.scan, 0, 0
	l.scan = func(ctx context.Context, read func(int), fn func(*record) error) error {
		n, size = 0, 0 // the styles of given types take a scan of their own
		return unlessEnough(all(ctx, read, func(r *record) error {
			if rows > 0 && (n-l.skip >= rows || size > sampleBytesMax) {
				s.Partial = true
				return errEnough
			}
			if s.CheckWidth != nil {
				if err := s.CheckWidth(max(len(s.s.columns), len(l.names))); err != nil {
					return err
				}
			}
			n, size = n+1, size+len(r.raw)
			err := fn(r)
			if err == nil && n > l.skip {
				s.count(l, r)
			}
			return err
		}))
	}
	err := s.s.add(ctx, l)
	s.Rows, s.Bytes = s.s.Rows, s.Bytes+int64(size)
	return err
}

func (s *Sample) count(l *layout, r *record) {
	const counted, longest = 2048, 64
	for i, c := range l.columns[:min(len(l.columns), len(r.cells))] {
		counts := s.cells[c]
		if counts == nil {
			counts = &cellCounts{distinct: make(map[string]bool)}
			s.cells[c] = counts
		} else if counts.cells >= counted {
			return
		}
		text := r.cells[i].text
		counts.cells, counts.bytes = counts.cells+1, counts.bytes+len(text)
		if key := text[:min(len(text), longest)]; !counts.distinct[string(key)] {
			counts.distinct[string(key)] = true
		}
	}
}

// addCells adds a file that has the given columns, and a row for each result of next before nil.
func (s *Sample) addCells(ctx context.Context, l *layout, next func() ([]cell, error)) error {
	l.options = s.s.options
	l.scan = func(_ context.Context, _ func(int), fn func(*record) error) error {
		for line := 1; ; line++ {
			cells, err := next()
			if cells == nil || err != nil {
				return err
			}
			if err := fn(&record{cells: cells, line: line}); err != nil {
				return err
			}
		}
	}
	return s.s.add(ctx, l)
}

// Columns returns the columns of all texts, and findings about what is left out or changed. Nothing can be added afterwards.
func (s *Sample) Columns(ctx context.Context) (columns []SampledColumn, findings []string, _ error) {
	t, o := s.s, s.s.options
	if o.Kind == JSONText && o.Names != nil { // the sample may lack some
		l := &layout{file: t.parts[0].file, names: o.Names}
		if err := s.addCells(ctx, l, func() ([]cell, error) { return nil, nil }); err != nil {
			return nil, nil, err
		}
	}
	for _, p := range t.parts {
		t.Findings = append(t.Findings, p.findings...)
	}
	if t.dropUnusedColumns(); len(t.columns) == 0 {
		return nil, nil, fmt.Errorf("%s: the file has no columns", t.parts[0].file.Name)
	}
	t.nameColumns()
	if err := t.inferTypes(); err != nil {
		return nil, nil, err
	}
	for i := range t.Columns {
		out := &t.Columns[i]
		c, p := out.values, &out.values.profiles[out.notation]
		own := SampledColumn{Name: out.Name, Source: c.spellings[0], InFirst: c.files[0].layout == t.parts[0], Rule: Rule{
			Type: out.Type, Given: out.requested, Notation: uint8(out.notation), Traits: uint64(p.traits), Unit: p.most.unit, Marks: c.marks,
			Scale: p.most.scale, PaddedScale: p.paddedScale,
		}}
		if s.Partial && !out.requested && c.declared == "" {
			if own.Rule.Type, own.Rule.Guess = out.roomyType(), true; out.notation == text && !o.AllText {
				own.Rule.leaveOpen(c)
			} else {
				own.Rule.noteSpellings(c, p)
			}
		} else if s.Partial && out.requested && c.declared == "" {
			own.Rule.noteRivals(t.Table, c)
		} else if s.Corrects && !out.requested && out.roomyType() == "DOUBLE" {
			own.Rule.Type = "DOUBLE"
		}
		if counts := s.cells[c]; counts != nil {
			if own.Width = counts.bytes / counts.cells; len(counts.distinct) <= counts.cells/8 || int64(counts.cells) >= t.Rows {
				own.Distinct = len(counts.distinct)
			}
		}
		columns = append(columns, own)
	}
	findings = t.Warnings()
	for i := 0; s.Partial && i < len(findings); i++ {
		findings[i] = "in the sample: " + findings[i]
	}
	return columns, findings, nil
}

// roomyType widens the type of a sample for the rows after it, which may have larger numbers and longer texts.
func (out *Column) roomyType() string {
	const spareDigits, floatDigits = 4, 15
	switch p := &out.values.profiles[out.notation]; {
	case out.sql.name == "INT":
		return "BIGINT"
	case out.sql.name == "VARCHAR" || strings.HasSuffix(out.sql.name, "TEXT"):
		return "LONGTEXT"
	case out.sql.name != "DECIMAL":
		return out.Type
	case p.most.significant >= floatDigits && 0 < p.leastScale && p.leastScale < p.most.scale && !p.has(beyondDouble|inexactInteger):
		return "DOUBLE" // a program has printed binary fractions, and no scale holds them all
	}
	for _, precision := range []int{18, 38} {
		if out.values.profiles[out.notation].most.digits+out.sql.scale+spareDigits <= precision {
			return fmt.Sprintf("DECIMAL(%d,%d)", precision, out.sql.scale)
		}
	}
	return fmt.Sprintf("DECIMAL(%d,%d)", precisionMax, out.sql.scale)
}

// RuleOfTexts infers the rule for texts that are not in a file, such as the names of directories. given, if not empty, is their
// type.
func RuleOfTexts(ctx context.Context, name string, texts []string, given string) (Rule, error) {
	o := &Options{Order: YearFirst, Decimal: '.'}
	if given != "" {
		o.Types = map[string]string{"c": given}
	}
	s := NewSample(o)
	s.Partial = true
	err := s.addCells(ctx, &layout{file: File{Name: name}, unit: "value", names: []string{"c"}}, func() (cells []cell, _ error) {
		if len(texts) > 0 {
			cells, texts = []cell{{[]byte(texts[0]), quoted}}, texts[1:]
		}
		return cells, nil
	})
	if err != nil {
		return Rule{}, err
	}
	columns, _, err := s.Columns(ctx)
	if err != nil {
		return Rule{}, err
	}
	r := columns[0].Rule
	if r.Guess, r.Open = false, 0; notation(r.Notation) == text { // the sample has all texts, and is partial only to leave room
		r.Traits = 0
	}
	// A directory names a group of rows, so only a plain number or date loses its spelling. Among those, DuckDB 1 writes NULL.
	if marked := slices.ContainsFunc(r.Marks, func(mark string) bool { return mark != "NULL" }); given != "" ||
		!marked && !traits(r.Traits).has(notSQL|scientific) {
		if r.Type == "LONGTEXT" && given == "" {
			r.Type = NameType
		} else if traits(r.Traits).has(zoned) && given == "" {
			r.Type = strings.Replace(r.Type, "DATETIME", "TIMESTAMP", 1)
		}
		return r, nil
	}
	return Rule{Type: NameType, Notation: uint8(text)}, nil
}

// NameType is the type of the names of files and directories.
const NameType = "VARCHAR(4096)"

// ColumnNames returns valid and distinct names for the columns of a file.
func ColumnNames(sources []string) []string {
	s := &survey{Table: new(Table)}
	for i, source := range sources {
		name := normalizeName(source)
		h := heading{name: cmp.Or(name, unnamed(i)), named: name != "", spellings: []string{source}}
		s.columns = append(s.columns, &column{heading: h})
	}
	s.nameColumns()
	names := make([]string, len(sources))
	for i, c := range s.Columns {
		names[i] = c.Name
	}
	return names
}

func unnamed(i int) string { return fmt.Sprintf("c%d", i+1) }

// MatchColumns returns for each of a table's sources the index of the file's column with that name, or -1. Equal spellings go
// first, then those that differ only in case and white space. Repeated names match in their order.
func MatchColumns(sources, names []string) []int {
	at, taken := slices.Repeat([]int{-1}, len(sources)), make([]bool, len(names))
	for _, key := range []func(string) string{
		func(name string) string { return name }, foldName,
	} {
		free := make(map[string][]int)
		for i, name := range names {
			if name = SourceName(name, i); !taken[i] {
				free[key(name)] = append(free[key(name)], i)
			}
		}
		for k, source := range sources {
			if candidates := free[key(source)]; at[k] < 0 && len(candidates) > 0 {
				at[k], taken[candidates[0]], free[key(source)] = candidates[0], true, candidates[1:]
			}
		}
	}
	return at
}

func foldName(name string) string { return strings.ToLower(normalizeName(name)) }

// SourceName returns the name by which MatchColumns finds column i of a file.
func SourceName(name string, i int) string {
	if normalizeName(name) == "" {
		return unnamed(i)
	}
	return name
}
