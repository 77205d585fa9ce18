package filescan

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/parquet-go/parquet-go/format"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/zonemap"
	"github.com/scree-db/scree/internal/files/parquet"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// keepFiles returns the indexes of the files whose paths satisfy the conditions that need nothing else.
func (s *scanSpec) keepFiles(files []File, x *expr.Context) (kept []int, _ error) {
	var conditions []*tipb.Expr
	for _, e := range zonemap.Conjuncts(s.conditions) {
		if !expr.IsVolatile(e) && s.needsOnlyPath(e) {
			conditions = append(conditions, e)
		}
	}
	own := *x
	own.Warnings = new(expr.Warnings)
	filter, invalid := expr.NewFilter(conditions, s.fields, &own)
	for first := 0; first < len(files); first += column.BatchSize {
		b := column.Batch{Rows: min(column.BatchSize, len(files)-first)}
		if len(conditions) > 0 && invalid == nil {
			var err error
			if b.Cols, err = s.constantsOf(files[first:][:b.Rows], x.Location); err != nil {
				return nil, err
			}
			if sel, err := filter.Apply(b); err == nil { // otherwise the selection above the scan reports it
				b.Sel = sel
			}
		}
		for i := range b.Len() {
			kept = append(kept, first+b.Row(i))
		}
	}
	return kept, nil
}

func (s *scanSpec) needsOnlyPath(e *tipb.Expr) bool {
	if e.GetTp() != tipb.ExprType_ColumnRef {
		return !slices.ContainsFunc(e.GetChildren(), func(arg *tipb.Expr) bool { return !s.needsOnlyPath(arg) })
	}
	i, _, err := memcmp.DecodeInt64(e.Val)
	return err == nil && i >= 0 && i < int64(len(s.Columns)) && s.Columns[i].Origin.isConstant()
}

// unknownZone allows any value, and NULL.
var unknownZone = column.Zone{Rows: 2, Nulls: 1}

// block is a file, or one of its row groups.
type block struct {
	constants []arrow.Array
	fields    []*tipb.FieldType
	// bounds has an entry for each column of a row group.
	bounds []bounds
	group  *rowGroup
}

// Zone implements zonemap.Block.
func (b block) Zone(col int) column.Zone {
	switch a := b.constants[col]; {
	case a == nil && b.group != nil:
		return b.bounds[col].zone(&b.group.Group)
	case a == nil, b.fields[col].Tp == column.TypeTimestamp: // a constant is not in UTC
		return unknownZone
	case a.IsNull(0):
		return column.Zone{Rows: 1, Nulls: 1}
	}
	z := column.Zone{Kind: column.KindOf(b.fields[col]), Rows: 1, Bounded: true}
	switch a := b.constants[col].(type) {
	case *array.Int64:
		z.Min.Int64 = a.Value(0)
	case *array.Uint64:
		z.Min.Uint64 = a.Value(0)
	case *array.Binary:
		z.Min.Bytes = a.Value(0)
	default:
		z.Bounded = false
	}
	z.Max = z.Min
	return z
}

// bounds converts the statistics of a column like its values. The zero value knows nothing.
type bounds struct {
	node   *parquet.Node
	kind   column.Kind
	kernel tabular.Kernel
}

func (f *footer) newBounds(k int, ft *tipb.FieldType) bounds {
	n, flat := f.schema.Node(k)
	if !flat {
		return bounds{}
	}
	return bounds{n, column.KindOf(ft), f.schema.Kernel(k, ft, time.UTC, false)}
}

// zone returns the zone of the column in a row group. Bounds that a kernel accepts show that it accepts the values between them, so
// none of these is an infinity, which is an error. Only NaN lies outside.
func (b bounds) zone(g *parquet.Group) column.Zone {
	z := unknownZone
	if z.Kind = b.kind; b.node == nil || g.Rows == 0 {
		return z
	}
	var words [2]uint64
	var wide [2]decimal128.Num
	s := &g.Chunks[b.node.First].Statistics
	switch {
	case s.Nulls == g.Rows && len(s.Max) == 0 && b.node.Is(format.Optional):
		z.Nulls = z.Rows
		return z
	case len(s.Max) == 0:
		return z
	case b.kernel.Strings != nil:
		z.Min.Bytes, z.Max.Bytes = s.Min, s.Max
	case b.kernel.Wide != nil && b.kernel.Wide(wide[:], b.extremes(s)):
		z.Min, z.Max = zonemap.WideBound(wide[0]), zonemap.WideBound(wide[1])
	case b.kernel.Words != nil && b.kernel.Words(words[:], b.extremes(s)):
		z.Min, z.Max = boundOf(b.kind, words[0]), boundOf(b.kind, words[1])
	default:
		return z
	}
	z.Bounded = cmp.Or(cmp.Compare(z.Min.Int64, z.Max.Int64), cmp.Compare(z.Min.Uint64, z.Max.Uint64),
		cmp.Compare(z.Min.Float64, z.Max.Float64), bytes.Compare(z.Min.Bytes, z.Max.Bytes)) <= 0
	if z.Bounded && b.kind != column.Float64 && (s.Nulls == 0 || b.node.Is(format.Required)) {
		z.Nulls = 0
	}
	return z
}

// extremes returns the minimum and the maximum as two values of the column.
func (b bounds) extremes(s *parquet.Statistics) *parquet.Values {
	both := &parquet.Values{Len: 2, Data: slices.Concat(s.Min, s.Max)}
	if b.node.Type.V == format.ByteArray {
		both.Starts, both.Ends = []int32{0, int32(len(s.Min))}, []int32{int32(len(s.Min)), int32(len(both.Data))}
	} else {
		both.Width = len(s.Max)
	}
	return both
}

func boundOf(k column.Kind, word uint64) column.Bound {
	switch k {
	case column.Uint64:
		return column.Bound{Uint64: word}
	case column.Float64:
		return column.Bound{Float64: math.Float64frombits(word)}
	}
	return column.Bound{Int64: int64(word)}
}

// keepGroups returns the row groups of a file that may have rows for a filter.
func (s *scanSpec) keepGroups(filter *zonemap.Filter, f *boundFile, groups []*rowGroup) ([]*rowGroup, error) {
	if filter == nil {
		return groups, nil
	}
	all := make([]bounds, len(s.fields))
	for i, k := range f.columns {
		// The bounds of a DATETIME do not hold for values that are converted between zones.
		if k >= 0 && (s.fields[i].Tp != column.TypeDatetime || f.location == time.UTC || f.footer.schema.HasZone(k) == s.inUTC(i)) {
			all[i] = f.footer.newBounds(k, s.fields[i])
		}
	}
	blocks := make([]block, len(groups))
	for i, g := range groups {
		blocks[i] = block{f.constants, s.fields, all, g}
	}
	blocks, err := zonemap.Keep(filter, blocks)
	kept := make([]*rowGroup, len(blocks))
	for i, b := range blocks {
		kept[i] = b.group
	}
	return kept, err
}
