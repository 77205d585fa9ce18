// Package zonemap skips blocks of rows by the bounds of their columns. Columnar replicas and scans of files use it.
package zonemap

import (
	"bytes"
	"slices"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
)

// Filter decides by the zones of blocks which of them may have rows that a selection keeps.
//
// It has no comparisons of its own, except for collatedZones.
// From each condition that compares a column with constants it makes one about the column's
// bounds in a block, which holds wherever the condition could: a < 5 becomes min(a) <= 5, and a = 5 becomes min(a) <= 5 AND
// max(a) >= 5. The bounds of many blocks are a batch, one row a block, and the conditions about them an expr.Filter: so
// signs, scales and collations mean what they mean to the rows, and a bound that is NULL, as there are no values, keeps nothing.
//
// A selection runs its conditions one after another, and what a block is skipped by must not hide that another condition
// would have failed or warned. So conditions behind one that is not understood are left out, but for comparisons of numbers and
// times: expr.Filter runs those first.
type Filter struct {
	filter   *expr.Filter
	inputs   []zoneInput
	types    []*tipb.FieldType // of inputs
	joined   []joinedColumn
	collated collatedZones
	wide     bool // see NewWide
}

// joinedColumn is a column that a join above looks for keys of its own in.
type joinedColumn struct {
	col  int
	keys *executor.KeySet
}

// zoneInput is a column of the batch of bounds.
type zoneInput struct {
	col  int // of the scan
	side zoneSide
	// padded: the bound is for comparisons that ignore trailing spaces.
	padded bool
	// loc is the session's zone if the column's values depend on it.
	loc *time.Location
	// test, if not nil, makes the input its result instead of a bound.
	test func(column.Zone) bool
}

type zoneSide uint8

const (
	zoneMin zoneSide = iota
	zoneMax
	zoneNulls // how many values are NULL
)

// New makes the filter for the scan of a selection; nil where no condition helps.
func New(conditions []*tipb.Expr, fields []*tipb.FieldType, ctx *expr.Context) *Filter {
	return new(Filter).compile(conditions, fields, ctx)
}

// NewWide is New for blocks that also bound their columns of kind Decimal128, by WideBound.
func NewWide(conditions []*tipb.Expr, fields []*tipb.FieldType, ctx *expr.Context) *Filter {
	return (&Filter{wide: true}).compile(conditions, fields, ctx)
}

// WideBound returns the bound of a column of kind Decimal128.
func WideBound(n decimal128.Num) column.Bound {
	return column.Bound{Int64: n.HighBits(), Uint64: n.LowBits()}
}

func (z *Filter) compile(conditions []*tipb.Expr, fields []*tipb.FieldType, ctx *expr.Context) *Filter {
	c := zoneCompiler{z, fields, ctx.Location}
	var tests []*tipb.Expr
	understood := true
	for _, e := range Conjuncts(conditions) {
		test := c.test(e, zoneDepthMax)
		switch {
		case test == nil:
			understood = understood && isPlain(e)
		case understood || runsFirst(e):
			tests = append(tests, test)
		}
	}
	if len(tests) == 0 {
		return nil
	}
	own := *ctx
	own.Warnings = &expr.Warnings{}
	var err error
	if z.filter, err = expr.NewFilter(tests, z.types, &own); err != nil {
		return nil // whatever is wrong with the conditions, the selection will say so
	}
	return z
}

// Block is a set of rows with a zone for each column of the scan.
type Block interface{ Zone(col int) column.Zone }

// Narrow adds a join's runtime filter. z may be nil. The column must not need time zone conversion.
func (z *Filter) Narrow(col int, keys *executor.KeySet) *Filter {
	if z == nil {
		z = new(Filter)
	}
	z.joined = append(z.joined, joinedColumn{col, keys})
	return z
}

// mayMatch reports whether a block may contain one of the join keys. NULL matches no key.
func (j joinedColumn) mayMatch(zone column.Zone) bool {
	switch {
	case zone.Nulls == zone.Rows:
		return false
	case !zone.Bounded:
		return true
	case zone.Kind == column.Int64 || zone.Kind == column.Decimal64:
		return j.keys.MeetsInt64(zone.Min.Int64, zone.Max.Int64)
	case zone.Kind == column.Uint64:
		return j.keys.MeetsUint64(zone.Min.Uint64, zone.Max.Uint64)
	}
	return true
}

// Keep returns the blocks that may have rows for the selection. z may be nil. It is not safe for concurrent use.
func Keep[B Block](z *Filter, blocks []B) ([]B, error) {
	if z == nil {
		return blocks, nil
	}
	for _, j := range z.joined {
		blocks = slices.DeleteFunc(slices.Clone(blocks), func(b B) bool { return !j.mayMatch(b.Zone(j.col)) })
	}
	if z.filter == nil {
		return blocks, nil
	}
	kept := make([]bool, len(blocks))
	batch, tested := bounds(z, blocks, kept)
	var err error
	if batch.Sel, err = z.filter.Apply(batch); err != nil {
		return nil, err
	}
	for i := range batch.Len() {
		kept[tested[batch.Row(i)]] = true
	}
	var out []B
	for i, b := range blocks {
		if kept[i] {
			out = append(out, b)
		}
	}
	return out, nil
}

// bounds puts together the bounds of blocks, and notes in unknown those that have none. tested has the block of each row.
func bounds[B Block](z *Filter, blocks []B, unknown []bool) (batch executor.Batch, tested []int) {
	builders := make([]*column.Builder, len(z.inputs))
	for i, ft := range z.types {
		builders[i] = column.NewBuilder(ft, len(blocks))
	}
	zones := make([]*column.Zone, len(z.inputs)) // the inputs of one column share theirs
	for k, in := range z.inputs {
		if zones[k] = new(column.Zone); k > 0 && z.inputs[k-1].col == in.col {
			zones[k] = zones[k-1]
		}
	}
	tested = make([]int, 0, len(blocks))
	for i, b := range blocks {
		if unknown[i] = !z.readZones(b, zones); unknown[i] {
			continue
		}
		tested = append(tested, i)
		for k := range z.inputs {
			z.inputs[k].append(zones[k], builders[k])
		}
	}
	batch = executor.Batch{Rows: len(tested), Cols: make([]arrow.Array, len(builders))}
	for i, b := range builders {
		batch.Cols[i] = b.Array()
	}
	return batch, tested
}

// readZones reads the zone of each input, and reports whether all of their bounds are known.
func (z *Filter) readZones(b Block, zones []*column.Zone) bool {
	for k := range z.inputs {
		if k == 0 || zones[k] != zones[k-1] {
			*zones[k] = b.Zone(z.inputs[k].col)
		}
		if !z.inputs[k].isKnown(zones[k]) {
			return false
		}
	}
	return true
}

// isKnown reports whether a zone has the bound. That of values that are all NULL is NULL.
//
// Zones order strings by their bytes. Where trailing spaces do not count, "a\t" is below "a " as bytes, and above it as
// strings: then a lower bound must not have a byte below the space, and an upper bound must not end with a space.
func (in *zoneInput) isKnown(zone *column.Zone) bool {
	switch {
	case in.test != nil || in.side == zoneNulls || zone.Nulls == zone.Rows:
		return true
	case !zone.Bounded:
		return false
	case zone.Kind != column.Bytes:
		return true
	case in.side == zoneMax:
		return zone.Max.Bytes != nil && !(in.padded && bytes.HasSuffix(zone.Max.Bytes, []byte(" ")))
	}
	return !in.padded || !slices.ContainsFunc(zone.Min.Bytes, func(b byte) bool { return b < ' ' })
}

// zoneShift is more than the clock of any place has ever been changed by at once.
const zoneShift = 3 * time.Hour

// local brings a bound of TIMESTAMPs to the session's zone. Where clocks go back, what is later can be less: so the bound moves
// out.
func (in *zoneInput) local(bound uint64) uint64 {
	if in.loc == nil {
		return bound
	}
	t, ok := value.Time(bound).GoTime(time.UTC)
	if !ok { // zero dates are the same everywhere
		return bound
	}
	shift := -zoneShift
	if in.side == zoneMax {
		shift = zoneShift
	}
	return uint64(value.FromGoTime(t.Add(shift).In(in.loc), value.MaxFsp))
}

// AppendBounds appends the least and the greatest value of a zone to a column. Those of TIMESTAMPs are moved to loc, unless that is
// nil.
func AppendBounds(to *column.Builder, zone *column.Zone, loc *time.Location) {
	(&zoneInput{side: zoneMin, loc: loc}).append(zone, to)
	(&zoneInput{side: zoneMax, loc: loc}).append(zone, to)
}

// append adds the bound of a zone to its column.
func (in *zoneInput) append(zone *column.Zone, to *column.Builder) {
	bound := &zone.Min
	if in.side == zoneMax {
		bound = &zone.Max
	}
	switch {
	case in.test != nil && in.test(*zone):
		to.AppendInt64(1)
	case in.test != nil:
		to.AppendInt64(0)
	case in.side == zoneNulls:
		to.AppendInt64(int64(zone.Nulls))
	case !zone.Bounded:
		to.AppendNull()
	case to.Kind == column.Uint64:
		to.AppendUint64(in.local(bound.Uint64))
	case to.Kind == column.Float64:
		to.AppendFloat64(bound.Float64)
	case to.Kind == column.Decimal128:
		to.AppendDecimal128(decimal128.New(bound.Int64, bound.Uint64))
	case to.Kind == column.Bytes:
		to.AppendBytes(bound.Bytes)
	default:
		to.AppendInt64(bound.Int64)
	}
}
