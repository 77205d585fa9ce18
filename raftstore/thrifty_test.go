package raftstore

// These tests step three stores and count the appends that the leader sends.

import (
	"testing"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/storage"
)

// steppedGroup is a region with voters on stores 1 to 3, and their transport. Store 1 leads.
type steppedGroup struct {
	noTransport
	t        *testing.T
	steppers []*Stepper                              // by store ID - 1
	queued   map[uint64][]*raft_serverpb.RaftMessage // by destination
	flushed  []*raft_serverpb.RaftMessage
	stalled  uint64 // the store that takes no steps
	deaf     uint64 // the store whose heartbeats are lost

	emptyAppends int
}

func newSteppedGroup(t *testing.T) *steppedGroup {
	g := &steppedGroup{t: t, queued: map[uint64][]*raft_serverpb.RaftMessage{}}
	for id := range uint64(3) {
		region := testRegion()
		region.Peers = []*metapb.Peer{{Id: 11, StoreId: 1}, {Id: 12, StoreId: 2}, {Id: 13, StoreId: 3}}
		_, st := startStepped(t, Config{StoreID: id + 1}, Deps{Transport: g}, region)
		g.steppers = append(g.steppers, st)
	}
	g.run()
	for !g.peer(1).role.Load().ready {
		g.tick()
	}
	g.tick()
	g.emptyAppends = 0
	return g
}

func (g *steppedGroup) peer(store uint64) *peer { return g.steppers[store-1].s.regions.get(1) }

func (g *steppedGroup) Send(msg *raft_serverpb.RaftMessage)      { g.flushed = append(g.flushed, msg) }
func (g *steppedGroup) SendLater(msg *raft_serverpb.RaftMessage) { g.Queue(msg) }

func (g *steppedGroup) Queue(msg *raft_serverpb.RaftMessage) {
	if msg.Message.MsgType == eraftpb.MessageType_MsgAppend && len(msg.Message.Entries) == 0 {
		g.emptyAppends++
	}
	g.queued[msg.ToPeer.StoreId] = append(g.queued[msg.ToPeer.StoreId], msg)
}

func (g *steppedGroup) Flush(store uint64) {
	g.flushed = append(g.flushed, g.queued[store]...)
	delete(g.queued, store)
}

// run takes steps and delivers flushed messages until nothing is left to do.
func (g *steppedGroup) run() {
	for more := true; more; more = len(g.flushed) > 0 {
		msgs := g.flushed
		g.flushed = nil
		for _, msg := range msgs {
			if to := msg.ToPeer.StoreId; to != g.deaf || msg.Message.GetMsgType() != eraftpb.MessageType_MsgHeartbeat {
				g.steppers[to-1].s.Receive(msg)
			}
		}
		for _, st := range g.steppers {
			if st.s.cfg.StoreID != g.stalled {
				runAll(g.t, st)
			}
		}
	}
}

// endDelay delivers the messages of SendLater.
func (g *steppedGroup) endDelay() {
	g.Flush(2)
	g.Flush(3)
	g.run()
}

// tick advances the leader's clock.
func (g *steppedGroup) tick() {
	g.steppers[0].Tick()
	g.run()
	g.endDelay()
}

// write submits a write and reports whether it was acknowledged without the delayed messages.
func (g *steppedGroup) write() (acknowledged bool) {
	mods := []storage.Modify{{Op: storage.OpPut, CF: storage.CFDefault, Key: []byte("k"), Value: []byte("v")}}
	outcome, err := g.steppers[0].s.Submit(storage.Region{ID: 1}, mods, storage.WriteOptions{})
	require.NoError(g.t, err)
	g.run()
	return len(outcome) > 0 && <-outcome == nil
}

// lag returns by how many entries a store's data is behind the leader's.
func (g *steppedGroup) lag(store uint64) int {
	return int(g.peer(1).applied.Load() - g.peer(store).applied.Load())
}

func TestCommitIndexTravelsWithNextAppendOrTick(t *testing.T) {
	g := newSteppedGroup(t)
	for range 10 {
		require.True(t, g.write())
		g.endDelay()
		require.Equal(t, []int{1, 1}, []int{g.lag(2), g.lag(3)})
	}
	require.Zero(t, g.emptyAppends)
	g.tick()
	require.Equal(t, []int{2, 0, 0}, []int{g.emptyAppends, g.lag(2), g.lag(3)})
}

func TestFollowerReadDoesNotWaitForTick(t *testing.T) {
	g := newSteppedGroup(t)
	// The heartbeat that confirms the leader also carries the commit index. Without it, the deferred append has to be flushed.
	for _, c := range []struct{ store, deaf uint64 }{{2, 0}, {3, 0}, {2, 2}, {3, 3}} {
		store := c.store
		g.deaf = c.deaf
		require.True(t, g.write())
		require.Positive(t, g.lag(store))
		p, rd := g.peer(store), newRead(storage.ReadOptions{}, true)
		p.loop.box.put(event{p: p, read: rd})
		g.run()
		require.Len(t, rd.done, 1)
		require.NoError(t, <-rd.done)
		require.Zero(t, g.lag(store))
	}
}

// Flow control can make raft announce a commit index to a follower after the response to its read.
func TestCommitIndexIsNotDeferredWhileReadWaits(t *testing.T) {
	g := newSteppedGroup(t)
	p := g.peer(1)
	next := p.committed.Load() + 1
	require.False(t, p.deferCommit(&raftpb.Message{Type: raftpb.MsgReadIndexResp, To: 12, Index: next}))
	require.False(t, p.deferCommit(&raftpb.Message{Type: raftpb.MsgApp, To: 12, Commit: next}))
	require.True(t, p.deferCommit(&raftpb.Message{Type: raftpb.MsgApp, To: 12, Commit: next + 1}))
}

func TestFollowersApplyAdminCommandsAndCheckpointsAtOnce(t *testing.T) {
	g := newSteppedGroup(t)
	p := g.peer(1)
	epoch := p.region.Load().RegionEpoch
	for _, h := range []header{
		{kind: kindFinishFlashback, version: epoch.Version, confVer: epoch.ConfVer},
		{kind: kindWrite, version: epoch.Version, confVer: checkpointConfVer},
	} {
		require.True(t, g.write())
		pr := &proposal{payload: appendHeader(nil, h), kind: h.kind, version: h.version, done: make(chan error, 1)}
		g.steppers[0].s.router.submit(p, pr)
		g.run()
		require.Len(t, pr.done, 1)
		require.Equal(t, []int{0, 0}, []int{g.lag(2), g.lag(3)})
	}
}

func TestDelayedFollowerReplacesStalledOne(t *testing.T) {
	g := newSteppedGroup(t)
	for range 5 {
		require.True(t, g.write())
	}
	require.Empty(t, g.queued[2])
	require.Len(t, g.queued[3], 5)
	g.stalled = 2
	require.False(t, g.write())
	g.endDelay()
	require.True(t, g.write())
	require.Empty(t, g.queued[3])
	require.NotEmpty(t, g.queued[2])
}
