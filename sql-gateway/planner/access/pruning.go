package access

import (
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

// Pruning says which partitions of a table can have the rows that a scan wants. Like a Path it is made of conditions, whose values may be
// known only when the plan runs.
type Pruning struct {
	table    *schema.Table
	selected []bool // by PARTITION (...); nil: all
	parts    []Part // the restrictions of the partitioning columns, up to the first that has none
	function *scalar.Expr
	columns  []*scalar.Column // that function reads
	ctx      *expr.Context
	// either has the alternatives of each disjunction that leaves out partitions: a row has to meet one.
	either [][]*Pruning
}

// pruning finds the conditions that decide about partitions; nil for a table without any.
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
		if col == nil || !keyrange.Ordered(t.Columns[off].Type) || t.Columns[off].Type.Tp == column.TypeTimestamp && t.Partitioning.Function == "" && !f.inUTC {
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
				p.either = append(p.either, list)
			}
		}
	}
	if len(p.parts)+len(p.either) > 0 {
		optimization.PartitionPruning.Applied()
	}
	return p
}

// alternatives are the prunings of a disjunction's branches; nil if one of them leaves all partitions.
func (f *Finder) alternatives(s *logical.Scan, or *scalar.Expr) (list []*Pruning) {
	for _, branch := range scalar.SplitOr(nil, or) {
		p := f.pruning(s, scalar.SplitAnd(nil, branch))
		if len(p.parts) == 0 && len(p.either) == 0 {
			return nil
		}
		list = append(list, p)
	}
	return list
}

// Bind gives the conditions their values.
func (p *Pruning) Bind(bind func(*scalar.Expr) *scalar.Expr) *Pruning {
	if p == nil {
		return nil
	}
	out := *p
	out.parts, out.either = bindParts(p.parts, bind), make([][]*Pruning, len(p.either))
	for i, list := range p.either {
		for _, alternative := range list {
			out.either[i] = append(out.either[i], alternative.Bind(bind))
		}
	}
	return &out
}

// Bind gives the conditions of a path their values.
func (p *Path) Bind(bind func(*scalar.Expr) *scalar.Expr) *Path {
	out := *p
	out.Parts, out.combined, out.Pruning = bindParts(p.Parts, bind), p.combined.bind(bind), p.Pruning.Bind(bind)
	return &out
}

func bindParts(parts []Part, bind func(*scalar.Expr) *scalar.Expr) []Part {
	out := make([]Part, len(parts))
	for i, part := range parts {
		part.Points, part.Bounds = slices.Clone(part.Points), slices.Clone(part.Bounds)
		for _, list := range [][]*scalar.Expr{part.Points, part.Bounds} {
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

// One reports whether a single partition is left, whatever the values are.
func (p *Pruning) One() bool {
	if p == nil || len(p.table.Partitioning.Partitions) == 1 {
		return true
	}
	if p.selected != nil && count(p.selected) == 1 {
		return true
	}
	if p.function != nil && (!p.grows() || p.isUnixTime()) {
		return false // it may fail for a value, or two times may have one text: then other partitions are read as well
	}
	return len(p.parts) == len(p.table.Partitioning.Columns) &&
		!slices.ContainsFunc(p.parts, func(part Part) bool { return !part.IsPoint() || len(part.Points) != 1 })
}

func count(marked []bool) (n int) {
	for _, m := range marked {
		if m {
			n++
		}
	}
	return n
}

// marked are the partitions to read.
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
	for _, list := range p.either {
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

// Share is the part of the partitions that is read.
func (p *Pruning) Share() float64 {
	if p == nil {
		return 1
	}
	marked := p.marked()
	return math.Max(float64(count(marked)), 0.5) / float64(len(marked))
}

// Text is the list of partitions that are read, as EXPLAIN shows it: by name, or all, or dual for none.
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

// Names are the partitions that are read.
func (p *Pruning) Names() []string { return p.names(p.marked()) }

func (p *Pruning) names(marked []bool) (names []string) {
	for i, x := range p.table.Partitioning.Partitions {
		if marked[i] {
			names = append(names, x.Name)
		}
	}
	return names
}

// mark marks the partitions that the conditions leave; false: they say nothing.
func (p *Pruning) mark(out []bool) bool {
	if p.function != nil {
		return p.markByFunction(out)
	}
	form := func(part Part) keyrange.Form { return keyrange.Form{Type: p.table.Columns[part.offset].Type} }
	if !p.table.Partitioning.IsRange() && !p.table.Partitioning.IsList() {
		return p.markPoints(out, form)
	}
	ranges, _ := rangesOf(nil, stepsOf(p.parts, nil), form)
	for _, r := range ranges {
		p.table.LocateRange(r.Start, r.End, out)
	}
	return true
}

// markPoints marks the partitions of single values, which is all that a hash tells of.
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
