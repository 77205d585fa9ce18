package mux

// These tests run clients against a gRPC server that has the transport on its port, with and without TLS.

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/scree-db/scree/internal/net/certificate"
)

type pair = kvrpcpb.KvPair

const echoMethod, streamMethod, waitMethod = "/test/Echo", "/test/Stream", "/test/Wait"

// echo returns the request, with the metadata "suffix" appended to its key. The key "fail" fails.
func echo(ctx context.Context, decode Decoder) (any, error) {
	var req pair
	if err := decode(&req); err != nil {
		return nil, err
	}
	if string(req.Key) == "fail" {
		return nil, status.Error(codes.NotFound, "no key \xff")
	}
	for _, suffix := range metadata.ValueFromIncomingContext(ctx, "suffix") {
		req.Key = append(req.Key, suffix...)
	}
	return &req, nil
}

// newTestServer returns a server with echoMethod, and with waitMethod, which signals its start and its cancellation.
func newTestServer(t *testing.T, o ServerOptions) (s *Server, started, canceled chan struct{}) {
	s, started, canceled = NewServer(o), make(chan struct{}, 1), make(chan struct{}, 1)
	t.Cleanup(s.Close)
	s.HandleUnary(echoMethod, echo)
	s.HandleUnary(waitMethod, func(ctx context.Context, _ Decoder) (any, error) {
		started <- struct{}{}
		<-ctx.Done()
		canceled <- struct{}{}
		return nil, ctx.Err()
	})
	return s, started, canceled
}

// listen starts a gRPC server that answers every call with the key "grpc". If s is nil, it lacks the transport.
func listen(t *testing.T, s *Server, secure *certificate.Mutual) (addr string) {
	creds := secure.Credentials()
	if s != nil {
		creds = s.Credentials(creds, func(_ net.Conn, state *tls.ConnectionState) error {
			if state != nil && state.PeerCertificates[0].Subject.CommonName != "member" {
				return errors.New("not a member")
			}
			return nil
		})
	}
	server := grpc.NewServer(grpc.Creds(creds), grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		return errors.Join(stream.RecvMsg(new(pair)), stream.SendMsg(&pair{Key: []byte("grpc")}))
	}))
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	go func() { _ = server.Serve(l) }() // it returns after Stop
	t.Cleanup(server.Stop)
	return l.Addr().String()
}

func certificates(t *testing.T, names ...string) (all []*certificate.Mutual) {
	dir := t.TempDir()
	ca, _, err := certificate.OpenAuthority(dir, time.Hour, time.Now())
	require.NoError(t, err)
	for _, name := range names {
		cert, key, err := ca.Make(dir, name, []string{"127.0.0.1"}, time.Hour, time.Now())
		require.NoError(t, err)
		m, err := certificate.OpenMutual(certificate.Files{CA: dir + "/ca.pem", Cert: cert, Key: key}, slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		all = append(all, m)
	}
	return all
}

func newTestClient(t *testing.T, addr string, o ClientOptions) *Client {
	c := NewClient(addr, o)
	t.Cleanup(c.Close)
	return c
}

func awaitMethod(t *testing.T, c *Client, name string) Method {
	require.Eventually(t, func() bool { _, ok := c.Method(name); return ok }, time.Minute, time.Millisecond)
	m, _ := c.Method(name)
	return m
}

// Concurrent calls of all sizes get their own responses, on each kind of port.
func TestCalls(t *testing.T) {
	member := certificates(t, "member")[0]
	s, _, _ := newTestServer(t, ServerOptions{})
	web := httptest.NewServer(s)
	defer web.Close()
	for name, c := range map[string]*Client{
		"plaintext": newTestClient(t, listen(t, s, nil), ClientOptions{}),
		"TLS":       newTestClient(t, listen(t, s, member), ClientOptions{TLS: member}),
		"HTTP":      newTestClient(t, web.Listener.Addr().String(), ClientOptions{}),
	} {
		m := awaitMethod(t, c, echoMethod)
		var callers errgroup.Group
		for caller := range 8 {
			callers.Go(func() error {
				ctx := metadata.AppendToOutgoingContext(t.Context(), "suffix", "a", "suffix", "b")
				for size := 0; size < 6<<20; size = 3*size + caller + 1 {
					req, resp := pair{Key: fmt.Append(nil, caller, size), Value: bytes.Repeat([]byte{byte(caller)}, size)}, pair{}
					if err := m.Call(ctx, &req, &resp); err != nil {
						return err
					}
					if string(resp.Key) != string(req.Key)+"ab" || !bytes.Equal(resp.Value, req.Value) {
						return fmt.Errorf("response %q to request %q", resp.Key, req.Key)
					}
				}
				return nil
			})
		}
		require.NoError(t, callers.Wait(), name)
		require.Equal(t, codes.NotFound, status.Code(m.Call(t.Context(), &pair{Key: []byte("fail")}, new(pair))), name)
		_, ok := c.Method("/test/Unknown")
		require.False(t, ok, name)
	}
}

func TestRefusals(t *testing.T) {
	certs := certificates(t, "member", "application")
	s, _, _ := newTestServer(t, ServerOptions{ClusterID: 7})
	addr := listen(t, s, certs[0])
	for _, c := range []struct {
		options ClientOptions
		want    string
	}{
		{ClientOptions{TLS: certs[1]}, "403"},
		{ClientOptions{TLS: certs[0], ClusterID: 8}, "400"},
		{ClientOptions{TLS: certificates(t, "member")[0]}, "certificate"},
		{ClientOptions{}, "upgrade"},
	} {
		_, err := newTestClient(t, addr, c.options).connect()
		require.ErrorContains(t, err, c.want)
	}
	awaitMethod(t, newTestClient(t, addr, ClientOptions{TLS: certs[0], ClusterID: 7}), echoMethod)
}

// The handler's context ends with the caller's, with the connection and with the server.
func TestCancellation(t *testing.T) {
	s, started, canceled := newTestServer(t, ServerOptions{})
	addr := listen(t, s, nil)
	for _, cause := range []string{"context", "client", "server"} {
		c := newTestClient(t, addr, ClientOptions{})
		m, failed := awaitMethod(t, c, waitMethod), make(chan error)
		ctx, cancel := context.WithCancel(t.Context())
		go func() { failed <- m.Call(ctx, new(pair), new(pair)) }()
		<-started
		map[string]func(){"context": cancel, "client": c.Close, "server": s.Close}[cause]()
		<-canceled
		require.Contains(t, []codes.Code{codes.Canceled, codes.Unavailable}, status.Code(<-failed), cause)
		cancel()
	}
}

// A stream does not run ahead of its reader by more than the window, and does not block other calls.
func TestStreamFlowControl(t *testing.T) {
	const messageBytes, messages = 100 << 10, 200
	s, _, _ := newTestServer(t, ServerOptions{})
	var sent atomic.Int64
	s.HandleStream(streamMethod, func(stream grpc.ServerStream) error {
		for i := range messages {
			if err := stream.SendMsg(wrapperspb.Bytes(bytes.Repeat([]byte{byte(i)}, messageBytes))); err != nil {
				return err
			}
			sent.Add(1)
		}
		stream.SetTrailer(metadata.Pairs("rows", "200"))
		return nil
	})
	c := newTestClient(t, listen(t, s, nil), ClientOptions{})
	stream := awaitMethod(t, c, streamMethod).newStream(t.Context())
	require.NoError(t, stream.SendMsg(new(pair)))
	var message wrapperspb.BytesValue
	for i := range int64(messages) {
		require.NoError(t, awaitMethod(t, c, echoMethod).Call(t.Context(), new(pair), new(pair)))
		require.LessOrEqual(t, sent.Load(), i+windowBytes/messageBytes+1)
		require.NoError(t, stream.RecvMsg(&message))
		require.True(t, bytes.Equal(bytes.Repeat([]byte{byte(i)}, messageBytes), message.Value))
	}
	require.ErrorIs(t, stream.RecvMsg(&message), io.EOF)
	require.Equal(t, []string{"200"}, stream.Trailer().Get("rows"))
}

// The first message of a stream arrives although no other follows, and cancellation reaches the handler.
func TestStalledStream(t *testing.T) {
	const never = time.Hour // no ping flushes the message
	s, _, canceled := newTestServer(t, ServerOptions{tick: never})
	s.HandleStream(streamMethod, func(stream grpc.ServerStream) error {
		err := stream.SendMsg(new(pair))
		<-stream.Context().Done()
		canceled <- struct{}{}
		return err
	})
	ctx, cancel := context.WithCancel(t.Context())
	stream := awaitMethod(t, newTestClient(t, listen(t, s, nil), ClientOptions{tick: never}), streamMethod).newStream(ctx)
	require.NoError(t, stream.SendMsg(new(pair)))
	require.NoError(t, stream.RecvMsg(new(pair)))
	cancel()
	require.Equal(t, codes.Canceled, status.Code(stream.RecvMsg(new(pair))))
	<-canceled
}

// Send does not block on a receiver that has stalled, and keeps the order through the backlog.
func TestOneWay(t *testing.T) {
	s, _, _ := newTestServer(t, ServerOptions{})
	resume, received := make(chan struct{}), make(chan string, 1<<12)
	s.HandleOneWay("/test/Send", func(decode Decoder) error {
		<-resume
		var message pair
		err := decode(&message)
		received <- string(message.Key)
		return err
	})
	m := awaitMethod(t, newTestClient(t, listen(t, s, nil), ClientOptions{tick: time.Hour}), "/test/Send")
	const messages = 256
	for i := range messages {
		require.NoError(t, m.Send(&pair{Key: fmt.Append(nil, i), Value: make([]byte, 128<<10)}))
	}
	backlogged := m.Backlogged()
	close(resume)
	require.True(t, backlogged)
	require.NoError(t, m.AwaitDrained(t.Context()))
	for i := range messages {
		require.Equal(t, fmt.Sprint(i), <-received)
	}
}

// lossyConn drops what is written while lose is set.
type lossyConn struct {
	net.Conn
	lose *atomic.Bool
}

func (c lossyConn) Write(p []byte) (int, error) {
	if c.lose.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

// A long call is kept alive by pings. It fails once the link drops them, and the client connects again afterwards.
func TestSilentLink(t *testing.T) {
	const tick = 50 * time.Millisecond
	s, started, canceled := newTestServer(t, ServerOptions{tick: tick})
	var lose atomic.Bool
	quiet := make(chan struct{}, 1)
	c := newTestClient(t, listen(t, s, nil), ClientOptions{
		tick: tick, onQuiet: func() { signal(quiet) },
		Dial: func(ctx context.Context, addr string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
			return lossyConn{conn, &lose}, err
		},
	})
	m, failed := awaitMethod(t, c, waitMethod), make(chan error, 1)
	go func() { failed <- m.Call(t.Context(), new(pair), new(pair)) }()
	<-started
	for range silentTicks {
		select {
		case <-quiet:
		case err := <-failed:
			require.FailNow(t, "the call has ended on a working link", err)
		}
	}
	lose.Store(true)
	err := <-failed
	require.Equal(t, codes.Unavailable, status.Code(err))
	require.ErrorContains(t, err, errSilent.Error())
	<-canceled
	lose.Store(false)
	require.NoError(t, awaitMethod(t, c, echoMethod).Call(t.Context(), new(pair), new(pair)))
}

// Calls use gRPC with a server of an earlier release, for other methods, for large requests and with call options.
func TestInterceptorFallback(t *testing.T) {
	dial := func(addr string) (*Interceptor, func(string, int, ...grpc.CallOption) string) {
		i := NewInterceptor(addr, ClientOptions{})
		t.Cleanup(i.Close)
		conn, err := grpc.NewClient(addr, append(i.DialOptions(), grpc.WithTransportCredentials(insecure.NewCredentials()))...)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, conn.Close()) })
		return i, func(method string, size int, opts ...grpc.CallOption) string {
			var resp pair
			require.NoError(t, conn.Invoke(t.Context(), method, &pair{Key: []byte("mux"), Value: make([]byte, size)}, &resp, opts...))
			return string(resp.Key)
		}
	}
	old, call := dial(listen(t, nil, nil))
	require.Equal(t, "grpc", call(echoMethod, 0))
	_, err := old.client.connect()
	require.ErrorContains(t, err, "upgrade")
	require.Equal(t, "grpc", call(echoMethod, 0))

	s, _, _ := newTestServer(t, ServerOptions{})
	current, call := dial(listen(t, s, nil))
	require.Equal(t, "grpc", call(echoMethod, 0), "the first call does not wait for the connection")
	awaitMethod(t, current.client, echoMethod)
	require.Equal(t, "mux", call(echoMethod, 0))
	require.Equal(t, "grpc", call("/test/Other", 0))
	require.Equal(t, "grpc", call(echoMethod, requestBytesMax))
	require.Equal(t, "grpc", call(echoMethod, 0, grpc.Header(new(metadata.MD))))
}

// scriptedConn yields fixed bytes and discards what is written.
type scriptedConn struct {
	net.Conn
	input io.Reader
}

func (c scriptedConn) Read(p []byte) (int, error) { return c.input.Read(p) }
func (scriptedConn) Write(p []byte) (int, error)  { return len(p), nil }
func (scriptedConn) Close() error                 { return nil }

// FuzzFrames feeds the same bytes to both ends of a connection. Neither may crash or leave a call waiting.
func FuzzFrames(f *testing.F) {
	for kind := kindRequest; kind <= kindPong; kind++ {
		for id := range uint64(3) {
			b, err := appendFrame(nil, kind, id, appendMetadata([]byte{0, byte(id)}, metadata.Pairs("k", "v")), &pair{Key: []byte("k")})
			require.NoError(f, err)
			f.Add(append(b, b...))
		}
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		s := NewServer(ServerOptions{})
		defer s.Close()
		s.HandleUnary(echoMethod, echo)
		s.HandleInline("/test/Inline", echo)
		s.HandleStream(streamMethod, func(stream grpc.ServerStream) error { return stream.SendMsg(new(pair)) })
		sock := &socket{Conn: scriptedConn{input: bytes.NewReader(input)}}
		(&serverConn{server: s, w: writer{conn: sock, socket: sock}, calls: map[uint64]*serverCall{}}).serve()

		sock = &socket{Conn: scriptedConn{input: bytes.NewReader(input)}}
		c := &clientConn{w: writer{conn: sock, socket: sock}, calls: map[uint64]receiver{}}
		call, stream := make(unaryCall, 1), Method{conn: c}.newStream(t.Context())
		_, _, err := c.register(call)
		require.NoError(t, errors.Join(err, stream.SendMsg(new(pair))))
		c.failCalls(c.read())
		require.Len(t, call, 1)
		for stream.RecvMsg(new(pair)) == nil {
		}
	})
}
