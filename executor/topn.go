package executor

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// topN keeps the first rows of an order. Rows are collected until there are twice as many as wanted; then they are sorted
// and the first ones kept. A bar drops most rows of a long input by one comparison. Of those a scan below loads, and a join below
// copies, no strings but those that they are ordered by.
type topN struct {
	*sorted
	scan  Scan // the input, if its columns wait until they are asked for
	cutAt int  // number of collected rows that makes a cut
	bar   topBar
}

const topNSlack = 1024

func newTopN(e *tipb.Executor, inputs []Operator, env *Env) (Operator, error) {
	if len(e.TopN.PartitionBy) > 0 {
		return newPartitionTopN(e.TopN, inputs[0], env)
	}
	s, err := newSorted(e.TopN.OrderBy, inputs[0], env)
	if err != nil {
		return nil, err
	}
	s.limit = int(min(e.TopN.GetLimit(), 1<<30))
	t := &topN{sorted: s, cutAt: 2*s.limit + expr.Threshold(env.Expr, topNSlack, 4), bar: newTopBar(s.limit)}
	if scan, ok := env.lazyScan(s.in); ok {
		t.scan = scan
		for _, x := range s.rows.exprs {
			x.LoadFrom(scan)
		}
		if len(s.specs) > 0 && s.rows.places[0] < s.rows.inputs {
			TellTop(scan, s.rows.places[0], &TopRows{s.specs[0].desc, &t.bar})
		}
	} else {
		takeEncoded(s.in)
	}
	return t, nil
}

// nextRows is the next batch of the input, with the columns that it is ordered by.
func (t *topN) nextRows(ctx context.Context) (Batch, error) {
	var b Batch
	var err error
	if t.scan != nil {
		b, err = t.scan.NextRows(ctx)
	} else {
		b, err = t.in.Next(ctx)
		b.Cols = slices.Clone(b.Cols) // load replaces some
	}
	for _, at := range t.rows.places {
		if err == nil && at < t.rows.inputs {
			err = t.load(b, at, b.Sel)
		}
	}
	return b, err
}

// loadRest brings the other columns of the rows that are kept.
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
		sel := b.Sel
		if len(t.specs) > 0 && t.x.Enabled(optimization.TopNThreshold) {
			if sel = t.bar.pass(b, &t.specs[0], t.rows.evals[0]); sel != nil && len(sel) < b.Len() {
				t.usage.Record(optimization.TopNThreshold)
			}
		}
		if sel != nil && len(sel) == 0 {
			continue
		}
		if err := t.loadRest(b, sel); err != nil {
			return err
		}
		if err := t.take(ctx, b, sel); err != nil {
			return err
		}
		if t.rows.rows >= t.cutAt {
			if err := t.prune(ctx); err != nil {
				return err
			}
		}
	}
	return t.finish(ctx)
}

// prune keeps the first rows and lowers the bar to the last of them.
func (t *topN) prune(ctx context.Context) error {
	if err := t.sort(ctx); err != nil {
		return err
	}
	t.rows.keep(t.order[:t.limit])
	t.order = nil
	if len(t.specs) > 0 {
		words, _ := t.specs[0].prefixes(t.rows.values()[0])
		t.bar.lower(words[t.limit-1])
	}
	return t.account.set(t.rows.bytes())
}
