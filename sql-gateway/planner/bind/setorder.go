package bind

import (
	"bytes"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Each SET item of a single-table UPDATE sees the values that the preceding items assign. The update operator provides this for
// plain column references. Subqueries run earlier, in the query that finds the rows, so that query computes the new values too.

// newValue is the value that an earlier item of SET assigns to a column.
type newValue struct {
	name     *name
	old, col *scalar.Column
	item     *setItem
	// raw is the value before its conversion to the column's type. It is nil if the query cannot compute the value.
	raw *scalar.Column
}

// buildAfter builds the value of a SET item. earlier holds the preceding assignments, and items their built forms.
func (d *dmlBuilder) buildAfter(c *clause, node ast.ExprNode, earlier []*ast.Assignment, items []setItem) (*scalar.Expr, error) {
	if len(earlier) == 0 || len(d.scope.sources) != 1 || !HasSubquery(node) {
		return c.build(node)
	}
	if err := d.refuseDerivedViewColumns(node, earlier); err != nil {
		return nil, err
	}
	before := d.node
	values, err := d.projectNewValues(earlier, items)
	if err != nil {
		return nil, err
	}
	projected := d.node
	for _, v := range values {
		v.name.col = v.col
	}
	e, err := c.build(node)
	current := map[*scalar.Column]*scalar.Expr{}
	for _, v := range values {
		v.name.col, current[v.col] = v.old, scalar.Ref(v.old)
	}
	if err != nil {
		return nil, err
	}
	if d.node == projected { // the subqueries are uncorrelated
		d.node = before
		return e.Substitute(current), nil
	}
	return e.Substitute(current), d.keepUsedValues(values, projected)
}

// refuseDerivedViewColumns rejects a value that refers to a view column which is computed from, or is an alias of, a column that an
// earlier item assigns. A subquery would read its old value.
func (d *dmlBuilder) refuseDerivedViewColumns(node ast.ExprNode, earlier []*ast.Assignment) error {
	view := d.scope.sources[0].view
	if view == nil {
		return nil
	}
	read := namedColumns([]*ast.Assignment{{Expr: node}})
	for _, a := range earlier {
		assigned, err := d.b.findColumn(d.scope, a.Column, "field list", account.Update)
		if err != nil {
			return err
		}
		base := baseColumn(view, assigned.col)
		for _, n := range d.scope.sources[0].names {
			named := slices.ContainsFunc(read, func(cn *ast.ColumnName) bool { return strings.EqualFold(cn.Name.O, n.label) })
			if named && n != assigned && baseInputs(view, n.col)[base] {
				return sqlerr.NotSupported("a subquery in SET that reads the view column %s after an assignment to %s", n.label, assigned.label)
			}
		}
	}
	return nil
}

// projectNewValues adds a column for the value of each item to the query.
func (d *dmlBuilder) projectNewValues(earlier []*ast.Assignment, items []setItem) ([]newValue, error) {
	values, current := make([]newValue, len(items)), map[*scalar.Column]*scalar.Expr{}
	for i, a := range earlier {
		n, err := d.b.findColumn(d.scope, a.Column, "field list", account.Update)
		if err != nil {
			return nil, err
		}
		ft := scalar.Nullable(n.col.Type)
		v := newValue{name: n, old: n.col, col: d.b.NewColumn(ft, n.col.Name), item: &items[i]}
		converted := scalar.Const(datum.Datum{}, ft)
		if e := v.item.expr; e != nil && !e.HasEffect() && !d.lenient && castEqualsAssignment(e, ft) {
			v.raw = d.b.ColumnOf(e)
			d.node = logical.WithColumn(d.node, v.raw, e.Substitute(current))
			if converted, err = d.b.CastTo(scalar.Ref(v.raw), ft); err != nil {
				return nil, err
			}
		}
		d.node = logical.WithColumn(d.node, v.col, converted)
		values[i], current[v.old] = v, scalar.Ref(v.col)
	}
	return values, nil
}

// castEqualsAssignment reports whether CAST converts a value as storing it in a column does.
func castEqualsAssignment(e *scalar.Expr, to *tipb.FieldType) bool {
	switch from := e.Type; {
	case e.IsNull():
		return true
	case scalar.IsEnumSet(to), to.Tp == column.TypeBit, to.Tp == column.TypeYear, to.Tp == column.TypeJSON:
		return scalar.SameValueType(from, to)
	case scalar.IsEnumSet(from):
		return scalar.EvalOf(to) == scalar.EvalString
	case to.Tp == column.TypeString: // CHAR drops trailing spaces
		return from.Tp == to.Tp || scalar.EvalOf(from) != scalar.EvalString ||
			e.IsConst() && !bytes.HasSuffix(e.Value().Bytes(), []byte(" "))
	case scalar.EvalOf(to) == scalar.EvalReal: // FLOAT(M,D) rounds
		return to.Decimal < 0 || to.Decimal > maxFloatScale
	}
	return true
}

// maxFloatScale is the largest D of FLOAT(M,D).
const maxFloatScale = 30

// keepUsedValues checks that the query can compute every new value that the subqueries above projected use, directly or through
// other values.
func (d *dmlBuilder) keepUsedValues(values []newValue, projected logical.Node) error {
	used := scalar.ColumnSet{}
	var visit func(n logical.Node)
	visit = func(n logical.Node) {
		if n != projected {
			logical.Expressions(n, func(e *scalar.Expr) { used.AddColumns(e) })
			for _, in := range n.Inputs() {
				visit(in)
			}
		}
	}
	visit(d.node)
	inputs := scalar.ColumnSet{} // columns read by the later values that are used
	for _, v := range slices.Backward(values) {
		switch {
		case !used[v.col] && !inputs[v.old]:
			continue
		case v.raw == nil:
			return sqlerr.NotSupported("a subquery in SET that reads %s after this kind of assignment to it", v.old.Name)
		}
		delete(inputs, v.old)
		inputs.AddColumns(v.item.expr)
		if v.item.expr.IsVolatile() { // store the same value that the subquery saw
			v.item.expr = scalar.Ref(v.raw)
		}
	}
	return nil
}
