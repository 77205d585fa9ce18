package session_test

import (
	"context"
	"database/sql"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/storage/kvclient"
)

// contendingStores runs a writer before each request that locks or prewrites several keys.
type contendingStores struct {
	kvclient.Dialer
	writer atomic.Pointer[func()]
}

func (d *contendingStores) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := d.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return contendingStore{st.(distsql.Store), d}, nil
}

type contendingStore struct {
	distsql.Store
	d *contendingStores
}

func (s contendingStore) contend(keys int) {
	if write := s.d.writer.Load(); write != nil && keys > 1 {
		(*write)()
	}
}

func (s contendingStore) KvPessimisticLock(
	ctx context.Context, req *kvrpcpb.PessimisticLockRequest,
) (*kvrpcpb.PessimisticLockResponse, error) {
	s.contend(len(req.Mutations))
	return s.Store.KvPessimisticLock(ctx, req)
}

func (s contendingStore) KvPrewrite(ctx context.Context, req *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	s.contend(len(req.Mutations))
	return s.Store.KvPrewrite(ctx, req)
}

// incrementUnlocked increments v in the rows of t with the given IDs that are not locked, and returns their number.
func incrementUnlocked(db *sql.DB, ids ...int) (n int64, err error) {
	for _, id := range ids {
		tx, err := db.Begin()
		if err != nil {
			return n, err
		}
		var free int64
		err = tx.QueryRow("select count(*) from (select id from t where id = ? for update skip locked) f", id).Scan(&free)
		if err == nil && free == 1 {
			_, err = tx.Exec("update t set v = v + 1 where id = ?", id)
		}
		if err != nil {
			return n, fmt.Errorf("%w; rollback: %w", err, tx.Rollback())
		}
		if err := tx.Commit(); err != nil {
			return n, err
		}
		n += free
	}
	return n, nil
}

// A statement finishes although other transactions change some of its rows between each of its reads and its request for locks.
// It loses none of their changes.
func TestStatementBesideHotRows(t *testing.T) {
	parallel(t)
	stores := &contendingStores{Dialer: flushesOf(t).Dialer}
	client := kvclient.New(placementOf(t), stores, kvclient.Options{Logger: slog.New(slog.DiscardHandler)})
	cleanup(t, func() { require.NoError(t, client.Close()) })
	cfg := serverOf(t).cfg
	cfg.Client, cfg.GatewayID, cfg.SlowLog = client, t.Name(), insight.LogFile{}
	db, conn := open(t, ""), connect(t, startGateway(t, cfg))
	conn.exec(t, "use db_teststatementbesidehotrows")
	conn.exec(t, "set transaction_isolation = 'read-committed'") // otherwise its range lock keeps the others out
	mustExec(t, db, "create table t (id int primary key, v int, key (v))")

	for _, rows := range []int{10, 1000} {
		mustExec(t, db, "insert into t with recursive s(i) as (select 1 union all select i + 1 from s where i < ?) select i, 0 from s",
			rows)
		var increments, rounds atomic.Int64
		write := func() {
			if rounds.Add(1) > 100 { // the statement starves
				return
			}
			n, err := incrementUnlocked(db, 2, rows-1)
			increments.Add(n)
			if err != nil {
				t.Error(err)
			}
		}
		stores.writer.Store(&write)
		do(t, conn.Conn, "begin", "update t set v = v + 1000", "commit")
		require.Positive(t, increments.Load())
		require.Equal(t, int64(1000*rows)+increments.Load(), conn.ask(t, "select sum(v) from t"))
		do(t, conn.Conn, "begin", "delete from t where id > 0", "commit")
		stores.writer.Store(nil)
		require.LessOrEqual(t, rounds.Load(), int64(100))
		require.Zero(t, conn.ask(t, "select count(*) from t"))
		conn.exec(t, "admin check table t")
	}
}
