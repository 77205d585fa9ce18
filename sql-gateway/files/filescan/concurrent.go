package filescan

import (
	"context"
	"math/bits"
	"sync"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
)

// future is the result of a goroutine.
type future[T any] struct {
	done  chan struct{}
	value T
	err   error
}

// start calls fn on a goroutine of a group.
func start[T any](group *sync.WaitGroup, fn func() (T, error)) *future[T] {
	f := &future[T]{done: make(chan struct{})}
	group.Go(func() {
		defer close(f.done)
		f.err = executor.Guarded(func() (err error) {
			f.value, err = fn()
			return err
		})
	})
	return f
}

// inOrder calls produce with the numbers below n, for so many at a time, and consume with their results in order. It stops at the
// first error.
func inOrder[T any](ctx context.Context, n, width int, produce func(context.Context, int) (T, error),
	consume func(int, T) error) error {
	var group sync.WaitGroup
	defer group.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var ahead []*future[T]
	for i := range n {
		for next := i + len(ahead); next < min(n, i+width); next++ {
			ahead = append(ahead, start(&group, func() (T, error) { return produce(ctx, next) }))
		}
		first := ahead[0]
		if <-first.done; first.err != nil {
			return first.err
		}
		ahead[0], ahead = nil, ahead[1:]
		if err := consume(i, first.value); err != nil {
			return err
		}
	}
	return nil
}

// pools keep unused buffers. There are four sizes for each power of two.
var pools [4 * 64]sync.Pool

// sizeClass returns the smallest size of buffers that holds n bytes, and the index of its pool.
func sizeClass(n int) (size, pool int) {
	const least = 4 << 10
	shift := bits.Len(uint(max(n, least)-1)) - 3
	steps := (max(n, least)-1)>>shift + 1 // 5 to 8
	return steps << shift, 4*shift + steps - 5
}

// getBuffer returns n bytes with any content.
func getBuffer(n int) []byte {
	size, pool := sizeClass(n)
	if buffer, ok := pools[pool].Get().(*[]byte); ok {
		return (*buffer)[:n]
	}
	return column.Uninitialized[byte](size)[:n:size]
}

// putBuffer keeps a buffer for getBuffer if its capacity has one of the sizes.
func putBuffer(buffer []byte) {
	if size, pool := sizeClass(cap(buffer)); size == cap(buffer) {
		pools[pool].Put(&buffer)
	}
}

// pageMemory implements parquet.Memory.
type pageMemory struct{ account *executor.Memory }

func (m pageMemory) Get(n int) []byte  { return getBuffer(n) }
func (m pageMemory) Put(buffer []byte) { putBuffer(buffer) }

func (m pageMemory) Charge(n int) error {
	if n < 0 {
		m.account.Shrink(int64(-n))
		return nil
	}
	return m.account.Grow(int64(n))
}
