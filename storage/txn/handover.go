package txn

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// A leader hands over the locks in its memory before each planned end of a leadership, which is a transfer, a split or a merge:
//
//	seal the region -> write its locks to the log -> the next leadership adopts them (Succeed)
//	                                              -> or the change fails: withdraw them, and unseal
//
// Locks on keys become stored locks, and so do further ones while the region is sealed. Range locks and the grant history travel
// as the state of a storage.HandoverStore. A request that would change them in a sealed region fails as stale, and its client
// repeats it at the successor.
//
// Invariant: the successor adopts every range lock of a transaction that may still commit. One change seals a region at a time.
// That includes a region that is being merged: a transfer waits for the merge, or hands over if the merge has been interrupted.

// sealPoll is the pause of a handover that waits for an earlier one, and of a withdrawal that has failed.
const sealPoll = 5 * time.Millisecond

// Resume ends a handover. If the leadership has lasted, it withdraws the locks from the successor, and waits for that.
type Resume func(context.Context)

// HandOver prepares the end of this store's leadership of a region in term. The caller calls resume once the change has been made
// or has failed, even after an error. The successor then treats the locks like those of a leader that has crashed.
func (m *Manager) HandOver(ctx context.Context, regionID, term uint64) (resume Resume, err error) {
	region, at, err := m.seal(ctx, regionID, term)
	if err != nil {
		return func(context.Context) {}, fmt.Errorf("seal region %d: %w", regionID, err)
	}
	if err = m.writeLocks(ctx, region, at); err != nil {
		err = fmt.Errorf("hand over the locks of region %d: %w", regionID, err)
	}
	return func(ctx context.Context) { m.unseal(ctx, region, at) }, err
}

// seal waits until no other change has sealed a region, and seals its present leadership.
func (m *Manager) seal(ctx context.Context, regionID, term uint64) (storage.Region, leadership, error) {
	for region := (storage.Region{ID: regionID, Term: term}); ; {
		snap, err := m.store.Snapshot(ctx, region, storage.ReadOptions{Lazy: true, Handover: true})
		if err != nil {
			return region, leadership{}, err
		}
		at, epoch := leadershipOf(snap), snap.Region().GetRegionEpoch()
		if err := snap.Close(); err != nil {
			return region, at, err
		}
		if m.rangeLocks.seal(at, m.handovers == nil || m.conc.Synced(regionID, term)) {
			m.memory.seal(at.region, at.term, at.version)
			return storage.Region{ID: regionID, Term: term, Epoch: epoch}, at, nil
		}
		if err := m.pause(ctx); err != nil {
			return region, at, err
		}
	}
}

func (m *Manager) pause(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-m.opts.After(sealPoll):
		return nil
	}
}

// writeLocks writes the locks of a sealed leadership to its log. They add no data, and a store that is overloaded or full is
// likely to give its leaders away, so they pass the flow control of writes.
func (m *Manager) writeLocks(ctx context.Context, region storage.Region, at leadership) error {
	pb := &kvrpcpb.Context{
		RegionId: at.region, Term: at.term, Priority: kvrpcpb.CommandPri_High, DiskFullOpt: kvrpcpb.DiskFullOpt_AllowedOnAlreadyFull,
	}
	if list, term := m.memory.between(at.region, nil, nil); term == at.term {
		for batch := range slices.Chunk(list, resolveBatch) {
			if err := m.storeLocks(ctx, pb, batch); err != nil {
				return err
			}
		}
	}
	if m.handovers == nil {
		return nil
	}
	known, _ := m.conc.syncedIn(at.region, at.term)
	state := m.rangeLocks.export(at, known)
	if state == nil {
		return errors.New("the leadership has ended")
	}
	return m.handovers.HandOver(ctx, region, state.encode())
}

func (m *Manager) unseal(ctx context.Context, region storage.Region, at leadership) {
	for m.handovers != nil && m.rangeLocks.lasts(at) && m.handovers.WithdrawHandover(ctx, region) != nil {
		if m.pause(ctx) != nil {
			return
		}
	}
	m.memory.unseal(at.region, at.term, at.version)
	m.rangeLocks.unseal(at)
}

// Succeed begins a leadership with the range locks that it has been handed. It is called before anything is read or written in
// that leadership, and does not wait.
func (m *Manager) Succeed(s storage.Succession) {
	r, states := s.Region, make([]*handoverState, len(s.States))
	for i, encoded := range s.States {
		var err error
		if states[i], err = decodeHandoverState(encoded, memcmp.Ceil(r.GetStartKey()), memcmp.Ceil(r.GetEndKey())); err != nil {
			m.opts.Logger.Error("range locks are lost in a handover", "region", r.GetId(), "err", err)
			states = nil
			break
		}
	}
	at := leadership{r.GetId(), s.Term, r.GetRegionEpoch().GetVersion(), r.GetStartKey(), r.GetEndKey()}
	m.rangeLocks.succeed(at, states, s.Unbroken, m.conc.MaxTS())
}

// Split takes the locks on keys that a handover has failed to store to the regions of a split, which are in key order. term is that
// in which the split was proposed. The locks are valid in a new region only in firstTerm, because no other store can have led it
// before. It is called before anything is read or written under the new descriptors, and does not wait.
func (m *Manager) Split(region, term uint64, regions []*metapb.Region, firstTerm uint64) {
	m.memory.split(region, term, regions, firstTerm)
}

// Merge is called when a region that is led here is about to get the keys of another one; see Concurrency.Extend.
func (m *Manager) Merge(target uint64) { m.conc.Extend(target) }

func (m *memoryLocks) split(id, term uint64, regions []*metapb.Region, firstTerm uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	parent := m.regions[id]
	if parent == nil || parent.term != term {
		return // of a leadership that was over when the split was proposed, and with it the locks
	}
	for _, r := range regions {
		if r.GetId() == id {
			parent.version = r.GetRegionEpoch().GetVersion()
		}
	}
	for key, l := range parent.locks {
		r := regionOfKey(regions, []byte(key))
		if r == nil || r.GetId() == id {
			continue
		}
		child := m.regions[r.GetId()]
		if child == nil {
			child = m.enter(r.GetId(), firstTerm, r.GetRegionEpoch().GetVersion())
		}
		m.remove(parent, key, l)
		m.add(child, key, l)
	}
}

// regionOfKey finds the region of an encoded key among regions in key order, nil if there is none.
func regionOfKey(regions []*metapb.Region, key []byte) *metapb.Region {
	i, found := slices.BinarySearchFunc(regions, key, func(r *metapb.Region, k []byte) int { return bytes.Compare(r.GetStartKey(), k) })
	if !found {
		i--
	}
	if i < 0 || !within(key, regions[i].GetStartKey(), regions[i].GetEndKey()) {
		return nil
	}
	return regions[i]
}

// spillLocks stores locks of a transaction that has more in memory than it may keep. What fails is tried again with its next lock. If that goes
// on, memory has no room for the lock, and the request that stores it fails.
func (m *Manager) spillLocks(ctx context.Context, region, startTS uint64) {
	for {
		list, term := m.memory.excess(region, startTS)
		if len(list) == 0 || m.storeLocks(ctx, &kvrpcpb.Context{RegionId: region, Term: term}, list) != nil {
			return
		}
	}
}

// storeLocks moves locks from memory to the store, as far as they are still there.
func (m *Manager) storeLocks(ctx context.Context, pb *kvrpcpb.Context, list []memoryLock) error {
	keys := make([][]byte, len(list))
	for i, l := range list {
		var err error
		if keys[i], err = mvcc.DecodeKey(nil, l.key); err != nil {
			return err
		}
	}
	return m.writeKeys(ctx, pb, keys, func(c *command, keys []txnKey) error {
		for _, k := range keys {
			l, stale := m.memory.get(c.leads, k.encoded)
			switch {
			case stale:
				return staleCommand(c.at.ID)
			case l != nil:
				c.changes = append(c.changes, memoryChange{key: k.encoded})
				c.storeLock(k.encoded, l)
			}
		}
		return nil
	})
}

// Lose has the requests that wait for locks of a region try again, but for those of keys in left, which may be nil: they
// are to be told where the keys are now. It is called once reads of these keys are refused here, and does not wait.
func (m *Manager) Lose(regionID uint64, left *metapb.Region) {
	if m.waits.lose(regionID, left); left == nil {
		m.rangeLocks.lose(regionID)
	}
	m.rangeLocks.wakeFor(func(w *rangeWaiter) bool { return w.region == regionID })
}

// seal lets no further locks in. That ends with the term or the version.
func (m *memoryLocks) seal(region, term, version uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.regions[region]
	if r != nil && r.term < term {
		m.drop(region, r)
		r = nil
	}
	if r == nil {
		r = m.enter(region, term, version)
	}
	if r.term == term {
		r.sealedBelow = max(r.sealedBelow, version+1)
	}
}

func (m *memoryLocks) unseal(region, term, version uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if r := m.regions[region]; r != nil && r.term == term && r.sealedBelow == version+1 {
		r.sealedBelow = 0
	}
}
