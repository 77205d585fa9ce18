package mux

import (
	"context"
	"net"
	"sync"
)

// socket is a network connection whose Write never blocks: what the kernel does not accept at once goes to a backlog, which a
// goroutine sends. TLS runs on top of it. Until detach is called, it is transparent.
//
// One Read and one Write may run concurrently, but not two of the same kind.
type socket struct {
	net.Conn
	detached bool
	raw      *rawConn // nil: all writes go through the backlog

	mu      sync.Mutex
	backlog []byte
	drained chan struct{} // nil unless the backlog is being sent; closed afterwards
	err     error
}

// detach makes writes asynchronous. No other goroutine may use the socket yet.
func (s *socket) detach() { s.detached, s.raw = true, newRawConn(s.Conn) }

// Read implements net.Conn.
func (s *socket) Read(p []byte) (int, error) {
	if s.raw == nil || len(p) == 0 {
		return s.Conn.Read(p)
	}
	return s.raw.read(p)
}

// Write implements net.Conn.
func (s *socket) Write(p []byte) (int, error) {
	if !s.detached {
		return s.Conn.Write(p)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	written := 0
	if s.err == nil && s.drained == nil && s.raw != nil {
		written, s.err = s.raw.tryWrite(p)
	}
	if s.err != nil || written == len(p) {
		return written, s.err
	}
	s.backlog = append(s.backlog, p[written:]...)
	if s.drained == nil {
		s.drained = make(chan struct{})
		go s.drain()
	}
	return len(p), nil
}

func (s *socket) drain() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.backlog) > 0 && s.err == nil {
		b := s.backlog
		s.backlog = nil
		s.mu.Unlock()
		_, err := s.Conn.Write(b)
		s.mu.Lock()
		s.err = err
	}
	if s.err != nil {
		_ = s.Conn.Close() // the reader reports it
	}
	close(s.drained)
	s.backlog, s.drained = nil, nil
}

// pending returns a channel that is closed when the backlog has been sent or has failed, or nil if there is no backlog.
func (s *socket) pending() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.drained
}

// awaitDrained waits until the current backlog is gone. Senders of bulk data call it first, which bounds the backlog.
func (s *socket) awaitDrained(ctx context.Context) error {
	drained := s.pending()
	if drained == nil {
		return nil
	}
	select {
	case <-drained:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// abort closes the connection and discards what has not been delivered. After an ordinary close the kernel keeps retransmitting,
// and a request could arrive long after its retry.
func (s *socket) abort() {
	if tcp, ok := s.Conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // fails only if the connection is closed already
	}
	_ = s.Close() // the reader reports it
}
