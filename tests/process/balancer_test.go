package process

import (
	"context"
	"io"
	"net"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// balancer forwards each connection to the first of its backends that accepts it. mu guards connected and disconnect.
type balancer struct {
	listener net.Listener

	mu         sync.Mutex
	connected  context.Context // done while the balancer is cut off
	disconnect context.CancelFunc
}

// newBalancer returns a balancer that is cut off until reconnect is called.
func newBalancer(t *testing.T, backends []string) *balancer {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	b := &balancer{listener: listener}
	b.reconnect()
	b.cut()
	var wg sync.WaitGroup
	wg.Go(func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			wg.Go(func() { b.forward(client, backends) })
		}
	})
	t.Cleanup(func() {
		require.NoError(t, listener.Close())
		b.cut()
		wg.Wait()
	})
	return b
}

func (b *balancer) forward(client net.Conn, backends []string) {
	defer client.Close()
	b.mu.Lock()
	ctx, end := context.WithCancel(b.connected)
	b.mu.Unlock()
	defer end()
	for _, addr := range backends {
		server, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
		if err != nil {
			continue
		}
		defer server.Close()
		for _, pair := range [][2]net.Conn{{client, server}, {server, client}} {
			go func() {
				defer end()
				_, _ = io.Copy(pair[0], pair[1]) // any error ends the connection
			}()
		}
		<-ctx.Done()
		return
	}
}

// cut closes all connections, and new ones until reconnect is called.
func (b *balancer) cut() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.disconnect()
}

func (b *balancer) reconnect() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.connected == nil || b.connected.Err() != nil {
		b.connected, b.disconnect = context.WithCancel(context.Background())
	}
}
