package columnar

import (
	"bytes"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"

	"github.com/scree-db/scree/codec/compress"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/storage/mvcc"
)

// rowReader converts rows to blocks. The build's goroutine reads and writes in order, and shares decoding and
// encoding with a helper for each free CPU:
//
//	read ──► queue ──► decode, encode ──► write
type rowReader struct {
	*loader
	schema *schema
	w      *fileWriter
	small  bool
	// blockRows returns the size of a block, or 0 if the segment ends before it. check, if set, may reject a block.
	blockRows func(block int) int
	check     func(*encodedBlock) error
	metNewer  bool // the range has versions above the timestamp

	models    []compress.TextModel
	unwritten []*rowBlock // in order
	free      []*rowBlock
	helpers   sync.WaitGroup
	mu        sync.Mutex
	queue     []*rowBlock // unwritten blocks that no goroutine has started to encode
}

// rowBlock is a block during its conversion. It belongs to the reader, then to the goroutine that dequeues it, and to the reader
// again once done is closed.
type rowBlock struct {
	blockBuilder
	batches   []*kvbatch.Pairs // the first undecoded ones are in use
	undecoded int
	done      chan struct{}
	err       error
}

const (
	// blocksAhead is how many blocks are read before the first of them has to be written.
	blocksAhead = 4
	// undecodedBytesMax is the size at which rows are decoded early. They may be large because of columns that are not built.
	undecodedBytesMax = 4 << 20
)

// rowSource returns rows in key order.
type rowSource interface {
	// NextBatch appends rows to b until it has that many or is full. more is false at the end.
	NextBatch(b *kvbatch.Pairs, rows int) (more bool, err error)
	// nextKey returns the key of the next row, or nil at the end. It may consume the row.
	nextKey() ([]byte, error)
}

// storedRows reads the row store.
type storedRows struct{ *mvcc.Scanner }

func (s storedRows) nextKey() ([]byte, error) {
	key, _, found, err := s.Next()
	if err != nil || !found {
		return nil, err
	}
	return key, nil
}

// read writes the rows that are visible at ts, and returns the key at which it stopped.
func (r *rowReader) read(ts uint64) (end []byte, err error) {
	rows, err := mvcc.NewScanner(r.snap, r.start, r.end, *committedAt(ts))
	if err != nil {
		return nil, err
	}
	defer func() {
		r.metNewer = rows.Stats().MetNewer
		err = errors.Join(err, rows.Close())
	}()
	return r.convert(storedRows{rows})
}

// convert writes rows until they end or the segment is full, and returns the key at which it stopped.
func (r *rowReader) convert(rows rowSource) (end []byte, err error) {
	r.models = make([]compress.TextModel, 1+len(r.schema.columns))
	defer r.helpers.Wait()
	for block, more := 0, true; more; block++ {
		size := r.blockRows(block)
		if size == 0 {
			next, err := rows.nextKey()
			if next == nil {
				return r.end, errors.Join(err, r.write(0))
			}
			return bytes.Clone(next), r.write(0)
		}
		k := r.newBlock()
		if more, err = r.fill(k, rows, size); err != nil {
			return nil, err
		}
		if k.keys.Len() > 0 {
			r.enqueue(k)
		}
		if err := r.write(blocksAhead); err != nil {
			return nil, err
		}
	}
	return r.end, r.write(0)
}

func (r *rowReader) newBlock() *rowBlock {
	if last := len(r.free) - 1; last >= 0 {
		k := r.free[last]
		r.free = r.free[:last]
		return k
	}
	k := &rowBlock{blockBuilder: blockBuilder{columns: r.schema.newBuilders(), models: r.models}}
	k.encoder.preferDictionary = r.small
	return k
}

// fill reads up to size rows into a block. more is false at the end of the range.
func (r *rowReader) fill(k *rowBlock, rows rowSource, size int) (more bool, err error) {
	for pending := 0; k.keys.Len() < size; {
		if k.undecoded == len(k.batches) {
			k.batches = append(k.batches, new(kvbatch.Pairs))
		}
		batch := k.batches[k.undecoded]
		k.undecoded++
		if more, err = rows.NextBatch(batch, size-k.keys.Len()); err != nil {
			return false, err
		}
		for i := range batch.Len() {
			k.keys.Append(batch.Keys.At(i))
		}
		if pending += batch.Bytes(); pending > undecodedBytesMax {
			pending, err = 0, k.decode(r.schema)
		}
		if err == nil {
			err = r.opts.Pacer.Yield(r.ctx)
		}
		if err != nil || !more {
			return false, err
		}
	}
	return true, nil
}

func (k *rowBlock) decode(schema *schema) error {
	for _, batch := range k.batches[:k.undecoded] {
		if err := schema.decode(batch, k.columns); err != nil {
			return err
		}
	}
	k.undecoded = 0
	return schema.checkBlockSize(k.columns)
}

func (r *rowReader) enqueue(k *rowBlock) {
	k.done = make(chan struct{})
	r.unwritten = append(r.unwritten, k)
	r.mu.Lock()
	r.queue = append(r.queue, k)
	r.mu.Unlock()
	if release := r.opts.Pacer.Spare(); release != nil {
		r.helpers.Go(func() {
			defer release()
			for more := true; more; {
				more = r.encodeNext()
			}
		})
	}
}

// encodeNext encodes the first block of the queue, and reports whether there was one.
func (r *rowReader) encodeNext() (found bool) {
	r.mu.Lock()
	if len(r.queue) == 0 {
		r.mu.Unlock()
		return false
	}
	k := r.queue[0]
	r.queue = r.queue[1:]
	r.mu.Unlock()
	defer close(k.done)
	defer func() {
		if p := recover(); p != nil { // fail the build, not the process
			r.s.log.Error("columnar segment build panicked", "panic", p, "stack", string(debug.Stack()))
			k.err, found = fmt.Errorf("internal error: %v", p), true
		}
	}()
	if k.err = k.decode(r.schema); k.err == nil {
		k.encode()
	}
	return true
}

// write writes blocks until only the given number is left.
func (r *rowReader) write(left int) error {
	for len(r.unwritten) > left {
		k := r.unwritten[0]
		select {
		case <-k.done:
		default:
			if r.encodeNext() {
				continue
			}
			<-k.done
		}
		err := k.err
		if err == nil && r.check != nil {
			err = r.check(&k.encoded)
		}
		if err == nil {
			err = r.w.add(&k.encoded)
		}
		if err != nil {
			return err
		}
		r.unwritten, r.free = r.unwritten[1:], append(r.free, k)
	}
	return nil
}
