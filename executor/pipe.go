package executor

import (
	"context"
	"io"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// selection keeps the rows for which all conditions are true.
type selection struct {
	Operator
	filter *expr.Filter
	desc   *tipb.Executor
}

func newSelection(e *tipb.Executor, inputs []Operator, env *Env) (Operator, error) {
	if len(e.Selection.RpnConditions) > 0 {
		return inputs[0], pushHaving(e.Selection, inputs[0], env)
	}
	filter, err := expr.NewFilter(e.Selection.Conditions, inputs[0].Fields(), env.Expr)
	if err != nil {
		return nil, err
	}
	if scan, ok := env.lazyScan(inputs[0]); ok {
		return &scanSelection{Scan: scan, filter: filter, desc: e}, nil
	}
	return &selection{Operator: inputs[0], filter: filter, desc: e}, nil
}

func (s *selection) Lasting() bool { return IsLasting(s.Operator) }

func (s *selection) AcceptMorsels()     { acceptUnlessSerial(s.Operator, s.desc.Selection.Conditions) }
func (s *scanSelection) AcceptMorsels() { acceptUnlessSerial(s.Scan, s.desc.Selection.Conditions) }
func (p *projection) AcceptMorsels()    { acceptUnlessSerial(p.in, p.desc.Projection.Exprs) }

// acceptUnlessSerial is AcceptMorsels for the input of a streaming operator that evaluates exprs.
func acceptUnlessSerial(in Operator, exprs []*tipb.Expr) {
	if !anySerialExpr(exprs) {
		AcceptMorsels(in)
	}
}

// withCopy returns err. If that is a pipeline, its workers run the streaming operator of e too.
func withCopy(err error, e *tipb.Executor, build func(*tipb.Executor, []Operator, *Env) (Operator, error)) error {
	if m := AsMorsels(err); m != nil {
		m.Then(func(w *Worker, in Operator) (Operator, error) { return build(e, []Operator{in}, w.Env) })
	}
	return err
}

func (s *selection) Next(ctx context.Context) (Batch, error) {
	for {
		b, err := s.Operator.Next(ctx)
		if err != nil {
			return Batch{}, withCopy(err, s.desc, newSelection)
		}
		if b.Sel, err = s.filter.Apply(b); err != nil {
			return Batch{}, err
		}
		if b.Len() > 0 {
			return b, nil
		}
	}
}

// scanSelection is a selection right above a scan: it lets a condition's columns be decoded for the rows that the conditions
// before have left, and all other columns for the rows that are left in the end. It is a Scan itself, of those rows.
type scanSelection struct {
	Scan
	filter *expr.Filter
	desc   *tipb.Executor
	usage  optimization.Usage
}

func (s *scanSelection) Next(ctx context.Context) (Batch, error) { return NextLoaded(ctx, s) }

// NextRows implements Scan; the conditions' columns are there already.
func (s *scanSelection) NextRows(ctx context.Context) (Batch, error) {
	for {
		b, err := s.Scan.NextRows(ctx)
		if err != nil {
			return Batch{}, withCopy(err, s.desc, newSelection)
		}
		if b.Sel, err = s.filter.ApplyLoading(b, s.Scan); err != nil {
			return Batch{}, err
		}
		if b.Sel != nil {
			s.usage.Record(optimization.LateMaterialization)
		}
		if b.Len() > 0 {
			return b, nil
		}
	}
}

// loadPlain decodes a column of a scan's batch at its selected rows, if it is not there yet, or encoded.
func loadPlain(s Scan, b Batch, col int) error {
	if b.Cols[col] != nil && !column.IsEncoded(b.Cols[col]) {
		return nil
	}
	return s.Load(col, b.Sel)
}

// projection computes one column per expression.
type projection struct {
	in     Operator
	exprs  []expr.Expr
	fields []*tipb.FieldType
	cols   []arrow.Array
	desc   *tipb.Executor
}

func newProjection(e *tipb.Executor, inputs []Operator, env *Env) (Operator, error) {
	exprs, err := compileAll(e.Projection.Exprs, inputs[0].Fields(), env)
	if err != nil {
		return nil, err
	}
	p := &projection{in: inputs[0], exprs: exprs, fields: typesOf(exprs), cols: make([]arrow.Array, len(exprs)), desc: e}
	if wide := wideColumns(e.Projection.Exprs); len(wide) > 0 {
		return &wideProjection{projection: p, wide: wide, step: wideStepFirst, slicer: batchSlicer{withhold: env.Withhold}}, nil
	}
	return p, nil
}

func (p *projection) Fields() []*tipb.FieldType { return p.fields }
func (p *projection) Close() error              { return p.in.Close() }

func (p *projection) Next(ctx context.Context) (Batch, error) {
	b, err := p.in.Next(ctx)
	if err != nil {
		return Batch{}, withCopy(err, p.desc, newProjection)
	}
	return project(p.exprs, b, p.cols)
}

// project returns the rows of b with the values of expressions as their columns, which it stores in cols.
func project(exprs []expr.Expr, b Batch, cols []arrow.Array) (Batch, error) {
	if err := evalAll(exprs, b, cols); err != nil {
		return Batch{}, err
	}
	return Batch{Cols: cols, Sel: b.Sel, Rows: b.Rows}, nil
}

// evalAll evaluates expressions into out.
func evalAll(exprs []expr.Expr, b Batch, out []arrow.Array) error {
	for i, x := range exprs {
		var err error
		if out[i], err = x.Eval(b); err != nil {
			return err
		}
	}
	return nil
}

// limit passes the first rows and then asks for no more.
type limit struct {
	Operator
	count, left uint64
	sel         []int32
}

func newLimit(e *tipb.Executor, inputs []Operator, env *Env) (Operator, error) {
	if len(e.Limit.TruncateKeyExpr) > 0 {
		return nil, &UnsupportedError{What: "Limit by rank"}
	}
	if len(e.Limit.PartitionBy) > 0 {
		return newPartitionLimit(e.Limit.PartitionBy, e.Limit.GetLimit(), inputs[0], env)
	}
	return &limit{Operator: inputs[0], count: e.Limit.GetLimit(), left: e.Limit.GetLimit()}, nil
}

func (l *limit) reset(*Env) error {
	l.left = l.count
	return nil
}

func (l *limit) Next(ctx context.Context) (Batch, error) {
	if l.left == 0 {
		return Batch{}, io.EOF
	}
	b, err := l.Operator.Next(ctx)
	if err != nil {
		return Batch{}, err
	}
	if n := uint64(b.Len()); n > l.left {
		l.sel = selectedRows(l.sel, b, 0, int(l.left))
		b.Sel = l.sel
	}
	l.left -= uint64(b.Len())
	return b, nil
}

// selectedRows returns the selected rows [from, to) of b, in the memory of sel.
func selectedRows(sel []int32, b Batch, from, to int) []int32 {
	sel = sel[:0]
	for i := from; i < to; i++ {
		sel = append(sel, int32(b.Row(i)))
	}
	return sel
}

// values returns batches that are there already.
type values struct {
	fields  []*tipb.FieldType
	batches []Batch
}

// NewValues returns the given batches (dense, owned by the caller).
func NewValues(fields []*tipb.FieldType, batches ...Batch) Operator {
	return &values{fields: fields, batches: batches}
}

func (v *values) Fields() []*tipb.FieldType { return v.fields }
func (v *values) Close() error              { return nil }

func (v *values) Next(ctx context.Context) (Batch, error) {
	if err := checkpoint(ctx); err != nil {
		return Batch{}, err
	}
	for len(v.batches) > 0 {
		b := v.batches[0]
		v.batches = v.batches[1:]
		if b.Len() > 0 {
			return b, nil
		}
	}
	return Batch{}, io.EOF
}

// union returns the batches of one child after another.
type union struct {
	types    []*tipb.FieldType
	children []Operator
	at       int
}

// NewUnion returns the batches of children one after another, as rows of the given types. Values of all children are
// represented alike; their types may differ in collation, name and flags.
func NewUnion(types []*tipb.FieldType, children ...Operator) Operator {
	return &union{types: types, children: children}
}

func (u *union) Fields() []*tipb.FieldType { return u.types }
func (u *union) Close() error              { return closeAll(u.children) }

func (u *union) Lasting() bool { return u.at < len(u.children) && IsLasting(u.children[u.at]) }

func (u *union) AcceptMorsels() {
	for _, child := range u.children {
		AcceptMorsels(child)
	}
}

func (u *union) Next(ctx context.Context) (Batch, error) {
	for u.at < len(u.children) {
		b, err := u.children[u.at].Next(ctx)
		if m := AsMorsels(err); m != nil {
			m.Then(func(_ *Worker, in Operator) (Operator, error) { return NewUnion(u.types, in), nil })
		}
		if err != io.EOF {
			return b, err
		}
		u.at++
	}
	return Batch{}, io.EOF
}

// compactor makes dense columns of the selected rows, in memory of its own that the next call reuses.
type compactor struct {
	out []*column.Builder
	// short are the builders of wide decimals that come in one word; nil: none has come yet.
	short []*column.Builder
	runs  []column.Run
}

func newCompactor(types []*tipb.FieldType) *compactor { return &compactor{out: newBuilders(types)} }

// compact replaces the columns of b in place. Without a selection they are dense as they are.
func (c *compactor) compact(cols []arrow.Array, sel []int32) {
	if sel == nil {
		return
	}
	// Runs of eight rows are copied faster than the rows. To find them takes as long as to copy a column, so the selection has to promise them.
	const runLen = 8
	if c.runs = c.runs[:0]; len(cols) > 0 && len(sel) > cols[0].Len()/runLen*(runLen-1) {
		c.runs = column.Runs(c.runs, sel)
	}
	for i := range cols {
		if coded, ok := cols[i].(*column.Coded); ok {
			cols[i] = coded.Select(sel)
			continue
		}
		b := c.builder(i, cols[i])
		b.Reset()
		if len(c.runs) > 0 && len(c.runs)*runLen <= len(sel) {
			b.AppendRuns(cols[i], c.runs)
		} else {
			b.AppendRows(cols[i], sel)
		}
		cols[i] = b.Array()
	}
}

// shortDecimal is a type of decimals in one word.
var shortDecimal = &tipb.FieldType{Tp: column.TypeDecimal, Flen: 18}

// builder is that for column i, which is a.
func (c *compactor) builder(i int, a arrow.Array) *column.Builder {
	b := c.out[i]
	if _, ok := a.(*array.Int64); !ok || b.Kind != column.Decimal128 && b.Kind != column.Decimal256 {
		return b
	}
	if c.short == nil {
		c.short = make([]*column.Builder, len(c.out))
	}
	if c.short[i] == nil {
		c.short[i] = column.NewBuilder(shortDecimal, 0)
	}
	return c.short[i]
}
