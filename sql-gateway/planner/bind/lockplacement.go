package bind

import (
	"errors"
	"math"
	"slices"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// placeLocks inserts the pending locks into the plan of r and those of its subqueries and isolated views, and reports whether the
// statement is a locking read. The columns of the enclosing nodes stay the same.
func (b *builder) placeLocks(r *rel) (found bool, err error) {
	if len(b.locks) == 0 && !b.callsLock {
		return false, nil
	}
	p := newLockPlacer(b)
	r.node = p.visit(r.node)
	for _, s := range b.scalars {
		s.Node = p.visit(s.Node)
	}
	for _, v := range b.isolated {
		before := p.placed
		v.Query.Node = p.visit(v.Query.Node)
		v.Query.Locks = p.placed > before
	}
	for _, l := range b.locks { // the scans of a trial binding are not in the plan
		if p.above[l.above] != nil && p.scans[l.scans[0]] {
			return false, errors.New("planner: binding has replaced the input of a locking clause")
		}
	}
	if p.placed == 0 && !b.callsLock {
		return false, nil
	}
	for s := range p.scans {
		s.NonLocking = s.Locking().Clause == nil
	}
	return true, nil
}

// maySkipUnlocked follows placeLocks. It reports whether MySQL could return a row without reading any of the unlocked tables.
func (b *builder) maySkipUnlocked() bool {
	for scan, src := range b.scans {
		if scan.NonLocking && !src.inBranch {
			return slices.ContainsFunc(b.locks, func(l *pendingLock) bool { return l.aggregated })
		}
	}
	return len(b.isolated) == 0
}

// lockPlacer is the traversal of placeLocks.
type lockPlacer struct {
	b *builder
	// above has the locks that are still to be placed.
	above  map[logical.Node][]*pendingLock
	placed int
	// scans and shared are those that have been visited.
	scans  map[*logical.Scan]bool
	shared map[*logical.SharedQuery]bool
}

func newLockPlacer(b *builder) *lockPlacer {
	p := &lockPlacer{
		b: b, above: map[logical.Node][]*pendingLock{}, scans: map[*logical.Scan]bool{}, shared: map[*logical.SharedQuery]bool{},
	}
	for _, l := range b.locks {
		p.above[l.above] = append(p.above[l.above], l)
	}
	return p
}

func (p *lockPlacer) visit(n logical.Node) logical.Node {
	switch n := n.(type) {
	case *logical.Scan:
		p.scans[n] = true
	case *logical.Shared:
		if !p.shared[n.Q] {
			p.shared[n.Q] = true
			n.Q.Node = p.visit(n.Q.Node)
		}
	}
	locks := p.above[n]
	if len(locks) == 0 {
		logical.MapInputs(n, p.visit)
		return n
	}
	delete(p.above, n)
	p.placed += len(locks)
	cols := slices.Clone(n.Columns())
	logical.MapInputs(n, p.visit)
	for _, l := range locks {
		n = l.place(p.b, n)
	}
	if slices.Equal(n.Columns(), cols) {
		return n
	}
	return passColumns(n, cols)
}

// place returns the plan that locks the rows of n. It may have more columns.
func (l *pendingLock) place(b *builder, n logical.Node) logical.Node {
	lock := &logical.Lock{Child: n, Clause: l.clause, Count: math.MaxUint64, Implicit: l.implicit}
	for _, s := range l.scans {
		lock.Tables = append(lock.Tables, logical.LockedTable{Table: s.Table, Handle: b.handle(s)})
		if old := s.Role.Clause; old == nil || logical.Skips(old) || locksRangesExclusively(l.clause) { // the strongest applies
			s.Role.Clause = l.clause
		}
		s.LocksExclusively = s.LocksExclusively || b.ctx.RangeLocks && locksRangesExclusively(l.clause)
	}
	exposeColumns(n, lock.Needed())
	if l.order != nil {
		lock.Child = &logical.Sort{Child: logical.NewSelect(n, l.filter), By: l.order}
	}
	skips := logical.Skips(l.clause)
	switch {
	case l.limited && (skips || n.(*logical.Limit).Found == logical.FoundAll):
		return lockBelowLimit(lock, n.(*logical.Limit))
	case skips && l.firstOnly:
		lock.Count = 1
	case l.firstOnly:
		lock.Child = &logical.Limit{Child: lock.Child, Count: 1}
	}
	return lock
}

// lockBelowLimit moves a lock below its LIMIT. That counts only the rows that SKIP LOCKED returns, or all rows for FOUND_ROWS().
func lockBelowLimit(lock *logical.Lock, limit *logical.Limit) logical.Node {
	lock.Child, limit.Child = limit.Child, lock
	if limit.Found == logical.FoundAll || limit.Offset+limit.Count < limit.Count {
		return limit
	}
	if lock.Count = limit.Offset + limit.Count; limit.Offset > 0 {
		return limit
	}
	return lock
}

// handle are the columns of a scan that identify its rows. It may add columns in UTC to the scan.
func (b *builder) handle(s *logical.Scan) []*scalar.Column {
	offsets := s.Table.HandleColumns()
	if len(offsets) == 0 {
		offsets = []int{-1} // the hidden row id
	}
	if s.Table.Partitioning != nil {
		offsets = append(slices.Clone(offsets), schema.PhysicalID)
	}
	out, times := make([]*scalar.Column, len(offsets)), b.ctx.identifyingTimes(s.Table)
	for i, off := range offsets {
		if out[i] = s.ColumnAt(off); slices.Contains(times, off) {
			out[i] = utcColumns{Builder: b.Builder}.expose(s, out[i])
		}
	}
	return out
}
