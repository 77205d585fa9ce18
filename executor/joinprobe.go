package executor

import (
	"context"
	"math"
	"slices"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
)

// probeSide walks the other side batch by batch. Where that is a scan, and rows that find nothing are dropped, only the
// columns that decide are decoded of all rows.
type probeSide struct {
	*joinSide
	scan   Scan  // nil: all columns come at once
	early  []int // the columns that keys and conditions read
	few    probePrefilter
	source batchSource
	input  Operator // in, or its slices
	cols   []arrow.Array
	// What is done with the columns, of which that of the probe side numbered 0 is the one numbered first.
	output  *joinOutput
	cond    *pairConditions
	first   int
	found   []int32
	dense   *compactor
	batch   Batch
	numbers []int64 // of the rows of batch, for hashJoin.carried
	active  bool    // batch is being worked on
	values  []arrow.Array
	groups  []int32 // of each selected row: key number, -1 or groupRefused
	at      int     // the selected row whose candidates come next
	within  int     // how many of them are done
	pairs   pairs
	short   *rangeJoin // that are ready for the batch; nil: there are none
	walk    walk
	long    bool         // the sample has left out candidates
	state   []rowState   // of the rows, for the walk after the sample
	matched *matchedRuns // for walkUnmatched
	// unknown: the candidates are those that compare as unknown, of a null-aware join.
	unknown bool
	lists   [][]int32 // candidates of each selected row in that case
	sel     []int32

	generation column.Generation // of batch
}

// walk is which candidates the rows meet. Where one pair is enough for a row, it first meets one of many, and the others only if that was none.
type walk uint8

const (
	walkAll walk = iota
	walkSample
	walkRest
	// walkUnmatched is for a semi or anti join that returns build rows. It skips those that have matched.
	walkUnmatched
)

// fewCandidates are met at once.
const fewCandidates = 4

// pairs are candidates or pairs: physical rows of the probe side's batch and rows of the build side.
type pairs struct{ probe, build []int32 }

func (p *pairs) reset() { p.probe, p.build = p.probe[:0], p.build[:0] }

// readLate has the columns of a scan wait for the keys to be looked up, if that may save something.
func (p *probeSide) readLate(j *hashJoin) {
	scan, ok := j.env.lazyScan(p.in)
	if !ok || !j.probeDropped() || len(p.keys) == 0 {
		return
	}
	keys, conds := j.desc.LeftJoinKeys, j.desc.LeftConditions
	p.output, p.cond = &j.output, j.cond
	if j.buildLeft {
		keys, conds, p.first = j.desc.RightJoinKeys, j.desc.RightConditions, len(j.left.Fields())
	}
	need := neededColumns{some: true}.with(keys, conds)
	p.scan = scan
	p.few.init(p.joinSide, !j.needsPairs())
	for i := range p.in.Fields() {
		if need.needs(i) {
			p.early = append(p.early, i)
		}
	}
}

// next reads a batch; of a scan that waits, the columns that start needs.
func (p *probeSide) next(ctx context.Context, build *buildSide) (Batch, error) {
	if p.scan == nil {
		return p.source.next(ctx, p.input)
	}
	b, err := p.few.next(ctx, p.scan, build)
	if err != nil {
		return Batch{}, err
	}
	if p.few.skipLookup {
		return b, nil
	}
	for _, i := range p.early {
		if err := loadPlain(p.scan, b, i); err != nil {
			return Batch{}, err
		}
	}
	return b, nil
}

// start takes a batch. It is over at once, not active, if none of a scan's rows finds anything.
func (p *probeSide) start(b Batch, build *buildSide) error {
	passed := b.Sel
	if p.filter != nil {
		var err error
		if passed, err = p.filter.Apply(b); err != nil {
			return err
		}
		if !p.keep {
			b.Sel = passed
		}
	}
	p.batch, p.active, p.unknown, p.at, p.within = b, true, false, 0, 0
	p.generation = column.NewGeneration()
	if err := p.lookUp(build); err != nil {
		return err
	}
	if p.filter != nil && p.keep {
		p.refuse(passed)
	}
	if p.scan != nil {
		looked := len(p.groups)
		p.keepFound()
		p.few.recordMatches(looked, len(p.groups))
		if p.active = len(p.groups) > 0; !p.active {
			return nil
		}
		if err := p.loadNeeded(); err != nil {
			return err
		}
	}
	if p.short = nil; build.shortcut != nil && build.shortcuts().start(p.batch) {
		p.short = build.shortcuts()
	}
	return nil
}

// loadNeeded decodes the columns that the join's output or its conditions need, at the rows that found something. Blanks stand for the others.
func (p *probeSide) loadNeeded() error {
	p.cols = p.cols[:0]
	for i := range p.batch.Cols {
		at := p.first + i
		if needed := p.output.need.needs(at) || p.cond != nil && p.cond.needed.needs(at); !needed && at < len(p.output.cols) {
			p.cols = append(p.cols, p.output.blank(at, p.batch.Rows))
			continue
		}
		if err := loadPlain(p.scan, p.batch, i); err != nil {
			return err
		}
		p.cols = append(p.cols, p.batch.Cols[i])
	}
	p.batch.Cols = p.cols
	return nil
}

// keepFound drops the rows without candidates.
func (p *probeSide) keepFound() {
	if p.found, p.groups = p.withCandidates(p.found, p.groups, 0, len(p.groups)); len(p.found) < p.batch.Len() {
		p.batch.Sel = p.found
	}
}

// withCandidates returns those of the selected rows [from, to) that have candidates, and their key numbers. It reuses the memory
// of rows and of numbers, which may be p.groups.
func (p *probeSide) withCandidates(rows, numbers []int32, from, to int) (_, _ []int32) {
	groups, n := p.groups[from:to], 0
	rows, numbers = slices.Grow(rows[:0], len(groups))[:len(groups)], slices.Grow(numbers[:0], len(groups))[:len(groups)]
	for i, g := range groups { // branch-free, because matches are unpredictable
		rows[n], numbers[n] = int32(from+i), g
		n += int(^uint32(g) >> 31)
	}
	if sel := p.batch.Sel; sel != nil {
		for i, at := range rows[:n] {
			rows[i] = sel[at]
		}
	}
	return rows[:n], numbers[:n]
}

func (p *probeSide) lookUp(build *buildSide) error {
	b := p.batch
	if p.few.skipLookup || build.grouper == nil {
		p.groups = append(p.groups[:0], make([]int32, b.Len())...)
		if len(build.order) == 0 { // never with skipLookup
			p.refuse([]int32{})
		}
		return nil
	}
	if err := p.evalKeys(b); err != nil {
		return err
	}
	p.groups = build.grouper.Find(p.values, b.Len(), p.groups)
	return nil
}

// evalKeys fills values with the keys of the selected rows, dense and in their common types.
func (p *probeSide) evalKeys(b Batch) (err error) {
	p.values = append(p.values[:0], make([]arrow.Array, len(p.keys))...)
	if err := evalAll(p.keys, b, p.values); err != nil {
		return err
	}
	if p.values, err = p.converted(p.values); err != nil {
		return err
	}
	p.dense.compact(p.values, b.Sel)
	return nil
}

// refuse makes the rows that are not in passed match nothing.
func (p *probeSide) refuse(passed []int32) {
	if passed == nil {
		return
	}
	for i := range p.groups {
		if len(passed) > 0 && int(passed[0]) == p.batch.Row(i) {
			passed = passed[1:]
		} else {
			p.groups[i] = groupRefused
		}
	}
}

// groupRefused stands in the place of a key number for rows that the conditions refused: unlike keys that are not in the
// table (-1), they do not compare as unknown either.
const groupRefused = -2

// keyIsNull reports whether the single key of the i-th selected row is NULL.
func (p *probeSide) keyIsNull(i int) bool { return len(p.values) > 0 && p.values[0].IsNull(i) }

// candidates are the build rows that the i-th selected row is to meet.
func (p *probeSide) candidates(i int, build *buildSide) []int32 {
	switch {
	case p.unknown:
		return p.lists[i]
	case p.groups[i] < 0 || p.walk == walkRest && p.state[p.batch.Row(i)]&rowMatched != 0:
		return nil
	}
	list := build.matches(p.groups[i])
	if p.short != nil {
		list = p.short.candidates(&build.joinTable, p.groups[i], p.batch.Row(i))
	}
	switch {
	case p.walk == walkSample && len(list) > fewCandidates:
		p.long = true
		return list[len(list)/2:][:1] // the least likely to be at the edge of a range
	case p.walk == walkRest && len(list) <= fewCandidates:
		return nil
	}
	return list
}

// rangeLength returns the mean number of candidates that the rangeJoin finds for some selected rows, or infinity if there is none.
func (p *probeSide) rangeLength(rows []int32, build *buildSide) float64 {
	if p.short == nil {
		return math.Inf(1)
	}
	n := 0
	for _, i := range rows {
		n += len(p.short.candidates(&build.joinTable, p.groups[i], p.batch.Row(int(i))))
	}
	return float64(n) / float64(len(rows))
}

// startRest begins the walk after a sample, and reports whether there is one.
func (p *probeSide) startRest() bool {
	if p.walk != walkSample || !p.long {
		return false
	}
	p.walk, p.at, p.within = walkRest, 0, 0
	return true
}

// fill makes the next candidates, at most max of them, and reports whether there are more.
func (p *probeSide) fill(build *buildSide, max int) (more bool) {
	p.pairs.reset()
	if build.starts == nil && !p.unknown {
		p.fillUnique(build, max)
		return p.at < len(p.groups)
	}
	for ; p.at < len(p.groups); p.at++ {
		list := p.candidates(p.at, build)
		room := max - len(p.pairs.probe)
		if p.walk == walkUnmatched {
			first := cap(build.order) - cap(list)
			for end := first + len(list); p.within < len(list) && room > 0; room-- {
				at := p.matched.skip(build.order, first+p.within, end)
				if p.within = at - first + 1; at < end {
					p.pairs.probe, p.pairs.build = append(p.pairs.probe, int32(p.batch.Row(p.at))), append(p.pairs.build, build.order[at])
				}
			}
		}
		list = list[min(p.within, len(list)):]
		take := min(len(list), room)
		p.pairs.probe = appendRepeated(p.pairs.probe, int32(p.batch.Row(p.at)), take)
		p.pairs.build = append(p.pairs.build, list[:take]...)
		if take < len(list) {
			p.within += take
			return true
		}
		p.within = 0
	}
	return false
}

// matchedRuns is a skip list over the matched rows of joinTable.order. It is safe for concurrent use.
//
// Invariant: the lengths[i] rows from position i on have matched.
type matchedRuns struct {
	states  sharedStates
	lengths []atomic.Int32
}

// skip returns the first position from from on whose row has not matched, or one that is at least end. It compresses its path.
func (m *matchedRuns) skip(order []int32, from, end int) (at int) {
	for at = from; at < end && m.states.of(order[at])&rowMatched != 0; {
		at += max(int(m.lengths[at].Load()), 1)
	}
	for from+1 < at {
		from += max(int(m.lengths[from].Swap(int32(at-from))), 1)
	}
	return at
}

// appendRepeated appends row n times. It writes eight at a time, into spare capacity.
func appendRepeated(rows []int32, row int32, n int) []int32 {
	eight, end := [8]int32{row, row, row, row, row, row, row, row}, len(rows)+n
	out := slices.Grow(rows, n+len(eight))[:end+len(eight)]
	for at := len(rows); at < end; at += len(eight) {
		*(*[8]int32)(out[at:]) = eight
	}
	return out[:end]
}

// candidatesMatch reports whether the current candidates are known to satisfy the join's conditions.
func (p *probeSide) candidatesMatch(build *buildSide) bool {
	return p.short != nil && !p.unknown && p.short.isExact(build.shortcut)
}

// fillUnique is fill where no key comes twice: a row has one candidate or none.
func (p *probeSide) fillUnique(build *buildSide, max int) {
	from := p.at
	p.at = min(from+max, len(p.groups))
	p.pairs.probe, p.pairs.build = p.withCandidates(p.pairs.probe, p.pairs.build, from, p.at)
	if matched := p.pairs.build; !build.inOrder {
		for i, g := range matched {
			matched[i] = build.order[g]
		}
	}
}

// allPaired reports whether the pairs at hand are all rows of the batch, each with one partner.
func (p *probeSide) allPaired() bool {
	return p.batch.Rows <= column.BatchSize && slices.Equal(p.pairs.probe, column.Ascending(p.batch.Rows))
}

// startUnknown begins the second walk of a null-aware join with conditions: rows without a pair meet the build rows that
// compare as unknown with them. It reports false if that walk is done, or there is nothing to walk.
func (p *probeSide) startUnknown(build *buildSide, state []rowState) bool {
	if p.unknown {
		return false
	}
	p.unknown, p.at, p.within = true, 0, 0
	p.lists = append(p.lists[:0], make([][]int32, len(p.groups))...)
	found := false
	all := slices.Concat(build.order, build.nulls)
	for i := range p.groups {
		switch {
		case p.groups[i] == groupRefused || state[p.batch.Row(i)]&rowMatched != 0:
		case p.keyIsNull(i):
			p.lists[i] = all
		default:
			p.lists[i] = build.nulls
		}
		found = found || len(p.lists[i]) > 0
	}
	return found
}

// keep drops the candidates that are not in sel, which ascends. nil selects all.
func (p *pairs) keep(sel []int32) {
	if sel == nil {
		return
	}
	for n, i := range sel {
		p.probe[n], p.build[n] = p.probe[i], p.build[i]
	}
	p.probe, p.build = p.probe[:len(sel)], p.build[:len(sel)]
}
