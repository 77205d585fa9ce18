package executor

import (
	"cmp"
	"context"
	"errors"
	"io"
	"sync/atomic"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/spill"
)

// RowStore holds rows that are read several times, such as those of a CTE. They all move to a file when memory is tight.
//
// Append all batches, call Finish, and then open any number of readers, which may run concurrently.
type RowStore struct {
	types  []*tipb.FieldType
	kept   []Batch // empty once there is a file
	bytes  int64   // of these
	rows   int64
	writer *spill.Writer
	file   *storeFile // nil until Finish
	account
}

// storeFile is removed by the last of its users, who are the store and its readers.
type storeFile struct {
	run   *spill.Run
	users atomic.Int32
}

func (f *storeFile) release() error {
	if f == nil || f.users.Add(-1) > 0 {
		return nil
	}
	return f.run.Remove()
}

// NewRowStore makes an empty store. The caller must Clear it.
func NewRowStore(types []*tipb.FieldType, env *Env) *RowStore {
	return &RowStore{types: types, account: newAccount(env)}
}

// Rows returns the number of rows.
func (s *RowStore) Rows() int64 { return s.rows }

// Append adds a dense batch, which must stay valid until Clear.
func (s *RowStore) Append(b Batch) error {
	if s.rows += int64(b.Rows); s.writer != nil {
		return s.writer.Write(b)
	}
	s.kept, s.bytes = append(s.kept, b), s.bytes+column.Size(b)
	if tight, err := s.resize(s.bytes); !tight && (err == nil || s.dir == nil) {
		return err
	}
	s.writer = s.dir.NewWriter(s.types)
	for len(s.kept) > 0 {
		if err := s.writer.Write(popBatch(&s.kept)); err != nil {
			return err
		}
	}
	s.bytes = 0
	return s.set(0)
}

// Finish ends the rows.
func (s *RowStore) Finish() error {
	if s.writer == nil {
		return nil
	}
	run, err := s.writer.Finish()
	if err == nil {
		s.writer, s.file = nil, &storeFile{run: run}
		s.file.users.Store(1)
	}
	return err
}

// Clear empties the store for new rows. A reader of a file may outlive it; one of rows in memory may do so until the next Append.
func (s *RowStore) Clear() (err error) {
	if s.writer != nil {
		err = s.writer.Abort()
	}
	err = errors.Join(err, s.file.release())
	if len(s.kept) > 1 { // reusing the slice would keep its batches alive
		s.kept = nil
	}
	s.kept, s.bytes, s.rows, s.writer, s.file = s.kept[:0], 0, 0, nil, nil
	s.account.close()
	return err
}

// Reader returns a reader at the first row. It is a value, because a recursive query needs one for each round.
func (s *RowStore) Reader() RowReader {
	if s.file != nil {
		s.file.users.Add(1)
	}
	return RowReader{types: s.types, unread: s.kept, file: s.file}
}

// RowReader is the Operator of the rows of a RowStore. The zero value has no rows.
type RowReader struct {
	types  []*tipb.FieldType
	unread []Batch
	file   *storeFile
	reader *spill.Reader
}

// Fields implements Operator.
func (r *RowReader) Fields() []*tipb.FieldType { return r.types }

// Next implements Operator.
func (r *RowReader) Next(ctx context.Context) (b Batch, err error) {
	if err := checkpoint(ctx); err != nil || len(r.unread) == 0 && r.file == nil {
		return b, cmp.Or(err, io.EOF)
	}
	if r.file == nil {
		b, r.unread = r.unread[0], r.unread[1:]
		return b, nil
	}
	if r.reader == nil {
		if r.reader, err = r.file.run.Open(); err != nil {
			return b, err
		}
	}
	return r.reader.Next()
}

// Morsels takes the remaining rows as a pipeline. It returns nil if they are few, or in a file.
func (r *RowReader) Morsels(env *Env) *Morsels {
	types, batches, rows := r.types, r.unread, 0
	for _, b := range batches {
		rows += b.Len()
	}
	if rows < parallelThreshold(env.Expr) || !env.runsPipelines(optimization.ParallelJoin) {
		return nil
	}
	r.unread = nil
	return numberedMorsels(types, len(batches), func(_ *Worker, i int) (Operator, error) { return NewValues(types, batches[i]), nil })
}

// Close implements Operator.
func (r *RowReader) Close() (err error) {
	if r.reader != nil {
		err = r.reader.Close()
	}
	err = errors.Join(err, r.file.release())
	r.unread, r.file, r.reader = nil, nil, nil
	return err
}
