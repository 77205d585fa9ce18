package coordination_test

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/cluster/liveness"
)

// A finalization is complete only when each gateway uses the new version or has lost its lease.
func TestFinalizationAwaitsGateways(t *testing.T) {
	t.Parallel()
	ctx, old, log := t.Context(), feature.Latest()-1, slog.New(slog.DiscardHandler)
	server, err := pd.Start(ctx, pd.Options{Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0"})
	require.NoError(t, err)
	client, err := pdclient.Connect(ctx, []string{server.Addr()}, pdclient.Options{})
	require.NoError(t, err)
	etcd, err := client.Etcd()
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, errors.Join(etcd.Close(), client.Close(), server.Close())) })
	store := func(v feature.Version) *metapb.Store {
		return &metapb.Store{Id: 1, Address: "127.0.0.1:20161", Version: v.TiKV()}
	}
	region := &metapb.Region{Id: 2, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}}
	region.Peers = []*metapb.Peer{{Id: 3, StoreId: 1}}
	require.NoError(t, server.Core().Bootstrap(ctx, store(old), region))
	require.NoError(t, server.Core().PutStore(ctx, store(feature.Latest())))

	start := func(addr string) (*feature.Gate, *gateway) {
		features, g := feature.NewGate(old, nil), new(gateway)
		g.lease, err = liveness.Acquire(ctx, liveness.Options{
			Records: liveness.InEtcd(etcd), Features: features, Logger: log,
			Timestamp: func(context.Context) (uint64, error) { return tso.At(time.Now()), nil },
		})
		require.NoError(t, err)
		g.Member, err = coordination.Join(ctx, coordination.Options{
			Etcd: etcd, Lease: g.lease, Gateway: coordination.Gateway{ID: addr, Addr: addr}, Logger: log,
			LocksLost: func() {}, NumberLost: func() {},
		})
		require.NoError(t, err)
		t.Cleanup(g.Close)
		return features, g
	}
	late, _ := start("late:4000")
	_, lost := start("lost:4000")

	u, err := client.FinalizeUpgrade(ctx)
	require.NoError(t, err)
	require.Equal(t, feature.Latest(), u.Version)
	require.False(t, u.Finalized)
	require.Len(t, u.Blockers, 2)
	require.ElementsMatch(t, []string{"late:4000", "lost:4000"}, []string{u.Blockers[0].Address, u.Blockers[1].Address})

	late.Advance(feature.Latest())
	lost.Close()
	u, err = client.FinalizeUpgrade(ctx)
	require.NoError(t, err)
	require.True(t, u.Finalized, u.Blockers)
}
