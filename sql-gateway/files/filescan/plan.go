package filescan

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/zonemap"
	"github.com/scree-db/scree/internal/files/parquet"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// Request says what a query needs of a Table.
type Request struct {
	// Columns has indexes in Table.Columns.
	Columns []int
	// Fields, if not nil, has their types. These may differ from Column.Field in collation and flags. A TIMESTAMP
	// that is asked for as a DATETIME is in UTC.
	Fields []*tipb.FieldType
	// Conditions refer to indexes in Columns. They only skip files and row groups: the scan also returns rows that violate them.
	Conditions []*tipb.Expr
	Context    *expr.Context
}

const (
	// plannedFilesMax is the number of Parquet files up to which a plan has their row groups. More are enough work to share.
	plannedFilesMax = 64
	// defaultRangeBytes is the size of the ranges into which a text in S3 is divided.
	defaultRangeBytes = 32 << 20
)

// scanSpec has what all splits of a scan share. Its exported fields are serialized as they are.
type scanSpec struct {
	Format    Format
	Options   []Option
	Locations []string
	Sources   []string
	Layout    textLayout
	Columns   []scanColumn
	// Checked has the columns with a given type if bad rows are left out. Those do not depend on the columns that a query needs.
	Checked []scanColumn
	// Guess is Table.Guess.
	Guess bool
	// RangeBytes is the distance between the offsets at which a text may be divided.
	RangeBytes int64

	settings   *settings
	fields     []*tipb.FieldType
	conditions []*tipb.Expr
}

type scanColumn struct {
	Name   string
	Origin origin
}

func (s *scanSpec) newDecoder(col int, loc *time.Location) (*tabular.Decoder, error) {
	return tabular.NewDecoder(s.Columns[col].Name, s.Columns[col].Origin.Rule, s.fields[col], loc, &s.settings.text)
}

func (s *scanSpec) inUTC(col int) bool { return s.Columns[col].Origin.Rule.InUTC(s.fields[col]) }

// newFilter returns nil if no condition can skip a row group.
func (s *scanSpec) newFilter(x *expr.Context) *zonemap.Filter {
	if !x.Enabled(optimization.ZoneMaps) {
		return nil
	}
	return zonemap.NewWide(s.conditions, s.fields, x)
}

// Plan returns the task that reads what a request needs.
func (t *Table) Plan(ctx context.Context, r Request) (*Task, error) {
	return t.plan(ctx, r, defaultRangeBytes)
}

func (t *Table) plan(ctx context.Context, r Request, rangeBytes int64) (*Task, error) {
	s := &scanSpec{
		Format: t.Format, Options: t.options, Locations: t.opener.locations, Sources: t.sources, RangeBytes: rangeBytes,
		Layout: t.layout, Guess: t.Guess, settings: t.settings, fields: slices.Clone(r.Fields), conditions: r.Conditions,
	}
	for i, at := range r.Columns {
		c := &t.Columns[at]
		if s.Columns = append(s.Columns, scanColumn{c.Name, c.origin}); r.Fields == nil {
			s.fields = append(s.fields, c.Field())
		} else if own := c.Field(); s.fields[i].Tp != own.Tp && !s.inUTC(i) || column.KindOf(s.fields[i]) != column.KindOf(own) {
			return nil, fmt.Errorf("column %s is %s, but the plan has another type", c.Name, c.Type)
		}
	}
	for _, c := range t.Columns {
		if c.origin.Role == stored && c.origin.Rule.Given && t.settings.text.SkipBadRows {
			s.Checked = append(s.Checked, scanColumn{c.Name, c.origin})
		}
	}
	x := cmp.Or(r.Context, new(expr.Context))
	kept, err := s.keepFiles(t.Files, x)
	if err != nil {
		return nil, err
	}
	for _, i := range kept {
		t.planned[i].Store(true)
	}
	var counters Counters
	counters.Add(t.opener.counters.Load())
	counters.Add(Counts{Files: int64(len(t.Files)), SkippedFiles: int64(len(t.Files) - len(kept))})
	task := &Task{spec: s}
	if t.Format == Parquet && len(kept) <= plannedFilesMax {
		err = t.planGroups(ctx, task, kept, x, &counters)
	} else {
		for _, i := range kept {
			task.Splits = t.appendRanges(task.Splits, t.Files[i], rangeBytes)
		}
	}
	if task.Planned = counters.Load(); err != nil {
		return nil, err
	}
	return task, nil
}

// appendRanges appends the splits of a file that has not been opened. One process reads a local file, which needs no ranges.
func (t *Table) appendRanges(splits []Split, f File, size int64) []Split {
	s := t.settings
	divides := t.Format != Parquet && f.Location != localFile && !seemsCompressed(&f) && !s.serial && s.text.SampleLines > 0
	for start := int64(0); ; start += size {
		end := start + size
		if !divides || end+size/2 > f.Size {
			end = f.Size
		}
		rows := int64(float64(t.Rows) * float64(end-start) / float64(t.Bytes+1))
		if splits = append(splits, Split{File: f, Start: start, End: end, Bytes: end - start, Rows: rows}); end == f.Size {
			return splits
		}
	}
}

func (t *Table) planGroups(ctx context.Context, task *Task, files []int, x *expr.Context, counters *Counters) error {
	s, o, filter := task.spec, t.opener.counting(counters), task.spec.newFilter(x)
	defer o.memory.release()
	return inOrder(ctx, len(files), footersWidth, func(ctx context.Context, i int) (*footer, error) {
		if known := t.footers[files[i]]; known != nil {
			return known, nil
		}
		return o.readFooter(ctx, &t.Files[files[i]], t.settings)
	}, func(i int, meta *footer) error {
		f, err := s.bindParquet(&t.Files[files[i]], meta, x.Location)
		if err != nil {
			return err
		}
		groups, err := s.keepFileGroups(filter, f, counters)
		for _, g := range groups {
			task.Splits = append(task.Splits, Split{File: *f.File, Bytes: sizeOf(f.ranges(g)), Rows: g.Rows, footer: meta, group: g})
		}
		return err
	})
}

// keepFileGroups returns and counts the row groups of a whole file.
func (s *scanSpec) keepFileGroups(filter *zonemap.Filter, f *boundFile, counters *Counters) ([]*rowGroup, error) {
	var all []*rowGroup
	first := int64(0)
	for _, g := range f.footer.groups {
		if g.Rows > 0 {
			all, first = append(all, &rowGroup{g, first}), first+g.Rows
		}
	}
	kept, err := s.keepGroups(filter, f, all)
	counts := Counts{RowGroups: int64(len(all)), SkippedRowGroups: int64(len(all) - len(kept))}
	if len(kept) == 0 && len(all) > 0 {
		counts.SkippedFiles = 1
	}
	counters.Add(counts)
	return kept, err
}

// rowGroup is a row group with the number of rows before it.
type rowGroup struct {
	parquet.Group
	First int64
}

// boundFile is a file whose columns are matched with those of a scan.
type boundFile struct {
	*File
	location *time.Location
	// constants has one row of each column that has the same value in all rows, and nil for the others.
	constants []arrow.Array
	// footer and columns are for Parquet. columns has the index in the file of each column of the scan, or -1.
	footer  *footer
	columns []int
}

func (s *scanSpec) bind(f *File, loc *time.Location) (*boundFile, error) {
	constants, err := s.constantsOf([]File{*f}, loc)
	return &boundFile{File: f, location: loc, constants: constants}, err
}

func (s *scanSpec) bindParquet(file *File, meta *footer, loc *time.Location) (*boundFile, error) {
	f, err := s.bind(file, loc)
	if err != nil {
		return nil, err
	}
	f.footer = meta
	return f, s.matchFooter(f)
}

// matchFooter is matchNames for Parquet. Durations are numbers of their unit, so all files must have the same.
func (s *scanSpec) matchFooter(f *boundFile) error {
	if err := s.matchNames(f, f.footer.schema.Names); err != nil {
		return err
	}
	for i, k := range f.columns {
		if c := &s.Columns[i]; k >= 0 && s.fields[i].Tp != column.TypeDuration {
			if unit, want := f.footer.schema.DurationUnit(k), c.Origin.Rule.Unit; unit != "" && want != "" && unit != want {
				return fmt.Errorf("%s: column %s has %s, but the first file has %s; types={'%[2]s': 'TIME(6)'} converts them",
					f.Path, c.Name, unit, want)
			}
		}
	}
	return nil
}

// matchNames finds the stored columns among those of a file.
func (s *scanSpec) matchNames(f *boundFile, names []string) error {
	all := tabular.MatchColumns(s.Sources, names)
	f.columns = slices.Repeat([]int{-1}, len(s.Columns))
	for i, c := range s.Columns {
		if c.Origin.Role != stored {
			continue
		}
		if f.columns[i] = all[c.Origin.Source]; f.columns[i] >= 0 {
			continue
		} else if !s.settings.union {
			return missingColumn(f.File, c.Name)
		}
		f.constants[i] = nullOf(s.fields[i])
	}
	return nil
}

func missingColumn(f *File, name string) error {
	return fmt.Errorf("%s has no column %s, which the first file has; union_by_name=true makes it NULL", f.Path, name)
}
