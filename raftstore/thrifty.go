package raftstore

import (
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"go.etcd.io/raft/v3/raftpb"
)

// This file reduces the messages and syncs of replication. It only delays messages, or drops one that a later one supersedes, so
// raft's guarantees are unaffected.
//
// Commit indexes. Raft sends each follower an empty append whenever the commit index advances, and the follower responds. That
// doubles the messages of a write. The leader holds such an append back until the next tick, and drops it if an append with entries
// carries the index first. A follower therefore applies a write up to a tick late. It learns at once of commands other than writes,
// and of the index that one of its reads waits for. A part of an atomic write also needs the commit indexes of other regions.
//
// Thrifty appends. Of three voters, one follower completes the quorum. The leader sends its appends at once to the follower that
// was last the first to acknowledge an entry. The transport may delay those of the other by a few milliseconds, so that it receives
// and syncs many together. If the first follower stalls, the other one overtakes it and takes its place.

// follower is a leader's state for another peer, in addition to raft's progress.
type follower struct {
	snapshotAt time.Time // when its last snapshot was sent
	commitSent uint64    // the greatest commit index in an append
	readIndex  uint64    // the greatest index that its reads have been told to wait for
	deferred   *raftpb.Message
	room       raftpb.Message // for deferred
}

// followerSet is a leader's replication state in one term, in addition to raft's progress. The write loop owns it.
//
// Invariants:
//   - A follower has at most one deferred append, and the next append supersedes it.
//   - No append is deferred while the follower lacks the commit index of an admin command, a checkpoint or one of its reads.
type followerSet struct {
	byID           map[uint64]*follower
	lastCheckpoint uint64       // index of the last committed checkpoint
	acknowledged   uint64       // the greatest index that a follower has acknowledged
	syncReports    []syncReport // in log order; see followerack.go
}

func (s *followerSet) reset()                    { *s = followerSet{} }
func (s *followerSet) onCheckpoint(index uint64) { s.lastCheckpoint = index }

func (s *followerSet) get(id uint64) *follower {
	f := s.byID[id]
	if f == nil {
		if s.byID == nil {
			s.byID = map[uint64]*follower{}
		}
		f = new(follower)
		s.byID[id] = f
	}
	return f
}

func (s *followerSet) onReadIndex(id, index uint64) {
	f := s.get(id)
	f.readIndex = max(f.readIndex, index)
}

// onAppend reports whether it has deferred an outgoing append.
func (s *followerSet) onAppend(m *raftpb.Message, deferrable bool, adminIndex uint64) (deferred bool) {
	f := s.get(m.To)
	if deferrable && m.Commit > f.commitSent && f.commitSent >= max(adminIndex, s.lastCheckpoint, f.readIndex) {
		f.room, f.deferred = *m, &f.room
		return true
	}
	f.commitSent, f.deferred = m.Commit, nil
	return false
}

// takeDeferred returns the append that is deferred for a peer, or nil. The caller sends it.
func (s *followerSet) takeDeferred(id uint64) (m *raftpb.Message) {
	if f := s.byID[id]; f != nil && f.deferred != nil {
		m, f.commitSent, f.deferred = f.deferred, f.deferred.Commit, nil
	}
	return m
}

// onAcknowledged reports whether this is the first acknowledgement of an entry.
func (s *followerSet) onAcknowledged(index uint64) (first bool) {
	first, s.acknowledged = index > s.acknowledged, max(index, s.acknowledged)
	return first
}

// deferCommit reports whether m only announces a commit index and has been held back. It is called for each outgoing message.
func (p *peer) deferCommit(m *raftpb.Message) bool {
	switch {
	case !p.isLeader:
	case m.Type == raftpb.MsgReadIndexResp:
		p.followers.onReadIndex(m.To, m.Index)
		p.sendDeferred(m.To)
		if p.parts.lastLinked > p.resolver.recorded {
			p.loop.announceParts()
		}
	case m.Type == raftpb.MsgApp && p.followers.onAppend(m, len(m.Entries) == 0 && p.adminCommandsApplied(), p.proposals.adminIndex):
		p.loop.defersParts = p.loop.defersParts || p.parts.lastLinked > p.resolver.recorded
		return true
	}
	return false
}

func (p *peer) sendDeferred(to uint64) {
	if m := p.followers.takeDeferred(to); m != nil {
		p.transmit(m)
	}
}

// sendDeferredCommits sends the commit indexes that no append has carried since the last tick.
func (p *peer) sendDeferredCommits() {
	for _, m := range p.descriptor().GetPeers() { // in a deterministic order
		p.sendDeferred(m.Id)
	}
}

// announceParts sends the deferred commit indexes that followers need to resolve atomic writes.
func (l *writeLoop) announceParts() {
	if !l.defersParts {
		return
	}
	l.defersParts = false
	for _, p := range l.active {
		if p.parts.lastLinked > p.resolver.recorded {
			p.sendDeferredCommits()
		}
	}
}

// announceCheckpoints has followers learn at once of checkpoints among committed entries, because a consistency check waits.
func (p *peer) announceCheckpoints(committed []raftpb.Entry) {
	if len(p.followers.byID) == 0 {
		return
	}
	for i := range committed {
		if h, ok := entryHeader(&committed[i]); ok && h.isCheckpoint() {
			p.followers.onCheckpoint(committed[i].Index)
			p.sendDeferredCommits()
		}
	}
}

// noteAcknowledgement ranks the sender's store first if m is the first acknowledgement of an entry.
func (p *peer) noteAcknowledgement(from *metapb.Peer, m *raftpb.Message) {
	if p.isLeader && m.Type == raftpb.MsgAppResp && !m.Reject && m.Term == p.term && p.followers.onAcknowledged(m.Index) {
		p.loop.acknowledgements++
		p.loop.lastFirst[from.StoreId] = p.loop.acknowledgements
	}
}

// mayDelay reports whether m is an append that the quorum is not expected to need. The ranking of stores is shared by the regions
// of a write loop, so that they delay appends to the same store.
func (p *peer) mayDelay(m *raftpb.Message, to *metapb.Peer) bool {
	if m.Type != raftpb.MsgApp || len(m.Entries) == 0 || !hasThreeVoters(p.descriptor()) {
		return false
	}
	if slices.ContainsFunc(p.followers.syncReports, func(r syncReport) bool { return r.follower == m.To }) { // a client waits for it
		return false
	}
	overtaken := false
	for _, other := range p.descriptor().GetPeers() {
		overtaken = overtaken || other.Id != p.id && p.loop.lastFirst[other.StoreId] > p.loop.lastFirst[to.StoreId]
	}
	return overtaken
}
