package changes

import (
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Compute fills in the virtual columns of a table's rows.
type Compute func(rows ...[]datum.Datum) error

// decoder decodes stored records into Rows. It is not safe for concurrent use.
type decoder struct {
	// virtual returns the Compute for a table with virtual columns.
	virtual func(t *schema.Table) (Compute, error)
	tables  map[*schema.Table]*tableDecoder
}

type tableDecoder struct {
	dec           *row.Decoder
	compute       Compute // nil if the table has no virtual columns
	before, after []datum.Datum
	builders      [2][]*column.Builder
}

func newDecoder(virtual func(*schema.Table) (Compute, error)) *decoder {
	return &decoder{virtual: virtual, tables: make(map[*schema.Table]*tableDecoder)}
}

// tablesMax bounds the number of cached table decoders.
const tablesMax = 256

func (d *decoder) forTable(t *schema.Table) (*tableDecoder, error) {
	if td := d.tables[t]; td != nil {
		return td, nil
	}
	td := new(tableDecoder)
	var columns []row.Column
	isVirtual := false
	for i, c := range t.Columns {
		skip := c.IsVirtual()
		isVirtual = isVirtual || skip
		columns = append(columns, row.Column{ID: c.ID, Type: c.Type, Default: c.OrigDefault, PKHandle: i == t.IntHandle, Skip: skip})
	}
	for k := range td.builders {
		for _, c := range t.Columns {
			td.builders[k] = append(td.builders[k], column.NewBuilder(c.Type, 1))
		}
	}
	var err error
	if td.dec, err = row.NewDecoder(columns, t.PrimaryIDs(), time.UTC); err != nil {
		return nil, err
	}
	if isVirtual {
		if td.compute, err = d.virtual(t); err != nil {
			return nil, err
		}
	}
	td.before, td.after = make([]datum.Datum, len(columns)), make([]datum.Datum, len(columns))
	if len(d.tables) >= tablesMax {
		clear(d.tables)
	}
	d.tables[t] = td
	return td, nil
}

// errStopIteration ends the iteration over rows when the caller breaks out of its loop.
var errStopIteration = errors.New("iteration stopped")

// rows decodes the rows that each yields.
func (d *decoder) rows(each func(func(*rawRow) error) error) iter.Seq2[*Row, error] {
	return func(yield func(*Row, error) bool) {
		out := new(Row)
		err := each(func(r *rawRow) error {
			if err := d.decode(r, out); err != nil {
				return fmt.Errorf("table %s.%s: %w", r.table.DB, r.table.Name, err)
			}
			if !yield(out, nil) {
				return errStopIteration
			}
			return nil
		})
		if err != nil && !errors.Is(err, errStopIteration) {
			yield(nil, err)
		}
	}
}

// decode decodes r into out, which is valid until the next call.
func (d *decoder) decode(r *rawRow, out *Row) error {
	td, err := d.forTable(r.table)
	if err != nil {
		return err
	}
	handle, err := tablekey.RecordHandle(r.key)
	if err != nil {
		return err
	}
	*out = Row{Table: r.table}
	if r.before != nil {
		if err := td.values(handle, r.before, td.builders[0], td.before); err != nil {
			return err
		}
		out.Before = td.before
	}
	if r.after != nil {
		if err := td.values(handle, r.after, td.builders[1], td.after); err != nil {
			return err
		}
		out.After = td.after
	}
	return nil
}

func (td *tableDecoder) values(handle, val []byte, to []*column.Builder, out []datum.Datum) error {
	for _, b := range to {
		b.Reset()
	}
	if err := td.dec.Decode(handle, val, to); err != nil {
		return err
	}
	for i, b := range to {
		if b.Len() == 0 { // a virtual column
			out[i] = datum.Datum{}
			continue
		}
		out[i] = datum.FromBuilder(b, 0)
	}
	if td.compute == nil {
		return nil
	}
	return td.compute(out)
}
