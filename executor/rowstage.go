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

// scatter divides rows among partitions, each of which has a rowStage. Its owner lists the rows of a batch in rows, and calls add.
type scatter struct {
	rows   [][]int32                          // per partition: its rows in the current batch
	stages []rowStage                         // per partition: rows buffered until a batch is full
	frame  int                                // the bytes at which a stage is emitted even if it is not full
	emit   func(partition int, b Batch) error // takes ownership of the batch
}

func newScatter(fields []*tipb.FieldType, partitions, frame int, emit func(partition int, b Batch) error) scatter {
	s := scatter{rows: make([][]int32, partitions), frame: frame, emit: emit}
	for range partitions {
		s.stages = append(s.stages, newBuilders(fields))
	}
	return s
}

// add copies the listed rows of b, and empties the lists. It emits the batches that are full, and stops at the first error.
func (s *scatter) add(b Batch) (err error) {
	for i, rows := range s.rows {
		if s.rows[i] = rows[:0]; len(rows) > 0 && err == nil {
			err = s.addTo(i, b, rows)
		}
	}
	return err
}

// addTo copies rows of b to a partition.
func (s *scatter) addTo(partition int, b Batch, rows []int32) error {
	stage := s.stages[partition]
	if stage[0].Len()+len(rows) > column.BatchSize {
		if err := s.flushOne(partition); err != nil {
			return err
		}
		for _, c := range stage {
			c.Reserve(column.BatchSize)
		}
	}
	size := 0
	for i, c := range stage {
		if err := appendBounded(c, b.Cols[i], rows); err != nil {
			return err
		}
		size += 8*c.Len() + len(c.Data)
	}
	if size >= s.frame {
		return s.flushOne(partition)
	}
	return nil
}

func (s rowStage) bytes() (n int64) {
	for _, b := range s {
		n += b.Bytes()
	}
	return n
}

// flush emits the buffered rows of all partitions.
func (s *scatter) flush() (err error) {
	for i := 0; i < len(s.stages) && err == nil; i++ {
		err = s.flushOne(i)
	}
	return err
}

// flushOne emits the buffered rows of a partition, if there are any.
func (s *scatter) flushOne(partition int) error {
	b := Batch{Rows: s.stages[partition][0].Len()}
	if b.Rows == 0 {
		return nil
	}
	for _, c := range s.stages[partition] {
		b.Cols = append(b.Cols, c.Detach())
	}
	return s.emit(partition, b)
}
