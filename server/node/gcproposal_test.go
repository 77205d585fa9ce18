package node_test

import (
	"bytes"
	"context"
	"log/slog"
	"math"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/server/garbage"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/storage/kvclient"
)

// proposer calls the placement driver as a TiKV client does, in a cluster with TLS and keyspaces, and without a gateway.
type proposer struct {
	*testing.T
	ctx     context.Context
	cluster *node.Cluster
	kv      *kvclient.Client
	pd      pdpb.PDClient
	header  *pdpb.RequestHeader
}

func newProposer(t *testing.T) *proposer {
	secure, err := certificate.OpenMutual(certificates(t, t.TempDir()), slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	ctx := testContext(t)
	c, err := node.StartCluster(ctx, node.ClusterOptions{
		Dir: t.TempDir(), TLS: secure, API: node.APIOptions{Version: kvrpcpb.APIVersion_V2},
		GC: garbage.Options{Poll: 20 * time.Millisecond, Share: 1},
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	require.NoError(t, c.WaitReady(ctx))
	conn, err := grpc.NewClient(c.PDAddr(), grpc.WithTransportCredentials(secure.Credentials()))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, conn.Close()) })
	header := &pdpb.RequestHeader{ClusterId: c.PD().ClusterID()}
	return &proposer{t, ctx, c, newClient(t, c, c.Dialer()), pdpb.NewPDClient(conn), header}
}

func (p *proposer) now() uint64 {
	ts, err := p.kv.TS(p.ctx)
	require.NoError(p, err)
	return ts
}

// inlineValue is stored in its write record, and so counts for the estimate of a region's garbage.
var inlineValue = bytes.Repeat([]byte("v"), 200)

// commitPrimary writes the keys in a transaction whose client dies after the commit of the first.
func (p *proposer) commitPrimary(keys ...[]byte) {
	start := p.now()
	for _, key := range keys {
		require.NoError(p, p.kv.Do(p.ctx, key, func(st kvclient.Store, at *kvrpcpb.Context) (*errorpb.Error, error) {
			at.ApiVersion = kvrpcpb.APIVersion_V2
			resp, err := st.KvPrewrite(p.ctx, &kvrpcpb.PrewriteRequest{
				Context: at, StartVersion: start, PrimaryLock: keys[0], Mutations: []*kvrpcpb.Mutation{{Key: key, Value: inlineValue}},
			})
			require.Empty(p, resp.GetErrors())
			return resp.GetRegionError(), err
		}))
	}
	require.NoError(p, p.kv.Do(p.ctx, keys[0], func(st kvclient.Store, at *kvrpcpb.Context) (*errorpb.Error, error) {
		resp, err := st.KvCommit(p.ctx, &kvrpcpb.CommitRequest{Context: at, StartVersion: start, CommitVersion: p.now(), Keys: keys[:1]})
		require.Nil(p, resp.GetError())
		return resp.GetRegionError(), err
	}))
}

func (p *proposer) versions(key []byte) (n int) {
	require.NoError(p, p.kv.Do(p.ctx, key, func(st kvclient.Store, at *kvrpcpb.Context) (*errorpb.Error, error) {
		resp, err := st.MvccGetByKey(p.ctx, &kvrpcpb.MvccGetByKeyRequest{Context: at, Key: key})
		n = len(resp.GetInfo().GetWrites())
		return resp.GetRegionError(), err
	}))
	return n
}

// proposals are the ways in which a client moves the GC safe point. Each returns where it is then.
var proposals = map[string]func(p *proposer, ts uint64) (uint64, *pdpb.Error){
	"UpdateGCSafePoint": func(p *proposer, ts uint64) (uint64, *pdpb.Error) {
		resp, err := p.pd.UpdateGCSafePoint(p.ctx, &pdpb.UpdateGCSafePointRequest{Header: p.header, SafePoint: ts})
		require.NoError(p, err)
		return resp.NewSafePoint, resp.Header.Error
	},
	"UpdateGCSafePointV2": func(p *proposer, ts uint64) (uint64, *pdpb.Error) {
		resp, err := p.pd.UpdateGCSafePointV2(p.ctx, &pdpb.UpdateGCSafePointV2Request{Header: p.header, SafePoint: ts})
		require.NoError(p, err)
		return resp.NewSafePoint, resp.Header.Error
	},
	"AdvanceGCSafePoint": func(p *proposer, ts uint64) (uint64, *pdpb.Error) {
		txn, err := p.pd.AdvanceTxnSafePoint(p.ctx, &pdpb.AdvanceTxnSafePointRequest{Header: p.header, Target: ts})
		require.NoError(p, err)
		if txn.Header.Error != nil {
			return 0, txn.Header.Error
		}
		resp, err := p.pd.AdvanceGCSafePoint(p.ctx, &pdpb.AdvanceGCSafePointRequest{Header: p.header, Target: txn.NewTxnSafePoint})
		require.NoError(p, err)
		return resp.NewGcSafePoint, resp.Header.Error
	},
}

// A client that has resolved no locks proposes a safe point. The stores collect up to it, including the commit record of a primary
// key, and the secondary key that was still locked is committed all the same. Barriers hold, and the future is refused.
func TestProposedSafePoint(t *testing.T) {
	t.Parallel()
	p := newProposer(t)
	for name, propose := range proposals {
		primary, secondary := []byte("x\x00\x00\x02"+name+"/a"), []byte("x\x00\x00\x02"+name+"/b")
		require.NoError(t, p.kv.Split(p.ctx, [][]byte{primary, secondary}))
		p.commitPrimary(primary, secondary)
		for range 200 { // so that the region is worth collecting
			p.commitPrimary(primary)
		}
		barrier := p.now()
		require.NoError(t, p.cluster.PD().SetGCBarrier(p.ctx, "backup", barrier, time.Hour))
		reached, refusal := propose(p, p.now())
		require.Nil(t, refusal, name)
		require.Equal(t, barrier, reached, name)
		require.Eventually(t, func() bool { return p.versions(primary) == 1 }, limit, 10*time.Millisecond, name)
		value, err := p.kv.Snapshot(p.now()).InKeyspaces().Get(p.ctx, secondary)
		require.NoError(t, err, name)
		require.Equal(t, inlineValue, value, name)

		require.NoError(t, p.cluster.PD().DeleteGCBarrier(p.ctx, "backup"))
		_, refusal = propose(p, math.MaxUint64)
		require.Contains(t, refusal.GetMessage(), "in the future", name)
	}
}

// A client can neither move nor remove a barrier of the cluster's own processes.
func TestOwnBarriersAreReserved(t *testing.T) {
	t.Parallel()
	const id = "binary log"
	p := newProposer(t)
	barrier := p.now()
	require.NoError(t, p.cluster.PD().SetGCBarrier(p.ctx, id, barrier, time.Hour))
	requireRefused := func(resp interface{ GetHeader() *pdpb.ResponseHeader }, err error) {
		require.NoError(t, err)
		require.Contains(t, resp.GetHeader().GetError().GetMessage(), "reserved")
	}
	requireRefused(p.pd.SetGCBarrier(p.ctx, &pdpb.SetGCBarrierRequest{
		Header: p.header, BarrierId: id, BarrierTs: p.now(), TtlSeconds: 1,
	}))
	requireRefused(p.pd.DeleteGCBarrier(p.ctx, &pdpb.DeleteGCBarrierRequest{Header: p.header, BarrierId: id}))
	for _, ttl := range []int64{0, 60} {
		requireRefused(p.pd.UpdateServiceGCSafePoint(p.ctx, &pdpb.UpdateServiceGCSafePointRequest{
			Header: p.header, ServiceId: []byte(id), TTL: ttl, SafePoint: p.now(),
		}))
	}
	reached, refusal := proposals["UpdateGCSafePoint"](p, p.now())
	require.Nil(t, refusal)
	require.Equal(t, barrier, reached)
}
