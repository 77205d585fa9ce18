package bind

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// projectVirtualColumns returns the rows of a table including its virtual columns, as a projection over the scan. The optimizer can
// push filters and aggregations through that projection. The function also records the expressions of generated columns in
// Scan.Generated, so that they can be matched with indexes.
func (b *builder) projectVirtualColumns(src *source) (logical.Node, error) {
	t, scan := src.table, src.scan
	defs, err := TableExprs(t)
	if err != nil {
		return nil, err
	}
	values, err := b.generated(t, scan, defs)
	if err != nil {
		return nil, err
	}
	chained, steps, err := b.chainedColumns(t, scan, defs, values)
	if err != nil {
		return nil, err
	}
	p := &logical.Project{Child: steps}
	src.cols, src.stored, src.offsets = nil, nil, nil
	add := func(offset int, col *scalar.Column, e *scalar.Expr) {
		p.Exprs, p.Out = append(p.Exprs, e), append(p.Out, col)
		src.cols, src.offsets = append(src.cols, col), append(src.offsets, offset)
		if offset >= 0 && t.Columns[offset].IsVirtual() {
			null := scalar.Const(datum.Datum{}, scalar.Nullable(col.Type))
			col = b.ColumnOf(null)
			p.Exprs, p.Out = append(p.Exprs, null), append(p.Out, col)
		}
		src.stored = append(src.stored, col)
	}
	for i, c := range t.Columns {
		col := scan.ColumnAt(i)
		if col == nil {
			col = b.NewColumn(c.Type, strings.ToLower(scan.Alias+"."+c.Name))
		}
		if values[i].Expr != nil && !t.HasOutdatedValues(c) &&
			(c.IsVirtual() && !schema.IsLong(c.Type) || slices.ContainsFunc(t.Indexes, func(ix *schema.Index) bool { return ix.Has(i) })) {
			values[i].Offset, values[i].Col = i, col
			scan.Generated = append(scan.Generated, values[i])
		}
		switch {
		case c.Hidden: // no statement can refer to it
			add(i, col, scalar.Const(datum.Datum{}, scalar.Nullable(c.Type)))
		case c.IsVirtual():
			add(i, col, cmp.Or(values[i].Expr, chained[i]))
		default:
			add(i, col, scalar.Ref(col))
		}
	}
	for _, off := range []int{-1, schema.PhysicalID} {
		if id := scan.ColumnAt(off); id != nil {
			add(off, id, scalar.Ref(id))
		}
	}
	if !t.HasVirtual() {
		return scan, nil
	}
	return p, nil
}

// maxVirtualGrowth is the number of nodes by which inlining may inflate a generated column; see scalar.Expr.Inflates.
const maxVirtualGrowth = 256

// generated returns the expressions of the generated columns over the columns of a scan, by column offset. It omits those that
// inlining would inflate: a chain of columns that each use the one before twice has exponential size.
func (b *builder) generated(t *schema.Table, scan *logical.Scan, defs *RowExprs) (_ []logical.GeneratedColumn, err error) {
	out := make([]logical.GeneratedColumn, len(t.Columns))
	of := storedColumns(t, scan, defs)
	omitted := func(offset int) bool { return of[defs.Cols[offset]] == nil }
	for i, c := range t.Columns {
		def := defs.Generated[i]
		if def == nil || slices.ContainsFunc(def.Reads, omitted) || def.Typed.Inflates(of, maxVirtualGrowth) {
			continue
		}
		if out[i], err = b.generatedColumn(c, def.Typed.Substitute(of)); err != nil {
			return nil, err
		}
		if c.IsVirtual() {
			of[defs.Cols[i]] = out[i].Expr
		}
	}
	return out, nil
}

// chainedColumns computes the virtual columns that inlined omits. It returns references to them by column offset, and a plan that
// has one projection for each virtual column.
func (b *builder) chainedColumns(
	t *schema.Table, scan *logical.Scan, defs *RowExprs, inlined []logical.GeneratedColumn,
) (map[int]*scalar.Expr, logical.Node, error) {
	end := len(t.Columns)
	for end > 0 && (!t.Columns[end-1].IsVirtual() || inlined[end-1].Expr != nil) {
		end--
	}
	if end == 0 {
		return nil, scan, nil
	}
	refs, of, plan := map[int]*scalar.Expr{}, storedColumns(t, scan, defs), logical.Node(scan)
	for i, c := range t.Columns[:end] {
		if !c.IsVirtual() || c.Hidden {
			continue
		}
		g, err := b.generatedColumn(c, defs.Generated[i].Typed.Substitute(of))
		if err != nil {
			return nil, nil, err
		}
		col := b.ColumnOf(g.Expr)
		plan, refs[i] = logical.WithColumn(plan, col, g.Expr), scalar.Ref(col)
		plan.(*logical.Project).Materialized = true
		of[defs.Cols[i]] = refs[i]
	}
	return refs, plan, nil
}

// storedColumns maps the stored columns of a table's definition to those of a scan.
func storedColumns(t *schema.Table, scan *logical.Scan, defs *RowExprs) map[*scalar.Column]*scalar.Expr {
	of := make(map[*scalar.Column]*scalar.Expr, len(t.Columns))
	for i, c := range t.Columns {
		if !c.IsVirtual() {
			of[defs.Cols[i]] = scalar.Ref(scan.ColumnAt(i))
		}
	}
	return of
}

// generatedColumn converts e, the generating expression of c, to the type of c.
func (b *builder) generatedColumn(c *schema.Column, e *scalar.Expr) (g logical.GeneratedColumn, err error) {
	if g.Expr, err = b.convertForColumn(e, c.Type); err != nil {
		return g, err
	}
	if g.Expr != e && scalar.EvalOf(e.Type) == scalar.EvalInt && scalar.EvalOf(c.Type) == scalar.EvalInt {
		g.Wide = e
	}
	if c.IsVirtual() && scalar.NotNull(c.Type) && !scalar.NotNull(e.Type) {
		g.Nullable = g.Expr
		g.Expr, err = b.zeroIfNull(e, g.Expr, c)
	}
	return g, err
}

// zeroIfNull returns converted, the value e in the type of the NOT NULL column c, with NULL replaced as storing it outside strict
// mode does. The indexes of c have that value.
func (b *builder) zeroIfNull(e, converted *scalar.Expr, c *schema.Column) (*scalar.Expr, error) {
	if scalar.IsEnumSet(c.Type) { // IFNULL would return text
		none := b.TextConst("")
		if scalar.IsNumeric(e.Type) {
			none = scalar.IntConst(0)
		}
		e, err := b.IfNull(e, none)
		if err != nil {
			return nil, err
		}
		return b.convertForColumn(e, c.Type)
	}
	target, err := assign.NewTarget(c.Name, c.Type)
	if err != nil {
		return nil, err
	}
	return b.OrElse(converted, assign.ImplicitDefault(&target))
}

// convertForColumn converts e as storing it in a column of type ft does outside strict mode: a value that does not fit becomes the
// nearest one that does.
func (b *builder) convertForColumn(e *scalar.Expr, ft *tipb.FieldType) (_ *scalar.Expr, err error) {
	from, to := scalar.EvalOf(e.Type), scalar.EvalOf(ft)
	switch {
	case e.IsNull():
	case to == scalar.EvalInt:
		if from == scalar.EvalString || from == scalar.EvalJSON { // storing '1.7' rounds to 2, whereas CAST yields 1
			digits := &tipb.FieldType{
				Tp: column.TypeDecimal, Flen: column.MaxPrecision, Decimal: column.MaxScale, Collate: -63, Charset: "binary",
			}
			if e, err = b.CastTo(e, digits); err != nil {
				return nil, err
			}
		}
		return b.clampToInteger(e, ft)
	case from == scalar.EvalString && to == scalar.EvalJSON && ft.Tp == column.TypeJSON:
		return b.Cast(e, scalar.Nullable(scalar.WithFlag(ft, column.FlagParseToJSON, 0)))
	case from == scalar.EvalString && to == scalar.EvalString && e.Type.Collate != ft.Collate,
		from == scalar.EvalDecimal && to == scalar.EvalDecimal &&
			column.Precision(e.Type)-column.Scale(e.Type) > column.Precision(ft)-column.Scale(ft):
		return b.Cast(e, scalar.Nullable(ft))
	}
	return b.CastTo(e, ft)
}

// safeDigits holds, for each integer type below BIGINT, the number of decimal digits that always fit.
var safeDigits = map[int32]int32{column.TypeTiny: 2, column.TypeShort: 4, column.TypeInt24: 6, column.TypeLong: 9}

// clampToInteger converts a number to the nearest value of the integer type ft.
func (b *builder) clampToInteger(e *scalar.Expr, ft *tipb.FieldType) (_ *scalar.Expr, err error) {
	unsigned, digits := scalar.IsUnsigned(ft), safeDigits[ft.Tp]
	if scalar.EvalOf(e.Type) != scalar.EvalInt {
		if e, err = b.roundToInteger(e, unsigned); err != nil {
			return nil, err
		}
	}
	same := unsigned == scalar.IsUnsigned(e.Type)
	precision, _ := scalar.DecimalShape(e.Type)
	switch {
	case same && (digits == 0 || e.Type.Tp == ft.Tp):
		return e, nil
	case !unsigned && precision <= int(digits):
		if same {
			return e, nil
		}
		return b.Cast(e, scalar.Nullable(scalar.IntType()))
	case digits > 0:
	case unsigned:
		e, err = b.Function("greatest", []*scalar.Expr{e, scalar.IntConst(0)})
	default:
		e, err = b.Function("least", []*scalar.Expr{e, scalar.Const(datum.NewUint64(math.MaxInt64), scalar.UintType())})
	}
	if err != nil {
		return nil, err
	}
	return b.Cast(e, scalar.Nullable(ft))
}

// roundToInteger rounds a number or a time to an integer. If unsigned is set, negative values become 0.
func (b *builder) roundToInteger(e *scalar.Expr, unsigned bool) (*scalar.Expr, error) {
	if !unsigned {
		return b.As(e, scalar.EvalInt)
	}
	e, _, err := b.Number(e)
	if err != nil {
		return nil, err
	}
	if e, err = b.Function("greatest", []*scalar.Expr{e, scalar.IntConst(0)}); err != nil {
		return nil, err
	}
	return b.CastTo(e, scalar.Nullable(scalar.UintType()))
}
