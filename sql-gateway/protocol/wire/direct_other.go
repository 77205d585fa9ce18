//go:build !linux || race

package wire

import "net"

// direct returns nc unchanged. directConn needs Linux and is disabled under the race detector, which derives the happens-before
// edges between client and server only from the system calls of package net.
func direct(nc net.Conn) net.Conn { return nc }
