package wire

import (
	"bytes"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pires/go-proxyproto"
)

// A load balancer can name its client in a header of the PROXY protocol, version 1 or 2. As in MariaDB, the server greets without
// waiting for one, and finds it before the client's first packet. The header is thus optional: gateways and operators can connect
// directly from the addresses of proxies. No packet is mistaken for a header, because its fourth byte is the sequence number 1.

// proxyLineMax is the maximum length of a header of version 1. The parser limits version 2 to 4 KiB.
const proxyLineMax = 107

// TrustProxies makes the connection accept a PROXY header if it comes from one of the networks. Call it before Serve.
func (c *Conn) TrustProxies(networks []netip.Prefix) {
	if peer, ok := c.net.RemoteAddr().(*net.TCPAddr); ok {
		ip := peer.AddrPort().Addr().Unmap().WithZone("")
		c.fromProxy = slices.ContainsFunc(networks, func(p netip.Prefix) bool { return p.Contains(ip) })
	}
}

// readProxyHeader consumes a header if there is one, and sets the client's address. The deadline of the login step bounds it.
func (c *Conn) readProxyHeader() error {
	first, err := c.io.r.Peek(headerSize)
	if err != nil {
		return err
	}
	isLine := bytes.HasPrefix(proxyproto.SIGV1, first)
	if !isLine && !bytes.HasPrefix(proxyproto.SIGV2, first) {
		return nil
	}
	c.io.seq++ // an error answers the packet that the client sends behind the header
	if !c.fromProxy {
		return mysql.NewErrf(mysql.ErrHostNotPrivileged, "Host '%s' may not send a PROXY header: it is not in proxy-protocol.networks",
			nil, c.Host())
	}
	for isLine && len(first) < proxyLineMax && first[len(first)-1] != '\n' { // the parser refuses a line that arrives in parts
		if first, err = c.io.r.Peek(len(first) + 1); err != nil {
			return err
		}
	}
	header, err := proxyproto.Read(c.io.r)
	if err != nil {
		return fmt.Errorf("%w: PROXY header: %w", errMalformed, err)
	}
	c.io.seq--
	c.client = proxiedClient(header, c.client.(*net.TCPAddr))
	return nil
}

// proxiedClient returns the address of the client that a header names. That is the proxy's own for a health check, and for a client
// on the proxy's machine, which must not pass for one on the gateway's.
func proxiedClient(header *proxyproto.Header, proxy *net.TCPAddr) *net.TCPAddr {
	source, _, ok := header.TCPAddrs()
	if !ok || header.Command.IsLocal() || source.IP.IsLoopback() && !proxy.IP.IsLoopback() {
		return proxy
	}
	return source
}
