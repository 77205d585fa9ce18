package physical

import (
	"fmt"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// GroupLimit passes the first Count rows of each group of a scan whose keys begin with the columns Keys. The stores seek past the
// other rows. It runs in each region, so a group that spans several can have more rows.
type GroupLimit struct {
	Base
	Child *Scan
	Keys  []*scalar.Column
	Count uint64
}

// Inputs implements Node.
func (p *GroupLimit) Inputs() []Node { return []Node{p.Child} }

// Explain shows the keys and the count.
func (p *GroupLimit) Explain(v Bindings) Explain {
	return p.line(fmt.Sprintf("partition by %s, offset:0, count:%d", v.order(p.By()), p.Count))
}

// By returns the keys as the items of an order.
func (p *GroupLimit) By() []logical.OrderItem {
	by := make([]logical.OrderItem, len(p.Keys))
	for i, c := range p.Keys {
		by[i].Expr = scalar.Ref(c)
	}
	return by
}

// skipScan returns a path that uses predicates on later columns of a key (rule skip_scan). A first request seeks the distinct
// values of the columns before them, and the scan reads one range for each.
//
// Precondition: statistics show so few of these values that the seeks cost less than best.
//
//	Scan[b = 5](t)  =>  Select[b = 5](IndexScan[a IN the distinct values of a, b = 5](t))
//
// It returns best if the rule does not apply.
func (pl *Planner) skipScan(s *logical.Scan, best *access.Path) *access.Path {
	if !pl.Enabled(optimization.SkipScan) || !pl.Enabled(optimization.IndexAccess) {
		return best
	}
	if path := pl.SkipPath(s, float64(pl.limits[s]), best); path != nil {
		return path
	}
	return best
}

// noteLimit records that only count rows are needed of the scans whose rows become those of n.
func (pl *Planner) noteLimit(n logical.Node, count uint64) {
	switch n := n.(type) {
	case *logical.Scan:
		pl.limits[n] = count
	case *logical.Project, *logical.Union:
		for _, in := range n.Inputs() {
			pl.noteLimit(in, count)
		}
	}
}

// prefixReader plans the first request of a skip scan. It returns each key prefix at least once, and at most one more than the scan
// accepts from each region.
func (pl *Planner) prefixReader(of *logical.Scan, path *access.Path) *Reader {
	optimization.SkipScan.Applied()
	s, skip := &logical.Scan{Table: path.Table, Role: of.Locking(), NonLocking: of.NonLocking}, path.Skip
	if handle := pl.handleColumns(s); path.Index != nil {
		s = pl.indexScan(s, path.Index, handle)
	} else {
		s.Cols, s.Offsets = handle, pl.handleOffsets(s)
	}
	loose := *path
	loose.Skip, loose.Loose, loose.First = nil, true, skip.Prefixes
	r := pl.newReader(s, &loose, nil, skip.Prefixes)
	r.Cols = s.Cols[:skip.Columns]
	r.Child = &GroupLimit{Base: pl.newBase("Limit", s.Cols, skip.Prefixes), Child: r.Scan, Keys: r.Cols, Count: 1}
	r.Child = &Limit{Base: pl.newBase("Limit", s.Cols, skip.Prefixes), Child: r.Child, Count: uint64(skip.MaxRows) + 1}
	return r
}

// skipText says which predicates a skip scan uses.
func skipText(skip *access.Skip, v Bindings) string {
	var conds []*scalar.Expr
	for _, part := range skip.Parts {
		conds = append(conds, part.From...)
	}
	return "skip scan:[" + v.list(conds) + "]"
}
