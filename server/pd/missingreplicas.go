package pd

import (
	"net/http"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/server/pd/cluster"
)

// tolerantVoters is the least number of voters that tolerates a failure.
const tolerantVoters = 3

// missingReplicas answers GET store/{id}/missing-replicas.
func missingReplicas(c *Core, r *http.Request) (any, error) {
	id, err := parseID(r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	return map[string]int{"regions": c.MissingReplicas(id)}, nil
}

// MissingReplicas returns the number of regions that have too few voters to tolerate a failure, and could have another on a store.
// That is the state after a restore, and after the store has replaced one whose disk was lost.
func (c *Core) MissingReplicas(id uint64) (n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.stores[id]
	if s == nil || !s.Serving() {
		return 0
	}
	wanted := c.scheduler.WantedReplicas(c.view())
	c.regions.Ascend(nil, func(r *cluster.Region) bool {
		if c.needsVoterOn(r, s, wanted) {
			n++
		}
		return true
	})
	return n
}

// needsVoterOn is MissingReplicas for one region. wanted is the number of voters that it should have without placement rules.
func (c *Core) needsVoterOn(r *cluster.Region, s *cluster.Store, wanted int) bool {
	var voters []*cluster.Store
	for _, p := range r.Meta.Peers {
		other := c.stores[p.StoreId]
		switch {
		case p.Role == metapb.PeerRole_Learner, p.Role == metapb.PeerRole_IncomingVoter: // the old voters still need a majority
		case other == s:
			return false
		case other == nil, other.Meta.State == metapb.StoreState_Tombstone, other.Meta.Address == s.Meta.Address: // never returns
		default:
			voters = append(voters, other)
		}
	}
	if spec := c.placement.places.Of(r.Meta); spec != nil {
		return len(voters) < min(spec.Voters(), tolerantVoters) && spec.Met(append(voters, s)) > spec.Met(voters)
	}
	return len(voters) < min(wanted, tolerantVoters)
}
