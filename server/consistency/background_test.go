package consistency

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore"
)

func TestScheduleSpreadsLedRegionsOverInterval(t *testing.T) {
	regions := func() (list []raftstore.RegionStatus) {
		bounds := []string{"", "b", "c", "d", ""}
		for i := range 4 {
			r := &metapb.Region{Id: uint64(i + 1), StartKey: []byte(bounds[i]), EndKey: []byte(bounds[i+1])}
			list = append(list, raftstore.RegionStatus{Region: r, IsLeader: i != 1})
		}
		return list
	}
	start := time.Unix(0, 0)
	s := schedule{interval: 3 * time.Hour, last: start}
	var checked []uint64
	var at []time.Duration
	for now := start; len(checked) < 5; {
		region, wait := s.next(now, regions())
		if region != 0 {
			checked, at = append(checked, region), append(at, now.Sub(start)/time.Hour)
		}
		now = now.Add(wait)
	}
	require.Equal(t, []uint64{3, 4, 1, 3, 4}, checked)
	require.Equal(t, []time.Duration{1, 2, 3, 4, 5}, at)
}
