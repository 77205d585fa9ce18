package access

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Pruning determines the partitions that can contain rows of a scan (rule partition_pruning). Like a Path, it holds predicates
// whose values may be known only at execution time; see Bind.
//
// Precondition: predicates restrict the leading partitioning columns. Hash and key partitioning need equalities on all of them, or
// a short range of a single integer column. A range can be pruned through a partitioning function only if that is monotonic.
//
//	Scan[year = 2001](t: p2000, p2001, p2002)  =>  Scan[year = 2001](t: p2001)
type Pruning struct {
	table    *schema.Table
	selected []bool // the partitions that PARTITION (...) names; nil means all
	parts    []Part // the restrictions of the leading partitioning columns
	function *scalar.Expr
	columns  []*scalar.Column // the columns that function reads
	ctx      *expr.Context
	// disjunctions has the branches of each OR that excludes partitions. A partition is read if one branch of every OR admits it.
	disjunctions [][]*Pruning
}

// pruning collects the predicates that restrict the partitions of s. It returns nil for a table that is not partitioned.
func (f *Finder) pruning(s *logical.Scan, conds []*scalar.Expr) *Pruning {
	t := s.Table
	if t.Partitioning == nil {
		return nil
	}
	p := &Pruning{table: t, selected: s.Partitions, ctx: f.ctx}
	if !f.ctx.Enabled(optimization.PartitionPruning) {
		conds = nil
	}
	own := scalar.SetOf(s.Cols)
	for _, off := range t.PartitionColumns() {
		col := s.ColumnAt(off)
		if col == nil || !keyrange.Ordered(t.Columns[off].Type) ||
			t.Columns[off].Type.Tp == column.TypeTimestamp && t.Partitioning.Function == "" && !f.inUTC {
			break
		}
		part, ok := restrict(col, off, conds, own)
		if !ok {
			break
		}
		p.parts = append(p.parts, part)
		if !part.IsPoint() {
			break
		}
	}
	if s.PartitionFunction != nil {
		p.function, p.columns = s.PartitionFunction.Typed, s.PartitionFunction.Cols
	}
	for _, c := range conds {
		if c.Kind == scalar.KindFunc && c.Sig == tipb.ScalarFuncSig_LogicalOr {
			if list := f.alternatives(s, c); list != nil {
				p.disjunctions = append(p.disjunctions, list)
			}
		}
	}
	if len(p.parts)+len(p.disjunctions) > 0 {
		optimization.PartitionPruning.Applied()
	}
	return p
}

// alternatives returns the pruning of each branch of an OR, or nil if a branch does not restrict the partitions.
func (f *Finder) alternatives(s *logical.Scan, or *scalar.Expr) (list []*Pruning) {
	for _, branch := range scalar.SplitOr(nil, or) {
		p := f.pruning(s, scalar.SplitAnd(nil, branch))
		if len(p.parts) == 0 && len(p.disjunctions) == 0 {
			return nil
		}
		list = append(list, p)
	}
	return list
}

// Bind returns a copy of p in which bind has replaced the values and bounds. p may be nil.
func (p *Pruning) Bind(bind func(*scalar.Expr) *scalar.Expr) *Pruning {
	if p == nil {
		return nil
	}
	out := *p
	out.parts, out.disjunctions = bindParts(p.parts, bind), make([][]*Pruning, len(p.disjunctions))
	for i, list := range p.disjunctions {
		for _, alternative := range list {
			out.disjunctions[i] = append(out.disjunctions[i], alternative.Bind(bind))
		}
	}
	return &out
}

// Bind returns a copy of p in which bind has replaced the values and bounds, for example parameters with their values.
func (p *Path) Bind(bind func(*scalar.Expr) *scalar.Expr) *Path {
	out := *p
	out.Parts, out.combined, out.Pruning = bindParts(p.Parts, bind), p.combined.bind(bind), p.Pruning.Bind(bind)
	out.union, out.Skip = p.union.bind(bind), p.Skip.bind(bind)
	return &out
}

func bindParts(parts []Part, bind func(*scalar.Expr) *scalar.Expr) []Part {
	out := make([]Part, len(parts))
	for i, part := range parts {
		part.Points, part.Bounds, part.Except = slices.Clone(part.Points), slices.Clone(part.Bounds), slices.Clone(part.Except)
		for _, list := range [][]*scalar.Expr{part.Points, part.Bounds, part.Except} {
			for k, e := range list {
				if e != nil {
					list[k] = bind(e)
				}
			}
		}
		out[i] = part
	}
	return out
}

// One reports whether at most one partition is read, for any values of the parameters. It is true for a nil p.
func (p *Pruning) One() bool {
	if p == nil || len(p.table.Partitioning.Partitions) == 1 {
		return true
	}
	if p.selected != nil && count(p.selected) == 1 {
		return true
	}
	if p.function != nil && (!p.isMonotonic() || p.isUnixTime()) {
		return false // the function may fail, or a local time may be ambiguous: then more partitions are read
	}
	return len(p.parts) == len(p.table.Partitioning.Columns) &&
		!slices.ContainsFunc(p.parts, func(part Part) bool { return !part.IsPoint() || len(part.Points) != 1 })
}

// OrdersPartitions reports whether the path, which Follows by within each partition, also does so across the partitions that it
// reads. Of several partitions that holds if by begins with the only column of RANGE partitioning, and their physical IDs ascend.
// They do unless a partition has been truncated or reorganized after a later one was made.
//
// EXCHANGE PARTITION ... WITHOUT VALIDATION can leave rows outside the bounds of their partition. Every exchange increments
// AutoIncEra, also in release 0.4.0, so only tables in their first era qualify.
func (p *Path) OrdersPartitions(s *logical.Scan, by []logical.OrderItem) bool {
	if p.Pruning.One() {
		return true
	}
	def, offsets := p.Table.Partitioning, p.Table.PartitionColumns()
	if p.Table.AutoIncEra != 0 || !def.IsRange() || def.Function != "" || len(offsets) != 1 || !s.Reads(by[0].Expr.Col, offsets[0]) {
		return false
	}
	if p.Index.StoresDesc(offsets[0]) {
		return false // the keys of a partition are in the reverse order of the partitions
	}
	return slices.IsSortedFunc(def.Partitions, func(a, b *schema.Partition) int { return cmp.Compare(a.ID, b.ID) })
}

func count(marked []bool) (n int) {
	for _, m := range marked {
		if m {
			n++
		}
	}
	return n
}

// marked returns, for each partition, whether it must be read.
func (p *Pruning) marked() []bool {
	out := make([]bool, len(p.table.Partitioning.Partitions))
	if len(p.parts) == 0 || !p.mark(out) {
		for i := range out {
			out[i] = true
		}
	}
	for i := range p.selected {
		out[i] = out[i] && p.selected[i]
	}
	for _, list := range p.disjunctions {
		some := make([]bool, len(out))
		for _, alternative := range list {
			for i, m := range alternative.marked() {
				some[i] = some[i] || m
			}
		}
		for i := range out {
			out[i] = out[i] && some[i]
		}
	}
	return out
}

// Share returns the fraction of the partitions that is read. The result is never zero.
func (p *Pruning) Share() float64 {
	if p == nil {
		return 1
	}
	marked := p.marked()
	return math.Max(float64(count(marked)), 0.5) / float64(len(marked))
}

// Text returns the partitions that are read, as EXPLAIN shows them: their names, "all", or "dual" for none.
func (p *Pruning) Text() string {
	marked := p.marked()
	switch count(marked) {
	case len(marked):
		return "all"
	case 0:
		return "dual"
	}
	return strings.Join(p.names(marked), ",")
}

// Names returns the names of the partitions that are read.
func (p *Pruning) Names() []string { return p.names(p.marked()) }

func (p *Pruning) names(marked []bool) (names []string) {
	for i, x := range p.table.Partitioning.Partitions {
		if marked[i] {
			names = append(names, x.Name)
		}
	}
	return names
}

// mark sets out[i] for each partition that p.parts admit. It returns false if they cannot be used for pruning.
func (p *Pruning) mark(out []bool) bool {
	if p.function != nil {
		return p.markByFunction(out)
	}
	form := func(part Part) keyrange.Form { return keyrange.Form{Type: p.table.Columns[part.offset].Type} }
	if !p.table.Partitioning.IsRange() && !p.table.Partitioning.IsList() && p.parts[0].IsPoint() {
		return p.markPoints(out, form)
	}
	ranges, _ := rangesOf(nil, stepsOf(p.parts, nil), form)
	for _, r := range ranges {
		p.table.LocateRange(r.Start, r.End, out)
	}
	return true
}

// markPoints is mark for hash and key partitioning, which can only locate single values.
func (p *Pruning) markPoints(out []bool, form func(Part) keyrange.Form) bool {
	if len(p.parts) < len(p.table.Partitioning.Columns) {
		return false
	}
	keys := [][]byte{nil}
	for _, part := range p.parts {
		if !part.IsPoint() || len(keys)*len(part.Points) > keyrange.PointsMax {
			return false
		}
		var next [][]byte
		for _, pre := range keys {
			for _, pt := range part.Points {
				key, fit := form(part).AppendPoint(pre, pt)
				switch fit {
				case keyrange.Fits:
					next = append(next, key)
				case keyrange.Unknown:
					return false
				}
			}
		}
		keys = next
	}
	for _, key := range keys {
		out[p.table.Locate(key)] = true
	}
	return true
}
