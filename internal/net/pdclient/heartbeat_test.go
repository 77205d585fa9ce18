package pdclient_test

import (
	"context"
	"encoding/binary"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/tests/lib/ports"
)

// A store reports many regions at once, and again when the placement driver comes back, which knows no leaders then. All
// reports arrive, the newest of each region last.
func TestManyHeartbeats(t *testing.T) {
	const regions = 3000
	ctx, cancel := context.WithTimeout(context.Background(), 60*time.Second)
	defer cancel()
	dir, addr := t.TempDir(), ports.Addr(t)
	server := startPD(t, dir, addr)
	c, err := pdclient.Connect(ctx, []string{addr}, pdclient.Options{})
	require.NoError(t, err)
	defer func() { require.NoError(t, c.Close()) }()
	peer := &metapb.Peer{Id: 2, StoreId: 1}
	first := &metapb.Region{Id: 1, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}, Peers: []*metapb.Peer{peer}}
	require.NoError(t, c.Bootstrap(ctx, &metapb.Store{Id: 1, Address: "127.0.0.1:1", Version: "8.5.9"}, first))

	beats := c.Heartbeats(func(*pdpb.RegionHeartbeatResponse) {})
	defer beats.Close()
	report := func(term uint64) {
		for i := range uint64(regions) {
			r := &metapb.Region{Id: i + 1, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: regions}, Peers: []*metapb.Peer{peer}}
			if i > 0 {
				r.StartKey = binary.BigEndian.AppendUint64(nil, i)
			}
			if i+1 < regions {
				r.EndKey = binary.BigEndian.AppendUint64(nil, i+1)
			}
			beats.Send(&pdpb.RegionHeartbeatRequest{Region: r, Leader: peer, Term: term})
		}
	}
	allLed := func() bool {
		known, err := c.ScanRegions(ctx, nil, nil, 0) // only those with a leader
		return err == nil && len(known) == regions
	}
	report(5)
	report(6)
	require.Eventually(t, allLed, 50*time.Second, 50*time.Millisecond)

	beats.OnReopen(func() { report(7) })
	require.NoError(t, server.Close())
	server = startPD(t, dir, addr)
	defer func() { require.NoError(t, server.Close()) }()
	require.Eventually(t, allLed, 50*time.Second, 50*time.Millisecond)
}
