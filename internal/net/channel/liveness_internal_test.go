package channel

import (
	"context"
	"io"
	"net"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"
)

// muffled is a network that can swallow what it is to deliver, and keeps connections open meanwhile.
type muffled struct {
	net.Listener
	mu    sync.Mutex
	quiet chan struct{} // nil: delivers
}

func (m *muffled) Accept() (net.Conn, error) {
	c, err := m.Listener.Accept()
	return &muffledConn{c, m}, err
}

func (m *muffled) set(quiet bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.quiet != nil {
		close(m.quiet)
		m.quiet = nil
	}
	if quiet {
		m.quiet = make(chan struct{})
	}
}

type muffledConn struct {
	net.Conn
	m *muffled
}

func (c *muffledConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.m.hold()
	return n, err
}

func (c *muffledConn) Write(b []byte) (int, error) {
	c.m.hold()
	return c.Conn.Write(b)
}

func (m *muffled) hold() {
	m.mu.Lock()
	quiet := m.quiet
	m.mu.Unlock()
	if quiet != nil {
		<-quiet
	}
}

// serveMuffled runs a server until the test ends, and returns its network and a connection to it.
func serveMuffled(t *testing.T, server *grpc.Server, tick time.Duration) (*muffled, *liveness, *grpc.ClientConn) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	network := &muffled{Listener: l}
	go func() { _ = server.Serve(network) }()
	t.Cleanup(func() { network.set(false); server.Stop() })

	watch := newLiveness(tick)
	cc, err := grpc.NewClient(passthrough+l.Addr().String(),
		append(watch.dialOptions(), ConnectParams(), grpc.WithTransportCredentials(insecure.NewCredentials()))...)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cc.Close()) })
	return network, watch, cc
}

// A call takes as long as it likes while its peer is alive. When nothing arrives any more, it fails, as do new ones, until the
// peer can be heard again.
func TestLiveness(t *testing.T) {
	const tick = 10 * time.Millisecond
	server := grpc.NewServer()
	checks := health.NewServer() // its Watch is a call without end
	grpc_health_v1.RegisterHealthServer(server, checks)
	network, watch, cc := serveMuffled(t, server, tick)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	client, req := grpc_health_v1.NewHealthClient(cc), &grpc_health_v1.HealthCheckRequest{}
	stream, err := client.Watch(ctx, req)
	require.NoError(t, err)
	_, err = stream.Recv()
	require.NoError(t, err)

	// The long call is probed more often than a silent peer would be, and lives.
	p := watch.peer(cc.Target())
	for start := p.heard.Load(); p.heard.Load() < start+3*silentTicks; {
		require.NoError(t, ctx.Err())
		time.Sleep(tick)
	}
	checks.SetServingStatus("", grpc_health_v1.HealthCheckResponse_NOT_SERVING)
	got, err := stream.Recv()
	require.NoError(t, err)
	require.Equal(t, grpc_health_v1.HealthCheckResponse_NOT_SERVING, got.Status)

	network.set(true)
	_, err = stream.Recv()
	require.Equal(t, codes.Unavailable, status.Code(err), "%v", err)
	_, err = client.Check(ctx, req)
	require.Equal(t, codes.Unavailable, status.Code(err), "%v", err)
	require.ErrorContains(t, err, "does not respond")
	network.set(false)
	for err != nil && ctx.Err() == nil {
		_, err = client.Check(ctx, req)
	}
	require.NoError(t, err)

	// Without calls nobody watches.
	require.Eventually(t, func() bool { return !p.watched.Load() }, time.Minute, tick)
	require.Zero(t, p.calls.Load())
	cancel()
	_, err = stream.Recv()
	require.NotErrorIs(t, err, io.EOF)
}

// An open stream of raft messages causes no probes while it is unused. Once it sends, a silent peer is given up.
func TestLivenessOfOneWayStream(t *testing.T) {
	const tick = 10 * time.Millisecond
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, s grpc.ServerStream) error {
		<-s.Context().Done()
		return nil
	}))
	grpc_health_v1.RegisterHealthServer(server, health.NewServer())
	network, watch, cc := serveMuffled(t, server, tick)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second) // gRPC's keepalive takes longer
	defer cancel()
	stream, err := cc.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true}, "/tikvpb.Tikv/BatchRaft")
	require.NoError(t, err)
	message, p := &grpc_health_v1.HealthCheckRequest{}, watch.peer(cc.Target())
	require.NoError(t, stream.SendMsg(message))
	require.Eventually(t, func() bool { return !p.watched.Load() }, 5*time.Second, tick)

	network.set(true)
	require.NoError(t, stream.SendMsg(message))
	err = stream.RecvMsg(message)
	require.Equal(t, codes.Unavailable, status.Code(err), "%v", err)
}

// slowLink is a network that delivers slowly, and holds little on the way.
type slowLink struct{ net.Listener }

func (l slowLink) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return slowConn{c}, c.(*net.TCPConn).SetReadBuffer(256 << 10)
}

type slowConn struct{ net.Conn }

func (c slowConn) Read(b []byte) (int, error) {
	time.Sleep(time.Millisecond)
	return c.Conn.Read(b[:min(len(b), 8<<10)])
}

// A long message over a slow link gets through, although the peer says nothing before it has all of it.
func TestLivenessOnSlowLink(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the backlog of a connection is known on Linux only")
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	const size = 8 << 20
	server := grpc.NewServer(grpc.MaxRecvMsgSize(2*size), grpc.InitialWindowSize(8*size), grpc.InitialConnWindowSize(8*size))
	grpc_health_v1.RegisterHealthServer(server, health.NewServer())
	go func() { _ = server.Serve(slowLink{l}) }()
	defer server.Stop()
	watch := newLiveness(50 * time.Millisecond)
	cc, err := grpc.NewClient(passthrough+l.Addr().String(),
		append(watch.dialOptions(), ConnectParams(), grpc.WithTransportCredentials(insecure.NewCredentials()))...)
	require.NoError(t, err)
	defer func() { require.NoError(t, cc.Close()) }()
	_, err = grpc_health_v1.NewHealthClient(cc).Check(t.Context(), &grpc_health_v1.HealthCheckRequest{Service: strings.Repeat("x", size)})
	require.Equal(t, codes.NotFound, status.Code(err), "%.200v", err)
}
