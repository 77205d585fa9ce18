package executor

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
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
type topN struct {
	*sorted
	scan      Scan // the input, if it decodes columns on demand; else nil
	pruneAt   int  // number of collected rows that triggers prune
	loads     int  // batches for which the scan has decoded all columns since the last prune
	threshold topNThreshold
	showKeys  func(arrow.Array, Batch) // Env.SortKeys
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
	if scan, ok := env.lazyScan(s.in); ok {
		t.scan = scan
		for _, x := range s.rows.exprs {
			x.LoadFrom(scan)
		}
	} else {
		AllowEncoded(s.in)
	}
	return t, t.reset(env)
}

// reset prepares a new or closed TopN for its input.
func (t *topN) reset(env *Env) error {
	*t = topN{
		sorted: t.sorted, scan: t.scan, showKeys: env.SortKeys,
		pruneAt: 2*t.limit + expr.Threshold(env.Expr, topNSlack, 4), threshold: newTopNThreshold(t.limit),
	}
	if t.scan != nil && len(t.specs) > 0 && t.rows.places[0] < t.rows.inputs {
		TellTop(t.scan, t.rows.places[0], &TopRows{t.specs[0].desc, &t.threshold})
	}
	return t.sorted.reset(env)
}

// nextRows returns the next input batch with its sort columns loaded.
func (t *topN) nextRows(ctx context.Context) (Batch, error) {
	var b Batch
	var err error
	if t.scan != nil {
		b, err = t.scan.NextRows(ctx)
	} else {
		b, err = t.in.Next(ctx)
		b.Cols = slices.Clone(b.Cols) // load replaces elements
	}
	for _, at := range t.rows.places {
		if err == nil && at < t.rows.inputs {
			err = t.load(b, at, b.Sel)
		}
	}
	return b, err
}

// loadRest loads the remaining columns for the rows in sel.
func (t *topN) loadRest(b Batch, sel []int32) error {
	for i := range b.Cols {
		if err := t.load(b, i, sel); err != nil {
			return err
		}
	}
	return nil
}

func (t *topN) load(b Batch, col int, sel []int32) error {
	switch {
	case b.Cols[col] != nil && !column.IsEncoded(b.Cols[col]):
		return nil
	case t.scan == nil:
		b.Cols[col] = column.Plain(b.Cols[col], nil, sel)
		return nil
	}
	return t.scan.Load(col, sel)
}

func (t *topN) Next(ctx context.Context) (Batch, error) {
	if !t.ready {
		if err := t.consume(ctx); err != nil {
			return Batch{}, err
		}
	}
	return t.output(ctx)
}

func (t *topN) consume(ctx context.Context) error {
	for t.limit > 0 {
		b, err := t.nextRows(ctx)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		if err := t.rows.eval(b); err != nil {
			return err
		}
		if t.showKeys != nil && len(t.specs) > 0 {
			t.showKeys(t.rows.evals[0], b)
		}
		sel := b.Sel
		if len(t.specs) > 0 && t.x.Enabled(optimization.TopNThreshold) {
			if sel = t.threshold.filter(b, t.specs, t.rows.evals); sel != nil && len(sel) < b.Len() {
				t.usage.Record(optimization.TopNThreshold)
			}
		}
		if sel != nil && len(sel) == 0 {
			continue
		}
		if err := t.loadRest(b, sel); err != nil {
			return err
		}
		runs := len(t.runs)
		if err := t.take(ctx, b, sel); err != nil {
			return err
		}
		if len(t.runs) > runs {
			t.threshold.lower(t.spilledBound())
		}
		if t.scan != nil {
			t.loads++
		}
		if t.collected() > t.limit && t.collected()+loadRows*t.loads >= t.pruneAt {
			t.loads = 0
			if err := t.prune(ctx); err != nil {
				return err
			}
		}
	}
	return t.finish(ctx)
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
			t.threshold.setLast(t.specs, bound)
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
		t.threshold.setLast(t.specs, gatherAll(nil, t.rows.values(), []int32{int32(t.limit - 1)}))
	}
	return t.account.set(t.rows.bytes())
}
