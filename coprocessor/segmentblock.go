package coprocessor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/storage/columnar"
)

// segmentBlock is a block of a columnar segment while it is converted from rows to columns. It buffers key-value pairs, and is the
// iterator of the scan that decodes them.
//
// One goroutine owns it at a time: the builder while it reads rows, then the goroutine that removes it from segmentBuilder.todo,
// and the builder again once decoded is closed.
type segmentBlock struct {
	pairs   []*kvbatch.Pairs // read but not yet decoded
	next    int              // index of the current batch in pairs
	row     int              // index of the next row in that batch
	spare   []*kvbatch.Pairs // empty batches for reuse
	scan    executor.ResumableScan
	at      []int // for each column, its index in the scan's output
	columns []*column.Builder
	rows    int
	marks   [][]byte // the key of every columnar.MarkRows-th row
	encoded columnar.EncodedBlock

	decoded chan struct{} // closed once all rows are encoded, or err is set
	err     error
}

const (
	// pairsBytesMax is the size at which buffered rows are decoded early. Rows may be large because of columns that are not being
	// built.
	pairsBytesMax = 4 << 20
	// blockBytesMax bounds the memory of a block under construction. Rows that large would gain little from a columnar format.
	blockBytesMax = 64 << 20
)

var errTooLarge = fmt.Errorf("a block of %d rows exceeds %d bytes", column.BatchSize, blockBytesMax)

var (
	_ executor.BatchIterator   = (*segmentBlock)(nil)
	_ executor.BoundedIterator = (*segmentBlock)(nil)
)

// newBlock returns an empty block.
func (b *segmentBuilder) newBlock() (k *segmentBlock, err error) {
	if last := len(b.free) - 1; last >= 0 {
		k, b.free = b.free[last], b.free[:last]
		return k, nil
	}
	k = &segmentBlock{at: b.at}
	for _, ft := range b.types {
		k.columns = append(k.columns, column.NewBuilder(ft, column.BatchSize))
	}
	k.scan, err = newScan(b.scan, k, &expr.Context{Location: time.UTC, Warnings: &expr.Warnings{}})
	return k, err
}

// emptyBatch returns a batch to read rows into.
func (k *segmentBlock) emptyBatch() *kvbatch.Pairs {
	last := len(k.spare) - 1
	if last < 0 {
		return new(kvbatch.Pairs)
	}
	pairs := k.spare[last]
	k.spare = k.spare[:last]
	return pairs
}

// add buffers a batch of rows and records the keys at the marks.
func (k *segmentBlock) add(pairs *kvbatch.Pairs) {
	if pairs.Len() == 0 {
		k.spare = append(k.spare, pairs)
		return
	}
	for i := range pairs.Len() {
		if (k.rows+i)%columnar.MarkRows == 0 {
			k.marks = append(k.marks, bytes.Clone(pairs.Keys.At(i)))
		}
	}
	k.rows += pairs.Len()
	k.pairs = append(k.pairs, pairs)
}

// pendingBytes returns the size of the rows that are not decoded yet.
func (k *segmentBlock) pendingBytes() (n int) {
	for _, pairs := range k.pairs {
		n += pairs.Bytes()
	}
	return n
}

// decode appends the buffered rows to the block's columns.
func (k *segmentBlock) decode(ctx context.Context) error {
	k.scan.Resume()
	for {
		batch, err := k.scan.Next(ctx)
		if errors.Is(err, io.EOF) {
			k.spare, k.pairs, k.next = append(k.spare, k.pairs...), k.pairs[:0], 0
			return nil
		}
		if err != nil {
			return err
		}
		var size int64
		for i, col := range k.columns {
			col.AppendRows(batch.Cols[k.at[i]], nil)
			size += col.Bytes()
		}
		if size > blockBytesMax {
			return errTooLarge
		}
	}
}

// Next implements executor.KVIterator.
func (k *segmentBlock) Next() (key, val []byte, ok bool, err error) {
	if k.next == len(k.pairs) {
		return nil, nil, false, nil
	}
	pairs := k.pairs[k.next]
	key, val = pairs.Keys.At(k.row), pairs.Values.At(k.row)
	if k.row++; k.row == pairs.Len() {
		k.next, k.row = k.next+1, 0
	}
	return key, val, true, nil
}

// NextBatch implements executor.BatchIterator. It swaps buffers with b instead of copying the rows.
func (k *segmentBlock) NextBatch(b *kvbatch.Pairs, _ int) (more bool, err error) {
	if k.next == len(k.pairs) {
		return false, nil
	}
	pairs := k.pairs[k.next]
	*b, *pairs = *pairs, *b
	pairs.Reset()
	k.next++
	return true, nil
}

// PairsMost implements executor.BoundedIterator.
func (k *segmentBlock) PairsMost() (n int, ok bool) { return column.BatchSize, true }

func (k *segmentBlock) arrays() []arrow.Array {
	cols := make([]arrow.Array, len(k.columns))
	for i, col := range k.columns {
		cols[i] = col.Array()
	}
	return cols
}

// reset empties the block for reuse.
func (k *segmentBlock) reset() {
	for _, col := range k.columns {
		col.Reset()
	}
	k.rows, k.marks = 0, nil
}
