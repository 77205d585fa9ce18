package copyto

import (
	"cmp"
	"context"
	"errors"
	"io"
	"sync"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/internal/files/export"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/invariants"
)

const (
	// A writer plans with a third of the query's memory, and at most budgetMax. Half of that is for the queue, a quarter for the
	// chunks that are being filled, and a quarter for the buffers of the output.
	budgetMax = 1 << 30
	// chunksPerBudget is the ratio of the budget to the values of one chunk.
	chunksPerBudget = 16
	// openFilesMax bounds the files that receive rows at a time.
	openFilesMax = 16
)

// writer encodes and writes the files of an export.
//
// The statement's goroutine copies rows into the current chunk of their file, and queues it when it is full. Helpers encode the
// pieces of queued chunks, and never wait. The statement's goroutine writes the chunks in the order of the queue, and encodes
// pieces itself while the queue is too long.
type writer struct {
	ctx      context.Context
	encoder  export.Encoder
	fields   []export.Field
	out      objectstore.Output
	memory   *executor.Memory
	parallel scheduler.Query
	job      *scheduler.Job

	budget, charged int64
	// queued is the memory of the chunks in the queue.
	queued int64
	open   int // files that have begun and not ended
	free   []*chunk
	rows   uint64

	// mu guards queue, which only the statement's goroutine changes, and the progress of its chunks.
	mu    sync.Mutex
	queue []*chunk
}

// file is a file of the export. out and state are nil until its first chunk is written.
type file struct {
	dir     string
	current *chunk
	out     io.WriteCloser
	state   export.File
	// charged is for state and the buffer of out.
	written, charged int64
}

// chunk holds consecutive rows of a file, and then their encoded pieces.
type chunk struct {
	file    *file
	last    bool // of its file; only such a chunk may be empty
	columns []*column.Builder
	batch   column.Batch
	pieces  []export.Piece
	// size is that of the values, and charged also covers spare capacity and the pieces.
	size, charged int64

	// taken and left count pieces. done is closed when none is left.
	taken, left int
	err         error
	done        chan struct{}
}

func newWriter(ctx context.Context, e export.Encoder, fields []export.Field, out objectstore.Output, env *executor.Env) *writer {
	w := &writer{ctx: ctx, encoder: e, fields: fields, out: out, memory: env.Memory, parallel: env.Parallel}
	w.budget, w.job = w.memory.Share(3, budgetMax), env.Parallel.NewJob(w.step)
	return w
}

// close waits for the helpers, and releases the memory.
func (w *writer) close() {
	w.mu.Lock()
	w.queue = nil
	w.mu.Unlock()
	w.job.Close()
	w.memory.Shrink(w.charged)
}

// charge changes the memory of one part of the writer.
func (w *writer) charge(part *int64, bytes int64) error {
	if bytes <= *part {
		w.memory.Shrink(*part - bytes)
	} else if err := w.memory.Grow(bytes - *part); err != nil {
		return err
	}
	w.charged, *part = w.charged+bytes-*part, bytes
	return nil
}

// filesMax returns how many files can be open at a time. It is at least one.
func (w *writer) filesMax() int {
	const fileBytesMin = 1 << 20
	return int(min(max(w.budget/4/max(w.out.Buffer(), fileBytesMin), 1), openFilesMax))
}

// chunkBytes returns the size at which a chunk is full.
func (w *writer) chunkBytes() int64 { return w.budget / int64(max(chunksPerBudget, 4*w.open)) }

// begin returns a new file in a directory of the output.
func (w *writer) begin(dir string) *file {
	w.open++
	return &file{dir: dir}
}

// current returns the chunk that takes the next rows of f.
func (w *writer) current(f *file) *chunk {
	if f.current != nil {
		return f.current
	}
	if n := len(w.free); n > 0 {
		f.current, w.free = w.free[n-1], w.free[:n-1]
	} else {
		f.current = &chunk{pieces: make([]export.Piece, w.encoder.Pieces())}
		for _, field := range w.fields {
			f.current.columns = append(f.current.columns, column.NewBuilder(field.Type, 0))
		}
	}
	f.current.file = f
	return f.current
}

// add appends the selected rows of a batch to a file.
func (w *writer) add(f *file, b column.Batch) error {
	w.rows += uint64(b.Len())
	rowBytes := column.Size(b)/int64(max(b.Rows, 1)) + 1
	for from := 0; from < b.Len(); {
		c := w.current(f)
		n := int(min(int64(min(b.Len()-from, w.encoder.ChunkRows()-c.batch.Rows)), (w.chunkBytes()-c.size)/rowBytes))
		if n <= 0 && c.batch.Rows > 0 {
			if err := w.submit(f); err != nil {
				return err
			}
			continue
		}
		rows := b.Sel
		if n = max(n, 1); rows == nil && n < b.Rows {
			rows = column.Ascending(b.Rows)
		}
		if rows != nil {
			rows = rows[from : from+n]
		}
		from, c.batch.Rows, c.size = from+n, c.batch.Rows+n, 0
		for i, to := range c.columns {
			to.AppendRows(b.Cols[i], rows)
			c.size += int64(8*(len(to.I64)+len(to.U64)+len(to.F64)) + 16*len(to.D128) + 32*len(to.D256) + 4*len(to.Ends) + len(to.Data))
		}
		if err := w.charge(&c.charged, c.memory(0)); err != nil {
			return err
		}
	}
	return nil
}

// memory returns what the chunk holds, if its pieces take at least so many bytes. It must not be in the queue.
func (c *chunk) memory(encoded int64) (total int64) {
	for _, p := range c.pieces {
		total += int64(cap(p.Data))
	}
	total = max(total, encoded)
	for _, b := range c.columns {
		total += b.Bytes()
	}
	return total
}

// end ends a file. It is complete after flush.
func (w *writer) end(f *file) error {
	w.current(f).last = true
	w.open--
	return w.submit(f)
}

// submit queues the current chunk of a file, and writes those that are ready or too many.
func (w *writer) submit(f *file) error {
	c := f.current
	if err := w.charge(&c.charged, c.memory(c.size)); err != nil {
		return err
	}
	f.current, c.batch.Cols, c.taken, c.left, c.done = nil, c.batch.Cols[:0], 0, len(c.pieces), make(chan struct{})
	for _, b := range c.columns {
		c.batch.Cols = append(c.batch.Cols, b.Array())
	}
	if c.batch.Rows == 0 {
		c.taken, c.left = len(c.pieces), 0
		close(c.done)
	}
	w.mu.Lock()
	w.queue, w.queued = append(w.queue, c), w.queued+c.charged
	w.mu.Unlock()
	w.job.Offer(len(w.queue) * len(c.pieces))
	for len(w.queue) > 0 && (w.queue[0].isDone() || w.queued > w.budget/2 || len(w.queue) >= 2*w.parallel.Width()) {
		if err := w.writeFirst(); err != nil {
			return err
		}
	}
	return nil
}

func (c *chunk) isDone() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}

// flush writes all queued chunks. All files must have ended.
func (w *writer) flush() error {
	if invariants.Enabled && w.open != 0 {
		invariants.Failf("%d files of an export have not ended", w.open)
	}
	for len(w.queue) > 0 {
		if err := w.writeFirst(); err != nil {
			return err
		}
	}
	return nil
}

// step encodes the first piece that is not taken yet, and reports whether there was one.
func (w *writer) step() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, c := range w.queue {
		if c.taken == len(c.pieces) {
			continue
		}
		i := c.taken
		c.taken++
		w.mu.Unlock()
		err := context.Cause(w.ctx)
		if err == nil {
			err = scheduler.Guarded(func() error { return w.encoder.Encode(&c.pieces[i], c.batch, i) })
		}
		w.mu.Lock()
		if c.err, c.left = cmp.Or(c.err, err), c.left-1; c.left == 0 {
			close(c.done)
		}
		return true
	}
	return false
}

// writeFirst completes and writes the first chunk of the queue.
func (w *writer) writeFirst() error {
	c := w.queue[0]
	for !c.isDone() && w.step() {
		w.parallel.BetweenSteps(w.ctx)
	}
	<-c.done // helpers have the remaining pieces
	w.mu.Lock()
	w.queue[0], w.queue, w.queued = nil, w.queue[1:], w.queued-c.charged
	w.mu.Unlock()
	if err := cmp.Or(c.err, context.Cause(w.ctx)); err != nil {
		return err
	}
	if err := w.write(c); err != nil {
		return err
	}
	if c.memory(0) > 4*w.chunkBytes() { // it has had long values, or fewer files beside it
		return w.charge(&c.charged, 0)
	}
	for _, b := range c.columns {
		b.Reset()
	}
	c.file, c.last, c.batch.Rows, c.size, w.free = nil, false, 0, 0, append(w.free, c)
	return w.charge(&c.charged, c.memory(0))
}

// write adds an encoded chunk to its file.
func (w *writer) write(c *chunk) (err error) {
	f := c.file
	var parts [][]byte
	if f.out == nil {
		var head []byte
		if f.state, head, err = w.encoder.NewFile(); err != nil {
			return err
		}
		if f.out, err = w.out.Create(w.ctx, f.dir); err != nil {
			return err
		}
		parts = append(parts, head)
	}
	if c.batch.Rows > 0 {
		if err := f.state.Add(c.batch.Rows, c.pieces); err != nil {
			return err
		}
		for _, p := range c.pieces {
			parts = append(parts, p.Data)
		}
	}
	if c.last {
		tail, err := f.state.Tail()
		if err != nil {
			return err
		}
		parts = append(parts, tail)
	}
	for _, part := range parts {
		f.written += int64(len(part))
		if err := w.charge(&f.charged, min(f.written, w.out.Buffer())+f.state.Memory()); err != nil {
			return err
		}
		if _, err := f.out.Write(part); err != nil {
			return err
		}
	}
	if !c.last {
		return nil
	}
	f.state = nil
	return errors.Join(f.out.Close(), w.charge(&f.charged, 0))
}
