// Package userlock has the user-level locks of a gateway's connections, as GET_LOCK and its kin show them: their names, results and errors. The locks
// themselves are at the placement driver (package coordination), where all gateways see them.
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

// Locks are those of all connections of a gateway. The zero value has none. Safe for concurrent use.
type Locks struct {
	mu    sync.Mutex
	conns map[uint64]*coordination.Locks // of connections that have used the functions
}

// Of gives the locks of a connection, which must call ReleaseAll at its end.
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

// ReleaseAll gives up all locks of a connection, and returns how often they had been taken.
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

// Held reports whether a connection has a lock.
func (l *Locks) Held(conn uint64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	own := l.conns[conn]
	return own != nil && own.Any()
}

// Conn has the locks of one connection. Its methods are MySQL's functions.
type Conn struct{ locks *coordination.Locks }

// Get is GET_LOCK. A negative number of seconds waits without a limit.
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
		return datum.Datum{}, explain(ctx, err)
	}
	return truth(ok), nil
}

// Release is RELEASE_LOCK: NULL for a lock that nobody has.
func (c Conn) Release(ctx context.Context, name datum.Datum) (datum.Datum, error) {
	lock, err := lockName(name)
	if err != nil {
		return datum.Datum{}, err
	}
	released, used, err := c.locks.Release(ctx, lock)
	if err != nil || !released && !used {
		return datum.Datum{}, explain(ctx, err)
	}
	return truth(released), nil
}

// IsFree is IS_FREE_LOCK.
func (c Conn) IsFree(ctx context.Context, name datum.Datum) (datum.Datum, error) {
	_, used, err := c.holder(ctx, name)
	if err != nil {
		return datum.Datum{}, err
	}
	return truth(!used), nil
}

// Holder is IS_USED_LOCK: the connection that has the lock, or NULL.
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
	return conn, used, explain(ctx, err)
}

// Codes of MySQL and TiDB.
const (
	codeName      = 3057
	codeDeadlock  = 3058
	codePDTimeout = 9001
)

// nameMax is MySQL's limit on the name of a lock, in characters.
const nameMax = 64

// lockName checks a lock's name. Names are case-insensitive.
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

func truth(b bool) datum.Datum {
	if b {
		return datum.NewInt64(1)
	}
	return datum.NewInt64(0)
}

// explain gives errors their codes.
func explain(ctx context.Context, err error) error {
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.Is(err, coordination.ErrDeadlock):
		return &sqlerr.Error{Code: codeDeadlock, Message: "Deadlock found when trying to get user-level lock; " +
			"try rolling back transaction/releasing locks and restarting lock acquisition."}
	default:
		return &sqlerr.Error{Code: codePDTimeout, Message: "PD server timeout: user-level locks are not available: " + err.Error()}
	}
}
