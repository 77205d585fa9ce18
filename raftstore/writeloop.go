package raftstore

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/raftstore/raftlog"
)

// writeLoop owns the raft nodes of its regions and writes their logs. All of its work happens in turn, a step function
// that one goroutine calls; nothing else touches a peer's core. A turn takes what the mailbox holds, steps the raft
// nodes, and then repeats rounds until no node has work:
//
//	collect Ready of all touched peers -> send what may leave before it is durable (appends to followers)
//	                                   -> hand committed entries to the apply loops
//	one raft log batch, at most one sync
//
// The loop does not wait for the sync: the log syncer does, a goroutine that hands the batch back to the mailbox. Then what had
// to wait is delivered: votes, acknowledgements, the leader's own. Raft is told of syncs in their order, and nothing that it
// wants to say after an append is said before all batches up to that one are durable. Snapshots, and changes of members and
// bounds, go to the apply loops only then (see logWrite for all of it).
//
// While the log syncs, events gather in the mailbox: they share the next batch.
type writeLoop struct {
	store   *Store
	box     *mailbox[event]
	ticks   atomic.Bool  // a tick is due
	ticking atomic.Int32 // peers that need ticks
	sharing atomic.Int32 // companions
	inbound atomic.Int64 // messages in the mailbox

	peers   map[uint64]*peer
	active  []*peer // those that need ticks, see peer.ticksAt
	batch   *raftlog.Batch
	now     time.Time
	touched []*peer
	spare   []*peer
	waiting []delivery // for the sync of this round
	outbox  outbox

	visits      uint64  // counts the traversals of atomic writes
	resolvable  []*peer // peers whose pending entries are examined at the end of the round
	defersParts bool    // a deferred commit index may keep a follower from resolving a part; see thrifty.go

	inFlight    []*logWrite // batches that are not known to be durable, in the order of their start
	spareWrites []*logWrite
	events      int                 // taken since the last batch was started
	starts      *mailbox[*logWrite] // to the log starter
	starting    sync.Mutex          // held by who gives batches to the engine
	startable   []*logWrite         // its room for them
	syncs       *mailbox[*logWrite] // to the log syncer
	stuck       bool                // the first of them takes too long: the disk hangs
	held        []applyTask         // for when this round's batch is durable, see peer.toApply
	syncTimes   syncTimes

	deferred      *mailbox[event] // proposals that wait for another one; see deferred.go
	spareDeferred []event

	early map[uint64]*raft_serverpb.RaftMessage

	acknowledgements uint64            // that were the first of their entry; see thrifty.go
	lastFirst        map[uint64]uint64 // by store ID: acknowledgements at that store's last one

	companions map[uint64]*remoteStore // by store id, see hibernate.go
	storeTicks int                     // calls of tickRemoteStores

	slowdown int // at the last tick; see slowdown.go
}

// event is an item of a write loop's mailbox: a function to run in the loop, or the frequent kinds, spelled out.
type event struct {
	p        *peer
	proposal *proposal
	whole    *atomicWrite
	read     *read
	applied  *appliedEvent
	msg      *raft_serverpb.RaftMessage
	synced   *logWrite
	call     func(l *writeLoop)
}

// inboundMax bounds the messages from other stores that a mailbox holds; raft repeats what is lost.
const inboundMax = 1 << 14

// earlyMax bounds the messages kept for regions that a split here is about to create.
const earlyMax = 1024

func newWriteLoop(s *Store) *writeLoop {
	return &writeLoop{
		store:    s,
		slowdown: 1,
		outbox:   newOutbox(s.transport),
		box:      newMailbox[event](),
		peers:    map[uint64]*peer{},
		batch:    s.raftLog.NewBatch(),
		starts:   newMailbox[*logWrite](),
		syncs:    newMailbox[*logWrite](),
		early:    map[uint64]*raft_serverpb.RaftMessage{},

		deferred:   newMailbox[event](),
		lastFirst:  map[uint64]uint64{},
		companions: map[uint64]*remoteStore{},
	}
}

// run is the loop's goroutine.
func (l *writeLoop) run() {
	defer l.abandon()
	var spare []event
	for {
		select {
		case <-l.store.sup.stopping:
			return
		case <-l.box.wake:
		}
		events := l.box.take(spare)
		if err := l.turn(l.store.clock.Now(), events); err != nil {
			l.store.sup.fail(err)
			return
		}
		spare = events
	}
}

// abandon tells who waits for a proposal that the store has stopped.
func (l *writeLoop) abandon() {
	err := l.store.sup.stoppedError()
	for _, e := range append(l.box.close(), l.deferred.close()...) {
		if e.proposal != nil {
			e.proposal.finish(err)
		}
		if e.whole != nil {
			e.whole.reject(err)
		}
	}
	for _, p := range l.peers {
		p.proposals.abandon(err)
	}
	held := l.held // if the turn has failed
	for _, w := range l.inFlight {
		held = append(held, w.held...)
	}
	for i := range held {
		abandonAll(held[i].proposals, err)
	}
}

// receive takes a message from another store, dropping it when the mailbox is full.
func (l *writeLoop) receive(msg *raft_serverpb.RaftMessage) {
	l.store.health.noteUsage(msg.FromPeer.StoreId, msg.DiskUsage)
	if l.refusesTransfer(msg) {
		return
	}
	if l.inbound.Add(1) > inboundMax {
		l.inbound.Add(-1)
		return
	}
	l.box.put(event{msg: msg})
}

// post runs fn in the loop.
func (l *writeLoop) post(fn func(l *writeLoop)) { l.box.put(event{call: fn}) }

// turn is one step of the loop. An error is fatal to the store.
func (l *writeLoop) turn(now time.Time, events []event) error {
	l.now = now
	l.events += len(events)
	proposes := false
	for i := range events {
		l.dispatch(&events[i])
		proposes = proposes || events[i].proposal != nil || events[i].whole != nil
	}
	if proposes || l.ticks.Load() {
		l.queueDeferred()
	}
	if l.ticks.Swap(false) {
		l.tick()
	} else if l.stuck { // its last replica may have left meanwhile, and with it the ticks
		l.checkSyncs()
	}
	for i := 0; i < len(l.touched); i++ {
		p := l.touched[i]
		p.propose()
		p.requestReads()
	}
	for len(l.touched) > 0 || len(l.held) > 0 || l.batch.NeedSync() {
		if err := l.round(); err != nil {
			return err
		}
	}
	l.outbox.flush()
	l.box.await(l.enough())
	return l.store.sup.failure()
}

func (l *writeLoop) dispatch(e *event) {
	switch {
	case e.proposal != nil:
		e.p.proposals.enqueue(e.proposal)
		l.touch(e.p)
	case e.whole != nil:
		l.proposeAtomic(e.whole)
	case e.read != nil:
		e.p.reads.enqueue(e.read)
		l.touch(e.p)
	case e.applied != nil:
		e.p.onApplied(e.applied)
		l.touch(e.p)
	case e.msg != nil:
		l.inbound.Add(-1)
		l.onMessage(e.msg)
	case e.synced != nil:
		l.onSynced(e.synced)
	case e.call != nil:
		e.call(l)
	}
}

// touch has the peer looked at in this turn.
func (l *writeLoop) touch(p *peer) {
	l.wake(p)
	if !p.touched {
		p.touched = true
		l.touched = append(l.touched, p)
	}
}

// round handles what the touched peers have ready.
func (l *writeLoop) round() error {
	peers := l.touched
	l.touched = l.spare[:0]
	for _, p := range peers {
		p.touched = false
		if p.stopped || p.rn == nil {
			continue
		}
		p.retryTimeoutNow()
		if p.rn.HasReady() {
			if err := l.handleReady(p, p.rn.Ready()); err != nil {
				return err
			}
		}
		if in := p.snapshots.discard(); in != nil { // raft has not accepted it: the region is as far already
			l.store.regions.release(p.regionID, p.region.Load())
			l.batch.DropChunks(in.receipt)
		}
		p.checkReplications()
		p.publishAcceptance()
	}
	l.spare = peers
	if err := l.resolveAll(); err != nil {
		return err
	}
	l.write()
	return nil
}

// deliver hands out messages whose time has come: to the peer itself or to other stores.
func (l *writeLoop) deliver(p *peer, msgs []raftpb.Message) {
	if p.stopped {
		return
	}
	for i := range msgs {
		p.noteDurable(&msgs[i])
		if msgs[i].To == p.id {
			p.step(msgs[i])
		} else {
			p.send(&msgs[i])
		}
	}
	l.touch(p)
}

func (l *writeLoop) handleReady(p *peer, rd raft.Ready) error {
	if rd.SoftState != nil || (!raft.IsEmptyHardState(rd.HardState) && rd.HardState.Term != p.term) {
		p.onStateChange()
	}
	if rd.HardState.Commit > p.committed.Load() {
		p.committed.Store(rd.HardState.Commit)
	}
	for _, st := range rd.ReadStates {
		p.onReadState(st)
	}
	if len(rd.ReadStates) > 0 {
		p.reads.release(p.appliedIndex)
	}
	p.announceCheckpoints(rd.CommittedEntries)
	if slices.ContainsFunc(rd.CommittedEntries, changesMembers) {
		if err := l.keepCommit(p, rd.CommittedEntries[len(rd.CommittedEntries)-1].Index); err != nil {
			return err
		}
	}
	for i := range rd.Messages {
		m := &rd.Messages[i]
		var err error
		switch m.To {
		case raft.LocalAppendThread:
			err = l.append(p, m)
		case raft.LocalApplyThread:
			err = p.resolver.onCommitted(m)
			l.scheduleResolve(p)
		default:
			p.send(m)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func changesMembers(e raftpb.Entry) bool {
	return e.Type == raftpb.EntryConfChange || e.Type == raftpb.EntryConfChangeV2
}

// keepCommit makes it durable that a change of the members is committed, before others hear of it. A peer that hears that it is removed goes, and has no vote
// any more: were the change forgotten here in a crash, the last of two peers would ask it for its vote for ever.
func (l *writeLoop) keepCommit(p *peer, index uint64) error {
	hs := p.log.HardState()
	hs.Commit = max(hs.Commit, index)
	p.log.SetHardState(l.batch, hs)
	p.log.RequireSync(l.batch)
	return l.commit()
}

// append collects what a storage append message asks for.
func (l *writeLoop) append(p *peer, m *raftpb.Message) error {
	if m.Snapshot != nil {
		if err := l.acceptSnapshot(p, m.Snapshot); err != nil {
			return err
		}
	}
	if err := p.log.Append(l.batch, m.Entries); err != nil {
		return err
	}
	if hs := (raftpb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}); !raft.IsEmptyHardState(hs) {
		p.log.SetHardState(l.batch, hs)
	}
	if len(m.Entries) > 0 || m.Snapshot != nil {
		next := p.nextIndex()
		p.publishLog()
		if invariants.Enabled && p.parts.unappended > 0 && p.logEnd.Load()+1 != next {
			invariants.Failf("region %d: the log ends at %d, but the next proposal expects index %d", p.regionID, p.logEnd.Load(), next)
		}
		p.parts.onAppended()
		p.followers.onAppended(p.logEnd.Load())
	}
	if len(m.Responses) > 0 {
		l.waiting = append(l.waiting, delivery{p, m.Responses})
	}
	return nil
}

// step feeds the raft node. Errors say that the message is of no use, which raft's own retries make good.
func (p *peer) step(m raftpb.Message) { _ = p.rn.Step(m) }

// setTicking enters the peer among those that need ticks, or removes it.
func (l *writeLoop) setTicking(p *peer) {
	switch needs := p.needsTicks(); {
	case needs && p.ticksAt == 0:
		l.active = append(l.active, p)
		p.ticksAt = len(l.active)
	case !needs && p.ticksAt > 0:
		last := len(l.active) - 1
		l.active[p.ticksAt-1] = l.active[last]
		l.active[p.ticksAt-1].ticksAt = p.ticksAt
		l.active[last], l.active, p.ticksAt = nil, l.active[:last], 0
	}
	l.ticking.Store(int32(len(l.active)))
	l.sharing.Store(int32(len(l.companions)))
}

// tick ticks the peers that need it. None of them leaves or enters the list meanwhile: that takes messages, or a Ready.
func (l *writeLoop) tick() {
	l.slowdown = l.store.slowdown()
	l.checkSyncs()
	for _, p := range l.active {
		if p.pace.takesTick(p.regionID, l.slowdown, p.isLeader) {
			p.tick()
		}
	}
	if len(l.companions) > 0 {
		l.tickRemoteStores()
	}
}

// onStateChange follows raft's term, leader and role.
func (p *peer) onStateChange() {
	st := p.raftState()
	wasLeader, wasTerm := p.isLeader, p.term
	if p.term, p.leaderID = st.Term, st.Lead; p.term != wasTerm {
		p.termSeen = p.store.clock.Now()
	}
	if p.leaderID != raft.None {
		p.election.onLeader()
	}
	p.isLeader = st.RaftState == raft.StateLeader
	p.parts.reset()
	p.followers.reset()
	p.publishRole()
	if wasLeader && (!p.isLeader || p.term != wasTerm) {
		p.store.observer.OnLoss(p.regionID, nil)
	}
	switch {
	case p.isLeader && (!wasLeader || p.term != wasTerm):
		p.onBecomeLeader()
	case !p.isLeader && wasLeader:
		p.onLoseLeadership()
	}
	p.loop.setTicking(p)
}

func (p *peer) onBecomeLeader() {
	p.members.onElected(p.descriptor(), p.loop.now)
	p.transfer.end()
	if p.avoidsSelf() && p.election.othersHaveFailed(p.store.cfg.ElectionTicks) { // a transfer would only interrupt the writes again
		p.transfer.leadAsLastResort(p.loop.now.Add(evictionRetry * p.store.cfg.electionTime()))
	}
	p.proposals.onElected(p.logEnd.Load())
	p.size.invalidate(&p.store.cfg)
	p.store.leaders.notifyLeader(p.descriptor(), p.term)
	p.heartbeat()
}

func (p *peer) onLoseLeadership() {
	p.members.onDeposed()
	p.transfer.end()
	p.resumeObserver()
	p.proposals.onDeposed(p.errNotLeader())
	p.failReads(p.errNotLeader())
}

// tick advances raft's clock by one.
func (p *peer) tick() {
	if p.isLeader && p.tickIdle() {
		return
	}
	p.tickRaft()
	p.tickReads()
	if !p.isLeader {
		p.proposals.tickOrphans(4 * p.store.cfg.ElectionTicks)
	}
	p.tickResolver()
	if p.isLeader {
		p.sendDeferredCommits()
		p.tickLeader()
	} else {
		p.tickFollower()
	}
	if p.yields() {
		p.tickUnfit()
	}
	p.loop.touch(p)
}

// send gives a message to the transport, now or by the next tick.
func (p *peer) send(m *raftpb.Message) {
	if m.Type == raftpb.MsgReadIndexResp {
		removeNonce(m)
	}
	if !p.deferCommit(m) {
		p.transmit(m)
	}
}

func (p *peer) transmit(m *raftpb.Message) {
	to := p.findPeer(m.To)
	if to == nil || p.leavesElection(m) || p.withholds(m, to) || asksForVote(m) && p.owed.outstanding(p.log) {
		return // raft will learn of it if to has left the group
	}
	msg := &raft_serverpb.RaftMessage{
		RegionId: p.regionID, FromPeer: p.self(), ToPeer: to, Message: toWire(m), DiskUsage: p.store.health.diskUsage(),
		ExtraCtx: p.store.gate.Header(to.StoreId),
	}
	if r := p.region.Load(); r != nil {
		msg.RegionEpoch = r.RegionEpoch
		if len(m.Entries) == 0 { // the receiver may have to create its peer, and looks for others in the way
			msg.StartKey, msg.EndKey = r.StartKey, r.EndKey
		}
	}
	if m.Type == raftpb.MsgSnap {
		p.sendSnapshot(m, msg)
		return
	}
	p.loop.outbox.add(msg, p.mayDelay(m, to))
}
