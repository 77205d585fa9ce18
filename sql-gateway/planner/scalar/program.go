package scalar

import (
	"sync"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
)

// Program is an expression over the columns of a row that is cached with a plan. Parameters are inputs like columns, so the
// expression is compiled once and not for each execution. Each execution gets a Run from Begin.
//
// A Program is safe for concurrent use. It is immutable except for the pool of idle Runs and singleUse, which only changes from
// false to true. A Run belongs to one execution from Begin to End.
type Program struct {
	expr    *Expr
	offsets map[*Column]int
	body    *tipb.Expr // over inputs; nil if expr is a constant
	inputs  []programInput
	idle    sync.Pool // of *Run
	// singleUse means that each execution compiles its own Run, with the parameter values as constants. It is set for functions
	// that have state or side effects, and for those that require constant arguments.
	singleUse atomic.Bool
	// manyParameters has the same effect on compilation, but does not restrict the order of evaluation.
	manyParameters bool
}

// parameterInputsMax bounds the parameters that are inputs. Each is repeated for all rows of a batch, even if one row needs it.
const parameterInputsMax = 64

func (p *Program) bindsParameters() bool { return p.manyParameters || p.singleUse.Load() }

// programInput is a column of the row, or a parameter if column is negative.
type programInput struct {
	column, parameter int
	ft                *tipb.FieldType
}

// NewProgram returns a Program for e. offsets holds the position of each column in the row.
func NewProgram(e *Expr, offsets map[*Column]int) (*Program, error) {
	p := &Program{expr: e, offsets: offsets}
	if e.IsConst() {
		return p, nil
	}
	var err error
	if p.body, p.inputs, err = lower(e, offsets); err != nil {
		return nil, err
	}
	parameters := 0
	for _, in := range p.inputs {
		if in.column < 0 {
			parameters++
		}
	}
	p.manyParameters = parameters > parameterInputsMax
	p.singleUse.Store(expr.IsSingleUse(p.body))
	return p, nil
}

// lower translates an expression to tipb. The result refers to the returned inputs: the columns that e reads, and its parameters.
func lower(e *Expr, offsets map[*Column]int) (*tipb.Expr, []programInput, error) {
	var inputs []programInput
	inputIndex := map[*Column]int{}
	input := func(c *Column, from programInput) {
		from.ft, inputIndex[c] = c.Type, len(inputs)
		inputs = append(inputs, from)
	}
	body, err := e.Rewrite(func(x *Expr) *Expr {
		switch {
		case x.IsCol():
			_, seen := inputIndex[x.Col]
			if at, known := offsets[x.Col]; known && !seen {
				input(x.Col, programInput{column: at})
			}
		case x.param != nil && (x.param.fixed || x.val.IsNull()): // the same in every execution that reuses the plan
			return x.Plain()
		case x.param != nil:
			c := &Column{Type: x.Type}
			input(c, programInput{column: -1, parameter: x.param.index})
			return &Expr{Kind: KindColumn, Type: x.Type, Col: c}
		}
		return x
	}).Pb(inputIndex)
	return body, inputs, err
}

// Begin returns a Run for an execution with the given parameter values. It reuses an idle Run if there is one.
func (p *Program) Begin(ctx *expr.Context, values []datum.Datum) (*Run, error) {
	if p.body == nil {
		return &Run{program: p, constant: p.expr.ValueIn(values), ft: p.expr.Type}, nil
	}
	r, _ := p.idle.Get().(*Run)
	if r == nil {
		r = &Run{program: p}
		r.ctx = *ctx
		if err := r.compile(values); err != nil {
			return nil, err
		}
	}
	r.ctx, r.values, r.paramRows = *ctx, values, 0
	return r, nil
}

// Run is the state of a Program in one execution. It is not safe for concurrent use.
type Run struct {
	program   *Program
	constant  datum.Datum // the value, if the expression is a constant
	ft        *tipb.FieldType
	ctx       expr.Context // of the execution
	compiled  expr.Expr
	inputs    []programInput
	builders  []*column.Builder // one for each input
	cols      []arrow.Array     // one for each input
	values    []datum.Datum     // parameter values
	paramRows int               // length of the parameter columns in cols
}

func (r *Run) compile(values []datum.Datum) (err error) {
	p := r.program
	body, inputs := p.body, p.inputs
	if !p.bindsParameters() {
		if r.compiled, err = compileOver(body, inputs, &r.ctx); err != nil {
			p.singleUse.Store(true)
		}
	}
	if p.bindsParameters() {
		if body, inputs, err = lower(p.expr.Bind(values), p.offsets); err != nil {
			return err
		}
		if r.compiled, err = compileOver(body, inputs, &r.ctx); err != nil {
			return err
		}
	}
	r.ft, r.inputs, r.cols = r.compiled.Type(), inputs, make([]arrow.Array, len(inputs))
	for _, in := range inputs {
		r.builders = append(r.builders, column.NewBuilder(in.ft, 1))
	}
	return nil
}

func compileOver(body *tipb.Expr, inputs []programInput, ctx *expr.Context) (expr.Expr, error) {
	types := make([]*tipb.FieldType, len(inputs))
	for i, in := range inputs {
		types[i] = in.ft
	}
	return expr.Compile(body, types, ctx)
}

// Type returns the type of the result.
func (r *Run) Type() *tipb.FieldType { return r.ft }

// IsConstant reports whether the expression is a constant.
func (r *Run) IsConstant() bool { return r.compiled == nil }

// IsFunctionOf reports whether the expression is a deterministic function of only those columns whose offsets satisfy columns. Rows
// that agree in these columns then have the same value, in any order of evaluation. It returns false for a constant.
func (r *Run) IsFunctionOf(columns func(offset int) bool) bool {
	if r.compiled == nil || r.program.singleUse.Load() {
		return false
	}
	for _, in := range r.inputs {
		if in.column >= 0 && !columns(in.column) {
			return false
		}
	}
	return true
}

// Row evaluates the expression for one row, whose columns at returns. The result aliases no reused buffer.
func (r *Run) Row(at func(column int) datum.Datum) (datum.Datum, error) {
	if r.compiled == nil {
		return r.constant, nil
	}
	for i, in := range r.inputs {
		if in.column < 0 {
			continue
		}
		r.builders[i].Reset()
		if err := at(in.column).AppendTo(r.builders[i]); err != nil {
			return datum.Datum{}, err
		}
		r.cols[i] = r.builders[i].Array()
	}
	out, err := r.eval(1)
	if err != nil {
		return datum.Datum{}, err
	}
	return datum.FromColumn(out, 0, r.ft).Clone(), nil
}

// Batch evaluates the expression for a dense batch. The result is valid until the next call.
func (r *Run) Batch(b column.Batch) (arrow.Array, error) {
	if r.compiled == nil {
		one := column.NewBuilder(r.ft, b.Rows)
		return repeat(one, r.constant, b.Rows)
	}
	for i, in := range r.inputs {
		if in.column >= 0 {
			r.cols[i] = b.Cols[in.column]
		}
	}
	return r.eval(b.Rows)
}

// eval broadcasts the parameters to columns of the given length, and evaluates the expression over cols.
func (r *Run) eval(rows int) (arrow.Array, error) {
	for i, in := range r.inputs {
		if in.column >= 0 || r.paramRows == rows {
			continue
		}
		var err error
		if r.cols[i], err = repeat(r.builders[i], r.values[in.parameter], rows); err != nil {
			return nil, err
		}
	}
	r.paramRows = rows
	return r.compiled.Eval(column.Batch{Rows: rows, Cols: r.cols})
}

func repeat(b *column.Builder, d datum.Datum, rows int) (arrow.Array, error) {
	b.Reset()
	for range rows {
		if err := d.AppendTo(b); err != nil {
			return nil, err
		}
	}
	return b.Array(), nil
}

// End releases the Run for reuse by later executions.
func (r *Run) End() {
	if r.compiled == nil || r.program.bindsParameters() {
		return
	}
	r.ctx, r.values = expr.Context{}, nil
	clear(r.cols)
	r.program.idle.Put(r)
}
