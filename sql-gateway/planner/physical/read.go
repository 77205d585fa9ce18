package physical

import (
	"math"
	"slices"
	"strings"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// reader plans the reading of one table.
func (pl *Planner) reader(s *logical.Scan) Node {
	if NeverHolds(s.Conds) {
		return &Values{Base: pl.newBase("TableDual", s.Cols, 0)}
	}
	if s.Table.Files != nil {
		return pl.fileReader(s)
	}
	if s.Table.Virtual {
		v := &Virtual{pl.newBase("MemTableScan", s.Cols, 100), s.Table, s.Alias, s.Offsets}
		return pl.newSelection(v, s.Conds, pl.Selectivity(s.Conds))
	}
	if path := pl.first[s]; path != nil {
		return pl.readerOn(s, path)
	}
	best := pl.skipScan(s, pl.LimitPath(s, float64(pl.limits[s]), pl.ChoosePath(s, true)))
	if paths := pl.MergedPaths(s, best); paths != nil && pl.Apply(optimization.IndexMerge) {
		return pl.mergedReader(s, paths)
	}
	return pl.readerOn(s, best)
}

// readerOn reads a table along a path.
func (pl *Planner) readerOn(s *logical.Scan, path *access.Path) Node {
	if path.IsRestricted() && !path.IsLookup() {
		optimization.IndexAccess.Applied()
	}
	if path.Branches() != nil {
		optimization.RangeUnion.Applied()
	}
	total, _ := pl.TableRows(s.Table)
	rows := math.Max(path.Entries(total)*pl.Selectivity(pl.Others(s, path)), 1)
	if e := pl.Estimate(s); e.Sampled && path.First == 0 && !path.IsLookup() {
		rows = math.Min(e.Rows, path.Entries(total))
	} else {
		rows = math.Min(rows, e.Rows)
	}
	if path.Index != nil && (!path.Covering || pl.LocksRecords(s, path)) {
		return pl.lookupReader(s, path, rows)
	}
	if path.Index == nil && pl.skipsManyRows(s, path) {
		return pl.deferredReader(s, path, rows)
	}
	if path.Index != nil {
		is := pl.indexScan(s, path.Index, pl.handleColumns(s))
		is.Conds = s.Conds
		return pl.newReader(is, path, path.Residual(s.Conds), rows)
	}
	return pl.newReader(s, path, path.Residual(s.Conds), rows)
}

func (pl *Planner) newReader(s *logical.Scan, path *access.Path, conds []*scalar.Expr, rows float64) *Reader {
	total, _ := pl.TableRows(s.Table)
	name := "TableFullScan"
	switch {
	case path.Index != nil && (path.IsRestricted() || path.Skip != nil):
		name = "IndexRangeScan"
	case path.Index != nil:
		name = "IndexFullScan"
	case path.IsRestricted() || path.Skip != nil:
		name = "TableRangeScan"
	}
	scan := &Scan{Base: pl.newBase(name, s.Cols, path.Entries(total)), Scan: s, Path: path}
	var child Node = scan
	if len(conds) > 0 {
		child = &Select{Base: pl.newBase("Selection", s.Cols, rows), Child: scan, Conds: conds}
	}
	kind := "TableReader"
	if path.Index != nil {
		kind = "IndexReader"
	}
	r := &Reader{Base: pl.newBase(kind, s.Output(), child.Basics().Rows), Child: child, Scan: scan}
	if path.Skip != nil {
		r.Prefixes = pl.prefixReader(s, path)
	}
	return r
}

// lookupReader reads an index for the handles of rows, then the rows. Conditions that the index can decide are decided
// before the look-up.
func (pl *Planner) lookupReader(s *logical.Scan, path *access.Path, rows float64) *Lookup {
	handle := pl.storedHandle(s)
	early, late := path.SplitResidual(s)
	if pl.LocksRanges && path.NamesRows() { // InnoDB locks the row of a unique key before it evaluates any predicate
		early, late = nil, path.Residual(s.Conds)
	}
	total, _ := pl.TableRows(s.Table)
	is := pl.indexScan(s, path.Index, handle)
	is.Out = handle
	found := math.Max(path.Entries(total)*pl.Selectivity(early), 1)
	index := pl.newReader(is, path, append(windowFilter(is, path), early...), found)
	record := &access.Path{Table: s.Table, Pruning: path.Pruning, Share: found / math.Max(total, 1)}
	table := pl.newReader(s, record, late, rows)
	table.Scan.name, table.Scan.Rows = "TableRowIDScan", found
	return &Lookup{Base: pl.newBase("IndexLookUp", s.Output(), rows), Index: index, Table: table, Handle: handle}
}

// windowFilter returns the filter for the entries of a spatial index, and nil for other paths.
func windowFilter(is *logical.Scan, path *access.Path) []*scalar.Expr {
	if path.Window() == nil {
		return nil
	}
	optimization.SpatialIndex.Applied()
	return []*scalar.Expr{scalar.InWindow(is.Cols[0], path.Window())}
}

// IsLookedUp reports whether r is the table side of a Lookup.
func (r *Reader) IsLookedUp() bool { return r.Scan.name == "TableRowIDScan" }

// mergedReader looks up the rows that one index or another leads to, each once.
func (pl *Planner) mergedReader(s *logical.Scan, paths []*access.Path) *Lookup {
	total, _ := pl.TableRows(s.Table)
	handle := pl.storedHandle(s)
	l := &Lookup{Handle: handle}
	found := 0.0
	for _, path := range paths {
		is := pl.keyScan(s, handle)
		if path.Index != nil {
			is = pl.indexScan(s, path.Index, handle)
		}
		is.Out = handle
		l.Merged = append(l.Merged, pl.newReader(is, path, windowFilter(is, path), path.Entries(total)))
		found += path.Entries(total)
	}
	found = math.Min(found, total)
	rows := math.Min(pl.Estimate(s).Rows, found)
	record := &access.Path{Table: s.Table, Pruning: paths[0].Pruning, Share: found / math.Max(total, 1)}
	l.Index, l.Table = l.Merged[0], pl.newReader(s, record, s.Conds, rows)
	l.Table.Scan.name, l.Table.Scan.Rows = "TableRowIDScan", found
	l.Base = pl.newBase("IndexMerge", s.Output(), rows)
	return l
}

// keyScan reads the handles of records.
func (pl *Planner) keyScan(s *logical.Scan, handle []*scalar.Column) *logical.Scan {
	keys := *s
	keys.Cols, keys.Offsets, keys.Out = slices.Clone(handle), slices.Clone(pl.handleOffsets(s)), handle
	return &keys
}

// indexScan reads whole index entries: all columns in the index's order, then the handle.
func (pl *Planner) indexScan(s *logical.Scan, ix *schema.Index, handle []*scalar.Column) *logical.Scan {
	is := &logical.Scan{
		Table: s.Table, Alias: s.Alias, Out: s.Output(), Pseudo: s.Pseudo, Hints: s.Hints, Reference: s.Reference,
		Role: s.Locking(), NonLocking: s.NonLocking,
	}
	for _, c := range ix.Columns {
		col := s.ColumnAt(c.Offset)
		if col == nil || c.Length >= 0 {
			tc := s.Table.Columns[c.Offset] // what the entry holds is not the column's value: nobody refers to it
			col = pl.NewColumn(tc.Type, strings.ToLower(s.Alias+"."+tc.Name))
		}
		is.Cols, is.Offsets = append(is.Cols, col), append(is.Offsets, c.Offset)
	}
	is.Cols = append(is.Cols, handle...)
	is.Offsets = append(is.Offsets, pl.handleOffsets(s)...)
	return is
}

// handleOffsets are the table columns of the handle, -1 for the hidden row id; behind them is the physical id of a partitioned table.
func (pl *Planner) handleOffsets(s *logical.Scan) []int {
	offs := s.Table.HandleColumns()
	if offs == nil {
		offs = []int{-1}
	}
	if s.Table.Partitioning != nil {
		offs = append(slices.Clone(offs), schema.PhysicalID)
	}
	return offs
}

// handleColumns are the columns of the handle, made anew where the query does not want them.
func (pl *Planner) handleColumns(s *logical.Scan) []*scalar.Column {
	var out []*scalar.Column
	for _, off := range pl.handleOffsets(s) {
		col := s.ColumnAt(off)
		switch {
		case col != nil:
		case off == schema.PhysicalID:
			col = pl.NewColumn(scalar.IntType(), strings.ToLower(s.Alias+"._tidb_tid"))
		case off < 0:
			col = pl.NewColumn(scalar.IntType(), strings.ToLower(s.Alias+"._tidb_rowid"))
		default:
			c := s.Table.Columns[off]
			col = pl.NewColumn(c.Type, strings.ToLower(s.Alias+"."+c.Name))
		}
		out = append(out, col)
	}
	return out
}

// storedHandle are the columns that the key of a record is made of. A TIMESTAMP is read as a DATETIME, which leaves it in UTC: from the
// session's zone there is no way back where an hour comes twice.
func (pl *Planner) storedHandle(s *logical.Scan) []*scalar.Column {
	handle := pl.handleColumns(s)
	for i, c := range handle {
		if c.Type.Tp == column.TypeTimestamp {
			stored := *c.Type
			stored.Tp = column.TypeDatetime
			handle[i] = pl.NewColumn(&stored, c.Name)
		}
	}
	return handle
}

// zeroOf is a constant of a type that is not NULL.
func zeroOf(c *scalar.Column) *scalar.Expr {
	var d datum.Datum
	switch scalar.EvalOf(c.Type) {
	case scalar.EvalInt:
		if scalar.IsUnsigned(c.Type) {
			d = datum.NewUint64(0)
		} else {
			d = datum.NewInt64(0)
		}
	case scalar.EvalReal:
		d = datum.NewFloat64(0)
	case scalar.EvalTime:
		d = datum.NewTime(0)
	case scalar.EvalDuration:
		d = datum.NewDuration(0)
	case scalar.EvalDecimal:
		return scalar.DecimalConst(decimalZero)
	default:
		d = datum.NewBytes(nil)
	}
	return scalar.WithNotNull(scalar.Const(d, c.Type))
}
