package schedule_test

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"
	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/server/pd/cluster"
	"github.com/scree-db/scree/server/pd/schedule"
)

func onDisk(role pdhttp.PeerRoleType, count int, kind string) []cluster.Rule {
	rule := cluster.Rule{Role: role, Count: count}
	if kind != "" {
		rule.Constraints = []pdhttp.LabelConstraint{{Key: "disk", Op: pdhttp.In, Values: []string{kind}}}
	}
	return []cluster.Rule{rule}
}

func (m *model) setRules(voters, learners []cluster.Rule) {
	m.places = cluster.Places{{Spec: &cluster.Spec{Rules: voters, Learners: learners}}}
}

// requireLearners checks that each region has the given number of learners in addition to its voters, all on live stores.
func (m *model) requireLearners(learners int) {
	m.Helper()
	m.regions.Ascend(nil, func(r *cluster.Region) bool {
		require.Equal(m, replicas, m.healthy(r), "region %v", r.Meta)
		require.Len(m, r.Meta.Peers, replicas+learners, "region %v", r.Meta)
		for _, p := range r.Meta.Peers {
			require.False(m, m.stores[p.StoreId].dead, "region %v", r.Meta)
		}
		return true
	})
}

// Permanent learners are created on the stores that the rules require, and balanced across them. They are replaced when a store is
// removed or dies, also by a newly elected placement driver. They are never promoted.
func TestPermanentLearnersFollowRules(t *testing.T) {
	if testing.Short() {
		t.Skip("long simulation")
	}
	eachSeed(t, func(m *model) {
		for id := range uint64(10) {
			m.join(id+1, 100*gibibyte)
			m.label(id+1, "disk", map[bool]string{true: "ssd", false: "hdd"}[id < 6])
		}
		m.fill(40, func() uint64 { return m.rng.Uint64N(200 * mebibyte) })
		m.setRules(onDisk(pdhttp.Voter, replicas, "ssd"), onDisk(pdhttp.Learner, 2, "hdd"))
		m.changed = func(r *cluster.Region) {
			for _, p := range r.Meta.Peers {
				require.False(m, p.Role == metapb.PeerRole_Voter && m.labelOf(p.StoreId, "disk") == "hdd", "region %v", r.Meta)
			}
		}
		m.runUntilStable(3000)
		m.requireLearners(2)
		for id := uint64(7); id <= 10; id++ {
			require.InDelta(m, 20, m.regions.Held(id).Count, 8, "store %d", id)
		}

		leaving := m.stores[7+m.rng.Uint64N(2)]
		leaving.meta = &metapb.Store{
			Id: leaving.meta.Id, State: metapb.StoreState_Offline, Labels: leaving.meta.Labels,
		}
		for range m.rng.IntN(20) {
			m.round()
		}
		m.s = schedule.New(config(-1))
		m.runUntilStable(3000)
		m.requireLearners(2)
		require.Zero(m, m.regions.Held(leaving.meta.Id).Count)

		m.stores[9+m.rng.Uint64N(2)].dead = true
		m.stores[1+m.rng.Uint64N(6)].dead = true
		m.round()
		m.now = m.now.Add(time.Hour)
		m.runUntilStable(3000)
		m.requireLearners(2)

		m.changed = nil
		m.places = nil
		m.runUntilStable(3000)
		m.requireFullyReplicated()
	})
}

// If there are too few stores, voters have priority over learners. If only one store suits a learner, a voter that can live
// elsewhere vacates it.
func TestVotersHavePriorityOverLearners(t *testing.T) {
	eachSeed(t, func(m *model) {
		for id := range uint64(4) {
			m.join(id+1, 100*gibibyte)
		}
		m.fill(30, func() uint64 { return m.rng.Uint64N(200 * mebibyte) })
		m.setRules(onDisk(pdhttp.Voter, replicas, ""), onDisk(pdhttp.Learner, 1, ""))
		m.runUntilStable(1000)
		m.requireLearners(1)

		dead := m.stores[1+m.rng.Uint64N(4)]
		dead.dead = true
		m.round()
		m.now = m.now.Add(time.Hour)
		m.runUntilStable(1000)
		m.requireLearners(0)
		dead.dead = false
		m.runUntilStable(1000)
		m.requireLearners(1)

		m.label(1, "disk", "hdd")
		m.setRules(onDisk(pdhttp.Voter, replicas, ""), onDisk(pdhttp.Learner, 1, "hdd"))
		m.runUntilStable(1000)
		m.requireLearners(1)
		m.regions.Ascend(nil, func(r *cluster.Region) bool {
			require.Equal(m, metapb.PeerRole_Learner, r.PeerOn(1).GetRole(), "region %v", r.Meta)
			return true
		})
	})
}
