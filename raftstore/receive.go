package raftstore

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/storage"
)

// receivedSnapshot is a snapshot whose chunks are in the raft log's engine. Its way:
//
//	received whole -> raft accepts it -> mark and new start of the log, one synced batch -> data replaced, durably and
//	at once -> mark and chunks removed -> published
//
// A crash before the mark loses it, which raft repairs; after it, Open goes on from there.
type receivedSnapshot struct {
	receipt uint64
	at      applied
	region  *metapb.Region
}

// errBadSnapshot is in the chain of errors about snapshots that cannot be read.
var errBadSnapshot = errors.New("malformed snapshot")

// ReceiveSnapshot takes a snapshot from another store: msg, then chunks from next until io.EOF. It returns once all is
// stored; whether raft then has a use for it is seen in the region's progress. It blocks as next does.
func (sn *snapshotter) ReceiveSnapshot(msg *raft_serverpb.RaftMessage, next func() ([]byte, error)) error {
	if !sn.sup.started.Load() {
		return ErrStopped
	}
	in, err := sn.checkSnapshot(msg)
	if err != nil {
		return err
	}
	in.receipt = sn.receipts.Add(1)
	if err := sn.storeChunks(in, msg.FromPeer.StoreId, next); err != nil {
		b := sn.raftLog.NewBatch()
		b.DropChunks(in.receipt)
		return errors.Join(err, b.Commit(), b.Close())
	}
	sn.router.loopOf(msg.RegionId).post(func(l *writeLoop) { l.onSnapshot(msg, in) })
	return nil
}

func (sn *snapshotter) checkSnapshot(msg *raft_serverpb.RaftMessage) (*receivedSnapshot, error) {
	snap := msg.GetMessage().GetSnapshot()
	switch {
	case msg.GetToPeer().GetStoreId() != sn.cfg.StoreID:
		return nil, errStoreNotMatch(msg.GetToPeer().GetStoreId(), sn.cfg.StoreID)
	case raftpb.MessageType(msg.GetMessage().GetMsgType()) != raftpb.MsgSnap || snap.GetMetadata() == nil || msg.FromPeer == nil:
		return nil, fmt.Errorf("%w: message without snapshot", errBadSnapshot)
	case !sn.router.passesGate(msg):
		return nil, fmt.Errorf("the directory of store %d is not known to be current", msg.FromPeer.StoreId)
	}
	var head raft_serverpb.RaftSnapshotData
	if err := head.Unmarshal(snap.Data); err != nil {
		return nil, fmt.Errorf("%w: %w", errBadSnapshot, err)
	}
	region := head.Region
	if region == nil || region.Id != msg.RegionId || region.RegionEpoch == nil || peerOnStore(region, sn.cfg.StoreID) == nil {
		return nil, fmt.Errorf("%w: of region %v", errBadSnapshot, region)
	}
	if sn.router.regions.overlaps(region.StartKey, region.EndKey, region.Id) {
		return nil, fmt.Errorf("the range of region %d is still part of another one here", region.Id)
	}
	at := applied{index: snap.Metadata.Index, term: snap.Metadata.Term}
	if len(head.Data) > 0 {
		at.atomic = string(head.Data[0].GetValue())
	}
	if _, err := decodeAtomicState(at.atomic); err != nil {
		return nil, fmt.Errorf("%w: %w", errBadSnapshot, err)
	}
	return &receivedSnapshot{at: at, region: region}, nil
}

// storeChunks checks the chunks, so that nothing later can fail by them, and stores them.
func (sn *snapshotter) storeChunks(in *receivedSnapshot, from uint64, next func() ([]byte, error)) error {
	var order recordOrder
	for n, size := uint64(0), uint64(0); ; n++ {
		chunk, err := next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		sn.router.detector.RecordData(from, len(chunk))
		if size += uint64(len(chunk)); !sn.health.hasRoomFor(size) {
			return errNoRoomForSnapshot
		}
		err = eachRecord(chunk, func(cf storage.CF, key, _ []byte) error {
			if !contains(in.region, key) {
				return fmt.Errorf("%w: key %x outside of region %d", errBadSnapshot, key, in.region.Id)
			}
			return order.next(cf, key)
		})
		if err != nil {
			return err
		}
		if err := sn.raftLog.PutChunk(in.receipt, n, chunk); err != nil {
			return err
		}
	}
}

// recordOrder checks that records ascend.
type recordOrder struct {
	cf  storage.CF
	key []byte
}

func (o *recordOrder) next(cf storage.CF, key []byte) error {
	if cf < o.cf || (cf == o.cf && o.key != nil && bytes.Compare(key, o.key) <= 0) || !slices.Contains(dataFamilies, cf) {
		return fmt.Errorf("%w: family %q out of order at key %x", errBadSnapshot, byte(cf), key)
	}
	o.cf, o.key = cf, append(o.key[:0], key...)
	return nil
}

// eachRecord calls fn for the records of a chunk. Its slices share the chunk's memory.
func eachRecord(chunk []byte, fn func(cf storage.CF, key, value []byte) error) error {
	for len(chunk) > 0 {
		cf := storage.CF(chunk[0])
		key, rest, err := takeBytes(chunk[1:])
		if err != nil {
			return fmt.Errorf("%w: %w", errBadSnapshot, err)
		}
		value, rest, err := takeBytes(rest)
		if err != nil {
			return fmt.Errorf("%w: %w", errBadSnapshot, err)
		}
		if err := fn(cf, key, value); err != nil {
			return err
		}
		chunk = rest
	}
	return nil
}

// onSnapshot offers a received snapshot to raft, unless a split has just made another handle of the peer.
func (l *writeLoop) onSnapshot(msg *raft_serverpb.RaftMessage, in *receivedSnapshot) {
	p := l.peers[msg.RegionId]
	if p == nil {
		p = l.createFor(msg)
	}
	if p == nil || p.stopped || p.id != msg.ToPeer.Id || p.snapshots.receiving() || l.store.regions.get(p.regionID) != p ||
		!l.mayLoseLog(p) || !l.store.regions.reserve(in.region) {
		l.batch.DropChunks(in.receipt)
		return
	}
	p.snapshots.receive(in)
	p.election.onContact()
	p.members.onMessage(p.region.Load(), msg.FromPeer, l.now)
	p.step(fromWire(msg.Message))
	l.touch(p)
}

// mayLoseLog tells whether the peer's log may be replaced by a snapshot: not while a split in it is still to be applied,
// or applied and not durable, for the regions that it made begin with what only this log can bring back. Nor while the split that made
// the region is not durable: after a crash it would be applied again, over the snapshot's data. The snapshot is refused then, and will
// be sent again.
func (l *writeLoop) mayLoseLog(p *peer) bool {
	if p.resolver.handed > p.appliedIndex {
		return false
	}
	if p.snapshots.splitIndex == 0 {
		return true
	}
	raw, err := l.store.data.GetDurable(cfLocal, appliedKey(p.regionID))
	if err == nil && raw != nil {
		var at applied
		if at, err = decodeApplied(raw); err == nil && p.snapshots.onDurable(at.index) {
			return true
		}
	}
	if err = errors.Join(err, l.store.data.AsyncFlush()); err != nil {
		l.store.log.Warn("snapshot has to wait", "region", p.regionID, "err", err)
	}
	return false
}

// acceptSnapshot makes the log start behind the snapshot, with the mark that the data is to follow.
func (l *writeLoop) acceptSnapshot(p *peer, snap *raftpb.Snapshot) error {
	in := p.snapshots.accept(snap.Metadata.Index)
	if in == nil {
		return fmt.Errorf("region %d: snapshot at %d was not received", p.regionID, snap.Metadata.Index)
	}
	raw, err := mark{state: markApplying, receipt: in.receipt, at: in.at, region: in.region}.encode()
	if err != nil {
		return err
	}
	p.releaseResponses()
	if err := p.resolver.reset(p.regionID, in.at); err != nil {
		return err
	}
	p.log.Reset(l.batch, in.at.index, in.at.term)
	l.batch.SetMark(p.regionID, raw)
	p.proposals.failInLog(fmt.Errorf("%w: a snapshot may contain it", storage.ErrUndetermined))
	p.hold(applyTask{p: p, snapshot: in})
	return nil
}

// startSnapshot has the data replaced in the background; further tasks of the region wait.
func (l *applyLoop) startSnapshot(a *applier, in *receivedSnapshot) error {
	if err := l.commit(); err != nil {
		return err
	}
	a.paused = true
	p, old := a.p, a.current
	p.replacing.Store(true)
	l.store.sup.enqueue(func() {
		err := l.store.flusher.beforeSnapshot(old != nil)
		if err == nil {
			err = l.store.disk.replaceData(in.region, old, in.receipt, in.at)
		}
		if err != nil {
			l.store.sup.fail(err)
			return
		}
		p.loop.post(func(w *writeLoop) { w.finishSnapshot(p, in) })
	})
	return nil
}

// finishSnapshot removes mark and chunks.
func (l *writeLoop) finishSnapshot(p *peer, in *receivedSnapshot) {
	l.batch.DropChunks(in.receipt)
	l.batch.SetMark(p.regionID, nil)
	if err := l.commit(); err != nil {
		l.store.sup.fail(err)
		return
	}
	p.apply.box.put(applyTask{p: p, resume: in})
}

// resume publishes the snapshot and goes on with what has waited for it.
func (l *applyLoop) resume(a *applier, in *receivedSnapshot) error {
	if err := l.commit(); err != nil {
		return err
	}
	a.at, a.current, a.barred = in.at, in.region, 0
	a.p.born.Store(in.at.index)
	a.p.lineage.reset(l.store.clock.Now())
	a.p.merge.publish(nil, 0)
	if a.prepared != nil { // the merge was taken back: see describe
		a.prepared = nil
		l.store.merger.wakeTarget(a.p.regionID)
	}
	p := a.p
	l.store.regions.publish(shaped{p: p, region: in.region})
	p.applied.Store(in.at.index)
	p.replacing.Store(false)
	p.loop.box.put(event{p: p, applied: &appliedEvent{at: in.at, reshaped: true, snapshot: true}})
	return l.unpause(a)
}

// unpause goes on with what has waited.
func (l *applyLoop) unpause(a *applier) error {
	a.paused = false
	backlog := a.backlog
	a.backlog = nil
	for i := range backlog {
		if err := l.do(&backlog[i]); err != nil {
			return err
		}
	}
	return nil
}

func putLocal(put putFunc, region *metapb.Region, at applied) error {
	st := raft_serverpb.RegionLocalState{State: raft_serverpb.PeerState_Normal, Region: region, TabletIndex: at.index}
	raw, err := st.Marshal()
	if err != nil {
		return err
	}
	if err := put(cfLocal, appliedKey(region.Id), encodeApplied(nil, at)); err != nil {
		return err
	}
	return put(cfLocal, regionStateKey(region.Id), raw)
}
