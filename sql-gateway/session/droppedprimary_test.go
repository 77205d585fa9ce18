package session_test

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"sync/atomic"
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// lockLeaver dials stores that leave the keys of one table locked when asked to commit them, as if the gateway had stopped.
type lockLeaver struct {
	kvclient.Dialer
	table atomic.Int64
}

func (d *lockLeaver) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := d.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return lockLeavingStore{st.(distsql.Store), d}, nil
}

type lockLeavingStore struct {
	distsql.Store
	d *lockLeaver
}

func (s lockLeavingStore) KvCommit(ctx context.Context, req *kvrpcpb.CommitRequest) (*kvrpcpb.CommitResponse, error) {
	if tablekey.TableID(req.Keys[0]) == s.d.table.Load() {
		return &kvrpcpb.CommitResponse{}, nil
	}
	return s.Store.KvCommit(ctx, req)
}

// Deleting the range that holds a transaction's primary key must not roll back its writes to other tables.
func TestCommitOutlivesItsPrimaryKey(t *testing.T) {
	parallel(t)
	stores := &lockLeaver{Dialer: flushesOf(t).Dialer}
	client := kvclient.New(placementOf(t), stores, kvclient.Options{Logger: slog.New(slog.DiscardHandler)})
	cleanup(t, func() { require.NoError(t, client.Close()) })
	cfg := serverOf(t).cfg
	cfg.Client, cfg.GatewayID, cfg.SlowLog = client, t.Name(), insight.LogFile{}
	gateway, db := startGateway(t, cfg), open(t, "")
	home := sqltest.Value[string](t, db, "select database()")
	conn := connect(t, gateway)
	exec := func(statements ...string) {
		sqltest.Exec(t, conn, statements...)
	}
	exec("use "+home, "create table kept (id int primary key, v longblob)", "split table kept by (1000)")
	kept, err := gateway.Catalog().Current().Table(home, "kept")
	require.NoError(t, err)
	stores.table.Store(kept.ID)
	for i, c := range []struct{ create, remove string }{
		{"create temporary table gone (id int primary key)", "drop table gone"},
		{"create table gone (id int primary key)", "drop table gone"},
		{"create table gone (id int primary key) partition by hash (id) partitions 2", "alter table gone truncate partition p1"},
	} {
		insert := fmt.Sprintf("insert into kept values (%d, repeat('x', 2000000))", i) // too large for one-phase commit
		exec(c.create, "begin", "insert into gone values (1)", "select * from gone where id = 1 for update", insert, "commit", c.remove)
		require.NoError(t, gateway.Catalog().Purge(t.Context(), math.MaxUint64))
		rows := sqltest.Value[int](t, db, "select count(*) from kept")
		require.Equal(t, i+1, rows, c.create)
	}
}
