package executor

import (
	"github.com/scree-db/scree/executor/expr"
)

// background runs one function at a time in another goroutine, so that reading and writing files overlaps with an operator's own
// work. Its owner calls wait before it touches what the function uses, and before it ends.
type background struct{ done chan error }

func (b *background) start(f func() error) {
	done := make(chan error, 1)
	b.done = done
	go func() { done <- Guarded(f) }()
}

// wait returns the result of the last function, once.
func (b *background) wait() error {
	if b.done == nil {
		return nil
	}
	err := <-b.done
	b.done = nil
	return err
}

// overlapMemoryMin is the memory of a query from which the additional frames of background work do not matter.
const overlapMemoryMin = 32 << 20

// overlaps reports whether an operator that may use so many goroutines compresses and reads its files in the background.
func (a *account) overlaps(x *expr.Context, workers int) bool {
	least := expr.Threshold[int64](x, overlapMemoryMin, 1)
	return workers > 1 && a.memory.Share(1, least) == least
}

// readAhead is a sortedSource that reads each batch while the previous one is in use. The batches of its source must last.
type readAhead struct {
	source sortedSource
	next   Batch
	work   background
}

func newReadAhead(source sortedSource) *readAhead {
	r := &readAhead{source: source}
	r.work.start(r.read)
	return r
}

func (r *readAhead) read() (err error) {
	r.next, err = r.source.Next()
	return err
}

func (r *readAhead) Next() (Batch, error) {
	if err := r.work.wait(); err != nil {
		return Batch{}, err
	}
	b := r.next
	r.work.start(r.read)
	return b, nil
}

func (r *readAhead) Close() error {
	_ = r.work.wait() // concerns a batch that is not needed
	return r.source.Close()
}
