package raftstore

import (
	"fmt"

	"github.com/pingcap/kvproto/pkg/metapb"
	"go.etcd.io/raft/v3/raftpb"
)

// A leader has all committed entries, unless it was elected by replicas on older copies of their directories, or after an unsafe
// recovery. Raft assumes that it has: it answers an append below its commit index with that index, without comparing terms. The
// leader would count this for entries that the peer does not have, and could never repair its log.

// screenForFork reports whether a message must not reach raft because it contradicts a committed entry. role is that of the
// peer according to the sender. A voter stops its store, which may have the only copy of acknowledged writes. Other peers are
// rebuilt: an unsafe recovery elects a leader without asking them.
func (p *peer) screenForFork(m *raftpb.Message, role metapb.PeerRole) (drop bool) {
	hs := p.log.HardState()
	if m.Type != raftpb.MsgApp || m.Index > hs.Commit || m.Term < hs.Term {
		return false
	}
	index, term := m.Index, m.LogTerm
	if n := min(uint64(len(m.Entries)), hs.Commit-m.Index); n > 0 {
		index, term = m.Entries[n-1].Index, m.Entries[n-1].Term
	}
	at := max(index, p.log.Truncated())
	own, err := p.log.Term(at)
	switch {
	case err != nil:
		p.store.sup.fail(fmt.Errorf("region %d: term of committed entry %d: %w", p.regionID, at, err))
	case term == own || term < own && index < at:
		return false
	case role == metapb.PeerRole_Voter:
		p.store.sup.fail(fmt.Errorf("region %d has gone on from older copies of other stores' directories, without entries "+
			"up to %d that are committed here: acknowledged writes are missing there. Keep this directory if you need them",
			p.regionID, hs.Commit))
	case !p.diverged.Load():
		p.store.log.Error("replica has committed entries that its leader lacks, and will be replaced", "region", p.regionID)
		p.store.repairs.discarded.Store(true)
		p.setDiverged()
	}
	return true
}
