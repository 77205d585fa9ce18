//go:build !linux || race

package direct

import "net"

// Wrap returns nc unchanged. directConn needs Linux and is disabled under the race detector, which derives the happens-before
// edges between client and server only from the system calls of package net.
func Wrap(nc net.Conn) net.Conn { return nc }
