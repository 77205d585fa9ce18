package executor

import (
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/executor/expr"
)

// IsKeyValueScan reports whether e is a table scan with the column IDs of a key-value scan; see dag.ColumnKey.
func IsKeyValueScan(e *tipb.Executor) bool {
	return e.GetTp() == tipb.ExecType_TypeTableScan && slices.ContainsFunc(e.GetTblScan().GetColumns(), isKeyValueColumn)
}

func isKeyValueColumn(c *tipb.ColumnInfo) bool {
	id := c.GetColumnId()
	return id == dag.ColumnKey || id == dag.ColumnValue || id == dag.ColumnKeyInKeyspace || id == dag.ColumnValueLength
}

// NewKeyValueScan yields the pairs of kv as they are. A column with a collation other than binary must hold valid UTF-8.
func NewKeyValueScan(ts *tipb.TableScan, kv KVIterator, ctx *expr.Context) (ResumableScan, error) {
	size := min(scanBatchMin, batchRows(ctx))
	n := len(ts.Columns)
	s := &scan{kv: batched(kv), size: size, sizeMax: batchRows(ctx), table: make([]bool, n), cols: make([]arrow.Array, n)}
	for _, c := range ts.Columns {
		if !isKeyValueColumn(c) {
			return nil, fmt.Errorf("a key-value scan has no column %d", c.GetColumnId())
		}
		ft := ColumnType(c)
		if c.ColumnId == dag.ColumnValueLength {
			if c.Tp != column.TypeLongLong || column.IsUnsigned(ft) {
				return nil, fmt.Errorf("column %d of a key-value scan has type %d, want a signed BIGINT", c.ColumnId, c.Tp)
			}
		} else if c.Tp != column.TypeVarchar && c.Tp != column.TypeVarString && c.Tp != column.TypeLongBlob {
			return nil, fmt.Errorf("column %d of a key-value scan has type %d, want VARCHAR or LONGBLOB", c.ColumnId, c.Tp)
		}
		s.fields, s.out = append(s.fields, ft), append(s.out, column.NewBuilder(ft, size))
	}
	s.start = func(*kvbatch.Pairs) error { return nil }
	s.load = func(col int, sel []int32, b *column.Builder) error { return loadPairs(s.rows, ts.Columns[col], sel, b) }
	return s, nil
}

// loadPairs appends the keys or values of the selected pairs to b, and empty strings for the others.
func loadPairs(pairs *kvbatch.Pairs, c *tipb.ColumnInfo, sel []int32, b *column.Builder) error {
	if c.ColumnId == dag.ColumnValueLength {
		for i := range pairs.Len() {
			b.AppendInt64(int64(len(pairs.Values.At(i))))
		}
		return nil
	}
	from, name := &pairs.Keys, "key"
	if c.ColumnId == dag.ColumnValue {
		from, name = &pairs.Values, "value of key"
	}
	const binaryCollation = 63
	isText := c.Collation != binaryCollation && c.Collation != -binaryCollation
	rows := Batch{Sel: sel, Rows: pairs.Len()}
	for k := range rows.Len() {
		i := rows.Row(k)
		b.SkipTo(i)
		s := from.At(i)
		if c.ColumnId == dag.ColumnKeyInKeyspace {
			s = s[min(len(s), dag.KeyspacePrefixLen):]
		}
		if isText && !utf8.Valid(s) {
			return fmt.Errorf("the %s %q is not UTF-8 text: read it as bytes", name, pairs.Keys.At(i))
		}
		b.Data = append(b.Data, s...)
		b.SkipTo(i + 1)
	}
	b.SkipTo(pairs.Len())
	b.Appended(pairs.Len())
	return nil
}
