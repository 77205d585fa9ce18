// Package userlock implements MySQL's user-level lock functions, such as GET_LOCK, for the connections of a gateway. It validates
// lock names and converts results and errors. The placement driver stores the locks (see package coordination), so they are visible
// to all gateways.
package userlock

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Locks tracks the user-level locks of all connections of a gateway. The zero value is ready to use. It is safe for concurrent use:
// mu guards conns and is not held while a lock is acquired or released.
type Locks struct {
	mu    sync.Mutex
	conns map[uint64]*coordination.Locks // by connection ID; created on first use, removed by ReleaseAll
}

// Of returns the locks of a connection. The connection must call ReleaseAll when it closes.
func (l *Locks) Of(m *coordination.Member, conn uint64) Conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	own := l.conns[conn]
	if own == nil {
		own = m.Locks(conn)
		if l.conns == nil {
			l.conns = make(map[uint64]*coordination.Locks)
		}
		l.conns[conn] = own
	}
	return Conn{own}
}

// ReleaseAll releases all locks of a connection and returns their number, counting repeated acquisitions.
func (l *Locks) ReleaseAll(conn uint64) int {
	l.mu.Lock()
	own := l.conns[conn]
	delete(l.conns, conn)
	l.mu.Unlock()
	if own == nil {
		return 0
	}
	return own.ReleaseAll()
}

// Held reports whether a connection holds any lock.
func (l *Locks) Held(conn uint64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	own := l.conns[conn]
	return own != nil && own.Any()
}

// Conn holds the locks of one connection. Its methods implement MySQL's lock functions.
type Conn struct{ locks *coordination.Locks }

// Get implements GET_LOCK. If seconds is negative, it waits indefinitely.
func (c Conn) Get(ctx context.Context, name datum.Datum, seconds float64) (datum.Datum, error) {
	lock, err := lockName(name)
	if err != nil {
		return datum.Datum{}, err
	}
	timeout := coordination.Forever
	if seconds >= 0 {
		timeout = time.Duration(seconds * float64(time.Second))
	}
	ok, err := c.locks.Get(ctx, lock, timeout)
	if err != nil {
		return datum.Datum{}, toSQLError(ctx, err)
	}
	return boolDatum(ok), nil
}

// Release implements RELEASE_LOCK. It returns NULL if no connection holds the lock.
func (c Conn) Release(ctx context.Context, name datum.Datum) (datum.Datum, error) {
	lock, err := lockName(name)
	if err != nil {
		return datum.Datum{}, err
	}
	released, used, err := c.locks.Release(ctx, lock)
	if err != nil || !released && !used {
		return datum.Datum{}, toSQLError(ctx, err)
	}
	return boolDatum(released), nil
}

// IsFree implements IS_FREE_LOCK.
func (c Conn) IsFree(ctx context.Context, name datum.Datum) (datum.Datum, error) {
	_, used, err := c.holder(ctx, name)
	if err != nil {
		return datum.Datum{}, err
	}
	return boolDatum(!used), nil
}

// Holder implements IS_USED_LOCK. It returns the ID of the connection that holds the lock, or NULL.
func (c Conn) Holder(ctx context.Context, name datum.Datum) (datum.Datum, error) {
	holder, used, err := c.holder(ctx, name)
	if err != nil || !used {
		return datum.Datum{}, err
	}
	return datum.NewUint64(holder), nil
}

func (c Conn) holder(ctx context.Context, name datum.Datum) (conn uint64, used bool, err error) {
	lock, err := lockName(name)
	if err != nil {
		return 0, false, err
	}
	conn, used, err = c.locks.Holder(ctx, lock)
	return conn, used, toSQLError(ctx, err)
}

// MySQL error codes.
const (
	codeName     = 3057
	codeDeadlock = 3058
)

// nameMax is MySQL's limit on the name of a lock, in characters.
const nameMax = 64

// lockName validates a lock name and returns it in lower case, because names are case-insensitive.
func lockName(d datum.Datum) (string, error) {
	name := strings.ToLower(string(d.Bytes()))
	switch {
	case d.IsNull():
		name = "NULL"
	case name != "" && utf8.RuneCountInString(name) <= nameMax:
		return name, nil
	}
	return "", &sqlerr.Error{Code: codeName, Message: "Incorrect user-level lock name '" + name + "'."}
}

func boolDatum(b bool) datum.Datum {
	if b {
		return datum.NewInt64(1)
	}
	return datum.NewInt64(0)
}

// toSQLError converts an error from package coordination to the SQL error that the client sees.
func toSQLError(ctx context.Context, err error) error {
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.Is(err, coordination.ErrDeadlock):
		return &sqlerr.Error{Code: codeDeadlock, Message: "Deadlock found when trying to get user-level lock; " +
			"try rolling back transaction/releasing locks and restarting lock acquisition."}
	default:
		return &sqlerr.Error{Code: sqlerr.CodePDTimeout, Message: "PD server timeout: user-level locks are not available: " + err.Error()}
	}
}
