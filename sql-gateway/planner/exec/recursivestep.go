package exec

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
)

// stepBlock runs one recursive query block of a recursive CTE, once per round.
//
// Initially each round opens the block's operators again, so index joins read only the rows that match the working table. From the
// round that physical.ResidentFrom returns, the operators are resident (rule recursive_step_reuse). They stay open, their joins
// keep hash tables of the invariant inputs, and the working table streams through them. The working table then ends a round with
// errRoundEnd instead of io.EOF, so that the operators can continue in the next round.
//
// Precondition for residency: all operators above the working table are pipelined, and the hash tables fit in memory.
//
//	each round: IndexJoin(Working, t)  =>  once: build a hash table of t; each round: probe it with Working
type stepBlock struct {
	o     *opener
	plan  physical.Node
	input *roundRows
	// path contains the operators between the working table and the root. It is nil if they cannot be resident.
	path         map[physical.Node]bool
	residentFrom uint64

	op       executor.Operator // nil between the rounds, unless resident
	resident bool
	produced bool // the resident operators have returned rows, so their hash tables are complete
	finished bool // the resident operators will return no rows for any input
}

// errRoundEnd reports that the working table has no more rows in this round.
var errRoundEnd = errors.New("planner: end of a round of a recursive query")

// stepBlocks prepares the recursive blocks of p, which read input.
func (o *opener) stepBlocks(p *physical.Recursive, input *roundRows) []*stepBlock {
	plans := []physical.Node{p.Step}
	if u, ok := p.Step.(*physical.Union); ok {
		plans = u.Parts
	}
	blocks := make([]*stepBlock, len(plans))
	for i, plan := range plans {
		sub := *o
		s := &stepBlock{o: &sub, plan: plan, input: input, path: physical.StreamingPath(plan, p.Node)}
		// With size thresholds disabled, even a short recursion runs in both modes.
		s.residentFrom = uint64(expr.Threshold(o.env.Expr, int(physical.ResidentFrom(s.path)), 2))
		sub.working = workingRows{p.Node: s}
		maps.Copy(sub.working, o.working)
		sub.step, blocks[i] = s, s
	}
	return blocks
}

// next returns the block's next batch in the given round, or io.EOF at the end of the round.
func (s *stepBlock) next(ctx context.Context, round uint64) (b executor.Batch, err error) {
	if s.finished {
		return b, io.EOF
	}
	if s.op == nil {
		s.resident = s.path != nil && round >= s.residentFrom && s.o.env.Expr.Apply(optimization.RecursiveStepReuse)
		if s.op, err = s.o.open(s.plan); err != nil {
			s.op = nil
			return b, err
		}
	}
	b, err = s.op.Next(ctx)
	switch {
	case err == nil:
		s.produced = s.resident
	case errors.Is(err, errRoundEnd):
		return b, io.EOF
	case errors.Is(err, io.EOF):
		s.finished = s.resident
		if err := s.close(); err != nil {
			return b, err
		}
	case s.resident && !s.produced && isOutOfMemory(err): // the hash tables do not fit: reopen the operators each round
		if err := s.close(); err != nil {
			return b, err
		}
		s.path = nil
		return s.next(ctx, round)
	}
	return b, err
}

func isOutOfMemory(err error) bool {
	var e *value.Error
	return errors.As(err, &e) && e.Code == value.CodeMemoryQuota
}

func (s *stepBlock) close() error {
	op := s.op
	if s.op = nil; op == nil {
		return nil
	}
	return op.Close()
}

// workingTable returns an operator that reads the rows of the previous round.
func (s *stepBlock) workingTable(p *physical.Working) executor.Operator {
	if !s.resident {
		return new(s.input.Reader())
	}
	return &workingStream{fields: p.Types(), input: s.input}
}

// workingStream is the working table of resident operators.
type workingStream struct {
	fields  []*tipb.FieldType
	input   *roundRows
	rows    executor.RowReader
	reading bool // the current round has begun
}

func (w *workingStream) Fields() []*tipb.FieldType { return w.fields }
func (w *workingStream) Close() error              { return w.rows.Close() }

func (w *workingStream) Next(ctx context.Context) (executor.Batch, error) {
	if !w.reading {
		w.rows, w.reading = w.input.Reader(), true
	}
	b, err := w.rows.Next(ctx)
	if errors.Is(err, io.EOF) {
		w.reading, err = false, cmp.Or(w.rows.Close(), errRoundEnd)
	}
	return b, err
}

// isResident reports whether p is one of the resident operators of the block. s may be nil.
func (s *stepBlock) isResident(p physical.Node) bool { return s != nil && s.resident && s.path[p] }

// residentMemoryDivisor limits the hash table of one resident join to this fraction (1/n) of the query's memory quota.
const residentMemoryDivisor = 4

// residentJoin opens a join that builds its hash table from all rows of the invariant side, and probes with the working side.
func (o *opener) residentJoin(p *physical.Join) (executor.Operator, error) {
	sub := o.forTree()
	side := func(n physical.Node) *tipb.Executor {
		if p.Lookup != nil && p.Lookup.Inner == n {
			n = p.Lookup.Whole
		}
		return sub.leaf(nil, func() (executor.Operator, error) { return o.open(n) })
	}
	e, err := sub.joinOf(p, side(p.Left), side(p.Right), false)
	if err != nil {
		return nil, err
	}
	if e.Join.InnerIdx = 0; o.step.path[p.Left] {
		e.Join.InnerIdx = 1
	}
	sub.stats.noteInner(p)
	env := *o.env
	env.Sequential, env.Spill = true, nil // parallel probing and spilling read the probe side ahead
	env.Memory = o.env.Memory.Query(o.env.Memory.Limit() / residentMemoryDivisor)
	return executor.Build(e, func(e *tipb.Executor) (executor.Operator, error) { return sub.leaves[e].open() }, &env)
}
