package channel

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// unacknowledged is the number of bytes written to a connection that the other end has not acknowledged; 0 if that is not known.
func unacknowledged(conn net.Conn) (n int64) {
	c, ok := conn.(syscall.Conn)
	if !ok {
		return 0
	}
	raw, err := c.SyscallConn()
	if err != nil {
		return 0
	}
	err = raw.Control(func(fd uintptr) {
		if queued, err := unix.IoctlGetInt(int(fd), unix.SIOCOUTQ); err == nil {
			n = int64(queued)
		}
	})
	if err != nil {
		return 0 // closed
	}
	return n
}
