package schedule_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"
	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/server/pd/cluster"
)

func (m *model) label(id uint64, labels ...string) {
	s := m.stores[id]
	meta := *s.meta
	for i := 0; i < len(labels); i += 2 {
		meta.Labels = append(slices.Clone(meta.Labels), &metapb.StoreLabel{Key: labels[i], Value: labels[i+1]})
	}
	s.meta = &meta
}

func (m *model) labelOf(store uint64, key string) string {
	return (&cluster.Store{Meta: m.stores[store].meta}).Label(key)
}

// distinct returns the number of distinct values of a label among a region's replicas.
func (m *model) distinct(r *cluster.Region, key string) int {
	values := make(map[string]bool)
	for _, p := range r.Meta.Peers {
		values[m.labelOf(p.StoreId, key)] = true
	}
	return len(values)
}

// Replicas are spread across zones, and across hosts within a zone. Balancing preserves this, even if the zones have different
// numbers of stores.
func TestReplicasAreIsolatedByLocation(t *testing.T) {
	eachSeed(t, func(m *model) {
		zones := []int{1, 2, 4}
		id := uint64(0)
		for range 3 {
			id++
			m.join(id, 100*gibibyte) // all data starts in one zone
			m.label(id, "zone", "c", "host", fmt.Sprint(id))
		}
		m.fill(120, func() uint64 { return m.rng.Uint64N(100 * mebibyte) })
		m.runUntilStable(100)
		require.Zero(m, m.added)
		for zone, stores := range zones {
			for range stores {
				id++
				m.join(id, 100*gibibyte)
				m.label(id, "zone", string(rune('a'+zone)), "host", fmt.Sprint(id))
			}
		}
		m.runUntilStable(3000)
		m.requireFullyReplicated()
		m.regions.Ascend(nil, func(r *cluster.Region) bool {
			require.Equal(m, 3, m.distinct(r, "zone"), "region %v", r.Meta)
			return true
		})
		for id, s := range m.stores { // balanced within each zone
			want := map[string]int64{"a": 120, "b": 60, "c": 120 / 7}[m.labelOf(s.meta.Id, "zone")]
			require.InDelta(m, want, m.regions.Held(id).Count, 12, "store %d", id)
		}
	})
}

// A range with placement rules is split into its own regions, whose replicas and leaders follow the rules. Other regions are
// unaffected. When the rules are removed, all regions return to the default.
func TestRangeFollowsPlacementRules(t *testing.T) {
	eachSeed(t, func(m *model) {
		for id := range uint64(9) {
			m.join(id+1, 100*gibibyte)
			m.label(id+1, "zone", string(rune('a'+id%3)), "disk", []string{"ssd", "hdd"}[id%2])
		}
		m.fill(20, func() uint64 { return 50 * mebibyte })
		m.runUntilStable(2000)
		in := func(key, value string) []pdhttp.LabelConstraint {
			return []pdhttp.LabelConstraint{{Key: key, Op: pdhttp.In, Values: []string{value}}}
		}
		m.places = cluster.Places{{Start: []byte("000005x"), End: []byte("000009x"), Spec: &cluster.Spec{Rules: []cluster.Rule{
			{Role: pdhttp.Leader, Count: 1, Constraints: in("zone", "a")},
			{Role: pdhttp.Voter, Count: 4, Constraints: in("disk", "ssd")},
		}}}}
		m.runUntilStable(2000)
		placed := 0
		m.regions.Ascend(nil, func(r *cluster.Region) bool {
			if string(r.Meta.StartKey) < "000005x" || string(r.Meta.StartKey) >= "000009x" {
				require.Len(m, r.Meta.Peers, replicas)
				return true
			}
			placed++
			ssd := 0
			for _, p := range r.Meta.Peers {
				if m.labelOf(p.StoreId, "disk") == "ssd" {
					ssd++
				}
			}
			require.Len(m, r.Meta.Peers, 5)
			require.GreaterOrEqual(m, ssd, 4)
			require.Equal(m, "a", m.labelOf(r.Leader.StoreId, "zone"))
			return true
		})
		require.Equal(m, 5, placed)
		m.places = nil
		m.runUntilStable(2000)
		m.requireFullyReplicated()
	})
}

// A range can isolate its replicas by other location labels than the cluster's.
func TestSurvivalPreferences(t *testing.T) {
	eachSeed(t, func(m *model) {
		for id := range uint64(9) {
			m.join(id+1, 100*gibibyte)
			m.label(id+1, "zone", string(rune('a'+id%3)), "circuit", fmt.Sprint(id/3))
		}
		m.fill(20, func() uint64 { return 50 * mebibyte })
		m.places = cluster.Places{{Start: []byte("000005x"), End: []byte("000009x"), Spec: &cluster.Spec{
			Rules: []cluster.Rule{{Role: pdhttp.Voter, Count: 3}}, LocationLabels: []string{"circuit"},
		}}}
		m.runUntilStable(2000)
		m.regions.Ascend(nil, func(r *cluster.Region) bool {
			key := "zone"
			if start := string(r.Meta.StartKey); start >= "000005x" && start < "000009x" {
				key = "circuit"
			}
			require.Equal(m, 3, m.distinct(r, key), "%s of region %v", key, r.Meta)
			return true
		})
	})
}

// The regions of a group are spread evenly, even though other regions have filled some of the stores.
func TestScatter(t *testing.T) {
	eachSeed(t, func(m *model) {
		for id := range uint64(6) {
			m.join(id+1, 100*gibibyte)
		}
		m.fill(100, func() uint64 { return 10 * mebibyte })
		group := make(map[uint64]bool)
		m.regions.Ascend([]byte("000050"), func(r *cluster.Region) bool {
			group[r.Meta.Id] = true
			require.True(m, m.s.Scatter(m.view(), r, "table"))
			return len(group) < 12
		})
		isOver := func() bool {
			for id := range group {
				if desc, _ := m.s.Status(m.now, m.regions.Get(id)); desc == "scatter-region" {
					return false
				}
			}
			return true
		}
		for n := 0; !isOver(); n++ {
			require.Less(m, n, 200)
			m.round()
		}
		held, led := make(map[uint64]int), make(map[uint64]int)
		for id := range group {
			r := m.actual[id]
			led[r.Leader.StoreId]++
			for _, p := range r.Meta.Peers {
				held[p.StoreId]++
			}
		}
		for id := range uint64(6) {
			require.InDelta(m, 6, held[id+1], 1, "store %d", id+1)
			require.InDelta(m, 2, led[id+1], 1, "store %d", id+1)
		}
	})
}
