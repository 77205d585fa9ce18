package executor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// hashJoin joins its children on equal keys. The build side (tipb.Join.inner_idx) is read whole and put into a hash table;
// then each batch of the other, the probe side, meets it. Rows with a NULL key match nothing. Without keys every row of
// one side meets every row of the other.
//
//	inner                       pairs
//	left, right, full outer     pairs, and the rows of that side, or of both, that are in no pair, the other side NULL
//	semi, anti                  rows of the left side that are in some pair, or none
//	left outer semi             every row of the left side with a column that tells whether it is in some pair
//	anti left outer semi        the same, negated
//
// Either side may be the build side. Candidates are pairs with equal keys; other conditions, which see the columns of both
// sides, decide which candidates are pairs. Conditions over one side drop its rows before the join where an unmatched row
// is of no use, and else make the row one that matches nothing.
//
// "x IN (subquery)" is NULL, not false, where nothing is equal but something is unknown. Two ways lead there: a null-aware
// join, whose one key is NULL on one side; and equality conditions from an IN that evaluate to NULL for a candidate.
//
// Where a key has many rows, or there is none, the conditions tell which of them are candidates, see rangeJoin and nullAwareIndex.
//
// A build side that does not fit in memory sends both sides to files, see joinSplit.
type hashJoin struct {
	kind      joinKind
	left      Operator
	right     Operator
	fields    []*tipb.FieldType
	buildLeft bool
	nullAware bool

	build *buildSide
	probe *probeSide
	cond  *pairConditions
	index *nullAwareIndex // may be nil

	desc *tipb.Join
	env  *Env
	// parallel has the results of workers. They may take over once probed, which counts rows and candidates, is large.
	parallel   parallelOutput
	mayUseTeam bool
	probed     int
	member     bool // this is a worker's copy of another join, whose builtState it shares

	split *joinSplit // what is in files; nil: none can be
	built bool
	// What is known of the rows that are put out depending on it: of the left ones for the kinds that put out left rows, else of those of
	// a side that is put out whole.
	builtState  sharedStates   // of the whole build side; nil: it does not matter
	probedState []rowState     // of the probe side's batch
	carried     *carriedStates // of the whole probe side, if the build side is one of several blocks
	tail        int            // the next build row to look at, once the probe side is done
	done        bool
	output      joinOutput
	account
}

// joinKind is what a join puts out.
type joinKind struct {
	pairs     bool // pairs, else left rows
	keepLeft  bool // left rows without a pair too (outer)
	keepRight bool
	anti      bool // left rows without a pair instead of those with one
	mark      bool // all left rows, with a column that tells
}

// rowState is what is known about a row.
type rowState uint8

const (
	rowMatched rowState = 1 << iota
	rowUnknown          // some comparison was NULL
)

// FullOuterJoin is a type of join that tipb does not have.
const FullOuterJoin tipb.JoinType = 64

var joinKinds = map[tipb.JoinType]joinKind{
	tipb.JoinType_TypeInnerJoin:             {pairs: true},
	tipb.JoinType_TypeLeftOuterJoin:         {pairs: true, keepLeft: true},
	tipb.JoinType_TypeRightOuterJoin:        {pairs: true, keepRight: true},
	FullOuterJoin:                           {pairs: true, keepLeft: true, keepRight: true},
	tipb.JoinType_TypeSemiJoin:              {},
	tipb.JoinType_TypeAntiSemiJoin:          {anti: true},
	tipb.JoinType_TypeLeftOuterSemiJoin:     {mark: true},
	tipb.JoinType_TypeAntiLeftOuterSemiJoin: {mark: true, anti: true},
}

func newJoin(e *tipb.Executor, inputs []Operator, env *Env) (Operator, error) {
	return newHashJoin(e.Join, inputs, env)
}

func newHashJoin(d *tipb.Join, inputs []Operator, env *Env) (*hashJoin, error) {
	kind, ok := joinKinds[d.JoinType]
	if !ok {
		return nil, &UnsupportedError{What: "join " + d.JoinType.String()}
	}
	j := &hashJoin{kind: kind, desc: d, env: env, left: inputs[0], right: inputs[1], buildLeft: d.InnerIdx == 0,
		nullAware: d.GetIsNullAwareSemiJoin() && (kind.anti || kind.mark)}
	if len(d.LeftJoinKeys) != len(d.RightJoinKeys) {
		return nil, fmt.Errorf("executor: join of %d keys with %d", len(d.LeftJoinKeys), len(d.RightJoinKeys))
	}
	if j.nullAware && (j.buildLeft || len(d.LeftJoinKeys) != 1) {
		return nil, &UnsupportedError{What: "null-aware join with the left side as build side or not one key"}
	}
	j.fields = j.outputFields()
	j.output = newJoinOutput(j.fields)
	if err := j.compile(d, env); err != nil {
		return nil, err
	}
	return j, j.reset(env)
}

// over returns a join like j of other inputs, which have a part of the rows of its sides.
func (j *hashJoin) over(build, probe Operator, env *Env) (*hashJoin, error) {
	inputs := []Operator{probe, build}
	if j.buildLeft {
		slices.Reverse(inputs)
	}
	part, err := newHashJoin(j.desc, inputs, env)
	if err == nil {
		part.output.need, part.build.elsewhere, part.build.operandTables = j.output.need, j.build.elsewhere, j.build.operandTables
	}
	return part, err
}

// reset prepares a new or closed join for its inputs.
func (j *hashJoin) reset(env *Env) error {
	d, build, probe := j.desc, j.build, j.probe
	*j = hashJoin{kind: j.kind, desc: d, env: env, left: j.left, right: j.right, fields: j.fields, buildLeft: j.buildLeft,
		nullAware: j.nullAware, build: build, probe: probe, cond: j.cond, output: j.output, account: newAccount(env)}
	*probe = probeSide{joinSide: probe.joinSide, input: probe.in, dense: probe.dense, groups: probe.groups[:0], pairs: probe.pairs}
	probe.pairs.reset()
	probe.readLate(j)
	if err := build.reset(&j.account, env); err != nil {
		return err
	}
	build.operandTables = j.operandTablesMax()
	build.shortcuts = sync.OnceValue(func() *rangeJoin { return newRangeJoin(j) })
	if j.build.shared = broadcastOf(j.build.in); j.build.shared != nil && j.build.filter == nil {
		return nil
	}
	j.build.shared = nil
	if j.dir != nil && len(j.left.Fields()) > 0 && len(j.right.Fields()) > 0 {
		j.split = &joinSplit{join: j}
		j.build.split = j.split
	}
	return nil
}

func (j *hashJoin) outputFields() []*tipb.FieldType {
	fields := nullable(j.left.Fields(), j.kind.keepRight)
	if j.kind.pairs {
		fields = append(fields, nullable(j.right.Fields(), j.kind.keepLeft)...)
	}
	if j.kind.mark {
		fields = append(fields, &tipb.FieldType{Tp: column.TypeLongLong, Flen: 1, Flag: column.FlagBinary, Collate: -63})
	}
	return fields
}

// nullable copies types, without their NOT NULL flags where the side can be filled with NULLs.
func nullable(types []*tipb.FieldType, filled bool) []*tipb.FieldType {
	out := slices.Clone(types)
	if filled {
		for i, ft := range out {
			c := *ft
			c.Flag &^= column.FlagNotNull
			out[i] = &c
		}
	}
	return out
}

func (j *hashJoin) compile(d *tipb.Join, env *Env) error {
	left := &joinSide{in: j.left, keep: j.kind.keepLeft || j.kind.anti || j.kind.mark}
	right := &joinSide{in: j.right, keep: j.kind.keepRight}
	if err := left.compile(d.LeftJoinKeys, d.LeftConditions, env); err != nil {
		return err
	}
	if err := right.compile(d.RightJoinKeys, d.RightConditions, env); err != nil {
		return err
	}
	keyTypes, err := unifyKeys(left, right)
	if err != nil {
		return err
	}
	if j.cond, err = newPairConditions(d, j, env); err != nil {
		return err
	}
	b, p := right, left
	if j.buildLeft {
		b, p = p, b
	}
	j.probe = &probeSide{joinSide: p, dense: newCompactor(keyTypes)}
	j.build = &buildSide{joinSide: b, keyTypes: keyTypes, rows: newBuildRows(b)}
	return nil
}

func (j *hashJoin) Fields() []*tipb.FieldType { return j.fields }

func (j *hashJoin) Close() error {
	err := j.parallel.close()
	j.account.close()
	j.index.close()
	return errors.Join(err, closeAll([]Operator{j.left, j.right}), j.split.close())
}

func (j *hashJoin) Next(ctx context.Context) (Batch, error) {
	if !j.built {
		if err := j.prepare(ctx); err != nil {
			return Batch{}, err
		}
	}
	if j.split.active() {
		return j.split.nextBatch(ctx)
	}
	for !j.done {
		if err := checkpoint(ctx); err != nil { // candidates without a pair can go on for long
			return Batch{}, err
		}
		if !j.probe.active {
			if b, err := j.parallel.next(ctx); !errors.Is(err, io.EOF) {
				return b, err
			}
			if err := j.nextProbe(ctx); err != nil {
				return Batch{}, err
			}
			continue
		}
		out, err := j.step()
		if err != nil {
			return Batch{}, err
		}
		if out.Len() > 0 {
			return out, nil
		}
	}
	return j.finishRows(ctx)
}

// prepare reads the build side.
func (j *hashJoin) prepare(ctx context.Context) error {
	if err := j.build.load(ctx); err != nil {
		return err
	}
	j.built = true
	if j.split.active() {
		return j.split.splitProbe(ctx)
	}
	if j.buildKept() && !j.member {
		if j.builtState = newSharedStates(j.build.size); !j.kind.pairs && j.build.starts != nil {
			j.probe.matched = &matchedRuns{j.builtState, make([]atomic.Int32, len(j.build.order))}
		}
	}
	// Nothing can come of an empty build side where only matches are put out.
	j.done = len(j.build.order) == 0 && !j.kind.mark && !j.kind.anti && !j.probeKept() && j.carried == nil
	j.startIndex()
	j.pushRuntimeFilters()
	if !j.canUseWorkers() {
		return nil
	}
	AcceptMorsels(j.probe.in)
	if j.mayUseTeam = !j.env.Sequential && j.probe.scan == nil; j.mayUseTeam {
		j.sliceProbe()
	}
	return nil
}

// buildKept reports whether rows of the build side are put out depending on what they met, after all of the probe side.
func (j *hashJoin) buildKept() bool {
	if j.buildLeft {
		return j.kind.keepLeft || !j.kind.pairs
	}
	return j.kind.keepRight
}

// probeDropped reports whether rows of the probe side that have no candidates are of no use.
func (j *hashJoin) probeDropped() bool {
	return !j.probeKept() && !j.nullAware && (j.buildLeft || !j.kind.anti && !j.kind.mark)
}

func (j *hashJoin) probeKept() bool {
	if j.buildLeft {
		return j.kind.keepRight
	}
	return j.kind.keepLeft
}

// probeNoted reports whether rows of the probe side are put out depending on what they met.
func (j *hashJoin) probeNoted() bool { return j.probeKept() || !j.kind.pairs && !j.buildKept() }

// nextProbe takes the next batch of the probe side and looks its keys up.
func (j *hashJoin) nextProbe(ctx context.Context) error {
	if j.mayUseTeam && j.probed >= parallelThreshold(j.env.Expr) {
		return j.probeInParallel(ctx, j.probe.source.morsels(j.probe.input))
	}
	b, err := j.probe.next(ctx, j.build)
	if m := AsMorsels(err); m != nil {
		return j.probeInParallel(ctx, m)
	}
	if err == io.EOF {
		j.done = true
		return nil
	}
	if err != nil {
		return err
	}
	if j.probed += b.Len(); j.carried != nil {
		last := len(b.Cols) - 1
		b.Cols, j.probe.numbers = b.Cols[:last], b.Cols[last].(*array.Int64).Int64Values()
	}
	if err := j.probe.start(b, j.build); err != nil || !j.probe.active {
		return err
	}
	if j.probeNoted() {
		j.probedState = slices.Grow(j.probedState[:0], b.Rows)[:b.Rows]
		clear(j.probedState)
		j.carried.load(j)
	}
	if j.probe.walk = walkAll; j.cond != nil && !j.kind.pairs && !j.buildKept() && j.env.Expr.Enabled(optimization.RangeJoin) {
		j.probe.walk, j.probe.long, j.probe.state = walkSample, false, j.probedState
	}
	if j.probe.matched != nil && (j.probe.short == nil || !j.probe.short.disjunctive) { // the candidates are a part of order
		j.probe.walk = walkUnmatched
	}
	return j.index.probe(ctx)
}

// step makes some output, or none, of the batch at hand: first of its pairs, then of what is known of its rows.
func (j *hashJoin) step() (Batch, error) {
	if j.needsPairs() {
		more := j.probe.fill(j.build, min(4*batchRows(j.env.Expr), column.BatchSize))
		if j.probed += len(j.probe.pairs.probe); len(j.probe.pairs.probe) > 0 {
			return j.usePairs()
		}
		if more || j.probe.startRest() {
			return Batch{}, nil
		}
	} else {
		j.noteGroups()
	}
	if j.nullAware && j.cond != nil && j.probe.startUnknown(j.build, j.probedState) {
		return Batch{}, nil
	}
	j.probe.active = false
	if !j.probeNoted() || j.carried.store(j) {
		return Batch{}, nil
	}
	return j.probeRows(), nil
}

// needsPairs is false where it is enough to know whether a row has candidates.
func (j *hashJoin) needsPairs() bool { return j.kind.pairs || j.buildKept() || j.cond != nil }

// usePairs evaluates the conditions on the candidates at hand and uses those that hold.
func (j *hashJoin) usePairs() (Batch, error) {
	p := &j.probe.pairs
	if j.cond != nil && !j.probe.candidatesMatch(j.build) {
		if err := j.cond.apply(j, p); err != nil {
			return Batch{}, err
		}
	}
	seen := rowMatched
	if j.probe.unknown {
		seen = rowUnknown
	}
	j.note(p, seen)
	if !j.kind.pairs {
		return Batch{}, nil
	}
	cols := make([]arrow.Array, 0, len(j.fields))
	cols = j.pairColumns(cols, true)
	cols = j.pairColumns(cols, false)
	return Batch{Cols: cols, Rows: len(p.probe)}, nil
}

// note adds to the states of the rows of some pairs.
func (j *hashJoin) note(p *pairs, seen rowState) {
	if j.builtState != nil {
		j.builtState.mark(p.build, seen)
	}
	if j.probeNoted() {
		for _, r := range p.probe {
			j.probedState[r] |= seen
		}
	}
}

// noteGroups marks the probe rows that have candidates, all of which are pairs.
func (j *hashJoin) noteGroups() {
	p := j.probe
	for i, g := range p.groups {
		r := p.batch.Row(i)
		switch {
		case g >= 0:
			j.probedState[r] |= rowMatched
		case j.nullAware && g != groupRefused && j.build.unknownWith(p.keyIsNull(i)):
			j.probedState[r] |= rowUnknown
		}
	}
}

// wanted reports whether a row is put out at the end.
func (j *hashJoin) wanted(s rowState) bool {
	switch {
	case j.kind.mark:
		return true
	case j.kind.pairs || j.kind.anti:
		return s == 0
	}
	return s&rowMatched != 0
}
