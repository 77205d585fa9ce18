package flightsql

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	protocol "github.com/pingcap/tidb/pkg/parser/mysql"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// A client that sends only a password cannot be told from a new one after a reconnect, which gRPC hides from the application. What
// it has lost with its connection therefore passes to the next new client of the same origin. That may be an unrelated one, so a
// loss never gives it state: it only makes statements fail until the client sets that state itself.

// The kinds of loss, as bits.
const (
	lostTxn uint32 = 1 << iota
	lostAutocommit
	lostDatabase // unqualified names would mean other tables
)

// lossesMax bounds the number of remembered losses. Each lasts for tokenTTL.
const lossesMax = 10_000

var (
	errInheritedTxn = status.Error(codes.NotFound,
		"an earlier connection of this user from this host ended in a transaction, which has been rolled back, and this "+
			"statement may be meant for it: send ROLLBACK, begin a new transaction, or close the session")

	errInheritedAutocommit = status.Error(codes.NotFound,
		"an earlier connection of this user from this host ended with autocommit off, and this statement would commit by itself: "+
			"set autocommit, begin a transaction, or close the session")
)

// origin is a digest of a client's user, IP address and user agent.
type origin [sha256.Size]byte

func originOf(ctx context.Context, user string) origin {
	var ip net.IP
	if p, ok := peer.FromContext(ctx); ok {
		if addr, ok := p.Addr.(*net.TCPAddr); ok {
			ip = addr.IP
		}
	}
	return sha256.Sum256(fmt.Appendf(nil, "%q %s %q", user, ip, metadata.ValueFromIncomingContext(ctx, "user-agent")))
}

// loss is one kind of state that has ended with a connection.
type loss struct {
	origin origin
	kind   uint32
	header string // the client's databaseHeader
	at     time.Time
}

// lossStore has the losses that no client has inherited yet, oldest first. All connections share it, and mu guards losses.
type lossStore struct {
	mu     sync.Mutex
	losses []loss
}

// add remembers each of the kinds, and forgets the oldest losses beyond lossesMax.
func (t *lossStore) add(o origin, kinds uint32, header string, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, kind := range []uint32{lostTxn, lostAutocommit, lostDatabase} {
		if kinds&kind != 0 {
			t.losses = append(t.losses, loss{o, kind, header, now})
		}
	}
	t.losses = t.losses[max(len(t.losses)-lossesMax, 0):]
}

// remove deletes one loss of each kind that the origin has, and returns these kinds. A lost database does not concern a client with
// another header, which would have changed the database anyway.
func (t *lossStore) remove(o origin, header string, now time.Time) (kinds uint32) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.losses = slices.DeleteFunc(t.losses, func(l loss) bool {
		if now.Sub(l.at) > tokenTTL {
			return true
		}
		if l.origin != o || kinds&l.kind != 0 || l.kind == lostDatabase && l.header != header {
			return false
		}
		kinds |= l.kind
		return true
	})
	return kinds
}

// recordLosses remembers what the client loses with its connection, and what it has inherited without being told.
func (c *client) recordLosses(t *lossStore) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var kinds uint32
	if !c.refused.Load() {
		kinds = c.inherited.Load()
	}
	if len(c.txns)+len(c.lost) > 0 {
		kinds |= lostTxn
	}
	if s := c.main; s != nil {
		state, fresh := s.state.Load(), c.header
		if s.sqlTxn.Load() && state.Uncommitted {
			kinds |= lostTxn
		}
		if !c.inTransaction(s) && !s.hasStatus(protocol.ServerStatusAutocommit) {
			kinds |= lostAutocommit
		}
		if s.login.database == c.header {
			fresh = s.initial.Database // init_connect may have chosen it
		}
		if c.header != "" && state.Database != "" && (state.Shadows || !strings.EqualFold(state.Database, fresh)) {
			kinds |= lostDatabase
		}
	}
	t.add(c.origin, kinds, c.header, time.Now())
}

// inherit takes over the losses of an earlier client. The client has logged in, and no call uses it yet.
func (c *client) inherit(t *lossStore) {
	kinds := t.remove(c.origin, c.header, time.Now())
	if kinds&lostDatabase != 0 {
		c.close()
		c.setDatabase("") // repeating the header does not select its database again
	}
	c.inherited.Store(kinds &^ lostDatabase)
}

// startsOver reports whether the statement begins a transaction, or rolls back a whole one.
func startsOver(w syntax.Tokens) bool {
	return w.Match(0, "begin") || w.Match(0, "start transaction") || w.Match(0, "rollback") && !w.Has("to")
}

// setsAutocommit reports whether the statement assigns the session's autocommit.
func setsAutocommit(w syntax.Tokens) bool {
	for i := 1; i < len(w)-1 && w.Match(0, "set"); i++ {
		if w.Match(i-1, "set|,|session|local") && w.Match(i+1, "=|:=") &&
			syntax.IsOneOf(strings.ToLower(w[i].Text), "autocommit|@@autocommit|@@session.autocommit|@@local.autocommit") {
			return true
		}
	}
	return false
}

// executeGuarded runs an execution, which must not write or commit in place of a transaction that the client may have lost. It ends
// the inherited losses that the client's statement makes irrelevant. The caller holds the session's lock.
func (s *session) executeGuarded(ctx context.Context, execute execution) (_ sql.Result, err error) {
	inherited := &clientOf(ctx).inherited
	kinds := inherited.Load()
	if kinds == 0 {
		return execute(ctx, s.conn)
	}
	defer func() {
		if errors.Is(err, errInheritedTxn) || errors.Is(err, errInheritedAutocommit) {
			clientOf(ctx).refused.Store(true)
		}
	}()
	w := syntax.Parts(callOf(ctx).statement, 0)
	var refusal error
	switch {
	case kinds&lostTxn != 0 && w.Match(0, "commit"):
		return nil, errInheritedTxn
	case kinds&lostTxn != 0:
		refusal = errInheritedTxn
	case s.autocommits():
		refusal = errInheritedAutocommit
	}
	s.readOnly.Store(refusal != nil)
	defer s.readOnly.Store(false)
	done, err := execute(ctx, s.conn)
	switch {
	case refusal != nil && errors.Is(err, errReadOnly):
		return nil, refusal
	case err != nil:
	case startsOver(w):
		inherited.And(^lostTxn)
	case !setsAutocommit(w):
	case kinds&lostTxn != 0 && s.hasStatus(protocol.ServerStatusAutocommit): // which would have committed
		return nil, errInheritedTxn
	default:
		inherited.Store(0)
	}
	return done, err
}
