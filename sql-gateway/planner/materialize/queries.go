package materialize

import (
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// The queries of this file return partial groups with these columns:
//
//	the keys
//	the sign: 1 for rows to add, -1 for rows to subtract
//	each measure; a RealSum has three, see realDigits: shift, high and low
//
// Several of their rows may belong to one group. Their contexts must have the settings of the view.

// Input is a column that a view reads from a table.
type Input struct {
	// Offset is that in the table, or -1 for the hidden row ID.
	Offset int
	// Type is DATETIME for a TIMESTAMP that is read in UTC.
	Type *tipb.FieldType

	col *scalar.Column
}

// Inputs returns the columns that the view reads from Tables()[i].
func (v *View) Inputs(i int) (list []Input) {
	used, s := scalar.ColumnSet{}.With(v.expressions()...), v.scans[i]
	for k, c := range s.Cols {
		if used[c] {
			list = append(list, Input{s.Offsets[k], c.Type, c})
		}
	}
	return list
}

// Delta is the changed rows of a table. Its columns are the Inputs and a sign: -1 for an old row, and 1 for a new one.
type Delta struct {
	Batches []column.Batch
	Rows    int
}

// AllGroups returns the query for the whole view.
func (v *View) AllGroups(ctx *bind.Context) *bind.Bound {
	return v.groups(ctx, v.builder(ctx), v.join(v.scanner(ctx), v.conds), scalar.IntConst(1))
}

// ChangedGroups returns the query for the joined rows in which the tables with a delta contribute changed rows, and the others
// contribute their current rows. deltas corresponds to Tables, and has nil for the others.
//
// The former rows of a table are its current rows minus its delta. The change of a join is therefore the sum of these queries over
// all non-empty sets of changed tables, negated for sets of an even size. No table has to be read at a second timestamp.
func (v *View) ChangedGroups(ctx *bind.Context, deltas []*Delta) (*bind.Bound, error) {
	b, sign, scan := v.builder(ctx), scalar.IntConst(-1), v.scanner(ctx)
	parts := make([]logical.Node, len(deltas))
	for i, d := range deltas {
		if d == nil {
			continue
		}
		part, own := v.changedRows(b, i, d)
		negated, err := b.Negate(sign)
		if err != nil {
			return nil, err
		}
		if sign, err = b.Arithmetic(opcode.Mul, negated, scalar.Ref(own)); err != nil {
			return nil, err
		}
		parts[i] = part
	}
	leaf := func(i int) logical.Node {
		if parts[i] != nil {
			return parts[i]
		}
		return scan(i)
	}
	return v.groups(ctx, b, v.join(leaf, v.conds), sign), nil
}

func (v *View) changedRows(b *scalar.Builder, i int, d *Delta) (_ *logical.Part, sign *scalar.Column) {
	part := &logical.Part{Alias: v.scans[i].Alias, Rows: float64(d.Rows)}
	var types []*tipb.FieldType
	for _, in := range v.Inputs(i) {
		part.Out, types = append(part.Out, in.col), append(types, in.Type)
	}
	sign = b.NewColumn(scalar.IntType(), "sign")
	part.Out, types = append(part.Out, sign), append(types, sign.Type)
	part.Open = func(context.Context) (executor.Operator, error) { return executor.NewValues(types, d.Batches...), nil }
	return part, sign
}

// SomeGroups returns a query for at least the groups with the given keys.
func (v *View) SomeGroups(ctx *bind.Context, keys [][]datum.Datum) (*bind.Bound, error) {
	b, conds := v.builder(ctx), slices.Clone(v.conds)
	for i, k := range v.Keys {
		if !comparesWithConstants(k.Type) || b.ExactQuotient(k) != k { // a comparison uses more digits of a quotient than a key has
			continue
		}
		var values, alternatives []*scalar.Expr
		seen := map[string]bool{}
		for _, group := range keys {
			if c := scalar.Const(group[i], scalar.Nullable(k.Type)); !seen[c.Key()] {
				seen[c.Key()], values = true, append(values, c)
			}
		}
		if slices.ContainsFunc(values, (*scalar.Expr).IsNull) {
			null, err := b.IsNull(k)
			if err != nil {
				return nil, err
			}
			values, alternatives = slices.DeleteFunc(values, (*scalar.Expr).IsNull), append(alternatives, null)
		}
		if len(values) > 0 {
			in, err := b.InList(k, values)
			if err != nil {
				return nil, err
			}
			alternatives = append(alternatives, in)
		}
		conds = append(conds, scalar.JoinOr(alternatives))
	}
	return v.groups(ctx, b, v.join(v.scanner(ctx), conds), scalar.IntConst(1)), nil
}

// comparesWithConstants reports whether a value of the type certainly equals a constant of the same type and value.
func comparesWithConstants(ft *tipb.FieldType) bool {
	switch ft.Tp {
	case column.TypeEnum, column.TypeSet, column.TypeBit, column.TypeYear, column.TypeFloat, column.TypeDouble, column.TypeTimestamp:
		return false
	}
	return true
}

// builder returns a builder whose columns differ from those of the definition.
func (v *View) builder(ctx *bind.Context) *scalar.Builder {
	b := *v.exprs
	b.Ctx = &scalar.Context{DB: ctx.DB, Vars: ctx.Vars, Expr: ctx.Expr}
	return &b
}

func (v *View) scanner(ctx *bind.Context) func(int) logical.Node {
	return func(i int) logical.Node {
		s := copyScan(v.scans[i])
		s.Pseudo = !ctx.Schema.Analyzed(s.Table)
		return s
	}
}

// groups returns the query that makes partial groups of joined rows.
func (v *View) groups(ctx *bind.Context, b *scalar.Builder, rows logical.Node, sign *scalar.Expr) *bind.Bound {
	p := &logical.Project{Child: rows, Exprs: append(slices.Clone(v.Keys), sign, scalar.IntConst(1))}
	if v.Grouped {
		p = v.aggregate(b, rows, sign)
	}
	bound := &bind.Bound{Context: ctx, Exprs: b, Node: p, Hints: &logical.Hints{}}
	for _, e := range p.Exprs {
		p.Out, bound.Fields = append(p.Out, b.ColumnOf(e)), append(bound.Fields, logical.Field{Type: e.Type})
	}
	bound.Cols = slices.Clone(p.Out)
	return bound
}

// variantOf returns an expression that differs for values of a key that are equal but not identical, or nil if there are none.
func variantOf(b *scalar.Builder, key *scalar.Expr) (*scalar.Expr, error) {
	switch class := scalar.EvalOf(key.Type); {
	case class == scalar.EvalReal: // 0 and -0
		angle, err := b.Function("atan2", []*scalar.Expr{key, scalar.IntConst(-1)})
		if err != nil {
			return nil, err
		}
		return b.Function("sign", []*scalar.Expr{angle})
	case class == scalar.EvalString && !scalar.EqualIsIdentical(key.Type):
		return scalar.Conform(key, scalar.BinaryType(column.UnspecifiedLength)), nil
	}
	return nil, nil
}

// aggregate returns the projection of partial groups over their aggregation, without its output columns.
func (v *View) aggregate(b *scalar.Builder, rows logical.Node, sign *scalar.Expr) *logical.Project {
	a := &logical.Aggregate{Child: rows}
	key := func(e *scalar.Expr) *scalar.Expr {
		if e.IsConst() {
			return e
		}
		e = scalar.WithCollation(e)
		c := e.Col
		if !e.IsCol() {
			c = b.ColumnOf(e)
		}
		a.Keys, a.KeyCols = append(a.Keys, e), append(a.KeyCols, c)
		return scalar.Ref(c)
	}
	p := &logical.Project{Child: a}
	for _, k := range v.Keys {
		p.Exprs = append(p.Exprs, key(k))
	}
	for _, e := range v.variants {
		key(e)
	}
	p.Exprs = append(p.Exprs, key(sign))
	for _, m := range v.Measures {
		switch m.Kind {
		case Count:
			p.Exprs = append(p.Exprs, addFunc(b, a, tipb.ExprType_Count, m.Arg))
		case Sum:
			p.Exprs = append(p.Exprs, addFunc(b, a, tipb.ExprType_Sum, m.Arg))
		case RealSum:
			high, low := addFunc(b, a, tipb.ExprType_Sum, m.digits.high), addFunc(b, a, tipb.ExprType_Sum, m.digits.low)
			p.Exprs = append(p.Exprs, key(m.digits.shift), high, low)
		case Min:
			p.Exprs = append(p.Exprs, addFunc(b, a, tipb.ExprType_Min, m.Arg))
		case Max:
			p.Exprs = append(p.Exprs, addFunc(b, a, tipb.ExprType_Max, m.Arg))
		}
	}
	return p
}

var funcNames = map[tipb.ExprType]string{
	tipb.ExprType_Count: "count", tipb.ExprType_Sum: "sum", tipb.ExprType_Min: "min", tipb.ExprType_Max: "max",
	tipb.ExprType_First: "firstrow",
}

// addFunc adds an aggregate function to a, and returns a reference to its result.
func addFunc(b *scalar.Builder, a *logical.Aggregate, tp tipb.ExprType, arg *scalar.Expr) *scalar.Expr {
	ft := scalar.WithFlag(arg.Type, 0, constraintFlags)
	switch tp {
	case tipb.ExprType_Count:
		ft = scalar.WithFlag(scalar.IntType(), column.FlagNotNull, 0)
	case tipb.ExprType_Sum:
		ft = scalar.SumType(arg.Type)
	}
	f := &logical.AggFunc{Tp: tp, Name: funcNames[tp], Args: []*scalar.Expr{arg}, Out: b.NewColumn(ft, "")}
	a.Aggs = append(a.Aggs, f)
	return scalar.Ref(f.Out)
}
