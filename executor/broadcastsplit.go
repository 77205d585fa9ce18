package executor

import (
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
)

// KeyInterval assigns the keys from Low to High, both inclusive, to one part of a Broadcast.
type KeyInterval struct {
	Low, High int64
	Part      int
}

// Split divides the rows of b into n parts by a signed integer column. The intervals ascend, and overlap at most in their bounds.
// A row is copied once to each part that has an interval with its key. Rows with other keys or NULL are dropped. The caller closes
// the parts. ok is false if they do not fit in memory.
func (b *Broadcast) Split(col int, intervals []KeyInterval, n int) (parts []*Broadcast, ok bool) {
	lows := make([]int64, len(intervals))
	for i, in := range intervals {
		lows[i] = in.Low
	}
	for range n {
		parts = append(parts, &Broadcast{fields: b.fields, memory: b.memory})
	}
	s := newScatter(b.fields, n, stageBytes, func(i int, batch Batch) error { return parts[i].Add(batch) })
	var err error
	for _, batch := range b.batches {
		assignIntervals(batch.Cols[col].(*array.Int64), intervals, lows, s.rows)
		for i, sel := range s.rows {
			if len(sel) == batch.Rows && len(sel) >= column.BatchSize/4 {
				parts[i].batches, s.rows[i] = append(parts[i].batches, batch), sel[:0] // shared with b
			}
		}
		if err = s.add(batch); err != nil {
			break
		}
	}
	if err == nil {
		err = s.flush()
	}
	if err != nil { // there is no room
		for _, p := range parts {
			p.Close()
		}
		return nil, false
	}
	return parts, true
}

// assignIntervals appends to rows the rows of keys that belong to each part. lows has the Low of each interval.
func assignIntervals(keys *array.Int64, intervals []KeyInterval, lows []int64, rows [][]int32) {
	hasNulls := keys.NullN() > 0
	for row, v := range keys.Int64Values() {
		if hasNulls && keys.IsNull(row) {
			continue
		}
		for at := RangeOf(lows, v) - 1; at >= 0 && v <= intervals[at].High; at-- {
			part := intervals[at].Part
			if n := len(rows[part]); n == 0 || rows[part][n-1] != int32(row) {
				rows[part] = append(rows[part], int32(row))
			}
		}
	}
}
