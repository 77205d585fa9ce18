package executor

import (
	"cmp"
	"errors"
	"io"

	"github.com/scree-db/scree/executor/spill"
)

// batchQueue holds dense batches in their order: those in memory, and then those of a file. All are added before the first is read.
type batchQueue struct {
	kept   []Batch
	writer *spill.Writer // nil: there is no file
	run    *spill.Run
	reader *spill.Reader
}

// finish ends the writing of the file, if there is one.
func (q *batchQueue) finish() (err error) {
	if q.writer == nil || q.reader != nil {
		return nil
	}
	if q.run, err = q.writer.Finish(); err == nil {
		q.reader, err = q.run.Open()
	}
	return err
}

// next returns the next batch, which belongs to the caller, or io.EOF.
func (q *batchQueue) next() (b Batch, err error) {
	if len(q.kept) > 0 {
		return popBatch(&q.kept), nil
	}
	if err := q.finish(); err != nil || q.reader == nil {
		return b, cmp.Or(err, io.EOF)
	}
	return q.reader.Next()
}

// clear discards the batches, and removes the file.
func (q *batchQueue) clear() (err error) {
	if q.writer != nil {
		err = q.writer.Abort()
	}
	if q.reader != nil {
		err = errors.Join(err, q.reader.Close())
	}
	err = errors.Join(err, q.run.Remove())
	*q = batchQueue{}
	return err
}

// popBatch removes the first of some batches, so that their slice no longer keeps its memory.
func popBatch(batches *[]Batch) (b Batch) {
	b, (*batches)[0], *batches = (*batches)[0], Batch{}, (*batches)[1:]
	return b
}
