package flightsql

import (
	"context"
	"database/sql"
	"strings"

	protocol "github.com/pingcap/tidb/pkg/parser/mysql"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A client that sends only a password cannot be told from a new one after a reconnect, which gRPC hides from the application. Its
// requests must therefore mean the same in a new session. They may depend only on what they name: the database header, the id of a
// transaction, and the handle of a prepared statement. A new session does not know those ids and handles, and so fails the request.

const tokenAdvice = "because a client that sends only a password would lose it unnoticed at a reconnect: " +
	"send the bearer token or the cookie of the response"

var (
	errTxnWithoutToken = status.Error(codes.FailedPrecondition,
		"a statement cannot leave a transaction open or turn autocommit off, "+tokenAdvice+
			", or use BeginTransaction. Uncommitted changes have been rolled back")

	errStateWithoutToken = status.Error(codes.FailedPrecondition,
		"the statement has run, but session state (USE, variables, temporary tables, locks or PREPARE) is not kept, "+tokenAdvice+
			". An open transaction has been rolled back")

	errJoinWithoutToken = status.Error(codes.FailedPrecondition,
		"a request without a transaction id cannot join the open transaction, "+tokenAdvice+", or the id")
)

// checkNamesTransaction refuses a request that would join an open transaction, but has neither its id nor a token.
func (c *client) checkNamesTransaction(ctx context.Context, id []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(id) == 0 && len(c.txns) > 0 && !callOf(ctx).hasToken {
		return errJoinWithoutToken
	}
	return nil
}

// executeGuarded runs an execution. If its call has no token and it leaves state behind, it fails and ends the session. The caller
// holds the session's lock.
func (s *session) executeGuarded(ctx context.Context, execute execution) (sql.Result, error) {
	if callOf(ctx).hasToken {
		return execute(ctx, s.conn)
	}
	before, autocommit := *s.state.Load(), s.hasStatus(protocol.ServerStatusAutocommit)
	done, err := execute(ctx, s.conn)
	if now := s.state.Load().Database; now == "" || strings.EqualFold(now, requestedDatabase(ctx)) {
		before.Database = now // dropped, or chosen by every call
	}
	var refusal error
	switch {
	case isConnectionLost(err):
	case s.txn == "" && (s.hasStatus(protocol.ServerStatusInTrans) || autocommit && !s.autocommits()):
		refusal = errTxnWithoutToken
	case s.changedSince(before):
		refusal = errStateWithoutToken
	}
	if refusal == nil {
		return done, err
	}
	s.close() // before the next statement gets the lock
	clientOf(ctx).discardSession(s)
	if err != nil {
		return nil, err
	}
	return nil, refusal
}

// discardSession removes a session whose state has been refused. Later requests get a new one, unless they may expect the old one.
func (c *client) discardSession(s *session) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.dropSessionLocked(s); !c.knowsToken.Load() {
		c.broken = nil
	}
}
