package flightsql

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/base64"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"
)

// login is what a session is opened with.
type login struct {
	user, password string
	database       string
	addr           net.Addr
	tls            *tls.ConnectionState
}

const (
	authorization = "authorization"
	basic         = "basic "
	bearer        = "bearer "
	// databaseHeader names the database that a client begins in.
	databaseHeader = "database"
)

var errNoLogin = status.Error(codes.Unauthenticated, "user name and password are missing: use those of a MySQL user, such as root")

// tokenLife is how long a token is good for after it was last used.
const tokenLife = 24 * time.Hour

// logins are the users behind tokens.
type logins struct {
	mu     sync.Mutex
	tokens map[string]*tokenUser
}

type tokenUser struct {
	user, password string
	used           time.Time
}

// add makes a token, and forgets those that were not used for long.
func (l *logins) add(user, password string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	for token, u := range l.tokens {
		if now.Sub(u.used) > tokenLife {
			delete(l.tokens, token)
		}
	}
	if l.tokens == nil {
		l.tokens = make(map[string]*tokenUser)
	}
	token := rand.Text()
	l.tokens[token] = &tokenUser{user, password, now}
	return token
}

func (l *logins) find(token string) (user, password string, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	u := l.tokens[token]
	if u == nil || time.Since(u.used) > tokenLife {
		return "", "", false
	}
	u.used = time.Now()
	return u.user, u.password, true
}

// credentialsOf reads the header of a call.
func (l *logins) credentialsOf(header string) (user, password string, err error) {
	switch lower := strings.ToLower(header); {
	case strings.HasPrefix(lower, basic):
		text, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(header[len(basic):], "=")) // not all clients pad
		user, password, ok := strings.Cut(string(text), ":")
		if err != nil || !ok {
			return "", "", status.Error(codes.Unauthenticated, "malformed basic authorization")
		}
		return user, password, nil
	case strings.HasPrefix(lower, bearer):
		user, password, ok := l.find(header[len(bearer):])
		if !ok {
			return "", "", status.Error(codes.Unauthenticated, "the token is unknown or has expired: log in again")
		}
		return user, password, nil
	}
	return "", "", errNoLogin
}

// connection is one of gRPC, with the clients that use it: one for each user.
type connection struct {
	ctx     context.Context // ends with the connection
	end     context.CancelFunc
	mu      sync.Mutex
	clients map[string]*client // by their header
}

type connectionKey struct{}

// connections notices where connections begin and end.
type connections struct{}

var _ stats.Handler = connections{}

// TagConn implements stats.Handler.
func (connections) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context {
	c := &connection{clients: make(map[string]*client)}
	c.ctx, c.end = context.WithCancel(context.Background())
	return context.WithValue(ctx, connectionKey{}, c)
}

// HandleConn implements stats.Handler.
func (connections) HandleConn(ctx context.Context, s stats.ConnStats) {
	if _, ended := s.(*stats.ConnEnd); ended {
		ctx.Value(connectionKey{}).(*connection).close()
	}
}

// TagRPC implements stats.Handler.
func (connections) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }

// HandleRPC implements stats.Handler.
func (connections) HandleRPC(context.Context, stats.RPCStats) {}

func (c *connection) close() {
	c.end()
	c.mu.Lock()
	defer c.mu.Unlock()
	for header, cl := range c.clients {
		delete(c.clients, header)
		go cl.close() // its statements may take a moment to end
	}
}

// client finds who calls, or logs in.
func (s *Service) client(ctx context.Context) (*client, error) {
	md, _ := metadata.FromIncomingContext(ctx)
	header := strings.Join(md.Get(authorization), "")
	conn := ctx.Value(connectionKey{}).(*connection)
	conn.mu.Lock()
	defer conn.mu.Unlock()
	if c := conn.clients[header]; c != nil {
		return c, nil
	}
	l, err := s.login(ctx, header)
	if err != nil {
		return nil, err
	}
	c, err := newClient(ctx, conn.ctx, s.gateway, l)
	if err != nil {
		return nil, err
	}
	conn.clients[header] = c
	return c, nil
}

func (s *Service) login(ctx context.Context, header string) (*login, error) {
	l := new(login)
	var err error
	if l.user, l.password, err = s.logins.credentialsOf(header); err != nil {
		return nil, err
	}
	md, _ := metadata.FromIncomingContext(ctx)
	l.database = strings.Join(md.Get(databaseHeader), "")
	if p, ok := peer.FromContext(ctx); ok {
		l.addr = p.Addr
		if t, ok := p.AuthInfo.(credentials.TLSInfo); ok {
			l.tls = &t.State
		}
	}
	return l, nil
}

type clientKey struct{}

// clientOf is who calls. The interceptors have seen to it.
func clientOf(ctx context.Context) *client { return ctx.Value(clientKey{}).(*client) }

func (s *Service) unary(ctx context.Context, req any, _ *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
	c, err := s.client(ctx)
	if err != nil {
		return nil, statusOf(err)
	}
	resp, err := handler(context.WithValue(ctx, clientKey{}, c), req)
	return resp, statusOf(err)
}

func (s *Service) stream(srv any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
	c, err := s.client(stream.Context())
	if err != nil {
		return statusOf(err)
	}
	return statusOf(handler(srv, &clientStream{stream, context.WithValue(stream.Context(), clientKey{}, c)}))
}

// clientStream is a stream whose context has the client.
type clientStream struct {
	grpc.ServerStream
	ctx context.Context
}

// Context implements grpc.ServerStream.
func (s *clientStream) Context() context.Context { return s.ctx }

// handshake answers a client that has logged in with a token.
func (s *Service) handshake(stream flight.FlightService_HandshakeServer) error {
	c := clientOf(stream.Context())
	header := "Bearer " + s.logins.add(c.login.user, c.login.password)
	conn := stream.Context().Value(connectionKey{}).(*connection)
	conn.mu.Lock()
	conn.clients[header] = c
	conn.mu.Unlock()
	return stream.SendHeader(metadata.Pairs(authorization, header))
}
