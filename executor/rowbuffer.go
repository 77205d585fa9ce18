package executor

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/spill"
)

const (
	bufferMemory = 1 << 20   // a larger result goes to a file
	bufferFrame  = 256 << 10 // aimed at in the batches of that file
)

// RowBuffer holds the rows of a result until a client fetches them: a small result in memory, a large one in a temporary file.
//
// Append all batches, call Finish, then read them with Next. Close releases memory and file at any time.
type RowBuffer struct {
	types      []*tipb.FieldType
	batchQueue       // has no batches in memory once there is a file
	bytes      int64 // of these
	account
}

// NewRowBuffer makes a buffer for rows of the given types. Without dir every result stays in memory.
func NewRowBuffer(types []*tipb.FieldType, memory *Memory, dir *spill.Dir) *RowBuffer {
	return &RowBuffer{types: types, account: account{memory: memory, dir: dir}}
}

// Append adds a copy of the selected rows. Long batches are divided, so that reading takes little memory.
func (r *RowBuffer) Append(b Batch) error {
	rows := b.Sel
	if rows == nil {
		rows = rowNumbers(b.Rows)
	}
	rowBytes := column.Size(b)/int64(max(b.Rows, 1)) + 1
	perFrame := int(max(bufferFrame/rowBytes, 1))
	for frame := range slices.Chunk(rows, perFrame) {
		if err := r.add(batchOfRows(b.Cols, frame)); err != nil {
			return err
		}
	}
	return nil
}

func (r *RowBuffer) add(b Batch) error {
	if r.writer != nil {
		return r.writer.Write(b)
	}
	r.kept = append(r.kept, b)
	r.bytes += column.Size(b)
	err := r.set(r.bytes)
	if r.dir == nil || err == nil && r.bytes <= bufferMemory {
		return err
	}
	return r.spill()
}

// spill moves the rows from memory to a file, where later ones follow them.
func (r *RowBuffer) spill() error {
	r.writer = r.dir.NewWriter(r.types)
	for _, b := range r.kept {
		if err := r.writer.Write(b); err != nil {
			return err
		}
	}
	r.kept, r.bytes = nil, 0
	return r.set(0)
}

// Finish ends the result. From here on the rows are safe to be read, but for a failing disk.
func (r *RowBuffer) Finish() error {
	if err := r.finish(); err != nil || r.run == nil {
		return err
	}
	return r.set(r.run.FrameBytes())
}

// Next returns the next batch, which is dense and the caller's; io.EOF ends.
func (r *RowBuffer) Next() (Batch, error) { return r.next() }

// Close releases the memory and removes the file. Further calls do nothing.
func (r *RowBuffer) Close() error {
	r.account.close()
	return r.clear()
}
