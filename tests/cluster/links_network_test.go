package cluster

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/net/channel"
)

// fault is the effect of a broken link on connections.
type fault int

const (
	working       fault = iota
	refused             // connections are reset
	blackHole           // nothing arrives, not even a request to connect
	losesRequests       // connections open, but the caller's bytes are lost
	losesReplies        // connections open, but the callee's bytes are lost
)

// link is the path from a process to an address. An empty from stands for all processes.
type link struct{ from, to string }

// network carries the connections of a test's processes. It is safe for concurrent use.
type network struct {
	mu     sync.Mutex
	faults map[link]fault
	conns  map[*faultyConn]bool
}

func newNetwork() *network { return &network{faults: map[link]fault{}, conns: map[*faultyConn]bool{}} }

func (n *network) fault(l link) fault {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.faultLocked(l)
}

func (n *network) faultLocked(l link) fault { return max(n.faults[l], n.faults[link{to: l.to}]) }

func (n *network) cut(f fault, links []link) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, l := range links {
		n.faults[l] = f
	}
	if f == refused {
		n.resetAffected()
	}
}

// repair ends all faults. The affected connections may have lost bytes, so they are reset.
func (n *network) repair() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.resetAffected()
	clear(n.faults)
}

func (n *network) resetAffected() {
	for c := range n.conns {
		if n.faultLocked(c.link) != working {
			_ = c.Conn.Close() // its owner gets the error
		}
	}
}

// dialer returns the dial function of a process.
func (n *network) dialer(from string) channel.DialFunc {
	return func(ctx context.Context, addr string) (net.Conn, error) {
		if n.fault(link{from, addr}) == blackHole {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		return n.connect(ctx, link{from, addr})
	}
}

func (n *network) connect(ctx context.Context, l link) (net.Conn, error) {
	if n.fault(l) == refused {
		return nil, errors.New("connection refused by the test")
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", l.to)
	if err != nil {
		return nil, err
	}
	c := &faultyConn{Conn: conn, network: n, link: l}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.conns[c] = true
	return c, nil
}

// faultyConn is the caller's end of a connection.
type faultyConn struct {
	net.Conn
	network *network
	link    link
}

func (c *faultyConn) Write(b []byte) (int, error) {
	if f := c.network.fault(c.link); f == blackHole || f == losesRequests {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

func (c *faultyConn) Read(b []byte) (int, error) {
	for {
		n, err := c.Conn.Read(b)
		if f := c.network.fault(c.link); err != nil || f != blackHole && f != losesReplies {
			return n, err
		}
	}
}

func (c *faultyConn) Close() error {
	c.network.mu.Lock()
	delete(c.network.conns, c)
	c.network.mu.Unlock()
	return c.Conn.Close()
}

// proxyPeerPort returns the address of a proxy for an etcd peer port, because etcd accepts no dial function. The caller's name on
// these links is its member ID, which raft requests have in a header. Lease renewals have none and always pass.
func (n *network) proxyPeerPort(t *testing.T, addr string) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, listener.Close()) })
	go func() {
		for {
			caller, err := listener.Accept()
			if err != nil {
				return
			}
			go n.proxy(caller, addr)
		}
	}()
	return listener.Addr().String()
}

func (n *network) proxy(caller net.Conn, addr string) {
	defer caller.Close()
	var head bytes.Buffer
	req, err := http.ReadRequest(bufio.NewReader(io.TeeReader(caller, &head)))
	if err != nil {
		return
	}
	callee, err := n.connect(context.Background(), link{req.Header.Get("X-Server-From"), addr})
	if err != nil {
		return
	}
	defer callee.Close()
	go func() {
		defer callee.Close()
		_, _ = io.Copy(callee, io.MultiReader(&head, caller)) // either end may close the connection
	}()
	_, _ = io.Copy(caller, callee)
}
