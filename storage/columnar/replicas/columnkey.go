package replicas

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/gogo/protobuf/proto"
	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/storage/columnar"
)

// KeySpace identifies the records of a table, or the entries of one of its indexes.
type KeySpace struct {
	table int64
	index int64 // 0: the records
}

// SpaceAt returns the key space that contains a key; ok is false if there is none.
func SpaceAt(key []byte) (s KeySpace, ok bool) {
	k, err := tablekey.Decode(key)
	if err != nil || k.Index && k.IndexID == 0 {
		return KeySpace{}, false
	}
	return KeySpace{k.TableID, k.IndexID}, true
}

// SpacesOf returns the key space of each range; ok is false if a range is not within one. The partitions of a table are different
// key spaces.
func SpacesOf(ranges []*coprocessor.KeyRange) (spaces []KeySpace, ok bool) {
	var space KeySpace
	var all tablekey.Range
	for _, kr := range ranges {
		if bytes.Compare(kr.Start, all.End) >= 0 || bytes.Compare(kr.Start, all.Start) < 0 {
			if space, ok = SpaceAt(kr.Start); !ok {
				return nil, false
			}
			all = space.bounds()
		}
		if bytes.Compare(kr.Start, all.Start) < 0 || len(kr.End) == 0 || bytes.Compare(kr.End, all.End) > 0 {
			return nil, false
		}
		spaces = append(spaces, space)
	}
	return spaces, ok
}

func (s KeySpace) compare(other KeySpace) int {
	return cmp.Or(cmp.Compare(s.table, other.table), cmp.Compare(s.index, other.index))
}

// bounds has all keys of the space.
func (s KeySpace) bounds() tablekey.Range {
	if s.index == 0 {
		return tablekey.RecordRange(s.table)
	}
	return tablekey.IndexRange(s.table, s.index)
}

// A column's key in a segment is a scan that gives it, encoded: all that the decoder of keys and values goes by, but for the key space, and the
// time zone, which matters to TIMESTAMPs alone. Segments have these in UTC, see localTimes. A column of records is a scan of its own. One of an index
// needs those in front of it, of which the entry's key is made: it is the last of its scan.

// ColumnKeys returns the keys of a scan's columns; false where one of them has none.
func ColumnKeys(e *tipb.Executor) ([]columnar.ColumnKey, bool) {
	infos := ScannedColumns(e)
	keys := make([]columnar.ColumnKey, len(infos))
	for i, c := range infos {
		if c.ColumnId < row.ColumnHandle {
			return nil, false
		}
		key, err := columnKey(e, i)
		if err != nil {
			return nil, false
		}
		keys[i] = columnar.ColumnKey(key)
	}
	return keys, true
}

// ScannedColumns returns the columns of a table or index scan.
func ScannedColumns(e *tipb.Executor) []*tipb.ColumnInfo {
	if e.IdxScan != nil {
		return e.IdxScan.Columns
	}
	return e.TblScan.GetColumns()
}

func columnKey(e *tipb.Executor, i int) ([]byte, error) {
	if e.IdxScan == nil {
		ts := e.TblScan
		one := tipb.TableScan{Columns: canonical(ts.Columns[i : i+1]), PrimaryColumnIds: ts.PrimaryColumnIds, PrimaryPrefixColumnIds: ts.PrimaryPrefixColumnIds}
		return one.Marshal()
	}
	is := e.IdxScan
	handles := max(i+1-(len(is.Columns)-len(is.PrimaryColumnIds)), 0)
	upTo := tipb.IndexScan{Columns: canonical(is.Columns[:i+1]), PrimaryColumnIds: is.PrimaryColumnIds[:handles]}
	return upTo.Marshal()
}

// canonical removes what does not affect the stored values of columns. ADD INDEX sets the flags of secondary indexes. Plans read a
// TIMESTAMP as a DATETIME where they need it in UTC, which is how segments have it.
func canonical(columns []*tipb.ColumnInfo) []*tipb.ColumnInfo {
	const flagMultipleKey, flagPartOfKey = 1 << 3, 1 << 14
	out := make([]*tipb.ColumnInfo, len(columns))
	for i, c := range columns {
		cleared := *c
		cleared.Flag &^= column.FlagUniqueKey | flagMultipleKey | flagPartOfKey
		cleared.Collation = value.PublicID(c.Collation)
		if cleared.Tp == column.TypeTimestamp {
			cleared.Tp = column.TypeDatetime
		}
		out[i] = &cleared
	}
	return out
}

// decodable reports whether one scan can decode all the columns.
func decodable(s KeySpace, keys []columnar.ColumnKey) bool {
	_, kept, _, err := ScanOf(s, keys)
	return err == nil && len(kept) == len(keys)
}

// isRowID reports whether a key is that of a table's hidden row ID.
func isRowID(s KeySpace, key columnar.ColumnKey) bool {
	scan, _, _, err := ScanOf(s, []columnar.ColumnKey{key})
	return err == nil && scan.TblScan != nil && scan.TblScan.Columns[0].ColumnId == row.ColumnHandle
}

// ScanOf returns a scan of the columns with the given keys. kept are those in its result, and at their positions there.
func ScanOf(s KeySpace, keys []columnar.ColumnKey) (scan *tipb.Executor, kept []columnar.ColumnKey, at []int, err error) {
	if s.index == 0 {
		return tableScanOf(s, keys)
	}
	return indexScanOf(s, keys)
}

// tableScanOf keeps the columns that agree with the first about the table's primary key.
func tableScanOf(s KeySpace, keys []columnar.ColumnKey) (scan *tipb.Executor, kept []columnar.ColumnKey, at []int, err error) {
	all := &tipb.TableScan{TableId: s.table}
	for i, key := range keys {
		var one tipb.TableScan
		if err := one.Unmarshal([]byte(key)); err != nil {
			return nil, nil, nil, fmt.Errorf("key of a column: %w", err)
		}
		if i == 0 {
			all.PrimaryColumnIds, all.PrimaryPrefixColumnIds = one.PrimaryColumnIds, one.PrimaryPrefixColumnIds
		}
		if slices.Equal(one.PrimaryColumnIds, all.PrimaryColumnIds) && slices.Equal(one.PrimaryPrefixColumnIds, all.PrimaryPrefixColumnIds) {
			kept, at = append(kept, key), append(at, len(all.Columns))
			all.Columns = append(all.Columns, one.Columns...)
		}
	}
	return &tipb.Executor{Tp: tipb.ExecType_TypeTableScan, TblScan: all}, kept, at, nil
}

// indexScanOf is the longest of the keys' scans, and keeps the columns whose own scans are the beginning of it.
func indexScanOf(s KeySpace, keys []columnar.ColumnKey) (scan *tipb.Executor, kept []columnar.ColumnKey, at []int, err error) {
	longest := &tipb.IndexScan{}
	scans := make([]*tipb.IndexScan, len(keys))
	for i, key := range keys {
		scans[i] = &tipb.IndexScan{}
		if err := scans[i].Unmarshal([]byte(key)); err != nil {
			return nil, nil, nil, fmt.Errorf("key of a column: %w", err)
		}
		if len(scans[i].Columns) > len(longest.Columns) {
			longest = scans[i]
		}
	}
	for i, one := range scans {
		n, handles := len(one.Columns), len(one.PrimaryColumnIds)
		if n > 0 && handles <= len(longest.PrimaryColumnIds) && slices.Equal(one.PrimaryColumnIds, longest.PrimaryColumnIds[:handles]) &&
			slices.EqualFunc(one.Columns, longest.Columns[:n], func(a, b *tipb.ColumnInfo) bool { return proto.Equal(a, b) }) {
			kept, at = append(kept, keys[i]), append(at, n-1)
		}
	}
	all := *longest
	all.TableId, all.IndexId = s.table, s.index
	return &tipb.Executor{Tp: tipb.ExecType_TypeIndexScan, IdxScan: &all}, kept, at, nil
}
