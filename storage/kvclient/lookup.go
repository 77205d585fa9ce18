package kvclient

import (
	"context"
	"sync"
)

// sharedLookups lets concurrent callers that miss the same entry of a cache share one request. It is safe for concurrent use.
//
// Unlike with package singleflight, the request runs on its first caller's goroutine, and that caller's cancellation fails no
// other.
type sharedLookups[K comparable] struct {
	mu       sync.Mutex
	inFlight map[K]*lookup
}

type lookup struct {
	done chan struct{} // closed when err is final
	err  error
}

// do returns once missing reports false, or with the result of request, which fills the cache. missing names the entry that the
// cache lacks. If a request for that entry is in flight, do waits for it, and returns its error or calls missing again.
//
// missing runs under the mutex that ends a request, so a caller finds either that request or its result.
func (s *sharedLookups[K]) do(ctx context.Context, missing func() (K, bool), request func() error) error {
	for {
		key, l, first := s.join(missing)
		switch {
		case l == nil:
			return nil
		case first:
			return s.run(ctx, key, l, request)
		}
		select {
		case <-l.done:
			if l.err != nil {
				return l.err
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// join returns the look-up of the missing entry, or nil if none is missing.
func (s *sharedLookups[K]) join(missing func() (K, bool)) (key K, l *lookup, first bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key, ok := missing()
	if !ok {
		return key, nil, false
	}
	if l = s.inFlight[key]; l != nil {
		return key, l, false
	}
	if s.inFlight == nil {
		s.inFlight = map[K]*lookup{}
	}
	l = &lookup{done: make(chan struct{})}
	s.inFlight[key] = l
	return key, l, true
}

func (s *sharedLookups[K]) run(ctx context.Context, key K, l *lookup, request func() error) error {
	defer s.end(key, l)
	err := request()
	if ctx.Err() == nil {
		l.err = err
	}
	return err
}

func (s *sharedLookups[K]) end(key K, l *lookup) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.inFlight, key)
	close(l.done)
}
