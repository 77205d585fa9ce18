package filescan

import (
	"strconv"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/files/parquet"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

func (s *groupScan) newColumn(col int) (parquetColumn, error) {
	r, schema, k := s.reader, s.file.footer.schema, s.file.columns[col]
	b := column.NewBuilder(r.fields[col], 0)
	if r.Columns[col].Origin.Role == rowNumber {
		return &counterColumn{scan: s, builder: b, step: 1}, nil
	}
	d, err := r.newDecoder(col, r.location)
	if err != nil {
		return nil, err
	}
	switch n, flat := schema.Node(k); {
	case n == nil:
		return &counterColumn{scan: s, builder: b, first: schema.Index.Start, step: schema.Index.Step, decoder: d}, nil
	case !flat:
		memory := &fileMemory{of: r.opener.memory, awaitTurn: func() error { return nil }} // a scan must not block
		return &nestedColumn{scan: s, builder: b, node: n, cells: schema.Cells(k, d, memory)}, nil
	default:
		c := &flatColumn{scan: s, builder: b, node: n, cells: schema.Cells(k, d, nil)}
		if !r.inUTC(col) {
			c.kernel = schema.Kernel(k, b.Type, r.location, r.Columns[col].Origin.Rule.Narrow)
		} else if schema.HasZone(k) {
			c.kernel = schema.Kernel(k, b.Type, time.UTC, r.Columns[col].Origin.Rule.Narrow)
		}
		return c, nil
	}
}

// counterColumn numbers the rows of a file.
type counterColumn struct {
	scan        *groupScan
	builder     *column.Builder
	first, step int64
	decoder     *tabular.Decoder // for other types than BIGINT
}

func (c *counterColumn) open() {}

func (c *counterColumn) load([]int32, bool) (arrow.Array, error) {
	s, b := c.scan, c.builder
	b.Reset()
	for i := range s.rows {
		n := c.first + (s.group.First+s.first+int64(i))*c.step
		if b.Type.Tp == column.TypeLongLong && b.Kind == column.Int64 {
			b.AppendInt64(n)
		} else if err := c.decoder.AppendText(b, strconv.FormatInt(n, 10)); err != nil {
			return nil, s.atRow(i, err)
		}
	}
	return b.Array(), nil
}

// nestedColumn assembles lists, structs and maps.
type nestedColumn struct {
	scan    *groupScan
	builder *column.Builder
	node    *parquet.Node
	cells   *tabular.ParquetCells

	leaves []*parquet.Column // at their indexes in the file; nil before the first batch
	next   int64             // row of the group
	held   int
}

func (c *nestedColumn) open() { c.leaves, c.next, c.held = nil, 0, 0 }

func (c *nestedColumn) load(sel []int32, _ bool) (_ arrow.Array, err error) {
	defer c.cells.Release()
	s, b := c.scan, c.builder
	if c.leaves == nil {
		c.leaves = make([]*parquet.Column, c.node.End)
		for i := c.node.First; i < c.node.End; i++ {
			chunk := s.group.Chunks[i]
			if c.leaves[i], err = s.pages.Column(s.footer.file.Leaves[i], chunk, s.source(chunk)); err != nil {
				return nil, err
			}
		}
	}
	b.Reset()
	for wanted := (selection{sel}); c.next < s.first+int64(s.rows); c.next++ {
		row := int(c.next - s.first)
		switch err = c.cells.ReadRow(c.leaves); {
		case err != nil, row < 0:
		case !wanted.has(row):
			b.AppendZero()
		default:
			if err = c.cells.AppendRow(b); err == nil {
				err = s.hold(&c.held, len(b.Data))
			}
		}
		if err == nil {
			err = parquet.CheckRowEnd(c.leaves[c.node.First:], c.next+1 == s.group.Rows)
		}
		if err != nil {
			return nil, s.atRow(row, err)
		}
	}
	return b.Array(), nil
}

// hold charges the strings of a column's batch, of which so many bytes are charged already.
func (s *groupScan) hold(held *int, size int) error {
	if size <= *held {
		return nil
	}
	size += size / 8
	err := s.pages.Hold(size - *held)
	*held = size
	return err
}

// selection tests ascending rows against those that are selected.
type selection struct{ rows []int32 } // nil selects all

func (s *selection) has(row int) bool {
	for len(s.rows) > 0 && int(s.rows[0]) < row {
		s.rows = s.rows[1:]
	}
	return s.rows == nil || len(s.rows) > 0 && int(s.rows[0]) == row
}
