package bind

import (
	"slices"
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// arrayCast binds the operand of CAST(expr AS type ARRAY) in a table's definition. The result is the JSON value whose elements a
// multi-valued index stores.
func (c *clause) arrayCast(node ast.ExprNode) (*scalar.Expr, error) {
	e, err := c.build(node)
	if err != nil || scalar.EvalOf(e.Type) == scalar.EvalJSON {
		return e, err
	}
	return c.b.Cast(e, scalar.Nullable(scalar.WithFlag(scalar.JSONType(), column.FlagParseToJSON, 0)))
}

// multiValuedIndexCond derives an additional condition from a search of a JSON array, so that the optimizer can start from the
// entries of a multi-valued index. It applies to MEMBER OF, JSON_CONTAINS and JSON_OVERLAPS with a constant in WHERE, if such an
// index covers the array. Otherwise it returns nil. The original condition stays in the plan.
//
//	3 MEMBER OF (t.tags)
//	=>  3 MEMBER OF (t.tags) AND (SELECT SUM(1) FROM entries e WHERE e.handle = t.handle AND e.element IN (3)) > 0
func (c *clause) multiValuedIndexCond(cond *scalar.Expr) (*scalar.Expr, error) {
	if c.plan == nil || c.where != "where clause" || c.group != nil || cond.Kind != scalar.KindFunc || c.b.materializing ||
		c.b.ignoresIndexes {
		return nil, nil
	}
	array, wanted, all := elementSearch(cond)
	if array == nil {
		return nil, nil
	}
	for _, src := range c.scope.sources {
		if src.scan == nil || src.table.Arrays == nil {
			continue
		}
		ix, err := c.b.arrayIndex(src, array)
		if err != nil {
			return nil, err
		}
		if ix == nil {
			continue
		}
		values, err := c.b.elementKeys(wanted.Value().Bytes(), src.table.Columns[ix.Columns[0].Offset].Elements)
		if err != nil || values == nil {
			return nil, err
		}
		if all {
			values = values[:1]
		}
		return c.hasElement(src, ix, values)
	}
	return nil, nil
}

// elementSearch returns the array that a condition searches and the JSON constant that it searches for. all is true if every
// element of the constant must be present, and false if one suffices. array is nil for any other condition.
func elementSearch(cond *scalar.Expr) (array, wanted *scalar.Expr, all bool) {
	if len(cond.Args) != 2 {
		return nil, nil, false
	}
	a, b := cond.Args[0], cond.Args[1]
	switch {
	case cond.Name == "json_memberof":
		array, wanted = b, a
	case cond.Name == "json_contains":
		array, wanted, all = a, b, true
	case cond.Name == "json_overlaps" && a.IsConst():
		array, wanted = b, a
	case cond.Name == "json_overlaps":
		array, wanted = a, b
	}
	if array == nil || array.IsConst() || !wanted.IsConst() || wanted.ValueKind() != datum.JSON {
		return nil, nil, false
	}
	return array, wanted, all
}

// arrayIndex returns a multi-valued index of src whose first column holds the elements of array, or nil if there is none.
func (b *builder) arrayIndex(src *source, array *scalar.Expr) (*schema.Index, error) {
	defs, err := TableExprs(src.table)
	if err != nil {
		return nil, err
	}
	values, err := b.generated(src.table, src.scan, defs)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(src.table.Arrays, func(ix *schema.Index) bool {
		first := ix.Columns[0].Offset
		return src.table.Columns[first].Elements != nil && src.scan.Hints.Allow(ix) &&
			values[first].Expr != nil && values[first].Expr.PlainIdentity() == array.PlainIdentity()
	})
	if i < 0 {
		return nil, nil
	}
	return src.table.Arrays[i], nil
}

// elementKeys converts the elements of a JSON value to keys of an index whose elements have type ft. It returns nil if the index
// could store an equal element under another key. In JSON, 1 equals 1.0, and '1' equals neither.
func (b *builder) elementKeys(doc []byte, ft *tipb.FieldType) ([]*scalar.Expr, error) {
	elements := [][]byte{doc}
	if doc[0] == value.JSONArray {
		members, err := value.JSONMembers(doc)
		if err != nil {
			return nil, err
		}
		elements = elements[:0]
		for _, m := range members {
			elements = append(elements, m.Value)
		}
	}
	var out []*scalar.Expr
	for _, e := range elements {
		key, err := b.elementKey(e, ft)
		if err != nil || key == nil {
			return nil, err
		}
		out = append(out, scalar.WithNotNull(key))
	}
	return out, nil
}

func (b *builder) elementKey(element []byte, ft *tipb.FieldType) (*scalar.Expr, error) {
	class := scalar.EvalOf(ft)
	isNumber := element[0] == value.JSONInt64 || element[0] == value.JSONUint64 || element[0] == value.JSONDouble
	if isNumber != (class == scalar.EvalInt || class == scalar.EvalDecimal) || !isNumber && element[0] != value.JSONString {
		return nil, nil
	}
	text, err := value.UnquoteJSON(nil, element)
	if err != nil {
		return nil, err
	}
	switch {
	case isNumber:
		d, whole, err := value.ParseDecimal(text)
		scale := 0
		if class == scalar.EvalDecimal {
			scale = int(ft.Decimal)
		}
		if err != nil || !whole || d.Rescale(scale).Cmp(d) != 0 {
			return nil, nil
		}
		if class == scalar.EvalInt {
			return integerKey(d.Rescale(0).Append(nil)), nil
		}
		return scalar.DecimalConst(d.Rescale(scale)), nil
	case class == scalar.EvalString:
		return scalar.Const(datum.NewBytes(text), scalar.BinaryType(len(text))), nil
	}
	key, err := b.CastTo(b.TextConst(string(text)), scalar.Nullable(ft))
	if err != nil || !key.IsConst() || key.IsNull() {
		return nil, err
	}
	return key, nil
}

// integerKey parses an integer constant. It returns nil if the number fits neither BIGINT nor BIGINT UNSIGNED.
func integerKey(text []byte) *scalar.Expr {
	if v, err := strconv.ParseInt(string(text), 10, 64); err == nil {
		return scalar.IntConst(v)
	}
	if v, err := strconv.ParseUint(string(text), 10, 64); err == nil {
		return scalar.Const(datum.NewUint64(v), scalar.UintType())
	}
	return nil
}

// hasElement builds the condition that ix has an entry for the current row with one of the given elements.
func (c *clause) hasElement(src *source, ix *schema.Index, values []*scalar.Expr) (*scalar.Expr, error) {
	table := src.table.ElementsOf(ix)
	scan := c.b.newInvertedScan(src, table, ix.Name)
	conds, err := c.b.sameHandle(scan, src)
	if err != nil {
		return nil, err
	}
	entries := table.Indexes[len(table.Indexes)-1]
	element := scan.ColumnAt(entries.Columns[0].Offset)
	in, err := c.b.InList(scalar.Ref(element), values)
	if err != nil {
		return nil, err
	}
	entryRows := logical.NewSelect(scan, append(conds, in))
	g := &grouping{b: c.b, agg: &logical.Aggregate{Child: entryRows}, funcs: map[string]*logical.AggFunc{}}
	sum, err := g.add(&logical.AggFunc{Tp: aggTypes[ast.AggFuncSum], Name: ast.AggFuncSum, Args: []*scalar.Expr{realConst(1)}})
	if err != nil {
		return nil, err
	}
	p := c.b.newProject(g.agg, []*scalar.Expr{sum})
	found, err := c.scalar(&rel{node: p, cols: p.Out})
	if err != nil {
		return nil, err
	}
	return c.b.Compare(scalar.OpcodeCmp[opcode.GT], found[0], realConst(0))
}

// newInvertedScan reads the entries of an inverted index of src, which table describes.
func (b *builder) newInvertedScan(src *source, table *schema.Table, index string) *logical.Scan {
	scan := b.newScan(table, index)
	scan.EntriesOf = src.scan
	return scan
}

// sameHandle returns the conditions that correlate the entries of an inverted index with the current row of src.
func (b *builder) sameHandle(entries *logical.Scan, src *source) (conds []*scalar.Expr, err error) {
	handles := src.table.HandleColumns()
	if handles == nil {
		handles = []int{-1}
	}
	for i, off := range handles {
		doc := entries.Cols[i]
		if off < 0 {
			doc = entries.ColumnAt(-1)
		}
		eq, err := b.Compare(scalar.CmpEQ, scalar.Ref(doc), scalar.Ref(src.scan.ColumnAt(off)))
		if err != nil {
			return nil, err
		}
		conds = append(conds, eq)
	}
	return conds, nil
}
