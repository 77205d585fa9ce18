package executor

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// nullAwareIndex finds the candidates of (a, b) [NOT] IN (subquery) by hash (optimization.NullAwareIndex). These equalities cannot
// be join keys, because a row that is equal but for its NULLs makes the result unknown.
//
// The probe rows that have the same NULL operands share a table. It hashes each build row by the operands that are NULL on neither
// side. The join evaluates its conditions on these candidates, until the result of the left row is decided.
//
// A join that can spill reserves memory for all tables that it may need. If it also has a rangeJoin, the rows of a batch use
// whichever gives them fewer candidates.
//
// Precondition: the join is an anti or mark join, keys have many build rows or there is no key, and no condition is volatile.
type nullAwareIndex struct {
	join       *hashJoin
	equalities []*sideComparison
	tables     *operandTables
}

// operandTables are shared by the workers of a join. The first one that needs a table makes it.
type operandTables struct {
	byNulls []operandTable // by the NULL operands of probe rows
	mu      sync.Mutex     // guards account
	account account
}

// operandSet has one bit for each indexed equality.
type operandSet uint8

const maxIndexedOperands = 8

// operandTable is a chained hash table of all build rows. Workers may unlink entries concurrently.
//
// Invariant: a link skips only decided rows. A race may therefore restore an entry, but never loses one.
type operandTable struct {
	once    sync.Once
	err     error          // of fill
	entries []operandEntry // entries[i] is the row joinTable.order[i]
	heads   []int32        // the first entry of each chain, or noEntry
	ignored []operandSet   // the sets of operands that the hashes of the entries omit, ascending
	// chain estimates how many of all build rows hash like an average one. It is only set if the join has a rangeJoin.
	chain float64
}

type operandEntry struct {
	hash uint32
	next int32
}

const (
	noEntry = -1
	// operandRowBytes is the size of an entry and half of a head.
	operandRowBytes = 10
)

var errOperandFails = errors.New("executor: an operand of IN cannot be evaluated")

// newNullAwareIndex returns an index without tables, or nil if the conditions allow none.
func newNullAwareIndex(j *hashJoin) *nullAwareIndex {
	d := j.desc
	if j.operandTablesMax() == 0 || slices.ContainsFunc(slices.Concat(d.OtherConditions, d.OtherEqConditionsFromIn), expr.IsVolatile) {
		return nil
	}
	sides := j.sides()
	sides.constants = true
	list := sides.comparisons(d.OtherEqConditionsFromIn, true)
	if len(list) == 0 {
		return nil
	}
	return &nullAwareIndex{join: j, equalities: list[:min(len(list), maxIndexedOperands)]}
}

// operandTablesMax returns the number of tables that any probe side could need.
func (j *hashJoin) operandTablesMax() int {
	if j.cond == nil || len(j.cond.fromIn) == 0 || j.nullAware || !j.env.Expr.Enabled(optimization.NullAwareIndex) {
		return 0
	}
	return 1 << min(len(operands(j.desc.OtherEqConditionsFromIn, tipb.ScalarFuncSig_LogicalAnd)), maxIndexedOperands)
}

// startIndex sets j.index if the precondition holds.
func (j *hashJoin) startIndex() {
	if !j.build.hasLongLists(expr.Threshold(j.env.Expr, rangeJoinCandidatesMin, 2)) {
		return
	}
	if j.index = newNullAwareIndex(j); j.index != nil {
		optimization.NullAwareIndex.Applied()
		j.index.tables = &operandTables{byNulls: make([]operandTable, 1<<len(j.index.equalities)), account: newAccount(j.env)}
	}
}

func (x *nullAwareIndex) close() {
	if x != nil {
		x.tables.account.close()
	}
}

// noteNulls adds the sets of NULL operands of a probe batch to seen. It does nothing if x is nil.
func (x *nullAwareIndex) noteNulls(b Batch, seen map[operandSet]bool) {
	if x == nil || !x.eval(probeOperand, b) {
		return
	}
	for i := range b.Len() {
		if nulls := x.nullsOf(probeOperand, b.Row(i)); nulls != 0 {
			seen[nulls] = true
		}
	}
}

// operandOf selects one side of an equality.
type operandOf func(*sideComparison) *normalizedKeys

func buildOperand(c *sideComparison) *normalizedKeys { return &c.build }
func probeOperand(c *sideComparison) *normalizedKeys { return &c.probe }

// eval computes the operands of one side for a batch, and reports whether it succeeded.
func (x *nullAwareIndex) eval(side operandOf, b Batch) bool {
	return !slices.ContainsFunc(x.equalities, func(c *sideComparison) bool { return !side(c).eval(b) })
}

func (x *nullAwareIndex) nullsOf(side operandOf, row int) (nulls operandSet) {
	for i, c := range x.equalities {
		if !column.IsValid(side(c).valid, row) {
			nulls |= 1 << i
		}
	}
	return nulls
}

// hashOf hashes the key number of a row and its operands that are not ignored. The lowest bit is set if any are ignored.
func (x *nullAwareIndex) hashOf(side operandOf, row int, group int32, ignored operandSet) uint32 {
	const multiplier = 0x9e3779b97f4a7c15
	hash := (uint64(group)<<maxIndexedOperands | uint64(ignored)) * multiplier
	for i, c := range x.equalities {
		if ignored&(1<<i) == 0 {
			hash ^= side(c).keys[row]
			hash = (hash ^ hash>>32) * multiplier
		}
	}
	return uint32(hash>>32)&^1 | uint32(min(ignored, 1))
}

func (t *operandTable) head(hash uint32) *int32 {
	return &t.heads[uint64(hash)*uint64(len(t.heads))>>32]
}

// fill makes t, for probe rows whose operands nulls are NULL.
func (x *nullAwareIndex) fill(ctx context.Context, t *operandTable, nulls operandSet) error {
	build, order, group := x.join.build, x.join.build.order, 0
	x.tables.mu.Lock()
	err := x.tables.account.set(x.tables.account.held + int64(len(order))*operandRowBytes)
	if x.tables.mu.Unlock(); err != nil {
		return err
	}
	t.entries, t.heads = make([]operandEntry, 0, len(order)), slices.Repeat([]int32{noEntry}, len(order)/2+1)
	for rows := range slices.Chunk(order, column.BatchSize) {
		if err := ctx.Err(); err != nil {
			return err
		}
		if !x.eval(buildOperand, x.buildRows(rows)) {
			return errOperandFails
		}
		for i := range rows {
			at, ignored := int32(len(t.entries)), nulls|x.nullsOf(buildOperand, i)
			for at >= build.starts[group+1] {
				group++
			}
			if k, found := slices.BinarySearch(t.ignored, ignored); !found {
				t.ignored = slices.Insert(t.ignored, k, ignored)
			}
			hash := x.hashOf(buildOperand, i, int32(group), ignored)
			head := t.head(hash)
			t.entries, *head = append(t.entries, operandEntry{hash, *head}), at
		}
	}
	if build.shortcut != nil {
		t.measureChains()
	}
	return nil
}

// measureChains sets chain.
func (t *operandTable) measureChains() {
	var squares float64
	for _, at := range t.heads {
		n := 0.0
		for ; at != noEntry; at = t.entries[at].next {
			n++
		}
		squares += n * (n - 1)
	}
	t.chain = squares / float64(len(t.entries))
}

// buildRows returns some build rows, with only the columns that the conditions read.
func (x *nullAwareIndex) buildRows(rows []int32) Batch {
	j := x.join
	b := Batch{Cols: make([]arrow.Array, len(j.build.cols)), Rows: len(rows)}
	for i, c := range j.build.cols {
		if j.cond.needed.needs(x.equalities[0].build.first + i) {
			b.Cols[i] = column.Gather(c, rows)
		}
	}
	return b
}

// probe joins the rows of the current probe batch, and leaves them no candidates for the join to walk. It skips those with shorter
// ranges, and all of them if x is nil or an operand fails to evaluate.
func (x *nullAwareIndex) probe(ctx context.Context) error {
	if x == nil || !x.eval(probeOperand, x.join.probe.batch) {
		return nil
	}
	side := x.join.probe
	side.pairs.reset()
	var byNulls [1 << maxIndexedOperands][]int32 // positions in side.groups
	for i, g := range side.groups {
		if g >= 0 {
			nulls := x.nullsOf(probeOperand, side.batch.Row(i))
			byNulls[nulls] = append(byNulls[nulls], int32(i))
		}
	}
	for nulls, rows := range byNulls[:1<<len(x.equalities)] {
		if len(rows) == 0 {
			continue
		}
		if err := x.probeAlike(ctx, rows, operandSet(nulls)); err != nil && !errors.Is(err, errOperandFails) {
			return err
		}
	}
	return nil
}

// probeAlike joins the probe rows whose operands nulls are NULL, unless their ranges are shorter.
func (x *nullAwareIndex) probeAlike(ctx context.Context, rows []int32, nulls operandSet) error {
	ranges := x.join.probe.rangeLength(rows, x.join.build)
	if ranges <= float64(expr.Threshold(x.join.env.Expr, rangeJoinCandidatesMin, 2)) {
		return nil
	}
	t := &x.tables.byNulls[nulls]
	if t.once.Do(func() { t.err = x.fill(ctx, t, nulls) }); t.err != nil || t.chain >= ranges {
		return t.err
	}
	err := x.search(ctx, t, rows)
	for _, i := range rows {
		x.join.probe.groups[i] = groupRefused
	}
	return err
}

// search pairs probe rows with their candidates in t. Those without NULLs come first, because they can decide any row.
func (x *nullAwareIndex) search(ctx context.Context, t *operandTable, rows []int32) error {
	side := x.join.probe
	for _, ignored := range t.ignored {
		for _, i := range rows {
			row, group := side.batch.Row(int(i)), side.groups[i]
			if err := x.pair(ctx, t, int32(row), group, x.hashOf(probeOperand, row, group, ignored)); err != nil {
				return err
			}
		}
		if err := x.flush(ctx); err != nil {
			return err
		}
	}
	return nil
}

// pair pairs a probe row with those of its candidates that can change a result. If the hash ignores an operand, a pair is at best
// unknown. Decided build rows are removed from t.
func (x *nullAwareIndex) pair(ctx context.Context, t *operandTable, row, group int32, hash uint32) error {
	j, pairs, decided := x.join, &x.join.probe.pairs, rowMatched
	if hash&1 != 0 || !j.kind.mark {
		decided |= rowUnknown
	}
	paired := 0
	for link := t.head(hash); j.buildLeft || j.probedState[row]&decided == 0; {
		at := atomic.LoadInt32(link)
		if at == noEntry {
			break
		}
		entry := &t.entries[at]
		if entry.hash != hash || at < j.build.starts[group] || at >= j.build.starts[group+1] {
			link = &entry.next
			continue
		}
		candidate := j.build.order[at]
		if j.buildLeft && j.builtState.of(candidate)&decided != 0 {
			atomic.StoreInt32(link, atomic.LoadInt32(&entry.next))
			continue
		}
		pairs.probe, pairs.build, link = append(pairs.probe, row), append(pairs.build, candidate), &entry.next
		if paired++; len(pairs.probe) == column.BatchSize || paired == fewCandidates+1 { // the first few usually decide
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
