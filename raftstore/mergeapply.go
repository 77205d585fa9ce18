package raftstore

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"go.etcd.io/raft/v3/raftpb"
)

// merged is a region that a CommitMerge in the batch has given to another one.
type merged struct {
	source, target *peer
	from, to       *metapb.Region
}

func (l *applyLoop) applyPrepareMerge(a *applier, index uint64, body []byte) (outcome, err error) {
	target, least, err := decodeMerge(body)
	if err != nil {
		return nil, err
	}
	if err := checkMerge(a.current, target); err != nil {
		return err, nil
	}
	return nil, l.setMerge(a, &raft_serverpb.MergeState{Target: target, MinIndex: least, Commit: index})
}

func (l *applyLoop) applyRollbackMerge(a *applier, body []byte) error {
	index, _, err := takeUvarint(body)
	if err != nil || a.prepared.GetCommit() != index {
		return err // of an earlier merge
	}
	return l.setMerge(a, nil)
}

// setMerge changes the state of a source, to be published with the batch.
func (l *applyLoop) setMerge(a *applier, m *raft_serverpb.MergeState) error {
	a.prepared, a.report.merge = m, true
	return l.putState(a, nil)
}

// applyFence changes nothing but the epoch. A region that is itself prepared for a merge may be given to its target meanwhile, by
// that one's log and perhaps in another loop: then nothing may take the place of its tombstone.
func (l *applyLoop) applyFence(a *applier) error {
	if a.prepared != nil {
		l.store.merger.endings.Lock()
		l.fencing = true
		if a.p.merge.ended {
			return nil
		}
	}
	next := cloneRegion(a.current)
	next.RegionEpoch.Version++
	l.succeedInEpoch(a, next, nil, nil)
	err := l.setRegion(a, next)
	if err != nil {
		l.endFence()
	}
	return err
}

// endFence lets regions end again, once a fence is committed.
func (l *applyLoop) endFence() {
	if l.fencing {
		l.fencing = false
		l.store.merger.endings.Unlock()
	}
}

// end notes that a region's tombstone is about to be written.
func (mg *merger) end(source *peer) {
	mg.endings.Lock()
	defer mg.endings.Unlock()
	source.merge.end()
}

// errSourceBehind says that a CommitMerge has to wait for its source.
var errSourceBehind = errors.New("the source of a merge is behind")

// applyCommitMerge gives the keys of a source to the target. The epoch holds, and with it the bounds and the peers that
// PrepareMerge has checked.
func (l *applyLoop) applyCommitMerge(a *applier, index uint64, body []byte) error {
	source, prepared, err := decodeMerge(body)
	if err != nil {
		return err
	}
	next := joined(source, a.current)
	if next == nil {
		return fmt.Errorf("%w: region %d has no neighbour %d", errBadCommand, a.current.Id, source.Id)
	}
	p := l.store.regions.get(source.Id)
	if p == nil || p.merge.prepared.Load().GetCommit() != prepared {
		return fmt.Errorf("%w: region %d", errSourceBehind, source.Id)
	}
	end := raft_serverpb.RegionLocalState{
		State: raft_serverpb.PeerState_Tombstone, Region: source, MergeState: p.merge.prepared.Load(), TabletIndex: p.born.Load(),
	}
	raw, err := end.Marshal()
	if err != nil {
		return err
	}
	l.store.merger.end(p)
	a.p.inheritDivergence(p)
	l.batch.Put(cfLocal, regionStateKey(source.Id), raw)
	if len(a.current.Peers) > 1 && a.barred == 0 {
		l.setBarrier(a, index)
	}
	a.report.split = true // as for a split, the log must not be lost before this is durable
	l.succeedInEpoch(a, next, p, source)
	l.merges = append(l.merges, merged{source: p, target: a.p, from: source, to: next})
	return l.setRegion(a, next)
}

// publishMerged tells who has to know, once the new descriptors are visible.
func (l *applyLoop) publishMerged(m merged) {
	m.target.size.onMerge(&m.source.size)
	m.source.loop.post(func(w *writeLoop) {
		w.retire(m.source, errRegionNotFound(m.from.Id)) // what is under way came behind PrepareMerge, and has no effect
		m.source.apply.box.put(applyTask{p: m.source, destroy: &destruction{isMerged: true}})
	})
}

// mergeWaits are the targets whose CommitMerge waits, by the source.
type mergeWaits struct {
	mu      sync.Mutex
	targets map[uint64]mergeWait
}

type mergeWait struct {
	target   *peer
	source   uint64
	prepared uint64 // index of the source's PrepareMerge
}

func (w *mergeWaits) put(m mergeWait) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.targets == nil {
		w.targets = map[uint64]mergeWait{}
	}
	w.targets[m.source] = m
}

func (w *mergeWaits) take(source uint64) (m mergeWait, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	m, ok = w.targets[source]
	delete(w.targets, source)
	return m, ok
}

func (w *mergeWaits) all() (list []mergeWait) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, m := range w.targets {
		list = append(list, m)
	}
	slices.SortFunc(list, func(a, b mergeWait) int { return cmp.Compare(a.source, b.source) })
	return list
}

// awaitSource has a task wait whose first entry is a CommitMerge, until its source is prepared.
func (l *applyLoop) awaitSource(a *applier, rest applyTask) error {
	source, prepared, err := decodeMerge(rest.entries[0].Data[headerBytes:])
	if err != nil {
		return err
	}
	a.paused, a.awaits = true, true
	a.backlog = append(a.backlog, rest)
	m := mergeWait{target: a.p, source: source.Id, prepared: prepared}
	l.store.merger.mergeWaits.put(m)
	l.store.merger.hurrySource(m)
	return nil
}

// hurrySource has the source of a merge come to PrepareMerge, as far as it is here.
func (mg *merger) hurrySource(m mergeWait) {
	p := mg.router.regions.get(m.source)
	switch {
	case p == nil: // a split will make it
	case p.merge.prepared.Load().GetCommit() == m.prepared:
		mg.wakeTarget(m.source)
	default:
		p.loop.post(func(l *writeLoop) { l.commitTo(p, m.prepared) })
	}
}

// commitTo tells a peer that its log is committed up to an index, as its leader would: it may have none any more. Its region is at
// its end, so that the term does not matter.
func (l *writeLoop) commitTo(p *peer, index uint64) {
	if p.stopped || p.rn == nil || p.committed.Load() >= index {
		return
	}
	region := p.region.Load()
	if last, err := p.log.LastIndex(); err != nil || last < index || region == nil {
		return
	}
	for _, m := range region.Peers {
		if m.Id != p.id {
			p.step(raftpb.Message{Type: raftpb.MsgHeartbeat, From: m.Id, To: p.id, Term: p.raftState().Term + 1, Commit: index})
			l.touch(p)
			return
		}
	}
}

// wakeTarget has the target go on that waits for a source.
func (mg *merger) wakeTarget(source uint64) {
	if m, ok := mg.mergeWaits.take(source); ok {
		m.target.apply.box.put(applyTask{p: m.target, merge: true})
	}
}

// resumeMerge goes on with a target that has waited for its source.
func (l *applyLoop) resumeMerge(a *applier) error {
	if !a.awaits {
		return nil
	}
	a.awaits = false
	return l.unpause(a)
}

func encodePrepareMerge(target *metapb.Region, least, version, confVer uint64) ([]byte, error) {
	b := appendHeader(nil, header{kind: kindPrepareMerge, version: version, confVer: confVer})
	raw, err := target.Marshal()
	return append(binary.AppendUvarint(b, least), raw...), err
}

func encodeCommitMerge(source *metapb.Region, prepared, version, confVer uint64) ([]byte, error) {
	b := appendHeader(nil, header{kind: kindCommitMerge, version: version, confVer: confVer})
	raw, err := source.Marshal()
	return append(binary.AppendUvarint(b, prepared), raw...), err
}

// decodeMerge reads the body of either: an index and a region.
func decodeMerge(body []byte) (*metapb.Region, uint64, error) {
	index, body, err := takeUvarint(body)
	if err != nil {
		return nil, 0, err
	}
	region := new(metapb.Region)
	if err := region.Unmarshal(body); err != nil {
		return nil, 0, fmt.Errorf("%w: %w", errBadCommand, err)
	}
	if region.RegionEpoch == nil {
		return nil, 0, fmt.Errorf("%w: merge with a region without epoch", errBadCommand)
	}
	return region, index, nil
}

func encodeRollbackMerge(prepared, version, confVer uint64) []byte {
	return binary.AppendUvarint(appendHeader(nil, header{kind: kindRollbackMerge, version: version, confVer: confVer}), prepared)
}
