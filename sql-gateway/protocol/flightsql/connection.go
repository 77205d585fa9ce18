package flightsql

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/stats"
)

// connection is the state of one gRPC connection. The calls on the connection share it, and mu guards clients.
type connection struct {
	mu sync.Mutex
	// clients has the identities that the connection has presented; nil after its end. Each entry holds a reference to its client.
	clients map[identity]*client
}

type connectionKey struct{}

// connTracker is a stats.Handler that creates a connection when a gRPC connection begins, and closes it when that ends.
type connTracker struct{}

var _ stats.Handler = connTracker{}

// TagConn implements stats.Handler.
func (connTracker) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context {
	return context.WithValue(ctx, connectionKey{}, &connection{clients: make(map[identity]*client)})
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

func (conn *connection) close() {
	conn.mu.Lock()
	defer conn.mu.Unlock()
	for _, c := range conn.clients {
		c.unref()
	}
	conn.clients = nil
}

// authenticate returns the client of a call, with a reference that the caller must drop.
func (s *Service) authenticate(ctx context.Context, id identity) (*client, error) {
	conn := ctx.Value(connectionKey{}).(*connection)
	conn.mu.Lock()
	defer conn.mu.Unlock()
	if conn.clients == nil {
		return nil, context.Canceled
	}
	c := conn.clients[id]
	if c == nil {
		var err error
		if c, err = s.resolve(ctx, conn, id); err != nil {
			return nil, err
		}
		c.ref()
		conn.clients[id] = c
	}
	c.ref()
	return c, nil
}

// resolve finds or creates the client of an identity that is new on a connection. The caller holds conn.mu.
func (s *Service) resolve(ctx context.Context, conn *connection, id identity) (*client, error) {
	if c := s.tokens.find(id); c != nil {
		if slices.Contains(slices.Collect(maps.Values(conn.clients)), c) {
			return c, nil
		}
		return c, c.admit(ctx)
	}
	if !id.hasPassword {
		return nil, errUnknownToken
	}
	c := newClient(s.gateway, &login{user: id.user, password: id.password, database: requestedDatabase(ctx)})
	if id.token != "" { // the caller expects the state of another session
		c.broken = errUnknownSession
	}
	if err := c.admit(ctx); err != nil {
		return nil, err
	}
	s.tokens.add(c)
	return c, nil
}

// admit logs the client in from the connection of a call. A token does not replace that: the account may have changed, or may not
// accept this host or a connection without TLS.
func (c *client) admit(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := c.login.from(ctx)
	s, err := c.addSession(ctx, l, false)
	if err != nil {
		return err
	}
	if c.login = l; c.main == nil {
		c.main = s
	} else {
		c.dropSessionLocked(s)
	}
	return nil
}

// ref counts a connection or a running call of the client.
func (c *client) ref() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.refs++
	c.expires.Store(nil)
}

// unref undoes ref. A channel that will reconnect looks like a process that has exited, so the last reference ends the client's
// sessions and releases their locks. The client remembers what was lost with them.
func (c *client) unref() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.refs--; c.refs > 0 {
		return
	}
	for len(c.sessions) > 0 {
		c.dropSessionLocked(c.sessions[0])
	}
	for name, r := range c.results {
		delete(c.results, name)
		go r.close() // its statement may be slow to cancel
	}
	ttl := offerTTL
	if c.knowsToken.Load() {
		ttl = tokenTTL
	}
	c.expires.Store(new(time.Now().Add(ttl)))
}

func (c *client) expired(now time.Time) bool {
	at := c.expires.Load()
	return at != nil && now.After(*at)
}
