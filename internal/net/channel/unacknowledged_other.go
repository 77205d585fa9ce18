//go:build !linux

package channel

import "net"

// unacknowledged is the number of bytes written to a connection that the other end has not acknowledged. It is not known here.
func unacknowledged(net.Conn) int64 { return 0 }
