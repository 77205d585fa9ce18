package physical

import (
	"math"
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// chooseOffsetPath is chooseOrderedPath where the first offset of the count rows are skipped. A table scan that skips many rows
// becomes a lookup, see deferredReader.
func (pl *Planner) chooseOffsetPath(n *logical.Sort, offset, count uint64) {
	s, by := scanBelow(n.Child, n.By)
	if offset == 0 || n.Keys > 0 || s == nil || NeverHolds(s.Conds) || logical.IsVolatile(n) ||
		!pl.Enabled(optimization.LateRowLookup) {
		return
	}
	if path := pl.OffsetPath(s, by, float64(offset), float64(count), pl.ChoosePath(s, true)); path != nil {
		pl.first[s] = path
	}
}

// skipsManyRows reports whether sending the rows before the offset of a table scan costs more than looking up those after it.
func (pl *Planner) skipsManyRows(s *logical.Scan, path *access.Path) bool {
	if path.Offset == 0 || !access.AllConst(path) {
		return false
	}
	handle := pl.handleOffsets(s)
	beyondHandle := func(c *scalar.Column) bool { return !slices.Contains(handle, s.Offsets[slices.Index(s.Cols, c)]) }
	return slices.ContainsFunc(s.Output(), beyondHandle) &&
		(path.Offset*cost.SendCost > cost.RequestCost+path.Wanted*cost.LookupCost || !pl.Enabled(optimization.SizeThresholds))
}

// deferredReader scans a table for the handles of its rows, and looks up the rows like an index does.
func (pl *Planner) deferredReader(s *logical.Scan, path *access.Path, rows float64) *Lookup {
	handle, conds := pl.storedHandle(s), path.Residual(s.Conds)
	keys := pl.keyScan(s, handle)
	filtered := scalar.ColumnSet{}.With(conds...)
	for i, c := range s.Cols {
		if filtered[c] && !slices.Contains(handle, c) {
			keys.Cols, keys.Offsets = append(keys.Cols, c), append(keys.Offsets, s.Offsets[i])
		}
	}
	total, _ := pl.TableRows(s.Table)
	record := &access.Path{Table: s.Table, Pruning: path.Pruning, Share: rows / math.Max(total, 1)}
	index, table := pl.newReader(keys, path, conds, rows), pl.newReader(s, record, nil, rows)
	table.Scan.name = "TableRowIDScan"
	return &Lookup{Base: pl.newBase("IndexLookUp", s.Output(), rows), Index: index, Table: table, Handle: handle}
}

// skipEntries moves the offset of p into the index lookup below it (rule late_row_lookup), and returns p. total is the sum of its
// offset and count.
//
// Precondition: each entry of the index yields one row of p's input, in the order of the index or in none. The lookup is not
// correlated, because batched_key_access reads the rows before the offset.
//
//	Limit[1000, 10](Lookup(index, table))  =>  Limit[10](Lookup(Limit[1000, 10](index), table))
func (pl *Planner) skipEntries(p *Limit, total uint64) *Limit {
	if p.Offset == 0 {
		return p
	}
	if l := lookupOfEachRow(p.Child, total); l != nil && pl.mayDropEntries(l) && pl.Apply(optimization.LateRowLookup) {
		l.Limit = &Limit{Offset: p.Offset, Count: p.Count, Found: p.Found}
		l.Rows = min(l.Rows, p.Rows)
		l.Table.Rows, l.Table.Scan.Rows = l.Rows, l.Rows
		p.Offset = 0
	}
	return p
}

// mayDropEntries reports whether p, which reads one table, may drop index entries that satisfy its predicates without reading their
// rows. With range locks it may not, because InnoDB locks those rows.
func (pl *Planner) mayDropEntries(p Node) bool {
	l, ok := p.(*Lookup)
	return !pl.LocksRanges || !ok || l.Index.Scan.Path.Index == nil
}

// lookupOfEachRow returns the lookup whose first count entries are the first count rows of p, or nil.
func lookupOfEachRow(p Node, count uint64) *Lookup {
	switch p := p.(type) {
	case *Project:
		if !scalar.AnyVolatile(p.Exprs) {
			return lookupOfEachRow(p.Child, count)
		}
	case *Limit:
		if p.Offset == 0 && p.Count >= count {
			return lookupOfEachRow(p.Child, count)
		}
	case *Lookup:
		if p.Merged == nil && p.Limit == nil && p.Table.IsScan() && access.AllConst(p.Index.Scan.Path) {
			return p
		}
	}
	return nil
}
