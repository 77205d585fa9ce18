package schedule

import (
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/server/pd/cluster"
)

// The parts of scheduling that can be paused, under PD's names. Schedulers optimize; checkers restore what is required.
const (
	BalanceHotRegion = "balance-hot-region-scheduler"
	BalanceLeader    = "balance-leader-scheduler"
	BalanceRegion    = "balance-region-scheduler"
	EvictLeader      = "evict-leader-scheduler"
	EvictSlowStore   = "evict-slow-store-scheduler"
	FollowWorkload   = "follow-workload-scheduler"

	MergeChecker   = "merge-checker"
	ReplicaChecker = "replica-checker"
	RuleChecker    = "rule-checker"
	SplitChecker   = "split-checker"
)

// Checkers returns the names of all checkers.
func Checkers() []string { return []string{MergeChecker, ReplicaChecker, RuleChecker, SplitChecker} }

// Steering holds the administrator's instructions. A Scheduler does not modify it.
type Steering struct {
	// Pauses maps the name of a scheduler or checker to its latest pause, which may have ended.
	Pauses map[string]Pause `json:"pauses,omitempty"`
	// Evicted lists the stores that must not lead regions, in ascending order.
	Evicted []uint64 `json:"evicted,omitempty"`
}

// Pause is a period in which a scheduler or checker starts nothing. Moves that it has started are completed.
type Pause struct {
	PausedAt time.Time `json:"paused_at"`
	ResumeAt time.Time `json:"resume_at"`
}

// Schedulers returns the names of all schedulers. As in PD, EvictLeader exists only while it has a store.
func (s Steering) Schedulers() []string {
	names := []string{BalanceHotRegion, BalanceLeader, BalanceRegion, EvictLeader, EvictSlowStore, FollowWorkload}
	return slices.DeleteFunc(names, func(name string) bool { return name == EvictLeader && len(s.Evicted) == 0 })
}

// IsPaused reports whether a scheduler or checker is paused at the given time.
func (s Steering) IsPaused(name string, now time.Time) bool {
	pause, ok := s.Pauses[name]
	return ok && now.Before(pause.ResumeAt)
}

// Steer replaces the administrator's instructions.
func (s *Scheduler) Steer(steering Steering) { s.steering = steering }

// Steering returns the administrator's instructions. The caller must not modify the map or the slice.
func (s *Scheduler) Steering() Steering { return s.steering }

// Configure replaces the configuration. Running operators continue.
func (s *Scheduler) Configure(cfg Config) { s.cfg, s.cachedStats = cfg, nil }

func (p planner) isPaused(name string) bool { return p.steering.IsPaused(name, p.Now) }

// unlessPaused runs a step of the named scheduler or checker.
func (p planner) unlessPaused(name string, find func(*cluster.Region) *operator, r *cluster.Region) *operator {
	if p.isPaused(name) {
		return nil
	}
	return find(r)
}

func (p planner) isEvicted(store uint64) bool { return slices.Contains(p.steering.Evicted, store) }

// MayLead reports whether a replica is eligible to become the leader. It narrows View.MayLead, which it hides from the checkers.
func (p planner) MayLead(r *cluster.Region, m *metapb.Peer) bool {
	return p.mayLeadAsLastResort(r, m) && !p.Stores[m.StoreId].Slow
}

// mayLeadAsLastResort is MayLead, but also true on a slow store.
func (p planner) mayLeadAsLastResort(r *cluster.Region, m *metapb.Peer) bool {
	return p.View.MayLead(r, m) && !p.isEvicted(m.StoreId)
}

// leaveEvictedStore transfers leadership away from a store whose leaders the administrator has evicted.
func (p planner) leaveEvictedStore(r *cluster.Region) *operator {
	if !p.isEvicted(r.Leader.StoreId) || p.isPaused(EvictLeader) {
		return nil
	}
	return p.transferToSuccessor(r, "evict-leader")
}
