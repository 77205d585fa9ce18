package raftstore

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/storage"
)

// Committed entries claim the proposals in them and those of earlier terms, but no later ones.
func TestProposalQueueClaims(t *testing.T) {
	entry := func(term, seq uint64, count int) raftpb.Entry {
		payload := appendHeader(nil, header{kind: kindWrite})
		seal(payload, count, seq)
		return raftpb.Entry{Term: term, Data: payload}
	}
	for name, c := range map[string]struct {
		entries      []raftpb.Entry
		claimed      int
		adminApplied bool
	}{
		"earlier term":       {[]raftpb.Entry{entry(4, 9, 1)}, 0, false},
		"merged writes":      {[]raftpb.Entry{entry(5, 1, 2)}, 2, false},
		"start of a term":    {[]raftpb.Entry{entry(5, 1, 2), {Term: 7}}, 3, false},
		"admin command":      {[]raftpb.Entry{entry(7, 4, 1)}, 4, true},
		"replaced by others": {[]raftpb.Entry{{Term: 8}}, 5, true},
	} {
		var q proposalQueue
		for _, pr := range []proposal{{term: 5}, {term: 5}, {term: 5, alone: true}, {term: 7, kind: kindSplit}, {term: 7}} {
			pr.kind = cmp.Or(pr.kind, kindWrite)
			q.enqueue(&pr)
		}
		for group := q.nextGroup(); group != nil; group = q.nextGroup() {
			q.number(group, 1, group[0].term)
			q.track(group)
		}
		require.Len(t, q.claim(c.entries), c.claimed, name)
		require.Equal(t, c.adminApplied, q.adminApplied(7, 0), name)
	}
}

// Proposals that wait too long fail: admin commands that are delayed, and the entries of a deposed leader.
func TestProposalQueueTimeouts(t *testing.T) {
	var q proposalQueue
	change, write := &proposal{change: &raftpb.ConfChangeV2{}, done: make(chan error, 1)}, &proposal{done: make(chan error, 1)}
	require.True(t, q.delay(change))
	require.False(t, q.delay(change))
	q.track([]*proposal{write})
	for _, expired := range []bool{false, false, true} {
		q.tickOrphans(2)
		require.Equal(t, expired, q.tickDelayed(2))
		require.Equal(t, expired, q.empty())
	}
	require.Error(t, <-change.done)
	require.ErrorIs(t, <-write.done, storage.ErrUndetermined)
}
