package mux

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/health/grpc_health_v1"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/overload"
)

// Path is the HTTP path of the upgrade request.
const Path = "/scree/mux"

const (
	protocolName  = "scree-mux/1"
	methodsHeader = "Scree-Methods"
	clusterHeader = "Scree-Cluster-Id"

	connectTimeout = 1500 * time.Millisecond
	// redialMin and redialMax bound the pause after a failed attempt to connect, which doubles each time.
	redialMin, redialMax = 100 * time.Millisecond, 5 * time.Second
)

// ClientOptions configure a Client.
type ClientOptions struct {
	TLS *certificate.Mutual // nil: plaintext
	// Dial opens direct connections; nil: TCP.
	Dial func(ctx context.Context, addr string) (net.Conn, error)
	// ClusterID, if not 0, must be the server's.
	ClusterID uint64
	Logger    *slog.Logger // nil: discard
	// Fallback returns the gRPC connection that the caller uses while the client has none. It may be nil.
	Fallback func() *grpc.ClientConn

	onQuiet func()        // called when the server has been silent for a tick; must not block
	tick    time.Duration // 0: defaultTick
}

// Client maintains a connection to one server. It is safe for concurrent use.
type Client struct {
	addr    string
	opts    ClientOptions
	ctx     context.Context // done when the client is closed
	cancel  context.CancelFunc
	running sync.WaitGroup
	conn    atomic.Pointer[clientConn]

	mu       sync.Mutex
	started  bool // run is connecting or serving
	redialAt time.Time
	pause    time.Duration
}

// NewClient returns a client of the server at addr, host:port. The caller closes it.
func NewClient(addr string, o ClientOptions) *Client {
	if o.Dial == nil {
		o.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", addr)
		}
	}
	o.Logger, o.tick = cmp.Or(o.Logger, slog.New(slog.DiscardHandler)), cmp.Or(o.tick, defaultTick)
	c := &Client{addr: addr, opts: o}
	if o.Fallback != nil {
		c.opts.onQuiet = func() { c.running.Go(c.probeFallback) }
	}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	return c
}

// probeFallback lets the idle gRPC connection detect a silent server at the same time as the multiplexed one. Retries would
// otherwise wait for the detection a second time.
func (c *Client) probeFallback() {
	ctx, cancel := context.WithTimeout(c.ctx, 2*silentTicks*c.opts.tick)
	defer cancel()
	_, _ = grpc_health_v1.NewHealthClient(c.opts.Fallback()).Check(ctx, new(grpc_health_v1.HealthCheckRequest)) // any outcome will do
}

// Close ends the connection. Calls in progress fail.
func (c *Client) Close() {
	c.mu.Lock()
	c.cancel() // under mu, so that nothing starts after Wait
	c.mu.Unlock()
	c.running.Wait()
}

// Method returns a method of the server. It never waits: ok is false if the server lacks the method, or if there is no connection.
// In the latter case it starts to connect in the background.
func (c *Client) Method(name string) (m Method, ok bool) {
	if conn := c.conn.Load(); conn != nil {
		index, ok := conn.methods[name]
		return Method{conn, index}, ok
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.started && c.ctx.Err() == nil && !time.Now().Before(c.redialAt) {
		c.started = true
		c.running.Go(c.run)
	}
	return Method{}, false
}

// run connects, and serves the connection until it ends.
func (c *Client) run() {
	conn, err := c.connect()
	if err == nil {
		c.conn.Store(conn)
		err = conn.serve(c.ctx, &c.opts)
		c.conn.Store(nil) // before the calls fail, so that their retries use gRPC
		conn.failCalls(fmt.Errorf("connection to %s: %w", c.addr, err))
	}
	c.opts.Logger.Debug("no multiplexed connection; using gRPC", "address", c.addr, "err", err)
	c.mu.Lock()
	defer c.mu.Unlock()
	if conn != nil {
		c.pause = 0
	}
	c.pause = min(max(2*c.pause, redialMin), redialMax)
	c.started, c.redialAt = false, time.Now().Add(c.pause)
}

func (c *Client) connect() (*clientConn, error) {
	ctx, cancel := context.WithTimeout(c.ctx, overload.Stretch(connectTimeout))
	defer cancel()
	tcp, err := c.opts.Dial(ctx, c.addr)
	if err != nil {
		return nil, err
	}
	s := &socket{Conn: tcp}
	stop := context.AfterFunc(ctx, s.abort)
	conn, err := c.upgrade(s)
	if !stop() {
		return nil, ctx.Err()
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	s.detach()
	return conn, nil
}

// upgrade performs the handshakes of TLS and of the protocol.
func (c *Client) upgrade(s *socket) (*clientConn, error) {
	conn := &clientConn{w: writer{conn: s, socket: s}, methods: map[string]uint16{}, calls: map[uint64]receiver{}}
	if config := c.opts.TLS.Client(); config != nil {
		host, _, err := net.SplitHostPort(c.addr)
		if err != nil {
			return nil, err
		}
		config.ServerName, config.NextProtos = host, []string{"http/1.1"}
		conn.w.conn = tls.Client(s, config)
	}
	request := "GET " + Path + " HTTP/1.1\r\nHost: " + c.addr + "\r\nConnection: Upgrade\r\nUpgrade: " + protocolName + "\r\n" +
		clusterHeader + ": " + strconv.FormatUint(c.opts.ClusterID, 10) + "\r\n\r\n"
	if _, err := io.WriteString(conn.w.conn, request); err != nil {
		return nil, err
	}
	// The server sends nothing more before the first frame, so this buffer can be dropped.
	resp, err := http.ReadResponse(bufio.NewReader(io.LimitReader(conn.w.conn, bufferBytes)), nil)
	if err != nil {
		return nil, fmt.Errorf("upgrade: %w", err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusSwitchingProtocols {
		return nil, fmt.Errorf("upgrade: %s", resp.Status)
	}
	for i, name := range strings.Fields(resp.Header.Get(methodsHeader)) {
		conn.methods[name] = uint16(i)
	}
	return conn, nil
}
