package coprocessor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/columnar/replicas"
)

// NewColumnDecoder is the columnar.NewDecoder for the store in Options.Columnar. It decodes rows with the same operators as a row
// scan, with TIMESTAMPs in UTC.
func NewColumnDecoder(key []byte, columns []columnar.ColumnKey) (columnar.Decoder, error) {
	space, ok := replicas.SpaceAt(key)
	if !ok {
		return nil, fmt.Errorf("key %x is not in a table or an index", key)
	}
	scan, kept, at, err := replicas.ScanOf(space, columns)
	if err != nil {
		return nil, err
	}
	if len(kept) < len(columns) {
		return nil, errors.New("the columns are of different definitions of the table or index")
	}
	d := &columnDecoder{columns: columns, at: at}
	if d.scan, err = newScan(scan, &d.input, &expr.Context{Location: time.UTC, Warnings: &expr.Warnings{}}); err != nil {
		return nil, err
	}
	return d, nil
}

type columnDecoder struct {
	input   pairsInput
	scan    executor.ResumableScan
	columns []columnar.ColumnKey
	at      []int // for each column, its index in the scan's output
}

// Types implements columnar.Decoder.
func (d *columnDecoder) Types() []*tipb.FieldType {
	types := make([]*tipb.FieldType, len(d.at))
	for i, at := range d.at {
		types[i] = d.scan.Fields()[at]
	}
	return types
}

// Decode implements columnar.Decoder.
func (d *columnDecoder) Decode(rows *kvbatch.Pairs, to []*column.Builder) error {
	d.input.rows = rows
	d.scan.Resume()
	batch, err := d.scan.NextRows(context.Background())
	if d.input.rows = nil; errors.Is(err, io.EOF) {
		return nil
	}
	if err != nil {
		return err
	}
	for i, at := range d.at {
		if err := d.scan.Load(at, nil); err != nil {
			return &columnar.ColumnError{Column: d.columns[i], Err: err}
		}
		to[i].AppendRows(batch.Cols[at], nil)
	}
	return nil
}

// pairsInput passes one batch of rows to a scan.
type pairsInput struct{ rows *kvbatch.Pairs }

var _ executor.BatchIterator = (*pairsInput)(nil)

// NextBatch implements executor.BatchIterator. It swaps buffers with b instead of copying the rows.
func (in *pairsInput) NextBatch(b *kvbatch.Pairs, _ int) (more bool, err error) {
	*b, *in.rows = *in.rows, *b
	return false, nil
}

// Next implements executor.KVIterator. Scans do not call it on a BatchIterator.
func (in *pairsInput) Next() (key, val []byte, ok bool, err error) {
	return nil, nil, false, errors.New("rows for a columnar segment are decoded in batches")
}
