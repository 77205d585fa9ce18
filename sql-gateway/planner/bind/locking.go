package bind

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// errUnresolvedTableLock is MySQL's code for a locking clause that names a table that is not there.
const errUnresolvedTableLock = 3568

// The locking clause of a query block locks the rows that its own tables contribute. It does not reach into its subqueries and
// derived tables, which may have clauses of their own. With range locks, it applies to the block of a view that inheritsLock, as in
// MySQL. Otherwise it reaches through views whose rows are those of tables. It always reaches through materialized views.
//
// A locking read is bound to the same plan as the plain query, so no part of binding needs to know about locks. The clause is
// recorded beside the plan as a pendingLock. placeLocks inserts the logical.Lock nodes when all names and types are settled.

// pendingLock is a locking clause that is not in the plan yet.
type pendingLock struct {
	// above is the node whose rows are locked. Binding may wrap it, but must not replace it; placeLocks checks that.
	above  logical.Node
	scans  []*logical.Scan
	clause *ast.SelectLockInfo
	// implicit means that the block has no clause of its own; see logical.Lock.
	implicit bool
	// limited means that above is the LIMIT of the block, and firstOnly that only the first row is needed.
	limited, firstOnly bool
	// aggregated means that the block returns a row even if it has found none.
	aggregated bool
	// filter and order, if set, select that first row.
	filter []*scalar.Expr
	order  []logical.OrderItem
}

// lockInfo returns the block's locking clause, or nil if it has none.
func (q *selectBuilder) lockInfo() *ast.SelectLockInfo {
	switch {
	case q.s.LockInfo != nil:
		return q.s.LockInfo
	case q.b.ctx.LocksReads:
		return &ast.SelectLockInfo{LockType: ast.SelectLockForShare}
	}
	return nil
}

// locks reports whether the block's locking clause matters. Outside of a transaction there is nothing to protect in rows that are only
// shown: they are those of one snapshot. SKIP LOCKED and NOWAIT tell of the rows that others hold all the same.
func (q *selectBuilder) locks() bool {
	l := q.lockInfo()
	return l != nil && l.LockType != ast.SelectLockNone && (q.b.ctx.KeepsLocks || logical.Skips(l) || refusesToWait(l))
}

func refusesToWait(l *ast.SelectLockInfo) bool {
	return l.LockType == ast.SelectLockForUpdateNoWait || l.LockType == ast.SelectLockForShareNoWait
}

func locksRangesExclusively(l *ast.SelectLockInfo) bool {
	return !logical.Skips(l) && l.LockType != ast.SelectLockForShare && l.LockType != ast.SelectLockForShareNoWait
}

// lock records the block's locking clause, if it has one. result is its plan, with LIMIT. If each row of the result comes from one
// row of the FROM clause, only those are locked. Otherwise all rows that the groups, DISTINCT or the windows consume are.
func (q *selectBuilder) lock(result logical.Node) error {
	if !q.locks() {
		return nil
	}
	sources, err := q.lockedSources()
	if err != nil {
		return err
	}
	for _, s := range q.scope.sources {
		if q.b.ctx.RangeLocks { // a view that OF omits is a source like a table
			q.b.dropImplicitLocks(s.lockedScans())
		}
	}
	return q.lockSources(sources, pendingLock{above: result, clause: q.lockInfo(), implicit: q.s.LockInfo == nil})
}

// lockSources completes and records the lock l of some of the block's sources.
func (q *selectBuilder) lockSources(sources []*source, l pendingLock) (err error) {
	if l.scans, err = q.b.reachScans(sources, l); err != nil || len(l.scans) == 0 {
		return err
	}
	switch {
	case q.group != nil:
		l.above, l.aggregated = q.group.input, q.s.GroupBy == nil
		err = q.group.lockExtreme(&l)
	case q.s.Distinct || q.hasWindows():
		l.above = q.node
	default:
		l.limited = q.s.Limit != nil
	}
	q.b.dropImplicitLocks(l.scans)
	q.b.locks = append(q.b.locks, &l)
	return err
}

// reachScans returns the scans whose rows are in those of sources, and to which the clause of l applies. Where a view combines
// rows, it records a lock in that view instead.
func (b *builder) reachScans(sources []*source, l pendingLock) (scans []*logical.Scan, err error) {
	for _, s := range sources {
		var own []*logical.Scan
		switch block := s.block; {
		case s.viewOf != nil && s.viewOf.IsMaterialized():
			if own = s.lockedScans(); own == nil {
				b.lockViewInput(s.view, l.clause)
			}
		case s.view == nil || !b.ctx.RangeLocks:
			own = s.lockedScans()
		case block == nil:
		case block.group != nil || block.hasWindows():
			err = block.lockSources(block.scope.sources, l)
		default:
			own, err = b.reachScans(block.scope.sources, l)
		}
		if err != nil {
			return nil, err
		}
		scans = append(scans, own...)
	}
	return scans, nil
}

// inheritsLock reports whether a locking clause on a view applies to its query block q. MySQL decides that before it knows of
// aggregate and window functions.
func (q *selectBuilder) inheritsLock() bool {
	having, _ := dialect.Conditions(q.s)
	return q.s.GroupBy == nil && having == nil && !q.s.Distinct && q.s.Limit == nil
}

func (q *selectBuilder) hasWindows() bool { return q.window != nil && len(q.window.nodes) > 0 }

// dropImplicitLocks removes scans from the implicit shared locks of views, because the enclosing block locks the rows it needs.
func (b *builder) dropImplicitLocks(scans []*logical.Scan) {
	b.locks = slices.DeleteFunc(b.locks, func(l *pendingLock) bool {
		if l.implicit && l.clause.LockType == ast.SelectLockForShare {
			l.scans = slices.DeleteFunc(l.scans, func(s *logical.Scan) bool { return slices.Contains(scans, s) })
		}
		return len(l.scans) == 0
	})
}

// lockViewInput locks the table rows from which a grouped or isolated materialized view n is computed.
func (b *builder) lockViewInput(n logical.Node, clause *ast.SelectLockInfo) {
	if scans, _ := updatableScans(n); scans != nil {
		b.dropImplicitLocks(scans)
		b.locks = append(b.locks, &pendingLock{above: n, scans: scans, clause: clause, implicit: true})
		return
	}
	if s, ok := n.(*logical.Shared); ok {
		b.lockViewInput(s.Q.Node, clause)
	}
	if i := slices.IndexFunc(b.isolated, func(v IsolatedView) bool { return v.Part == n }); i >= 0 {
		b.lockViewInput(b.isolated[i].Query.Node, clause)
	}
	for _, in := range n.Inputs() {
		b.lockViewInput(in, clause)
	}
}

// lockExtreme limits the lock of MIN(c) or MAX(c) to the row that has that value. As in MySQL, c must be indexed.
func (g *grouping) lockExtreme(l *pendingLock) error {
	if len(g.agg.Keys) > 0 || len(g.agg.Aggs) != 1 || g.agg.Child != g.input {
		return nil
	}
	f := g.agg.Aggs[0]
	if f.Tp != tipb.ExprType_Min && f.Tp != tipb.ExprType_Max || !f.Args[0].IsCol() {
		return nil
	}
	arg := f.Args[0]
	if scalar.IsEnumSet(arg.Type) || scalar.EvalOf(arg.Type) == scalar.EvalJSON { // their sort order is not that of MIN and MAX
		return nil
	}
	order := []logical.OrderItem{{Expr: arg, Desc: f.Tp == tipb.ExprType_Max}}
	if !isIndexed(g.input, order) {
		return nil
	}
	l.firstOnly, l.order = true, order
	if scalar.NotNull(arg.Type) {
		return nil
	}
	null, err := g.b.IsNull(arg)
	if err != nil {
		return err
	}
	value, err := g.b.Not(null)
	l.filter = []*scalar.Expr{value}
	return err
}

// lockFirstOnly makes the subquery n of EXISTS lock only its first row.
func (b *builder) lockFirstOnly(n logical.Node) {
	p, projects := n.(*logical.Project)
	for _, l := range b.locks {
		if l.above == n {
			l.firstOnly, projects = true, false
		}
	}
	if projects {
		b.lockFirstOnly(p.Child)
	}
}

// lockedSources returns the tables and views of the FROM clause that the locking clause applies to.
func (q *selectBuilder) lockedSources() ([]*source, error) {
	named := q.lockInfo().Tables
	if len(named) == 0 {
		return q.scope.sources, nil
	}
	for _, t := range named {
		if !slices.ContainsFunc(q.scope.sources, func(s *source) bool { return s.alias == t.Name.L && s.isLockable() }) {
			return nil, &sqlerr.Error{Code: errUnresolvedTableLock, Message: "Unresolved table name `" + t.Name.O + "` in locking clause."}
		}
	}
	return slices.DeleteFunc(slices.Clone(q.scope.sources), func(s *source) bool {
		return !slices.ContainsFunc(named, func(t *ast.TableName) bool { return s.alias == t.Name.L })
	}), nil
}

func (s *source) isLockable() bool { return s.scan != nil && !s.table.Virtual || s.viewOf != nil }

// lockedScans are the scans whose rows a table or view of the FROM clause shows.
func (s *source) lockedScans() []*logical.Scan {
	switch {
	case s.scan != nil && !s.table.Virtual:
		return []*logical.Scan{s.scan}
	case s.view != nil && (s.viewOf.IsMaterialized() || s.viewOf.View.AlgorithmName() != "TEMPTABLE"):
		scans, _ := sourceScans(s.view, true)
		return scans
	}
	return nil
}
