package schedule

import (
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/server/pd/cluster"
)

// splitAtBounds splits a region at the placement rule boundaries inside it.
func (p planner) splitAtBounds(r *cluster.Region) *operator {
	keys := p.Places.Bounds(r.Meta)
	if len(keys) == 0 || !p.isHealthy(r) {
		return nil
	}
	return &operator{desc: "split-at-placement", command: &pdpb.RegionHeartbeatResponse{
		SplitRegion: &pdpb.SplitRegion{Policy: pdpb.CheckPolicy_USEKEY, Keys: keys},
	}}
}

// awaitsSplit reports whether the region still contains the operator's last split key or, for a split in half, is unchanged. It
// returns true for other kinds of operators.
func (o *operator) awaitsSplit(r *cluster.Region) bool {
	split := o.command.SplitRegion
	if split == nil {
		return true
	}
	if len(split.Keys) == 0 {
		return r.Meta.GetRegionEpoch().GetVersion() == o.version
	}
	last := split.Keys[len(split.Keys)-1]
	return string(r.Meta.StartKey) < string(last) && cluster.EndsAfter(r.Meta.EndKey, last)
}
