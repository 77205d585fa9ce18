package backfill

import (
	"context"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/storage/kvclient"
)

// scanAhead reads pairs in the background, while those before them are converted.
type scanAhead struct {
	cancel context.CancelFunc
	full   chan *kvbatch.Pairs // closed at the end
	free   chan *kvbatch.Pairs
	err    error // of the scan, once full is closed
	now    *kvbatch.Pairs
	at     int // the next pair of now
}

// newScanAhead iterates what open returns, from two batches of pairs in memory.
func newScanAhead(ctx context.Context, open func(context.Context) kvclient.Iterator) *scanAhead {
	ctx, cancel := context.WithCancel(ctx)
	s := &scanAhead{cancel: cancel, full: make(chan *kvbatch.Pairs, 1), free: make(chan *kvbatch.Pairs, 3)}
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

func (s *scanAhead) fill(ctx context.Context, it kvclient.Iterator) error {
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
func (s *scanAhead) Next() (key, val []byte, ok bool, err error) {
	for s.now == nil || s.at == s.now.Len() {
		if s.now != nil {
			s.free <- s.now
		}
		if s.now, ok = <-s.full; !ok {
			return nil, nil, false, s.err
		}
		s.at = 0
	}
	key, val = s.now.Keys.At(s.at), s.now.Values.At(s.at)
	s.at++
	return key, val, true, nil
}

// Close implements kvclient.Iterator.
func (s *scanAhead) Close() {
	s.cancel()
	for range s.full { // until the scan is closed
	}
}
