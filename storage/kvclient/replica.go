package kvclient

import (
	"context"
	"errors"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/internal/waits"
)

// ReadFrom says which replicas a snapshot reads from.
type ReadFrom uint8

const (
	// FromLeader is the default: the leader knows without asking.
	FromLeader ReadFrom = iota
	// FromFollower takes load off leaders. A follower asks its leader how far it has to have got: what is read is as fresh.
	FromFollower
	// FromAny lets leader and followers take turns.
	FromAny
	// FromAnyStale is FromAny without asking the leader: for timestamps some seconds old, which replicas know to be complete.
	FromAnyStale
	// FromClosest reads where the client is: at the leader if that is in Options.Zone, or else at a follower that is. Where there is none,
	// or the client does not know its zone, the leader serves.
	FromClosest
	// FromLearner reads at replicas that no write waits for. Where there are none, the leader serves.
	FromLearner
	// PreferLeader reads at the leader, and elsewhere while its store cannot be reached or is too busy.
	PreferLeader

	// fromLocal reads at Options.LocalStore. fromLocalIfCovered does so only if that needs no request for a barrier.
	fromLocal
	fromLocalIfCovered
)

// From makes reads go to other replicas than leaders, where these can serve them. To be called before the first read.
func (s *Snapshot) From(from ReadFrom) *Snapshot {
	s.from = from
	return s
}

// replicasAgeMax is how old the news of a region may be for its replicas to be chosen from. Leaders do not tell of new ones: a
// leader that is asked is the right one, whatever others there are.
const replicasAgeMax = 5 * time.Second

// shunFor is how long a store that could not be reached, or was too busy, is left out of reads that others can serve.
const shunFor = 5 * time.Second

// replica is r with the peer to ask in its leader's place; r itself to try the leader first; nil to leave it to the leader.
func (s *Snapshot) replica(ctx context.Context, r *Region) *Region {
	if s.from == FromLeader || s.from == FromClosest && s.isNear(ctx, r.Leader) {
		return nil
	}
	now := s.c.opts.Now()
	if s.from == PreferLeader && !s.c.stores.shuns(r.Leader.GetStoreId(), now) {
		return r
	}
	if now.Sub(r.since) > replicasAgeMax {
		s.c.regions.drop(r) // the next read asks
	}
	peers := r.Meta.Peers
	for range peers {
		p := peers[s.c.turn.Add(1)%uint64(len(peers))]
		if p.IsWitness || s.c.stores.shuns(p.StoreId, now) || !s.wants(ctx, r, p) {
			continue
		}
		if p.Id == r.Leader.GetId() && s.from == FromAny {
			return nil
		}
		return &Region{Meta: r.Meta, Leader: p, Range: r.Range, replicaRead: s.from != FromAnyStale, staleRead: s.from == FromAnyStale}
	}
	return nil
}

// wants reports whether a peer is one of those that the snapshot reads from.
func (s *Snapshot) wants(ctx context.Context, r *Region, p *metapb.Peer) bool {
	leads := p.Id == r.Leader.GetId()
	switch s.from {
	case FromFollower, PreferLeader:
		return !leads
	case FromLearner:
		return p.Role == metapb.PeerRole_Learner
	case FromClosest:
		return s.isNear(ctx, p)
	default:
		return true
	}
}

// isNear reports whether a peer is in the client's zone. A client without one is near the leader, whoever that is.
func (s *Snapshot) isNear(ctx context.Context, p *metapb.Peer) bool {
	own := s.c.opts.Zone
	return own == "" || s.c.stores.zone(ctx, p.GetStoreId(), s.c.opts.Now()) == own
}

// sendTo sends a read to r: to the replica whose turn it is, to the next one at once where a store cannot be reached, and to
// the leader where replicas cannot serve it. done is that of Client.sendTo.
func (s *Snapshot) sendTo(ctx context.Context, bo *Backoff, r *Region, do func(Store, *Region) (*errorpb.Error, error)) (done bool, err error) {
	if s.deferred {
		return false, errDeferredSnapshot
	}
	if s.from >= fromLocal {
		if served, err := s.sendLocally(ctx, r, do); served || err != nil {
			return served, err
		}
		return s.c.sendTo(ctx, bo, r, do)
	}
	for range r.Meta.Peers {
		other := s.replica(ctx, r)
		if other == nil {
			break
		}
		served, err := s.tryReplica(ctx, other, do)
		if p := (permanent{}); errors.As(err, &p) {
			return false, p.error
		}
		if served {
			return true, nil
		}
		if err == nil || ctx.Err() != nil {
			break
		}
		s.c.stores.shun(other.Leader.StoreId, s.c.opts.Now().Add(shunFor))
	}
	return s.c.sendTo(ctx, bo, r, do)
}

// errBusy is the answer of a store that has too much to do.
var errBusy = errors.New("the store is busy")

// tryReplica asks one peer. The error says that its store is to be left alone; one that answers with another region error has not served.
func (s *Snapshot) tryReplica(ctx context.Context, r *Region, do func(Store, *Region) (*errorpb.Error, error)) (served bool, err error) {
	defer waits.EnterStore(ctx, r.Leader.StoreId).Leave()
	st, err := s.c.stores.get(ctx, r.Leader.StoreId)
	if err != nil {
		return false, err
	}
	refusal, err := do(st, r)
	if refusal.GetServerIsBusy() != nil {
		err = errBusy
	}
	return err == nil && refusal == nil, err
}

// send is sendTo for the region of key, until the read gets through.
func (s *Snapshot) send(ctx context.Context, bo *Backoff, key []byte, do func(Store, *Region) (*errorpb.Error, error)) error {
	for {
		r, err := s.c.regions.locate(ctx, bo, key)
		if err != nil {
			return err
		}
		if done, err := s.sendTo(ctx, bo, r, do); done || err != nil {
			return unavailable(key, err)
		}
	}
}
