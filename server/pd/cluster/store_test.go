package cluster_test

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/pd/cluster"
)

// A store that is down for longer than MaxStoreDownTime is not connected, even if that time is shorter than the disconnect timeout.
// Otherwise replicas would be added to it and removed again endlessly.
func TestLostStoreIsNotConnected(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	s := &cluster.Store{Meta: &metapb.Store{Id: 1}, LastHeartbeat: now.Add(-15 * time.Second)}
	for down, connected := range map[time.Duration]bool{10 * time.Second: false, 30 * time.Minute: true} {
		v := &cluster.View{Now: now, MaxStoreDownTime: down}
		require.Equal(t, connected, v.Connected(s))
		require.NotEqual(t, connected, v.DownTooLong(s))
	}
}
