package flightsql

import (
	"cmp"
	"context"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// An anonymous call has a password but no token, so only its connection identifies its client. After a reconnect, which gRPC hides
// from the application, it cannot be told from the first call of a new client, and the loss of its session cannot be reported. Its
// database and its transaction must therefore be in the call itself: as the database header and as a transaction id.

const anonymousRemedy = ", or log in with a handshake, or accept cookies"

var (
	errAnonymousTxn = status.Error(codes.FailedPrecondition,
		"a call without a token or cookie cannot begin a transaction with SQL or turn autocommit off, because a reconnect would "+
			"end it unnoticed; its uncommitted changes have been rolled back: use BeginTransaction"+anonymousRemedy)

	errAnonymousDatabase = status.Error(codes.FailedPrecondition,
		"a call without a token or cookie cannot change the database, because a reconnect would undo that unnoticed: "+
			"send the header database"+anonymousRemedy)

	errAnonymousJoin = status.Error(codes.FailedPrecondition,
		"a call without a token or cookie cannot join the open transaction, because it would commit by itself after a reconnect: "+
			"send the transaction id"+anonymousRemedy)
)

// checkJoin refuses an anonymous ingestion or preparation that has no transaction id while a transaction is open. Statements that
// were prepared earlier may join, because their handles are unknown after a reconnect.
func (c *client) checkJoin(ctx context.Context, id []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if callOf(ctx).anonymous && len(id) == 0 && len(c.txns) > 0 {
		return errAnonymousJoin
	}
	return nil
}

// confine undoes a transaction or a change of database that an anonymous execution has left, and returns the execution's final
// error. before is the state that preceded the execution. The caller holds the session's lock.
func (s *session) confine(ctx context.Context, before *wire.SessionState, err error) error {
	if !callOf(ctx).anonymous || isConnectionLost(err) {
		return err
	}
	if s.txn == "" && !s.autocommits() {
		if failed := s.resetTransaction(ctx); failed != nil {
			s.close() // rolls back
		}
		err = cmp.Or(err, errAnonymousTxn)
	}
	now := s.state.Load().Database
	if now == "" || now == before.Database || strings.EqualFold(now, requestedDatabase(ctx)) {
		return err
	}
	if before.Database != "" {
		if _, failed := s.conn.ExecContext(ctx, "USE "+sqlquote.Identifier(before.Database)); failed == nil {
			return cmp.Or(err, errAnonymousDatabase)
		}
	}
	s.close()
	s.state.Store(before) // decides whether the next request may replace the session
	return cmp.Or(err, errAnonymousDatabase)
}
