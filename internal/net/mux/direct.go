package mux

import (
	"net"
	"sync"
)

// Direct returns conn with reads and writes that bypass the Go scheduler, as those of a multiplexed connection do. gRPC's
// connections use it, because the exchanges of a query keep them as busy.
func Direct(conn net.Conn) net.Conn {
	if raw := newRawConn(conn, true); raw != nil {
		return &directConn{Conn: conn, raw: raw}
	}
	return conn
}

type directConn struct {
	net.Conn
	raw              *rawConn
	reading, writing sync.Mutex
}

// Read implements net.Conn.
func (c *directConn) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	c.reading.Lock()
	defer c.reading.Unlock()
	return c.raw.read(p)
}

// Write implements net.Conn.
func (c *directConn) Write(p []byte) (written int, err error) {
	c.writing.Lock()
	defer c.writing.Unlock()
	for written < len(p) && err == nil {
		var n int
		n, err = c.raw.write(p[written:])
		written += n
	}
	return written, err
}
