package coprocessor

import (
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/storage/columnar"
)

// blockBatch presents columnar blocks as batches, one at a time. It loads columns on demand (late materialization), encoded or
// decoded, into buffers that the next block reuses.
type blockBatch struct {
	x         *expr.Context
	usage     optimization.Usage
	fields    []*tipb.FieldType
	block     *columnar.Block // the block of the current batch
	cols      []arrow.Array
	buffers   []columnar.Buffer
	times     []*localTimes
	counts    columnCounts
	blockRows int64 // in all blocks of the scan
	top       topBlocks
	// minMaxOnly means that zone maps may replace the rows, see needsOnlyMinMax. isMinMax means that they do in the current batch.
	minMaxOnly, isMinMax bool
	// descending means that the rows of a block are returned in reverse. order lists them.
	descending bool
	order      []int32
}

func newBlockBatch(fields []*tipb.FieldType, x *expr.Context) blockBatch {
	b := blockBatch{
		x: x, fields: fields, cols: make([]arrow.Array, len(fields)),
		buffers: make([]columnar.Buffer, len(fields)), times: make([]*localTimes, len(fields)),
	}
	for i, ft := range fields {
		b.times[i] = newLocalTimes(ft, x.Location)
	}
	return b
}

// forWorker returns a blockBatch for other blocks of the same scan.
func (b *blockBatch) forWorker(x *expr.Context) blockBatch {
	own := newBlockBatch(b.fields, x)
	own.blockRows, own.top, own.minMaxOnly, own.descending = b.blockRows, b.top, b.minMaxOnly, b.descending
	return own
}

// Scanned implements executor.ScanProgress.
func (b *blockBatch) Scanned() float64 { return float64(b.counts.rows) / float64(max(b.blockRows, 1)) }

// open makes a block the current batch. Its columns are loaded later.
func (b *blockBatch) open(block *columnar.Block) executor.Batch {
	b.usage.Record(optimization.ColumnarReplica)
	b.block = block
	clear(b.cols)
	var out executor.Batch
	if out, b.isMinMax = b.openMinMax(block); b.isMinMax {
		return out
	}
	out = executor.Batch{Cols: b.cols, Rows: block.Rows()}
	if b.descending {
		b.order = b.order[:0]
		for i := range out.Rows {
			b.order = append(b.order, int32(out.Rows-1-i))
		}
	}
	b.counts.rows += int64(out.Rows)
	b.counts.delta += int64(block.DeltaRows())
	return out
}

// loadColumn decodes a column of the current batch for the rows in sel, or for all rows if sel is nil.
func (b *blockBatch) loadColumn(col int, sel []int32) error {
	if b.isMinMax {
		return nil
	}
	if b.descending {
		sel = nil // reversal moves the rows
	}
	a, err := b.block.Selected(col, sel, &b.buffers[col])
	if err == nil {
		a, err = b.times[col].convert(column.Plain(a, &b.buffers[col].Buffer, sel), sel)
	}
	if err == nil && b.descending {
		a = column.Gather(a, b.order)
	}
	return b.set(col, a, err)
}

// loadEncoded loads a column in its stored encoding. It decodes the column instead if that needs time zone conversion or reversal.
func (b *blockBatch) loadEncoded(col int, sel []int32) error {
	if b.times[col] != nil || b.descending || b.isMinMax || !b.x.Enabled(optimization.EncodedExecution) {
		return b.loadColumn(col, sel)
	}
	a, err := b.block.Selected(col, sel, &b.buffers[col])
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
