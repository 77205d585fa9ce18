package pd

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/pd/cluster"
)

// A new leader reports size 0 until it has measured its region. The cached size is kept meanwhile, because an apparently empty
// region would trigger rebalancing. After a split the size is unknown.
func TestRegionSizeSurvivesLeaderChange(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	c := newRegionCache(&known{now: func() time.Time { now = now.Add(time.Second); return now }, regions: cluster.NewRegions()})
	whole := &metapb.Region{Id: 1, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}}
	c.accept(&cluster.Region{Meta: whole, Size: 100, Keys: 7})
	c.accept(&cluster.Region{Meta: whole})
	require.EqualValues(t, 100, c.regions.Get(1).Size)
	require.EqualValues(t, 7, c.regions.Get(1).Keys)
	c.accept(&cluster.Region{
		Meta: &metapb.Region{Id: 1, EndKey: []byte("m"), RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 2}},
	})
	require.Zero(t, c.regions.Get(1).Size)
}
