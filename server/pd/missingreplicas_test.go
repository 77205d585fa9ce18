package pd_test

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"
)

// A store misses the regions that tolerate no failure without it: after a restore, and when it has replaced a lost disk. Another
// store that is only down makes no difference.
func TestMissingReplicas(t *testing.T) {
	m := newMembers(t, 4)
	missing := func(stores ...uint64) (counts []int) {
		for _, id := range stores {
			counts = append(counts, m.MissingReplicas(id))
		}
		return counts
	}
	require.Equal(t, []int{0, 1, 1, 1}, missing(1, 2, 3, 4))
	copying := regionAt(1, 1)
	copying.Peers[2].Role = metapb.PeerRole_Learner
	m.heartbeat(copying)
	require.Equal(t, []int{0, 0, 1, 1}, missing(1, 2, 3, 4))
	m.heartbeat(changed(regionAt(1, 1), func(*metapb.Region) {}))
	m.report(30*time.Second, 1, 2, 4)
	require.Equal(t, []int{0, 0, 0, 0}, missing(1, 2, 3, 4))
	successor := storeN(9)
	successor.Address = storeN(3).Address
	require.NoError(t, m.PutStore(t.Context(), successor))
	require.Equal(t, []int{0, 0, 0, 1}, missing(1, 2, 4, 9))
}
