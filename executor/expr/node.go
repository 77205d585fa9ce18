package expr

import (
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/lifetime"
	"github.com/scree-db/scree/internal/invariants"
)

// rowset lists the rows that an evaluation is about: those of sel, ascending, or 0..n-1 where sel is nil. n is always
// the physical number of rows.
type rowset struct {
	sel []int32
	n   int
}

func (r rowset) len() int {
	if r.sel != nil {
		return len(r.sel)
	}
	return r.n
}

// sparse reports whether so few rows count that a loop over all of them does not pay.
func (r rowset) sparse() bool { return r.sel != nil && len(r.sel)*16 < r.n }

// at is the k-th row of the set.
func (r rowset) at(k int) int {
	if r.sel != nil {
		return int(r.sel[k])
	}
	return k
}

// input is one batch on its way through an expression.
type input struct {
	cols []arrow.Array
	rowset
	from   Loader  // fills cols where they are nil, or encoded and not to be; nil: none needs it
	wanted *rowset // the rows that from has to fill: those of the input that this one is narrowed from
}

// on is the same batch narrowed to sel.
func (in *input) on(sel []int32) *input {
	return &input{cols: in.cols, rowset: rowset{sel: sel, n: in.n}, from: in.from, wanted: in.wanted}
}

// column is column i of the batch, encoded only if no plain one is to be had.
func (in *input) column(i int) (arrow.Array, error) {
	if i >= len(in.cols) {
		return nil, fmt.Errorf("expr: column %d of a batch with %d columns", i, len(in.cols))
	}
	if in.from != nil && (in.cols[i] == nil || column.IsEncoded(in.cols[i])) {
		if err := in.from.Load(i, in.wanted.sel); err != nil {
			return nil, err
		}
	}
	return in.cols[i], nil
}

// encoded is column i of the batch if it is encoded, else nil.
func (in *input) encoded(i int) (column.Encoded, error) {
	if i < len(in.cols) && in.cols[i] == nil && in.from != nil {
		if err := in.from.LoadEncoded(i, in.wanted.sel); err != nil {
			return nil, err
		}
	}
	if i >= len(in.cols) {
		return nil, nil // column will say so
	}
	e, _ := in.cols[i].(column.Encoded)
	return e, nil
}

// node is a compiled expression. The vec that eval returns belongs to the node and lives until its next eval; it is
// defined at in's rows, unless it is a constant.
type node interface {
	typ() *tipb.FieldType
	eval(in *input) (*vec, error)
}

// columnNode reads column offset of the input.
type columnNode struct {
	ft     *tipb.FieldType
	kind   column.Kind
	offset int
	out    vec
	buf    *column.Buffer // of encoded columns' values; nil: there was none yet
	narrow *narrowColumn  // of a 128-bit decimal; made on first use
}

func (c *columnNode) typ() *tipb.FieldType { return c.ft }

func (c *columnNode) eval(in *input) (*vec, error) {
	a, err := in.column(c.offset)
	if err != nil {
		return nil, err
	}
	if e, ok := a.(column.Encoded); ok {
		if c.buf == nil {
			c.buf = new(column.Buffer)
		}
		a = e.Plain(c.buf, in.sel)
	}
	if !c.out.read(a, c.kind) || a.Len() < in.n {
		return nil, fmt.Errorf("expr: column %d has %d rows of %s, not %d of %s", c.offset, a.Len(), a.DataType(), in.n, c.kind)
	}
	return &c.out, nil
}

// constNode is one value for all rows.
type constNode struct {
	ft     *tipb.FieldType
	out    vec
	narrow *vec // see narrowed; nil: nobody has asked
}

func (c *constNode) typ() *tipb.FieldType         { return c.ft }
func (c *constNode) eval(in *input) (*vec, error) { return &c.out, nil }

// newConst makes a NULL constant of type ft; the caller sets its value.
func newConst(ft *tipb.FieldType) *constNode {
	c := &constNode{ft: ft}
	c.out.reset(column.KindOf(ft), 1)
	c.out.scale = scaleOf(ft)
	c.out.setNull(0)
	c.out.finish(1)
	c.out.mask = 0
	return c
}

// notNull readies a constant for its value.
func (c *constNode) notNull() *vec {
	c.out.reset(c.out.kind, 1)
	c.out.mask = 0
	return &c.out
}

func scaleOf(ft *tipb.FieldType) int {
	if ft.Tp != column.TypeDecimal {
		return 0
	}
	return column.Scale(ft)
}

// frame is what a row function or kernel works on: the arguments' columns and the result's.
type frame struct {
	ctx  *Context
	a    []*vec
	out  *vec
	expr *tipb.Expr        // the call, for field types of arguments and result
	args []*tipb.FieldType // types of the arguments as the function sees them
	nums []node            // the arguments, for constants
	// words is what bind leaves where decimals can be computed in words; nil: they cannot.
	words *narrowOp
	// parsed is what parsedArg has made of arguments that are constants.
	parsed []any
}

// parsedArg is what parse makes of the text of argument k at row i. A constant is parsed once for all rows.
func parsedArg[T any](f *frame, k, i int, parse func(text []byte) (T, error)) (T, error) {
	if _, ok := f.nums[k].(*constNode); !ok {
		return parse(f.a[k].str(i))
	}
	if f.parsed == nil {
		f.parsed = make([]any, len(f.a))
	}
	if v, ok := f.parsed[k].(T); ok {
		return v, nil
	}
	v, err := parse(f.a[k].str(i))
	if err == nil {
		f.parsed[k] = v
	}
	return v, err
}

// kernel computes the result at the given rows.
type kernel func(f *frame, rows rowset) error

// rowFn computes the result at row i: it sets out's value or NULL there.
type rowFn func(f *frame, i int) error

// callNode evaluates its arguments, unites their NULLs, and runs a kernel on what is left.
type callNode struct {
	frame
	ft   *tipb.FieldType
	kind column.Kind
	fn   *function
	run  kernel
	res  vec
	live []int32
}

// init makes c the call e of fn, as yet without a kernel. c must not be copied afterwards.
func (c *callNode) init(ctx *Context, fn *function, e *tipb.Expr, args []node) *callNode {
	c.ft, c.kind, c.fn = e.FieldType, column.KindOf(e.FieldType), fn
	c.frame = frame{ctx: ctx, a: make([]*vec, len(args)), out: &c.res, expr: e, nums: args}
	c.res.scale = scaleOf(c.ft)
	for _, a := range args {
		c.args = append(c.args, a.typ())
	}
	return c
}

func (c *callNode) typ() *tipb.FieldType { return c.ft }

func (c *callNode) eval(in *input) (*vec, error) {
	if c.words != nil && c.kind == column.Decimal64 {
		if v, ok, err := c.evalNarrow(in); ok || err != nil {
			return v, err
		}
	}
	for k, arg := range c.nums {
		v, err := arg.eval(in)
		if err != nil {
			return nil, err
		}
		c.a[k] = v
	}
	c.res.reset(c.kind, in.n)
	rows, none := in.rowset, false
	if !c.fn.nulls {
		rows, none = c.unite(in.rowset)
	}
	if !none {
		if err := c.compute(rows); err != nil {
			return nil, err
		}
	}
	c.res.finish(in.n)
	return &c.res, nil
}

// compute runs the kernel, and charges for the strings that it returns.
func (c *callNode) compute(rows rowset) error {
	if c.kind != column.Bytes {
		return c.run(&c.frame, rows)
	}
	if err := c.coverResult(rows); err != nil {
		return err
	}
	if err := c.run(&c.frame, rows); err != nil {
		return err
	}
	return c.ctx.cover(&c.res, 0)
}

// unite makes the result NULL wherever an argument is, and returns the rows that are left to compute. none tells that
// an argument is the constant NULL.
func (c *callNode) unite(rows rowset) (_ rowset, none bool) {
	for _, v := range c.a {
		if v.isConst() && v.null(0) {
			c.res.allValid(rows.n)
			clear(c.res.valid)
			return rows, true
		}
		c.res.copyNulls(v, rows.n)
	}
	if c.res.valid == nil || c.fn.total {
		return rows, false
	}
	c.live = dropNulls(c.res.valid, allRows(rows, resize(c.live, rows.len())))
	return rowset{sel: c.live, n: rows.n}, false
}

// maxBatchBytes bounds the bytes of one string column: its offsets are 32 bits wide, and a query's memory is not endless.
const maxBatchBytes = value.MaxResultBytes

// eachRow makes a kernel of a row function.
//
//go:noinline
func eachRow(fn rowFn) kernel {
	return func(f *frame, rows rowset) error {
		n := rows.len()
		p := pace{f: f, every: f.restEvery(n), bound: restBytes}
		p.next = p.every
		for k := range n {
			if err := fn(f, rows.at(k)); err != nil {
				return err
			}
			if k >= p.next || len(f.out.data) > p.bound {
				if err := p.rest(k); err != nil {
					return err
				}
			}
		}
		return nil
	}
}

// pace makes row functions look up, now and then, whether anybody still waits for their results.
type pace struct {
	f     *frame
	every int // rows
	next  int // the row to rest at
	bound int // or the length of the result's data
}

// restBytes is how many bytes a function reads or makes between two rests: some milliseconds of the slowest.
const restBytes = 256 << 10

// restEvery is how many of n rows have about restBytes of arguments.
func (f *frame) restEvery(n int) int {
	bytes := 1
	for _, a := range f.a {
		if a.mask == 0 {
			bytes += n * len(a.data)
		} else {
			bytes += len(a.data)
		}
	}
	return n / (bytes/restBytes + 1)
}

// rest is called after row k.
func (p *pace) rest(k int) error {
	size := len(p.f.out.data)
	if size > maxBatchBytes {
		return tooLarge()
	}
	p.next, p.bound = k+p.every, min(size+restBytes, maxBatchBytes)
	if err := p.f.ctx.cover(p.f.out, 0); err != nil {
		return err
	}
	return p.f.ctx.Ended()
}

func tooLarge() error {
	return value.Errorf(value.CodeMemoryQuota, "a string expression exceeds %d bytes in one batch of rows", maxBatchBytes)
}

// program is the exported face of a node.
type program struct {
	row  column.RowView // results of one row
	ctx  *Context
	root node
	in   input
	from Loader // see input
	flat vec    // a constant spread over rows

	guard *lifetime.Guard // nil unless invariants are enabled
}

var _ Expr = (*program)(nil)

func (p *program) Type() *tipb.FieldType { return p.root.typ() }

func (p *program) LoadFrom(from Loader) { p.from = from }

func (p *program) begin(b column.Batch) {
	p.in = input{cols: b.Cols, rowset: rowset{sel: b.Sel, n: b.Rows}, from: p.from, wanted: &p.in.rowset}
}

func (p *program) EvalEncoded(b column.Batch) (arrow.Array, error) {
	p.begin(b)
	switch root := p.root.(type) {
	case *columnNode:
		if e, err := p.in.encoded(root.offset); err != nil || e != nil && e.Len() == b.Rows {
			return e, err
		}
	case *dictionaryNode:
		if c, err := root.evalCoded(&p.in); err != nil || c != nil {
			return c, err
		}
	case *callNode:
		v, ok, err := root.evalNarrow(&p.in)
		if err != nil {
			return nil, err
		}
		if ok {
			return p.result(v, b.Rows), nil
		}
	}
	return p.Eval(b)
}

func (p *program) Eval(b column.Batch) (arrow.Array, error) {
	if invariants.Enabled {
		assertSelection(b)
	}
	p.begin(b)
	v, err := p.root.eval(&p.in)
	if err != nil {
		return nil, err
	}
	if c, ok := p.root.(*columnNode); ok && b.Cols[c.offset].Len() == b.Rows && !column.IsEncoded(b.Cols[c.offset]) {
		return b.Cols[c.offset], nil
	}
	if v.isConst() {
		if err := p.spread(v, p.in.rowset); err != nil {
			return nil, err
		}
		v = &p.flat
	}
	return p.result(v, b.Rows), nil
}

// result returns v as an array that is valid until the next evaluation.
func (p *program) result(v *vec, rows int) arrow.Array {
	a := v.array(rows, &p.row)
	if p.guard != nil {
		p.guard.Expire()
		return p.guard.Lend(a)
	}
	return a
}

// spread repeats a constant at the selected rows only: a wide projection evaluates one batch many times, a few rows at a time.
func (p *program) spread(v *vec, rows rowset) error {
	if len(v.data) > 0 && rows.len() > maxBatchBytes/len(v.data) {
		return tooLarge()
	}
	p.flat.reset(v.kind, rows.n)
	p.flat.scale = v.scale
	if err := p.ctx.reserve(&p.flat, rows.len()*len(v.data)); err != nil {
		return err
	}
	for k := range rows.len() {
		p.flat.copyRow(rows.at(k), v)
	}
	p.flat.finish(rows.n)
	return nil
}
