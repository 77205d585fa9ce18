package session_test

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/storage/kvclient"
)

// lockCounter counts the keys in requests for pessimistic locks.
type lockCounter struct {
	kvclient.Dialer
	keys atomic.Int64
}

type lockCountingStore struct {
	distsql.Store
	keys *atomic.Int64
}

func (d *lockCounter) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := d.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return lockCountingStore{st.(distsql.Store), &d.keys}, nil
}

func (s lockCountingStore) KvPessimisticLock(
	ctx context.Context, req *kvrpcpb.PessimisticLockRequest,
) (*kvrpcpb.PessimisticLockResponse, error) {
	for _, m := range req.Mutations {
		if m.Op == kvrpcpb.Op_PessimisticLock { // not a range or an intent
			s.keys.Add(1)
		}
	}
	return s.Store.KvPessimisticLock(ctx, req)
}

func TestInsertLocksOnlyKeysThatOthersCanHave(t *testing.T) {
	parallel(t)
	locks := &lockCounter{Dialer: flushesOf(t).Dialer}
	client := kvclient.New(placementOf(t), locks, kvclient.Options{Logger: slog.New(slog.DiscardHandler)})
	cleanup(t, func() { require.NoError(t, client.Close()) })
	cfg := serverOf(t).cfg
	cfg.Client, cfg.GatewayID, cfg.SlowLog = client, t.Name(), insight.LogFile{}
	db, conn := open(t, ""), connect(t, startGateway(t, cfg))
	conn.exec(t, "use db_testinsertlocksonlykeysthatotherscanhave")
	mustExec(t, db, "create table log (v int, key (v))")
	mustExec(t, db, "create table uniq (v int, unique (v))")
	mustExec(t, db, "create table keyed (id int primary key)")
	conn.exec(t, "begin")
	for _, step := range []struct {
		text string
		keys int64
	}{
		{"insert into log values (1)", 1}, // the primary lock
		{"insert into log values (2), (3)", 0},
		{"insert into uniq values (1)", 1},
		{"insert into keyed values (1)", 1},
		{"update log set v = 30 where v = 3", 1},
	} {
		locks.keys.Store(0)
		conn.exec(t, step.text)
		require.Equal(t, step.keys, locks.keys.Load(), step.text)
	}
	conn.exec(t, "commit")
	var sum int
	require.NoError(t, db.QueryRow("select sum(v) from log").Scan(&sum))
	require.Equal(t, 33, sum)
}
