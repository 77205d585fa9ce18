package executor

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/scheduler"
)

// collector keeps the selected rows of many batches as one.
type collector struct {
	out    []*column.Builder
	places []int // of the keys in out
	rows   int
}

func newCollector(types []*tipb.FieldType, places []int) *collector {
	return &collector{out: newBuilders(types), places: places}
}

// columnRefs tells which expressions are plain references to columns of the input, -1 for the others.
func columnRefs(exprs []*tipb.Expr, inputs int) []int {
	refs := make([]int, len(exprs))
	for i, e := range exprs {
		refs[i] = -1
		if e.Tp != tipb.ExprType_ColumnRef || len(e.Val) != 8 {
			continue
		}
		if at := columnOffset(e.Val); at >= 0 && at < inputs {
			refs[i] = at
		}
	}
	return refs
}

// add keeps the selected rows of b.
func (c *collector) add(b Batch) error {
	for i, a := range b.Cols {
		if err := appendBounded(c.out[i], a, b.Sel); err != nil {
			return err
		}
	}
	c.rows += b.Len()
	return nil
}

// concatenate returns the rows of dense batches as one column for each type. It removes each column from the batches once that is
// copied, so the rows are not in memory twice. No column may have more than column.MaxData bytes of strings.
func concatenate(ctx context.Context, q scheduler.Query, types []*tipb.FieldType, batches []Batch) ([]arrow.Array, error) {
	if len(batches) == 1 {
		return batches[0].Cols, nil
	}
	cols, parts := make([]arrow.Array, len(types)), make([]arrow.Array, len(batches))
	for c, ft := range types {
		for i, b := range batches {
			parts[i], b.Cols[c] = b.Cols[c], nil
		}
		all := column.NewConcatenation(column.KindOf(ft), parts)
		if err := q.ForEach(ctx, len(parts), func(_, i int) error { all.Copy(i); return nil }); err != nil {
			return nil, err
		}
		cols[c] = all.Array()
	}
	return cols, nil
}

// fits reports whether the strings of b have room in the columns. It may say no too early.
func (c *collector) fits(b Batch) bool {
	for i, a := range b.Cols {
		if s, ok := a.(*array.Binary); ok && len(c.out[i].Data)+len(s.ValueBytes()) > column.MaxData {
			return false
		}
	}
	return true
}

// reset forgets the rows and gives their memory back.
func (c *collector) reset() {
	for i, b := range c.out {
		c.out[i] = column.NewBuilder(b.Type, 0)
	}
	c.rows = 0
}

// truncate forgets the rows and keeps their memory.
func (c *collector) truncate() {
	resetAll(c.out)
	c.rows = 0
}

// filled estimates the bytes of the rows, without the spare capacity of the columns.
func (c *collector) filled() (n int) {
	for _, b := range c.out {
		n += 8*c.rows + len(b.Data)
	}
	return n
}

// detach returns the columns and begins new ones. With reserve, these have room for a little more than the old ones held.
func (c *collector) detach(reserve bool) []*column.Builder {
	cols := slices.Clone(c.out)
	c.reset()
	for i := 0; reserve && i < len(cols); i++ {
		rows, data := cols[i].Len(), len(cols[i].Data)
		c.out[i].Reserve(rows + rows/16)
		c.out[i].Data = make([]byte, 0, min(data+data/8, 2*sortChunkBytes))
	}
	return cols
}

// appendBounded refuses strings beyond what one column can hold.
func appendBounded(b *column.Builder, a arrow.Array, sel []int32) error {
	if s, ok := a.(*array.Binary); ok && len(b.Data)+len(s.ValueBytes()) > column.MaxData {
		size := 0
		offsets := s.ValueOffsets()
		for _, r := range sel {
			size += int(offsets[r+1] - offsets[r])
		}
		if sel == nil || len(b.Data)+size > column.MaxData {
			return errColumnTooLarge()
		}
	}
	b.AppendRows(a, sel)
	return nil
}

func (c *collector) bytes() int64 { return rowStage(c.out).bytes() }

// values are the collected keys; they alias the collector.
func (c *collector) values() []arrow.Array { return arrays(elementsAt(c.out, c.places)) }

// keep throws all rows away but the listed ones, which come in that order.
func (c *collector) keep(rows []int32) {
	for i, b := range c.out {
		kept := column.NewBuilder(b.Type, 0)
		kept.AppendRows(b.Array(), rows)
		c.out[i] = kept
	}
	c.rows = len(rows)
}

func newBuilders(types []*tipb.FieldType) []*column.Builder {
	builders := make([]*column.Builder, len(types))
	for i, ft := range types {
		builders[i] = column.NewBuilder(ft, 0)
	}
	return builders
}

func resetAll(builders []*column.Builder) {
	for _, b := range builders {
		b.Reset()
	}
}

func arrays(builders []*column.Builder) []arrow.Array {
	out := make([]arrow.Array, len(builders))
	for i, b := range builders {
		out[i] = b.Array()
	}
	return out
}

// gatherAll gathers rows of all columns.
func gatherAll(out, cols []arrow.Array, rows []int32) []arrow.Array {
	for _, c := range cols {
		out = append(out, column.Gather(c, rows))
	}
	return out
}

func errColumnTooLarge() error {
	return value.Errorf(value.CodeMemoryQuota,
		"Your query has been cancelled due to exceeding the allowed memory limit: 2 GiB of strings in one column")
}
