package physical

import (
	"math"
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// KeyBatch reads the first rows of many runs of an apply's right side at once.
type KeyBatch struct {
	// First is the operator of the right side whose rows are read, and Path the path that it reads in one run.
	First *Limit
	Path  *access.Path
	// Rows is a Reader or Lookup for the ranges of many runs. It returns at least the first First.Count rows of each, in their
	// order. Its columns are those of First, followed by the Keys leading columns of the key.
	Rows Node
	Keys int
}

// MaxBatchedRows is the maximum number of rows that a KeyBatch is asked for at once.
const MaxBatchedRows = 1024

// batchKeyAccess plans the reads of the right side of a for many outer rows (rule batched_key_access).
//
// Precondition: the right side is not volatile, and reads the first few rows of one key range that enforces all predicates. Only
// the values of the leading key columns depend on the outer row.
//
//	Apply(a, Limit[1](Reader(Limit[1](IndexScan[x = a.x; keep order](b)))))
//	=>  Apply(a, the rows for a.x of Reader(Limit[1 for each x](IndexScan[x IN the values of a.x; keep order](b))))
//
// It returns nil if the rule does not apply.
func (pl *Planner) batchKeyAccess(a *Apply) *KeyBatch {
	first := limitAboveRead(a.Right)
	if first == nil || first.Offset > 0 || first.Count > access.MaxBatchedLimit || first.Found == logical.FoundAll ||
		!pl.Enabled(optimization.BatchedKeyAccess) || logical.IsVolatile(a.Node.Right) {
		return nil
	}
	_, entries := entriesOf(first.Child)
	l, isLookup := first.Child.(*Lookup)
	if entries == nil || entries.ReadsHalves() || isLookup && l.Merged != nil {
		return nil
	}
	conds, ok := filterBelowLimit(entries)
	keys := entries.Scan.Path.CorrelatedPrefix(conds, scalar.SetOf(a.Left.Basics().Cols))
	if !ok || keys == nil || !entries.gives(keys) || isLookup && !l.Table.gives(keys) {
		return nil
	}
	batch := &KeyBatch{First: first, Path: entries.Scan.Path, Keys: len(keys)}
	cols, rows := slices.Concat(first.Cols, keys), math.Min(a.Rows*float64(first.Count), MaxBatchedRows)
	limited := pl.copyOfScan(entries, entries.Cols, rows)
	base := pl.newBase("Limit", limited.Scan.Cols, rows)
	limited.Child = &GroupLimit{Base: base, Child: limited.Scan, Keys: keys, Count: first.Count}
	if !isLookup {
		limited.Cols, batch.Rows = cols, limited
		return batch
	}
	table := pl.copyOfScan(l.Table, cols, rows)
	batch.Rows = &Lookup{Base: pl.newBase(l.name, cols, rows), Index: limited, Table: table, Handle: l.Handle, Order: l.Order}
	return batch
}

// limitAboveRead returns the Limit directly above the only Reader or Lookup of p, or nil.
func limitAboveRead(p Node) *Limit {
	switch p := p.(type) {
	case *Limit:
		switch p.Child.(type) {
		case *Reader, *Lookup:
			return p
		}
	case *Project, *Select, *Aggregate, *Sort:
	default:
		return nil
	}
	return limitAboveRead(p.Inputs()[0])
}

// filterBelowLimit returns the predicates of a reader that only filters and limits the rows of its scan.
func filterBelowLimit(r *Reader) (conds []*scalar.Expr, ok bool) {
	l, ok := r.Child.(*Limit)
	if !ok || r.Apart || r.Boundary != nil {
		return nil, false
	}
	s, ok := l.Child.(*Select)
	if !ok || s.Child != Node(r.Scan) || len(s.Filters) > 0 {
		return nil, false
	}
	return s.Conds, true
}

// copyOfScan returns a reader of the columns cols of the scan of r, without the operators above it.
func (pl *Planner) copyOfScan(r *Reader, cols []*scalar.Column, rows float64) *Reader {
	path := *r.Scan.Path
	path.First = rows
	scan := &Scan{Base: pl.newBase(r.Scan.name, r.Scan.Cols, rows), Scan: r.Scan.Scan, Path: &path, Order: r.Scan.Order}
	return &Reader{Base: pl.newBase(r.name, cols, rows), Child: scan, Scan: scan, Order: r.Order}
}
