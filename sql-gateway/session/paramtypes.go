package session

import (
	"context"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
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
	for _, i := range p.limits {
		types[i] = intParam(0).Type
	}
	params := placeholders(p.markers, p.limits)
	for pass := 0; pass < 2 && slices.Contains(types, nil); pass++ {
		for i, ft := range types {
			if ft != nil && scalar.EvalOf(ft) == scalar.EvalInt { // with NULL, a + ? would not be an integer
				params[i] = intParam(1)
			}
		}
		c := p.s.newExecution(ctx, p.with(params), new(measurement), nil, 1).unlockedContext()
		c.AsOf = c.AsOf || mayContainAsOf(p.text)
		_ = executor.Guarded(func() error {
			paramtype.Infer(c, p.node, types, pass == 0)
			return nil
		})
	}
	return types
}
