package wire

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// tlsRequestSize is the size of the SSLRequest packet, which is the fixed prefix of the client's handshake response.
const tlsRequestSize = 32

// greet sends the greeting and returns the client's handshake response. It first upgrades to TLS if the client requests that.
func (c *Conn) greet(ctx context.Context) ([]byte, error) {
	cfg, offer := c.backend.TLS(), uint32(capabilities)
	if cfg != nil {
		offer |= mysql.ClientSSL
	}
	if err := c.sendGreeting(offer); err != nil {
		return nil, err
	}
	if err := c.readProxyHeader(); err != nil {
		return nil, err
	}
	b, err := c.io.read()
	if err != nil || len(b) != tlsRequestSize || binary.LittleEndian.Uint32(b)&mysql.ClientSSL == 0 {
		return b, err
	}
	if cfg == nil {
		return nil, fmt.Errorf("%w: TLS is not configured", errMalformed)
	}
	if err := c.startTLS(ctx, cfg); err != nil {
		return nil, err
	}
	return c.io.read()
}

// startTLS upgrades the connection to TLS. Bytes already buffered after the SSLRequest belong to the TLS stream.
func (c *Conn) startTLS(ctx context.Context, cfg *tls.Config) error {
	peeked, err := c.io.r.Peek(c.io.r.Buffered())
	if err != nil {
		return err
	}
	s := tls.Server(&peekedStream{c.net, bytes.Clone(peeked)}, cfg)
	if err := s.HandshakeContext(ctx); err != nil {
		return fmt.Errorf("TLS handshake: %w", err)
	}
	c.tls = s
	c.io.r.Reset(s)
	c.io.w = s
	return nil
}

// endTLS announces the end of an encrypted connection. Without that, clients that use OpenSSL 3 can report a TLS error instead of a
// lost connection.
func (c *Conn) endTLS() {
	if c.tls != nil {
		c.net.timeouts.Write = 0 // CloseWrite sets a short deadline
		_ = c.tls.CloseWrite()   // the client may be gone
	}
}

// stream returns the stream that carries the packets: the TLS connection if there is one, and otherwise the socket.
func (c *Conn) stream() io.ReadWriter {
	if c.tls != nil {
		return c.tls
	}
	return c.net
}

// peekedStream is a socket that replays bytes that were already read from it.
type peekedStream struct {
	*socket
	peeked []byte
}

// Read implements io.Reader.
func (s *peekedStream) Read(p []byte) (int, error) {
	if len(s.peeked) > 0 {
		n := copy(p, s.peeked)
		s.peeked = s.peeked[n:]
		return n, nil
	}
	return s.socket.Read(p)
}
