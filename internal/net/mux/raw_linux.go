//go:build !race

package mux

import (
	"io"
	"net"
	"os"
	"syscall"
	"unsafe"
)

// rawConn reads and writes a TCP socket with system calls that bypass the Go scheduler. They never block. An ordinary system call
// wakes the runtime's monitor thread, which hands the processor to another thread after 20 µs; that costs more than the call.
type rawConn struct {
	conn             syscall.RawConn
	reading, writing transfer
}

// transfer is the state of the read or the write in progress.
type transfer struct {
	call  func(fd uintptr) bool
	buf   []byte
	n     int
	errno syscall.Errno
}

// newRawConn returns nil unless conn is an open TCP connection.
func newRawConn(conn net.Conn) *rawConn {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return nil
	}
	sys, err := tcp.SyscallConn()
	if err != nil {
		return nil
	}
	c := &rawConn{conn: sys}
	c.reading.call = func(fd uintptr) bool {
		c.reading.try(syscall.SYS_READ, fd)
		return c.reading.errno != syscall.EAGAIN
	}
	c.writing.call = func(fd uintptr) bool {
		c.writing.try(syscall.SYS_WRITE, fd)
		return true
	}
	return c
}

func (t *transfer) try(call, fd uintptr) {
	for t.errno = syscall.EINTR; t.errno == syscall.EINTR; {
		n, _, errno := syscall.RawSyscall(call, fd, uintptr(unsafe.Pointer(unsafe.SliceData(t.buf))), uintptr(len(t.buf)))
		t.n, t.errno = int(n), errno
	}
}

// read waits for at least one byte.
func (c *rawConn) read(p []byte) (int, error) {
	t := &c.reading
	t.buf = p
	err := c.conn.Read(t.call)
	switch t.buf = nil; {
	case err != nil:
		return 0, err
	case t.errno != 0:
		return 0, os.NewSyscallError("read", t.errno)
	case t.n == 0:
		return 0, io.EOF
	}
	return t.n, nil
}

// tryWrite writes as much as the kernel accepts without waiting.
func (c *rawConn) tryWrite(p []byte) (int, error) {
	t := &c.writing
	t.buf = p
	err := c.conn.Write(t.call)
	switch t.buf = nil; {
	case err != nil || t.errno == syscall.EAGAIN:
		return 0, err
	case t.errno != 0:
		return 0, os.NewSyscallError("write", t.errno)
	}
	return t.n, nil
}
