package schedule

import (
	"time"

	"github.com/scree-db/scree/server/pd/cluster"
)

// Limits on concurrent operators. They apply per store, so a larger cluster moves more at a time.
const (
	// copiesMax is how many bytes of replicas a store may be receiving, and how many it may be sending, at a time. One replica is
	// always allowed. Repairing lost replicas may use the whole limit, and balancing half of it.
	copiesMax = 512 << 20
	// copyMin is the minimum size that a replica counts as, because even an empty one costs its leader several steps.
	copyMin = 32 << 20
	// moveInterval is the mean time between two optional moves to one store while the cluster serves clients. Moves of small
	// replicas would otherwise take all CPU time, for snapshots, compactions and columnar replicas.
	moveInterval = time.Second
	// transfersMax is how many concurrent leader transfers for balancing a store may take part in.
	transfersMax = 4
	// moveTimeout is the age at which an unfinished move is no longer tracked. The replica checker still completes it.
	moveTimeout = time.Hour
)

// storeInfluence is the expected effect of running operators on one store. PD calls this operator influence.
type storeInfluence struct {
	held, led cluster.Weight // expected change in the weight of replicas and leaders
	in, out   uint64         // bytes of replicas being received and sent
	transfers int
}

func (t storeInfluence) plus(o storeInfluence, n int64) storeInfluence {
	return storeInfluence{
		held: t.held.Add(o.held, n), led: t.led.Add(o.led, n),
		in: t.in + uint64(n)*o.in, out: t.out + uint64(n)*o.out, transfers: t.transfers + int(n)*o.transfers,
	}
}

// influence is the expected effect of one operator or move, by store ID. It is stored so that exactly the amount added can be
// subtracted again.
type influence map[uint64]storeInfluence

func (s *Scheduler) addInfluence(e influence, n int64) {
	for store, t := range e {
		if sum := s.influence[store].plus(t, n); sum != (storeInfluence{}) {
			s.influence[store] = sum
		} else {
			delete(s.influence, store)
		}
	}
}

func copyCost(r *cluster.Region) uint64 { return max(r.Size, copyMin) }

// mayCopy reports whether a replica of the region can be sent to a store now.
func (p planner) mayCopy(r *cluster.Region, to uint64, limit uint64) bool {
	free := func(busy uint64) bool { return busy == 0 || busy+copyCost(r) <= limit }
	return free(p.influence[to].in) && free(p.influence[r.Leader.StoreId].out)
}

// mayMove is mayCopy for a move that can wait, because it restores no redundancy and no client waits for it.
func (p planner) mayMove(r *cluster.Region, to uint64) bool {
	return p.mayCopy(r, to, copiesMax/2) && !p.isThrottled(to)
}

// isThrottled reports whether the next optional move to a store has to wait for moveInterval.
func (p planner) isThrottled(to uint64) bool {
	return p.Now.Before(p.nextMove[to]) && p.Affinities.IsServing(p.Now, p.Loads)
}

// paceMoves counts a move to a store. Like a token bucket, it lets a late move shorten the next interval, and it runs up no debt.
func (s *Scheduler) paceMoves(now time.Time, to uint64) {
	s.nextMove[to] = now.Add(moveInterval - min(max(now.Sub(s.nextMove[to]), 0), moveInterval/2))
}

// mayTransfer reports whether the limits allow another balancing leader transfer between two stores.
func (p planner) mayTransfer(from, to uint64) bool {
	return p.influence[from].transfers < transfersMax && p.influence[to].transfers < transfersMax
}

// Bounds of lowSpace.
const lowSpaceMin, lowSpaceMax = 4 << 30, 16 << 30

// lowSpace returns the free space below which a store is nearly full: a fifth of its space for replicas, within the bounds, and at
// most a fifth of the disk. Other files on the disk do not raise it.
func lowSpace(s *cluster.Store) uint64 {
	return min(max(space(s)/5, lowSpaceMin), lowSpaceMax, s.Stats.GetCapacity()/5)
}

// free returns a store's free space after the incoming replicas have arrived. ok is false if the store has not reported its
// capacity.
func (p planner) free(id uint64) (bytes uint64, ok bool) {
	s := p.Stores[id]
	available := s.Stats.GetAvailable()
	return available - min(available, p.influence[id].in), s.Stats.GetCapacity() > 0
}

// isNearlyFull reports whether a store is so low on space that replicas must move off it.
func (p planner) isNearlyFull(id uint64) bool {
	s := p.Stores[id]
	return s.Stats.GetAvailable() < lowSpace(s)
}

// hasRoom reports whether a store can receive a replica and still stay well above the low-space threshold.
func (p planner) hasRoom(id uint64, r *cluster.Region) bool {
	free, ok := p.free(id)
	return !ok || free >= r.Size+lowSpace(p.Stores[id])*3/2
}
