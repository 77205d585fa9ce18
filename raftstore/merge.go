package raftstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
)

// Two neighbours become one region by commands in both logs, named as in TiKV. The source loses its keys to the target. Both have
// their peers on the same stores, and the store that leads both drives the merge:
//
//	PrepareMerge   source's log   the source refuses all commands but a rollback, and reads. It names the target's epoch
//	CommitMerge    target's log   valid at that epoch only, which it changes. On each store one batch of the data gives the
//	                              source's keys to the target and makes the source's peer a tombstone, published in one step
//	RollbackMerge  source's log   the target has changed otherwise: the source is as before
//
// What keeps the two outcomes apart: a store whose target has left the named epoch by its log, and that still has the source, can be
// sure that CommitMerge has had no effect anywhere and never will. Only such a store proposes RollbackMerge. To take a merge back
// while the target is unchanged, its driver changes it first, by FenceMerge.
//
// What a CommitMerge needs on each store is there when it is applied:
//
//   - All peers of the source have its log up to PrepareMerge before CommitMerge is proposed. A peer that has not applied it, or
//     does again after a crash, makes the target wait. It may have no leader any more to say that the log is committed: that the
//     target's log has CommitMerge proves it (writeLoop.commitTo).
//   - The target's log keeps CommitMerge, and what is before it, until all peers have it, so that none gets by it with a snapshot: see
//     barrier.go.
//   - The source's log stays until the batch is durable, and then gives way to a tombstone: see burial.go.
//
// If the driver fails, the source's next leader goes on (merger.resumeMerges): to commit again does no harm.
//
// Each driver has both regions hand over before it proposes CommitMerge or FenceMerge, and resumes them only afterwards. That keeps
// transfers, splits and other merges of the two waiting. A merge does not begin unless both handovers have succeeded.

// merger drives region merges and holds the state that the source and the target of a merge share across apply loops. It is
// safe for concurrent use.
type merger struct {
	cfg      *Config
	log      *slog.Logger
	data     *engine.Engine
	observer Observer
	sup      *supervisor
	router   *router
	disk     *regionStorage

	mergeWaits mergeWaits
	mergedAway mergedAway
	endings    sync.Mutex // guards mergeState.ended, see applyFence
}

// errNotMergeable is in the chain of errors about regions that cannot be merged as they are.
var errNotMergeable = errors.New("the regions cannot be merged")

// MergeRegion merges a region led here into target, a neighbour that is led here too. Their peers must be voters on the same
// stores. Reads and writes of the region that come meanwhile are refused with ProposalInMergingMode.
func (mg *merger) MergeRegion(ctx context.Context, at storage.Region, target *metapb.Region) error {
	p, source, err := mg.router.leaderFor(at)
	if err != nil {
		return err
	}
	if err := checkMerge(source, target); err != nil {
		return err
	}
	t := mg.router.regions.get(target.Id)
	if t == nil || !t.initialized() || !sameEpoch(t.region.Load().RegionEpoch, target.RegionEpoch) || !t.role.Load().ready || !p.role.Load().ready {
		return fmt.Errorf("%w: region %d has changed, or is not led by this store", errNotMergeable, target.Id)
	}
	if !p.merge.beginDriving() {
		return fmt.Errorf("%w: region %d is being merged", errNotMergeable, source.Id)
	}
	defer p.merge.endDriving()
	release, ok := t.merge.holdBarrier()
	if !ok {
		return fmt.Errorf("%w: region %d is busy with another merge", errNotMergeable, target.Id)
	}
	defer release()
	if err := errors.Join(mg.awaitReplication(ctx, p, 0), mg.retainLog(ctx, t, t.role.Load().term)); err != nil {
		return err
	}
	term := p.role.Load().term
	mg.observer.OnLeader(source, term) // it may not have been told yet, and what it does then is to hold for the target, too
	resume, err := mg.handOver(p, term, t)
	defer resume()
	if err != nil {
		return fmt.Errorf("%w: %w", errNotMergeable, err)
	}
	if err := mg.prepareMerge(ctx, p, source.RegionEpoch, term, t, target); err != nil {
		return err
	}
	return mg.finishMerge(ctx, p, true)
}

// handOver has the source p, which is led in term, and its target hand over. The caller drives p and holds the barrier of t, so no
// merge in the other direction waits for the same two. It calls resume even after an error.
func (mg *merger) handOver(p *peer, term uint64, t *peer) (resume func(), err error) {
	resumeSource, sourceErr := mg.observer.HandOver(p.regionID, term)
	resumeTarget, targetErr := mg.observer.HandOver(t.regionID, t.role.Load().term)
	return func() {
		mg.sup.goRun(resumeTarget)
		mg.sup.goRun(resumeSource)
	}, errors.Join(sourceErr, targetErr)
}

func (mg *merger) prepareMerge(
	ctx context.Context, p *peer, epoch *metapb.RegionEpoch, term uint64, t *peer, target *metapb.Region,
) error {
	payload, err := encodePrepareMerge(target, t.applied.Load(), epoch.Version, epoch.ConfVer)
	if err != nil {
		return err
	}
	return mg.router.propose(ctx, p, &proposal{payload: payload, kind: kindPrepareMerge, version: epoch.Version, wanted: term})
}

// checkMerge tells why source cannot be merged into target, nil if it can. Transactional clients must be able to read the bounds
// of the result if they can read those of one of the two, see fence.
func checkMerge(source, target *metapb.Region) error {
	refuse := func(why string) error {
		return fmt.Errorf("%w: %d into %d: %s", errNotMergeable, source.GetId(), target.GetId(), why)
	}
	switch {
	case target.GetRegionEpoch() == nil || source.Id == target.Id || joined(source, target) == nil:
		return refuse("they are no neighbours")
	case !haveSameStores(source, target):
		return refuse("their peers must be voters on the same stores")
	case source.IsInFlashback || target.IsInFlashback:
		return refuse("one is in flashback")
	case !isReadable(joined(source, target)) && (isReadable(source) || isReadable(target)):
		return refuse("one of them has raw keys, the other has not")
	}
	return nil
}

func haveSameStores(a, b *metapb.Region) bool {
	for _, p := range a.Peers {
		if other := peerOnStore(b, p.StoreId); other == nil || p.Role != metapb.PeerRole_Voter || other.Role != metapb.PeerRole_Voter {
			return false
		}
	}
	return len(a.Peers) == len(b.Peers)
}

// joined is target with the keys of source, nil if they do not meet.
func joined(source, target *metapb.Region) *metapb.Region {
	next := cloneRegion(target)
	next.RegionEpoch.Version = max(source.RegionEpoch.Version, target.RegionEpoch.Version) + 1
	switch {
	case len(source.EndKey) > 0 && bytes.Equal(source.EndKey, target.StartKey):
		next.StartKey = source.StartKey
	case len(target.EndKey) > 0 && bytes.Equal(target.EndKey, source.StartKey):
		next.EndKey = source.EndKey
	default:
		return nil
	}
	return next
}

// finishMerge commits the merge that a region led here is prepared for, or takes it back. An error says that neither was done, or
// why the latter was. handedOver says that the caller has called handOver.
func (mg *merger) finishMerge(ctx context.Context, p *peer, handedOver bool) error {
	var reason, failure error
	for {
		m := p.merge.prepared.Load()
		if m == nil || mg.router.regions.get(p.regionID) != p {
			return reason
		}
		t, state, err := mg.targetOf(p, m)
		if err != nil {
			return err
		}
		switch state {
		case targetMoved:
			return errors.Join(reason, mg.rollbackMerge(ctx, p, m))
		case targetUnclear:
			mg.passOn(p, t)
			return fmt.Errorf("%w: region %d is not led here", storage.ErrUndetermined, m.Target.Id)
		}
		if !handedOver {
			release, ok := t.merge.holdBarrier()
			if !ok {
				return errTargetBusy(t)
			}
			defer release()
			var resume func()
			resume, failure = mg.handOver(p, p.role.Load().term, t)
			defer resume()
			handedOver = true
			continue // the handovers may have waited for a change of either region
		}
		if err = mg.commitMerge(ctx, p, t, m); err == nil {
			p.warnOfLoss("merge", failure) // the source refuses all requests until the merge has ended
		}
		if err == nil || errors.Is(err, storage.ErrUndetermined) || ctx.Err() != nil || !p.role.Load().isLeader {
			return err
		}
		reason = fmt.Errorf("merge region %d into %d: %w", p.regionID, m.Target.Id, err)
		if err := mg.fenceMerge(ctx, t, m); err != nil && sameEpoch(t.region.Load().RegionEpoch, m.Target.RegionEpoch) {
			return errors.Join(reason, err)
		}
	}
}

func errTargetBusy(t *peer) error {
	return fmt.Errorf("%w: region %d is busy with another merge", storage.ErrUndetermined, t.regionID)
}

// targetState is what a store can tell of the target of a merge that one of its regions is prepared for.
type targetState int

const (
	targetOpen    targetState = iota // led here, and as PrepareMerge has named it
	targetMoved                      // changed by something else than the CommitMerge: that has and will have no effect
	targetUnclear                    // to be told by another store
)

// targetOf finds the target of the merge that p is prepared for. An error says that its log is not applied as far yet.
func (mg *merger) targetOf(p *peer, m *raft_serverpb.MergeState) (*peer, targetState, error) {
	later := fmt.Errorf("%w: region %d is not ready", storage.ErrUndetermined, m.Target.Id)
	t := mg.router.regions.get(m.Target.Id)
	if t == nil || !t.initialized() {
		mark, err := mg.disk.loadTombstone(m.Target)
		switch {
		case err != nil || mark == nil:
			return nil, 0, errors.Join(later, err)
		case len(m.Target.Peers) == 1 || mark.state == markMerged && mark.born <= m.MinIndex:
			return nil, targetMoved, nil
		}
		return nil, targetUnclear, nil
	}
	at, wanted := t.region.Load().RegionEpoch, m.Target.RegionEpoch
	switch {
	case isBehind(at, wanted):
		return nil, 0, later
	case !sameEpoch(at, wanted) && t.born.Load() > m.MinIndex: // a snapshot may have taken it past the CommitMerge
		return t, targetUnclear, nil
	case !sameEpoch(at, wanted):
		return t, targetMoved, nil
	case t.role.Load().ready:
		return t, targetOpen, nil
	case t.role.Load().isLeader:
		return nil, 0, later
	}
	return t, targetUnclear, nil
}

// isBehind tells whether a region has still to come to an epoch.
func isBehind(at, wanted *metapb.RegionEpoch) bool {
	return at.Version < wanted.Version || at.ConfVer < wanted.ConfVer
}

// passOn transfers the leadership of p to the store that leads the target, or to any other.
func (mg *merger) passOn(p, target *peer) {
	p.loop.post(func(l *writeLoop) {
		region := p.region.Load()
		if p.stopped || len(region.Peers) < 2 {
			return
		}
		var to *metapb.Peer
		if target != nil {
			to = peerOnStore(region, target.role.Load().leader.GetStoreId())
		}
		if to == nil || to.Id == p.id {
			for i, m := range region.Peers {
				if m.Id == p.id {
					to = region.Peers[(i+1)%len(region.Peers)]
				}
			}
		}
		p.transferLeader(to.GetId())
	})
}

// commitMerge proposes CommitMerge once all peers of the source and of the target have the logs that it needs. An error that is not
// undetermined says that it has had no effect.
func (mg *merger) commitMerge(ctx context.Context, p, t *peer, m *raft_serverpb.MergeState) error {
	release, ok := t.merge.holdBarrier()
	if !ok {
		return errTargetBusy(t)
	}
	defer release()
	term := t.role.Load().term
	if err := errors.Join(mg.awaitReplication(ctx, p, m.Commit), mg.retainLog(ctx, t, term)); err != nil {
		return err
	}
	epoch := m.Target.RegionEpoch
	payload, err := encodeCommitMerge(p.region.Load(), m.Commit, epoch.Version, epoch.ConfVer)
	if err != nil {
		return err
	}
	return mg.router.propose(ctx, t, &proposal{payload: payload, kind: kindCommitMerge, version: epoch.Version, wanted: term})
}

// fenceMerge changes the epoch of the target, so that no CommitMerge is valid any more.
func (mg *merger) fenceMerge(ctx context.Context, t *peer, m *raft_serverpb.MergeState) error {
	epoch := m.Target.RegionEpoch
	payload := appendHeader(nil, header{kind: kindFenceMerge, version: epoch.Version, confVer: epoch.ConfVer})
	return mg.router.propose(ctx, t, &proposal{payload: payload, kind: kindFenceMerge, version: epoch.Version})
}

func (mg *merger) rollbackMerge(ctx context.Context, p *peer, m *raft_serverpb.MergeState) error {
	if mg.router.regions.get(p.regionID) != p { // merged just now
		return nil
	}
	region := p.region.Load()
	payload := encodeRollbackMerge(m.Commit, region.RegionEpoch.Version, region.RegionEpoch.ConfVer)
	return mg.router.propose(ctx, p, &proposal{payload: payload, kind: kindRollbackMerge, version: region.RegionEpoch.Version})
}

// handleOperator merges a region into a neighbour in the background.
func (mg *merger) handleOperator(region, target *metapb.Region) {
	mg.sup.goRun(func() {
		err := mg.MergeRegion(mg.sup.ctx, storage.Region{ID: region.Id, Epoch: region.RegionEpoch}, target)
		if err != nil && mg.sup.ctx.Err() == nil {
			mg.log.Info("cannot merge region", "region", region.Id, "err", err)
		}
	})
}

// resumeMerges goes on with merges that were interrupted.
func (mg *merger) resumeMerges(peers []*peer) {
	for _, p := range peers {
		if p.merge.prepared.Load() == nil || !p.role.Load().ready || !p.merge.beginDriving() {
			continue
		}
		mg.sup.goRun(func() {
			defer p.merge.endDriving()
			if err := mg.finishMerge(mg.sup.ctx, p, false); err != nil && mg.sup.ctx.Err() == nil {
				mg.log.Info("merge interrupted", "region", p.regionID, "err", err)
			}
		})
	}
}
