package mux

import (
	"net"
	"runtime"
	"sync"
	"time"
)

const (
	// yieldMin is the number of calls in progress from which a sender yields before it writes.
	yieldMin = 4
	// retainedMax is the largest write buffer that is reused.
	retainedMax = 1 << 20
	// corkTime is how long a frame waits at most for others to share its write.
	corkTime = 5 * time.Millisecond
)

// writer combines the frames of concurrent senders into few writes. The sender that finds no write in progress does the writing.
// It is safe for concurrent use.
type writer struct {
	conn   net.Conn // socket, or TLS on top of it
	socket *socket

	mu       sync.Mutex
	buf      []byte
	flushing bool
	corked   bool   // the timer of flushLater runs
	spare    []byte // owned by the goroutine that is flushing
}

// add buffers a frame and returns the size of its payload. It fails only if the message cannot be encoded.
func (w *writer) add(kind frameKind, id uint64, prefix []byte, message any) (size int, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	start := len(w.buf)
	w.buf, err = appendFrame(w.buf, kind, id, prefix, message)
	return len(w.buf) - start - headerBytes, err
}

// control sends a frame that has no message.
func (w *writer) control(kind frameKind, id uint64, payload []byte) {
	_, _ = w.add(kind, id, payload, nil) // there is nothing to encode
	w.flush(0)
}

// flush writes the buffered frames, unless another goroutine is about to. It does not block on the network. A failed write closes
// the connection. calls is the number of calls in progress on the connection: if there are many, other runnable goroutines are
// likely to have frames too, and run first.
func (w *writer) flush(calls int) {
	w.mu.Lock()
	idle := !w.flushing && len(w.buf) > 0
	w.flushing = w.flushing || idle
	w.mu.Unlock()
	if !idle {
		return
	}
	if calls >= yieldMin {
		runtime.Gosched()
	}
	for range 2 {
		if !w.writeBuffer() {
			return
		}
	}
	go func() { // a steady flow of frames must not delay the caller
		for w.writeBuffer() {
		}
	}()
}

// writeBuffer does one write. It reports whether more frames have been added meanwhile; otherwise it ends the flush.
func (w *writer) writeBuffer() (more bool) {
	w.mu.Lock()
	b := w.buf
	w.buf, w.spare = w.spare[:0], nil
	w.mu.Unlock()
	if _, err := w.conn.Write(b); err != nil {
		w.socket.abort()
	}
	if cap(b) <= retainedMax {
		w.spare = b
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.flushing = len(w.buf) > 0
	return w.flushing
}

// flushLater flushes within corkTime.
func (w *writer) flushLater() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.corked {
		return
	}
	w.corked = true
	time.AfterFunc(corkTime, func() {
		w.mu.Lock()
		w.corked = false
		w.mu.Unlock()
		w.flush(0)
	})
}
