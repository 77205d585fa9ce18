//go:build !linux || race

package mux

import (
	"errors"
	"net"
)

// rawConn needs Linux. It is also disabled under the race detector, which derives happens-before edges between the ends of a
// connection only from the system calls of package net.
type rawConn struct{}

func newRawConn(net.Conn) *rawConn { return nil }

func (*rawConn) read([]byte) (int, error)     { return 0, errors.ErrUnsupported }
func (*rawConn) tryWrite([]byte) (int, error) { return 0, errors.ErrUnsupported }
