package kvclient

import (
	"io"
	"sync"
	"sync/atomic"
)

// SpillSpace is where transactions keep what exceeds Options.SpillBytes. It is used concurrently.
type SpillSpace interface {
	// Create makes a temporary file. It is written once, and opened only after the writer has been closed.
	Create() (SpillFile, io.WriteCloser, error)
	// Grow reserves n bytes of memory for the index of a file, and Shrink returns them. An error fails the transaction.
	Grow(n int64) error
	Shrink(n int64)
}

// SpillFile is a temporary file of a SpillSpace.
type SpillFile interface {
	Open() (SpillReader, error)
	Remove() error
}

// SpillReader reads a SpillFile. ReadAt may be called concurrently.
type SpillReader interface {
	io.ReaderAt
	io.Closer
}

// SpillError says that a transaction could not write or read its temporary files. Its further reads and writes fail, and so does
// Commit: it can only be rolled back.
type SpillError struct{ Cause error }

func (e *SpillError) Error() string {
	return "the transaction cannot use its temporary files: " + e.Cause.Error()
}

func (e *SpillError) Unwrap() error { return e.Cause }

// spillFiles owns the files of one transaction, and remembers their first failure. Safe for concurrent use.
type spillFiles struct {
	c       *Client
	failure atomic.Pointer[SpillError]

	mu     sync.Mutex
	tables map[*table]struct{}
}

// fail records err unless it is nil, and returns the first failure.
func (f *spillFiles) fail(err error) error {
	if err != nil {
		f.failure.CompareAndSwap(nil, &SpillError{Cause: err})
	}
	return f.err()
}

func (f *spillFiles) err() error {
	if e := f.failure.Load(); e != nil {
		return e
	}
	return nil
}

func (f *spillFiles) add(t *table) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.tables == nil {
		f.tables = make(map[*table]struct{})
	}
	f.tables[t] = struct{}{}
}

// remove deletes the file of t, if it is still there.
func (f *spillFiles) remove(t *table) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.removeLocked(t)
}

// removeAll deletes all files, including those of iterators that were never closed.
func (f *spillFiles) removeAll() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for t := range f.tables {
		f.removeLocked(t)
	}
}

func (f *spillFiles) removeLocked(t *table) {
	if _, ok := f.tables[t]; !ok {
		return
	}
	delete(f.tables, t)
	f.c.opts.Spill.Shrink(t.charged)
	if err := t.destroy(); err != nil {
		f.c.opts.Logger.Warn("cannot remove a temporary file of a transaction", "err", err)
	}
}
