package executor

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/internal/invariants"
)

// PipelinePool keeps the operators of a plan that runs many times over few rows, where building them would cost more than running
// them. The plan is a tree of selections, projections, aggregations, sorts, limits and joins over inputs that each run provides.
// The pool is safe for concurrent use, and the garbage collector empties it.
//
// A reused pipeline must behave like a new one. Its operators reset their state with the functions that their constructors call.
// Compiled expressions keep only what would be valid for the next batch too. A pipeline is dropped if a run has failed, has warned
// or has read the clock, because a folded constant may depend on that.
type PipelinePool struct {
	root   *tipb.Executor
	inputs []*tipb.Executor
	idle   sync.Pool // of *pipelineState
}

// A pipeline whose inputs have exceeded either bound is dropped, so that idle ones hold little memory.
const (
	// PipelineRowsMax is the number of input rows up to which operators are reused.
	PipelineRowsMax  = 1024
	pipelineBytesMax = 256 << 10
)

// NewPipelinePool returns a pool for the operators at the top of a tree that can be reused, or nil if root itself cannot. The tree
// must not be modified afterwards.
func NewPipelinePool(root *tipb.Executor) *PipelinePool {
	if !IsReusable(root) {
		return nil
	}
	pool := &PipelinePool{root: root}
	pool.addInputs(root)
	return pool
}

func (pool *PipelinePool) addInputs(e *tipb.Executor) {
	if !IsReusable(e) {
		pool.inputs = append(pool.inputs, e)
		return
	}
	for _, child := range Children(e) {
		pool.addInputs(child)
	}
}

// IsReusable reports whether the operator of e can be part of a pipeline.
func IsReusable(e *tipb.Executor) bool {
	if e.GetExecutorId() == VaryingID || slices.Contains(Children(e), nil) {
		return false
	}
	exprs, ok := resettableExprs(e)
	return ok && !slices.ContainsFunc(exprs, expr.IsSingleUse) && !generatesLongStrings(e)
}

// resettableExprs returns the expressions of an executor. ok is false if its operator cannot be reset.
func resettableExprs(e *tipb.Executor) (exprs []*tipb.Expr, ok bool) {
	var order []*tipb.ByItem
	switch e.Tp {
	case tipb.ExecType_TypeSelection:
		exprs, ok = e.Selection.GetConditions(), len(e.Selection.GetRpnConditions()) == 0
	case tipb.ExecType_TypeProjection:
		exprs, ok = e.Projection.GetExprs(), true
	case tipb.ExecType_TypeAggregation:
		exprs, ok = slices.Concat(e.Aggregation.GetGroupBy(), e.Aggregation.GetAggFunc()), true
		for _, f := range e.Aggregation.GetAggFunc() {
			order = append(order, f.GetOrderBy()...)
		}
	case tipb.ExecType_TypeSort:
		order, ok = e.Sort.GetByItems(), true
	case tipb.ExecType_TypeTopN:
		order, ok = e.TopN.GetOrderBy(), len(e.TopN.GetPartitionBy()) == 0
	case tipb.ExecType_TypeLimit:
		ok = len(e.Limit.GetPartitionBy()) == 0
	case tipb.ExecType_TypeJoin:
		j := e.Join
		exprs, ok = slices.Concat(j.LeftJoinKeys, j.RightJoinKeys, j.LeftConditions, j.RightConditions, j.OtherConditions,
			j.OtherEqConditionsFromIn), true
	}
	for _, item := range order {
		exprs = append(exprs, item.GetExpr())
	}
	return exprs, ok
}

// Inputs returns the executors below the pipeline, from left to right.
func (pool *PipelinePool) Inputs() []*tipb.Executor { return pool.inputs }

// Start returns a *Pipeline for one run in env, which must not collect statistics. inputs are the operators of Inputs. It closes
// them if it fails.
func (pool *PipelinePool) Start(env *Env, inputs ...Operator) (Operator, error) {
	if invariants.Enabled && (env.Stats != nil || len(inputs) != len(pool.inputs)) {
		invariants.Failf("a pipeline of %d inputs has %d, or collects statistics", len(pool.inputs), len(inputs))
	}
	s, _ := pool.idle.Get().(*pipelineState)
	if s == nil || s.settings != settingsOf(env) || !slices.EqualFunc(s.inputs, inputs, pipelineInput.accepts) {
		s = newPipelineState(env, inputs)
	}
	s.env, s.x = *env, *env.Expr
	s.env.Expr, s.warnings = &s.x, s.x.Warnings.Total()
	if s.clock = s.x.Now; s.clock != nil {
		s.x.Now = s.readClock
	}
	for i, in := range inputs {
		s.inputs[i].connect(in)
	}
	if err := s.prepare(pool); err != nil {
		return nil, errors.Join(err, s.closeInputs())
	}
	return &Pipeline{pool: pool, state: s, fields: s.root.Fields()}, nil
}

// pipelineSettings are the parts of an Env for which operators are compiled.
type pipelineSettings struct {
	expr.Settings
	partial, repeats bool
}

func settingsOf(env *Env) pipelineSettings {
	return pipelineSettings{env.Expr.Settings(), env.Partial, env.Repeats}
}

// pipelineState passes from one run to the next. The operators point to its env, x and inputs, which each run overwrites.
type pipelineState struct {
	settings pipelineSettings
	env      Env
	x        expr.Context
	inputs   []pipelineInput
	root     Operator               // nil before the first run
	resets   []func(env *Env) error // of the operators that have state

	clock, readClock func() time.Time
	warnings         uint64 // their count before the run
	singleUse        atomic.Bool
}

func newPipelineState(env *Env, inputs []Operator) *pipelineState {
	s := &pipelineState{settings: settingsOf(env)}
	s.readClock = func() time.Time {
		s.singleUse.Store(true)
		return s.clock()
	}
	for _, in := range inputs {
		_, isScan := in.(Scan)
		s.inputs = append(s.inputs, pipelineInput{fields: in.Fields(), isScan: isScan})
	}
	return s
}

// prepare resets the operators, or builds them for the first run.
func (s *pipelineState) prepare(pool *PipelinePool) (err error) {
	for _, reset := range s.resets {
		if err := reset(&s.env); err != nil {
			return err
		}
	}
	if s.root != nil {
		return nil
	}
	b := builder{env: &s.env, leaves: pool.inputs, leaf: func(e *tipb.Executor) (Operator, error) {
		in := &s.inputs[slices.Index(pool.inputs, e)]
		if in.isScan {
			return pipelineScan{in}, nil
		}
		return in, nil
	}}
	if s.root, err = b.build(pool.root, neededColumns{}); err == nil {
		s.addResets(s.root)
	}
	return err
}

// addResets uses a type switch, not an interface: an operator that embeds one of these would inherit a reset that misses its own
// state.
func (s *pipelineState) addResets(op Operator) {
	var below Operator
	switch op := undecorated(op).(type) {
	case *pipelineInput, pipelineScan:
		return
	case *selection:
		below = op.Operator
	case *scanSelection:
		below = op.Scan
	case *projection:
		below = op.in
	case *limit:
		below, s.resets = op.Operator, append(s.resets, op.reset)
	case *aggregation:
		below, s.resets = op.in, append(s.resets, op.reset)
	case sortOp:
		below, s.resets = op.in, append(s.resets, op.reset)
	case *topN:
		below, s.resets = op.in, append(s.resets, op.reset)
	case *hashJoin:
		s.addResets(op.left)
		below, s.resets = op.right, append(s.resets, op.reset)
	default:
		s.singleUse.Store(true)
		return
	}
	s.addResets(below)
}

func (s *pipelineState) closeInputs() (err error) {
	for i := range s.inputs {
		err = errors.Join(err, s.inputs[i].Close())
	}
	return err
}

// Pipeline is one run of the operators of a PipelinePool. Close returns them to the pool.
type Pipeline struct {
	pool   *PipelinePool
	state  *pipelineState // nil after Close
	fields []*tipb.FieldType
}

// Discard keeps Close from returning the operators to the pool.
func (p *Pipeline) Discard() { p.state.singleUse.Store(true) }

// AcceptMorsels is called by the function of that name.
func (p *Pipeline) AcceptMorsels() { AcceptMorsels(p.state.root) }

// Fields implements Operator.
func (p *Pipeline) Fields() []*tipb.FieldType { return p.fields }

// Next implements Operator.
func (p *Pipeline) Next(ctx context.Context) (b Batch, err error) {
	failed := true // also by a panic
	defer func() {
		if failed {
			p.Discard()
		}
	}()
	b, err = p.state.root.Next(ctx)
	failed = err != nil && !errors.Is(err, io.EOF)
	return b, err
}

// Close implements Operator.
func (p *Pipeline) Close() error {
	s := p.state
	if s == nil {
		return nil
	}
	p.state = nil
	err := s.root.Close()
	rows, bytes := 0, int64(0)
	for i := range s.inputs {
		rows, bytes = rows+s.inputs[i].rows, bytes+s.inputs[i].bytes
	}
	if err != nil || rows > PipelineRowsMax || bytes > pipelineBytesMax || s.singleUse.Load() || s.x.Warnings.Total() != s.warnings {
		return err
	}
	s.env, s.x, s.clock = Env{}, expr.Context{}, nil
	p.pool.idle.Put(s)
	return nil
}

// pipelineInput is a leaf of a pipeline. It forwards to the input of the current run, and measures it.
type pipelineInput struct {
	// The operators above are compiled for these.
	fields []*tipb.FieldType
	isScan bool

	op    Operator      // nil after Close
	scan  Scan          // op, if it is one
	last  []arrow.Array // the columns of the scan's last batch
	rows  int
	bytes int64
}

// accepts reports whether op can take the place of the operator that in was made for.
func (in pipelineInput) accepts(op Operator) bool {
	_, isScan := op.(Scan)
	return isScan == in.isScan && slices.EqualFunc(in.fields, op.Fields(), func(a, b *tipb.FieldType) bool {
		return a == b || a.Tp == b.Tp && a.Flag == b.Flag && a.Flen == b.Flen && a.Decimal == b.Decimal && a.Collate == b.Collate &&
			a.Charset == b.Charset && a.Array == b.Array && slices.Equal(a.Elems, b.Elems)
	})
}

func (in *pipelineInput) connect(op Operator) {
	in.op, in.rows, in.bytes = op, 0, 0
	in.scan, _ = op.(Scan)
}

func (in *pipelineInput) Fields() []*tipb.FieldType { return in.fields }

// Close may be called again: by a build that has failed, and by Start.
func (in *pipelineInput) Close() error {
	op := in.op
	if op == nil {
		return nil
	}
	in.op, in.scan, in.last = nil, nil, nil
	return op.Close()
}

func (in *pipelineInput) Next(ctx context.Context) (Batch, error) {
	b, err := in.op.Next(ctx)
	if in.rows += b.Rows; in.rows <= PipelineRowsMax {
		in.bytes += column.Size(b)
	}
	return b, err
}

// pipelineScan is a pipelineInput whose columns are decoded on demand.
type pipelineScan struct{ *pipelineInput }

func (in pipelineScan) NextRows(ctx context.Context) (Batch, error) {
	b, err := in.scan.NextRows(ctx)
	if in.rows, in.last = in.rows+b.Rows, b.Cols; AsMorsels(err) != nil {
		in.rows += PipelineRowsMax + 1
	}
	return b, err
}

func (in pipelineScan) Load(col int, sel []int32) error {
	return in.measure(col, in.scan.Load(col, sel))
}

func (in pipelineScan) LoadEncoded(col int, sel []int32) error {
	return in.measure(col, in.scan.LoadEncoded(col, sel))
}

// measure counts a column that a load has set, unless that has failed.
func (in pipelineScan) measure(col int, err error) error {
	if err == nil && in.rows <= PipelineRowsMax {
		in.bytes += column.Size(Batch{Cols: in.last[col : col+1]})
	}
	return err
}

func (in pipelineScan) AcceptMorsels()            { AcceptMorsels(in.scan) }
func (in pipelineScan) Top(col int, top *TopRows) { TellTop(in.scan, col, top) }
