package load

import (
	"errors"
	"io"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
)

// columnParser parses the parts of a staged load into columns (optimization.ColumnarLoad). The records are encoded from these
// columns, and a store in the same process makes its segments of them.
//
//	text ──► fields ──► columns ──► records and index entries ──► SSTables, and the sample for the statistics
//	                       └──────► columnar segments
//
// Fields are converted by the same functions as in the row-by-row path, but in another order. A part that causes any warning or
// error is therefore discarded and converted row by row, which reports them in file order.
type columnParser struct {
	*dml.Batch
	// source has, for each column of the table, the index of its field, or -1 if it gets its default.
	source []int
	fields []loadField // of up to parsedRecords records, in file order
	// keys has the values of each of Batch.Keys as datums, and row is a buffer for one row of them.
	keys [][]datum.Datum
	row  []datum.Datum
	// failures counts the consecutive parts that were discarded.
	failures int
}

const (
	// parsedRecords is the number of records that are split before their fields are converted. They fit in the processor's cache.
	parsedRecords = 128
	// parsedBytesMax bounds the text of a part, and so the memory of its columns and their 32-bit offsets.
	parsedBytesMax = 16 << 20
	// failuresMax is the number of consecutive failures after which a parser is no longer used.
	failuresMax = 4
)

// newColumnParser returns nil if the statement needs rows of datums, or assigns a column twice.
func (l *loader) newColumnParser() *columnParser {
	if len(l.assign.set) > 0 || len(l.into) == 0 || !l.env.Plan.Expr.Enabled(optimization.ColumnarLoad) {
		return nil
	}
	c := &columnParser{Batch: l.table.NewBatch(), source: slices.Repeat([]int{-1}, len(l.table.Fields))}
	if c.Batch == nil {
		return nil
	}
	c.keys, c.row = make([][]datum.Datum, len(c.Keys)), l.builder.AppendRow(nil)
	for field, to := range l.into {
		if to.column < 0 {
			continue
		}
		if c.source[to.column] >= 0 {
			return nil
		}
		c.source[to.column] = field
	}
	return c
}

// convertColumns builds the part's columns and encodes its rows. If it returns false, the part must be converted row by row.
// Errors are dropped here, because that conversion meets them again.
func (p *loadPart) convertColumns() bool {
	c := p.columns
	if len(p.text) > parsedBytesMax || !p.parseColumns() || !c.EncodeRecords() || !p.encodeKeys() {
		c.failures++
		return false
	}
	c.failures = 0
	optimization.ColumnarLoad.Applied()
	return true
}

// parseColumns fills the columns and the keys.
func (p *loadPart) parseColumns() bool {
	c, width := p.columns, len(p.into)
	c.Reset()
	for i := range c.keys {
		c.keys[i] = c.keys[i][:0]
	}
	for more := true; more; {
		for c.fields = c.fields[:0]; len(c.fields) < parsedRecords*width; {
			fields, err := p.scan.next()
			if more = !errors.Is(err, io.EOF); !more {
				break
			}
			if err != nil || len(fields) < width || p.hasExcess(fields) {
				return false
			}
			c.fields = append(c.fields, fields[:width]...)
		}
		for offset := range c.Columns {
			if err := p.parseColumn(offset); err != nil || p.warnings.Count > 0 {
				return false
			}
		}
		for i, field := range c.fields[max(len(c.fields)-width, 0):] {
			if to := p.into[i]; to.column < 0 {
				p.assign.store(to.variable, field)
			}
		}
	}
	return true
}

// parseColumn appends the values of one column for the records in p.columns.fields.
func (p *loadPart) parseColumn(offset int) error {
	c, f, width := p.columns, p.table.Fields[offset], len(p.into)
	out, at, key := c.Columns[offset], c.source[offset], slices.Index(c.Keys, offset)
	for record := 0; record < len(c.fields); record += width {
		if at >= 0 {
			from := &c.fields[record+at]
			if key < 0 && !from.null && f.AppendFast(out, from.text) {
				continue
			}
			if err := p.convertField(c.row, p.into[at], from); err != nil {
				return err
			}
		}
		if key >= 0 {
			c.keys[key] = append(c.keys[key], c.row[offset])
		}
		if err := c.Append(offset, &c.row[offset]); err != nil {
			return err
		}
	}
	return nil
}

// encodeKeys fills p.keys, and p.rows with the key columns. It returns false if a row needs an AUTO_INCREMENT value.
func (p *loadPart) encodeKeys() bool {
	c := p.columns
	for i := range c.Columns[0].Len() {
		r := c.row
		if p.reuseRow {
			p.rows = append(p.rows, r)
		} else {
			r = p.next()
		}
		for k, offset := range c.Keys {
			r[offset] = c.keys[k][i]
		}
		if p.table.NeedsAutoIncrement(r) {
			return false
		}
		e, err := c.Encode(i, r, p.rowID+int64(i))
		if err != nil {
			return false
		}
		p.keys = append(p.keys, e)
	}
	return true
}
