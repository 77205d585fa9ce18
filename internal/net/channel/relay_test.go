package channel_test

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/channel"
)

// identity answers a health check with an error that holds the caller's name and the request's text.
type identity struct {
	grpc_health_v1.UnimplementedHealthServer
}

func (identity) Check(ctx context.Context, req *grpc_health_v1.HealthCheckRequest) (*grpc_health_v1.HealthCheckResponse, error) {
	p, _ := peer.FromContext(ctx)
	name := p.AuthInfo.(credentials.TLSInfo).State.PeerCertificates[0].Subject.CommonName
	return nil, status.Errorf(codes.NotFound, "%s sent %d bytes", name, len(req.Service))
}

// relayFixture is a caller that reaches only a relay.
type relayFixture struct {
	t      *testing.T
	secure func(name string) *certificate.Mutual
	caller *channel.Router
	member atomic.Value // the only address that the relay knows
	dialed atomic.Int64 // connections that the relay has opened
}

func newRelayFixture(t *testing.T) *relayFixture {
	dir, now := t.TempDir(), time.Now()
	ca, _, err := certificate.OpenAuthority(dir, time.Hour, now)
	require.NoError(t, err)
	f := &relayFixture{t: t, secure: func(name string) *certificate.Mutual {
		cert, key, err := ca.Make(dir, name, []string{"127.0.0.1"}, time.Hour, now)
		require.NoError(t, err)
		files := certificate.Files{CA: filepath.Join(dir, "ca.pem"), Cert: cert, Key: key}
		m, err := certificate.OpenMutual(files, slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		return m
	}}
	dial := func(ctx context.Context, addr string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", addr)
	}
	relay := &channel.Relay{
		Router: f.router("relay", func(ctx context.Context, addr string) (net.Conn, error) {
			f.dialed.Add(1)
			return dial(ctx, addr)
		}),
		IsMember: func(_ context.Context, addr string) bool { return addr == f.member.Load() },
	}
	relayAddr := f.serve("relay-server", relay.Register)
	f.caller = f.router("caller-router", func(ctx context.Context, addr string) (net.Conn, error) {
		if addr != relayAddr {
			return nil, errors.New("no route")
		}
		return dial(ctx, addr)
	})
	f.caller.SetStores([]string{relayAddr})
	return f
}

func (f *relayFixture) router(name string, dial channel.DialFunc) *channel.Router {
	r := channel.NewRouter(channel.RouterOptions{TLS: f.secure(name), Dial: dial})
	f.t.Cleanup(func() { require.NoError(f.t, r.Close()) })
	return r
}

func (f *relayFixture) serve(name string, register func(*grpc.Server)) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(f.t, err)
	server := grpc.NewServer(append(channel.ServerOptions(), grpc.Creds(f.secure(name).Credentials()))...)
	register(server)
	go func() { _ = server.Serve(listener) }() // returns when the server stops
	f.t.Cleanup(server.Stop)
	return listener.Addr().String()
}

func (f *relayFixture) serveIdentity() string {
	return f.serve("target", func(s *grpc.Server) { grpc_health_v1.RegisterHealthServer(s, identity{}) })
}

// The TLS session passes through the relay, so the target sees the caller's certificate.
func TestTunnelKeepsCallersIdentity(t *testing.T) {
	f := newRelayFixture(t)
	target := f.serveIdentity()
	f.member.Store(target)
	conn, err := f.caller.Dial(target, grpc.WithTransportCredentials(f.secure("alice").Credentials()))
	require.NoError(t, err)
	defer conn.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	req := &grpc_health_v1.HealthCheckRequest{Service: strings.Repeat("x", 5<<20)}
	_, err = grpc_health_v1.NewHealthClient(conn).Check(ctx, req, grpc.WaitForReady(true))
	require.Equal(t, "alice sent 5242880 bytes", status.Convert(err).Message())
}

func TestRelayRefusesOtherAddresses(t *testing.T) {
	f := newRelayFixture(t)
	_, err := f.caller.Connect(t.Context(), f.serveIdentity())
	require.ErrorContains(t, err, "no other member reaches")
	require.Zero(t, f.dialed.Load())
}

// A member's address may have passed to another program.
func TestRelayRefusesOtherPrograms(t *testing.T) {
	f := newRelayFixture(t)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			_, _ = conn.Write([]byte("220 mail server ready\r\n")) // the caller may be gone
			_ = conn.Close()
		}
	}()
	f.member.Store(listener.Addr().String())
	_, err = f.caller.Connect(t.Context(), listener.Addr().String())
	require.ErrorContains(t, err, "no other member reaches")
}
