package rewrite

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// invariantHoisting is the state of hoistInvariants.
type invariantHoisting struct {
	*Rewriter
	added scalar.ColumnSet // the columns of the new operators
}

// hoistInvariants evaluates expressions over the input of a JSON_TABLE once for each input row (rule early_projection). A document
// is then not repeated in each row that is extracted from it. Errors and warnings stay where they were. cols is the result of n.
//
// Precondition: the expression is not volatile, and reads a document or long string. No outer join NULL-extends its columns.
//
//	Project[f(t.doc), j.x](JSONTable(t))  =>  Project[IF(failed, f(copy), value), j.x](JSONTable(Precompute[f(t.doc)](t)))
func (r *Rewriter) hoistInvariants(n logical.Node, cols []*scalar.Column) logical.Node {
	if hasJSONTable(n) {
		(&invariantHoisting{r, scalar.ColumnSet{}}).visit(n, false)
		r.Prune(n, scalar.SetOf(cols))
	}
	return n
}

func hasJSONTable(n logical.Node) bool {
	_, ok := n.(*logical.JSONTable)
	return ok || slices.ContainsFunc(n.Inputs(), hasJSONTable)
}

// visit hoists the expressions of n and its inputs. extensible means that n may output additional columns.
func (h *invariantHoisting) visit(n logical.Node, extensible bool) {
	switch n.(type) {
	case *logical.Project, *logical.Aggregate:
		extensible = true
	case *logical.Select, *logical.Sort, *logical.Limit, *logical.Window, *logical.Join, *logical.Apply, *logical.JSONTable:
	default:
		extensible = false
	}
	for _, in := range n.Inputs() {
		h.visit(in, extensible)
	}
	if extensible {
		logical.MapExpressions(n, func(e *scalar.Expr) *scalar.Expr {
			return e.Rewrite(func(e *scalar.Expr) *scalar.Expr { return h.hoist(e, n) })
		})
	}
}

// minLongString is the declared length from which a string is not repeated.
const minLongString = 1000

func isLong(c *scalar.Column) bool {
	return column.KindOf(c.Type) == column.Bytes &&
		(scalar.EvalOf(c.Type) == scalar.EvalJSON || c.Type.Flen < 0 || c.Type.Flen >= minLongString)
}

// hoist returns the replacement of e, which is part of an expression of n. It returns e if the rule does not apply.
func (h *invariantHoisting) hoist(e *scalar.Expr, n logical.Node) *scalar.Expr {
	if e.Kind != scalar.KindFunc || e.IsVolatile() || e.HasInlinedCall() || e.Touches(h.added) ||
		scalar.IsEnumSet(e.Type) || column.EvalOf(e.Type) == column.EvalVector { // CASE cannot return these
		return e
	}
	used := scalar.SetOf().With(e)
	operands := scalar.SortedColumns(used)
	if !slices.ContainsFunc(operands, isLong) {
		return e
	}
	for _, in := range n.Inputs() {
		at, path := lateralInput(in, used)
		if at == nil || !h.Apply(optimization.EarlyProjection) {
			continue
		}
		p := h.precompute(at, e, operands)
		for _, above := range path {
			passColumns(above, p.Added())
		}
		copies := map[*scalar.Column]*scalar.Expr{}
		for i, c := range p.Operands {
			copies[c] = scalar.Ref(p.Copies[i])
		}
		return scalar.Precomputed(p.Value, p.Failed, e.Substitute(copies))
	}
	return e
}

// precompute returns the operator at *at that computes e. It adds one if there is none.
func (h *invariantHoisting) precompute(at *logical.Node, e *scalar.Expr, operands []*scalar.Column) *logical.Precompute {
	for p, ok := (*at).(*logical.Precompute); ok; p, ok = p.Child.(*logical.Precompute) {
		if p.Expr.Identity() == e.Identity() && scalar.SameValueType(p.Expr.Type, e.Type) {
			return p
		}
	}
	nullable := func(e *scalar.Expr) *scalar.Column {
		c := h.ColumnOf(e)
		c.Type = scalar.Nullable(c.Type)
		return c
	}
	p := &logical.Precompute{Child: *at, Expr: e, Operands: operands, Value: nullable(e), Failed: nullable(scalar.IntConst(1))}
	for _, c := range operands {
		p.Copies = append(p.Copies, nullable(scalar.Ref(c)))
	}
	*at = p
	h.added.Add(p.Added())
	return p
}

// lateralInput returns the input of the lowest JSON_TABLE in n from which the columns used reach the output of n unchanged, and the
// operators that they pass. It returns nil if there is none.
func lateralInput(n logical.Node, used scalar.ColumnSet) (at *logical.Node, path []logical.Node) {
	var passed []logical.Node
	for ; n != nil && covers(n, used); n = sourceOf(n, used) {
		passed = append(passed, n)
		switch n := n.(type) {
		case *logical.JSONTable:
			if covers(n.Child, used) {
				at, path = &n.Child, passed
			}
		case *logical.Apply:
			if n.Kind.RightColumns() && !n.Single && hasJSONTable(n.Right) && covers(n.Left, used) {
				at, path = &n.Left, passed
			}
		}
	}
	return at, path
}

// sourceOf returns the input of n whose values of the columns used n would pass on, or nil.
func sourceOf(n logical.Node, used scalar.ColumnSet) logical.Node {
	switch n := n.(type) {
	case *logical.Select, *logical.Sort, *logical.Limit, *logical.Window, *logical.Apply, *logical.JSONTable, *logical.Precompute:
	case *logical.Project:
		for c := range n.Mapping() {
			if used[c] {
				return nil
			}
		}
	case *logical.Aggregate:
		for c := range used {
			isFirst := func(f *logical.AggFunc) bool { return f.Tp == tipb.ExprType_First && f.Out == c && f.Args[0].Col == c }
			if len(n.Keys) == 0 || !slices.ContainsFunc(n.Aggs, isFirst) {
				return nil
			}
		}
	case *logical.Join:
		if n.Kind == logical.JoinInner && covers(n.Right, used) {
			return n.Right
		}
		if n.Kind == logical.JoinFull {
			return nil
		}
	default:
		return nil
	}
	return n.Inputs()[0]
}

// passColumns makes n, for which sourceOf has returned an input, output more columns of that input.
func passColumns(n logical.Node, cols []*scalar.Column) {
	for _, c := range cols {
		if slices.Contains(n.Columns(), c) {
			continue
		}
		switch n := n.(type) {
		case *logical.Project:
			n.Exprs, n.Out = append(slices.Clip(n.Exprs), scalar.Ref(c)), append(slices.Clip(n.Out), c)
		case *logical.Aggregate:
			n.Aggs = append(slices.Clip(n.Aggs), logical.FirstRow(c))
		}
	}
}
