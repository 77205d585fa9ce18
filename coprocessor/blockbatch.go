package coprocessor

import (
	"context"
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/storage/columnar"
)

// blockBatch makes batches of blocks, one after another. Columns are read when they are asked for, encoded or not, into memory that the next
// block's take over.
type blockBatch struct {
	x       *expr.Context
	usage   optimization.Usage
	fields  []*tipb.FieldType
	block   *columnar.Block // the last batch
	cols    []arrow.Array
	buffers []column.Buffer
	times   []*localTimes
	counts  columnCounts
	top     topBlocks
	// ends: bounds do instead of rows, see readsEnds. atEnds: the last batch has bounds.
	ends, atEnds bool
	// descending: the rows of a block come from the last to the first, which order lists.
	descending bool
	order      []int32
}

func newBlockBatch(fields []*tipb.FieldType, x *expr.Context) blockBatch {
	b := blockBatch{
		x: x, fields: fields, cols: make([]arrow.Array, len(fields)),
		buffers: make([]column.Buffer, len(fields)), times: make([]*localTimes, len(fields)),
	}
	for i, ft := range fields {
		b.times[i] = newLocalTimes(ft, x.Location)
	}
	return b
}

// open makes a block, or the part that it stands for, the batch; its columns are yet to be loaded.
func (b *blockBatch) open(block *columnar.Block) executor.Batch {
	b.usage.Record(optimization.ColumnarReplica)
	b.block = block
	clear(b.cols)
	var out executor.Batch
	if out, b.atEnds = b.openEnds(block); b.atEnds {
		return out
	}
	out = executor.Batch{Cols: b.cols, Rows: block.Rows()}
	from, to := block.Part()
	if b.descending {
		from, to = out.Rows-to, out.Rows-from
		b.order = b.order[:0]
		for i := range out.Rows {
			b.order = append(b.order, int32(out.Rows-1-i))
		}
	}
	if b.counts.rows += int64(to - from); to-from < out.Rows {
		out.Sel = column.Ascending(to)[from:]
	}
	return out
}

// loadColumn sets a column of the batch, at the rows of sel, or at all if that is nil.
func (b *blockBatch) loadColumn(col int, sel []int32) error {
	if b.atEnds {
		return nil
	}
	if b.times[col] != nil || b.descending {
		sel = nil // others may be no times, or are elsewhere
	}
	a, err := b.block.Column(col, &b.buffers[col])
	if err == nil {
		a, err = b.times[col].convert(column.Plain(a, &b.buffers[col], sel))
	}
	if err == nil && b.descending {
		a = column.Gather(a, b.order)
	}
	return b.set(col, a, err)
}

// loadEncoded sets a column of the batch as it is stored, if its values do not depend on the session, and are in that order.
func (b *blockBatch) loadEncoded(col int, sel []int32) error {
	if b.times[col] != nil || b.descending || b.atEnds || !b.x.Enabled(optimization.EncodedExecution) {
		return b.loadColumn(col, sel)
	}
	a, err := b.block.Column(col, &b.buffers[col])
	if column.IsEncoded(a) {
		b.usage.Record(optimization.EncodedExecution)
	}
	return b.set(col, a, err)
}

func (b *blockBatch) set(col int, a arrow.Array, err error) error {
	if err != nil {
		return fmt.Errorf("load a column: %w", err)
	}
	b.cols[col] = a
	b.counts.bytes += uint64(column.SizeOf(a))
	return nil
}

// nextLoaded is the next batch of a scan with all of its columns.
func nextLoaded(ctx context.Context, s executor.Scan) (executor.Batch, error) {
	b, err := s.NextRows(ctx)
	if err != nil {
		return executor.Batch{}, err
	}
	for i := range b.Cols {
		if err := s.Load(i, nil); err != nil {
			return executor.Batch{}, err
		}
	}
	return b, nil
}
