package sampler

import (
	"context"
	"database/sql"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/observe/history"
)

type remoteTableLock struct {
	catalog.MetadataLock
	holder holder
}

// A question costs a login at each gateway.
// An answer is used for refreshAfter. A question about a new transaction follows the last one by at least askAfter.
const refreshAfter, askAfter = time.Second, 500 * time.Millisecond

// remoteTransactions returns the sessions of other gateways that run some transactions.
func (s *Sampler) remoteTransactions(ctx context.Context, wanted []uint64, now time.Time) map[uint64]history.Holder {
	known, minAge := s.transactions.latest(now), refreshAfter
	if len(wanted) == 0 {
		return known
	}
	if slices.ContainsFunc(wanted, func(ts uint64) bool { _, asked := known[ts]; return !asked }) {
		minAge = askAfter
	}
	return s.transactions.refresh(ctx, now, minAge, func(ctx context.Context) map[uint64]history.Holder {
		return s.askTransactions(ctx, wanted, known)
	})
}

func (s *Sampler) askTransactions(ctx context.Context, wanted []uint64, known map[uint64]history.Holder) map[uint64]history.Holder {
	found := make(map[uint64]history.Holder)
	var list []string
	for _, ts := range slices.Compact(slices.Sorted(slices.Values(wanted))) {
		found[ts], list = known[ts], append(list, strconv.FormatUint(ts, 10)) // its gateway may have died since
	}
	s.askPeers(ctx, `SELECT TXN_START_TS, THREAD_ID, USER, STATE, DIGEST_TEXT FROM performance_schema.session_waits
		WHERE TXN_START_TS IN (`+strings.Join(list, ",")+")", func(rows *sql.Rows) error {
		var h holder
		err := rows.Scan(&h.startTS, &h.Connection, &h.User, &h.State, &h.Statement)
		found[h.startTS] = h.Holder
		return err
	})
	return found
}

// waitPair has the start timestamps of a waiting transaction and of one that blocks it.
type waitPair struct{ waiter, holder uint64 }

// remoteLockStatements returns the statements with which sessions of other gateways have taken blocking locks. It asks only if
// wanted is set. This is a question of its own, because its answer depends on stores, and earlier releases have none.
func (s *Sampler) remoteLockStatements(ctx context.Context, wanted bool, now time.Time) map[waitPair]string {
	if !wanted {
		return s.lockStatements.latest(now)
	}
	return s.lockStatements.refresh(ctx, now, refreshAfter, func(ctx context.Context) map[waitPair]string {
		found := make(map[waitPair]string)
		s.askPeers(ctx, `SELECT REQUESTING_ENGINE_TRANSACTION_ID, BLOCKING_ENGINE_TRANSACTION_ID, DIGEST_TEXT
			FROM performance_schema.blocking_statements WHERE DIGEST_TEXT IS NOT NULL`, func(rows *sql.Rows) error {
			var pair waitPair
			var text string
			err := rows.Scan(&pair.waiter, &pair.holder, &text)
			found[pair] = text
			return err
		})
		return found
	})
}

// askTableLocks returns the locks that sessions of other gateways hold on tables, and their requests for exclusive ones.
func (s *Sampler) askTableLocks(ctx context.Context) (locks []remoteTableLock) {
	s.askPeers(ctx, `SELECT COALESCE(OBJECT_SCHEMA, ''), COALESCE(OBJECT_NAME, ''), LOCK_TYPE = 'EXCLUSIVE', LOCK_STATUS = 'GRANTED',
			THREAD_ID, USER, STATE, DIGEST_TEXT, TXN_START_TS, SINCE
		FROM performance_schema.metadata_locks JOIN performance_schema.session_waits ON THREAD_ID = OWNER_THREAD_ID
		WHERE LOCK_TYPE = 'EXCLUSIVE' OR LOCK_STATUS = 'GRANTED'`, func(rows *sql.Rows) error {
		var db, name string
		var l remoteTableLock
		h := &l.holder
		err := rows.Scan(&db, &name, &l.Exclusive, &l.Granted, &l.Conn, &h.User, &h.State, &h.Statement, &h.startTS, &h.since)
		if err != nil {
			return err
		}
		h.Connection, l.TableID = l.Conn, catalog.InstanceID
		if t, err := s.Catalog.Current().Table(db, name); err == nil {
			l.TableID = t.ID
		} else if name != "" {
			return nil // it has been dropped or renamed
		}
		locks = append(locks, l)
		return nil
	})
	return locks
}

func (s *Sampler) askPeers(ctx context.Context, query string, scan func(*sql.Rows) error) {
	if err := s.Peers.Query(ctx, query, scan); err != nil {
		s.Log.Debug("cannot ask all gateways for the holders of locks", "err", err)
	}
}
