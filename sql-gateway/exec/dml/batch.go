package dml

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/codec/row"
)

// Batch builds rows of a table in columns, from which it encodes their records. Keys are encoded from rows of datums, by the same
// code as those of other statements. These rows need values only in the key columns.
type Batch struct {
	// Columns has a builder for each column of the table. All hold values in their stored form, which has TIMESTAMPs in UTC.
	Columns []*column.Builder
	// Keys lists the columns of the handle and the indexes, and the AUTO_INCREMENT column.
	Keys []int

	tg      *target
	encoder *row.BatchEncoder
	records kvbatch.Strings
}

// NewBatch returns an empty batch, or nil if the records of t cannot be encoded from columns.
func (t *Table) NewBatch() *Batch {
	if t.HasExpressions || t.HasPartitions || t.HasPostings {
		return nil
	}
	b := &Batch{Keys: slices.Clone(t.HandleColumns), tg: t.tg}
	var stored []row.BatchColumn
	for i, f := range t.tg.fields {
		b.Columns = append(b.Columns, column.NewBuilder(f.ft, 0))
		if f.inRow {
			stored = append(stored, row.BatchColumn{ID: f.ID, Type: f.ft, At: i})
		}
	}
	for _, ix := range t.Indexes {
		for _, part := range ix.Columns {
			b.Keys = append(b.Keys, part.Offset)
		}
	}
	if t.HasAutoIncrement {
		b.Keys = append(b.Keys, t.tg.autoInc)
	}
	slices.Sort(b.Keys)
	b.Keys = slices.Compact(b.Keys)
	if b.encoder = row.NewBatchEncoder(stored); b.encoder == nil {
		return nil
	}
	return b
}

// Reset removes all rows.
func (b *Batch) Reset() {
	for _, c := range b.Columns {
		c.Reset()
	}
	b.records.Reset()
}

// Append appends a value, as a row of datums has it, to a column.
func (b *Batch) Append(offset int, d *datum.Datum) error {
	stored, err := b.tg.stored(b.tg.fields[offset], *d)
	if err != nil {
		return err
	}
	return stored.AppendTo(b.Columns[offset])
}

// Arrays returns the columns. They are valid until Reset.
func (b *Batch) Arrays() []arrow.Array {
	arrays := make([]arrow.Array, len(b.Columns))
	for i, c := range b.Columns {
		arrays[i] = c.Array()
	}
	return arrays
}

// EncodeRecords encodes the values of the batch's rows. It returns false if one is too large to be encoded from columns.
func (b *Batch) EncodeRecords() bool {
	return b.encoder.Encode(&b.records, column.Batch{Cols: b.Arrays(), Rows: b.Columns[0].Len()})
}

// Encode is Table.Encode for row i after EncodeRecords. r needs only the key columns. The result is valid until Reset.
func (b *Batch) Encode(i int, r []datum.Datum, rowID int64) (EncodedRow, error) {
	e, err := b.tg.encodeOld(r, rowID)
	e.Record.Value = b.records.At(i)
	return e, err
}
