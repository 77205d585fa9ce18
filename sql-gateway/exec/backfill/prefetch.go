package backfill

import (
	"context"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/storage/kvclient"
)

// prefetcher is an iterator that scans in a background goroutine while the caller converts earlier pairs. Batches circulate through
// the channels free and full, and belong to the goroutine that received them last. Next and Close must not be called concurrently.
type prefetcher struct {
	cancel  context.CancelFunc
	full    chan *kvbatch.Pairs // closed when the scan ends
	free    chan *kvbatch.Pairs
	err     error // the scan's error; valid once full is closed
	current *kvbatch.Pairs
	at      int // the next pair in current
}

// newPrefetcher starts scanning the iterator that open returns. It reads up to two batches ahead.
func newPrefetcher(ctx context.Context, open func(context.Context) kvclient.Iterator) *prefetcher {
	ctx, cancel := context.WithCancel(ctx)
	s := &prefetcher{cancel: cancel, full: make(chan *kvbatch.Pairs, 1), free: make(chan *kvbatch.Pairs, 3)}
	for range cap(s.free) {
		s.free <- new(kvbatch.Pairs)
	}
	go func() {
		defer close(s.full)
		it := open(ctx)
		defer it.Close()
		s.err = s.fill(ctx, it)
	}()
	return s
}

func (s *prefetcher) fill(ctx context.Context, it kvclient.Iterator) error {
	for more := true; more; {
		var b *kvbatch.Pairs
		select {
		case b = <-s.free:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		b.Reset()
		for more && !b.Full() {
			key, val, ok, err := it.Next()
			if err != nil {
				return err
			}
			if more = ok; ok {
				b.Append(key, val)
			}
		}
		select {
		case s.full <- b:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// Next implements kvclient.Iterator.
func (s *prefetcher) Next() (key, val []byte, ok bool, err error) {
	for s.current == nil || s.at == s.current.Len() {
		if s.current != nil {
			s.free <- s.current
		}
		if s.current, ok = <-s.full; !ok {
			return nil, nil, false, s.err
		}
		s.at = 0
	}
	key, val = s.current.Keys.At(s.at), s.current.Values.At(s.at)
	s.at++
	return key, val, true, nil
}

// Close implements kvclient.Iterator.
func (s *prefetcher) Close() {
	s.cancel()
	for range s.full { // wait until the goroutine has closed the scan
	}
}
