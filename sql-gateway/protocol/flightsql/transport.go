package flightsql

import (
	"crypto/tls"
	"net"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

// helloTimeout bounds the wait for a client's first byte.
const helloTimeout = 10 * time.Second

// transport lets clients choose between TLS and plaintext, as MySQL clients can. An account or require_secure_transport may require
// TLS.
type transport struct {
	credentials.TransportCredentials                    // for plaintext
	tls                              func() *tls.Config // Gateway.TLS
}

func newTransport(config func() *tls.Config) credentials.TransportCredentials {
	return &transport{insecure.NewCredentials(), config}
}

// recordHandshake is the first byte of a TLS handshake. Plaintext HTTP/2 begins with a letter.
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
	peeked := &peekedConn{nc, first}
	if config := t.tls(); config != nil && first[0] == recordHandshake {
		return credentials.NewTLS(config).ServerHandshake(peeked)
	}
	return t.TransportCredentials.ServerHandshake(peeked)
}

// Clone implements credentials.TransportCredentials.
func (t *transport) Clone() credentials.TransportCredentials {
	return &transport{t.TransportCredentials.Clone(), t.tls}
}

// peekedConn is a connection that replays bytes that were already read from it.
type peekedConn struct {
	net.Conn
	peeked []byte
}

// Read implements net.Conn.
func (c *peekedConn) Read(p []byte) (int, error) {
	if len(c.peeked) > 0 {
		n := copy(p, c.peeked)
		c.peeked = c.peeked[n:]
		return n, nil
	}
	return c.Conn.Read(p)
}
