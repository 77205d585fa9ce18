package infoschema

import (
	"math"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// entryBytes is the size of an index entry without its columns.
const entryBytes = 8

// sizeOf estimates the uncompressed size of a table, or of its partition with the physical ID id. It has the average sizes that
// ANALYZE has found for the table, and guesses those of other columns.
func sizeOf(src Source, t *schema.Table, id int64) (rows, rowBytes, dataBytes, indexBytes uint64) {
	own, _ := src.Catalog().Stats(id)
	whole, _ := src.Catalog().Stats(t.ID)
	width := func(c *schema.Column) float64 {
		if bytes, ok := whole.Values.BytesPerRow(c.ID); ok {
			return bytes
		}
		return float64(AverageWidth(c.Type))
	}
	var row, entries float64
	for _, c := range t.Columns {
		if !c.IsVirtual() {
			row += width(c)
		}
	}
	for _, ix := range t.Indexes {
		if ix.Clustered {
			continue
		}
		entries += entryBytes
		for _, part := range ix.Columns {
			bytes := width(t.Columns[part.Offset])
			if part.Length >= 0 {
				bytes = min(bytes, float64(part.Length))
			}
			entries += bytes
		}
	}
	rows, rowBytes = uint64(max(own.Rows, 0)), uint64(math.Ceil(row))
	return rows, rowBytes, rows * rowBytes, rows * uint64(math.Ceil(entries))
}

// AverageWidth guesses the bytes of a value from its type alone.
func AverageWidth(ft *tipb.FieldType) uint64 {
	if column.KindOf(ft) != column.Bytes {
		return 8
	}
	return uint64(min(max(ft.Flen/2, 8), 64))
}
