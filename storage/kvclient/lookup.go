package kvclient

import (
	"context"
	"errors"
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

// errLookAgain means that another caller's request has ended, so the cache may have the entry now.
var errLookAgain = errors.New("a concurrent look-up has ended")

// do returns the error of request. If one for the key is in flight, it instead waits, and returns that error or errLookAgain.
func (s *sharedLookups[K]) do(ctx context.Context, key K, request func() error) error {
	l, first := s.join(key)
	if !first {
		select {
		case <-l.done:
			return l.err
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	defer s.end(key, l)
	err := request()
	if err != nil && ctx.Err() == nil {
		l.err = err
	}
	return err
}

func (s *sharedLookups[K]) join(key K) (l *lookup, first bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l = s.inFlight[key]; l != nil {
		return l, false
	}
	if s.inFlight == nil {
		s.inFlight = map[K]*lookup{}
	}
	l = &lookup{done: make(chan struct{}), err: errLookAgain}
	s.inFlight[key] = l
	return l, true
}

func (s *sharedLookups[K]) end(key K, l *lookup) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.inFlight, key)
	close(l.done)
}
