package pd

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/server/authz"
)

// The client port has gRPC and HTTP. etcd's own server is not used for it: that one admits no client without a certificate, as the
// public routes must, and with TLS it passes all calls through package net/http, which ignores the options of gRPC's transport.

const (
	// greetingTimeout bounds the wait for the TLS handshake, or the first bytes, of a connection.
	greetingTimeout = 30 * time.Second
	// greetingsMax bounds the connections in that wait. One is closed when so many have come after it, so that silent clients
	// cannot keep others out.
	greetingsMax = 1024
	// acceptRetry is the pause after a failure to accept, as for a lack of descriptors.
	acceptRetry = 100 * time.Millisecond
)

// clientPort hands each connection of a listener to a gRPC server or to an HTTP server. It owns all three.
type clientPort struct {
	listener net.Listener
	// secure is for gRPC, and public for HTTP. Both are nil for plain text.
	secure, public *tls.Config
	rpc            *grpc.Server
	http           *http.Server
	log            *slog.Logger

	open  context.Context // done once Close has begun
	end   context.CancelFunc
	tasks sync.WaitGroup
}

// serveClients serves rpc, which must have the option handshaken, and routes, until Close.
func (o *Options) serveClients(l net.Listener, rpc *grpc.Server, routes http.Handler) *clientPort {
	p := &clientPort{listener: l, secure: o.TLS.Server(), public: o.Guard.HTTPConfig(o.TLS), rpc: rpc, log: o.Logger}
	p.open, p.end = context.WithCancel(context.Background())
	pages, callsOverHTTP := o.protect(routes), o.Guard.Handler(authz.Known, rpc) // gRPC decodes a request before it authorizes it
	p.http = o.httpServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor == 2 && strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc") {
			callsOverHTTP.ServeHTTP(w, r) // its client has offered HTTP/1.1 too
		} else {
			pages.ServeHTTP(w, r)
		}
	}))
	calls, requests := p.newQueue(), p.newQueue()
	p.tasks.Go(func() { p.log.Debug("gRPC server has stopped", "err", rpc.Serve(calls)) })
	p.tasks.Go(func() { p.log.Debug("HTTP server has stopped", "err", p.http.Serve(requests)) })
	p.tasks.Go(func() { p.accept(calls, requests) })
	return p
}

func (o *Options) httpServer(h http.Handler) *http.Server {
	return &http.Server{Handler: h, ReadHeaderTimeout: time.Minute, ErrorLog: slog.NewLogLogger(o.Logger.Handler(), slog.LevelDebug)}
}

func (p *clientPort) accept(calls, requests *connQueue) {
	greeting := make([]atomic.Pointer[net.Conn], greetingsMax) // a ring
	for next := 0; p.open.Err() == nil; {
		conn, err := p.listener.Accept()
		if err != nil {
			if clock.Sleep(p.open, acceptRetry) == nil {
				p.log.Warn("cannot accept a connection; retrying", "err", err)
			}
			continue
		}
		place := &greeting[next]
		if oldest := place.Swap(&conn); oldest != nil {
			_ = (*oldest).Close() // fails only if it is closed already
		}
		next = (next + 1) % greetingsMax
		p.tasks.Go(func() {
			// The gRPC server's Stop would wait for a connection that is still in its handshake.
			release := context.AfterFunc(p.open, func() { _ = conn.Close() }) // fails only if it is closed already
			time.AfterFunc(greetingTimeout+handshakeTimeout, func() { release() })
			greeted, isRPC, err := p.greet(conn)
			switch place.CompareAndSwap(&conn, nil); {
			case err != nil:
				p.log.Debug("client has sent nothing", "client", conn.RemoteAddr(), "err", errors.Join(err, conn.Close()))
			case isRPC:
				calls.put(greeted)
			default:
				requests.put(greeted)
			}
		})
	}
}

// greet reports whether the client of a connection speaks only gRPC. It returns the connection to go on with.
func (p *clientPort) greet(conn net.Conn) (_ net.Conn, isRPC bool, err error) {
	if err := conn.SetDeadline(time.Now().Add(greetingTimeout)); err != nil {
		return nil, false, err
	}
	if p.secure == nil {
		const preface = "PRI " // of HTTP/2
		first := make([]byte, len(preface))
		_, err = io.ReadFull(conn, first)
		conn, isRPC = &replayConn{conn, io.MultiReader(bytes.NewReader(first), conn)}, string(first) == preface
	} else {
		secured := tls.Server(conn, &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			isRPC = slices.Contains(hello.SupportedProtos, "h2") && !slices.Contains(hello.SupportedProtos, "http/1.1")
			if isRPC {
				return p.secure.GetConfigForClient(hello)
			}
			return p.public.GetConfigForClient(hello)
		}})
		failed := secured.Handshake() != nil // the HTTP server gets the same error, and explains it to a client without TLS
		conn, isRPC = secured, isRPC && !failed
	}
	return conn, isRPC, errors.Join(err, conn.SetDeadline(time.Time{}))
}

// Close cuts all connections, and returns when the port is free.
func (p *clientPort) Close() error {
	p.end()
	err := errors.Join(p.listener.Close(), p.http.Close())
	p.rpc.Stop()
	p.tasks.Wait()
	return err
}

// replayConn is a connection whose first bytes are read a second time.
type replayConn struct {
	net.Conn
	reader io.Reader
}

func (c *replayConn) Read(b []byte) (int, error) { return c.reader.Read(b) }

// connQueue is a listener for the connections that a clientPort puts into it. It ends with the port.
type connQueue struct {
	port  *clientPort
	conns chan net.Conn
}

func (p *clientPort) newQueue() *connQueue { return &connQueue{p, make(chan net.Conn)} }

func (q *connQueue) put(conn net.Conn) {
	select {
	case q.conns <- conn:
	case <-q.port.open.Done(): // which closes the connection
	}
}

func (q *connQueue) Accept() (net.Conn, error) {
	select {
	case conn := <-q.conns:
		return conn, nil
	case <-q.port.open.Done():
		return nil, net.ErrClosed
	}
}

func (q *connQueue) Addr() net.Addr { return q.port.listener.Addr() }
func (q *connQueue) Close() error   { return nil }

// handshakeTimeout bounds the wait of a gRPC server for the preface of HTTP/2.
const handshakeTimeout = 30 * time.Second

// handshaken returns the options of a gRPC server behind a clientPort.
func handshaken() []grpc.ServerOption {
	return []grpc.ServerOption{grpc.Creds(portCredentials{insecure.NewCredentials()}), grpc.ConnectionTimeout(handshakeTimeout)}
}

// portCredentials tell gRPC the result of the TLS handshake that a clientPort has performed.
type portCredentials struct {
	credentials.TransportCredentials
}

func (c portCredentials) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	if secured, ok := conn.(*tls.Conn); ok {
		return conn, credentials.TLSInfo{State: secured.ConnectionState()}, nil
	}
	return c.TransportCredentials.ServerHandshake(conn)
}

func (c portCredentials) Clone() credentials.TransportCredentials { return c }
