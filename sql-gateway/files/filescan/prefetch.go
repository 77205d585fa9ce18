package filescan

import (
	"context"
	"io"
	"slices"
	"sync"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/scheduler"
)

// prefetcher reads several splits at a time, each on a goroutine, and returns their parts in order.
//
// Invariant: the oldest split can always add a part if it has none, whatever the others hold of the budget. So the consumer, which
// waits only for that split, makes progress.
type prefetcher struct {
	// produce reads split i of so many.
	produce func(ctx context.Context, i int, out *stream) error
	splits  int
	// budget bounds the bytes of the parts that the consumer has not taken. They are charged to memory.
	budget int64
	memory *executor.Memory
	// width is the number of splits in progress. It grows to widthMax, so that a query that needs few rows reads little.
	width, widthMax int

	ctx     context.Context // nil before the first part
	cancel  context.CancelFunc
	group   sync.WaitGroup
	started int

	mu      sync.Mutex
	changed sync.Cond
	streams []*stream // oldest first; only the consumer changes it
	used    int64
}

// stream has the parts of a split.
type stream struct {
	p     *prefetcher
	parts chan queuedPart
	// queued is the number of parts that hold a share of the budget. prefetcher.mu guards it.
	queued int
	// queuedMax bounds them. The producer may raise it to compressedQueuedMax before its first part.
	queuedMax int
	end       *future[struct{}]
}

type queuedPart struct {
	*future[executor.Part]
	bytes int64
}

// Decompressing a text is serial, so several of them are worth reading far ahead.
const usualQueuedMax, compressedQueuedMax = 8, 64

// next returns the next part, or io.EOF. It releases the slot while it waits.
func (p *prefetcher) next(ctx context.Context, slot *scheduler.Slot) (executor.Part, error) {
	if p.ctx == nil {
		p.changed.L, p.width = &p.mu, min(2, p.widthMax)
		p.ctx, p.cancel = context.WithCancel(context.WithoutCancel(ctx)) // ctx may end with this call
	}
	for p.startStreams(); len(p.streams) > 0; p.startStreams() {
		s := p.streams[0]
		part, err := receive(ctx, slot, s.parts)
		if err != nil {
			return executor.Part{}, err
		} else if part.future != nil {
			_, err := receive(ctx, slot, part.done)
			if err != nil {
				return executor.Part{}, err
			}
			p.update(func() { p.used, s.queued = p.used-part.bytes, s.queued-1 })
			p.memory.Shrink(part.bytes)
			return part.value, part.err
		}
		if <-s.end.done; s.end.err != nil {
			return executor.Part{}, s.end.err
		}
		p.update(func() { p.streams[0], p.streams = nil, p.streams[1:] })
		p.width = min(2*p.width, p.widthMax)
	}
	return executor.Part{}, io.EOF
}

func receive[T any](ctx context.Context, slot *scheduler.Slot, from <-chan T) (v T, err error) {
	select {
	case v = <-from:
		return v, nil
	default:
	}
	held := slot != nil && slot.Held()
	slot.Release()
	select {
	case v = <-from:
	case <-ctx.Done():
		return v, context.Cause(ctx)
	}
	if held {
		err = slot.Acquire(ctx)
	}
	return v, err
}

func (p *prefetcher) update(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	p.changed.Broadcast()
}

func (p *prefetcher) startStreams() {
	for ; len(p.streams) < p.width && p.started < p.splits; p.started++ {
		s, i := &stream{p: p, parts: make(chan queuedPart, compressedQueuedMax), queuedMax: usualQueuedMax}, p.started
		p.update(func() { p.streams = append(p.streams, s) })
		s.end = start(&p.group, func() (struct{}, error) {
			defer close(s.parts)
			return struct{}{}, p.produce(p.ctx, i, s)
		})
	}
}

// await waits until a condition holds, which is called with the lock held.
func (s *stream) await(holds func(oldest bool) bool) error {
	p := s.p
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.ctx.Err() == nil && !holds(slices.Index(p.streams, s) <= 0) { // Explain reads again after a stream has ended
		p.changed.Wait()
	}
	return p.ctx.Err()
}

// awaitOldest waits until the consumer has taken the parts of all earlier splits.
func (s *stream) awaitOldest() error {
	return s.await(func(oldest bool) bool { return oldest })
}

// add waits until the budget allows a part of so many bytes, and then calls load on another goroutine.
func (s *stream) add(bytes int64, load func() (executor.Part, error)) error {
	p := s.p
	err := s.await(func(oldest bool) bool {
		used := p.used + bytes
		if s.queued == s.queuedMax || used > p.budget/2 && !(oldest && (used <= p.budget || s.queued == 0)) {
			return false
		}
		p.used, s.queued = used, s.queued+1
		p.memory.Overdraw(bytes)
		return true
	})
	if err == nil {
		s.parts <- queuedPart{start(&p.group, load), bytes}
	}
	return err
}

// addLoaded is add for a part that is in memory already.
func (s *stream) addLoaded(part executor.Part) error {
	return s.add(part.Bytes, func() (executor.Part, error) { return part, nil })
}

// close waits for all goroutines.
func (p *prefetcher) close() {
	if p.ctx == nil {
		return
	}
	p.update(p.cancel)
	p.group.Wait()
	p.memory.Shrink(p.used)
	p.used, p.streams, p.started = 0, nil, p.splits
}
