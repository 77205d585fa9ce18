package directplan

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// warningsMax is how many warnings of a query are kept.
const warningsMax = 64

// Open starts the query.
func (q *Query) Open(ctx context.Context) (op executor.Operator, err error) {
	buffers := new(expr.Buffers)
	buffers.Init(q.opts.Memory.Values())
	q.env.Expr.Buffers = buffers
	err = executor.Guarded(func() error {
		op, err = q.plan.Open(ctx, runtime{q})
		return err
	})
	if err != nil {
		buffers.Release()
		return nil, err
	}
	return &result{Operator: op, q: q, buffers: buffers}, nil
}

// Warnings returns the first warnings of the query so far, and how many there were.
func (q *Query) Warnings() (first []*tipb.Error, count int) {
	w := q.env.Expr.Warnings
	return w.List, int(w.Count)
}

// result ends with an error instead of io.EOF if the rows that it read may have been deleted meanwhile.
type result struct {
	executor.Operator
	q       *Query
	buffers *expr.Buffers
}

func (r *result) Close() error {
	defer r.buffers.Release()
	return r.Operator.Close()
}

func (r *result) Next(ctx context.Context) (b executor.Batch, err error) {
	err = executor.Guarded(func() error {
		b, err = r.Operator.Next(ctx)
		return err
	})
	if errors.Is(err, io.EOF) && r.q.keys == nil {
		if err := r.q.checkNotDropped(ctx); err != nil {
			return b, err
		}
	}
	return b, r.q.withInvalidKey(ctx, err)
}

// checkNotDropped verifies that the table's partitions and the indexes that were read still exist. DDL deletes their keys
// regardless of snapshots. Gateways prevent that with metadata locks, which a plan does not hold.
func (q *Query) checkNotDropped(ctx context.Context) error {
	tables, err := catalog.Read(ctx, catalog.FromClient(q.client))
	if err != nil {
		return err
	}
	now := tables.ByID(q.table.ID)
	dropped := func(ix *schema.Index) bool {
		return !slices.ContainsFunc(now.Keys(), func(other *schema.Index) bool { return other.ID == ix.ID })
	}
	if now == nil || !now.HasPartitionsOf(q.table) || slices.ContainsFunc(q.indexes, dropped) {
		return fmt.Errorf("table %s.%s was dropped, truncated or altered after the plan's snapshot, so rows may be missing",
			q.table.DB, q.table.Name)
	}
	return nil
}

// runtime gives the planner's operators their rows, straight from the stores.
type runtime struct{ q *Query }

var _ exec.Runtime = runtime{}

func (r runtime) Env() *executor.Env { return &r.q.env }

func (r runtime) Read(ctx context.Context, req *exec.ReadRequest) (executor.Operator, error) {
	q := r.q
	if len(req.Given) > 0 {
		return nil, sqlerr.NotSupported("a join in a plan")
	}
	doc := &dagjson.Document{DAG: req.DAG}
	for _, kr := range req.Ranges {
		doc.Ranges = append(doc.Ranges, dagjson.Range(kr))
	}
	if q.keys != nil && len(doc.Ranges) > 0 { // without ranges, the condition is never true
		q.keys.retarget(doc, q.stored)
	}
	if req.Index != nil && !slices.Contains(q.indexes, req.Index) {
		q.indexes = append(q.indexes, req.Index)
	}
	if err := q.authorize(doc); err != nil {
		return nil, err
	}
	return OpenDocument(ctx, q.client, q.ts, doc, req.Fields, q.env.Expr.Warnings)
}

func (runtime) Virtual(context.Context, *schema.Table, schema.NameFilter) (executor.Operator, error) {
	return nil, sqlerr.NotSupported("information_schema in a plan")
}

func (runtime) Lock(*exec.RowLock, executor.Operator) (executor.Operator, error) {
	return nil, sqlerr.NotSupported("locking rows in a plan")
}
