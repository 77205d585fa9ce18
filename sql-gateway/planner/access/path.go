// Package access finds the ways to read a table: along its record keys or an index, as a whole or in key ranges that conditions cut, and
// what each of them costs.
package access

import (
	"math"
	"slices"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Finder finds the ways to read tables.
type Finder struct {
	*cost.Estimator
	ctx       *expr.Context
	inUTC     bool // the statement's times are in UTC, as keys have them
	scanCosts map[*logical.Scan]float64
	restated  map[*scalar.Expr][]*scalar.Expr // see generatedEquivalents
	count     Counter
	counts    map[string]float64 // rows by key ranges, see countRows

	// AssumesLowHandles lets an index provide the order of an unsigned handle among equal values, as it does while all handles are
	// below 2^63. LowHandles are the tables for which each execution has to verify that.
	AssumesLowHandles bool
	LowHandles        []*schema.Table
	// LocksRanges is set if the statement locks the ranges that it scans, and LocksSources if that needs no locking clause.
	LocksRanges, LocksSources bool
	// Contested is set once the plan that locks least has turned out to depend on the values in the conditions; see locks.go.
	Contested bool
}

// NewFinder makes one for a statement; ctx tells in which zone its times are.
func NewFinder(e *cost.Estimator, ctx *expr.Context) *Finder {
	e.UseContext(ctx)
	f := &Finder{Estimator: e, ctx: ctx, restated: map[*scalar.Expr][]*scalar.Expr{}, inUTC: ctx == nil || ctx.Location == nil || ctx.Location == time.UTC, scanCosts: map[*logical.Scan]float64{}}
	e.Restate = f.generatedEquivalents
	return f
}

// Path is a way to read a table: along its record keys or an index, as a whole or in ranges cut by conditions on
// the leading key columns.
type Path struct {
	Table *schema.Table
	Index *schema.Index // nil: record keys
	// Parts are the key columns that conditions restrict: all but the last by equality.
	Parts    []Part
	combined *combinations // nil: each part has its own values
	union    *disjunction  // nil: the parts alone give the ranges
	// Covering: the index has all columns that are wanted; else each entry is looked up in the table.
	Covering bool
	Share    float64 // of the rows
	Cost     float64 // of reading them
	unique   bool    // at most one row for each combination of the parts' values
	counted  bool    // Share was counted in the table
	Limit    float64 // of an index join: the outer rows beyond which reading all is cheaper
	// Separate is the number of outer rows whose locking lookups may run one after the other; 0: any. Further ones would read the
	// same entries again and again, or lock more than one scan does.
	Separate float64
	First    float64 // the entries that are probably read, where only the first rows of an order are wanted; 0: all
	margin   float64 // the safety factor on First
	Offset   float64 // the rows at the start of the order that are skipped, see OffsetPath
	Wanted   float64 // the rows after those
	Loose    bool    // the stores seek from group to group, see LoosePath; First is the number of groups
	Spanned  float64 // of a loose or skip scan: the entries in its ranges, which anything but a current store reads
	Skip     *Skip   // not nil for a skip scan, see SkipPath
	// Pruning is nil for a table without partitions.
	Pruning *Pruning
	zone    *time.Location // of the statement
	// lowHandles is Finder.LowHandles if the path may assume them.
	lowHandles *[]*schema.Table
}

// Part is one restricted key column.
type Part struct {
	Col    *scalar.Column
	offset int
	keyrange.Restriction
	Outer  *scalar.Expr // of an index join: the value comes from the other side
	suffix bool         // the column is the handle after the columns of an index, see extendByHandle
}

// hasOneValue reports whether the column is restricted to a single value, which is not NULL.
func (p *Part) hasOneValue() bool { return p.IsPoint() && len(p.Points) == 1 && p.Points[0] != nil }

// keyColumn is a column of a record or index key.
type keyColumn struct {
	Offset int
	Length int
	Desc   bool // stored in descending order
}

// KeyColumns lists the key's columns in order: of an index, or of the handle.
func KeyColumns(t *schema.Table, ix *schema.Index) []keyColumn {
	if ix == nil {
		var out []keyColumn
		for _, off := range t.HandleColumns() {
			out = append(out, keyColumn{Offset: off, Length: -1})
		}
		if out == nil {
			out = []keyColumn{{Offset: -1, Length: -1}}
		}
		return out
	}
	out := make([]keyColumn, len(ix.Columns))
	for i, c := range ix.Columns {
		out[i] = keyColumn{c.Offset, c.Length, c.StoredDesc}
	}
	return out
}

// ChoosePath finds the cheapest way to read what the conditions of a scan leave. pruned says that it has the columns that are wanted and no others:
// before, no index is known to have them all.
func (f *Finder) ChoosePath(s *logical.Scan, pruned bool) *Path {
	if s.Table.Inverted {
		return f.postingsPath(s)
	}
	best := f.pathFor(s, nil, s.Conds)
	if s.Table.IsGenerated() {
		return &Path{Table: s.Table, Share: 1}
	}
	rows, _ := f.TableRows(s.Table)
	if s.Table.Files != nil {
		return &Path{Table: s.Table, Share: 1, Cost: rows}
	}
	rows *= best.Pruning.Share()
	best.Cost = f.ScanRows(s.Table, rows*best.Share)
	bar := best.Cost
	if rows*best.Share < betRows {
		bar = rows * best.Share
	} else if slices.ContainsFunc(s.Conds, func(c *scalar.Expr) bool { return c.Sig == tipb.ScalarFuncSig_LikeSig }) {
		bar += rows * best.Share * likeCost
	}
	bar += best.longFilterCost(s)
	scansAllRows := !best.IsRestricted() && best.Cost >= rows // and not a columnar replica
	best.Cost, bar = best.Cost+f.lockCost(rows, best), bar+f.lockCost(rows, best)
	paths := []*Path{best}
	for _, ix := range s.Table.Indexes {
		if ix.Clustered || !s.Hints.Allow(ix) {
			continue
		}
		p := f.pathFor(s, ix, s.Conds)
		p.Covering = pruned && p.Covers(s)
		if !p.IsRestricted() && !(p.Covering && s.Hints.Forces(ix)) && !s.Hints.Forces(ix) {
			continue
		}
		p.Cost = cost.IndexCost(rows*p.Share, p.Covering)
		if p.Covering && scansAllRows {
			p.Cost = math.Min(p.Cost, rows*cost.MaxCoveringShare)
		}
		p.Cost += f.lockCost(rows, p)
		// As in MySQL, one value of a unique key is looked up, however small the table is. A scan may find two such rows, if the
		// transaction has reused a value that its snapshot still has.
		total, one, bestOne := p.Cost+p.longFilterCost(s), p.findsOneRow(), best.findsOneRow()
		if one && !bestOne || one == bestOne && total < bar || s.Hints.Forces(ix) {
			best, bar = p, total
		}
		paths = append(paths, p)
	}
	if !f.Locks(s) || len(s.Hints.Only) > 0 || f.isNarrowest(s, best, paths) {
		return best
	}
	if i := slices.IndexFunc(paths, func(p *Path) bool { return p.IsRestricted() && f.isNarrowest(s, p, paths) }); i >= 0 &&
		best.IsRestricted() && !paths[i].namesKeys() {
		return paths[i]
	}
	if f.Contest() {
		return f.ChoosePath(s, pruned)
	}
	return best
}

// findsOneRow reports whether the path has one value, which is not NULL, for each column of a unique key.
func (p *Path) findsOneRow() bool {
	isSeveral := func(part Part) bool { return !part.hasOneValue() }
	return p.unique || p.union == nil && p.NamesRows() && !slices.ContainsFunc(p.Parts, isSeveral)
}

// postingsPath reads the one index of an inverted table.
func (f *Finder) postingsPath(s *logical.Scan) *Path {
	p := f.pathFor(s, s.Table.Indexes[len(s.Table.Indexes)-1], s.Conds)
	rows, _ := f.TableRows(s.Table)
	p.Covering, p.Cost = true, rows*p.Share
	return p
}

func (f *Finder) newPath(s *logical.Scan, ix *schema.Index) *Path {
	p := &Path{Table: s.Table, Index: ix}
	if !f.inUTC {
		p.zone = f.ctx.Location
	}
	if f.AssumesLowHandles && ix != nil && !s.NonLocking && s.Table.Partitioning == nil && handleWraps(s.Table) {
		p.lowHandles = &f.LowHandles
	}
	return p
}

// pathFor matches conditions with the columns of a key, from the first on.
func (f *Finder) pathFor(s *logical.Scan, ix *schema.Index, conds []*scalar.Expr) *Path {
	p := f.newPath(s, ix)
	p.Share, p.Pruning = 1, f.pruning(s, conds)
	if !s.Table.Inverted && !f.ctx.Enabled(optimization.IndexAccess) {
		conds = nil
	}
	if s.Table.IsSpatial(ix) {
		f.matchWindow(s, p, conds)
		return p
	}
	conds, own := f.withGeneratedEquivalents(s, conds), scalar.SetOf(s.Cols)
	f.matchKey(s, p, conds, own)
	f.narrowEnds(s, p, conds, own)
	have := map[int]bool{}
	for _, part := range p.Parts {
		if part.IsPoint() {
			have[part.offset] = part.hasOneValue()
		}
	}
	if cost.CoversUnique(s.Table, have) {
		rows, _ := f.TableRows(s.Table)
		p.unique, p.Share = true, 1/math.Max(rows, 1)
	} else {
		p.Share = f.rangeShare(s, p)
	}
	return p
}

// matchKey restricts the key columns of p by conds. own are the columns of s.
func (f *Finder) matchKey(s *logical.Scan, p *Path, conds []*scalar.Expr, own scalar.ColumnSet) {
	for _, kc := range KeyColumns(s.Table, p.Index) {
		col := keyColumnOf(s, kc.Offset)
		if col == nil {
			break
		}
		part, ok := p.restrict(col, kc.Offset, conds, own)
		if !ok || !part.IsPoint() {
			// An integer that is compared as a decimal. The predicate still filters the rows.
			if v := outerValue(col, conds, own); v != nil && scalar.EvalOf(v.Type) == scalar.EvalDecimal {
				part.Restriction, ok = keyrange.Restriction{Points: []*scalar.Expr{v}}, true
			}
		}
		if form := p.Form(part); p.Index != nil && part.Points == nil && form.IsSearchable() && !form.IsLossy() {
			ok = part.Exclude(col, conds) || ok
		}
		if !ok {
			break
		}
		p.Parts = append(p.Parts, part)
		if !part.IsPoint() {
			break
		}
	}
	p.combine(s)
	f.narrow(s, p, conds, own)
	p.extendByHandle(s, conds, own)
}

// restrict returns the restriction of a key column, if the path's keys support it.
func (p *Path) restrict(col *scalar.Column, offset int, conds []*scalar.Expr, own scalar.ColumnSet) (Part, bool) {
	if part, ok := restrict(col, offset, conds, own); ok && p.Form(part).Supports(part.Restriction) {
		return part, true
	}
	return Part{Col: col, offset: offset}, false
}

func restrict(col *scalar.Column, offset int, conds []*scalar.Expr, own scalar.ColumnSet) (Part, bool) {
	r, ok := keyrange.Restrict(col, conds, own)
	return Part{Col: col, offset: offset, Restriction: r}, ok
}

// LookupFactor is what an entry costs more where it leads to a second read.
func (p *Path) LookupFactor() float64 {
	if p.Index != nil && !p.Covering {
		return 2
	}
	return 1
}

// LookupPath finds a key of a scan that the equalities of a join (with the scan's own conditions) fill from the front, so
// that few rows of the other side can fetch theirs by key; nil if there is none or reading all is surely cheaper. An index
// join looks at its outer rows before it decides (Path.limit), so it is worth a try where the estimate is not far
// beyond. A hint has it tried whatever the estimate.
func (f *Finder) LookupPath(s *logical.Scan, conds []*scalar.Expr, outerRows float64) *Path {
	if s.Table.Virtual || s.Table.Inverted {
		return nil
	}
	rows, _ := f.TableRows(s.Table)
	full := f.ScanCost(s)
	insists := s.Hints.Lookup || f.Locks(s) && outerRows <= lockedLookupsMin*lookupHope
	if full < expr.Threshold(f.ctx, smallTable, 1.0) && !insists {
		return nil
	}
	var best *Path
	for _, ix := range append([]*schema.Index{nil}, s.Table.Indexes...) {
		if ix != nil && (ix.Clustered || !s.Hints.Allow(ix)) {
			continue
		}
		p := f.joinPath(s, ix, conds)
		if p == nil {
			continue
		}
		p.Limit = math.Min(full/cost.LookupsCost(1, math.Max(1, rows*p.Share), p.LookupFactor()), LookupRowsMax)
		if s.Hints.Lookup {
			p.Limit = LookupRowsMax
		}
		if (outerRows <= p.Limit*lookupHope || insists) && (best == nil || p.Limit > best.Limit) {
			best = p
		}
	}
	if best != nil && f.Locks(s) && !s.Hints.Lookup {
		return f.lockedLookup(s, best)
	}
	return best
}

// joinPath matches the columns of a key with equalities of a join; at least one must be among them.
func (f *Finder) joinPath(s *logical.Scan, ix *schema.Index, conds []*scalar.Expr) *Path {
	own := scalar.SetOf(s.Cols)
	conds = f.withGeneratedEquivalents(s, conds)
	p := f.newPath(s, ix)
	p.Pruning = f.pruning(s, s.Conds)
	fromOuter := false
	have := map[int]bool{}
	for _, kc := range KeyColumns(s.Table, ix) {
		col := keyColumnOf(s, kc.Offset)
		form := p.Form(Part{offset: kc.Offset})
		if col == nil || !form.IsSearchable() {
			break
		}
		part := Part{Col: col, offset: kc.Offset, Outer: outerValue(col, conds, own)}
		if part.Outer == nil {
			m, ok := restrict(col, kc.Offset, s.Conds, own)
			if !ok || !m.IsPoint() || len(m.Points) != 1 || m.Points[0] == nil || !form.HasOneKey(m.Points[0]) {
				break
			}
			part = m
		} else {
			fromOuter = true
		}
		have[kc.Offset] = true
		p.Parts = append(p.Parts, part)
	}
	if !fromOuter {
		return nil
	}
	p.unique = cost.CoversUnique(s.Table, have)
	p.Share = f.lookupShare(p)
	return p
}

// outerValue is the other side's expression that the conditions equate with a column.
func outerValue(col *scalar.Column, conds []*scalar.Expr, own scalar.ColumnSet) *scalar.Expr {
	for _, c := range conds {
		info, ok := scalar.CmpOpOf(c.Sig)
		if c.Kind != scalar.KindFunc || !ok || info.Op != scalar.CmpEQ {
			continue
		}
		for side, e := range c.Args {
			other := c.Args[1-side]
			if key := e.Unwidened(); key.IsCol() && key.Col == col && key.HasOwnCollation() &&
				!other.Touches(own) && !other.IsConst() && !other.IsVolatile() && keyCompatible(e.Type, other.Type) {
				return other
			}
		}
	}
	return nil
}

// keyCompatible reports whether values of type val are encoded in keys as those of a column are.
func keyCompatible(col, val *tipb.FieldType) bool {
	ec, ev := scalar.EvalOf(col), scalar.EvalOf(val)
	if ec != ev || scalar.IsEnumSet(col) || scalar.IsEnumSet(val) {
		return false
	}
	switch ec {
	case scalar.EvalInt, scalar.EvalDecimal, scalar.EvalTime:
		return true
	case scalar.EvalString:
		return col.Collate == val.Collate
	}
	return false
}

// LookupRowsMax is of how many rows the keys are gathered for an index join.
const LookupRowsMax = 1 << 18

const (
	smallTable = 64 // rows that are read sooner than looked up
	// betRows is how many rows a scan reads at least for an index to be left aside in the hope of a copy by columns: without one,
	// many small queries would read them all.
	betRows    = 64 << 10
	likeCost   = 0.05 // of matching one row of a columnar scan with a pattern
	lookupHope = 4    // how far an estimate may be beyond the limit of an index join
)

// ScanCost is what a scan, its conditions in place, costs.
func (f *Finder) ScanCost(s *logical.Scan) float64 {
	if c, ok := f.scanCosts[s]; ok {
		return c
	}
	best := f.ChoosePath(s, false)
	c := best.Cost
	if f.Locks(s) {
		_, c = f.narrowest(s, best)
	}
	c = math.Max(c, 1)
	f.scanCosts[s] = c
	return c
}

// AllConst reports whether all values of a path are known.
func AllConst(path *Path) bool {
	for _, p := range path.Parts {
		if p.Outer != nil || slices.ContainsFunc(p.Points, func(pt *scalar.Expr) bool { return pt != nil && !pt.IsConst() }) {
			return false
		}
		for _, c := range p.Bounds {
			for _, a := range c.Args[1:] {
				if !a.IsConst() {
					return false
				}
			}
		}
	}
	varies := func(b *Path) bool { return !AllConst(b) }
	return !slices.ContainsFunc(path.Branches(), varies) && !slices.ContainsFunc(path.SecondBranches(), varies)
}

// IsUnique reports whether the path gives at most one row for each combination of its parts' values.
func (p *Path) IsUnique() bool { return p.unique }
