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
	// MaxReplicas is the wanted number of voters of a region.
	MaxReplicas int
	// OperatorTimeout is after how long an order that shows no effect is forgotten.
	OperatorTimeout time.Duration
	// SplitMergeInterval is how long a region is not merged after it was split.
	SplitMergeInterval time.Duration
	// MaxMergeRegionSize is the size in bytes up to which a region is merged into a neighbour, if both together have no more than
	// twice as much.
	MaxMergeRegionSize uint64
	// MergeScheduleLimit is how many regions are merged at a time; negative: none are.
	MergeScheduleLimit int
}

// Scheduler remembers what was ordered. Its caller sees to it that one call is under way at a time.
type Scheduler struct {
	cfg       Config
	operators map[uint64]*operator // by region id
	moves     map[uint64]*move     // by region id
	traffic   map[uint64]traffic   // by store id: what operators and moves mean for it
	patrolKey []byte               // where the next patrol goes on
	scatters  map[uint64]*scatter  // by region id
	groups    map[string]*group    // of scattered regions
	latest    *survey
	since     time.Time // of the first look at balance
	hotAt     time.Time // when loads were looked at
	meanLoad  float64   // of stores, then
}

// New makes a Scheduler that has ordered nothing.
func New(cfg Config) *Scheduler {
	return &Scheduler{
		cfg: cfg, operators: make(map[uint64]*operator), moves: make(map[uint64]*move), traffic: make(map[uint64]traffic),
		scatters: make(map[uint64]*scatter), groups: make(map[string]*group),
	}
}

// Len is the number of operators that are remembered.
func (s *Scheduler) Len() int { return len(s.operators) }

// Forget drops what was ordered for a region that is gone.
func (s *Scheduler) Forget(region uint64) {
	s.drop(region)
	delete(s.scatters, region)
	if m := s.moves[region]; m != nil {
		s.count(m.effect, -1)
		delete(s.moves, region)
	}
}

// drop forgets the step ordered for a region.
func (s *Scheduler) drop(region uint64) {
	if op := s.operators[region]; op != nil {
		s.count(op.effect, -1)
		delete(s.operators, region)
	}
}

// NewID reserves an id for a replica.
type NewID func() (uint64, error)

// plan is a Scheduler that looks at a view.
type plan struct {
	*cluster.View
	*Scheduler
}

// Next decides what a region that has just reported should do; nil: nothing.
func (s *Scheduler) Next(v *cluster.View, r *cluster.Region, newID NewID) (*pdpb.RegionHeartbeatResponse, error) {
	if r.Leader == nil {
		return nil, nil
	}
	id, p := r.Meta.Id, plan{v, s}
	s.follow(p, r)
	if p.isActive(r) {
		return address(s.operators[id].order, r), nil
	}
	s.drop(id)
	op := p.check(p.votersOf(r))
	if op == nil {
		return nil, nil
	}
	if added := op.order.GetChangePeer().GetPeer(); added != nil && added.Id == 0 {
		var err error
		if added.Id, err = newID(); err != nil {
			return nil, err
		}
	}
	op.confVer, op.leader, op.since = r.Meta.GetRegionEpoch().GetConfVer(), r.Leader.Id, v.Now
	op.sent, op.effect = op.since, op.pending(r)
	s.operators[id] = op
	s.count(op.effect, 1)
	if op.move != nil {
		s.begin(op.move, r)
	}
	return address(op.order, r), nil
}

// check goes through what may be to be done, in order of urgency:
//
//	a replica with damaged files            -> remove it
//	a learner                               -> make it a voter when it has its data
//	a voter too many                        -> remove it
//	a voter too few, or on a store to leave -> begin a new replica
//	its leader's store is slow              -> pass leadership on
//	a disk is nearly full                   -> move its replica
//	keys within it have another spec        -> split it there
//	a learner too few that stays one        -> begin it
//	a replica or the leader is misplaced    -> move it
//	it was asked to be scattered, or is     -> move it where its group, or that store, has the least
//	on a store with too much load
//	it is small                             -> merge it into a neighbour
//	leaders or replicas are uneven          -> move one, unless it is busy: see balanceLoad
func (p plan) check(r *cluster.Region) *operator {
	if op := p.removeDamaged(r); op != nil {
		return op
	}
	if op, settled := p.checkReplicas(r); op != nil || !settled {
		return op
	}
	if op := p.evictLeader(r); op != nil {
		return op
	}
	if op := p.relieveStore(r); op != nil {
		return op
	}
	for _, find := range []func(*cluster.Region) *operator{p.splitAtBounds, p.checkLearners, p.placeReplica, p.placeLeader} {
		if op := find(r); op != nil {
			return op
		}
	}
	if op, settled := p.scatterRegion(r); !settled {
		return op
	}
	if op, settled := p.mergeRegion(r); settled || p.isTarget(r) { // a target stays where the source is
		return op
	}
	if !p.isInformed() {
		return nil
	}
	busy := p.Loads.Of(r.Meta.Id)
	if busy == nil {
		if op := p.balanceLeader(r); op != nil {
			return op
		}
	}
	// Load is balanced by leaders, so the leader of a hot region stays. Its followers still count towards the size of their stores.
	hot := p.isHeavy(busy)
	if op := p.balanceReplica(r, hot); op != nil || hot {
		return op
	}
	return p.balanceLearner(r)
}

// informTime is how long balance waits for leaders to report.
const informTime = 5 * time.Minute

// isInformed reports whether stores can be compared: a placement driver that has just begun to lead hears of leaders and sizes store by store.
// Regions without a majority have no leader to report, and are not waited for in the long run.
func (p plan) isInformed() bool {
	if p.since.IsZero() {
		p.since = p.Now
	}
	return p.Regions.Leaderless() == 0 || p.Now.Sub(p.since) > informTime
}

// isActive reports whether an order for the region is under way.
func (p plan) isActive(r *cluster.Region) bool {
	op := p.operators[r.Meta.Id]
	return op != nil && !op.done(r) && p.Now.Sub(op.since) < p.cfg.OperatorTimeout && !p.isVain(op) && (op.into == 0 || p.awaitsMerge(op, r)) &&
		op.awaitsSplit(r)
}

// isVain reports whether an order is about a store that has gone since: it is to lead, or to get a replica.
func (p plan) isVain(op *operator) bool {
	to := op.to
	if op.move != nil {
		to = op.move.to
	}
	s := p.Stores[to]
	return to != 0 && (s == nil || !p.Connected(s) || s.Stats.GetIsStopping())
}

// Order is an order and the store it is for.
type Order struct {
	Store   uint64
	Message *pdpb.RegionHeartbeatResponse
}

const (
	// patrolMin is how many regions one patrol looks at, at least.
	patrolMin = 256
	// patrolRounds is how many patrols look at all regions, at most.
	patrolRounds = 60
)

// repeatAfter is how long an order may show no effect before a patrol repeats it: the leader may have refused it because the
// region was about to change.
const repeatAfter = 5 * time.Second

// Patrol looks at the next few regions in key order, whether they have reported or not, and returns orders for them: what
// makes a change of the stores reach regions that have nothing to report.
func (s *Scheduler) Patrol(v *cluster.View, newID NewID) ([]Order, error) {
	plan{v, s}.balanceLoad()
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
		if r := v.Regions.Get(id); r != nil && s.isScattering(id) { // clients wait for it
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

// Status describes the order under way for a region.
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

// WantedReplicas is the configured number, or what there are stores for: of more than two an odd number, as an even one survives no
// more failures. A store that is down still counts: losing one must not make the others drop their replicas.
func (s *Scheduler) WantedReplicas(v *cluster.View) int {
	members := 0
	for _, st := range v.Stores {
		if st.Serving() {
			members++
		}
		if members >= s.cfg.MaxReplicas { // this is asked for each region, and there may be a thousand stores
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
