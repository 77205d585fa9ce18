package schema

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
)

// rowIDColumn is the column id of the hidden row id in requests.
const rowIDColumn = -1

// PhysicalID stands, among offsets of columns, for the physical table id in a row's key: it tells the partition.
const PhysicalID = -2

// physicalIDColumn is its column id in requests, as TiDB has it.
const physicalIDColumn = -3

// ColumnInfo describes a column to the stores; off is -1 for the hidden row id, or PhysicalID.
func (t *Table) ColumnInfo(off int) *tipb.ColumnInfo {
	if off == PhysicalID {
		return &tipb.ColumnInfo{ColumnId: physicalIDColumn, Tp: column.TypeLongLong, ColumnLen: 20, Flag: column.FlagNotNull, Collation: -63}
	}
	if off < 0 {
		return &tipb.ColumnInfo{ColumnId: rowIDColumn, Tp: column.TypeLongLong, ColumnLen: 20, Flag: column.FlagNotNull, Collation: -63, PkHandle: true}
	}
	c := t.Columns[off]
	return &tipb.ColumnInfo{
		ColumnId: c.ID, Tp: c.Type.Tp, Collation: c.Type.Collate, ColumnLen: c.Type.Flen, Decimal: c.Type.Decimal,
		Flag: int32(c.Type.Flag), Elems: c.Type.Elems, DefaultVal: c.OrigDefault, PkHandle: off == t.IntHandle,
	}
}

// PrimaryIDs are the ids of the columns of a clustered key that is no integer: what a scan has to decode from the key.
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

// AnalyzeSubject is what ANALYZE looks at: all columns of the rows but those of long values, and the indexes of several columns. inputs are
// the columns that others are computed of, whose values are wanted even if they are long: those stand behind the others.
func (t *Table) AnalyzeSubject(inputs []int) *statistics.Subject {
	s := &statistics.Subject{Primary: t.PrimaryIDs()}
	place := make(map[int]int64, len(t.Columns))
	add := func(off int) {
		s.Columns, s.Types = append(s.Columns, t.ColumnInfo(off)), append(s.Types, t.Columns[off].Type)
	}
	for off, c := range t.Columns {
		if !IsLong(c.Type) && !c.IsVirtual() {
			place[off] = int64(len(s.Columns))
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
			at, ok := place[c.Offset]
			if !ok || c.Length >= 0 {
				break
			}
			k.Columns = append(k.Columns, at)
		}
		if len(k.Columns) > 1 {
			s.Keys = append(s.Keys, k)
		}
	}
	return s
}

// IsLong tells the types whose values ANALYZE does not look at: nobody compares them, and a sample of them takes much memory. TEXT is none of
// them, as many tables have titles and addresses in it.
func IsLong(ft *tipb.FieldType) bool {
	switch ft.Tp {
	case column.TypeJSON, column.TypeMedBlob, column.TypeLongBlob:
		return true
	case column.TypeBlob:
		return ft.Collate == binaryCollation || ft.Collate == -binaryCollation
	}
	return false
}

// binaryCollation is MySQL's id of the collation of byte strings; types have it negated in the new framework of collations.
const binaryCollation = 63
