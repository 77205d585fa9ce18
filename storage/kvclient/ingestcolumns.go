package kvclient

import (
	"sync"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// ingestedColumns collects the Segments.Columns of an Ingestion's batch. The builders hold the columns of a subsequence of the
// batch's pairs, so they are complete exactly if they have as many rows.
type ingestedColumns struct {
	builders []*column.Builder // nil if empty
	spare    sync.Pool         // of *[]*column.Builder

	// During WithColumns, source has the columns of the pairs that are added. The rows from copied to added are those of the batch
	// that are not in the builders yet.
	source        []arrow.Array
	types         []*tipb.FieldType
	copied, added int
}

// WithColumns calls add, whose calls of Add must be for the first rows of columns, in their order. The columns are those of
// Segments.Scan, and have the same types in all calls. WithColumns copies what it keeps of them.
func (in *Ingestion) WithColumns(columns []arrow.Array, types []*tipb.FieldType, add func() error) error {
	c := &in.columns
	c.source, c.types, c.copied, c.added = columns, types, 0, 0
	defer func() {
		c.copyAdded()
		c.source = nil
	}()
	return add()
}

func (c *ingestedColumns) copyAdded() {
	if c.source == nil || c.copied == c.added {
		return
	}
	if c.builders == nil {
		c.builders = c.newBuilders()
	}
	rows := []column.Run{{Start: int32(c.copied), End: int32(c.added)}}
	for i, b := range c.builders {
		b.AppendRuns(c.source[i], rows)
	}
	c.copied = c.added
}

func (c *ingestedColumns) newBuilders() (builders []*column.Builder) {
	if spare, ok := c.spare.Get().(*[]*column.Builder); ok {
		for _, b := range *spare {
			b.Reset()
		}
		return *spare
	}
	for _, ft := range c.types {
		builders = append(builders, column.NewBuilder(ft, 0))
	}
	return builders
}

// detach returns the builders of the batch, which may be nil, and begins the next batch.
func (c *ingestedColumns) detach() (builders []*column.Builder) {
	c.copyAdded()
	builders, c.builders = c.builders, nil
	return builders
}

// arraysOf returns the columns in builders, or nil unless they have the given number of rows.
func arraysOf(builders []*column.Builder, rows int) (arrays []arrow.Array) {
	for _, b := range builders {
		if b.Len() == rows {
			arrays = append(arrays, b.Array())
		}
	}
	return arrays
}
