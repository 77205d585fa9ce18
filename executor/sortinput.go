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

// sortReader is the streaming part of a sort or TopN. It appends the computed sort keys to the columns of its input, and drops the
// rows beyond a TopN's threshold. The sort has one, and so has each worker of a parallel pipeline below it.
type sortReader struct {
	Operator
	scan   Scan // the input, if it decodes columns on demand; else nil
	specs  []sortSpec
	exprs  []expr.Expr
	types  []*tipb.FieldType // of the result
	places []int             // of the sort keys in it

	x *expr.Context
	// At most one of the thresholds is set.
	threshold *topNThreshold
	ranks     *partitionThreshold
	showKeys  func(arrow.Array, Batch) // Env.SortKeys
	usage     optimization.Usage

	cols, keys []arrow.Array
	lasting    bool
}

func newSortReader(items []*tipb.ByItem, in Operator, env *Env) (_ *sortReader, err error) {
	exprs := make([]*tipb.Expr, len(items))
	for i, item := range items {
		if exprs[i] = item.Expr; item.Expr == nil {
			return nil, &UnsupportedError{What: "ORDER BY without an expression"}
		}
	}
	r := &sortReader{Operator: in, x: env.Expr, types: slices.Clip(in.Fields()), keys: make([]arrow.Array, len(items))}
	if r.exprs, err = compileAll(exprs, r.types, env); err != nil {
		return nil, err
	}
	r.places = columnRefs(exprs, len(r.types))
	for i, at := range r.places {
		if at < 0 {
			r.places[i], r.types = len(r.types), append(r.types, r.exprs[i].Type())
		}
	}
	r.specs, err = newSortSpecs(items, typesOf(r.exprs))
	return r, err
}

func (r *sortReader) Fields() []*tipb.FieldType { return r.types }

// Lasting implements Lasting for the last batch. It holds only for a dense one, so a worker passes on no dropped rows.
func (r *sortReader) Lasting() bool { return r.lasting }

func (r *sortReader) computesKeys() bool { return len(r.types) > len(r.Operator.Fields()) }

func (r *sortReader) Next(ctx context.Context) (b Batch, err error) {
	for b.Len() == 0 && err == nil {
		if b, err = r.nextKeys(ctx); err == nil {
			b.Sel, err = r.filter(ctx, b)
		}
	}
	for i := 0; i < len(b.Cols) && err == nil; i++ {
		err = r.load(b, i)
	}
	if err != nil {
		return Batch{}, err
	}
	r.cols = append(r.cols[:0], b.Cols...)
	for i, at := range r.places {
		if at >= len(b.Cols) {
			r.cols = append(r.cols, r.keys[i])
		}
	}
	r.lasting = b.Sel == nil && len(r.cols) == len(b.Cols) && IsLasting(r.Operator)
	return Batch{Cols: r.cols, Sel: b.Sel, Rows: b.Rows}, nil
}

// nextKeys returns the next input batch, and sets r.keys. The other columns may be missing or encoded.
func (r *sortReader) nextKeys(ctx context.Context) (b Batch, err error) {
	if r.scan != nil {
		b, err = r.scan.NextRows(ctx)
	} else if b, err = r.Operator.Next(ctx); err == nil {
		r.cols = append(r.cols[:0], b.Cols...) // load replaces elements
		b.Cols = r.cols
	}
	for _, at := range r.places {
		if err == nil && at < len(b.Cols) {
			err = r.load(b, at)
		}
	}
	for i := 0; i < len(r.keys) && err == nil; i++ {
		if at := r.places[i]; at < len(b.Cols) {
			r.keys[i] = b.Cols[at]
		} else {
			r.keys[i], err = r.exprs[i].Eval(b)
		}
	}
	return b, err
}

// filter returns the rows of b that are within the threshold.
func (r *sortReader) filter(ctx context.Context, b Batch) (sel []int32, err error) {
	if r.showKeys != nil && len(r.keys) > 0 {
		r.showKeys(r.keys[0], b)
	}
	if r.ranks != nil {
		sel = r.ranks.filter(b, r.specs, r.keys)
	} else if t := r.threshold; t != nil {
		if sel = t.filter(b, r.specs, r.keys); len(sel) > 2*t.limit+expr.Threshold(r.x, topNSlack/4, 1) {
			sel, err = t.keepFirst(ctx, r.x, r.specs, r.keys)
		}
	}
	if sel == nil || len(sel) == b.Len() {
		return b.Sel, err
	}
	r.usage.Record(optimization.TopNThreshold)
	return sel, err
}

// load decodes a column for the selected rows.
func (r *sortReader) load(b Batch, col int) error {
	switch {
	case b.Cols[col] != nil && !column.IsEncoded(b.Cols[col]):
		return nil
	case r.scan == nil:
		b.Cols[col] = column.Plain(b.Cols[col], nil, b.Sel)
		return nil
	}
	return r.scan.Load(col, b.Sel)
}

// orderedInput is the input of a blocking operator that needs its rows in their order. Workers run the operator's streaming part,
// and the owner receives lasting batches, which it can keep without touching their rows. So ties, errors and spilled runs have the
// same order for any number of workers.
type orderedInput struct {
	env   *Env
	id    optimization.ID
	in    Operator
	local Operator // the owner's copy of the streaming part, over in
	stage Stage    // nil: no worker runs it
	// costly says that the stage is worth a pipeline of its own, if the input hands over none.
	costly bool
	rows   int
	source batchSource
	team   parallelOutput
}

// allowWorkers lets workers run the stage, which evaluates the given keys, if the statement has any.
func (o *orderedInput) allowWorkers(keys []*tipb.ByItem, stage Stage) {
	if o.env.hasWorkers(o.id) && !slices.ContainsFunc(keys, func(k *tipb.ByItem) bool { return isSerialExpr(k.Expr) }) {
		o.stage = stage
		AcceptMorsels(o.in)
	}
}

// next returns the next result of the streaming part.
func (o *orderedInput) next(ctx context.Context) (b Batch, lasting bool, err error) {
	for {
		if b, err = o.team.next(ctx); !errors.Is(err, io.EOF) {
			return b, true, err
		}
		switch err = o.source.takeError(); {
		case err != nil:
		case o.stage != nil && o.costly && !o.env.Sequential && o.rows >= parallelThreshold(o.env.Expr) && IsLasting(o.in):
			err = o.source.morsels(o.in)
		default:
			b, err = o.local.Next(ctx)
		}
		m := AsMorsels(err)
		if m == nil {
			o.rows += b.Rows
			return b, IsLasting(o.local), err
		}
		m.kept = true
		m.Then(o.stage)
		_ = o.team.start(ctx, m, o.env, o.id) // nil: nothing has accepted it
	}
}
