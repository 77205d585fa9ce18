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
	place placement
}

// placement returns the operator below which an expression of n over the columns used is evaluated, that operator's input which
// has them, and the operators that the result passes on its way to n. It returns nil if the expression stays.
type placement func(n logical.Node, used scalar.ColumnSet) (consumer, input logical.Node, path []logical.Node)

// hoistInvariants evaluates expressions over the input of a JSON_TABLE once for each input row (rule early_projection). A document
// is then not repeated in each row that is extracted from it. Errors and warnings stay where they were. cols is the result of n.
//
// An expression that also reads extracted columns is evaluated for each extracted row, but before a join or sort would copy the
// document with it.
//
// Precondition: the expression is not volatile, and reads a document or long string. No outer join NULL-extends its columns.
//
//	Project[f(t.doc), j.x](JSONTable(t))  =>  Project[IF(failed, f(copy), value), j.x](JSONTable(Precompute[f(t.doc)](t)))
func (r *Rewriter) hoistInvariants(n logical.Node, cols []*scalar.Column) logical.Node {
	if logical.HasJSONTable(n) {
		for _, place := range []placement{belowLateral, belowCopies} {
			(&invariantHoisting{r, scalar.ColumnSet{}, place}).visit(n, false)
		}
		r.Prune(n, scalar.SetOf(cols))
	}
	return n
}

// visit hoists the expressions of n and its inputs. extensible means that n may output additional columns.
func (h *invariantHoisting) visit(n logical.Node, extensible bool) {
	switch n.(type) {
	case *logical.Project, *logical.Aggregate:
		extensible = true
	case *logical.Select, *logical.Sort, *logical.Limit, *logical.Window, *logical.Join, *logical.Apply, *logical.JSONTable,
		*logical.Precompute:
	default:
		extensible = false
	}
	for _, in := range n.Inputs() {
		h.visit(in, extensible)
	}
	if _, hoisted := n.(*logical.Precompute); extensible && !hoisted {
		logical.MapExpressions(n, func(e *scalar.Expr) *scalar.Expr {
			return e.Rewrite(func(e *scalar.Expr) *scalar.Expr { return h.hoist(e, n) })
		})
	}
}

// hoist returns the replacement of e, which is part of an expression of n. It returns e if the rule does not apply.
func (h *invariantHoisting) hoist(e *scalar.Expr, n logical.Node) *scalar.Expr {
	if e.Kind != scalar.KindFunc || e.IsVolatile() || e.HasInlinedCall() || e.Touches(h.added) ||
		scalar.IsEnumSet(e.Type) || column.EvalOf(e.Type) == column.EvalVector { // CASE cannot return these
		return e
	}
	used := scalar.SetOf().With(e)
	operands := scalar.SortedColumns(used)
	if !slices.ContainsFunc(operands, logical.IsLong) {
		return e
	}
	consumer, input, path := h.place(n, used)
	if consumer == nil || !h.Apply(optimization.EarlyProjection) {
		return e
	}
	var p *logical.Precompute
	logical.MapInputs(consumer, func(in logical.Node) logical.Node {
		if in == input {
			p = h.precompute(&in, e, operands)
		}
		return in
	})
	for _, above := range path {
		passColumns(above, p.Added())
	}
	copies := map[*scalar.Column]*scalar.Expr{}
	for i, c := range p.Operands {
		copies[c] = scalar.Ref(p.Copies[i])
	}
	return scalar.Precomputed(p.Value, p.Failed, e.Substitute(copies))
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

// belowLateral is the placement at the input of the lowest JSON_TABLE that passes on the columns used.
func belowLateral(n logical.Node, used scalar.ColumnSet) (consumer, input logical.Node, path []logical.Node) {
	passed := sourcesOf(n, used)
	for i := len(passed) - 1; i >= 0; i-- {
		if in := lateralInput(passed[i]); in != nil && covers(in, used) {
			return passed[i], in, passed[:i+1]
		}
	}
	return nil, nil, nil
}

// belowCopies is the placement for columns that meet at a JSON_TABLE, with a long one from its input. It is the input of the lowest
// operator above that copies its rows.
func belowCopies(n logical.Node, used scalar.ColumnSet) (consumer, input logical.Node, path []logical.Node) {
	passed := append([]logical.Node{n}, sourcesOf(n, used)...)
	in := lateralInput(passed[len(passed)-1])
	if in == nil || !slices.ContainsFunc(in.Columns(), func(c *scalar.Column) bool { return used[c] && logical.IsLong(c) }) {
		return nil, nil, nil
	}
	for i := len(passed) - 2; i >= 0; i-- {
		switch passed[i].(type) {
		case *logical.Join, *logical.Sort, *logical.Window:
			return passed[i], passed[i+1], passed[1 : i+1]
		}
	}
	return nil, nil, nil
}

// lateralInput returns the input whose rows n repeats for those of a JSON_TABLE, or nil.
func lateralInput(n logical.Node) logical.Node {
	switch n := n.(type) {
	case *logical.JSONTable:
		return n.Child
	case *logical.Apply:
		if n.Kind.RightColumns() && !n.Single && logical.HasJSONTable(n.Right) {
			return n.Left
		}
	}
	return nil
}

// sourcesOf returns, from the top, the operators below n that output all of the columns used, and pass them on to n unchanged.
func sourcesOf(n logical.Node, used scalar.ColumnSet) (passed []logical.Node) {
	for _, in := range n.Inputs() {
		for ; in != nil && covers(in, used); in = sourceOf(in, used) {
			passed = append(passed, in)
		}
		if passed != nil {
			break
		}
	}
	return passed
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
