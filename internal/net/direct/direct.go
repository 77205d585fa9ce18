//go:build linux && !race

package direct

import (
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"unsafe"
)

// directConn reads and writes a TCP connection with raw system calls, which bypass the Go scheduler. The calls never block, but a
// write lasts until the kernel has passed the bytes on, and over loopback that includes delivery to the client. After 20 µs the
// scheduler would treat an ordinary system call as blocked and wake another thread to take over, which costs more than the call.
type directConn struct {
	net.Conn
	reading, writing transfer
}

// transfer is the state of the read or the write in progress.
type transfer struct {
	mu      sync.Mutex                        // held during a Read or Write
	wait    func(func(fd uintptr) bool) error // waits for readiness until call returns true
	call    func(fd uintptr) bool
	buf     []byte // the bytes still to transfer
	n       int    // bytes transferred by the last system call
	blocked bool   // the socket was not ready at the first attempt
	err     error
}

// Wrap wraps a TCP connection in a directConn. It returns other connections unchanged.
func Wrap(nc net.Conn) net.Conn {
	tcp, ok := nc.(*net.TCPConn)
	if !ok {
		return nc
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return nc // already closed; the next read or write reports it
	}
	c := &directConn{Conn: nc}
	c.reading.wait, c.writing.wait = raw.Read, raw.Write
	c.reading.call = func(fd uintptr) bool { return c.reading.try(syscall.SYS_READ, "read", fd) }
	c.writing.call = func(fd uintptr) bool {
		for c.writing.try(syscall.SYS_WRITE, "write", fd) {
			if c.writing.buf = c.writing.buf[c.writing.n:]; c.writing.err != nil || len(c.writing.buf) == 0 {
				return true
			}
		}
		return false
	}
	return c
}

// try makes the system call and retries on EINTR. It returns false if the socket is not ready.
func (t *transfer) try(call uintptr, name string, fd uintptr) bool {
	for {
		n, _, errno := syscall.RawSyscall(call, fd, uintptr(unsafe.Pointer(unsafe.SliceData(t.buf))), uintptr(len(t.buf)))
		switch errno {
		case 0:
			t.n, t.err = int(n), nil
			return true
		case syscall.EINTR:
		case syscall.EAGAIN:
			t.blocked = true
			return false
		default:
			t.n, t.err = 0, os.NewSyscallError(name, errno)
			return true
		}
	}
}

// Read implements net.Conn.
func (c *directConn) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	t := &c.reading
	t.mu.Lock()
	defer t.mu.Unlock()
	t.buf, t.n, t.err, t.blocked = p, 0, nil, false
	err := t.wait(t.call)
	t.buf = nil
	switch {
	case err != nil:
		return 0, err
	case t.err == nil && t.n == 0:
		return 0, io.EOF
	}
	return t.n, t.err
}

// Waited reports whether the last Read had to wait. Only the goroutine that has called it may ask.
func (c *directConn) Waited() bool { return c.reading.blocked }

// Write implements net.Conn.
func (c *directConn) Write(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	t := &c.writing
	t.mu.Lock()
	defer t.mu.Unlock()
	t.buf, t.n, t.err = p, 0, nil
	err := t.wait(t.call)
	written := len(p) - len(t.buf)
	t.buf = nil
	if err == nil {
		err = t.err
	}
	return written, err
}
