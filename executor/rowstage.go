package executor

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// rowStage collects rows into full batches before they go to a file or to another process. It has one builder for each column,
// and at least one.
type rowStage []*column.Builder

// stageBytes is the size at which a stage is emitted even if it has fewer than column.BatchSize rows.
const stageBytes = 1 << 20

func newRowStage(fields []*tipb.FieldType) (s rowStage) {
	for _, ft := range fields {
		s = append(s, column.NewBuilder(ft, 0))
	}
	return s
}

// add copies rows of b. It passes batches that are full, or have so many bytes, to emit, which takes ownership of them.
func (s rowStage) add(b Batch, rows []int32, bytes int, emit func(Batch) error) error {
	if len(rows) == 0 {
		return nil
	}
	if s[0].Len()+len(rows) > column.BatchSize {
		if err := s.flush(emit); err != nil {
			return err
		}
		for _, c := range s {
			c.Reserve(column.BatchSize)
		}
	}
	size := 0
	for i, c := range s {
		if err := appendBounded(c, b.Cols[i], rows); err != nil {
			return err
		}
		size += 8*c.Len() + len(c.Data)
	}
	if size >= bytes {
		return s.flush(emit)
	}
	return nil
}

func (s rowStage) bytes() (n int64) {
	for _, b := range s {
		n += b.Bytes()
	}
	return n
}

// flush passes the buffered rows to emit, if there are any.
func (s rowStage) flush(emit func(Batch) error) error {
	b := Batch{Rows: s[0].Len()}
	if b.Rows == 0 {
		return nil
	}
	for _, c := range s {
		b.Cols = append(b.Cols, c.Detach())
	}
	return emit(b)
}
