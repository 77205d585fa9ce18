package raftstore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/storage"
)

// Consistency checks. The leader asks all replicas for a Digest at one applied index: that of a checkpoint, or, if the region is
// idle, the end of its log, which needs no raft traffic. A difference is confirmed at a second index. A replica that then differs
// from a majority of the voters is discarded: it stops serving, and is replaced like a damaged one (see damage.go).
//
// Correct replicas are equal byte for byte, because only raft entries change their data. Garbage collection, the expiry of raw
// keys, range deletions, ingestion and flashback are all replicated, and compactions drop nothing that is visible. In-memory locks
// are not part of the data.

// checkRoundsMax bounds the indexes at which one check compares the replicas.
const checkRoundsMax = 4

// errDiverged is the error of reads at a discarded replica.
var errDiverged = errServerIsBusy("the replica differs from the others and is being replaced")

// checker compares replicas and discards those that differ. It is safe for concurrent use.
type checker struct {
	log         *slog.Logger
	sup         *supervisor
	router      *router
	reader      *reader
	repairs     *repairs
	checkpoints *checkpoints
}

// Replicas calls the methods of the same names on the store that has a replica, which may be this one.
type Replicas interface {
	Digest(ctx context.Context, region uint64, replica *metapb.Peer, index uint64) (Digest, error)
	Discard(ctx context.Context, region *metapb.Region, replica *metapb.Peer) error
}

// Verdict is the outcome of a check for one replica.
type Verdict uint8

// The verdicts.
const (
	Unchecked Verdict = iota // it has not returned a digest
	Agrees                   // it equals the majority, or all others that were checked
	Differs                  // it differs from the majority
	Undecided                // replicas differ, and no majority agrees
)

// Comparison is the result of a check.
type Comparison struct {
	Region   *metapb.Region
	Index    uint64
	Replicas []ComparedReplica
	// Unconfirmed reports that a difference at an earlier index was gone at this one.
	Unconfirmed bool
}

// ComparedReplica is one replica of a Comparison.
type ComparedReplica struct {
	Peer    *metapb.Peer
	Digest  Digest
	Verdict Verdict
	// Err is why the replica is Unchecked, or why one that Differs could not be discarded.
	Err error
}

// CheckRegion compares the replicas of a region that this store leads, and discards those that differ from the majority.
func (c *checker) CheckRegion(ctx context.Context, id uint64, replicas Replicas) (*Comparison, error) {
	var suspects []uint64
	suspected := false
	for round := range checkRoundsMax {
		result, err := c.compare(ctx, id, replicas, round > 0)
		if err != nil {
			return nil, err
		}
		before := suspects
		suspects = result.disputed()
		missed := slices.ContainsFunc(result.Replicas, func(r ComparedReplica) bool { return errors.Is(r.Err, ErrIndexPassed) })
		switch {
		case len(suspects) > 0 && slices.Equal(suspects, before):
			for i := range result.Replicas {
				if r := &result.Replicas[i]; r.Verdict == Differs {
					r.Err = replicas.Discard(ctx, result.Region, r.Peer)
				}
			}
			return result, nil
		case len(suspects) > 0:
			suspected = true
		case !missed || round > 0:
			result.Unconfirmed = suspected
			return result, nil
		}
	}
	return nil, fmt.Errorf("replicas of region %d differ, but not the same ones at each of %d indexes", id, checkRoundsMax)
}

// compare runs one round. With fresh it uses a new index even if the region is idle.
func (c *checker) compare(ctx context.Context, id uint64, replicas Replicas, fresh bool) (*Comparison, error) {
	p, region, err := c.router.leaderFor(storage.Region{ID: id})
	if err != nil {
		return nil, err
	}
	if p.merge.prepared.Load() != nil {
		return nil, errMergingMode(region)
	}
	index := p.applied.Load()
	if (fresh || index != p.logEnd.Load()) && !region.IsInFlashback { // a region in flashback refuses checkpoints
		if index, err = c.proposeCheckpoint(ctx, p, region.RegionEpoch.Version); err != nil {
			return nil, err
		}
	}
	// The region is the same at the index if it was before and after.
	if now := p.region.Load(); !sameEpoch(now.RegionEpoch, region.RegionEpoch) || isJoint(region) {
		return nil, errServerIsBusy("the region is being changed")
	}
	result := &Comparison{Region: region, Index: index, Replicas: make([]ComparedReplica, len(region.Peers))}
	if err := c.collect(ctx, result, replicas); err != nil {
		return nil, err
	}
	result.judge()
	return result, nil
}

// collect asks all replicas for their digests at the same time.
func (c *checker) collect(ctx context.Context, result *Comparison, replicas Replicas) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan error, len(result.Replicas))
	for i, m := range result.Region.Peers {
		c.sup.goRun(func() {
			d, err := replicas.Digest(ctx, result.Region.Id, m, result.Index)
			result.Replicas[i] = ComparedReplica{Peer: m, Digest: d, Err: err}
			done <- nil
		})
	}
	for range result.Replicas {
		c.sup.yieldUntilReady(ctx, done)
		select {
		case <-done: //nolint:errcheck // always nil: the errors are in result
		case <-ctx.Done():
			return ctx.Err()
		case <-c.sup.stopping:
			return ErrStopped
		}
	}
	return ctx.Err()
}

// judge sets the verdicts. A majority is more than half of all voters, and at least two replicas.
func (c *Comparison) judge() {
	voters, votes, copies := 0, map[Digest]int{}, map[Digest]int{}
	for _, r := range c.Replicas {
		vote := 0
		if r.Peer.Role != metapb.PeerRole_Learner {
			vote = 1
		}
		if voters += vote; r.Err == nil {
			votes[r.Digest] += vote
			copies[r.Digest]++
		}
	}
	isMajority := func(r ComparedReplica) bool {
		return r.Err == nil && votes[r.Digest] > voters/2 && copies[r.Digest] >= 2
	}
	decided := slices.ContainsFunc(c.Replicas, isMajority)
	for i := range c.Replicas {
		switch r := &c.Replicas[i]; {
		case r.Err != nil:
			r.Verdict = Unchecked
		case len(copies) == 1 || isMajority(*r):
			r.Verdict = Agrees
		case decided:
			r.Verdict = Differs
		default:
			r.Verdict = Undecided
		}
	}
}

// disputed returns the ids of the replicas that are not known to be right although they were checked.
func (c *Comparison) disputed() (ids []uint64) {
	for _, r := range c.Replicas {
		if r.Verdict == Differs || r.Verdict == Undecided {
			ids = append(ids, r.Peer.Id)
		}
	}
	return ids
}

// Discard has this store's replica of a region replaced. From now on it serves no reads, sends no snapshots and avoids leadership.
// It fails if the region has been split or merged since it was compared, because the difference may now be in another region.
func (c *checker) Discard(region *metapb.Region, replica *metapb.Peer) error {
	p, err := c.router.peerFor(storage.Region{ID: region.GetId(), Peer: replica})
	if err != nil {
		return err
	}
	if now := p.region.Load(); now.RegionEpoch.Version != region.GetRegionEpoch().GetVersion() {
		return c.router.regions.epochNotMatch(now, region.GetRegionEpoch().GetVersion())
	}
	c.repairs.discarded.Store(true)
	p.setDiverged()
	p.loop.post(func(l *writeLoop) { l.touch(p) })
	c.log.Error("replica differs from the majority and will be replaced", "region", p.regionID, "peer", p.id)
	return nil
}

func (p *peer) setDiverged() {
	p.diverged.Store(true)
	p.damaged.Store(true)
}

// inheritDivergence discards a peer that receives the data of a discarded one by a split or a merge.
func (p *peer) inheritDivergence(from *peer) {
	if from.diverged.Load() {
		p.setDiverged()
	}
}
