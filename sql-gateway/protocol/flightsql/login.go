package flightsql

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
)

// login holds the credentials and connection properties with which a session is opened.
type login struct {
	user, password string
	database       string
	addr           net.Addr
	tls            *tls.ConnectionState
}

// from returns a copy of l with the properties of a call's connection.
func (l login) from(ctx context.Context) *login {
	l.addr, l.tls = nil, nil
	if p, ok := peer.FromContext(ctx); ok {
		l.addr = p.Addr
		if t, ok := p.AuthInfo.(credentials.TLSInfo); ok {
			l.tls = &t.State
		}
	}
	return &l
}

const (
	authorization = "authorization"
	basic         = "basic "
	bearer        = "bearer "
	// tokenCookie carries the token of a client that sends its password with each call. Arrow's own servers use this name.
	tokenCookie = "arrow_flight_session_id"
	// databaseHeader is the header that sets a client's default database; see followDatabaseHeader.
	databaseHeader = "database"
)

var (
	errNoLogin = status.Error(codes.Unauthenticated, "user name and password are missing: use those of a MySQL user, such as root")

	errUnknownToken = status.Error(codes.Unauthenticated,
		"the token has expired, or is from another gateway or from before a restart, and its session is lost: log in again")

	errUnknownSession = status.Error(codes.NotFound,
		"the session has expired, or is from another user, another gateway or before a restart: close the session, or connect again")
)

// identity names the client of a call, with a password, a token, or both.
type identity struct {
	hasPassword    bool
	user, password string
	token          string
}

// identityOf reads the headers of a call.
func identityOf(ctx context.Context) (id identity, err error) {
	for _, header := range metadata.ValueFromIncomingContext(ctx, authorization) {
		switch lower := strings.ToLower(header); {
		case strings.HasPrefix(lower, basic):
			text, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(header[len(basic):], "=")) // some omit the padding
			if id.user, id.password, id.hasPassword = strings.Cut(string(text), ":"); err != nil || !id.hasPassword {
				return id, status.Error(codes.Unauthenticated, "malformed basic authorization")
			}
		case strings.HasPrefix(lower, bearer):
			id.token = header[len(bearer):]
		}
	}
	switch {
	case id.token != "":
	case !id.hasPassword:
		return id, errNoLogin
	default:
		request := http.Request{Header: http.Header{"Cookie": metadata.ValueFromIncomingContext(ctx, "cookie")}}
		if cookie, err := request.Cookie(tokenCookie); err == nil {
			id.token = cookie.Value
		}
	}
	return id, nil
}

// tokenHeaders returns the response headers that offer a token in both forms that drivers send back.
func tokenHeaders(token string) metadata.MD {
	return metadata.Pairs(authorization, "Bearer "+token, "set-cookie", tokenCookie+"="+token)
}

const (
	// tokenTTL is how long a token stays valid after the last connection of its client has ended.
	tokenTTL = 24 * time.Hour
	// offerTTL replaces tokenTTL if the client has neither asked for the token nor used it.
	offerTTL = time.Minute
)

// tokenStore finds clients by their tokens. The Service owns it, and all connections share it. mu guards the other fields.
type tokenStore struct {
	mu      sync.Mutex
	clients map[string]*client
	swept   time.Time // when expired clients were last removed
}

// add makes a client's token valid, and removes the expired ones.
func (t *tokenStore) add(c *client) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now := time.Now(); now.Sub(t.swept) > offerTTL {
		t.swept = now
		for token, other := range t.clients {
			if other.expired(now) {
				delete(t.clients, token)
			}
		}
	}
	if t.clients == nil {
		t.clients = make(map[string]*client)
	}
	t.clients[c.token] = c
}

// find returns the client of id's token. It returns nil if there is none, or if id has another user or password.
func (t *tokenStore) find(id identity) *client {
	t.mu.Lock()
	c := t.clients[id.token]
	t.mu.Unlock()
	if c == nil || c.expired(time.Now()) {
		return nil
	}
	if l := c.currentLogin(); id.hasPassword && (id.user != l.user || id.password != l.password) {
		return nil
	}
	return c
}

// ofLogin returns the clients that have the user and password of l.
func (t *tokenStore) ofLogin(l *login) []*client {
	t.mu.Lock()
	all := slices.Collect(maps.Values(t.clients))
	t.mu.Unlock()
	return slices.DeleteFunc(all, func(c *client) bool {
		other := c.currentLogin()
		return other.user != l.user || other.password != l.password
	})
}

// currentLogin returns the client's login. The caller may read it without the lock, because the login is replaced instead of
// modified.
func (c *client) currentLogin() *login {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.login
}
