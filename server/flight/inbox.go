package flight

import (
	"context"
	"io"
	"sync"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
)

// inboxDepth is how many batches an inbox queues before senders block.
const inboxDepth = 8

// inbox is the ExchangeReceiver operator: a bounded queue of the batches that stores send to one receiver of a task. It is a leaf
// of the task's plan:
//
//	ExchangeSender (on each store) --> inbox --> join or aggregation
//
// The task owns the inbox. Many sender goroutines call put, and the task's operators call Next. mu guards queue, complete and
// dropped. Until Close, each queued batch holds one token in slots and is charged to memory.
type inbox struct {
	fields []*tipb.FieldType
	memory *executor.Memory
	slots  chan struct{} // semaphore: one token per queued batch
	added  chan struct{} // wakes Next when the state may have changed
	closed chan struct{} // closed when the task needs no more rows

	mu       sync.Mutex
	queue    []executor.Batch
	complete bool // all senders have finished
	dropped  bool // Close was called
}

var _ executor.Operator = (*inbox)(nil)

func newInbox(fields []*tipb.FieldType, memory *executor.Memory) *inbox {
	return &inbox{
		fields: fields, memory: memory,
		slots: make(chan struct{}, inboxDepth), added: make(chan struct{}, 1), closed: make(chan struct{}),
	}
}

// put queues a batch and takes ownership of it. It blocks while the queue is full. After Close it discards the batch.
func (i *inbox) put(ctx context.Context, b executor.Batch) error {
	select {
	case i.slots <- struct{}{}:
	case <-i.closed:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.dropped {
		return nil
	}
	i.memory.Overdraw(column.Size(b)) // may exceed the limit, but by at most inboxDepth batches
	i.queue = append(i.queue, b)
	i.notify()
	return nil
}

func (i *inbox) notify() {
	select {
	case i.added <- struct{}{}:
	default:
	}
}

// finish marks the input as complete.
func (i *inbox) finish() {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.complete = true
	i.notify()
}

// Fields implements executor.Operator.
func (i *inbox) Fields() []*tipb.FieldType { return i.fields }

// Lasting implements executor.Lasting.
func (i *inbox) Lasting() bool { return true }

// Next implements executor.Operator.
func (i *inbox) Next(ctx context.Context) (executor.Batch, error) {
	for {
		b, ok, complete := i.pop()
		if ok {
			return b, nil
		}
		if complete {
			return executor.Batch{}, io.EOF
		}
		select {
		case <-i.added:
		case <-ctx.Done():
			return executor.Batch{}, context.Cause(ctx)
		}
	}
}

func (i *inbox) pop() (b executor.Batch, ok, complete bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if len(i.queue) == 0 {
		return b, false, i.complete
	}
	b = i.queue[0]
	i.queue = i.queue[1:]
	i.memory.Shrink(column.Size(b))
	<-i.slots
	return b, true, false
}

// Close implements executor.Operator. It may be called more than once.
func (i *inbox) Close() error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.dropped {
		return nil
	}
	i.dropped = true
	close(i.closed)
	for _, b := range i.queue {
		i.memory.Shrink(column.Size(b))
	}
	i.queue = nil
	return nil
}
