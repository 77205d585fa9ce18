package channel

import (
	"cmp"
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

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/direct"
	"github.com/scree-db/scree/internal/overload"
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
// A permanent stream without responses counts as a call only from when it sends until a byte arrives.
//
// Connections without calls are pinged every 10 s, which keeps firewalls from forgetting them, and detects those that are silent.
//
// The target has to end with the address that is dialed. Connections to different addresses may share the options; two to the
// same address may not.
func LivenessOptions() []grpc.DialOption { return newLiveness(livenessTick).dialOptions() }

// liveness finds the peer of a connection by its address.
type liveness struct {
	tick      time.Duration
	connect   DialFunc
	onSilence func(addr string) // called when a direct connection is given up, or ends before its first byte
	peers     sync.Map          // address to *livePeer
	// balanced is set for a ClientConn that spreads its calls over several addresses. Any call may then wait for any of the peers.
	balanced *callCounts
}

func newLiveness(tick time.Duration) *liveness {
	return &liveness{tick: tick, connect: dialTCP, onSilence: func(string) {}}
}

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
	p, _ := l.peers.LoadOrStore(addr, &livePeer{
		liveness: l, addr: addr, callCounts: cmp.Or(l.balanced, new(callCounts)), conns: map[*liveConn]bool{},
	})
	return p.(*livePeer)
}

// callee returns the peer that admits the calls of cc. That of a balanced ClientConn has no connections, so it is never silent.
func (l *liveness) callee(cc *grpc.ClientConn) *livePeer {
	if l.balanced != nil {
		return l.peer("")
	}
	return l.peer(cc.Target())
}

func (l *liveness) dial(ctx context.Context, addr string) (net.Conn, error) {
	conn, err := l.connect(ctx, addr)
	if err != nil {
		return nil, err
	}
	p := l.peer(addr)
	if t, ok := conn.(*tunnel); ok {
		go p.failBack(t)
	}
	if l.balanced != nil && p.calls.Load() > 0 {
		p.startWatch()
	}
	return p.track(conn), nil
}

func (l *liveness) unary(ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	p := l.callee(cc)
	if err := p.enter(ctx, cc); err != nil {
		return err
	}
	defer p.leave()
	return p.redial(cc, invoke(ctx, method, req, reply, cc, opts...))
}

func (l *liveness) stream(ctx context.Context, desc *grpc.StreamDesc, cc *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	p := l.callee(cc)
	if err := p.enter(ctx, cc); err != nil {
		return nil, err
	}
	kind := &p.transfers
	if isPermanent(method) {
		kind = &p.permanent
	}
	kind.Add(1)
	end := sync.OnceFunc(func() { kind.Add(-1); p.leave() })
	s, err := open(ctx, desc, cc, method, opts...)
	if err != nil {
		end()
		return nil, p.redial(cc, err)
	}
	live := &liveStream{ClientStream: s, oneReply: !desc.ServerStreams}
	if live.oneReply && isPermanent(method) && l.balanced == nil {
		live.receiver = p
		p.oneWay.Add(1)
		leave := end
		end = sync.OnceFunc(func() { p.oneWay.Add(-1); leave() })
	}
	stop := context.AfterFunc(ctx, end)
	live.end = func() { stop(); end() }
	return live, nil
}

// liveStream reports when a stream has ended: by its context, an error, or its only reply.
type liveStream struct {
	grpc.ClientStream
	oneReply bool
	receiver *livePeer // nil unless the stream is one-way
	end      func()
}

func (s *liveStream) SendMsg(m any) error {
	if p := s.receiver; p != nil {
		p.sending.Add(1) // flow control may block the message while earlier ones are acknowledged
		defer func() { p.unconfirmed.Store(true); p.sending.Add(-1) }()
		p.startWatch()
	}
	return s.ClientStream.SendMsg(m)
}

func (s *liveStream) RecvMsg(m any) error {
	err := s.ClientStream.RecvMsg(m)
	if err != nil || s.oneReply {
		s.end()
	}
	return err
}

// callCounts describes the calls of a ClientConn.
type callCounts struct {
	conn  atomic.Pointer[grpc.ClientConn] // of the latest call
	calls atomic.Int64                    // under way
	// permanent and transfers count the streams among calls; see isPermanent.
	permanent, transfers atomic.Int64
	// oneWay counts the permanent streams without responses, and sending those of them that are in SendMsg.
	oneWay, sending atomic.Int64
	probed          atomic.Int64 // when the last probes started, in Unix nanoseconds
}

// livePeer is the other end of a ClientConn.
type livePeer struct {
	*liveness
	*callCounts
	addr string

	unconfirmed atomic.Bool // a one-way stream has sent a message since the last read

	heard    atomic.Uint64 // reads that brought something
	watched  atomic.Bool   // watch runs
	silent   atomic.Bool   // given up, and not heard since; changed under mu
	redialed atomic.Int64  // Unix nanoseconds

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
	if p.balanced == nil {
		p.startWatch()
		return nil
	}
	for _, other := range p.peers.Range {
		other.(*livePeer).startWatch()
	}
	return nil
}

func (p *livePeer) startWatch() {
	if !p.watched.Load() && p.watched.CompareAndSwap(false, true) {
		go p.watch()
	}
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
	if time.Duration(now-last).Abs() >= redialInterval && p.redialed.CompareAndSwap(last, now) {
		cc.ResetConnectBackoff()
	}
	return err
}

// watch runs while calls are under way. It counts ticks and compares no times: a process that has been stopped itself does not
// take its own silence for the peer's.
func (p *livePeer) watch() {
	ticker := clock.NewTicker(p.tick)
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
		switch quiet++; {
		case quiet == probeTicks:
			for range p.probes() {
				go p.probe()
			}
		case quiet >= silentTicks*overload.Factor():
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
	calls := p.calls.Load()
	return calls == 0 || calls == p.oneWay.Load() && p.sending.Load() == 0 && !p.unconfirmed.Load() ||
		p.conn.Load().GetState() == connectivity.Shutdown
}

// probes returns how many calls it takes to reach the peer. A balanced ClientConn sends them to its peers in turn, so the probes
// that have just started for one of them serve all.
func (p *livePeer) probes() (n int) {
	if p.balanced == nil {
		return 1
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	now, last := time.Now().UnixNano(), p.probed.Load()
	if len(p.conns) == 0 || last <= now && now-last < int64(p.tick/2) || !p.probed.CompareAndSwap(last, now) {
		return 0
	}
	for range p.peers.Range {
		n++
	}
	return n
}

// probe makes the peer send something. What it answers does not matter.
func (p *livePeer) probe() {
	ctx, cancel := context.WithTimeout(context.Background(), overload.Stretch((silentTicks-probeTicks)*p.tick))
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
		c.reportSilence()
		abort(c.Conn)
	}
	clear(p.conns)
}

// abort closes a connection and discards what it has not delivered. After an ordinary close the kernel keeps retransmitting, and a
// request could arrive long after its retry: a lock request would then lock a key for a transaction that has ended.
func abort(conn net.Conn) {
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // fails only if the connection is closed already
	}
	_ = conn.Close() // its reader gets the error
}

func (p *livePeer) track(conn net.Conn) net.Conn {
	c := &liveConn{Conn: conn, direct: direct.Wrap(conn), peer: p}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.conns[c] = true
	return c
}

// hear notes that something has arrived on c.
func (p *livePeer) hear(c *liveConn) {
	p.heard.Add(1)
	p.unconfirmed.Store(false)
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
	direct net.Conn // Conn, for reads and writes
	peer   *livePeer

	heard   atomic.Bool  // a byte has arrived
	written atomic.Int64 // bytes
	acked   int64        // of them, when progresses looked last
}

// reportSilence reports the link as suspect. A silent tunnel is no evidence about the direct link.
func (c *liveConn) reportSilence() {
	if _, relayed := c.Conn.(*tunnel); !relayed {
		c.peer.onSilence(c.peer.addr)
	}
}

func (c *liveConn) Write(b []byte) (int, error) {
	n, err := c.direct.Write(b)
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
	n, err := c.direct.Read(b)
	if n > 0 {
		c.heard.Store(true)
		c.peer.hear(c)
	}
	return n, err
}

func (c *liveConn) Close() error {
	if !c.heard.Load() {
		c.reportSilence()
	}
	c.peer.mu.Lock()
	delete(c.peer.conns, c)
	c.peer.mu.Unlock()
	if err := c.Conn.Close(); err != nil {
		return fmt.Errorf("close the connection to %s: %w", c.peer.addr, err)
	}
	return nil
}
