// Package peeruser finds the Unix user at the other end of a TCP connection within one machine. For such connections it does what
// SO_PEERCRED does for Unix sockets.
package peeruser

import (
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
)

// Available returns nil if [Of] works on this system, and otherwise the reason. It tries a connection of its own, once.
var Available = sync.OnceValue(func() (err error) {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.Close()) }()
	conn, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	uid, err := Of(l.Addr().(*net.TCPAddr).AddrPort(), conn.LocalAddr().(*net.TCPAddr).AddrPort())
	if err == nil && uid != os.Geteuid() {
		err = fmt.Errorf("the kernel attributes a socket of user %d to user %d", os.Geteuid(), uid)
	}
	return err
})
