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

// tlsRequestSize is that of the packet by which a client asks for encryption: the first part of its half of the handshake.
const tlsRequestSize = 32

// greet sends the greeting and returns the client's answer, after the change to an encrypted connection if the client wants one.
func (c *Conn) greet(ctx context.Context) ([]byte, error) {
	cfg, offer := c.backend.TLS(), uint32(capabilities)
	if cfg != nil {
		offer |= mysql.ClientSSL
	}
	if err := c.sendGreeting(offer); err != nil {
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

// startTLS encrypts the connection. What has arrived behind the client's request belongs to the encrypted stream.
func (c *Conn) startTLS(ctx context.Context, cfg *tls.Config) error {
	begun, err := c.io.r.Peek(c.io.r.Buffered())
	if err != nil {
		return err
	}
	s := tls.Server(&begunStream{c.net, bytes.Clone(begun)}, cfg)
	if err := s.HandshakeContext(ctx); err != nil {
		return fmt.Errorf("TLS handshake: %w", err)
	}
	c.tls = s
	c.io.r.Reset(s)
	c.io.w = s
	return nil
}

// stream is what packets travel on.
func (c *Conn) stream() io.ReadWriter {
	if c.tls != nil {
		return c.tls
	}
	return c.net
}

// begunStream is a connection of which something was read already.
type begunStream struct {
	*socket
	begun []byte
}

// Read implements io.Reader.
func (s *begunStream) Read(p []byte) (int, error) {
	if len(s.begun) > 0 {
		n := copy(p, s.begun)
		s.begun = s.begun[n:]
		return n, nil
	}
	return s.socket.Read(p)
}
