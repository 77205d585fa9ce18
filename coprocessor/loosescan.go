package coprocessor

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/storage/columnar/replicas"
)

// looseReader implements a loose index scan. Of the keys that share their first columns it returns the first few, and the last if
// that is needed, and seeks past the others. The executor above the scan is unchanged, so it does not matter which further keys
// are returned.
type looseReader struct {
	r       *rangeReader
	start   int // the length of the keys' table or index prefix
	columns int // the number of key columns that a group shares
	// The first keep keys of a group are returned. Then drop keys are read and dropped before a seek.
	keep, drop uint64
	// The least or greatest value of the next column is needed. Its NULLs are then a group of their own.
	min, max bool
	// zone is set if that column is a TIMESTAMP outside UTC. Its extremes are those of the wall-clock time, which keys do not have
	// in order within a repeated hour. Each end of a group therefore extends to the nearest key outside such an hour.
	zone *time.Location

	group    []byte // the prefix of the current group
	desc     bool   // the next column is in descending form, so the current group ends before the NULLs with its prefix
	seen     uint64 // the keys of the current group so far
	key, val []byte // a copy of the last key returned, and the value of a group's last key
}

// looseSteps is the number of keys that are read in the hope that the group ends without a seek.
const looseSteps = 4

// newLooseReader returns nil unless the executor directly above scan needs only the ends of each group of keys, and uses only key
// columns in their own collations to form them. That may be a Limit with PartitionBy or, above an ascending scan, a StreamAgg with
// only MIN, MAX and FIRST functions. The gateway chooses StreamAgg where it expects few groups.
func (r *dagRun) newLooseReader(scan *tipb.Executor, reader *rangeReader) *looseReader {
	if r.root == scan || reader.raw != nil || reader.paged || r.dag.GetCollectRangeCounts() || executor.IsKeyValueScan(scan) {
		return nil
	}
	var l looseReader
	var groupBy, functions []*tipb.Expr
	switch above, steps := parentOf(r.root, scan), expr.Threshold[uint64](r.env.Expr, looseSteps, 1); {
	case above.GetTp() == tipb.ExecType_TypeLimit:
		l.keep, l.drop = max(above.Limit.GetLimit(), 1), steps
		for _, item := range above.Limit.GetPartitionBy() {
			groupBy = append(groupBy, item.GetExpr())
		}
	case above.GetTp() == tipb.ExecType_TypeStreamAgg && !reader.opts.Desc:
		l.keep, groupBy, functions = steps, above.Aggregation.GetGroupBy(), above.Aggregation.GetAggFunc()
	}
	// use extends the groups to a column, or up to it if only its least or greatest value is needed.
	use := func(e *tipb.Expr, extreme bool) bool {
		at, info := keyPosition(scan, e)
		if info == nil {
			return false
		}
		if !extreme || !followsKeyOrder(info) {
			at++
		} else if dependsOnTimeZone(&tipb.FieldType{Tp: info.Tp}, r.env.Expr.Location) {
			l.zone = r.env.Expr.Location
		}
		l.columns = max(l.columns, at)
		return true
	}
	if len(groupBy) == 0 || slices.ContainsFunc(groupBy, func(e *tipb.Expr) bool { return !use(e, false) }) {
		return nil
	}
	for _, f := range functions {
		extreme := f.GetTp() == tipb.ExprType_Min || f.GetTp() == tipb.ExprType_Max
		if !extreme && f.GetTp() != tipb.ExprType_First || len(f.Children) != 1 || !use(f.Children[0], extreme) {
			return nil
		}
		l.min, l.max = l.min || f.Tp == tipb.ExprType_Min, l.max || f.Tp == tipb.ExprType_Max
	}
	if l.r, l.start = reader, len(tablekey.RecordPrefix(0)); scan.IdxScan != nil {
		l.start = len(tablekey.IndexPrefix(0, 0))
	}
	return new(l) // &l would allocate for every scan
}

// keyPosition returns the position in the scan's keys of the column that e refers to. info is nil if e is anything else.
func keyPosition(scan *tipb.Executor, e *tipb.Expr) (at int, info *tipb.ColumnInfo) {
	columns := replicas.ScannedColumns(scan)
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

// followsKeyOrder reports whether MIN and MAX order the values of a column as its keys do, except in a repeated hour.
func followsKeyOrder(info *tipb.ColumnInfo) bool {
	switch info.Tp {
	case column.TypeEnum, column.TypeSet, column.TypeBit, column.TypeJSON:
		return false
	}
	return true
}

// isAmbiguous reports whether key, which is in the current group, continues with a time in a repeated hour of l.zone.
func (l *looseReader) isAmbiguous(key []byte) bool {
	if l.zone == nil || len(key) == len(l.group) {
		return false
	}
	var room [9]byte
	next, _, err := datum.AppendAscending(room[:0], key[len(l.group):])
	if err != nil || len(next) != len(room) || next[0] != datum.FlagUint {
		return false
	}
	local, _, err := value.Time(binary.BigEndian.Uint64(next[1:])).Local(l.zone)
	return err == nil && local.ComesTwice(l.zone)
}

// Next implements executor.KVIterator.
func (l *looseReader) Next() (key, val []byte, ok bool, err error) {
	for {
		if l.seen >= l.keep && l.seen-l.keep >= l.drop {
			l.seen = 0
			if ok, err = l.skipGroup(); ok || err != nil {
				return l.key, l.val, ok && err == nil, err
			}
		}
		if key, val, ok, err = l.r.Next(); !ok || err != nil {
			return nil, nil, false, err
		}
		if l.seen == 0 || !bytes.HasPrefix(key, l.group) || l.desc && beginsWithNull(key[len(l.group):]) {
			if l.seen = 0; !l.beginGroup(key) {
				return key, val, true, nil // the scan reports the error
			}
		}
		if !l.isAmbiguous(key) {
			l.seen++
		}
		if l.seen <= l.keep {
			l.key = append(l.key[:0], key...)
			return key, val, true, nil
		}
	}
}

// beginGroup makes the group of key the current one. It returns false if key has too few columns.
func (l *looseReader) beginGroup(key []byte) bool {
	rest := key[min(l.start, len(key)):]
	for range l.columns {
		if len(rest) == 0 {
			return false
		}
		var err error
		if rest, err = datum.Skip(rest); err != nil {
			return false
		}
	}
	if l.min || l.max {
		if beginsWithNull(rest) {
			rest = rest[1:]
		}
		l.desc = datum.IsDescending(rest) && !beginsWithNull(rest)
	}
	l.group = append(l.group[:0], key[:len(key)-len(rest)]...)
	return true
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
	if r.opts.Desc {
		return false, r.narrowTo(&coprocessor.KeyRange{Start: r.ranges[r.next-1].Start, End: slices.Clone(l.group)})
	}
	rest := &coprocessor.KeyRange{Start: tablekey.PrefixNext(l.group), End: r.ranges[r.next-1].End}
	needsLast := l.max
	if l.desc {
		rest.Start, needsLast = append(slices.Clone(l.group), datum.FlagNullDesc), l.min
	}
	if len(rest.Start) == 0 {
		return false, nil
	}
	if len(rest.End) > 0 && bytes.Compare(rest.Start, rest.End) >= 0 {
		rest.Start = rest.End
	}
	if needsLast {
		if found, err = l.readLast(rest); err != nil {
			return false, err
		}
	}
	return found, r.narrowTo(rest)
}

// readLast copies the last pair between l.key and rest to l.key and l.val, if there is one. Ambiguous keys at the end become part
// of rest instead.
func (l *looseReader) readLast(rest *coprocessor.KeyRange) (found bool, err error) {
	kr := &coprocessor.KeyRange{Start: append(slices.Clone(l.key), 0), End: rest.Start}
	if bytes.Compare(kr.Start, kr.End) >= 0 {
		return false, nil
	}
	opts := l.r.opts
	opts.Desc = true
	back := newRangeReader(l.r.snap, []*coprocessor.KeyRange{kr}, 0, opts)
	back.writes = l.r.writes
	key, val, found, err := back.Next()
	for found && l.isAmbiguous(key) {
		rest.Start = slices.Clone(key)
		key, val, found, err = back.Next()
	}
	if found {
		l.key, l.val = append(l.key[:0], key...), append(l.val[:0], val...)
		l.r.note(key, val)
	}
	err = errors.Join(err, back.close())
	addStats(&l.r.stats, back.Stats())
	return found, err
}
