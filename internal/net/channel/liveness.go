package channel

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
)

const (
	livenessTick = 250 * time.Millisecond
	// probeTicks and silentTicks are after how many ticks without a byte from the peer it is probed, and given up.
	probeTicks  = 2
	silentTicks = 7
	// reconnectWait is for how long after a peer was given up calls wait for the new connection to it. Then they fail at once.
	reconnectWait = 50 * time.Millisecond
	// redialInterval is the least time between two attempts to connect that failed calls cause.
	redialInterval = 50 * time.Millisecond
)

// LivenessOptions make a gRPC connection detect within two seconds that its peer has fallen silent: the process hangs, the host
// is gone, or a firewall has forgotten the connection. TCP does not report that, and gRPC's keepalive takes 13 s, as it pings
// every 10 s at most.
//
// While calls are open and no byte arrives, the connection calls the peer's health service. Any byte from the peer proves it
// alive, so calls may take as long as they like. If none comes, the network connection is closed: open calls fail with
// Unavailable, and so do new ones until a new connection is there.
//
// Connections without calls are pinged every 10 s, which keeps firewalls from forgetting them, and detects those that are silent.
//
// The target has to end with the address that is dialed. Connections to different addresses may share the options; two to the
// same address may not.
func LivenessOptions() []grpc.DialOption { return newLiveness(livenessTick).dialOptions() }

// liveness finds the peer of a connection by its address.
type liveness struct {
	tick  time.Duration
	peers sync.Map // address to *livePeer
}

func newLiveness(tick time.Duration) *liveness { return &liveness{tick: tick} }

func (l *liveness) dialOptions() []grpc.DialOption {
	return []grpc.DialOption{
		grpc.WithContextDialer(l.dial),
		grpc.WithChainUnaryInterceptor(l.unary),
		grpc.WithChainStreamInterceptor(l.stream),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: pingEvery, Timeout: pingTimeout, PermitWithoutStream: true}),
	}
}

func (l *liveness) peer(target string) *livePeer {
	addr := target[strings.LastIndexByte(target, '/')+1:]
	if p, ok := l.peers.Load(addr); ok {
		return p.(*livePeer)
	}
	p, _ := l.peers.LoadOrStore(addr, &livePeer{addr: addr, tick: l.tick, conns: map[*liveConn]bool{}})
	return p.(*livePeer)
}

func (l *liveness) dial(ctx context.Context, addr string) (net.Conn, error) {
	var d net.Dialer
	conn, err := d.DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	return l.peer(addr).track(conn), nil
}

func (l *liveness) unary(ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	p := l.peer(cc.Target())
	if err := p.enter(ctx, cc); err != nil {
		return err
	}
	defer p.leave()
	return p.redial(cc, invoke(ctx, method, req, reply, cc, opts...))
}

func (l *liveness) stream(ctx context.Context, desc *grpc.StreamDesc, cc *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	p := l.peer(cc.Target())
	if err := p.enter(ctx, cc); err != nil {
		return nil, err
	}
	s, err := open(ctx, desc, cc, method, opts...)
	if err != nil {
		p.leave()
		return nil, p.redial(cc, err)
	}
	end := sync.OnceFunc(p.leave)
	stop := context.AfterFunc(ctx, end)
	return &liveStream{ClientStream: s, oneReply: !desc.ServerStreams, end: func() { stop(); end() }}, nil
}

// liveStream reports when a stream has ended: by its context, an error, or its only reply.
type liveStream struct {
	grpc.ClientStream
	oneReply bool
	end      func()
}

func (s *liveStream) RecvMsg(m any) error {
	err := s.ClientStream.RecvMsg(m)
	if err != nil || s.oneReply {
		s.end()
	}
	return err
}

// livePeer is the other end of a ClientConn.
type livePeer struct {
	addr string
	tick time.Duration

	conn     atomic.Pointer[grpc.ClientConn] // of the latest call
	calls    atomic.Int64                    // under way
	heard    atomic.Uint64                   // reads that brought something
	watched  atomic.Bool                     // watch runs
	silent   atomic.Bool                     // given up, and not heard since; changed under mu
	redialed atomic.Int64                    // Unix nanoseconds

	mu    sync.Mutex
	conns map[*liveConn]bool
	back  chan struct{} // while silent: closed when the peer is heard again
	since time.Time     // when it was given up
}

// enter begins a call.
func (p *livePeer) enter(ctx context.Context, cc *grpc.ClientConn) error {
	if p.silent.Load() {
		if err := p.awaitBack(ctx, cc); err != nil {
			return err
		}
	}
	if p.conn.Load() != cc {
		p.conn.Store(cc)
	}
	p.calls.Add(1)
	if !p.watched.Load() && p.watched.CompareAndSwap(false, true) {
		go p.watch()
	}
	return nil
}

func (p *livePeer) leave() { p.calls.Add(-1) }

// awaitBack waits for the new connection to a silent peer.
func (p *livePeer) awaitBack(ctx context.Context, cc *grpc.ClientConn) error {
	p.mu.Lock()
	back, left := p.back, reconnectWait-time.Since(p.since)
	p.mu.Unlock()
	if back == nil {
		return nil
	}
	cc.Connect()
	timer := time.NewTimer(left)
	defer timer.Stop()
	select {
	case <-back:
		return nil
	case <-ctx.Done():
		return status.FromContextError(ctx.Err()).Err()
	case <-timer.C:
		return p.redial(cc, status.Errorf(codes.Unavailable, "%s does not respond", p.addr))
	}
}

// redial has gRPC connect again soon after a call found no connection: the callers' own back-off sets the pace.
func (p *livePeer) redial(cc *grpc.ClientConn, err error) error {
	if err == nil || status.Code(err) != codes.Unavailable {
		return err
	}
	now, last := time.Now().UnixNano(), p.redialed.Load()
	if now-last >= int64(redialInterval) && p.redialed.CompareAndSwap(last, now) {
		cc.ResetConnectBackoff()
	}
	return err
}

// watch runs while calls are under way. It counts ticks and compares no times: a process that has been stopped itself does not
// take its own silence for the peer's.
func (p *livePeer) watch() {
	ticker := time.NewTicker(p.tick)
	defer ticker.Stop()
	heard, quiet := p.heard.Load(), 0
	for range ticker.C {
		if p.idle() {
			p.watched.Store(false)
			if p.idle() || !p.watched.CompareAndSwap(false, true) {
				return
			}
		}
		if now := p.heard.Load(); now != heard || p.receives() {
			heard, quiet = now, 0
			continue
		}
		switch quiet++; quiet {
		case probeTicks:
			go p.probe()
		case silentTicks:
			p.giveUp()
			quiet = 0
		}
	}
}

// receives reports that what was sent arrives, though slowly: the answer to a probe waits behind it.
func (p *livePeer) receives() (ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.conns {
		ok = c.progresses() || ok
	}
	return ok
}

// idle reports that nobody waits for the peer.
func (p *livePeer) idle() bool {
	return p.calls.Load() == 0 || p.conn.Load().GetState() == connectivity.Shutdown
}

// probe makes the peer send something. What it answers does not matter.
func (p *livePeer) probe() {
	ctx, cancel := context.WithTimeout(context.Background(), (silentTicks-probeTicks)*p.tick)
	defer cancel()
	_, _ = grpc_health_v1.NewHealthClient(p.conn.Load()).Check(ctx, &grpc_health_v1.HealthCheckRequest{})
}

// giveUp closes the connections, which ends all calls on them.
func (p *livePeer) giveUp() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.conns) == 0 {
		return // gRPC is still connecting, and limits the time of that
	}
	if p.back == nil {
		p.back, p.since = make(chan struct{}), time.Now()
	}
	p.silent.Store(true) // before the calls that end now are tried again
	for c := range p.conns {
		_ = c.Conn.Close() // its reader gets the error
	}
	clear(p.conns)
}

func (p *livePeer) track(conn net.Conn) net.Conn {
	c := &liveConn{Conn: conn, peer: p}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.conns[c] = true
	return c
}

// hear notes that something has arrived on c.
func (p *livePeer) hear(c *liveConn) {
	p.heard.Add(1)
	if !p.silent.Load() {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conns[c] && p.back != nil {
		close(p.back)
		p.back = nil
		p.silent.Store(false)
	}
}

// liveConn is a network connection that reports what arrives.
type liveConn struct {
	net.Conn
	peer *livePeer

	written atomic.Int64 // bytes
	acked   int64        // of them, when progresses looked last
}

func (c *liveConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.written.Add(int64(n))
	return n, err
}

// backlogMin is the least number of unacknowledged bytes that count as a backlog. Short messages are acknowledged at once, also
// for a process that hangs.
const backlogMin = 64 << 10

// progresses reports whether the other end has acknowledged more of a backlog since the last call.
func (c *liveConn) progresses() bool {
	queued := unacknowledged(c.Conn)
	if queued < backlogMin {
		return false
	}
	before := c.acked
	c.acked = c.written.Load() - queued
	return c.acked > before
}

func (c *liveConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.peer.hear(c)
	}
	return n, err
}

func (c *liveConn) Close() error {
	c.peer.mu.Lock()
	delete(c.peer.conns, c)
	c.peer.mu.Unlock()
	if err := c.Conn.Close(); err != nil {
		return fmt.Errorf("close the connection to %s: %w", c.peer.addr, err)
	}
	return nil
}
