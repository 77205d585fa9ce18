package schedule

import (
	"time"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/server/pd/cluster"
)

// move tracks a replica that is moving to another store or being added. checkReplicas derives each step from the region's current
// state:
//
//	add a learner on the new store -> it catches up -> promote it -> transfer leadership away from the old replica and remove it
//
// A newly elected placement driver can therefore complete the moves of its predecessor. The move itself only records which replica
// to remove, and the influence to count until it has finished.
type move struct {
	desc, reason string // those of its first operator
	from, to     uint64 // store IDs; from is 0 if a replica is only added
	into         uint64 // the merge target that the move prepares for, or 0
	isLearner    bool   // the new replica is a permanent learner
	peersBefore  int    // peersInRole at the start
	since        time.Time
	influence    influence
}

// moveReplica returns the first step of a move: adding a learner on the new store.
func (p planner) moveReplica(desc string, from, to uint64) *operator {
	op := changePeer(desc, &metapb.Peer{StoreId: to, Role: metapb.PeerRole_Learner}, eraftpb.ConfChangeType_AddLearnerNode)
	op.move = &move{from: from, to: to, since: p.Now}
	return op
}

// isOver reports whether the move has finished or timed out. It has also finished if a replica other than its source was removed,
// such as one that was lost meanwhile.
func (m *move) isOver(p planner, r *cluster.Region) bool {
	switch age := p.Now.Sub(m.since); {
	case age > moveTimeout:
		return true
	case r.PeerOn(m.to) == nil:
		return age > p.cfg.OperatorTimeout
	}
	return m.hasArrived(r) && (r.PeerOn(m.from) == nil || m.peersInRole(r) <= m.peersBefore)
}

// peersInRole returns the number of the region's learners if the move is of a learner, and of its voters otherwise.
func (m *move) peersInRole(r *cluster.Region) (n int) {
	for _, p := range r.Meta.Peers {
		if (p.Role == metapb.PeerRole_Learner) == m.isLearner {
			n++
		}
	}
	return n
}

// hasArrived reports whether the new replica has reached its final role.
func (m *move) hasArrived(r *cluster.Region) bool {
	there := r.PeerOn(m.to)
	return there != nil && (isVoter(there) || m.isLearner && !r.IsPending(there.Id))
}

// pendingInfluence returns the effect that the rest of the move will have on the stores.
func (m *move) pendingInfluence(r *cluster.Region) influence {
	e := influence{}
	if !m.hasArrived(r) {
		e[m.to] = storeInfluence{in: copyCost(r)}
		e[r.Leader.StoreId] = e[r.Leader.StoreId].plus(storeInfluence{out: copyCost(r)}, 1)
		if r.PeerOn(m.to) == nil {
			e[m.to] = e[m.to].plus(storeInfluence{held: r.Weight()}, 1)
		}
	}
	if r.PeerOn(m.from) != nil {
		e[m.from] = e[m.from].plus(storeInfluence{held: cluster.Weight{}.Add(r.Weight(), -1)}, 1)
	}
	return e
}

func (s *Scheduler) startMove(m *move, r *cluster.Region) {
	if old := s.moves[r.Meta.Id]; old != nil {
		s.addInfluence(old.influence, -1)
	}
	m.peersBefore, m.influence = m.peersInRole(r), m.pendingInfluence(r)
	s.moves[r.Meta.Id] = m
	s.addInfluence(m.influence, 1)
}

// updateMove recomputes the influence of a region's move, or drops the move if it is over.
func (s *Scheduler) updateMove(p planner, r *cluster.Region) {
	m := s.moves[r.Meta.Id]
	if m == nil {
		return
	}
	s.addInfluence(m.influence, -1)
	if m.isOver(p, r) {
		delete(s.moves, r.Meta.Id)
		return
	}
	m.influence = m.pendingInfluence(r)
	s.addInfluence(m.influence, 1)
}
