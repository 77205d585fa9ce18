package raftstore

import (
	"context"
	"log/slog"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"github.com/stretchr/testify/require"
)

// atOnce runs tasks when they are given. Nobody may wait.
type atOnce struct{}

func (atOnce) Go(f func())                        { f() }
func (atOnce) Await(context.Context, func() bool) { panic("a task has to wait") }

// sent keeps what a store sends.
type sent struct {
	noTransport
	msgs []*raft_serverpb.RaftMessage
}

func (s *sent) Send(msg *raft_serverpb.RaftMessage) { s.msgs = append(s.msgs, msg) }

// startStepped starts a store without goroutines until the test ends. It is bootstrapped with region, unless that is nil.
func startStepped(t *testing.T, cfg Config, deps Deps, region *metapb.Region) (*Store, *Stepper) {
	d := openDisk(t, vfs.NewMem())
	deps.Data, deps.Log, deps.Tasks, deps.Logger = d.data, d.log, atOnce{}, slog.New(slog.DiscardHandler)
	s, err := Open(cfg, deps)
	require.NoError(t, err)
	s.openedAt = s.openedAt.Add(-s.cfg.leaseDuration()) // or it would not vote yet
	if region != nil {
		require.NoError(t, s.Bootstrap(region))
	}
	st, err := s.StartStepped()
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, st.Stop())
		d.close(t)
	})
	runAll(t, st)
	return s, st
}

// runAll takes steps until none is due.
func runAll(t *testing.T, st *Stepper) {
	for due := st.Due(nil); len(due) > 0; due = st.Due(nil) {
		require.NoError(t, st.Do(due[0]))
	}
}

// A split may put a voter on a store that has no data of it yet. When its leader is gone, the others need its vote.
func TestPeerWithoutDataVotes(t *testing.T) {
	out := &sent{}
	s, st := startStepped(t, Config{StoreID: 1}, Deps{Transport: out}, nil)
	hear := func(from uint64, m eraftpb.MessageType, term uint64) {
		s.Receive(&raft_serverpb.RaftMessage{
			RegionId: 1, FromPeer: &metapb.Peer{Id: from, StoreId: from}, ToPeer: &metapb.Peer{Id: 11, StoreId: 1},
			RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1},
			Message:     &eraftpb.Message{MsgType: m, From: from, To: 11, Term: term, Index: initialIndex, LogTerm: initialTerm},
		})
		runAll(t, st)
	}
	answer := func() eraftpb.MessageType { return out.msgs[len(out.msgs)-1].Message.MsgType }

	hear(2, eraftpb.MessageType_MsgHeartbeat, 6)
	hear(3, eraftpb.MessageType_MsgRequestPreVote, 7)
	require.Equal(t, eraftpb.MessageType_MsgHeartbeatResponse, answer(), "the leader has been heard of")
	for range s.cfg.ElectionTicks {
		st.Tick()
		runAll(t, st)
	}
	hear(3, eraftpb.MessageType_MsgRequestPreVote, 7)
	require.Equal(t, eraftpb.MessageType_MsgRequestPreVoteResponse, answer())
}

// A learner that was removed while it was away asks the others, which know it, and is told.
func TestSilentLearnerAsks(t *testing.T) {
	region := testRegion()
	region.Peers[0].Role = metapb.PeerRole_Learner
	region.Peers = append(region.Peers, &metapb.Peer{Id: 3, StoreId: 3})
	out := &sent{}
	s, st := startStepped(t, Config{StoreID: 1}, Deps{Transport: out}, region)
	for range askElections * s.cfg.ElectionTicks {
		require.Empty(t, out.msgs)
		st.Tick()
		runAll(t, st)
	}
	require.Len(t, out.msgs, 1)
	require.Equal(t, uint64(3), out.msgs[0].ToPeer.Id)

	s.Receive(&raft_serverpb.RaftMessage{
		RegionId: 1, FromPeer: region.Peers[1], ToPeer: region.Peers[0], IsTombstone: true,
		RegionEpoch: &metapb.RegionEpoch{ConfVer: 2, Version: 1},
	})
	runAll(t, st)
	require.Empty(t, s.Regions())
}

// A peer that is removed while its last change waits for the disk goes once that is durable, also if the store has nothing else to do.
func TestRemovedWhileTasksAreHeld(t *testing.T) {
	s, st := startStepped(t, Config{StoreID: 1}, Deps{Transport: noTransport{}}, testRegion())
	p, l := s.regions.get(1), s.loopOf(1)
	l.post(func(l *writeLoop) {
		p.log.RequireSync(l.batch)
		p.hold(applyTask{p: p})
		l.touch(p)
	})
	require.NoError(t, st.Do(Step{Kind: WriteStep, Loop: int(1 % len(s.writeLoops))}))
	require.Equal(t, 1, p.held)
	l.post(func(l *writeLoop) { l.destroy(p, 2) })
	runAll(t, st)
	require.Empty(t, l.peers)
}

// An apply task that pauses, as for an ingestion, reports its progress to the peer before raft hears of it. The log must keep those
// entries, because raft reads them when it starts an election.
func TestLogKeepsWhatRaftHasNotApplied(t *testing.T) {
	region, leader := testRegion(), &metapb.Peer{Id: 3, StoreId: 3}
	region.Peers = append(region.Peers, leader)
	out := &sent{}
	s, st := startStepped(t, Config{StoreID: 1, LogKeepBytes: 1}, Deps{Transport: out}, region)
	const term, index = initialTerm + 1, initialIndex + 1
	p := s.regions.get(region.Id)
	hear := func(m *eraftpb.Message) {
		m.From, m.To, m.Term = leader.Id, p.id, term
		s.Receive(&raft_serverpb.RaftMessage{
			RegionId: region.Id, FromPeer: leader, ToPeer: p.self(), RegionEpoch: region.RegionEpoch, Message: m,
		})
		require.NoError(t, st.Do(Step{Kind: WriteStep}))
	}
	entries := []*eraftpb.Entry{{Term: term, Index: index}}
	hear(&eraftpb.Message{MsgType: eraftpb.MessageType_MsgAppend, Index: initialIndex, LogTerm: initialTerm, Entries: entries})
	runAll(t, st)
	hear(&eraftpb.Message{MsgType: eraftpb.MessageType_MsgHeartbeat, Commit: index})
	for _, task := range p.apply.box.take(nil) {
		task.responses = nil // they stay with the paused rest
		task.handOver()
	}
	runAll(t, st)
	require.EqualValues(t, index, p.appliedIndex)
	p.loop.post(func(l *writeLoop) { l.compact(p, index) })
	hear(&eraftpb.Message{MsgType: eraftpb.MessageType_MsgTimeoutNow})
	runAll(t, st)
	require.Equal(t, eraftpb.MessageType_MsgRequestVote, out.msgs[len(out.msgs)-1].Message.MsgType)
}

// A follower answers a delayed append of an earlier term with its own term and no index. That must not restart its replication.
func TestLeaderIgnoresAnswerToEarlierTerm(t *testing.T) {
	region := testRegion()
	region.Peers = append(region.Peers, &metapb.Peer{Id: 3, StoreId: 3}, &metapb.Peer{Id: 4, StoreId: 4})
	s, st := startStepped(t, Config{StoreID: 1}, Deps{Transport: &sent{}}, region)
	p := s.regions.get(region.Id)
	hear := func(kind eraftpb.MessageType, term uint64) {
		s.Receive(&raft_serverpb.RaftMessage{
			RegionId: region.Id, FromPeer: region.Peers[1], ToPeer: region.Peers[0], RegionEpoch: region.RegionEpoch,
			Message: &eraftpb.Message{MsgType: kind, From: 3, To: p.id, Term: term},
		})
		runAll(t, st)
	}
	for range 2 * s.cfg.ElectionTicks {
		st.Tick()
		runAll(t, st)
	}
	hear(eraftpb.MessageType_MsgRequestPreVoteResponse, p.term+1)
	hear(eraftpb.MessageType_MsgRequestVoteResponse, p.term)
	require.True(t, p.isLeader)
	before := p.rn.Status().Progress[3]
	hear(eraftpb.MessageType_MsgAppendResponse, p.term)
	require.Equal(t, before.String(), new(p.rn.Status().Progress[3]).String())
}
