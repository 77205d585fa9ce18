package record

import (
	"fmt"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Decoder makes values of the records of a table. It is worth keeping: it learns how rows are stored. One goroutine.
type Decoder struct {
	zone  *time.Location
	dec   *row.Decoder
	out   []*column.Builder
	pairs kvbatch.Pairs
}

// Column is a column of a table as records have it. Offset -1 is the hidden row id.
func Column(t *schema.Table, offset int) row.Column {
	info := t.ColumnInfo(offset)
	return row.Column{ID: info.ColumnId, Type: executor.ColumnType(info), Default: info.DefaultVal, PKHandle: info.PkHandle}
}

// NewDecoder makes a decoder for some columns. primary are the ids of the columns of a key that is not an integer, and zone is what TIMESTAMPs are
// converted to.
func NewDecoder(columns []row.Column, primary []int64, zone *time.Location) (*Decoder, error) {
	dec, err := row.NewDecoder(columns, primary, zone)
	d := &Decoder{zone: zone, dec: dec, out: make([]*column.Builder, len(columns))}
	for i, c := range columns {
		d.out[i] = column.NewBuilder(c.Type, 1)
	}
	return d, err
}

// Zone is the time zone of the values.
func (d *Decoder) Zone() *time.Location { return d.zone }

// Decode decodes one record, whose values Value gives until the next one.
func (d *Decoder) Decode(handle, val []byte) error {
	for _, b := range d.out {
		b.Reset()
	}
	return d.dec.Decode(handle, val, d.out)
}

// Value is that of a column in the record that was decoded last.
func (d *Decoder) Value(column int) datum.Datum { return datum.FromBuilder(d.out[column], 0) }

// Batch decodes all records of an iterator to a dense batch. Unless it is kept, it is good until the decoder is used again.
func (d *Decoder) Batch(it *Iterator, kept bool) (b column.Batch, err error) {
	d.pairs.Reset()
	for {
		key, val, ok, err := it.Next()
		if err != nil {
			return b, err
		}
		if !ok {
			break
		}
		d.pairs.Append(key, val)
	}
	if b.Rows = d.pairs.Len(); b.Rows == 0 {
		return b, nil
	}
	if err := d.dec.Start(&d.pairs); err != nil {
		return b, fmt.Errorf("record %x: %w", d.pairs.Keys.At(0), err)
	}
	b.Cols = make([]arrow.Array, len(d.out))
	for i, out := range d.out {
		out.Reset()
		if err := d.dec.Load(i, nil, out); err != nil {
			return b, fmt.Errorf("records from %x on: %w", d.pairs.Keys.At(0), err)
		}
		if kept {
			b.Cols[i] = out.Detach()
		} else {
			b.Cols[i] = out.Array()
		}
	}
	return b, nil
}
