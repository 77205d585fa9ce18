package exec

import (
	"context"
	"errors"
	"io"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// batchedJoinOp runs a physical.BatchedJoin. It reads the outer table in order, and joins one part of its rows at a time. The parts
// start small and grow, because only the first joined rows are needed. The result of each part is sorted, and the parts are
// consecutive, so the whole output is in order.
//
//	for each part of Outer:  Sort(Joined(part))
type batchedJoinOp struct {
	o     *opener
	p     *physical.BatchedJoin
	outer executor.Operator
	join  executor.Operator // the join of the current part; nil between parts
	next  executor.Batch    // the outer batch that is being split into parts
	at    int               // the first unused row of next
	size  int               // the number of rows in the next part
	pace  pace
	held  int64 // the bytes of the current part, charged to the query
}

const maxPartRows = 1 << 16 // rows

func (o *opener) batchedJoin(p *physical.BatchedJoin) (executor.Operator, error) {
	outer, err := o.open(p.Outer)
	return &batchedJoinOp{o: o, p: p, outer: outer, size: int(p.Part.Rows), pace: o.paceOf(p)}, err
}

func (j *batchedJoinOp) Fields() []*tipb.FieldType { return j.p.Types() }

func (j *batchedJoinOp) Close() error {
	return errors.Join(j.endPart(), j.outer.Close())
}

func (j *batchedJoinOp) endPart() error {
	j.o.env.Memory.Shrink(j.held)
	j.held = 0
	join := j.join
	if j.join = nil; join == nil {
		return nil
	}
	return join.Close()
}

func (j *batchedJoinOp) Next(ctx context.Context) (executor.Batch, error) {
	for {
		if j.join == nil {
			if err := j.beginPart(ctx); err != nil {
				return executor.Batch{}, err
			}
		}
		b, err := j.join.Next(ctx)
		if !errors.Is(err, io.EOF) {
			return b, err
		}
		if err := j.endPart(); err != nil {
			return executor.Batch{}, err
		}
	}
}

// beginPart reads the next part and opens its join. It returns io.EOF if there are no more outer rows.
func (j *batchedJoinOp) beginPart(ctx context.Context) error {
	rows, err := j.readPart(ctx)
	if err != nil {
		return err
	}
	for _, b := range rows {
		if err := j.o.budget.spend(cost.BuildCost * float64(b.Rows)); err != nil {
			return err
		}
	}
	sub := *j.o
	sub.setPart(j.p.Part, rows)
	single := len(rows) == 1 && rows[0].Rows == 1
	sub.takesAll = sub.takesAll || !single
	join, err := sub.open(j.p.Joined)
	if err != nil {
		return err
	}
	if j.join = j.o.budget.meter(join, cost.BuildCost); len(j.p.By) > 0 && !single {
		j.join, err = sub.sorted(j.p, j.join, j.p.By, j.p.Cols)
	}
	return err
}

// readPart returns the outer rows of the next part, or io.EOF if there are none.
func (j *batchedJoinOp) readPart(ctx context.Context) (rows []executor.Batch, err error) {
	if j.pace.applies() && float64(j.pace.taken) >= j.p.SeparateRows() {
		j.size, j.pace = min(4*j.pace.taken, maxPartRows), pace{}
	}
	if j.pace.applies() {
		j.size = j.pace.next(maxPartRows)
	}
	for left := j.size; left > 0; {
		if j.at >= j.next.Len() {
			b, err := j.outer.Next(ctx)
			if errors.Is(err, io.EOF) && len(rows) > 0 {
				break
			}
			if err != nil {
				return nil, err
			}
			j.next, j.at = b, 0
		}
		part := j.next
		part.Sel = nil
		for ; j.at < j.next.Len() && left > 0; j.at++ {
			part.Sel = append(part.Sel, int32(j.next.Row(j.at)))
			left--
		}
		if len(part.Sel) == 0 {
			continue
		}
		part = column.Compact(part)
		if err := j.o.env.Memory.Grow(column.Size(part)); err != nil {
			return nil, err
		}
		j.held += column.Size(part)
		rows = append(rows, part)
	}
	j.size = min(4*j.size, maxPartRows)
	return rows, nil
}

// sorted returns an operator that sorts rows, whose columns are cols. It is a part of the operator of p.
func (o *opener) sorted(
	p physical.Node, rows executor.Operator, order []logical.OrderItem, cols []*scalar.Column,
) (executor.Operator, error) {
	by, err := o.byItems(order, cols)
	if err != nil {
		return nil, errors.Join(err, rows.Close())
	}
	sort := &tipb.Executor{
		Tp:   tipb.ExecType_TypeSort,
		Sort: &tipb.Sort{Child: &tipb.Executor{Tp: tipb.ExecType_TypeExchangeReceiver}, ByItems: by},
	}
	o.stats.note(p, sort)
	o.stats.noteInner(p)
	return executor.Build(sort, func(*tipb.Executor) (executor.Operator, error) { return rows, nil }, o.env)
}
