package wire

import (
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/internal/yield"
)

// Timeouts bound the waiting for a client.
type Timeouts struct {
	// Idle is for the next command (wait_timeout); 0 is no bound.
	Idle time.Duration
	// Read is for more of a command that has begun (net_read_timeout), Write for room for more of its answer
	// (net_write_timeout); 0 is no bound.
	Read, Write time.Duration
}

var (
	errIdle         = errors.New("no command within wait_timeout")
	errReadTimeout  = errors.New("the client stopped sending within a command (net_read_timeout)")
	errWriteTimeout = errors.New("the client stopped reading its result (net_write_timeout)")
	errClientGone   = errors.New("the client has closed its connection")
	errDismissed    = errors.New("the server is shutting down")
)

const (
	// watchAfter is how long a command runs at least before its client is watched, and at most twice as long: short ones go without.
	watchAfter = 100 * time.Millisecond
	// earlyMax bounds what the watch reads of commands that the client sends ahead.
	earlyMax = 64 << 10
)

// socket is the network connection to a client. It applies Timeouts, and notices a client that goes away while the server is
// busy with its command and reads nothing: then the watch reads in the background, as net/http's server does. What it finds is
// the next command, which a later Read returns, or the end of the stream. Clients of MySQL never close one direction alone.
//
// Read and the methods for the watch belong to the connection's goroutine.
type socket struct {
	net.Conn
	timeouts Timeouts
	idle     bool      // the next read is for a new command
	readBy   time.Time // the read deadline that is set
	writeBy  time.Time // the write deadline that is set
	gone     func()    // called by the watch
	// free reports whether the client has nothing here that would get lost; nil before the first command.
	free func() bool
	turn timeSlice

	leaving atomic.Int32 // stay, leaveFree or leaveNow
	woken   atomic.Bool  // leave has taken the read deadline away

	early []byte      // what the watch has read; the watch's until it has ended
	timer *time.Timer // runs watch; see startWatch

	traffic Traffic
	total   *Traffic // of all connections of the server

	mu    sync.Mutex
	armed bool          // the watch may start
	ticks bool          // timer is going to fire
	began uint64        // counts commands
	seen  uint64        // began when timer fired last
	ended chan struct{} // closed by the watch that runs; nil: none does
}

// Traffic counts the bytes that were received from clients and sent to them.
type Traffic struct{ Received, Sent atomic.Uint64 }

func newSocket(nc net.Conn) *socket { return &socket{Conn: nc, total: new(Traffic)} }

// await prepares for the next command.
func (s *socket) await(t Timeouts) { s.timeouts, s.idle = t, true }

// Read implements io.Reader.
func (s *socket) Read(p []byte) (n int, err error) {
	defer func() {
		s.traffic.Received.Add(uint64(n))
		s.total.Received.Add(uint64(n))
	}()
	if s.stopWatch() {
		defer s.startWatch()
	}
	if len(s.early) > 0 {
		n = copy(p, s.early)
		s.early = s.early[n:]
		return n, nil
	}
	timeout, expired := s.timeouts.Read, errReadTimeout
	idle := s.idle
	if idle {
		timeout, expired = s.timeouts.Idle, errIdle
	}
	s.idle = false
	if timeout == 0 {
		if !s.readBy.IsZero() {
			_ = s.setReadBy(time.Time{}) // fails on a closed connection, as the read that follows will
		}
		return s.receive(p, idle, time.Now())
	}
	began := time.Now()
	// Setting a deadline for each read would cost more than many a read.
	if left := s.readBy.Sub(began); left < timeout/2 || left > timeout {
		if err := s.setReadBy(began.Add(timeout)); err != nil {
			return 0, err
		}
	}
	n, err = s.receive(p, idle, began)
	if by := began.Add(timeout); errors.Is(err, os.ErrDeadlineExceeded) && s.readBy.Before(by) { // that of an earlier read
		if err := s.setReadBy(by); err != nil {
			return 0, err
		}
		n, err = s.receive(p, idle, time.Now())
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		err = expired
	}
	return n, err
}

// When a connection ends that waits for the next command.
const (
	stay      = iota
	leaveFree // if the client is free
	leaveNow
)

// leave has the connection end between two commands, when that is. Any goroutine may call it.
func (s *socket) leave(when int32) {
	s.leaving.Store(when)
	s.woken.Store(true)
	_ = s.SetReadDeadline(time.Unix(1, 0)) // fails on a closed connection
}

// waiter is a connection that knows whether its last read had to wait.
type waiter interface{ Waited() bool }

// receive reads from the network. What leave does to the deadline ends no read but for a new command.
func (s *socket) receive(p []byte, idle bool, now time.Time) (int, error) {
	if idle && s.free != nil && s.turn.expired(now) {
		yield.Now()
	}
	for {
		if when := s.leaving.Load(); idle && (when == leaveNow || when == leaveFree && s.free != nil && s.free()) {
			return 0, errDismissed
		}
		n, err := s.Conn.Read(p)
		if w, ok := s.Conn.(waiter); ok && w.Waited() {
			s.turn = timeSlice{}
		}
		if n > 0 || !errors.Is(err, os.ErrDeadlineExceeded) || !s.woken.Swap(false) {
			return n, err
		}
		if err := s.SetReadDeadline(s.readBy); err != nil {
			return 0, err
		}
	}
}

func (s *socket) setReadBy(by time.Time) error {
	s.readBy = by
	return s.SetReadDeadline(by)
}

// Write implements io.Writer. The timeout is for a client that takes nothing, not for one that takes its time.
func (s *socket) Write(p []byte) (written int, err error) {
	defer func() {
		s.traffic.Sent.Add(uint64(written))
		s.total.Sent.Add(uint64(written))
	}()
	timeout := s.timeouts.Write
	if timeout == 0 {
		return s.Conn.Write(p)
	}
	for {
		began := time.Now()
		// Setting a deadline for each write would cost more than many a write.
		if left := s.writeBy.Sub(began); left < timeout/2 || left > timeout {
			s.writeBy = began.Add(timeout)
			if err := s.SetWriteDeadline(s.writeBy); err != nil {
				return written, err
			}
		}
		n, err := s.Conn.Write(p[written:])
		written += n
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return written, err
		}
		if n == 0 && time.Since(began) >= timeout {
			return written, errWriteTimeout
		}
	}
}

// startWatch has the client watched if the command that begins now takes long. The timer goes on as long as there are commands: to start and stop it
// for each would cost more than some of them.
func (s *socket) startWatch() {
	s.idle = false
	s.mu.Lock()
	defer s.mu.Unlock()
	s.armed = true
	s.began++
	switch {
	case s.ticks:
	case s.timer == nil:
		s.timer = time.AfterFunc(watchAfter, s.watch)
	default:
		s.timer.Reset(watchAfter)
	}
	s.ticks = true
}

// stopWatch ends the watch, before anything else reads, and reports whether there was to be one.
func (s *socket) stopWatch() bool {
	s.mu.Lock()
	armed, ended := s.armed, s.ended
	s.armed, s.ended = false, nil
	s.mu.Unlock()
	if ended != nil {
		_ = s.setReadBy(time.Unix(1, 0)) // fails on a closed connection, whose reads end anyway
		<-ended
	}
	return armed
}

// watch reads until the client is gone, has sent too much, or the watch is stopped.
func (s *socket) watch() {
	ended := make(chan struct{})
	defer close(ended)
	if s.enterWatch(ended) && s.readAhead() {
		s.gone()
	}
}

// readAhead reads until the deadline or earlyMax, and reports whether the stream has ended before.
func (s *socket) readAhead() (ended bool) {
	var buf [512]byte
	for len(s.early) < earlyMax {
		n, err := s.Conn.Read(buf[:])
		if s.early = append(s.early, buf[:n]...); err != nil {
			return !errors.Is(err, os.ErrDeadlineExceeded)
		}
	}
	return false
}

// enterWatch reports whether the watch is wanted: the command that runs is the one that ran when the timer fired before. From then on stopWatch
// waits for ended.
func (s *socket) enterWatch(ended chan struct{}) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	same := s.seen == s.began
	s.seen = s.began
	s.ticks = s.armed && !same
	if s.ticks {
		s.timer.Reset(watchAfter)
	}
	if !s.armed || !same || s.ended != nil {
		return false
	}
	_ = s.SetReadDeadline(time.Time{}) // fails on a connection that is closed, as the read that follows will
	s.ended = ended
	return true
}
