package exec

import (
	"context"
	"errors"
	"maps"
	"math"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/storage/kvclient"
)

// derived is lookedUp for an inner side that is a derived table. It reads the rows in ranges, which stay in memory until the join
// closes, and computes the derived table from them. It returns nil if they are too many.
func (l *lookupJoinOp) derived(ctx context.Context, sub *opener, ranges []kvclient.KeyRange) (*tipb.Executor, error) {
	side := l.p.Lookup
	rows, err := sub.fetch(ctx, side.Fetch, ranges, side.EntriesMax)
	if err != nil || rows == nil {
		return nil, err
	}
	open := func(*tipb.Executor) (executor.Operator, error) { return rows, nil }
	if rows, err = executor.Build(sub.leaf(side.Fetch, nil), open, sub.env); err != nil { // for EXPLAIN ANALYZE
		return nil, err
	}
	fetched := gatherer{o: sub, outer: rows, yields: true}
	all, err := fetched.gather(ctx, side.EntriesMax, math.MaxInt64)
	if all {
		l.held, fetched.held = l.held+fetched.held, 0
	}
	if err = errors.Join(err, fetched.Close()); err != nil || !all {
		return nil, err
	}
	sub.setPart(side.Part, fetched.batches)
	return sub.tree(side.Inner)
}

// fetch opens a reader or an index look-up on ranges. It returns nil if the index has more than entriesMax entries there.
func (o *opener) fetch(
	ctx context.Context, p physical.Node, ranges []kvclient.KeyRange, entriesMax int,
) (executor.Operator, error) {
	if r, ok := p.(*physical.Reader); ok {
		return o.read(r, ranges)
	}
	rows, err := o.lookup(p.(*physical.Lookup), ranges)
	if err != nil {
		return nil, err
	}
	if few, err := rows.lookAhead(ctx, entriesMax); err != nil || !few {
		return nil, errors.Join(err, rows.Close())
	}
	return rows, nil
}

// setPart sets the rows of a part, without affecting the opener that o is a copy of.
func (o *opener) setPart(part *logical.Part, rows []executor.Batch) {
	parts := map[*logical.Part][]executor.Batch{}
	maps.Copy(parts, o.parts)
	parts[part], o.parts = rows, parts
}
