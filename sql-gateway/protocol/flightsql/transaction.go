package flightsql

import (
	"cmp"
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"maps"

	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/go-sql-driver/mysql"
	protocol "github.com/pingcap/tidb/pkg/parser/mysql"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/sqlquote"
)

var (
	errTxnLost = status.Error(codes.NotFound, "the transaction was lost with its session: roll it back, or begin a new one")

	// A new session would autocommit the statements that the client means for its transaction, and its COMMIT would succeed.
	errSQLTxnLost = status.Error(codes.NotFound,
		"the session was lost in a transaction or with autocommit off, and its uncommitted changes have been rolled back: "+
			"close the session, or connect again")

	errIngestionAfterFailure = status.Error(codes.FailedPrecondition,
		"the last transaction has ended with an error, and this ingestion would commit by itself: "+
			"begin a new transaction, close the session, or connect again")

	errTxnAmbiguous = status.Error(codes.FailedPrecondition,
		"the request names no open transaction, and this connection has concurrent transactions: "+
			"send a transaction id, prepare the statement in its transaction, or use another connection")

	errTxnInSeparateSession = status.Error(codes.FailedPrecondition,
		"a statement without a transaction id cannot begin a transaction or turn autocommit off while a Flight SQL transaction is open; "+
			"its uncommitted changes have been rolled back: use BeginTransaction or another connection")

	errStateInSeparateSession = status.Error(codes.FailedPrecondition,
		"the statement has run, but its changes of session state are discarded, because it has no transaction id while a "+
			"Flight SQL transaction is open: send the id, or use another connection")

	errNoSuchSavepoint = &mysql.MySQLError{Number: 1305}
	errInterrupted     = &mysql.MySQLError{Number: 1317}
)

// The service's own statements do not depend on the session's completion_type.
const (
	commitStatement   = "COMMIT AND NO CHAIN NO RELEASE"
	rollbackStatement = "ROLLBACK AND NO CHAIN NO RELEASE"
)

// noTransaction stands for the transaction id of a statement that must run outside all of the client's transactions.
const noTransaction = "none"

// adHocTransaction returns the transaction of a statement that is not prepared. Drivers send the id with each such statement of a
// transaction, so one without an id commits by itself, as the protocol specifies.
func adHocTransaction(id []byte) string { return cmp.Or(string(id), noTransaction) }

// transactionOf returns the transaction of an ingestion or a prepared statement. Without an id, that is the one that is open in the
// main session now, so that the request fails if it ends first. An empty id is refused while a transaction is open outside the main
// session, because the request may be meant for that transaction.
func (c *client) transactionOf(id []byte) (open string, err error) {
	if len(id) > 0 {
		return string(id), nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for txn, s := range c.txns {
		if s != c.main {
			return "", errTxnAmbiguous
		}
		if len(c.lost) == 0 { // otherwise the request may be meant for a lost one, which client.session reports
			open = txn
		}
	}
	return open, nil
}

// BeginTransaction implements flightsql.Server. It turns autocommit off instead of running START TRANSACTION. DDL commits
// implicitly, and drivers with autocommit off promise that the statements after it are in a transaction again.
func (s *Service) BeginTransaction(ctx context.Context, _ flightsql.ActionBeginTransactionRequest) ([]byte, error) {
	c, txn := clientOf(ctx), rand.Text()
	busy := func(s *session) bool { return c.inTransaction(s) || s.sqlTxn.Load() }
	err := c.withSession(func() (*session, error) { return c.freeSession(ctx, busy) }, func(s *session) error {
		return s.changeTransaction(ctx, "", func(ctx context.Context, conn *sql.Conn) (sql.Result, error) {
			if s.txn != "" || s.hasStatus(protocol.ServerStatusInTrans) {
				return nil, errTxnChanged
			}
			done, err := conn.ExecContext(ctx, "SET autocommit = 0")
			if err == nil {
				c.bind(s, txn)
			}
			return done, err
		})
	})
	return []byte(txn), err
}

// freeSession finds or opens a session that is not busy. It prefers the main session, and calls busy with c.mu held.
func (c *client) freeSession(ctx context.Context, busy func(*session) bool) (*session, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	main, err := c.mainSession(ctx)
	if err != nil || !busy(main) {
		return main, err
	}
	for _, s := range c.sessions {
		if !busy(s) {
			s.leader.Store(main)
			return s, nil
		}
	}
	s, err := c.addSession(ctx, c.login, true)
	if err == nil {
		s.leader.Store(main)
	}
	return s, err
}

// follow copies the main session's database, time_zone, sql_mode and LAST_INSERT_ID() to a separate session that has no
// transaction, if they have changed since the last copy. The caller holds the session's lock.
func (s *session) follow(ctx context.Context) error {
	leader := s.leader.Load()
	if leader == nil || s.txn != "" {
		return nil
	}
	want := *leader.state.Load()
	if want.Database != s.copied.Database && want.Database != "" {
		if _, err := s.conn.ExecContext(ctx, "USE "+sqlquote.Identifier(want.Database)); err != nil {
			return err
		}
	}
	for _, v := range [][3]string{{"time_zone", want.TimeZone, s.copied.TimeZone}, {"sql_mode", want.SQLMode, s.copied.SQLMode}} {
		if name, value, last := v[0], v[1], v[2]; value != last {
			if _, err := s.conn.ExecContext(ctx, "SET "+name+" = ?", value); err != nil {
				return err
			}
		}
	}
	if want.LastInsertID != s.copied.LastInsertID {
		if _, err := s.conn.ExecContext(ctx, "DO LAST_INSERT_ID(?)", want.LastInsertID); err != nil {
			return err
		}
	}
	s.copied, s.baseline = want, *s.state.Load()
	return nil
}

func (c *client) inTransaction(s *session) bool {
	for _, taken := range c.txns {
		if taken == s {
			return true
		}
	}
	return false
}

func (s *session) hasStatus(flag uint16) bool { return s.status.Load()&uint32(flag) != 0 }

// autocommits reports whether the session's next statement commits by itself.
func (s *session) autocommits() bool {
	return s.hasStatus(protocol.ServerStatusAutocommit) && !s.hasStatus(protocol.ServerStatusInTrans)
}

// resetTransaction rolls back any open transaction and turns autocommit on. The caller has exclusive use of the session.
func (s *session) resetTransaction(ctx context.Context) error {
	if s.hasStatus(protocol.ServerStatusInTrans) {
		if _, err := s.conn.ExecContext(ctx, rollbackStatement); err != nil {
			return err
		}
	}
	_, err := s.conn.ExecContext(ctx, "SET autocommit = 1")
	return err
}

// settle records the transaction state after an execution that returned err, and returns the execution's final error. Outside its
// own transaction, a separate session must keep neither a transaction that SQL has begun nor other state, because later statements
// may run in another session. adHoc marks a client's statement without a transaction id. The caller holds the session's lock.
func (s *session) settle(ctx context.Context, adHoc bool, err error) error {
	if s.separate && s.txn == "" && s.leader.Load() != nil && !isConnectionLost(err) && s.changedSince(s.baseline) {
		s.close() // the next request replaces the session
		if adHoc {
			return cmp.Or(err, errStateInSeparateSession)
		}
		return err
	}
	if s.separate && s.txn == "" && !s.autocommits() && !isConnectionLost(err) {
		if failed := s.resetTransaction(ctx); failed != nil {
			s.close() // rolls back; the next request replaces the session
		}
		err = cmp.Or(err, errTxnInSeparateSession)
	}
	s.sqlTxn.Store(s.txn == "" && s.hasStatus(protocol.ServerStatusInTrans))
	return err
}

// changeTransaction runs an execution that begins or ends a transaction, after any running ingestion has finished.
func (s *session) changeTransaction(ctx context.Context, txn string, execute execution) error {
	if _, err := s.txnLock.acquire(ctx); err != nil {
		return err
	}
	defer s.txnLock.release()
	_, err := s.exec(ctx, txn, execute)
	return err
}

// bind assigns a session to a transaction. The caller holds the session's lock.
func (c *client) bind(s *session, txn string) {
	s.txn = txn
	s.managed.Store(true)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.txns[txn] = s
	c.endFailed.Store(false)
	maps.DeleteFunc(c.lost, func(_ string, reported bool) bool { return reported })
}

// release detaches a session from its transaction. The caller holds the session's lock.
func (c *client) release(s *session) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.txns, s.txn)
	s.txn = ""
}

// EndTransaction implements flightsql.Server.
func (s *Service) EndTransaction(ctx context.Context, req flightsql.ActionEndTransactionRequest) error {
	c, txn, text := clientOf(ctx), string(req.GetTransactionId()), rollbackStatement
	if txn == "" {
		return status.Error(codes.InvalidArgument, "missing transaction id")
	}
	commit := req.GetAction() == flightsql.EndTransactionCommit
	if commit {
		text = commitStatement
	} else {
		c.cancelUploads(txn)
	}
	err := c.inSession(ctx, txn, func(s *session) error {
		return s.changeTransaction(ctx, txn, func(ctx context.Context, conn *sql.Conn) (sql.Result, error) {
			done, err := conn.ExecContext(ctx, text)
			c.endFailed.Store(err != nil && (commit || !isConnectionLost(err)))
			if isConnectionLost(err) {
				return nil, err
			}
			s.managed.Store(false)
			defer c.release(s) // the transaction has ended even if COMMIT fails
			return done, errors.Join(err, s.resetTransaction(ctx))
		})
	})
	if !errors.Is(err, errTxnLost) {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.lost, txn)
	if commit {
		c.endFailed.Store(true)
		return status.Error(codes.NotFound, "the transaction was lost with its session and has been rolled back")
	}
	return nil
}

// atomicBlock makes several statements take effect together or not at all.
type atomicBlock struct{ commit, rollback string }

// beginAtomic sets a savepoint if the session is in a transaction, and starts a transaction otherwise. The caller holds the
// session's lock.
func (s *session) beginAtomic(ctx context.Context) (*atomicBlock, error) {
	const savepoint = "SAVEPOINT _flight_sql_batch"
	if !s.autocommits() {
		_, err := s.conn.ExecContext(ctx, savepoint)
		return &atomicBlock{commit: "RELEASE " + savepoint, rollback: "ROLLBACK TO " + savepoint}, err
	}
	_, err := s.conn.ExecContext(ctx, "START TRANSACTION")
	return &atomicBlock{commit: commitStatement, rollback: rollbackStatement}, err
}

// end undoes the block's statements if err is set, and keeps them otherwise.
func (b *atomicBlock) end(ctx context.Context, conn *sql.Conn, err error) error {
	if err == nil {
		_, err = conn.ExecContext(ctx, b.commit)
		if errors.Is(err, errNoSuchSavepoint) { // a statement has committed implicitly
			return nil
		}
		return noRetry(err)
	}
	_, undone := conn.ExecContext(ctx, b.rollback)
	if errors.Is(undone, errInterrupted) { // a cancelled call kills one statement, whichever is running
		_, undone = conn.ExecContext(ctx, b.rollback)
	}
	if errors.Is(undone, errNoSuchSavepoint) { // a deadlock has rolled back the whole transaction
		undone = nil
	}
	return noRetry(errors.Join(err, undone))
}
