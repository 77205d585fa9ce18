package executor

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/internal/invariants"
)

// PipelinePool keeps the operators of a plan that runs many times over few rows, where building them would cost more than running
// them. The plan is a chain of selections, projections, aggregations, sorts and limits over one input. The pool is safe for
// concurrent use, and the garbage collector empties it.
//
// A reused pipeline must behave like a new one. Its operators reset their state with the functions that their constructors call.
// Compiled expressions keep only what would be valid for the next batch too. A pipeline is dropped if a run has failed, has warned
// or has read the clock, because a folded constant may depend on that.
type PipelinePool struct {
	root, input *tipb.Executor
	idle        sync.Pool // of *pipelineState
}

// A pipeline whose input has exceeded either bound is dropped, so that idle ones hold little memory.
const (
	// PipelineRowsMax is the number of input rows up to which operators are reused.
	PipelineRowsMax  = 1024
	pipelineBytesMax = 256 << 10
)

// NewPipelinePool returns a pool for the tree of root, which must not be modified afterwards. It returns nil if the tree cannot
// be reused.
func NewPipelinePool(root *tipb.Executor) *PipelinePool {
	for e := root; e != nil; e = Children(e)[0] {
		if len(Children(e)) == 0 {
			return &PipelinePool{root: root, input: e}
		}
		if exprs, ok := resettableExprs(e); !ok || slices.ContainsFunc(exprs, expr.IsSingleUse) {
			break
		}
	}
	return nil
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
	}
	for _, item := range order {
		exprs = append(exprs, item.GetExpr())
	}
	return exprs, ok
}

// Input returns the leaf of the plan.
func (pool *PipelinePool) Input() *tipb.Executor { return pool.input }

// Get returns a pipeline for one run in env, which must not collect statistics. The caller makes the input and passes it to Start.
func (pool *PipelinePool) Get(env *Env) *Pipeline {
	if invariants.Enabled && env.Stats != nil {
		invariants.Failf("a reused pipeline cannot collect statistics")
	}
	s, _ := pool.idle.Get().(*pipelineState)
	if s == nil || s.settings != settingsOf(env) {
		s = &pipelineState{settings: settingsOf(env)}
		s.readClock = func() time.Time {
			s.singleUse.Store(true)
			return s.clock()
		}
	}
	return &Pipeline{pool: pool, env: env, state: s}
}

// pipelineSettings are the parts of an Env for which operators are compiled.
type pipelineSettings struct {
	expr.Settings
	partial, repeats bool
}

func settingsOf(env *Env) pipelineSettings {
	return pipelineSettings{env.Expr.Settings(), env.Partial, env.Repeats}
}

// pipelineState passes from one run to the next. The operators point to its env, x and input, which each run overwrites.
type pipelineState struct {
	settings pipelineSettings
	env      Env
	x        expr.Context
	input    pipelineInput
	root     Operator               // nil before the first run
	resets   []func(env *Env) error // of the operators that have state
	rows     *scan                  // see Pipeline.RowScan; may be nil

	clock, readClock func() time.Time
	warnings         uint64 // their count before the run
	singleUse        atomic.Bool
}

// Pipeline is one run of the operators of a PipelinePool. Close returns them to the pool.
type Pipeline struct {
	pool   *PipelinePool
	env    *Env
	state  *pipelineState // nil after Close
	fields []*tipb.FieldType
}

// RowScan returns the table or index scan of the plan's leaf over kv. It calls build only if no earlier run has left one.
func (p *Pipeline) RowScan(
	kv KVIterator, build func(*tipb.Executor, KVIterator, *expr.Context) (ResumableScan, error),
) (ResumableScan, error) {
	if rows := p.state.rows; rows != nil {
		rows.reset(kv)
		return rows, nil
	}
	rows, err := build(p.pool.input, kv, p.env.Expr)
	p.state.rows, _ = rows.(*scan)
	return rows, err
}

// Start connects the operators to their input, which it closes if it fails. All inputs of a pool have the same column types, and
// either all or none of them are a Scan.
func (p *Pipeline) Start(in Operator) (err error) {
	s := p.state
	s.env, s.x = *p.env, *p.env.Expr
	s.env.Expr, s.warnings = &s.x, s.x.Warnings.Total()
	if s.clock = s.x.Now; s.clock != nil {
		s.x.Now = s.readClock
	}
	s.input = pipelineInput{Operator: in}
	s.input.scan, _ = in.(Scan)
	if s.root == nil {
		err = s.build(p.pool.root)
	} else if err = s.reset(); err != nil {
		err = errors.Join(err, in.Close())
	}
	if err == nil {
		p.fields = s.root.Fields()
	}
	return err
}

func (s *pipelineState) build(root *tipb.Executor) (err error) {
	var leaf Operator = &s.input
	if s.input.scan != nil {
		leaf = pipelineScan{&s.input}
	}
	if s.root, err = Build(root, func(*tipb.Executor) (Operator, error) { return leaf, nil }, &s.env); err != nil {
		return err
	}
	// A type switch, not an interface: an operator that embeds one of these would inherit a reset that misses its own state.
	for below := s.root; below != leaf; {
		switch op := below.(type) {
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
		default:
			s.singleUse.Store(true)
			return nil
		}
	}
	return nil
}

func (s *pipelineState) reset() error {
	for _, reset := range s.resets {
		if err := reset(&s.env); err != nil {
			return err
		}
	}
	return nil
}

// Discard keeps Close from returning the operators to the pool.
func (p *Pipeline) Discard() { p.state.singleUse.Store(true) }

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
	small := s.input.rows <= PipelineRowsMax && s.input.bytes+s.rows.bytes() <= pipelineBytesMax
	if err != nil || !small || s.singleUse.Load() || s.x.Warnings.Total() != s.warnings {
		return err
	}
	s.env, s.x, s.input, s.clock = Env{}, expr.Context{}, pipelineInput{}, nil
	s.rows.release()
	p.pool.idle.Put(s)
	return nil
}

// pipelineInput is the leaf of a pipeline. It forwards to the input of the current run, and measures it.
type pipelineInput struct {
	Operator
	scan  Scan // the Operator, if it is one
	rows  int
	bytes int64
}

func (in *pipelineInput) Next(ctx context.Context) (Batch, error) {
	b, err := in.Operator.Next(ctx)
	if in.rows += b.Rows; in.scan == nil && in.rows <= PipelineRowsMax {
		in.bytes += column.Size(b)
	}
	return b, err
}

// pipelineScan is a pipelineInput whose columns are decoded on demand.
type pipelineScan struct{ *pipelineInput }

func (in pipelineScan) NextRows(ctx context.Context) (Batch, error) {
	b, err := in.scan.NextRows(ctx)
	in.rows += b.Rows
	return b, err
}

func (in pipelineScan) Load(col int, sel []int32) error { return in.scan.Load(col, sel) }

func (in pipelineScan) LoadEncoded(col int, sel []int32) error { return in.scan.LoadEncoded(col, sel) }

func (in pipelineScan) Top(col int, top *TopRows) { TellTop(in.scan, col, top) }
