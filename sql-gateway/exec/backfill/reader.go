package backfill

import (
	"bytes"
	"slices"
	"time"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// batchReader decodes records into columns, and returns them as rows that share one buffer.
type batchReader struct {
	table *dml.Table
	dec   *row.Decoder
	skip  []bool // columns that are not decoded and read as NULL
	build []*column.Builder
	rows  []storedRow // vals is not set until finishBatch
	slab  []datum.Datum
}

// newBatchReader returns a reader for the columns that satisfy needed. It returns TIMESTAMPs in UTC, and computes virtual columns.
func newBatchReader(table *dml.Table, needed func(offset int) bool) (*batchReader, error) {
	b := &batchReader{table: table}
	var cols []row.Column
	for i, c := range table.Schema.Columns {
		skip := c.IsVirtual() || !needed(i)
		cols = append(cols, row.Column{ID: c.ID, Type: c.Type, Default: c.OrigDefault, PKHandle: i == table.Schema.IntHandle, Skip: skip})
		b.skip, b.build = append(b.skip, skip), append(b.build, column.NewBuilder(c.Type, 0))
	}
	var primary []int64
	if table.Schema.CommonHandle {
		for _, c := range table.HandleColumns {
			primary = append(primary, table.Schema.Columns[c].ID)
		}
	}
	var err error
	b.dec, err = row.NewDecoder(cols, primary, time.UTC)
	return b, err
}

// add decodes a record.
func (b *batchReader) add(key, val []byte) error {
	handle, err := tablekey.RecordHandle(key)
	if err != nil {
		return err
	}
	b.rows = append(b.rows, storedRow{name: b.table.AppendRowName(nil, key), handle: bytes.Clone(handle)})
	return b.dec.Decode(handle, val, b.build)
}

// finishBatch returns the rows added since the last call. Their values are valid until the next call.
func (b *batchReader) finishBatch() ([]storedRow, error) {
	rows, width := b.rows, len(b.build)
	vals := make([][]datum.Datum, len(rows))
	slab := slices.Grow(b.slab[:0], len(rows)*width)[:len(rows)*width]
	clear(slab)
	b.slab = slab
	for i := range rows {
		vals[i] = slab[i*width : (i+1)*width : (i+1)*width]
		rows[i].vals = vals[i]
	}
	for c, build := range b.build {
		if b.skip[c] || len(rows) == 0 {
			continue
		}
		values := build.Detach()
		for i := range vals {
			vals[i][c] = datum.FromColumn(values, i, build.Type)
		}
	}
	b.rows = nil
	return rows, b.table.ComputeVirtual(vals)
}

// needs reports whether a column of the old table contributes to the keys that are written.
func (c *rowCopier) needs(offset int) bool {
	if c.rewrites || c.new.HasExpressions || c.new.HasPostings || c.new.HasPartitions ||
		slices.Contains(c.old.HandleColumns, offset) || slices.Contains(c.compared, offset) {
		return true
	}
	return slices.ContainsFunc(c.new.Indexes, func(ix *schema.Index) bool {
		return slices.ContainsFunc(ix.Columns, func(p schema.IndexColumn) bool { return c.columns[p.Offset].from == offset })
	})
}
