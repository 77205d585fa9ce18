package access

import (
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Covers reports whether the path's index is a covering index for s: it has all output columns, and all columns of the predicates
// that the key ranges do not enforce.
func (p *Path) Covers(s *logical.Scan) bool {
	var none scalar.ColumnSet
	return p.hasColumns(s, scalar.SetOf(s.Output())) &&
		(p.hasColumns(s, none.With(s.Conds...)) || p.hasColumns(s, none.With(p.Residual(s.Conds)...)))
}

// hasColumns reports whether the index entries contain the full values, not just prefixes, of the columns in need. A string that
// cannot be restored from its sort key is stored in the entry's value.
func (p *Path) hasColumns(s *logical.Scan, need scalar.ColumnSet) bool {
	handle := s.Table.HandleColumns()
	for i, c := range s.Cols {
		off := s.Offsets[i]
		if need[c] && (c.InUTC || off >= 0 && !slices.Contains(handle, off) && !p.Index.HasWhole(off)) {
			return false
		}
	}
	return true
}

// Residual returns the residual predicates: conds without those that the path's key ranges enforce exactly. It returns all of conds
// unless all values of the path are constants.
func (p *Path) Residual(conds []*scalar.Expr) []*scalar.Expr {
	if !AllConst(p) || p.Window() != nil {
		return conds
	}
	if !p.isExact() {
		return conds
	}
	enforced := map[*scalar.Expr]bool{}
	for _, c := range p.enforced() {
		enforced[c] = true
	}
	var out []*scalar.Expr
	for _, c := range conds {
		if !enforced[c] {
			out = append(out, c)
		}
	}
	return out
}

// SplitResidual divides the residual predicates of an index lookup into those that are evaluated on the index entries, and those
// that need the rows. A lookup reads the TIMESTAMP columns of the handle in UTC, so predicates cannot use them.
func (p *Path) SplitResidual(s *logical.Scan) (early, late []*scalar.Expr) {
	others := scalar.SetOf(s.Cols)
	for _, c := range p.Index.Columns {
		if c.Length < 0 {
			delete(others, s.ColumnAt(c.Offset))
		}
	}
	for _, c := range KeyColumns(s.Table, nil) {
		if col := s.ColumnAt(c.Offset); col != nil && col.Type.Tp != column.TypeTimestamp {
			delete(others, col)
		}
	}
	if s.Table.Partitioning != nil {
		delete(others, s.ColumnAt(schema.PhysicalID))
	}
	for _, c := range p.Residual(s.Conds) {
		if s.LocksExclusively && (s.Role.Target || p.Covering) || c.Touches(others) || c.IsVolatile() || c.HasInlinedCall() {
			late = append(late, c)
		} else {
			early = append(early, c)
		}
	}
	return early, late
}

// filtersEntries reports whether an index lookup evaluates all predicates before it reads rows.
func (p *Path) filtersEntries(s *logical.Scan) bool {
	_, late := p.SplitResidual(s)
	return len(late) == 0
}

// enforced returns the predicates that all keys in the ranges satisfy, provided that the ranges are exact.
func (p *Path) enforced() (list []*scalar.Expr) {
	for _, part := range p.Parts {
		for _, c := range part.From {
			list = append(list, c)
			p.Form(part).PinExactness(c.Args[1:])
		}
	}
	if p.union != nil && p.union.isEnforced() {
		list = append(list, p.union.cond)
	}
	return list
}

// LocksRecords reports whether a path through an index has to read its rows in order to lock them, even if it is covering. A shared
// search of a unique index has to, because a statement that finds a row by that index locks only the record.
func (f *Finder) LocksRecords(s *logical.Scan, p *Path) bool {
	return s.LocksExclusively || f.LocksRanges && p.Index.Unique && p.IsRestricted() && s.EntriesOf == nil
}
