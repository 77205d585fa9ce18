package executor

import (
	"context"
	"io"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// topN is the top-N operator, for ORDER BY with LIMIT and without PARTITION BY.
//
//	Limit[N](Sort(x))  =>  TopN[N](x)
//
// It collects rows until it has about 2N, sorts them, and keeps the first N. A topNThreshold drops most rows of a long input with
// one comparison. Other columns than the sort columns are materialized late: a scan below decodes them, and a join below copies
// their strings, only for the rows that pass.
//
// Each worker of a parallel pipeline below has its own threshold, and all of them follow the lowest.
type topN struct {
	*sorted
	pruneAt   int // number of collected rows that triggers prune
	loads     int // batches for which the scan has decoded all columns since the last prune
	threshold topNThreshold
	shared    sharedBound
}

const (
	topNSlack = 1024
	// loadRows is the weight, in collected rows, of a batch whose other columns the scan has decoded. Above a selective filter, few
	// rows come from many batches. An early prune sets the threshold, so that later batches need not be decoded.
	loadRows = 256
)

func newTopN(e *tipb.Executor, inputs []Operator, env *Env) (Operator, error) {
	if len(e.TopN.PartitionBy) > 0 {
		return newPartitionTopN(e.TopN, inputs[0], env)
	}
	s, err := newSorted(e.TopN.OrderBy, inputs[0], env)
	if err != nil {
		return nil, err
	}
	s.limit = int(min(e.TopN.GetLimit(), 1<<30))
	t := &topN{sorted: s}
	s.reader.scan = readLazily(s.in, s.reader.exprs, env)
	return t, t.reset(env)
}

// reset prepares a new or closed TopN for its input.
func (t *topN) reset(env *Env) error {
	*t = topN{sorted: t.sorted, pruneAt: 2*t.limit + expr.Threshold(env.Expr, topNSlack, 4)}
	t.threshold = newTopNThreshold(t.limit, &t.shared)
	r := t.reader
	if r.showKeys = env.SortKeys; len(t.specs) > 0 && env.Expr.Enabled(optimization.TopNThreshold) {
		r.threshold = &t.threshold
	}
	if r.scan != nil && len(t.specs) > 0 && r.places[0] < len(t.Fields()) {
		TellTop(r.scan, r.places[0], &TopRows{t.specs[0].desc, &t.shared})
	}
	return t.sorted.reset(env)
}

// newReader is the Stage of a TopN.
func (t *topN) newReader(w *Worker, in Operator) (Operator, error) {
	r, err := newSortReader(t.items, in, w.Env)
	if err != nil {
		return nil, err
	}
	if r.scan = readLazily(in, r.exprs, w.Env); t.reader.threshold != nil {
		r.threshold = new(newTopNThreshold(t.limit, &t.shared))
	}
	return r, nil
}

func (t *topN) Next(ctx context.Context) (Batch, error) {
	if t.limit == 0 {
		return Batch{}, io.EOF
	}
	return t.consumeAndOutput(ctx, t.newReader, t.takeAndPrune)
}

func (t *topN) takeAndPrune(ctx context.Context, b Batch, lasting bool) error {
	runs := len(t.runs)
	if err := t.take(ctx, b, lasting); err != nil {
		return err
	}
	if len(t.runs) > runs {
		t.shared.lower(t.spilledBound())
	}
	if t.reader.scan != nil {
		t.loads++
	}
	if t.collected() <= t.limit || t.collected()+loadRows*t.loads < t.pruneAt {
		return nil
	}
	t.loads = 0
	return t.prune(ctx)
}

// prune keeps the first N rows and lowers the threshold to the prefix of the last one. Of a large input it keeps, unsorted, the
// ranges that have these rows.
func (t *topN) prune(ctx context.Context) error {
	if t.large.rows > 0 {
		bound, err := t.split(ctx)
		if err != nil {
			return err
		}
		if bound != nil {
			t.shared.setLast(t.specs, bound)
		}
		t.pruneAt = max(t.pruneAt, t.collected()+t.limit)
		return t.account.set(min(t.size(), t.held))
	}
	if err := t.sort(ctx); err != nil {
		return err
	}
	t.rows.keep(t.order)
	t.order = nil
	if len(t.specs) > 0 {
		t.shared.setLast(t.specs, gatherAll(nil, t.rows.values(), []int32{int32(t.limit - 1)}))
	}
	return t.account.set(t.rows.bytes())
}
