package schema

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
)

// rowIDColumn is the column ID of the hidden row ID in coprocessor requests.
const rowIDColumn = -1

// PhysicalID is a pseudo column offset. It selects the physical table ID in a row's key, which identifies the partition.
const PhysicalID = -2

// physicalIDColumn is the column ID of PhysicalID in coprocessor requests, as in TiDB.
const physicalIDColumn = -3

// ColumnInfo describes a column for coprocessor requests. off is a column offset, -1 for the hidden row ID, or PhysicalID.
func (t *Table) ColumnInfo(off int) *tipb.ColumnInfo {
	if off == PhysicalID {
		return &tipb.ColumnInfo{
			ColumnId: physicalIDColumn, Tp: column.TypeLongLong, ColumnLen: 20, Flag: column.FlagNotNull, Collation: -63,
		}
	}
	if off < 0 {
		return &tipb.ColumnInfo{
			ColumnId: rowIDColumn, Tp: column.TypeLongLong, ColumnLen: 20, Flag: column.FlagNotNull, Collation: -63, PkHandle: true,
		}
	}
	c := t.Columns[off]
	return &tipb.ColumnInfo{
		ColumnId: c.ID, Tp: c.Type.Tp, Collation: c.Type.Collate, ColumnLen: c.Type.Flen, Decimal: c.Type.Decimal,
		Flag: int32(c.Type.Flag), Elems: c.Type.Elems, DefaultVal: c.OrigDefault, PkHandle: off == t.IntHandle,
	}
}

// publicColumnInfo is ColumnInfo for a reader that needs only the values, or estimates.
func (t *Table) publicColumnInfo(off int) *tipb.ColumnInfo {
	info := t.ColumnInfo(off)
	info.Collation = value.PublicID(info.Collation)
	return info
}

// PrimaryIDs returns the column IDs of a common handle, which a scan must decode from the row key. It returns nil for an integer
// handle.
func (t *Table) PrimaryIDs() []int64 {
	if !t.CommonHandle {
		return nil
	}
	var ids []int64
	for _, off := range t.HandleColumns() {
		ids = append(ids, t.Columns[off].ID)
	}
	return ids
}

// StoredScans returns a scan of all stored columns and vector indexes for each physical table of t. The scans share their lists.
func (t *Table) StoredScans() []*tipb.TableScan {
	var columns []*tipb.ColumnInfo
	for off, c := range t.Columns {
		if !c.IsVirtual() {
			columns = append(columns, t.ColumnInfo(off))
		}
	}
	var indexes []*tipb.ColumnarIndexInfo
	for _, ix := range t.Vectors {
		indexes = append(indexes, t.VectorIndexInfo(ix, 0))
	}
	var scans []*tipb.TableScan
	for _, id := range t.PhysicalIDs() {
		scans = append(scans, &tipb.TableScan{
			TableId: id, Columns: columns, PrimaryColumnIds: t.PrimaryIDs(), UsedColumnarIndexes: indexes,
		})
	}
	return scans
}

// LoadedScan returns a scan of the columns that a bulk load builds segments of, for rows that are stored under tableID. These are
// all that ANALYZE would build, vectors, and JSON, which the stores omit if the rows are long. A table with a vector index needs
// all of its columns.
func (t *Table) LoadedScan(tableID int64) *tipb.TableScan {
	scan := &tipb.TableScan{TableId: tableID, PrimaryColumnIds: t.PrimaryIDs()}
	for off, c := range t.Columns {
		if !c.IsVirtual() && (!IsLong(c.Type) || column.IsVector(c.Type) || c.Type.Tp == column.TypeJSON || len(t.Vectors) > 0) {
			scan.Columns = append(scan.Columns, t.publicColumnInfo(off))
		}
	}
	return scan
}

// AnalyzeSubject returns what ANALYZE collects statistics on: all stored columns except long ones (see IsLong), and the
// multi-column indexes. inputs are the offsets of the columns that generated columns are computed from. Long columns among them are
// read too, and come after the others.
func (t *Table) AnalyzeSubject(inputs []int) *statistics.Subject {
	s := &statistics.Subject{Primary: t.PrimaryIDs()}
	position := make(map[int]int64, len(t.Columns))
	add := func(off int) {
		s.Columns, s.Types = append(s.Columns, t.publicColumnInfo(off)), append(s.Types, t.Columns[off].Type)
	}
	for off, c := range t.Columns {
		if !IsLong(c.Type) && !c.IsVirtual() {
			position[off] = int64(len(s.Columns))
			add(off)
		}
	}
	for _, off := range inputs {
		if IsLong(t.Columns[off].Type) {
			add(off)
		}
	}
	for _, ix := range t.Indexes {
		k := statistics.KeySubject{ID: ix.ID}
		for _, c := range ix.Columns {
			at, ok := position[c.Offset]
			if !ok || c.Length >= 0 {
				break
			}
			k.Columns, k.Desc = append(k.Columns, at), append(k.Desc, c.StoredDesc)
		}
		if len(k.Columns) > 1 {
			s.Keys = append(s.Keys, k)
		}
	}
	return s
}

// LongSubject describes the stored columns that AnalyzeSubject skips, for statistics.Sizes. It returns nil if there are none.
func (t *Table) LongSubject(rows int64) *statistics.Subject {
	s := &statistics.Subject{Primary: t.PrimaryIDs(), Rows: rows, Scanned: statistics.SampleRows}
	for off, c := range t.Columns {
		if IsLong(c.Type) && !c.IsVirtual() {
			s.Columns, s.Types = append(s.Columns, t.publicColumnInfo(off)), append(s.Types, c.Type)
		}
	}
	if s.Columns == nil {
		return nil
	}
	return s
}

// IsLong reports whether ANALYZE skips columns of this type. Such values are rarely compared, and sampling them needs much memory.
// TEXT is not skipped, because many tables use it for titles and addresses.
func IsLong(ft *tipb.FieldType) bool {
	switch ft.Tp {
	case column.TypeJSON, column.TypeMedBlob, column.TypeLongBlob, column.TypeMySQLVector, column.TypeGeometry:
		return true
	case column.TypeBlob:
		return ft.Collate == binaryCollation || ft.Collate == -binaryCollation
	}
	return false
}

// binaryCollation is MySQL's ID of the binary collation. Field types negate it under TiDB's new collation framework.
const binaryCollation = 63
