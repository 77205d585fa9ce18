package filescan

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/zonemap"
	"github.com/scree-db/scree/internal/charge"
	"github.com/scree-db/scree/internal/files/parquet"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// footer is the metadata of a Parquet file.
type footer struct {
	file   *parquet.File
	schema *tabular.ParquetSchema
	// groups is nil if the footer has come with a split.
	groups []parquet.Group
}

const (
	// tailBytes are read at once in the hope that they have the whole footer.
	tailBytes = 32 << 10
	// footersWidth is the number of footers that are read concurrently.
	footersWidth = 16
	// leavesMax bounds the columns of a file with those that are nested.
	leavesMax = 4 * columnsMax
)

func (o *opener) readFooter(ctx context.Context, f *File, s *settings) (*footer, error) {
	r := &fileReader{ctx: ctx, opener: o, file: f}
	tail := make([]byte, min(f.Size, tailBytes))
	if _, err := r.ReadAt(tail, f.Size-int64(len(tail))); err != nil {
		return nil, err
	}
	if r.tail = tail; !strings.HasSuffix(string(tail[max(len(tail)-len(parquet.Magic), 0):]), parquet.Magic) {
		return nil, fmt.Errorf("%s is not a Parquet file, or is truncated or encrypted", f.Path)
	}
	held := charge.Held{Account: &fileMemory{of: o.memory}}
	defer held.Release()
	file, err := parquet.Open(r, f.Size, &held)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.Path, err)
	}
	out, err := newFooter(f, file, s)
	for i := 0; err == nil && i < file.Groups(); i++ {
		var g parquet.Group
		if g, err = file.Group(i); err != nil {
			return nil, fmt.Errorf("%s: %w", f.Path, err)
		}
		out.groups = append(out.groups, g)
	}
	return out, err
}

func newFooter(f *File, file *parquet.File, s *settings) (*footer, error) {
	if len(file.Leaves) > leavesMax {
		return nil, fmt.Errorf("%w: %s has more than %d columns with the nested ones", ErrLimit, f.Path, leavesMax)
	} else if err := checkWidth(len(file.Fields)); err != nil {
		return nil, err
	}
	schema, err := tabular.NewParquetSchema(f.Path, file, s.binaryIsText)
	return &footer{file: file, schema: schema}, err
}

func (t *Table) describeParquet(ctx context.Context) error {
	files, bytes := 1, int64(0)
	if t.footers = make(map[int]*footer); t.settings.union {
		files = len(t.Files)
	}
	var types, units []string
	err := inOrder(ctx, files, footersWidth, func(ctx context.Context, i int) (*footer, error) {
		return t.opener.readFooter(ctx, &t.Files[i], t.settings)
	}, func(i int, f *footer) error {
		if i < plannedFilesMax {
			t.footers[i], t.Warnings = f, append(t.Warnings, f.schema.Warnings()...)
		}
		t.Rows, bytes = t.Rows+f.file.NumRows, bytes+t.Files[i].Size
		known := make([]bool, len(f.schema.Names))
		for source, k := range tabular.MatchColumns(t.sources, f.schema.Names) {
			if k >= 0 {
				types[source], known[k] = commonType(types[source], f.schema.Type(k)), true
			}
		}
		for k, name := range f.schema.Names {
			if !known[k] {
				t.sources, types = append(t.sources, tabular.SourceName(name, k)), append(types, f.schema.Type(k))
				units = append(units, f.schema.DurationUnit(k))
			}
		}
		return checkWidth(len(t.sources))
	})
	if err != nil {
		return err
	} else if len(t.sources) == 0 {
		return fmt.Errorf("%s: the file has no columns", t.Files[0].Path)
	}
	if files < len(t.Files) {
		t.Rows = int64(float64(max(t.Rows, 1)) / float64(bytes) * float64(t.Bytes))
	}
	unused := maps.Clone(t.settings.text.Types)
	for i, name := range tabular.ColumnNames(t.sources) {
		given := unused[strings.ToLower(name)]
		delete(unused, strings.ToLower(name))
		rule := tabular.Rule{Type: cmp.Or(given, types[i], "INT"), Given: given != "", Declared: true, Unit: units[i]}
		t.Columns = append(t.Columns, Column{Name: name, origin: origin{Source: i, Rule: rule}})
	}
	if len(unused) > 0 {
		return fmt.Errorf("%w: types: there is no column %s", ErrOption, slices.Sorted(maps.Keys(unused))[0])
	}
	t.estimateColumns()
	return nil
}

// estimateColumns sets the statistics of the stored columns from the footers.
func (t *Table) estimateColumns() {
	estimates := make([]estimate, len(t.Columns))
	for _, f := range t.footers {
		for i, k := range tabular.MatchColumns(t.sources, f.schema.Names) {
			if k >= 0 {
				estimates[i].add(f, k, fieldOf(t.Columns[i].origin.Rule.Type))
			}
		}
	}
	for i, e := range estimates {
		c := &t.Columns[i]
		if e.rows == 0 {
			continue
		}
		if c.Width = int(e.bytes / e.rows); e.distinctSum > 0 && !e.manyDistinct {
			c.Distinct = e.distinctMax
		}
		if e.zone.Bounded && !e.unbounded && len(t.footers) == len(t.Files) {
			e.setBounds(c, t.Rows)
		}
	}
}

// estimate accumulates the statistics of a column's chunks.
type estimate struct {
	field                    *tipb.FieldType
	zone                     column.Zone
	unbounded, manyDistinct  bool
	rows, bytes              int64
	distinctMax, distinctSum int64
}

func (e *estimate) add(f *footer, k int, ft *tipb.FieldType) {
	n, flat := f.schema.Node(k)
	if !flat || ft == nil {
		return
	}
	e.field = ft
	b := f.newBounds(k, ft)
	for i := range f.groups {
		g := &f.groups[i]
		if g.Rows == 0 {
			continue
		}
		chunk, z := g.Chunks[n.First], b.zone(g)
		e.rows, e.bytes = e.rows+g.Rows, e.bytes+max(chunk.UncompressedSize, int64(len(chunk.Max))*g.Rows)
		e.distinctMax, e.distinctSum = max(e.distinctMax, chunk.Distinct), e.distinctSum+chunk.Distinct
		const repeats = 16 // a row group then has most values of the column, unless that is sorted
		e.manyDistinct = e.manyDistinct || i == 0 && (chunk.Distinct == 0 || chunk.Distinct > g.Rows/repeats && len(f.groups) > 1)
		switch own := &e.zone; {
		case !z.Bounded:
			e.unbounded = e.unbounded || z.Nulls < z.Rows
		case !own.Bounded:
			*own = z
		default:
			e.manyDistinct = e.manyDistinct || z.Min.Int64 > own.Max.Int64 || z.Min.Uint64 > own.Max.Uint64
			own.Min = column.Bound{
				Int64: min(own.Min.Int64, z.Min.Int64), Uint64: min(own.Min.Uint64, z.Min.Uint64), Float64: min(own.Min.Float64, z.Min.Float64),
			}
			own.Max = column.Bound{
				Int64: max(own.Max.Int64, z.Max.Int64), Uint64: max(own.Max.Uint64, z.Max.Uint64), Float64: max(own.Max.Float64, z.Max.Float64),
			}
		}
	}
}

func (e *estimate) setBounds(c *Column, rows int64) {
	if e.zone.Kind == column.Bytes || e.zone.Kind == column.Decimal128 {
		return
	}
	b := column.NewBuilder(e.field, 2)
	zonemap.AppendBounds(b, &e.zone, nil)
	c.Min, c.Max = datum.FromBuilder(b, 0), datum.FromBuilder(b, 1)
	span := uint64(e.zone.Max.Int64-e.zone.Min.Int64) + e.zone.Max.Uint64 - e.zone.Min.Uint64
	if e.field.Tp == column.TypeDate {
		span = uint64(c.Max.Time().ToDays() - c.Min.Time().ToDays())
	} else if column.EvalOf(e.field) != column.EvalInt {
		return
	}
	if c.Distinct == 0 && span < uint64(rows) {
		c.Distinct = int64(span) + 1
	}
}
