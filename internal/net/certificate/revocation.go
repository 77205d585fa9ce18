package certificate

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"weak"
)

// clients are the connections that the servers of a Source have accepted. Trust in an authority ends for open connections too:
// whoever has a removed secret would otherwise stay in for as long as they like. It is safe for concurrent use.
type clients struct {
	open sync.Map // of weak.Pointer[client]; a client lives as long as the configuration of its connection
}

type client struct {
	conn  net.Conn
	chain atomic.Pointer[[]*x509.Certificate] // nil until a certificate is verified
}

// track adds a connection. cfg must be used for it alone.
func (l *clients) track(conn net.Conn, cfg *tls.Config, trusted func() *x509.CertPool) {
	c := &client{conn: conn}
	cfg.VerifyConnection = func(state tls.ConnectionState) error {
		if len(state.VerifiedChains) == 0 {
			return nil
		}
		c.chain.Store(&state.VerifiedChains[0])
		if now := trusted(); now != cfg.ClientCAs { // they have changed during the handshake
			return c.verify(now)
		}
		return nil
	}
	key := weak.Make(c)
	l.open.Store(key, nil)
	runtime.AddCleanup(c, func(key weak.Pointer[client]) { l.open.Delete(key) }, key)
}

// verify returns an error unless the client has no certificate, or its authority is trusted. Expiry does not end a connection.
func (c *client) verify(trusted *x509.CertPool) error {
	chain := c.chain.Load()
	if chain == nil {
		return nil
	}
	root := (*chain)[len(*chain)-1]
	anyUsage := []x509.ExtKeyUsage{x509.ExtKeyUsageAny}
	_, err := root.Verify(x509.VerifyOptions{Roots: trusted, CurrentTime: root.NotBefore, KeyUsages: anyUsage})
	return err
}

// closeUntrusted closes the connections whose authority is not in trusted.
func (l *clients) closeUntrusted(trusted *x509.CertPool) {
	for key := range l.open.Range {
		if c := key.(weak.Pointer[client]).Value(); c != nil && c.verify(trusted) != nil {
			_ = c.conn.Close() // fails only if it is closed already
		}
	}
}
