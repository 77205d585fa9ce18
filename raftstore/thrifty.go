package raftstore

import (
	"slices"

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
	commitSent uint64 // the greatest commit index in an append
	readIndex  uint64 // the greatest index that its reads have been told to wait for
	deferred   *raftpb.Message
	room       raftpb.Message // for deferred
}

// leaderState is the replication state of a leader in one term. The write loop owns it.
type leaderState struct {
	followers      map[uint64]*follower // by peer ID
	lastCheckpoint uint64               // index of the last committed checkpoint
	acknowledged   uint64               // the greatest index that a follower has acknowledged
	syncReports    []syncReport         // in log order
	atomicLeader
}

func (p *peer) follower(id uint64) *follower {
	f := p.followers[id]
	if f == nil {
		if p.followers == nil {
			p.followers = map[uint64]*follower{}
		}
		f = new(follower)
		p.followers[id] = f
	}
	return f
}

// deferCommit reports whether m only announces a commit index and has been held back. It is called for each outgoing message.
func (p *peer) deferCommit(m *raftpb.Message) bool {
	if !p.isLeader || m.Type != raftpb.MsgApp && m.Type != raftpb.MsgReadIndexResp {
		return false
	}
	f := p.follower(m.To)
	switch {
	case m.Type == raftpb.MsgReadIndexResp:
		f.readIndex = max(f.readIndex, m.Index)
		p.sendDeferred(f)
		if p.lastLinked > p.recorded {
			p.loop.announceParts()
		}
	case len(m.Entries) == 0 && m.Commit > f.commitSent && p.adminCommandsApplied() &&
		f.commitSent >= max(p.reshaped, p.lastCheckpoint, f.readIndex):
		f.room, f.deferred = *m, &f.room
		p.loop.defersParts = p.loop.defersParts || p.lastLinked > p.recorded
		return true
	default:
		f.commitSent, f.deferred = m.Commit, nil
	}
	return false
}

func (p *peer) sendDeferred(f *follower) {
	if m := f.deferred; m != nil {
		f.commitSent, f.deferred = m.Commit, nil
		p.transmit(m)
	}
}

// sendDeferredCommits sends the commit indexes that no append has carried since the last tick.
func (p *peer) sendDeferredCommits() {
	for _, m := range p.descriptor().GetPeers() { // in a deterministic order
		if f := p.followers[m.Id]; f != nil {
			p.sendDeferred(f)
		}
	}
}

// announceParts sends the deferred commit indexes that followers need to resolve atomic writes.
func (l *writeLoop) announceParts() {
	if !l.defersParts {
		return
	}
	l.defersParts = false
	for _, p := range l.active {
		if p.lastLinked > p.recorded {
			p.sendDeferredCommits()
		}
	}
}

// announceCheckpoints has followers learn at once of checkpoints among committed entries, because a consistency check waits.
func (p *peer) announceCheckpoints(committed []raftpb.Entry) {
	if len(p.followers) == 0 {
		return
	}
	for i := range committed {
		if h, ok := entryHeader(&committed[i]); ok && h.isCheckpoint() {
			p.lastCheckpoint = committed[i].Index
			p.sendDeferredCommits()
		}
	}
}

// noteAcknowledgement ranks the sender's store first if m is the first acknowledgement of an entry.
func (p *peer) noteAcknowledgement(from *metapb.Peer, m *raftpb.Message) {
	if p.isLeader && m.Type == raftpb.MsgAppResp && !m.Reject && m.Term == p.term && m.Index > p.acknowledged {
		p.acknowledged = m.Index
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
	if slices.ContainsFunc(p.syncReports, func(r syncReport) bool { return r.follower == m.To }) { // a client waits for it
		return false
	}
	overtaken := false
	for _, other := range p.descriptor().GetPeers() {
		overtaken = overtaken || other.Id != p.id && p.loop.lastFirst[other.StoreId] > p.loop.lastFirst[to.StoreId]
	}
	return overtaken
}
