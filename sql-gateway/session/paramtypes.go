package session

import (
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/paramtype"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// ParamTypes implements wire.Statement. It infers each parameter's type from the column or expression that the parameter is
// compared with or assigned to. Drivers of other protocols convert their values to these types; the statement accepts any type.
func (p *prepared) ParamTypes(ctx context.Context) []*tipb.FieldType {
	types := make([]*tipb.FieldType, p.markers)
	if p.markers == 0 || p.parse() != nil {
		return types // execution reports the parse error
	}
	c := p.s.internalExecution(ctx).unlockedContext()
	paramtype.Infer(c, p.node, nil, types)
	for _, i := range p.limits {
		types[i] = intParam(0).Type
	}
	if slices.Contains(types, nil) {
		paramtype.Infer(c, p.node, p.expressionTypes(ctx, types), types)
	}
	return types
}

// expressionTypes plans the statement to find the types of its expressions. known are the types of the parameters so far. If
// planning fails, the result is incomplete, and execution reports the error.
func (p *prepared) expressionTypes(ctx context.Context, known []*tipb.FieldType) map[ast.ExprNode]*tipb.FieldType {
	params := placeholders(p.markers, p.limits)
	for i, ft := range known {
		if ft != nil && scalar.EvalOf(ft) == scalar.EvalInt { // with NULL, a + ? would not be an integer
			params[i] = intParam(1)
		}
	}
	types := map[ast.ExprNode]*tipb.FieldType{}
	st := p.with(params)
	c := p.s.newExecution(ctx, st, new(measurement), nil, 1).planContext()
	c.AsOf = c.AsOf || mayContainAsOf(p.text)
	c.Records, c.Count = nil, nil // the choice of a plan does not matter
	c.Typed = func(n ast.ExprNode, ft *tipb.FieldType) {
		if ft.Tp != column.TypeNull {
			types[n] = ft
		}
	}
	_ = executor.Guarded(func() error {
		_, err := planner.Optimize(c, st.node)
		return err
	})
	if !p.s.txn.Underway() {
		p.s.txn.Rollback()
	}
	return types
}
