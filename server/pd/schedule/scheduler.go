package schedule

import (
	"maps"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/server/pd/cluster"
)

// Config tunes a Scheduler.
type Config struct {
	// MaxReplicas is the target number of voters per region.
	MaxReplicas int
	// OperatorTimeout is the time after which an operator that has had no effect is dropped.
	OperatorTimeout time.Duration
	// SplitMergeInterval is how long after a split a region is exempt from merging.
	SplitMergeInterval time.Duration
	// MaxMergeRegionSize is the largest size in bytes of a region that is merged into an adjacent one. The merged region may be at
	// most twice this size.
	MaxMergeRegionSize uint64
	// MergeScheduleLimit is the maximum number of concurrent merges. A negative value disables merging.
	MergeScheduleLimit int
}

// Scheduler creates operators and tracks them until they finish. It is not safe for concurrent use: the placement driver's Core
// owns it and calls it under its lock. Each region has at most one operator and one move, and influence is always the sum of their
// influences.
type Scheduler struct {
	cfg         Config
	steering    Steering
	operators   map[uint64]*operator      // by region ID
	moves       map[uint64]*move          // by region ID
	influence   map[uint64]storeInfluence // by store ID
	nextMove    map[uint64]time.Time      // by store ID; see isThrottled
	patrolKey   []byte                    // where the next patrol resumes
	scatters    map[uint64]*scatter       // by region ID
	groups      map[string]*group         // scatter groups, by name
	colocation  colocation
	cachedStats *clusterStats
	since       time.Time // when balancing was first considered
	hotAt       time.Time // when balanceLoad last ran
	meanLoad    float64   // mean store load at that time
}

// New returns a Scheduler without operators.
func New(cfg Config) *Scheduler {
	return &Scheduler{
		cfg: cfg, operators: make(map[uint64]*operator), moves: make(map[uint64]*move), influence: make(map[uint64]storeInfluence),
		scatters: make(map[uint64]*scatter), groups: make(map[string]*group), nextMove: make(map[uint64]time.Time),
		colocation: colocation{siblings: make(map[uint64]sibling)},
	}
}

// Len returns the number of tracked operators.
func (s *Scheduler) Len() int { return len(s.operators) }

// Forget drops all scheduling state of a region that no longer exists.
func (s *Scheduler) Forget(region uint64) {
	s.dropOperator(region)
	delete(s.scatters, region)
	if m := s.moves[region]; m != nil {
		s.addInfluence(m.influence, -1)
		delete(s.moves, region)
	}
}

// dropOperator removes a region's operator and its influence.
func (s *Scheduler) dropOperator(region uint64) {
	if op := s.operators[region]; op != nil {
		s.addInfluence(op.influence, -1)
		delete(s.operators, region)
	}
}

// NewID allocates a peer ID.
type NewID func() (uint64, error)

// planner combines a Scheduler with the view for one decision. The checkers are its methods.
type planner struct {
	*cluster.View
	*Scheduler
}

// Next returns the command for a region that has just sent a heartbeat, or nil if there is nothing to do.
func (s *Scheduler) Next(v *cluster.View, r *cluster.Region, newID NewID) (*pdpb.RegionHeartbeatResponse, error) {
	if r.Leader == nil {
		return nil, nil
	}
	id, p := r.Meta.Id, planner{v, s}
	s.updateMove(p, r)
	if p.isActive(r) {
		return address(s.operators[id].command, r), nil
	}
	s.dropOperator(id)
	op := p.check(p.votersOf(r))
	if op == nil {
		return nil, nil
	}
	if added := op.command.GetChangePeer().GetPeer(); added != nil && added.Id == 0 {
		var err error
		if added.Id, err = newID(); err != nil {
			return nil, err
		}
	}
	op.confVer, op.leader, op.since = r.Meta.GetRegionEpoch().GetConfVer(), r.Leader.Id, v.Now
	op.sent, op.influence, op.reason = op.since, op.pendingInfluence(r), p.explain(op, r)
	s.operators[id] = op
	s.addInfluence(op.influence, 1)
	if op.move != nil {
		op.move.desc, op.move.reason = op.desc, op.reason
		s.startMove(op.move, r)
		s.paceMoves(v.Now, op.move.to)
	}
	return address(op.command, r), nil
}

// check runs the checkers in order of priority and returns the first operator:
//
//	the leader's store is evicted                  -> transfer leadership
//	a replica has damaged files                    -> remove it
//	a temporary learner has caught up              -> promote it
//	too many voters                                -> remove one
//	too few voters, or one is lost                 -> add a replica
//	the leader's store is slow                     -> transfer leadership
//	a disk is nearly full                          -> move its replica
//	the region spans a placement rule boundary     -> split it there
//	a permanent learner is missing                 -> add it
//	a replica or the leader is misplaced           -> move it
//	the region is written together with others     -> move it to its group
//	one node's sessions use the region             -> lead it there
//	the region has a scatter or hot-region target  -> move it there
//	the region is small                            -> merge it into an adjacent region
//	a large table's leaders are unbalanced         -> move one, or split its region
//	leaders or replicas are unbalanced             -> move one, except the leader of a hot region or in a large table
func (p planner) check(r *cluster.Region) *operator {
	if op := p.leaveEvictedStore(r); op != nil {
		return op
	}
	if op := p.unlessPaused(ReplicaChecker, p.removeDamaged, r); op != nil {
		return op
	}
	if op, stable := p.checkReplicas(r); op != nil || !stable {
		return op
	}
	if op := p.unlessPaused(EvictSlowStore, p.evictLeader, r); op != nil {
		return op
	}
	if op := p.unlessPaused(ReplicaChecker, p.relieveLowSpace, r); op != nil {
		return op
	}
	if op := p.unlessPaused(SplitChecker, p.splitAtBounds, r); op != nil {
		return op
	}
	for _, find := range []func(*cluster.Region) *operator{p.checkLearners, p.placeReplica, p.placeLeader} {
		if op := p.unlessPaused(RuleChecker, find, r); op != nil {
			return op
		}
	}
	if t := p.targetOf(r); t != nil && !p.isScatterRequested(r.Meta.Id) {
		return p.joinGroup(r, t)
	}
	node := p.affinityOf(r)
	if node != 0 && !p.isScatterRequested(r.Meta.Id) {
		if op := p.followWorkload(r, node); op != nil {
			return op
		}
	}
	if op, mayBalance := p.scatterRegion(r); !mayBalance {
		return op
	}
	if op, hasTarget := p.mergeRegion(r); hasTarget || p.isMergeTarget(r) { // a merge target must stay on the source's stores
		return op
	}
	if !p.isPrepared() || p.awaitsGroups() {
		return nil
	}
	return p.balance(r, node != 0)
}

// balance returns an operator that evens out the stores. pinned is set if the region's leader must stay for its workload.
func (p planner) balance(r *cluster.Region, pinned bool) *operator {
	busy, table := p.Loads.Of(r.Meta.Id), p.largeTableOf(r)
	if table != nil && !pinned && !p.isPaused(BalanceLeader) {
		if op := p.balanceTable(r, table); op != nil {
			return op
		}
	}
	if busy == nil && table == nil && !pinned {
		if op := p.unlessPaused(BalanceLeader, p.balanceLeader, r); op != nil {
			return op
		}
	}
	if p.isPaused(BalanceRegion) {
		return nil
	}
	// Load is balanced by leaders, so the leader of a hot region stays. Its followers still count towards the size of their stores.
	hot := p.isHeavy(busy)
	if op := p.balanceReplica(r, hot || table != nil || pinned); op != nil || hot {
		return op
	}
	return p.balanceLearner(r)
}

// leaderReportTimeout is how long balancing waits for all region leaders to report.
const leaderReportTimeout = 5 * time.Minute

// isPrepared reports whether enough is known to compare stores. A newly elected placement driver learns of leaders and sizes store
// by store. A region without a quorum has no leader to report it, so the wait ends after leaderReportTimeout.
func (p planner) isPrepared() bool {
	if p.since.IsZero() {
		p.since = p.Now
	}
	return p.Regions.Leaderless() == 0 || p.Now.Sub(p.since) > leaderReportTimeout
}

// isActive reports whether the region has an operator that is still running and valid.
func (p planner) isActive(r *cluster.Region) bool {
	op := p.operators[r.Meta.Id]
	return op != nil && !op.done(r) && p.Now.Sub(op.since) < p.cfg.OperatorTimeout && !p.targetUnavailable(op) &&
		(op.into == 0 || p.awaitsMerge(op, r)) && op.awaitsSplit(r)
}

// targetUnavailable reports whether the store that an operator makes the leader, or adds a replica to, has become unavailable.
func (p planner) targetUnavailable(op *operator) bool {
	if p.isEvicted(op.to) {
		return true
	}
	to := op.to
	if op.move != nil {
		to = op.move.to
	}
	s := p.Stores[to]
	return to != 0 && (s == nil || !p.Connected(s) || s.Stats.GetIsStopping())
}

// Order is a scheduling command and the store to send it to.
type Order struct {
	Store   uint64
	Message *pdpb.RegionHeartbeatResponse
}

const (
	// patrolMin is the minimum number of regions that one patrol checks.
	patrolMin = 256
	// patrolRounds is the maximum number of patrols that it takes to check all regions.
	patrolRounds = 60
)

// repeatAfter is how long an operator may have no effect before a patrol resends it. The leader may have rejected it because the
// region was about to change.
const repeatAfter = 5 * time.Second

// Patrol checks the next batch of regions in key order, regardless of heartbeats, and returns commands for them. This lets changes
// to the stores reach idle regions, which rarely send heartbeats.
func (s *Scheduler) Patrol(v *cluster.View, newID NewID) ([]Order, error) {
	planner{v, s}.balanceLoad()
	var batch []*cluster.Region
	size := max(patrolMin, v.Regions.Len()/patrolRounds)
	v.Regions.Ascend(s.patrolKey, func(r *cluster.Region) bool {
		batch = append(batch, r)
		return len(batch) < size
	})
	s.patrolKey = nil
	if len(batch) == size {
		s.patrolKey = batch[size-1].Meta.EndKey
	}
	for _, id := range slices.Sorted(maps.Keys(s.scatters)) {
		if r := v.Regions.Get(id); r != nil && s.isScattering(id) { // clients are waiting for the scatter to finish
			batch = append(batch, r)
		}
	}
	var orders []Order
	for _, r := range batch {
		known := s.operators[r.Meta.Id]
		msg, err := s.Next(v, r, newID)
		if err != nil {
			return orders, err
		}
		if op := s.operators[r.Meta.Id]; msg != nil && (op != known || v.Now.Sub(op.sent) >= repeatAfter) {
			op.sent = v.Now
			orders = append(orders, Order{r.Leader.StoreId, msg})
		}
	}
	return orders, nil
}

// Status returns the description and status of a region's current operator.
func (s *Scheduler) Status(now time.Time, r *cluster.Region) (desc string, status pdpb.OperatorStatus) {
	op := s.operators[r.Meta.Id]
	switch {
	case s.isScattering(r.Meta.Id):
		return s.scatters[r.Meta.Id].desc, pdpb.OperatorStatus_RUNNING
	case op == nil:
		return "", pdpb.OperatorStatus_SUCCESS
	case op.done(r):
		return op.desc, pdpb.OperatorStatus_SUCCESS
	case now.Sub(op.since) >= s.cfg.OperatorTimeout:
		return op.desc, pdpb.OperatorStatus_TIMEOUT
	}
	return op.desc, pdpb.OperatorStatus_RUNNING
}

// WantedReplicas returns MaxReplicas, or fewer if there are not enough stores. A reduced number above two is rounded down to an odd
// one, because an even number tolerates no more failures. A store that is down still counts, so that losing one does not make the
// others drop their replicas.
func (s *Scheduler) WantedReplicas(v *cluster.View) int {
	members := 0
	for _, st := range v.Stores {
		if st.Serving() {
			members++
		}
		if members >= s.cfg.MaxReplicas { // stop early: this runs for each region, and there may be a thousand stores
			break
		}
	}
	want := min(s.cfg.MaxReplicas, members)
	if want < s.cfg.MaxReplicas && want > 2 && want%2 == 0 {
		want--
	}
	return max(want, 1)
}

func isVoter(p *metapb.Peer) bool { return p.Role == metapb.PeerRole_Voter }
