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

// login holds the credentials and connection properties with which a session is opened.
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
	// databaseHeader is the header that sets a client's default database; see followDatabaseHeader.
	databaseHeader = "database"
)

var errNoLogin = status.Error(codes.Unauthenticated, "user name and password are missing: use those of a MySQL user, such as root")

// tokenTTL is how long a token stays valid after its last use.
const tokenTTL = 24 * time.Hour

// tokenStore maps bearer tokens to the credentials that they were issued for. The Service owns it, and all connections share it. mu
// guards tokens and its entries.
type tokenStore struct {
	mu     sync.Mutex
	tokens map[string]*tokenUser
}

type tokenUser struct {
	user, password string
	used           time.Time
}

// add issues a token and removes the expired ones.
func (l *tokenStore) add(user, password string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	for token, u := range l.tokens {
		if now.Sub(u.used) > tokenTTL {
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

func (l *tokenStore) find(token string) (user, password string, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	u := l.tokens[token]
	if u == nil || time.Since(u.used) > tokenTTL {
		return "", "", false
	}
	u.used = time.Now()
	return u.user, u.password, true
}

// credentialsOf returns the user and password for an authorization header.
func (l *tokenStore) credentialsOf(header string) (user, password string, err error) {
	switch lower := strings.ToLower(header); {
	case strings.HasPrefix(lower, basic):
		text, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(header[len(basic):], "=")) // some clients omit the padding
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

// connection is the state of one gRPC connection. It has one client for each user. The calls on the connection share it, and mu
// guards clients.
type connection struct {
	ctx     context.Context // cancelled when the connection ends
	end     context.CancelFunc
	mu      sync.Mutex
	clients map[string]*client // by authorization header
}

type connectionKey struct{}

// connTracker is a stats.Handler that creates a connection when a gRPC connection begins, and closes it when that ends.
type connTracker struct{}

var _ stats.Handler = connTracker{}

// TagConn implements stats.Handler.
func (connTracker) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context {
	c := &connection{clients: make(map[string]*client)}
	c.ctx, c.end = context.WithCancel(context.Background())
	return context.WithValue(ctx, connectionKey{}, c)
}

// HandleConn implements stats.Handler.
func (connTracker) HandleConn(ctx context.Context, s stats.ConnStats) {
	if _, ended := s.(*stats.ConnEnd); ended {
		ctx.Value(connectionKey{}).(*connection).close()
	}
}

// TagRPC implements stats.Handler.
func (connTracker) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }

// HandleRPC implements stats.Handler.
func (connTracker) HandleRPC(context.Context, stats.RPCStats) {}

func (c *connection) close() {
	c.end()
	c.mu.Lock()
	defer c.mu.Unlock()
	for header, cl := range c.clients {
		delete(c.clients, header)
		go cl.close() // its statements may be slow to cancel
	}
}

// client returns the client of a call, in the database that the call asks for.
func (s *Service) client(ctx context.Context) (*client, error) {
	c, err := s.authenticate(ctx)
	if err != nil {
		return nil, err
	}
	return c, c.followDatabaseHeader(ctx)
}

// authenticate returns the client of a call, and logs it in on its first call.
func (s *Service) authenticate(ctx context.Context) (*client, error) {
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
	l.database = requestedDatabase(ctx)
	if p, ok := peer.FromContext(ctx); ok {
		l.addr = p.Addr
		if t, ok := p.AuthInfo.(credentials.TLSInfo); ok {
			l.tls = &t.State
		}
	}
	return l, nil
}

type clientKey struct{}

// clientOf returns the client of a call, which the interceptors have stored in ctx.
func clientOf(ctx context.Context) *client { return ctx.Value(clientKey{}).(*client) }

func (s *Service) interceptUnary(ctx context.Context, req any, _ *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
	c, err := s.client(ctx)
	if err != nil {
		return nil, statusOf(err)
	}
	resp, err := handler(context.WithValue(ctx, clientKey{}, c), req)
	return resp, statusOf(err)
}

func (s *Service) interceptStream(srv any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
	c, err := s.client(stream.Context())
	if err != nil {
		return statusOf(err)
	}
	return statusOf(handler(srv, &clientStream{stream, context.WithValue(stream.Context(), clientKey{}, c)}))
}

// clientStream is a stream whose context carries the client.
type clientStream struct {
	grpc.ServerStream
	ctx context.Context
}

// Context implements grpc.ServerStream.
func (s *clientStream) Context() context.Context { return s.ctx }

// handshake issues a bearer token to an authenticated client.
func (s *Service) handshake(stream flight.FlightService_HandshakeServer) error {
	c := clientOf(stream.Context())
	l := c.currentLogin()
	header := "Bearer " + s.logins.add(l.user, l.password)
	conn := stream.Context().Value(connectionKey{}).(*connection)
	conn.mu.Lock()
	conn.clients[header] = c
	conn.mu.Unlock()
	return stream.SendHeader(metadata.Pairs(authorization, header))
}

// currentLogin returns the client's login. The caller may read it without the lock, because setDatabase replaces the login instead
// of modifying it.
func (c *client) currentLogin() *login {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.login
}
