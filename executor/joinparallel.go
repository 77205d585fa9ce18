package executor

import (
	"context"
	"errors"
	"io"
	"sync/atomic"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
)

// This file makes the output of a hash join a parallel pipeline (optimization.ParallelJoin).
//
//	morsels of the probe side -> one hashJoin per worker, over the shared table -> ...
//	ranges of build rows      -> those that are put out by their state          -> ...
//
// The morsels of the probe side are those that it hands over, or else its batches. The table is read-only meanwhile, and the
// workers share one builtState. The second pipeline begins when the first has ended.

// canUseWorkers reports whether copies of the join may run on workers.
func (j *hashJoin) canUseWorkers() bool {
	d := j.desc
	return j.env.hasWorkers(optimization.ParallelJoin) &&
		!anySerialExpr(d.LeftJoinKeys, d.RightJoinKeys, d.LeftConditions, d.RightConditions, d.OtherConditions, d.OtherEqConditionsFromIn)
}

// AcceptMorsels is called by the function of that name.
func (j *hashJoin) AcceptMorsels() { j.parallel.accepted = true }

// probeInParallel appends the join to a pipeline of its probe side, and starts that.
func (j *hashJoin) probeInParallel(ctx context.Context, m *Morsels) error {
	stage := len(m.stages)
	m.Then(func(w *Worker, in Operator) (Operator, error) {
		return j.newMember(w.team.ctx, w.Env, in, stage == len(m.stages)-1)
	})
	if s, ok := j.probe.input.(*probeSlices); ok {
		s.parallel = true
	}
	j.probed = 0
	return j.parallel.start(ctx, m, j.env, optimization.ParallelJoin)
}

// newMember returns a join that probes the table of j with the rows of in. last means that its results go to another goroutine.
func (j *hashJoin) newMember(ctx context.Context, env *Env, in Operator, last bool) (*hashJoin, error) {
	shared := &Broadcast{fields: j.build.in.Fields()}
	shared.table.Store(&j.build.joinTable)
	side := in
	if j.carried != nil { // in has one more column
		side = NewValues(j.probe.in.Fields())
	}
	w, err := j.over(shared.Source(), side, env)
	if err != nil {
		return nil, err
	}
	w.build.shared = shared // its rows have passed the conditions of their side
	w.member, w.builtState, w.carried, w.probe.input, w.probe.matched = true, j.builtState, j.carried, in, j.probe.matched
	if last && IsLasting(in) {
		w.output.lazy, w.output.apart = j.output.lazy, true
	}
	if err = w.prepare(ctx); w.index != nil {
		w.index.tables = j.index.tables
	}
	return w, err
}

// Lasting implements Lasting.
func (j *hashJoin) Lasting() bool { return j.output.apart || j.parallel.team != nil }

// probeSlices divides the first batches of a probe side whose rows have many candidates, so that few rows still make many morsels.
// The table only bounds the candidates, so the slices also grow with the rows so far: a large input ends up in whole batches.
type probeSlices struct {
	Operator
	slicer      batchSlicer
	least, rows int
	parallel    bool // workers have taken over
	whole       bool // the last result is a whole batch
}

// probeSlicesMin is the number of morsels that the rows of a probe side make before its slices grow.
const probeSlicesMin = 64

// sliceProbe inserts probeSlices if a batch may have the candidates of many morsels.
func (j *hashJoin) sliceProbe() {
	least := float64(parallelThreshold(j.env.Expr)) / max(j.build.listLength, 1)
	if (j.kind.pairs || j.cond != nil) && least < float64(batchRows(j.env.Expr))/4 {
		j.probe.input = &probeSlices{Operator: j.probe.input, least: max(int(least), 1)}
	}
}

func (s *probeSlices) Next(ctx context.Context) (Batch, error) {
	size := s.rows // while there has been little work
	if s.parallel {
		size /= probeSlicesMin
	}
	b, err := s.slicer.read(ctx, s.Operator, max(size, s.least))
	s.rows += b.Len()
	s.whole = b.Len() == s.slicer.input.Len()
	return b, err
}

// Lasting is false for a slice, so that its morsel holds only its own rows.
func (s *probeSlices) Lasting() bool { return s.whole && IsLasting(s.Operator) }

// finishRows returns the build rows that depend on their matches, after the probe side has ended.
func (j *hashJoin) finishRows(ctx context.Context) (Batch, error) {
	if !j.buildKept() {
		return Batch{}, io.EOF
	}
	if j.build.size-j.tail > parallelThreshold(j.env.Expr) && j.env.runsPipelines(optimization.ParallelJoin) {
		if err := j.parallel.start(ctx, j.tailMorsels(), j.env, optimization.ParallelJoin); err != nil {
			return Batch{}, err
		}
	}
	if b, err := j.parallel.next(ctx); !errors.Is(err, io.EOF) {
		return b, err
	}
	return j.nextTail(j.build.size)
}

// tailMorsels hands over the remaining build rows.
func (j *hashJoin) tailMorsels() *Morsels {
	first, size := j.tail, parallelThreshold(j.env.Expr)/2
	j.tail = j.build.size
	return numberedMorsels(j.fields, (j.tail-first+size-1)/size, func(w *Worker, i int) (Operator, error) {
		part := &hashJoin{kind: j.kind, left: j.left, right: j.right, fields: j.fields, buildLeft: j.buildLeft, build: j.build,
			env: w.Env, builtState: j.builtState, tail: first + i*size, output: newJoinOutput(j.fields)}
		part.output.need, part.output.apart = j.output.need, true
		return &tailRange{part, min(part.tail+size, j.build.size)}, nil
	})
}

// tailRange is a morsel of build rows.
type tailRange struct {
	join *hashJoin
	end  int
}

func (t *tailRange) Fields() []*tipb.FieldType           { return t.join.fields }
func (t *tailRange) Next(context.Context) (Batch, error) { return t.join.nextTail(t.end) }
func (t *tailRange) Close() error                        { return nil }

// sharedStates has a rowState in two bits for each row. It is safe for concurrent use. Bits are only ever set.
type sharedStates []atomic.Uint64

const statesPerWord = 32

func newSharedStates(rows int) sharedStates { return make(sharedStates, rows/statesPerWord+1) }

func (s sharedStates) of(row int32) rowState {
	return rowState(s[uint32(row)/statesPerWord].Load()>>(uint32(row)%statesPerWord*2)) & (rowMatched | rowUnknown)
}

// mark adds state to rows, in their order. It writes a word once for neighbouring rows, and only if that changes it.
func (s sharedStates) mark(rows []int32, state rowState) {
	for i := 0; i < len(rows); {
		word, bits := uint32(rows[i])/statesPerWord, uint64(0)
		for ; i < len(rows) && uint32(rows[i])/statesPerWord == word; i++ {
			bits |= uint64(state) << (uint32(rows[i]) % statesPerWord * 2)
		}
		if s[word].Load()&bits != bits {
			s[word].Or(bits)
		}
	}
}
