package exec

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// window describes a Window's functions over child.
func (o *opener) window(p *physical.Window, child *tipb.Executor) (*tipb.Executor, error) {
	input := p.Child.Basics().Cols
	w := &tipb.Window{Child: child}
	var err error
	if w.OrderBy, err = o.byItems(p.Node.Order, input); err != nil {
		return nil, err
	}
	partition := make([]logical.OrderItem, len(p.Node.Partition))
	for i, e := range p.Node.Partition {
		partition[i].Expr = e
	}
	if w.PartitionBy, err = o.byItems(partition, input); err != nil {
		return nil, err
	}
	if p.Unsorted {
		w.Frame = executor.InAnyOrder()
	} else if w.Frame, err = o.windowFrame(p.Node.Frame, input); err != nil {
		return nil, err
	}
	for _, f := range p.Node.Funcs {
		args, err := o.exprs(f.Args, input)
		if err != nil {
			return nil, err
		}
		call := &tipb.Expr{Tp: f.Tp, FieldType: f.Out.Type, Children: args, HasDistinct: f.Distinct, Val: f.Description}
		if f.IgnoreNulls {
			call.Val = []byte(executor.IgnoreNulls)
		}
		w.FuncDesc = append(w.FuncDesc, call)
	}
	e := o.executor(p, tipb.ExecType_TypeWindow)
	e.Window = w
	return e, nil
}

// Frame describes a frame over the columns of an operator's input.
func (o *opener) windowFrame(f *logical.Frame, input []*scalar.Column) (*tipb.WindowFrame, error) {
	if f == nil {
		return nil, nil
	}
	out := &tipb.WindowFrame{Type: tipb.WindowFrameType_Ranges}
	if f.Rows {
		out.Type = tipb.WindowFrameType_Rows
	}
	var err error
	if out.Start, err = o.windowBound(&f.Start, input); err != nil {
		return nil, err
	}
	out.End, err = o.windowBound(&f.End, input)
	return out, err
}

func (o *opener) windowBound(b *logical.Bound, input []*scalar.Column) (*tipb.WindowFrameBound, error) {
	out := &tipb.WindowFrameBound{Unbounded: b.Unbounded}
	out.Type = map[ast.BoundType]tipb.WindowBoundType{ast.Following: tipb.WindowBoundType_Following,
		ast.Preceding: tipb.WindowBoundType_Preceding, ast.CurrentRow: tipb.WindowBoundType_CurrentRow}[b.Tp]
	switch {
	case b.Value != nil:
		list, err := o.exprs([]*scalar.Expr{b.Value}, input)
		if err != nil {
			return nil, err
		}
		out.FrameRange = list[0]
		cmp := rangeCmpType(b.Value.Type)
		out.CmpDataType = &cmp
	case !b.Unbounded && b.Tp != ast.CurrentRow:
		out.Offset = &b.Rows
	}
	return out, nil
}

// rangeCmpType names the class of the values for readers of the DAG.
func rangeCmpType(ft *tipb.FieldType) tipb.RangeCmpDataType {
	switch column.KindOf(ft) {
	case column.Float64:
		return tipb.RangeCmpDataType_Float
	case column.Decimal64, column.Decimal128, column.Decimal256:
		return tipb.RangeCmpDataType_Decimal
	}
	switch scalar.EvalOf(ft) {
	case scalar.EvalTime:
		return tipb.RangeCmpDataType_DateTime
	case scalar.EvalDuration:
		return tipb.RangeCmpDataType_Duration
	}
	return tipb.RangeCmpDataType_Int
}

// expand describes the levels over child.
func (o *opener) expand(p *physical.Expand, child *tipb.Executor) (*tipb.Executor, error) {
	e := o.executor(p, tipb.ExecType_TypeExpand2)
	var err error
	e.Expand2, err = o.levels(p)
	if err == nil {
		e.Expand2.Child = child
	}
	return e, err
}

func (o *opener) levels(p *physical.Expand) (*tipb.Expand2, error) {
	input := p.Child.Basics().Cols
	x := &tipb.Expand2{}
	for place, set := range p.Sets {
		list := make([]*scalar.Expr, 0, len(p.Cols))
		for _, c := range input {
			list = append(list, scalar.Ref(c))
		}
		for i, k := range p.Keys {
			if !slices.Contains(set, i) {
				k = physical.NullKey(k)
			}
			list = append(list, k)
		}
		level := scalar.IntConst(int64(place))
		level.Type = p.Level.Type
		exprs, err := o.exprs(append(list, level), input)
		if err != nil {
			return nil, err
		}
		x.ProjExprs = append(x.ProjExprs, &tipb.ExprSlice{Exprs: exprs})
	}
	for _, c := range p.Cols {
		x.GeneratedOutputNames = append(x.GeneratedOutputNames, c.Name)
	}
	return x, nil
}

// rollup makes the levels one from the other.
func (o *opener) rollup(p *physical.Expand) (*tipb.Executor, error) {
	child, err := o.tree(p.Child)
	if err != nil {
		return nil, err
	}
	levels, err := o.levels(p)
	if err != nil {
		return nil, err
	}
	steps := make([]*tipb.Aggregation, len(p.Steps))
	for i, s := range p.Steps {
		if steps[i], err = o.groups(s); err != nil {
			return nil, err
		}
	}
	return o.over(p, child, func(in executor.Operator, env *executor.Env) (executor.Operator, error) {
		return executor.NewRollup(levels, steps, in, env)
	}), nil
}
