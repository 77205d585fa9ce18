package session_test

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/storage/kvclient"
)

// scanCounter counts the pairs of tables that key-value scans return.
type scanCounter struct {
	kvclient.Dialer
	pairs atomic.Int64
}

func (d *scanCounter) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := d.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return scanCountingStore{st.(distsql.Store), d}, nil
}

type scanCountingStore struct {
	distsql.Store
	d *scanCounter
}

func (s scanCountingStore) KvScan(ctx context.Context, req *kvrpcpb.ScanRequest) (*kvrpcpb.ScanResponse, error) {
	resp, err := s.Store.KvScan(ctx, req)
	if len(req.StartKey) > 0 && req.StartKey[0] == 't' {
		s.d.pairs.Add(int64(len(resp.GetPairs())))
	}
	return resp, err
}

// A restricting foreign key reads only a few children of a parent, unless the statement deletes those first.
func TestRestrictReadsFewChildren(t *testing.T) {
	parallel(t)
	d := newDDLTest(t)
	d.run(d.other, "create table n (id int primary key, parent int, foreign key (parent) references n (id));"+
		"insert into n values (5000, null);"+
		"insert into n with recursive s (i) as (select 0 union all select i + 1 from s where i < 59) "+
		"select a.i * 60 + b.i, 5000 from s a, s b")
	stores := &scanCounter{Dialer: flushesOf(t).Dialer}
	client := kvclient.New(placementOf(t), stores, kvclient.Options{})
	cleanup(t, func() { require.NoError(t, client.Close()) })
	cfg := serverOf(t).cfg
	cfg.Client, cfg.GatewayID, cfg.SlowLog = client, t.Name(), insight.LogFile{}
	d.txn = connect(t, startGateway(t, cfg))
	d.run(d.txn, "use "+d.db)

	d.fails(mysql.ErrRowIsReferenced2, "delete from n where id = 5000")
	d.fails(mysql.ErrRowIsReferenced2, "update n set id = 5001 where id = 5000")
	require.Positive(t, stores.pairs.Load())
	require.Less(t, stores.pairs.Load(), int64(1500))

	d.run(d.txn, "delete from n where id between 60 and 4000")
	d.fails(mysql.ErrRowIsReferenced2, "delete from n where id <> 59 order by id")
	d.run(d.txn, "delete ignore from n where id <> 59 order by id")
	d.want("59 5000", "select id from n order by id")
	d.run(d.txn, "insert into n with recursive s (i) as (select 0 union all select i + 1 from s where i < 58) select i, 5000 from s;"+
		"delete from n order by id")
	d.want("0", "select count(*) from n")
}
