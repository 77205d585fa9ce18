package bind

import (
	"math"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// errUnresolvedTableLock is MySQL's code for a locking clause that names a table that is not there.
const errUnresolvedTableLock = 3568

// The locking clause of a query block locks the rows that its own tables contribute, also through views whose rows are those of tables. It
// does not reach into its subqueries and derived tables, which may have clauses of their own.

// lockInfo is the block's locking clause, nil if it has none.
func (q *selectBuilder) lockInfo() *ast.SelectLockInfo {
	l := q.s.LockInfo
	if l == nil && q.b.ctx.LocksReads {
		return &ast.SelectLockInfo{LockType: ast.SelectLockForShare}
	}
	return l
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

// lock locks the rows that a node of the block's own rows is made of.
func (q *selectBuilder) lock(node logical.Node) (*logical.Lock, error) {
	tables, err := q.lockedTables()
	if err != nil {
		return nil, err
	}
	q.b.locks = true
	l := &logical.Lock{Child: node, Tables: tables, Clause: q.lockInfo(), Count: math.MaxUint64}
	exposeColumns(node, l.Needed())
	return l, nil
}

// lockGrouped locks the rows that go into groups or become one by DISTINCT, if the block has a locking clause.
func (q *selectBuilder) lockGrouped() (*logical.Lock, error) {
	if !q.locks() {
		return nil, nil
	}
	l, err := q.lock(q.node)
	if err != nil {
		return nil, err
	}
	q.node = l
	return l, nil
}

// lockExtreme leaves the locks of MIN(c) or MAX(c) FOR UPDATE to the row that has it.
func (g *grouping) lockExtreme() error {
	if g.lock == nil || len(g.agg.Keys) > 0 || len(g.agg.Aggs) != 1 || g.agg.Child != logical.Node(g.lock) {
		return nil
	}
	f := g.agg.Aggs[0]
	if f.Name != ast.AggFuncMin && f.Name != ast.AggFuncMax || !f.Args[0].IsCol() {
		return nil
	}
	rows := g.lock.Child
	if !scalar.NotNull(f.Args[0].Type) {
		null, err := g.b.IsNull(f.Args[0])
		if err != nil {
			return err
		}
		value, err := g.b.Not(null)
		if err != nil {
			return err
		}
		rows = logical.NewSelect(rows, []*scalar.Expr{value})
	}
	g.lock.Child = &logical.Sort{Child: rows, By: []logical.OrderItem{{Expr: f.Args[0], Desc: f.Name == ast.AggFuncMax}}}
	firstLocked(g.lock)
	return nil
}

// firstLocked has a query lock no more rows than it takes to know its first one, where that is all that is asked for.
func firstLocked(n logical.Node) {
	switch n := n.(type) {
	case *logical.Project:
		firstLocked(n.Child)
	case *logical.Lock:
		if n.Count = min(n.Count, 1); !logical.Skips(n.Clause) {
			n.Child = &logical.Limit{Child: n.Child, Count: 1}
		}
	}
}

// lockLimited locks the rows of the result, no more than LIMIT leaves.
func (q *selectBuilder) lockLimited(node logical.Node) (logical.Node, error) {
	if !logical.Skips(q.lockInfo()) || q.s.Limit == nil {
		node, err := q.b.limit(node, q.s.Limit)
		if err != nil {
			return nil, err
		}
		return q.lock(node)
	}
	l, err := q.lock(node)
	if err != nil {
		return nil, err
	}
	l.Offset, l.Count, err = q.b.limits(q.s.Limit)
	return l, err
}

// lockedTables are the tables of the FROM clause that the locking clause means.
func (q *selectBuilder) lockedTables() (out []logical.LockedTable, err error) {
	for _, t := range q.lockInfo().Tables {
		if !slices.ContainsFunc(q.scope.sources, func(s *source) bool { return s.alias == t.Name.L && s.isLockable() }) {
			return nil, &sqlerr.Error{Code: errUnresolvedTableLock, Message: "Unresolved table name `" + t.Name.O + "` in locking clause."}
		}
	}
	for _, s := range q.scope.sources {
		if len(q.lockInfo().Tables) > 0 && !slices.ContainsFunc(q.lockInfo().Tables, func(t *ast.TableName) bool { return s.alias == t.Name.L }) {
			continue
		}
		for _, scan := range s.lockedScans() {
			out = append(out, logical.LockedTable{Table: scan.Table, Handle: handle(scan)})
		}
	}
	return out, nil
}

func (s *source) isLockable() bool { return s.scan != nil && !s.table.Virtual || s.viewOf != nil }

// lockedScans are the scans whose rows a table or view of the FROM clause shows.
func (s *source) lockedScans() []*logical.Scan {
	switch {
	case s.scan != nil && !s.table.Virtual:
		return []*logical.Scan{s.scan}
	case s.view != nil && s.viewOf.View.AlgorithmName() != "TEMPTABLE":
		scans, _ := updatableScans(s.view)
		return scans
	}
	return nil
}

// handle are the columns of a scan that identify its rows.
func handle(s *logical.Scan) []*scalar.Column {
	offsets := s.Table.HandleColumns()
	if len(offsets) == 0 {
		offsets = []int{-1} // the hidden row id
	}
	if s.Table.Partitioning != nil {
		offsets = append(slices.Clone(offsets), schema.PhysicalID)
	}
	out := make([]*scalar.Column, len(offsets))
	for i, off := range offsets {
		out[i] = s.ColumnAt(off)
	}
	return out
}
