package exec

import (
	"context"
	"errors"
	"io"
	"math"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
)

// growingRead gives the rows of a reader of which only the first are wanted, as many as others make of them. It asks the stores for some, which they would
// not stop at otherwise, and if these are not enough, from the start again for more.
type growingRead struct {
	o     *opener
	p     *physical.Reader
	rows  executor.Operator // nil between two requests
	limit uint64            // of the rows asked for
	given uint64
}

const (
	growingLeast = 64
	growingTimes = 8
	growingMost  = 1 << 17 // rows beyond which all are asked for
)

func (o *opener) readGrowing(p *physical.Reader) (executor.Operator, error) {
	g := &growingRead{o: o, p: p, limit: max(expr.Threshold[uint64](o.env.Expr, growingLeast, 1), uint64(2*p.Rows))}
	return g, g.ask()
}

func (g *growingRead) ask() (err error) {
	plan := g.p.Child
	if g.limit < growingMost {
		plan = g.p.FirstRows(g.limit)
	} else {
		g.limit = math.MaxUint64
	}
	g.rows, err = g.o.readPlan(g.p, plan, g.p.Cols, nil)
	if err == nil && g.given > 0 {
		g.rows = &skipOp{Operator: g.rows, skip: g.given, left: math.MaxUint64}
	}
	return err
}

func (g *growingRead) Fields() []*tipb.FieldType { return g.p.Types() }

func (g *growingRead) Next(ctx context.Context) (executor.Batch, error) {
	for {
		b, err := g.rows.Next(ctx)
		if err == nil {
			g.given += uint64(b.Len())
		}
		if !errors.Is(err, io.EOF) || g.given < g.limit {
			return b, err
		}
		if err := g.Close(); err != nil {
			return executor.Batch{}, err
		}
		g.limit *= growingTimes
		if err := g.ask(); err != nil {
			return executor.Batch{}, err
		}
	}
}

func (g *growingRead) Close() error {
	rows := g.rows
	if g.rows = nil; rows == nil {
		return nil
	}
	return rows.Close()
}
