package record

import (
	"fmt"
	"slices"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Decoder decodes the records of a table into values. Reusing one is faster, because it caches the layout of the stored rows. It is
// not safe for concurrent use.
type Decoder struct {
	zone    *time.Location
	dec     *row.Decoder
	out     []*column.Builder
	pairs   kvbatch.Pairs
	aliased [][]byte      // see row.Decoder.DecodeAliased
	cols    []arrow.Array // of the last batch that was not detached
}

// Column returns the storage description of the column of t at offset. Offset -1 is the hidden row ID.
func Column(t *schema.Table, offset int) row.Column {
	info := t.ColumnInfo(offset)
	return row.Column{ID: info.ColumnId, Type: executor.ColumnType(info), Default: info.DefaultVal, PKHandle: info.PkHandle}
}

// NewDecoder returns a decoder for the given columns. primary lists the column IDs of a common handle (a non-integer primary key).
// TIMESTAMP values are converted to zone.
func NewDecoder(columns []row.Column, primary []int64, zone *time.Location) (*Decoder, error) {
	dec, err := row.NewDecoder(columns, primary, zone)
	d := &Decoder{zone: zone, dec: dec, out: make([]*column.Builder, len(columns))}
	for i, c := range columns {
		d.out[i] = column.NewBuilder(c.Type, 1)
	}
	return d, err
}

// Zone returns the time zone of decoded TIMESTAMP values.
func (d *Decoder) Zone() *time.Location { return d.zone }

// Decode decodes one record. Value returns its values until the decoder is used again, or val changes.
func (d *Decoder) Decode(handle, val []byte) error {
	for _, b := range d.out {
		b.Reset()
	}
	if d.aliased == nil {
		d.aliased = make([][]byte, len(d.out))
	}
	return d.dec.DecodeAliased(handle, val, d.out, d.aliased)
}

// Value returns the value of a column of the last decoded record.
func (d *Decoder) Value(col int) datum.Datum {
	switch cell := slices.Clip(d.aliased[col]); {
	case cell == nil:
		return datum.FromBuilder(d.out[col], 0)
	case d.out[col].Type.Tp == column.TypeJSON:
		return datum.NewJSON(cell)
	default:
		return datum.NewBytes(cell)
	}
}

// InRecord reports whether the result of Value aliases the record instead of the decoder.
func (d *Decoder) InRecord(col int) bool { return d.aliased[col] != nil }

// Batch decodes all records of it into a dense batch. Unless detach is true, the batch is valid only until the decoder is used
// again.
func (d *Decoder) Batch(it *Iterator, detach bool) (b column.Batch, err error) {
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
	if b.Cols = d.cols; b.Cols == nil || detach {
		b.Cols = make([]arrow.Array, len(d.out))
	}
	if !detach {
		d.cols = b.Cols
	}
	for i, out := range d.out {
		out.Reset()
		if err := d.dec.Load(i, nil, out); err != nil {
			return b, fmt.Errorf("records starting at %x: %w", d.pairs.Keys.At(0), err)
		}
		if detach {
			b.Cols[i] = out.Detach()
		} else {
			b.Cols[i] = out.Array()
		}
	}
	return b, nil
}

// BatchBytes returns the stored size of the records of the last batch.
func (d *Decoder) BatchBytes() int { return d.pairs.Bytes() }
