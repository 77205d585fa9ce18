//go:build !linux || race

package wire

import "net"

// direct is for Linux, and not for the race detector: that takes what a client sends to be in order with what the server does then, but sees only the
// system calls of package net.
func direct(nc net.Conn) net.Conn { return nc }
