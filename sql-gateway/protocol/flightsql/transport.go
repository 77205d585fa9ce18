package flightsql

import (
	"context"
	"crypto/tls"
	"net"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

// helloTimeout bounds the wait for the first byte of a client.
const helloTimeout = 10 * time.Second

// transport lets clients choose between TLS and plain text, as those of MySQL can. Accounts and require_secure_transport may insist on TLS.
type transport struct {
	credentials.TransportCredentials // of plain text
	tls                              credentials.TransportCredentials
}

func newTransport(config *tls.Config) credentials.TransportCredentials {
	if config == nil {
		return insecure.NewCredentials()
	}
	return &transport{insecure.NewCredentials(), credentials.NewTLS(config)}
}

// recordHandshake is the first byte of a client that wants TLS. Those of HTTP/2 begin with a letter.
const recordHandshake = 0x16

// ServerHandshake implements credentials.TransportCredentials.
func (t *transport) ServerHandshake(nc net.Conn) (net.Conn, credentials.AuthInfo, error) {
	first := make([]byte, 1)
	if err := nc.SetReadDeadline(time.Now().Add(helloTimeout)); err != nil {
		return nil, nil, err
	}
	if _, err := nc.Read(first); err != nil {
		return nil, nil, err
	}
	if err := nc.SetReadDeadline(time.Time{}); err != nil {
		return nil, nil, err
	}
	begun := &begunConn{nc, first}
	if first[0] == recordHandshake {
		return t.tls.ServerHandshake(begun)
	}
	return t.TransportCredentials.ServerHandshake(begun)
}

// ClientHandshake implements credentials.TransportCredentials.
func (t *transport) ClientHandshake(ctx context.Context, authority string, nc net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return t.tls.ClientHandshake(ctx, authority, nc)
}

// Clone implements credentials.TransportCredentials.
func (t *transport) Clone() credentials.TransportCredentials {
	return &transport{t.TransportCredentials.Clone(), t.tls.Clone()}
}

// begunConn is a connection of which the first bytes were read already.
type begunConn struct {
	net.Conn
	begun []byte
}

// Read implements net.Conn.
func (c *begunConn) Read(p []byte) (int, error) {
	if len(c.begun) > 0 {
		n := copy(p, c.begun)
		c.begun = c.begun[n:]
		return n, nil
	}
	return c.Conn.Read(p)
}
