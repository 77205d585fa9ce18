package executor

import (
	"context"
	"maps"
	"slices"
	"sort"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// nullAwareIndex finds the candidates of (a, b) [NOT] IN (subquery) by hash (optimization.NullAwareIndex). These equalities cannot
// be join keys, because a row that is equal but for its NULLs makes the result unknown.
//
// The build rows are partitioned by which of their operands are NULL. A probe row searches each partition by the operands that are
// NULL on neither side. The join evaluates its conditions on these candidates, until the result of the left row is decided.
//
// Precondition: the join is an anti or mark join, keys have many build rows or there is no key, and no condition is volatile.
type nullAwareIndex struct {
	join       *hashJoin
	equalities []*sideComparison
	partitions []nullPartition // that without NULLs comes first
	account    account
}

// operandSet has one bit for each indexed equality.
type operandSet uint8

const maxIndexedOperands = 8

// nullPartition holds the build rows that have the same NULL operands. The upper half of a row's key is the number of its join key.
type nullPartition struct {
	nulls operandSet
	rows  []keyedRow // by join key
	// hashed holds sorted copies of rows, which are made on demand. The lower half of their keys is a hash of the operands that are
	// not in the set.
	hashed map[operandSet][]keyedRow
}

// keyedRowBytes is the size of a keyedRow.
const keyedRowBytes = 16

// newNullAwareIndex returns nil if the precondition does not hold, memory is short, or an operand fails to evaluate.
func newNullAwareIndex(j *hashJoin) *nullAwareIndex {
	d, build := j.desc, j.build
	if j.cond == nil || len(j.cond.fromIn) == 0 || j.nullAware || j.member || !j.env.Expr.Enabled(optimization.NullAwareIndex) ||
		!build.hasLongLists(expr.Threshold(j.env.Expr, rangeJoinCandidatesMin, 2)) || build.shortcut != nil ||
		slices.ContainsFunc(slices.Concat(d.OtherConditions, d.OtherEqConditionsFromIn), expr.IsVolatile) {
		return nil
	}
	list := j.sides().comparisons(d.OtherEqConditionsFromIn, true)
	list = list[:min(len(list), maxIndexedOperands)]
	x := &nullAwareIndex{join: j, equalities: list, account: newAccount(j.env)}
	fails := func(c *sideComparison) bool { return !c.build.eval(Batch{Cols: build.cols, Rows: build.size}) }
	if len(list) == 0 || slices.ContainsFunc(list, fails) || !x.reserve(build.size*(keyedRowBytes+8*len(list))) {
		return nil
	}
	byNulls := map[operandSet][]keyedRow{}
	for g := range int32(len(build.starts) - 1) {
		for _, row := range build.matches(g) {
			nulls := x.nullsOf(buildOperand, row)
			byNulls[nulls] = append(byNulls[nulls], keyedRow{uint64(g) << 32, row})
		}
	}
	for _, nulls := range slices.Sorted(maps.Keys(byNulls)) {
		x.partitions = append(x.partitions, nullPartition{nulls, byNulls[nulls], map[operandSet][]keyedRow{}})
	}
	optimization.NullAwareIndex.Applied()
	return x
}

// reserve charges more bytes to the query, and reports whether they are available.
func (x *nullAwareIndex) reserve(bytes int) bool {
	return x.account.set(x.account.held+int64(bytes)) == nil
}

func (x *nullAwareIndex) close() {
	if x != nil {
		x.account.close()
	}
}

// operandOf selects one side of an equality.
type operandOf func(*sideComparison) *normalizedKeys

func buildOperand(c *sideComparison) *normalizedKeys { return &c.build }
func probeOperand(c *sideComparison) *normalizedKeys { return &c.probe }

func (x *nullAwareIndex) nullsOf(side operandOf, row int32) (nulls operandSet) {
	for i, c := range x.equalities {
		if !column.IsValid(side(c).valid, int(row)) {
			nulls |= 1 << i
		}
	}
	return nulls
}

// hashOf returns a hash of 32 bits of the operands of a row that are not ignored.
func (x *nullAwareIndex) hashOf(side operandOf, row int32, ignored operandSet) (hash uint64) {
	for i, c := range x.equalities {
		if ignored&(1<<i) == 0 {
			hash ^= side(c).keys[row]
			hash = (hash ^ hash>>32) * 0x9e3779b97f4a7c15
		}
	}
	return hash >> 32
}

// sortedRows returns the rows of p sorted by the operands that are not ignored, or nil if memory is short.
func (x *nullAwareIndex) sortedRows(p *nullPartition, ignored operandSet, sorter *radixSorter) []keyedRow {
	list := p.hashed[ignored]
	if list == nil && x.reserve(len(p.rows)*keyedRowBytes) {
		list = slices.Clone(p.rows)
		for i := range list {
			list[i].key |= x.hashOf(buildOperand, list[i].row, ignored)
		}
		sorter.sort(list)
		p.hashed[ignored] = list
	}
	return list
}

// rowsWithKey returns the part of a sorted list that has the given key.
func rowsWithKey(list []keyedRow, key uint64) []keyedRow {
	list = list[sort.Search(len(list), func(i int) bool { return list[i].key >= key }):]
	return list[:sort.Search(len(list), func(i int) bool { return list[i].key > key })]
}

// noRow ends the rows of a key, after some were removed.
const noRow = -1

// removeDecided removes the rows whose state has one of the given bits from list, the rows of one key. It returns the others.
func removeDecided(list []keyedRow, states []rowState, decided rowState) []keyedRow {
	kept := 0
	for _, r := range list {
		if r.row == noRow {
			break
		}
		if states[r.row]&decided == 0 {
			list[kept] = r
			kept++
		}
	}
	if kept < len(list) {
		list[kept].row = noRow
	}
	return list[:kept]
}

// probe joins the current probe batch, and leaves no candidates for the join to walk. It leaves all of them if x is nil, an
// operand fails to evaluate, or memory is short.
func (x *nullAwareIndex) probe(ctx context.Context) error {
	if x == nil || slices.ContainsFunc(x.equalities, func(c *sideComparison) bool { return !c.probe.eval(x.join.probe.batch) }) {
		return nil
	}
	side, sorter := x.join.probe, &radixSorter{stop: &interrupt{ctx: ctx}}
	side.pairs.reset()
	for k := range x.partitions {
		p := &x.partitions[k]
		for i, g := range side.groups {
			if g < 0 {
				continue
			}
			row := int32(side.batch.Row(i))
			ignored := p.nulls | x.nullsOf(probeOperand, row)
			list := x.sortedRows(p, ignored, sorter)
			if list == nil {
				return ctx.Err()
			}
			list = rowsWithKey(list, uint64(g)<<32|x.hashOf(probeOperand, row, ignored))
			if err := x.pair(ctx, row, list, ignored != 0); err != nil {
				return err
			}
		}
		if err := x.flush(ctx); err != nil {
			return err
		}
	}
	side.at = len(side.groups)
	return nil
}

// pair pairs a probe row with those of its candidates that can change a result. With hasNull, a pair is at best unknown.
func (x *nullAwareIndex) pair(ctx context.Context, row int32, list []keyedRow, hasNull bool) error {
	j, pairs, decided := x.join, &x.join.probe.pairs, rowMatched
	if hasNull || !j.kind.mark {
		decided |= rowUnknown
	}
	if j.buildLeft {
		list = removeDecided(list, j.builtState, decided)
	}
	for n, candidate := range list {
		if !j.buildLeft && j.probedState[row]&decided != 0 {
			break
		}
		pairs.probe, pairs.build = append(pairs.probe, row), append(pairs.build, candidate.row)
		if len(pairs.probe) == column.BatchSize || n == fewCandidates { // the first few usually decide
			if err := x.flush(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// flush evaluates the conditions on the collected pairs.
func (x *nullAwareIndex) flush(ctx context.Context) error {
	if pairs := &x.join.probe.pairs; len(pairs.probe) > 0 {
		x.join.probed += len(pairs.probe)
		if _, err := x.join.usePairs(); err != nil {
			return err
		}
		pairs.reset()
	}
	return ctx.Err()
}
