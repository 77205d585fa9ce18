package coprocessor

import (
	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// coalescer puts small batches together: where a selection or a join leaves few rows of each, it would take longer to hand them to a sink, and to
// work on them there, than to copy them. The first batches go out as they are, as somebody may wait for the first rows alone; then twice as many
// make one each time.
type coalescer struct {
	cols    []*column.Builder
	rows    int
	batches int // that are in cols
	most    int // that make one

	smallRows int // see coalesceRows
	usage     optimization.Usage
}

const (
	coalesceMost  = 16
	coalesceRows  = column.BatchSize / 4 // of a small batch
	coalesceBytes = 64 << 10             // of the strings of a column that one is of
)

// newCoalescer returns nil, which accepts no batch, if the statement has disabled coalescing.
func newCoalescer(fields []*tipb.FieldType, x *expr.Context) *coalescer {
	if !x.Enabled(optimization.BatchCoalescing) {
		return nil
	}
	c := &coalescer{most: 1, smallRows: expr.Threshold(x, coalesceRows, 8)}
	for _, ft := range fields {
		c.cols = append(c.cols, column.NewBuilder(ft, 0))
	}
	return c
}

// add takes a batch, unless it is large or has to go out at once.
func (c *coalescer) add(b executor.Batch) (ok bool) {
	if c == nil || !c.isSmall(b) {
		return false
	}
	if c.most == 1 {
		c.most = 2
		return false
	}
	for i, a := range b.Cols {
		c.cols[i].AppendRows(a, b.Sel)
	}
	c.rows += b.Len()
	c.batches++
	c.usage.Record(optimization.BatchCoalescing)
	return true
}

func (c *coalescer) isSmall(b executor.Batch) bool {
	if b.Len() > c.smallRows {
		return false
	}
	for _, a := range b.Cols {
		if s, ok := a.(*array.Binary); ok && len(s.ValueBytes()) > coalesceBytes {
			return false
		}
	}
	return true
}

// isFull tells when it is time for take.
func (c *coalescer) isFull() bool {
	return c.batches >= c.most || c.rows > column.BatchSize-coalesceRows
}

// take gives what has come together, which is valid until the next add. It may have no rows.
func (c *coalescer) take() executor.Batch {
	if c == nil || c.batches == 0 {
		return executor.Batch{}
	}
	out := executor.Batch{Rows: c.rows, Cols: make([]arrow.Array, len(c.cols))}
	for i, b := range c.cols {
		out.Cols[i] = b.Array()
		b.Reset()
	}
	c.rows, c.batches, c.most = 0, 0, min(2*c.most, coalesceMost)
	return out
}
