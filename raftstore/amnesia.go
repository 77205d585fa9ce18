package raftstore

import (
	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/raftstore/raftlog"
)

// A leader's heartbeat never has a commit index beyond what the follower has acknowledged. One that does proves that the follower
// has lost entries: its store runs on an older copy of its directory. The placement driver refuses most such stores, but it cannot
// recognize a copy from the last seconds. Raft would panic. Instead the peer:
//
//   - ends the leader's term, because only a new leader probes its log again and sends what is missing;
//   - does not campaign until it has those entries again, and votes only for a candidate that is certain to have all that it may
//     have acknowledged: that leader, or one with an entry of a later term. Without these votes, no leader might be elected.

// debt describes the entries that a peer has lost.
type debt struct {
	index        uint64 // that the log had reached, at least
	leader, term uint64 // the latest leader that has shown a loss
}

// raise records a heartbeat that shows a loss, and reports whether more is lost than was known.
func (d *debt) raise(m *raftpb.Message) (more bool) {
	if m.Term > d.term {
		d.leader, d.term = m.From, m.Term
	}
	more, d.index = m.Commit > d.index, max(m.Commit, d.index)
	return more
}

func (d *debt) forgive() { *d = debt{} }

// outstanding reports whether the log still lacks entries that the peer is known to have acknowledged.
func (d *debt) outstanding(log *raftlog.Storage) bool {
	last, _ := log.LastIndex()
	return last < d.index
}

func asksForVote(m *raftpb.Message) bool {
	return m.Type == raftpb.MsgVote || m.Type == raftpb.MsgPreVote
}

// screenForAmnesia reports whether a message must not reach raft because the peer has lost entries.
func (p *peer) screenForAmnesia(m *raftpb.Message) (drop bool) {
	switch m.Type {
	case raftpb.MsgVote, raftpb.MsgPreVote:
		return p.owed.outstanding(p.log) && m.LogTerm <= p.owed.term && (m.From != p.owed.leader || m.Index < p.owed.index)
	case raftpb.MsgHeartbeat:
		last, _ := p.log.LastIndex()
		if m.Commit <= last {
			return false
		}
		if p.owed.raise(m) {
			p.store.log.Error("replica has lost acknowledged entries; the directory is an older copy. Fetching them again",
				"region", p.regionID, "last", last, "acknowledged", m.Commit)
		}
		if m.Term < p.raftState().Term {
			return false // raft answers with its own term, and ignores the index
		}
		p.step(raftpb.Message{Type: raftpb.MsgHeartbeat, From: m.From, To: m.To, Term: m.Term + 1})
		p.step(raftpb.Message{Type: raftpb.MsgForgetLeader})
		p.loop.touch(p)
		return true
	}
	return false
}
