//go:build linux && !race

package wire

import (
	"io"
	"net"
	"os"
	"syscall"
	"unsafe"
)

// directConn reads and writes a TCP connection by system calls that Go's scheduler does not know of. They never block, but a write takes as
// long as the kernel needs to hand the bytes on, and on the same machine that is all the way to the client. After 20 µs the scheduler
// would take the call to be stuck, and wake another thread to go on in its place, which costs more than the call.
type directConn struct {
	net.Conn
	reading, writing transfer
}

// transfer is a read or write under way. There is one of each at a time.
type transfer struct {
	wait func(func(fd uintptr) bool) error // until the call says that it is done
	call func(fd uintptr) bool
	buf  []byte // what is left
	n    int    // of the last call
	late bool   // the socket was not ready at first
	err  error
}

// direct returns nc with quicker reads and writes, if it is a TCP connection.
func direct(nc net.Conn) net.Conn {
	tcp, ok := nc.(*net.TCPConn)
	if !ok {
		return nc
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return nc // closed, as its user will find out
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

// try makes a system call. False: the socket is not ready.
func (t *transfer) try(call uintptr, name string, fd uintptr) bool {
	for {
		n, _, errno := syscall.RawSyscall(call, fd, uintptr(unsafe.Pointer(unsafe.SliceData(t.buf))), uintptr(len(t.buf)))
		switch errno {
		case 0:
			t.n, t.err = int(n), nil
			return true
		case syscall.EINTR:
		case syscall.EAGAIN:
			t.late = true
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
	t.buf, t.n, t.err, t.late = p, 0, nil, false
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

// waited implements waiter.
func (c *directConn) waited() bool { return c.reading.late }

// Write implements net.Conn.
func (c *directConn) Write(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	t := &c.writing
	t.buf, t.n, t.err = p, 0, nil
	err := t.wait(t.call)
	written := len(p) - len(t.buf)
	t.buf = nil
	if err == nil {
		err = t.err
	}
	return written, err
}
