package raftstore

import (
	"fmt"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/raftstore/raftlog"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
)

// The life of a peer:
//
//	split applied, bootstrap --------------------------> initialized <--.
//	message for a region not here --> without data --snapshot--^        | newer snapshot
//	                                       |               |  '--------'
//	                     removed: tombstone mark, then the data is cleared
//
// The steps that must not be forgotten are marks in the synced raft log (see mark); the data follows and may be redone.

// recover brings data and log together after a stop or a crash, and loads the peers.
func (s *Store) recover() error {
	receipt, err := s.disk.finishMarks()
	if err != nil {
		return err
	}
	s.snapshotter.receipts.Store(receipt)
	regions, err := s.disk.loadStates()
	if err != nil {
		return err
	}
	ids := make([]uint64, len(regions))
	for i, r := range regions {
		ids[i] = r.Region.Id
	}
	logs, err := s.raftLog.OpenAll(ids)
	if err != nil {
		return err
	}
	for _, r := range regions {
		if err := s.load(r, logs[r.Region.Id]); err != nil {
			return err
		}
	}
	return nil
}

// regionState is what the data knows of a region.
type regionState struct {
	raft_serverpb.RegionLocalState
	at      applied
	barrier uint64
}

// Unapplied calls fn for the changes in the logs that are not in the data yet, whether they are committed or not. Slices are
// valid during the call. It is for a store that is open and not started.
func (s *Store) Unapplied(fn func(m storage.Modify) error) error {
	return s.raftLog.EachEntry(func(region uint64, e *raftpb.Entry) error {
		if p := s.regions.get(region); p != nil && e.Index <= p.applied.Load() {
			return nil
		}
		h, ok := entryHeader(e)
		if !ok || h.kind != kindWrite && h.kind != kindIngest && h.kind != kindPart {
			return nil
		}
		changes := e.Data[headerBytes:]
		if h.kind == kindPart {
			var err error
			if changes, _, err = splitPartBody(changes); err != nil {
				return fmt.Errorf("region %d, entry %d: %w", region, e.Index, err)
			}
		}
		if h.kind == kindIngest {
			in, err := decodeIngest(changes)
			if err == nil {
				err = s.ingester.eachPut(in.tables, fn)
			}
			if err != nil {
				return fmt.Errorf("region %d, entry %d: %w", region, e.Index, err)
			}
			changes = in.changes
		}
		for body := changes; len(body) > 0; {
			m, rest, err := nextModify(body)
			if err == nil && m.CF != cfLocal {
				err = fn(m)
			}
			if err != nil {
				return fmt.Errorf("region %d, entry %d: %w", region, e.Index, err)
			}
			body = rest
		}
		return nil
	})
}

// load makes the peer of a region whose data is here.
func (s *Store) load(state regionState, log *raftlog.Storage) error {
	region, at := state.Region, state.at
	me := peerOnStore(region, s.cfg.StoreID)
	if state.State == raft_serverpb.PeerState_Tombstone {
		return s.disk.finishMergedAway(&state, log)
	}
	if me == nil {
		return s.disk.finishRemoval(&state, log)
	}
	p := s.newPeer(region.Id, me.Id)
	p.at, p.current, p.prepared, p.barred = at, region, state.MergeState, state.barrier
	p.merge.publish(state.MergeState, state.barrier)
	p.born.Store(state.TabletIndex)
	p.applier.p.applied.Store(at.index)
	s.regions.publish(shaped{p: p, region: region, isNew: true})
	if err := s.disk.initSplitLog(log, at); err != nil {
		return err
	}
	if log.Truncated() > at.index {
		return fmt.Errorf("%w: region %d: the data, at index %d, is older than the log", raftlog.ErrCorrupt, region.Id, at.index)
	}
	if err := p.initCore(log); err != nil {
		return err
	}
	p.loop.peers[region.Id] = p
	return nil
}

// wakeUp starts a peer that was loaded.
func (l *writeLoop) wakeUp(p *peer) {
	if p.stopped {
		return
	}
	l.setTicking(p)
	if p.onlyVoter() {
		p.campaign()
	}
	l.touch(p)
}

func (p *peer) campaign() {
	if err := p.rn.Campaign(); err != nil {
		p.store.log.Warn("cannot campaign", "region", p.regionID, "err", err)
	}
}

// adopt takes over a region that a split created here. A peer without data may be here already, because others of the
// new region were faster: its vote counts on, as the log keeps it.
func (l *writeLoop) adopt(c *createdPeer) {
	p := c.p
	log, err := l.takeOverLog(p)
	if err == nil {
		if last, _ := log.LastIndex(); last == 0 {
			log.Reset(l.batch, initialIndex, initialTerm)
		}
		err = p.initCore(log)
	}
	if err != nil {
		l.store.sup.fail(err)
		return
	}
	p.snapshots.onSplit(initialIndex)
	l.peers[p.regionID] = p
	l.setTicking(p)
	l.touch(p)
	if c.campaign {
		p.campaign()
	}
	if msg := l.early[p.regionID]; msg != nil {
		delete(l.early, p.regionID)
		l.onMessage(msg)
	}
}

func (l *writeLoop) takeOverLog(p *peer) (*raftlog.Storage, error) {
	old := l.peers[p.regionID]
	if old == nil {
		return l.store.raftLog.Open(p.regionID)
	}
	old.stopped = true
	l.setTicking(old)
	return old.log, nil
}

// onMessage gives a message from another store to its peer, after checking that both mean the same one.
func (l *writeLoop) onMessage(msg *raft_serverpb.RaftMessage) {
	if msg.RegionId == 0 {
		l.onStoreHeartbeat(msg)
		return
	}
	p := l.peers[msg.RegionId]
	if p == nil {
		if p = l.createFor(msg); p == nil {
			return
		}
	}
	if p.stopped {
		return
	}
	switch to := msg.ToPeer.Id; {
	case to < p.id: // for a peer that is gone, and perhaps of one
		l.fromRemoved(p, msg)
		return
	case to > p.id: // this one was removed, and its store came back as another peer
		l.dismiss(p, msg.RegionEpoch.GetConfVer())
		return
	case msg.IsTombstone:
		l.onTombstone(p, msg)
		return
	case msg.ExtraMsg != nil:
		l.onExtra(p, msg)
		return
	case msg.Message == nil:
		return
	}
	if l.fromRemoved(p, msg) {
		return
	}
	m := fromWire(msg.Message)
	if isVote(&m) && l.mayHavePromised() || p.screenForAmnesia(&m) || p.screenForFork(&m, msg.ToPeer.Role) ||
		p.screenForSlowStore(&m, msg.FromPeer.StoreId) {
		return
	}
	p.election.onContact()
	p.members.onMessage(p.region.Load(), msg.FromPeer, l.now)
	p.noteAcknowledgement(msg.FromPeer, &m)
	switch m.Type {
	case raftpb.MsgTimeoutNow:
		p.stepTimeoutNow(m, l.now)
	case raftpb.MsgReadIndex:
		if err := p.stepReadIndex(m); err != nil {
			l.store.log.Warn("message dropped", "region", p.regionID, "from", msg.FromPeer, "err", err)
		}
	default:
		if !p.isStaleAppendResponse(&m) {
			p.step(m)
		}
	}
	l.touch(p)
}

// mayHavePromised tells whether peers may have answered a leader shortly before the store was restarted: that leader
// counts on its not voting for another until the lease is over.
func (l *writeLoop) mayHavePromised() bool {
	return l.now.Sub(l.store.openedAt) < l.store.cfg.leaseDuration()
}

// onTombstone obeys a peer that knows of this one's removal.
func (l *writeLoop) onTombstone(p *peer, msg *raft_serverpb.RaftMessage) {
	if msg.MergeTarget != nil {
		l.onMerged(p, msg.MergeTarget)
		return
	}
	if r := p.region.Load(); r == nil || msg.RegionEpoch.GetConfVer() > r.RegionEpoch.ConfVer {
		l.dismiss(p, msg.RegionEpoch.GetConfVer())
	}
}

// dismiss destroys a peer that was removed, by what others say, unless it has still to apply what it knows to be committed: as
// after a restart, which may have taken a split back. Others will say it again.
func (l *writeLoop) dismiss(p *peer, confVer uint64) {
	if !p.initialized() || !p.hasUnapplied() {
		l.destroy(p, confVer)
	}
}

// fromRemoved answers a vote request of a peer that was removed and does not know it.
func (l *writeLoop) fromRemoved(p *peer, msg *raft_serverpb.RaftMessage) bool {
	r := p.region.Load()
	if r == nil || msg.RegionEpoch == nil || msg.RegionEpoch.ConfVer >= r.RegionEpoch.ConfVer ||
		peerByID(r, msg.FromPeer.Id) != nil {
		return false
	}
	if t := raftpb.MessageType(msg.GetMessage().GetMsgType()); t == raftpb.MsgVote || t == raftpb.MsgPreVote {
		p.notifyRemoved(msg.FromPeer)
	}
	return true
}

// tickFollower has a peer ask whether it was removed while it was away. Voters ask their group by requesting votes. A learner does
// the same with a log that gets no vote. All others may have left the region too, so a leaderless peer also asks the placement driver.
func (p *peer) tickFollower() {
	region := p.region.Load()
	isLearner := peerByID(region, p.id).GetRole() == metapb.PeerRole_Learner // it never gives its leader up
	leaderless := region != nil && (isLearner && p.election.silentTicks > 0 || !isLearner && p.leaderID == raft.None)
	askPlacement, askGroup := p.election.tick(leaderless, askElections*p.store.cfg.ElectionTicks)
	if askPlacement {
		p.store.sup.goRun(func() { p.askPlacement(region) })
	}
	if !askGroup || !isLearner {
		return
	}
	for _, m := range region.Peers {
		if m.Id != p.id {
			p.send(&raftpb.Message{Type: raftpb.MsgPreVote, From: p.id, To: m.Id, Term: p.term + 1})
		}
	}
}

// isStaleAppendResponse reports whether m answers a message of an earlier term, and only carries the current one. A leader's
// raft would take it for an acknowledgment of index 0, and need a snapshot, which a region cannot make while it merges.
func (p *peer) isStaleAppendResponse(m *raftpb.Message) bool {
	return m.Type == raftpb.MsgAppResp && !m.Reject && m.Index == 0 && m.Term == p.raftState().Term
}

// askElections is how many elections' time of silence make a learner ask.
const askElections = 4

// askPlacement destroys the peer if the placement driver knows a later membership without it, or that its region is gone. region is
// what the peer knows.
func (p *peer) askPlacement(region *metapb.Region) {
	now, err := p.store.placement.RegionByID(p.store.sup.ctx, p.regionID)
	if err != nil {
		p.store.log.Debug("cannot ask for a region", "region", p.regionID, "err", err)
		return
	}
	if now == nil {
		p.removeIfOrphan(region)
	} else if now.GetRegionEpoch().GetConfVer() > region.RegionEpoch.ConfVer && peerByID(now, p.id) == nil {
		p.loop.post(func(l *writeLoop) { l.dismiss(p, now.RegionEpoch.ConfVer) })
	}
}

// createFor makes a peer without data for a message to a region that is not here: a membership change put it here. Nil
// if the message is stale, or its range is not free: part of another region here that is about to split, or still being
// cleared of a removed peer.
func (l *writeLoop) createFor(msg *raft_serverpb.RaftMessage) *peer {
	if msg.Message == nil || msg.IsTombstone || msg.RegionEpoch == nil || !mayCreate(raftpb.MessageType(msg.Message.MsgType)) {
		return nil
	}
	if stale, err := l.isTombstone(msg); stale || err != nil {
		if err != nil {
			l.store.sup.fail(err)
		}
		return nil
	}
	if l.store.regions.overlaps(msg.StartKey, msg.EndKey, 0) {
		if len(l.early) >= earlyMax {
			clear(l.early)
		}
		l.early[msg.RegionId] = msg
		return nil
	}
	p := l.store.newPeer(msg.RegionId, msg.ToPeer.Id)
	log, err := l.store.raftLog.Open(msg.RegionId)
	if err == nil {
		err = p.initCore(log)
	}
	if err != nil {
		l.store.sup.fail(err)
		return nil
	}
	l.peers[p.regionID] = p
	l.setTicking(p)
	l.store.regions.add(p)
	return p
}

// mayCreate tells whether a message of this type shows that its receiver belongs to the group.
func mayCreate(t raftpb.MessageType) bool {
	switch t {
	case raftpb.MsgApp, raftpb.MsgHeartbeat, raftpb.MsgVote, raftpb.MsgPreVote, raftpb.MsgSnap:
		return true
	}
	return false
}

// isTombstone tells whether the peer that a message is for was removed from here. If its region was merged away, the sender may
// be the last to know.
func (l *writeLoop) isTombstone(msg *raft_serverpb.RaftMessage) (bool, error) {
	raw, err := l.store.raftLog.Mark(msg.RegionId)
	if err != nil || raw == nil {
		return false, err
	}
	m, err := decodeMark(raw)
	if err != nil || !m.buries(msg.ToPeer.Id) {
		return false, err
	}
	if w := fromWire(msg.Message); m.state == markMerged && isVote(&w) {
		l.tellMerged(msg, m.region)
	}
	return true, nil
}

var errPeerRemoved = fmt.Errorf("%w: the peer was removed", storage.ErrUndetermined)

// destruction is a peer on its way out.
type destruction struct {
	mark     mark
	isMerged bool             // another region has its data
	parts    []*metapb.Region // new regions that take over some of its data, see Salvage
}

// destroy removes a peer. What it has already been told to apply comes first, for a split among it makes regions that
// live on, and is made durable, for nobody can repeat it once the log is gone:
//
//	apply loop: apply what waits -> flush the data -> write loop: bury -> clear the data -> give up the range
//
// A crash before it is buried brings the peer back, to be removed again.
func (l *writeLoop) destroy(p *peer, confVer uint64) {
	if p.stopped {
		return
	}
	l.retire(p, errPeerRemoved)
	m := mark{state: markTombstone, peerID: p.id, confVer: confVer}
	if !p.initialized() && p.snapshots.applying == nil {
		l.bury(p, m)
		return
	}
	p.toApply(applyTask{p: p, destroy: &destruction{mark: m}})
}

// retire ends a peer's part in its group. outcome is that of the proposals under way.
func (l *writeLoop) retire(p *peer, outcome error) {
	l.wake(p)
	p.stopped = true
	l.setTicking(p)
	gone := errRegionNotFound(p.regionID)
	p.proposals.onDeposed(gone)
	p.failReads(gone)
	p.reads.failConfirmed(gone)
	p.proposals.failInLog(outcome)
	p.checkReplications()
	p.snapshots.closeOutbound(l.store.log)
	p.role.Store(&role{term: p.term})
	l.store.regions.unlist(p)
	if p.isLeader {
		l.store.observer.OnLoss(p.regionID, nil)
	}
}

// bury replaces log and vote by the tombstone in one synced batch, and has the data cleared in the background.
func (l *writeLoop) bury(p *peer, m mark) {
	raw, err := m.encode()
	if err == nil {
		p.log.Destroy(l.batch)
		l.batch.SetMark(p.regionID, raw)
		err = l.commit()
	}
	if err != nil {
		l.store.sup.fail(err)
		return
	}
	delete(l.peers, p.regionID)
	if m.region == nil {
		l.store.regions.remove(p)
		return
	}
	l.store.repairs.clearLater(p, m.region, func() {
		if err := l.store.disk.clearData(p.regionID, m); err != nil {
			l.store.sup.fail(err)
			return
		}
		l.store.regions.remove(p)
	})
}

// startDestroy ends the applying of a removed peer and has its last state flushed.
func (l *applyLoop) startDestroy(a *applier, d *destruction) error {
	if err := l.commit(); err != nil {
		return err
	}
	a.gone = true
	if d.isMerged {
		l.store.merger.mergedAway.add(a.p)
		return nil
	}
	p, m := a.p, d.mark
	m.region = a.current
	l.store.flusher.whenDurable(func() {
		if len(d.parts) > 0 {
			l.store.finishSalvage(p, m, d.parts)
			return
		}
		p.loop.post(func(w *writeLoop) { w.bury(p, m) })
	})
	return nil
}

// dataFamilies are the families of regions' data, in the order of their bytes.
var dataFamilies = []storage.CF{
	storage.CFRawLock, storage.CFRawV2, storage.CFRawWrite, storage.CFDefault, storage.CFLock, storage.CFCommitMap, storage.CFRaw,
	storage.CFWrite,
}

func dataRanges(region *metapb.Region) []engine.Range {
	ranges := make([]engine.Range, 0, len(dataFamilies))
	for _, cf := range dataFamilies {
		ranges = append(ranges, engine.Range{CF: cf, Start: region.StartKey, End: region.EndKey})
	}
	return ranges
}

func localRanges(id uint64) []engine.Range {
	a, b, r := appliedKey(id), barrierKey(id), regionStateKey(id)
	return []engine.Range{
		{CF: cfLocal, Start: a, End: append(appliedKey(id), 0)},
		{CF: cfLocal, Start: b, End: append(barrierKey(id), 0)},
		{CF: cfLocal, Start: r, End: append(regionStateKey(id), 0)},
	}
}
