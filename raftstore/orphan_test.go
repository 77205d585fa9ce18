package raftstore

import (
	"testing"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"
)

func TestIsSuperseded(t *testing.T) {
	const store = 7
	region := func(id uint64, start, end string, version uint64, peers ...*metapb.Peer) *pdpb.Region {
		return &pdpb.Region{Region: &metapb.Region{
			Id: id, StartKey: []byte(start), EndKey: []byte(end), RegionEpoch: &metapb.RegionEpoch{Version: version}, Peers: peers,
		}}
	}
	voter, learner := &metapb.Peer{StoreId: store}, &metapb.Peer{StoreId: store, Role: metapb.PeerRole_Learner}
	for name, c := range map[string]struct {
		end        string
		successors []*pdpb.Region
		want       bool
	}{
		"merged":             {"d", []*pdpb.Region{region(2, "a", "d", 6)}, true},
		"merged and split":   {"d", []*pdpb.Region{region(2, "a", "c", 7), region(3, "c", "", 7)}, true},
		"a blocked learner":  {"d", []*pdpb.Region{region(2, "a", "e", 6, learner)}, true},
		"a voter":            {"d", []*pdpb.Region{region(2, "a", "e", 6, voter)}, false},
		"nothing known":      {"d", nil, false},
		"a gap at the start": {"d", []*pdpb.Region{region(2, "c", "e", 6)}, false},
		"a gap within":       {"d", []*pdpb.Region{region(2, "a", "c", 6), region(3, "cc", "e", 6)}, false},
		"a gap at the end":   {"", []*pdpb.Region{region(2, "a", "z", 6)}, false},
		"an older region":    {"d", []*pdpb.Region{region(2, "a", "e", 4)}, false},
		"the region itself":  {"d", []*pdpb.Region{region(2, "b", "c", 6), region(1, "c", "d", 6)}, false},
	} {
		require.Equal(t, c.want, isSuperseded(region(1, "b", c.end, 5).Region, c.successors, store), name)
	}
}
