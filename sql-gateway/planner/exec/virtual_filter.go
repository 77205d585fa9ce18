package exec

import (
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// nameFilter lets an information_schema table test conds on the names of databases and tables before it generates their rows. The
// predicates are still evaluated on the rows afterwards.
func (o *opener) nameFilter(p *physical.Virtual, conds []*scalar.Expr) schema.NameFilter {
	if o.env.Expr == nil || !o.env.Expr.Enabled(optimization.NamePruning) {
		return nil
	}
	return func(names map[string][]string, keep []bool) {
		var (
			cols  []*scalar.Column
			types []*tipb.FieldType
		)
		batch := column.Batch{Rows: len(keep)}
		for i, col := range p.Basics().Cols {
			def := p.Table.Columns[p.Offsets[i]]
			values, ok := names[def.Name]
			if !ok {
				continue
			}
			b := column.NewBuilder(def.Type, len(values))
			for _, v := range values {
				if def.Type.Tp != column.TypeDatetime {
					b.AppendBytes([]byte(v))
				} else if t, err := time.Parse(time.DateTime, v); err == nil {
					b.AppendUint64(uint64(value.FromGoTime(t, 0)))
				} else {
					return // nothing is pruned
				}
			}
			cols, types, batch.Cols = append(cols, col), append(types, def.Type), append(batch.Cols, b.Array())
		}
		known := scalar.SetOf(cols)
		for _, cond := range conds {
			if !cond.IsVolatile() && cond.Touches(known) && len(known.With(cond)) == len(known) {
				o.pruneNames(cond, cols, types, batch, keep)
			}
		}
	}
}

// pruneNames clears keep for the rows of batch that fail cond. A name need not have any rows, so an error or a warning for it must
// not reach the statement. Nothing is pruned then, and the selection raises it if it does apply to a row.
func (o *opener) pruneNames(cond *scalar.Expr, cols []*scalar.Column, types []*tipb.FieldType, batch column.Batch, keep []bool) {
	ctx := *o.env.Expr
	ctx.Warnings = new(expr.Warnings)
	pb, err := cond.Pb(scalar.OffsetsOf(cols))
	if err != nil {
		return
	}
	filter, err := expr.NewFilter([]*tipb.Expr{pb}, types, &ctx)
	if err != nil {
		return
	}
	selected, err := filter.Apply(batch)
	if err != nil || ctx.Warnings.Count > 0 || selected == nil {
		return
	}
	optimization.NamePruning.Applied()
	for i := range keep {
		if len(selected) > 0 && int(selected[0]) == i {
			selected = selected[1:]
		} else {
			keep[i] = false
		}
	}
}
