package raftstore

import (
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/raftstore/raftlog"
	"github.com/scree-db/scree/storage"
)

// peer is one replica of a region on this store. Its parts have one owner each, so there is no mutex:
//
//	published  written by the loop named, read by anyone
//	machines   the state of one job each
//	core       the raft node and its state as of the last Ready: the region's write loop
//	applier    the data: the region's apply loop
type peer struct {
	store    *Store
	regionID uint64
	id       uint64 // of the peer
	loop     *writeLoop
	apply    *applyLoop

	// region is the descriptor as applied, nil until the peer has data. It is stored under the registry's lock, after
	// the data is visible. Apply loop.
	region atomic.Pointer[metapb.Region]
	// applied is the index up to which the data is visible. Apply loop.
	applied atomic.Uint64
	// traffic counts all bytes applied. Apply loop.
	traffic atomic.Uint64
	// committed is what other peers may have applied: it is raised before they hear of it. Write loop.
	committed atomic.Uint64
	// resolved is the greatest resolved index that the peer has reached, and at least applied; see atomicresolve.go. Write loop.
	resolved atomic.Uint64
	// acceptsParts is false if an atomic write would probably be refused. Write loop.
	acceptsParts atomic.Bool
	// submittedParts counts the parts that are on their way to the write loop. They are counted before acceptsParts is read.
	submittedParts atomic.Int32
	// role is the peer's place in its group. Write loop.
	role atomic.Pointer[role]
	// logEnd and logStart bracket the log for the housekeeper, logBytes is its size: it looks only where something can be
	// cut. Write loop.
	logEnd, logStart atomic.Uint64
	logBytes         atomic.Int64
	// born is the index of the snapshot that the data began with, 0 if there was none: all entries behind it were applied here. It
	// changes while nothing is applied.
	born atomic.Uint64
	// commitMap is the region's commit map as a reader has last decoded it.
	commitMap atomic.Pointer[cachedCommitMap]
	// safe is the safe timestamp for stale reads.
	safe safeTS
	// acks tracks the entries that the peer has acknowledged as a follower. Write loop.
	acks acknowledgements
	// overdue is the last index for which a read has waited in vain; see reader.catchUp.
	overdue atomic.Uint64
	// replacing is set from before a snapshot replaces the data, until region describes the new data. Apply loop.
	replacing atomic.Bool
	// damaged: some of the data is in a table that cannot be read, see damage.go.
	damaged atomic.Bool
	// diverged: the data differs from that of the other replicas, see consistency.go. It implies damaged.
	diverged atomic.Bool
	// lineage tracks the handovers of the region.
	lineage lineage
	// checkpoint is the index of the last checkpoint that was applied. Apply loop.
	checkpoint atomic.Uint64
	// replayEnd is the end of the log when the raft node was made. Write loop.
	replayEnd atomic.Uint64
	// rangeDeletion is the index of the last entry that has deleted a range since the start of the store.
	rangeDeletion atomic.Uint64

	machines
	core
	applier
}

// machines are the state machines of a peer. Only a machine's own methods write its fields, which TestMachinesOwnTheirFields checks.
// Machines of different types do not call each other: methods of the peer pass results between them and raft.
// The write loop owns them, unless the comment of a type says otherwise.
type machines struct {
	proposals   proposalQueue  // connected in propose.go
	reads       readQueue      // readindex.go
	lease       leaderLease    // readindex.go
	transfer    leaderTransfer // transfer.go
	members     membership     // member.go, joint.go, unsaferecovery.go
	snapshots   snapshotState  // snapshot.go, receive.go
	size        regionSize     // sizecheck.go
	merge       mergeState     // merge.go, barrier.go
	hibernation hibernation    // hibernate.go
	resolver    resolver       // atomicresolve.go
	parts       atomicLeader   // atomicdecide.go
	followers   followerSet    // thrifty.go, followerack.go
	election    electionState  // lifecycle.go, evacuate.go, evictslow.go
	owed        debt           // amnesia.go
	beats       heartbeatState // heartbeat.go
	pace        pace           // slowdown.go
}

// role is a peer's place in its group. It is replaced, never changed.
type role struct {
	term     uint64
	leader   *metapb.Peer // nil: not known
	isLeader bool
	// ready: an entry of the leader's term is applied here, so all that former leaders acknowledged is.
	ready bool
	// always: the only voter, so no other peer can be elected.
	always bool
	// alone: there are no other peers, so only this one serves reads.
	alone bool
	// lease: no other peer can be elected before it.
	lease time.Time
	// termSeen is when the peer learned of the term.
	termSeen time.Time
}

// core is the part of a peer that its write loop owns.
type core struct {
	rn       *raft.RawNode
	log      *raftlog.Storage
	term     uint64
	termSeen time.Time
	leaderID uint64
	isLeader bool
	touched  bool // in the loop's list of peers to look at
	ticksAt  int  // place in the loop's list of those that need ticks, from 1 on; 0: not in it
	stopped  bool // on its way out: nothing is stepped any more
	sole     bool // the only voter, and no learners: needs no ticks while it leads

	held         int // tasks for the apply loop that wait for the disk, see hold
	appliedIndex uint64
	appliedTerm  uint64
}

// newPeer returns the handle of a peer. Its core is made by its write loop, its applier by the maker.
func (s *Store) newPeer(regionID, peerID uint64) *peer {
	p := &peer{store: s, regionID: regionID, id: peerID}
	p.loop = s.writeLoops[regionID%uint64(len(s.writeLoops))]
	p.apply = s.applyLoops[applyLoopIndex(regionID, len(s.applyLoops))]
	p.applier.p = p
	p.role.Store(&role{})
	p.lineage.reset(s.clock.Now())
	return p
}

// progressType is raft's distinction of voters and learners.
type progressType = raft.ProgressType

// initCore makes the raft node from log, whose storage is loaded, and what is applied.
func (p *peer) initCore(log *raftlog.Storage) error {
	p.log = log
	p.appliedIndex, p.appliedTerm = p.applied.Load(), p.at.term
	region := p.region.Load()
	log.Conf = confState(region)
	p.members.load(region)
	log.MakeSnapshot = p.makeSnapshot
	log.RaiseCommit(p.appliedIndex)
	if last, _ := log.LastIndex(); last < p.appliedIndex {
		return fmt.Errorf("%w: region %d: applied index %d is beyond the log, which ends at %d", raftlog.ErrCorrupt, p.regionID,
			p.appliedIndex, last)
	}
	if err := p.resolver.reset(p.regionID, p.at); err != nil {
		return err
	}
	cfg := &p.store.cfg
	rn, err := raft.NewRawNode(&raft.Config{
		ID:                        p.id,
		ElectionTick:              cfg.ElectionTicks,
		HeartbeatTick:             cfg.HeartbeatTicks,
		Storage:                   log,
		Applied:                   p.appliedIndex,
		AsyncStorageWrites:        true,
		MaxSizePerMsg:             1 << 20,
		MaxCommittedSizePerReady:  32 << 20,
		MaxUncommittedEntriesSize: 0, // admission bounds what is under way; see also atomicWrite
		MaxInflightMsgs:           256,
		MaxInflightBytes:          64 << 20,
		CheckQuorum:               true,
		PreVote:                   true,
		DisableProposalForwarding: true,
		StepDownOnRemoval:         true,
		Logger:                    raftLogger{p.store.log, p.regionID},
	})
	if err != nil {
		return fmt.Errorf("region %d: %w", p.regionID, err)
	}
	p.rn = rn
	p.term = log.HardState().Term
	p.setSole()
	p.publishLog()
	p.replayEnd.Store(p.logEnd.Load())
	return nil
}

// initialized reports whether the peer has data.
func (p *peer) initialized() bool { return p.region.Load() != nil }

// descriptor is the region, for a leader: as applied, or, of one whose first data is on its way from log to engine, as in the
// snapshot that raft has accepted.
func (p *peer) descriptor() *metapb.Region {
	if r := p.region.Load(); r != nil {
		return r
	}
	return p.snapshots.applying
}

// setSole records whether the peer is alone in its group.
func (p *peer) setSole() {
	r := p.region.Load()
	p.sole = r != nil && len(r.Peers) == 1 && r.Peers[0].Id == p.id
}

// onlyVoter reports whether no other peer can be elected, or is asked.
func (p *peer) onlyVoter() bool {
	cs := confState(p.region.Load())
	return len(cs.Voters) == 1 && cs.Voters[0] == p.id && len(cs.VotersOutgoing) == 0
}

// needsTicks reports whether time matters to the peer. The only peer of a region, once elected, needs none. One without data
// does: it may be a voter all the same, and would never find out that the leader it has once heard of is gone.
func (p *peer) needsTicks() bool {
	return !p.stopped && !p.hibernation.asleep.Load() && !(p.sole && p.isLeader)
}

// publishLog makes the extent of the log known to the housekeeper.
func (p *peer) publishLog() {
	last, _ := p.log.LastIndex()
	p.logEnd.Store(last)
	p.logStart.Store(p.log.Truncated())
	p.logBytes.Store(p.log.Bytes())
}

// publishRole makes the peer's role and lease known to other goroutines.
func (p *peer) publishRole() {
	r := &role{term: p.term, leader: p.findPeer(p.leaderID), isLeader: p.isLeader, termSeen: p.termSeen}
	if p.isLeader {
		r.ready = p.appliedTerm == p.term
		r.always = p.onlyVoter()
		r.alone = p.sole
		r.lease = p.lease.expiryIn(p.term)
	}
	p.role.Store(r)
}

// findPeer returns the descriptor of a peer of the group, nil if unknown.
func (p *peer) findPeer(id uint64) *metapb.Peer {
	if id == raft.None {
		return nil
	}
	if m := peerByID(p.region.Load(), id); m != nil {
		return m
	}
	return p.members.contacts[id]
}

func (p *peer) errNotLeader() error { return errNotLeader(p.regionID, p.findPeer(p.leaderID)) }

// self is the descriptor of this peer.
func (p *peer) self() *metapb.Peer {
	if m := peerByID(p.region.Load(), p.id); m != nil {
		return m
	}
	return &metapb.Peer{Id: p.id, StoreId: p.store.cfg.StoreID}
}

// raftState is raft's view of the group, without what allocates.
func (p *peer) raftState() raft.BasicStatus { return p.rn.BasicStatus() }

// raftLogger passes raft's messages on. What it calls information is for debugging a region.
type raftLogger struct {
	log    *slog.Logger
	region uint64
}

var _ raft.Logger = raftLogger{}

func (l raftLogger) Debug(v ...any)            {}
func (l raftLogger) Debugf(_ string, _ ...any) {}
func (l raftLogger) Info(v ...any)             {}
func (l raftLogger) Infof(f string, v ...any)  {}
func (l raftLogger) Warning(v ...any)          { l.log.Warn(fmt.Sprint(v...), "region", l.region) }
func (l raftLogger) Warningf(f string, v ...any) {
	l.log.Warn(fmt.Sprintf(f, v...), "region", l.region)
}
func (l raftLogger) Error(v ...any)            { l.log.Error(fmt.Sprint(v...), "region", l.region) }
func (l raftLogger) Errorf(f string, v ...any) { l.log.Error(fmt.Sprintf(f, v...), "region", l.region) }
func (l raftLogger) Fatal(v ...any)            { l.Panic(v...) }
func (l raftLogger) Fatalf(f string, v ...any) { l.Panicf(f, v...) }

// Panic and Panicf report what only a bug can cause; raft relies on their not returning.
func (l raftLogger) Panic(v ...any) {
	panic(fmt.Sprintf("raft of region %d: %s", l.region, fmt.Sprint(v...)))
}
func (l raftLogger) Panicf(f string, v ...any) {
	panic(fmt.Sprintf("raft of region %d: %s", l.region, fmt.Sprintf(f, v...)))
}

// isVote reports whether m asks for a vote that the receiver's contact with its leader should prevent.
func isVote(m *raftpb.Message) bool {
	return asksForVote(m) && string(m.Context) != "CampaignTransfer"
}

func (p *peer) checkLeader(r *role, at storage.Region, stale bool) error {
	switch {
	case !r.isLeader && stale:
		return errDataIsNotReady(p.regionID, p.id, p.safeTS())
	case !r.isLeader:
		if p.hibernation.asleep.Load() { // the client may have come because the leader does not respond
			p.loop.post(func(l *writeLoop) { l.suspectLeader(p) })
		}
		return errNotLeader(p.regionID, r.leader)
	case at.Term != 0 && at.Term != r.term:
		return errStaleCommand()
	}
	return nil
}
