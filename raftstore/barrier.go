package raftstore

import (
	"context"
	"encoding/binary"
	"math"
	"slices"

	"github.com/pingcap/kvproto/pkg/metapb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/scree-db/scree/storage"
)

// Each peer of a merge's target has to apply the CommitMerge: one that got a snapshot of later would not know what to do with its peer
// of the source. So the target's log has a barrier, an entry that it keeps together with all that follow, until all peers have the
// CommitMerge:
//
//	write to the local state   sets the barrier at its own index; the merge goes on once all peers have the log up to there
//	PrepareMerge, CommitMerge
//	write to the local state   removes the barrier, once all peers have the whole log
//
// All replicas note the index, in case they come to lead. A new peer, whose log begins with a snapshot, becomes a voter only when no
// other can need what it lacks. Stores of version 8.5.2 do not know the first write, and set the barrier with the CommitMerge.

func barrierKey(region uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{'b'}, region)
}

// encodeBarrierWrite is a write that sets the region's barrier, or removes it.
func encodeBarrierWrite(region *metapb.Region, op storage.Op) []byte {
	mods := []storage.Modify{{Op: op, CF: cfLocal, Key: barrierKey(region.Id)}}
	if op == storage.OpPut {
		mods[0].Value = make([]byte, 8) // which says "none" to stores that put it into their state as it is
	}
	return encodeWrite(kindWrite, mods, region.RegionEpoch.Version, writeBytes(mods))
}

// retainLog sets the barrier of a merge's target, unless it has one, and waits until all peers have the log up to it. Under holdBarrier
// it stays as long as this store leads in the same term.
func (mg *merger) retainLog(ctx context.Context, t *peer, term uint64) error {
	if t.role.Load().alone {
		return nil
	}
	if t.merge.barrier.Load() == 0 {
		region := t.region.Load()
		payload := encodeBarrierWrite(region, storage.OpPut)
		if err := mg.router.propose(ctx, t, &proposal{payload: payload, kind: kindWrite, version: region.RegionEpoch.Version, wanted: term}); err != nil {
			return err
		}
	}
	return mg.awaitReplication(ctx, t, t.merge.barrier.Load())
}

// setBarrier notes an index, or drops the note if that is 0.
func (l *applyLoop) setBarrier(a *applier, index uint64) {
	if key := barrierKey(a.current.Id); index == 0 {
		l.batch.Delete(cfLocal, key)
	} else {
		l.batch.Put(cfLocal, key, binary.BigEndian.AppendUint64(nil, index))
	}
	a.barred, a.report.merge = index, true
}

// releaseBarriers drops the notes that are of no use any more.
func (mg *merger) releaseBarriers(peers []*peer) {
	for _, p := range peers {
		if !p.role.Load().ready || !p.merge.beginRelease() {
			continue
		}
		mg.sup.goRun(func() {
			defer p.merge.endDriving()
			if err := mg.releaseBarrier(mg.sup.ctx, p); err != nil && mg.sup.ctx.Err() == nil {
				mg.log.Debug("raft log retained for a merge", "region", p.regionID, "err", err)
			}
		})
	}
}

func (mg *merger) releaseBarrier(ctx context.Context, p *peer) error {
	term := p.role.Load().term
	if err := mg.awaitReplication(ctx, p, 0); err != nil {
		return err
	}
	region := p.region.Load()
	payload := encodeBarrierWrite(region, storage.OpDelete)
	return mg.router.propose(ctx, p, &proposal{payload: payload, kind: kindWrite, version: region.RegionEpoch.Version, wanted: term})
}

// awaitReplication waits until all peers of a region led here have its log up to index; 0 stands for its end. It gives up after
// a few elections' time.
func (mg *merger) awaitReplication(ctx context.Context, p *peer, index uint64) error {
	r := &replication{index: index, done: make(chan error, 1)}
	p.loop.post(func(l *writeLoop) {
		if r.index == 0 {
			r.index = p.logEnd.Load()
		}
		r.until = l.now.Add(2 * mg.cfg.electionTime())
		p.merge.await(r)
		p.checkReplications()
	})
	return mg.sup.awaitResult(ctx, r.done)
}

// checkReplications ends the calls of awaitReplication that are over.
func (p *peer) checkReplications() {
	switch {
	case len(p.merge.waiters) == 0:
	case p.stopped || !p.isLeader:
		p.merge.settle(0, p.loop.now, errNotLeader(p.regionID, nil))
	default:
		p.merge.settle(p.matchedByAll(), p.loop.now, nil)
	}
}

// matchedByAll is the index up to which all peers have the log, but for some.
func (p *peer) matchedByAll(but ...uint64) uint64 {
	least := uint64(math.MaxUint64)
	if !p.stopped && !p.sole {
		p.rn.WithProgress(func(id uint64, _ progressType, pr tracker.Progress) {
			if !slices.Contains(but, id) {
				least = min(least, pr.Match)
			}
		})
	}
	return least
}

// mayLead tells whether a new peer may come to lead the region: no other one lacks a CommitMerge, but for one that leaves.
func (p *peer) mayLead(id, leaving uint64) bool {
	return p.merge.barrier.Load() == 0 || p.matchedByAll(id, leaving) >= p.proposals.adminIndex
}
