package coprocessor

import (
	"bytes"
	"errors"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
)

// looseReader implements a loose index scan. Of the keys that share their first columns it returns the first few, and the last if
// that is needed, and seeks past the others. The aggregation above the scan is unchanged, so it does not matter which further keys
// are returned. The NULLs of the next column are a group of their own, so that the least other value is returned too.
type looseReader struct {
	r       *rangeReader
	start   int  // the length of the keys' table or index prefix
	columns int  // the number of key columns that a group shares
	min     bool // the least value of the next column is needed
	max     bool // the greatest one is needed
	steps   int  // the number of keys of a group that are read before a seek

	group    []byte // the prefix of the current group
	desc     bool   // the next column is in descending form, so the current group ends before the NULLs with its prefix
	returned int    // the keys of the current group so far
	key, val []byte // a copy of the last key returned, and the value of a group's last key
}

// looseSteps is looseReader.steps. Groups that are no larger need no seek.
const looseSteps = 4

// newLooseReader returns nil unless scan is ascending and directly below a StreamAgg that needs only the ends of each group of
// keys. That holds if the aggregation has only MIN, MAX and FIRST functions, and uses only key columns in their own collations. The
// gateway chooses StreamAgg where it expects few groups; a store of an earlier release reads all keys for the same result.
func (r *dagRun) newLooseReader(scan *tipb.Executor, reader *rangeReader) *looseReader {
	if r.root == scan || reader.opts.Desc || reader.raw != nil || reader.paged || r.dag.GetCollectRangeCounts() {
		return nil
	}
	above := parentOf(r.root, scan)
	if above.GetTp() != tipb.ExecType_TypeStreamAgg || len(above.Aggregation.GetGroupBy()) == 0 || executor.IsKeyValueScan(scan) {
		return nil
	}
	l := &looseReader{r: reader, start: len(tablekey.RecordPrefix(0)), steps: expr.Threshold(r.env.Expr, looseSteps, 1)}
	if scan.IdxScan != nil {
		l.start = len(tablekey.IndexPrefix(0, 0))
	}
	// use extends the groups to a column, or up to it if only its least or greatest value is needed.
	use := func(e *tipb.Expr, extreme bool) bool {
		at, info := keyPosition(scan, e)
		if info == nil {
			return false
		}
		if !extreme || !r.followsKeyOrder(info) {
			at++
		}
		l.columns = max(l.columns, at)
		return true
	}
	for _, e := range above.Aggregation.GroupBy {
		if !use(e, false) {
			return nil
		}
	}
	for _, f := range above.Aggregation.AggFunc {
		extreme := f.GetTp() == tipb.ExprType_Min || f.GetTp() == tipb.ExprType_Max
		if !extreme && f.GetTp() != tipb.ExprType_First || len(f.Children) != 1 || !use(f.Children[0], extreme) {
			return nil
		}
		l.min, l.max = l.min || f.Tp == tipb.ExprType_Min, l.max || f.Tp == tipb.ExprType_Max
	}
	return l
}

// keyPosition returns the position in the scan's keys of the column that e refers to. info is nil if e is anything else.
func keyPosition(scan *tipb.Executor, e *tipb.Expr) (at int, info *tipb.ColumnInfo) {
	columns := scan.GetTblScan().GetColumns()
	if scan.IdxScan != nil {
		columns = scan.IdxScan.Columns
	}
	offset, _, err := memcmp.DecodeInt64(e.GetVal())
	if e.GetTp() != tipb.ExprType_ColumnRef || err != nil || offset < 0 || offset >= int64(len(columns)) {
		return 0, nil
	}
	at, info = int(offset), columns[offset]
	if scan.IdxScan == nil {
		at = slices.Index(scan.GetTblScan().GetPrimaryColumnIds(), info.GetColumnId())
	} else if at >= len(columns)-max(len(scan.IdxScan.PrimaryColumnIds), 1) { // the handle
		return 0, nil
	}
	if at < 0 || info.GetPkHandle() || info.GetColumnId() < 0 || len(scan.GetTblScan().GetPrimaryPrefixColumnIds()) > 0 ||
		e.FieldType.GetCollate() != info.GetCollation() {
		return 0, nil
	}
	return at, info
}

// followsKeyOrder reports whether MIN and MAX order the values of a column as its keys do.
func (r *dagRun) followsKeyOrder(info *tipb.ColumnInfo) bool {
	switch info.Tp {
	case column.TypeEnum, column.TypeSet, column.TypeBit, column.TypeJSON:
		return false
	}
	return !dependsOnTimeZone(&tipb.FieldType{Tp: info.Tp}, r.env.Expr.Location)
}

// Next implements executor.KVIterator.
func (l *looseReader) Next() (key, val []byte, ok bool, err error) {
	if l.returned >= l.steps {
		l.returned = 0
		if ok, err = l.skipGroup(); ok || err != nil {
			return l.key, l.val, ok && err == nil, err
		}
	}
	if key, val, ok, err = l.r.Next(); !ok || err != nil {
		return nil, nil, false, err
	}
	if l.returned == 0 || !bytes.HasPrefix(key, l.group) || l.desc && beginsWithNull(key[len(l.group):]) {
		l.group, l.returned = append(l.group[:0], l.groupOf(key)...), 0
		l.desc = datum.IsDescending(key[len(l.group):]) && !beginsWithNull(key[len(l.group):])
	}
	if len(l.group) > 0 {
		l.key = append(l.key[:0], key...)
		l.returned++
	}
	return key, val, true, nil
}

// groupOf returns the prefix that key shares with its group, or nil if it has too few columns.
func (l *looseReader) groupOf(key []byte) []byte {
	rest := key[min(l.start, len(key)):]
	for range l.columns {
		if len(rest) == 0 {
			return nil
		}
		var err error
		if rest, err = datum.Skip(rest); err != nil {
			return nil // the scan reports the error
		}
	}
	if beginsWithNull(rest) {
		rest = rest[1:]
	}
	return key[:len(key)-len(rest)]
}

// beginsWithNull reports whether datums begins with NULL.
func beginsWithNull(datums []byte) bool {
	return len(datums) > 0 && (datums[0] == datum.FlagNull || datums[0] == datum.FlagNullDesc)
}

// skipGroup moves past the rest of the current group within the open range. found reports that l.key and l.val are its last pair.
func (l *looseReader) skipGroup() (found bool, err error) {
	r := l.r
	if !r.open {
		return false, nil
	}
	rest := &coprocessor.KeyRange{Start: tablekey.PrefixNext(l.group), End: r.ranges[r.next-1].End}
	needsLast := l.max
	if l.desc {
		rest.Start, needsLast = append(slices.Clone(l.group), datum.FlagNullDesc), l.min
	}
	if len(rest.Start) == 0 {
		return false, nil
	}
	atEnd := len(rest.End) > 0 && bytes.Compare(rest.Start, rest.End) >= 0
	if atEnd {
		rest.Start = rest.End
	}
	if needsLast {
		if found, err = l.readLast(&coprocessor.KeyRange{Start: append(slices.Clone(l.key), 0), End: rest.Start}); err != nil {
			return false, err
		}
	}
	return found, r.narrowTo(rest)
}

// readLast copies the last pair of a range to l.key and l.val, if there is one.
func (l *looseReader) readLast(kr *coprocessor.KeyRange) (found bool, err error) {
	if bytes.Compare(kr.Start, kr.End) >= 0 {
		return false, nil
	}
	opts := l.r.opts
	opts.Desc = true
	back := newRangeReader(l.r.snap, []*coprocessor.KeyRange{kr}, 0, opts)
	back.writes = l.r.writes
	key, val, found, err := back.Next()
	if found {
		l.key, l.val = append(l.key[:0], key...), append(l.val[:0], val...)
		l.r.note(key, val)
	}
	err = errors.Join(err, back.close())
	addStats(&l.r.stats, back.Stats())
	return found, err
}
