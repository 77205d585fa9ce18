package raftstore

import (
	"errors"
	"fmt"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/storage"
)

// applyEntries applies the entries of a task in order. What an entry says may be rejected, by all replicas alike; what
// cannot be read is fatal.
func (l *applyLoop) applyEntries(a *applier, t *applyTask) error {
	l.mark(a)
	claimed := t.proposals
	for i := range t.entries {
		e := &t.entries[i]
		if e.Index <= a.at.index {
			continue // replayed: in the data already
		}
		if e.Index != a.at.index+1 {
			return fmt.Errorf("region %d: entry %d follows %d", a.p.regionID, e.Index, a.at.index)
		}
		if kindOf(e) == kindCommitMap {
			if err := l.commit(); err != nil {
				return err
			}
			l.mark(a)
		}
		if e.Term != a.at.term {
			l.succeedInTerm(a, e.Term)
		}
		h, outcome, regions, err := l.applyEntry(a, e, t.aborted)
		rest := *t
		rest.entries, rest.proposals = t.entries[i:], claimed
		switch {
		case errors.Is(err, errSourceBehind):
			return l.awaitSource(a, rest)
		case errors.Is(err, errNotIngested):
			return l.startIngest(a, rest)
		}
		if err != nil {
			return fmt.Errorf("region %d, entry %d: %w", a.p.regionID, e.Index, err)
		}
		a.at = applied{e.Index, e.Term, t.atomic}
		claimed = l.settle(claimed, e.Term, h, outcome, regions)
		if outcome == nil && h.isCheckpoint() {
			l.checkpoint = a.p
		}
		if l.mustCommit() || l.batch.Len() > batchBytesMax && i+1 < len(t.entries) {
			if err := l.commit(); err != nil {
				return err
			}
			l.mark(a)
		}
	}
	for _, pr := range claimed {
		l.settled = append(l.settled, settled{pr, errStaleCommand()})
	}
	a.report.responses = append(a.report.responses, t.responses...)
	return nil
}

// mustCommit reports whether the entry that was just applied has to be the last of its batch.
func (l *applyLoop) mustCommit() bool {
	return l.fencing || l.checkpoint != nil || l.ingesting != nil || l.remapped
}

// settle notes the outcome of the proposals in an entry, and that those before them are lost.
func (l *applyLoop) settle(claimed []*proposal, term uint64, h header, outcome error, regions []*metapb.Region) []*proposal {
	end := h.seq + uint64(h.count)
	for len(claimed) > 0 {
		pr := claimed[0]
		switch {
		case pr.term < term, pr.term == term && pr.seq < h.seq:
			l.settled = append(l.settled, settled{pr, errStaleCommand()})
		case pr.term == term && pr.seq < end:
			pr.result = regions
			l.settled = append(l.settled, settled{pr, outcome})
		default:
			return claimed
		}
		claimed = claimed[1:]
	}
	return claimed
}

// applyEntry applies one entry, unless it is an aborted part. outcome is the answer to its proposals.
func (l *applyLoop) applyEntry(
	a *applier, e *raftpb.Entry, aborted indexRange,
) (h header, outcome error, regions []*metapb.Region, err error) {
	if e.Type != raftpb.EntryNormal {
		return l.applyChange(a, e)
	}
	if len(e.Data) == 0 {
		return header{}, nil, nil, nil
	}
	h, body, err := decodeHeader(e.Data)
	if err != nil {
		return h, nil, nil, err
	}
	epoch := a.current.RegionEpoch
	switch {
	case h.kind >= kindEnd:
		return h, nil, nil, fmt.Errorf("%w: kind %d", errBadCommand, h.kind)
	case h.kind == kindDecision:
		return h, nil, nil, nil
	case h.kind == kindPart && aborted.contains(e.Index):
		return h, errStaleCommand(), nil, nil
	case h.kind == kindPart:
		return h, nil, nil, l.applyPart(a, h, body)
	case h.version != epoch.Version, h.kind.isAdmin() && h.confVer != epoch.ConfVer:
		return h, l.rejected(a, h.version), nil, nil
	case h.kind == kindHandover:
		return h, nil, nil, a.p.lineage.apply(leadershipID{e.Term, h.version}, body)
	}
	if refusal := a.refuses(h.kind); refusal != nil {
		return h, refusal, nil, nil
	}
	switch h.kind {
	case kindWrite, kindFlashbackWrite:
		l.noteApplied(a, nil, body)
		return h, nil, nil, l.applyWrite(a, body)
	case kindCommitMap:
		return h, nil, nil, l.applyCommitMap(a, body)
	case kindIngest:
		return h, nil, nil, l.applyIngest(a, e.Index, body)
	case kindSplit:
		regions, outcome, err = l.applySplit(a, e.Term, body)
		return h, outcome, regions, err
	case kindPrepareFlashback, kindFinishFlashback:
		return h, nil, nil, l.applyFlashback(a, h.kind, body)
	case kindPrepareMerge:
		outcome, err = l.applyPrepareMerge(a, e.Index, body)
		return h, outcome, nil, err
	case kindCommitMerge:
		return h, nil, nil, l.applyCommitMerge(a, e.Index, body)
	case kindFenceMerge:
		return h, nil, nil, l.applyFence(a)
	case kindRollbackMerge:
		return h, nil, nil, l.applyRollbackMerge(a, body)
	}
	return h, nil, nil, fmt.Errorf("%w: kind %d", errBadCommand, h.kind)
}

// applyPart applies a committed part. It cannot be rejected, because its other parts may be applied; see peer.appliesForCertain.
func (l *applyLoop) applyPart(a *applier, h header, body []byte) error {
	if h.version != a.current.RegionEpoch.Version || a.refuses(h.kind) != nil {
		return fmt.Errorf("part of an atomic write for version %d meets a changed region", h.version)
	}
	changes, _, err := splitPartBody(body)
	if err != nil {
		return err
	}
	l.noteApplied(a, nil, changes)
	return l.applyWrite(a, changes)
}

// refuses is the error of a command that does not go with the region's state, nil if it does.
func (a *applier) refuses(kind commandKind) error {
	switch {
	case kind == kindFenceMerge:
		return nil
	case a.prepared != nil && kind != kindRollbackMerge:
		return errMergingMode(a.current)
	}
	return flashbackRefuses(a.current, kind)
}

// rejected is the answer to a command for another epoch. The descriptors told are those published; they are good for
// routing even while a newer batch is under way.
func (l *applyLoop) rejected(a *applier, version uint64) error {
	return l.store.regions.epochNotMatch(a.current, version)
}

// groupedBytesMin is the size from which a write is applied one column family after the other.
const groupedBytesMin = 8 << 10

// applyWrite puts the changes into the batch. Their bytes go from the entry straight into it.
//
// A commit alternates between the families of locks and of write records. The memtable inserts an ascending run of keys without a
// search for each, so a large write is grouped by family. The order within a family is kept.
func (l *applyLoop) applyWrite(a *applier, body []byte) error {
	a.bytes += uint64(len(body))
	grouped := len(body) >= groupedBytesMin
	var applied [256]bool // by family
	for len(body) > 0 {
		rest := body
		body = nil // becomes the first change that is left for another pass
		for family := -1; len(rest) > 0; {
			m, next, err := nextModify(rest)
			if err != nil {
				return err
			}
			if family < 0 {
				family, applied[m.CF] = int(m.CF), true
			}
			if !grouped || int(m.CF) == family {
				l.applyModify(a, m)
			} else if body == nil && !applied[m.CF] {
				body = rest
			}
			rest = next
		}
		l.deleteLocks()
	}
	return nil
}

func (l *applyLoop) applyModify(a *applier, m storage.Modify) {
	if m.CF == storage.CFLock {
		if m.Op == storage.OpDelete {
			l.unlocked = append(l.unlocked, m.Key)
			return
		}
		l.deleteLocks()
	}
	switch {
	case m.Op == storage.OpDeleteRange:
		l.deleteRange(a, m)
	case m.CF == cfLocal && m.Op == storage.OpPut:
		l.setBarrier(a, a.at.index+1) // this entry's
	case m.CF == cfLocal:
		l.setBarrier(a, 0)
	case m.Op == storage.OpPut:
		l.batch.Put(m.CF, m.Key, m.Value)
		if l.shown {
			l.store.writes.ObservePut(m.CF, m.Key, m.Value)
		}
	default:
		l.batch.Delete(m.CF, m.Key)
		l.noteErased(m)
	}
}

// deleteLocks adds the collected deletions of locks to the batch. They are in one region, which only this loop writes.
func (l *applyLoop) deleteLocks() {
	l.batch.DeleteLocks(l.unlocked)
	clear(l.unlocked)
	l.unlocked = l.unlocked[:0]
}

// deleteRange clips the range to the region: an empty end means the region's.
func (l *applyLoop) deleteRange(a *applier, m storage.Modify) {
	end := m.EndKey
	if len(end) == 0 {
		end = a.current.EndKey
	}
	l.batch.DeleteRange(m.CF, m.Key, end)
	a.p.size.onDeleteRange()
	a.p.rangeDeletion.Store(a.at.index + 1) // this entry's
	m.EndKey = end
	l.noteErased(m)
}

// noteErased keeps a deletion for the observer. Its bytes are those of the entry, which outlasts the batch.
func (l *applyLoop) noteErased(m storage.Modify) {
	if m.CF == storage.CFWrite {
		l.erased = append(l.erased, m)
	}
}

// setRegion changes the region's descriptor, to be published with the batch. If it removes the peer here, that is noted: a
// crash may come before its tombstone, which has to name it.
func (l *applyLoop) setRegion(a *applier, region *metapb.Region) error {
	var removed []*metapb.Peer
	if a.report.removed = peerByID(region, a.p.id) == nil; a.report.removed {
		removed = append(removed, &metapb.Peer{Id: a.p.id, StoreId: l.store.cfg.StoreID})
	}
	a.current, a.report.reshaped = region, true
	return l.putState(a, removed)
}

// putState puts the region's state into the batch.
func (l *applyLoop) putState(a *applier, removed []*metapb.Peer) error {
	st := raft_serverpb.RegionLocalState{
		State: raft_serverpb.PeerState_Normal, Region: a.current, MergeState: a.prepared, TabletIndex: a.p.born.Load(), RemovedRecords: removed,
	}
	if a.prepared != nil {
		st.State = raft_serverpb.PeerState_Merging
	}
	raw, err := st.Marshal()
	if err != nil {
		return err
	}
	l.batch.Put(cfLocal, regionStateKey(a.current.Id), raw)
	return nil
}

// applyChange applies a membership change, or rejects it.
func (l *applyLoop) applyChange(a *applier, e *raftpb.Entry) (h header, outcome error, regions []*metapb.Region, err error) {
	cc, err := decodeChange(e)
	if err != nil {
		return h, nil, nil, err
	}
	h, body, err := decodeHeader(cc.Context)
	if err != nil {
		return h, nil, nil, err
	}
	member, err := decodeMember(body)
	if err != nil {
		return h, nil, nil, err
	}
	o := changeOutcome{change: cc, member: member}
	epoch := a.current.RegionEpoch
	if h.kind != kindMember || h.version != epoch.Version || h.confVer != epoch.ConfVer {
		a.report.changes = append(a.report.changes, o)
		return h, l.rejected(a, h.version), nil, nil
	}
	if refusal := a.refuses(h.kind); refusal != nil {
		a.report.changes = append(a.report.changes, o)
		return h, refusal, nil, nil
	}
	region := changedRegion(a.current, member)
	if o.accepted = region != nil; o.accepted {
		o.left, o.confVer = removedPeers(a.current, region), region.RegionEpoch.ConfVer
	}
	a.report.changes = append(a.report.changes, o)
	if region == nil {
		return h, fmt.Errorf("raftstore: peer %d cannot be changed in region %d", member.peerID, a.current.Id), nil, nil
	}
	if err := l.setRegion(a, region); err != nil {
		return h, nil, nil, err
	}
	return h, nil, []*metapb.Region{region}, nil
}

// decodeChange reads a membership change, of either of raft's two entry types.
func decodeChange(e *raftpb.Entry) (cc raftpb.ConfChangeV2, err error) {
	if e.Type == raftpb.EntryConfChangeV2 {
		return cc, cc.Unmarshal(e.Data)
	}
	var v1 raftpb.ConfChange
	if err := v1.Unmarshal(e.Data); err != nil {
		return cc, err
	}
	return v1.AsV2(), nil
}

// changedRegion is region after the change, nil if it makes no sense.
func changedRegion(region *metapb.Region, c memberChange) *metapb.Region {
	switch {
	case c.change == leaveJoint:
		return regionLeavingJoint(region)
	case isJoint(region):
		return nil
	case c.change == replacePeer:
		return regionEnteringJoint(region, c)
	}
	next := cloneRegion(region)
	next.RegionEpoch.ConfVer++
	role := metapb.PeerRole_Voter
	if c.change == addLearner {
		role = metapb.PeerRole_Learner
	}
	for i, m := range next.Peers {
		if m.StoreId != c.storeID && m.Id != c.peerID {
			continue
		}
		switch {
		case m.Id != c.peerID || m.StoreId != c.storeID:
			return nil // another peer of this store, or this peer elsewhere
		case c.change == removePeer:
			next.Peers = append(next.Peers[:i:i], next.Peers[i+1:]...)
		case m.Role == role || c.change == addLearner:
			return nil // nothing to do, or a demotion
		default:
			next.Peers[i] = &metapb.Peer{Id: c.peerID, StoreId: c.storeID, Role: role}
		}
		return next
	}
	if c.change == removePeer {
		return nil
	}
	next.Peers = append(next.Peers, &metapb.Peer{Id: c.peerID, StoreId: c.storeID, Role: role})
	return next
}

// onApplied takes the apply loop's report.
func (p *peer) onApplied(ev *appliedEvent) {
	if p.stopped || p.rn == nil {
		return
	}
	p.appliedIndex, p.appliedTerm = ev.at.index, ev.at.term
	if ev.split {
		p.snapshots.onSplit(ev.at.index)
	}
	for i := range ev.changes {
		p.onChange(&ev.changes[i])
	}
	for _, m := range ev.responses {
		p.step(m)
	}
	if ev.removed {
		p.loop.destroy(p, p.region.Load().RegionEpoch.ConfVer)
		return
	}
	if ev.snapshot {
		p.snapshots.onInstalled() // not before: destroy has to know that the peer has data
		p.log.Conf = confState(p.region.Load())
	}
	if ev.reshaped {
		p.setSole()
		p.loop.setTicking(p)
		if p.sole && p.isLeader { // whoever was asked may have left without an answer, and no more ticks come
			p.retryReads()
		}
		if p.isLeader {
			p.publishRole()
			p.heartbeat()
			p.size.invalidate(&p.store.cfg)
		}
	}
	if r := p.role.Load(); p.isLeader && !r.ready && p.appliedTerm == p.term {
		p.publishRole()
	}
	p.log.TrimCache(p.appliedIndex, p.cacheBytes())
	if p.reads.postponed && (len(p.reads.requested) == 0 || !p.lacksReadIndex()) {
		p.reads.setPostponed(false)
		p.retryReads()
	}
	p.reads.release(p.appliedIndex)
}

// cacheBytes is how much of the applied log is kept in memory for followers that are a little behind.
func (p *peer) cacheBytes() int {
	if p.sole {
		return 0
	}
	return 128 << 10
}
