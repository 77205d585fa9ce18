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

// coalescer implements batch coalescing (optimization.BatchCoalescing). If a selection or a join leaves few rows per batch, copying
// them into one batch is cheaper than sending and processing many small ones.
//
//	scan -> Selection or Join -> coalescer -> sink
//
// Precondition: the batch is small, see isSmall. The first small batch is sent unchanged, because the client may need only the
// first rows. After that, the number of batches combined into one doubles each time, up to coalesceBatchesMax.
type coalescer struct {
	fields  []*tipb.FieldType
	cols    []*column.Builder // nil until a batch is buffered
	rows    int
	batches int // input batches buffered in cols
	target  int // input batches per output batch

	smallRows int // see coalesceRows
	usage     optimization.Usage
}

const (
	coalesceBatchesMax = 16
	coalesceRows       = column.BatchSize / 4 // maximum rows of a small batch
	coalesceBytes      = 64 << 10             // maximum string bytes in one column of a small batch
)

// newCoalescer returns nil, which accepts no batch, if the statement has disabled coalescing.
func newCoalescer(fields []*tipb.FieldType, x *expr.Context) *coalescer {
	if !x.Enabled(optimization.BatchCoalescing) {
		return nil
	}
	return &coalescer{fields: fields, target: 1, smallRows: expr.Threshold(x, coalesceRows, 8)}
}

// add buffers b and reports true, unless b is large or must be sent immediately.
func (c *coalescer) add(b executor.Batch) (ok bool) {
	if c == nil || !c.isSmall(b) {
		return false
	}
	if c.target == 1 {
		c.target = 2
		return false
	}
	for _, ft := range c.fields[len(c.cols):] {
		c.cols = append(c.cols, column.NewBuilder(ft, 0))
	}
	for i, a := range b.Cols {
		if c.batches == 0 {
			c.cols[i].Reset()
		}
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

// isFull reports whether the caller should flush.
func (c *coalescer) isFull() bool {
	return c.batches >= c.target || c.rows > column.BatchSize-coalesceRows
}

// flush returns the buffered rows, possibly none. The batch is valid until the next add.
func (c *coalescer) flush() executor.Batch {
	if c == nil || c.batches == 0 {
		return executor.Batch{}
	}
	out := executor.Batch{Rows: c.rows, Cols: make([]arrow.Array, len(c.cols))}
	for i, b := range c.cols {
		out.Cols[i] = b.Array()
	}
	c.rows, c.batches, c.target = 0, 0, min(2*c.target, coalesceBatchesMax)
	return out
}
