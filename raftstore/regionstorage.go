package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"

	"github.com/scree-db/scree/raftstore/raftlog"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
)

// regionStorage creates, loads, replaces and deletes the persistent state of regions. Each operation orders its writes to the
// raft log and the data engine so that Open can recover from a crash at any point (see mark). It has no mutable state of its own;
// callers serialize the operations on one region.
type regionStorage struct {
	cfg      *Config
	data     *engine.Engine
	raftLog  *raftlog.Log
	observer Observer
	writes   WriteObserver
}

// createDurably persists an empty region. It writes the log first, because a region with data and no log cannot be opened.
func (rs *regionStorage) createDurably(region *metapb.Region) (*raftlog.Storage, error) {
	log, err := rs.createLog(region.Id)
	if err != nil {
		return nil, err
	}
	b := rs.data.NewBatch()
	if err := putRegion(b, region, initialApplied); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return log, errors.Join(b.Commit(false), b.Close(), rs.data.Flush())
}

// createLog durably creates the raft log of a new region.
func (rs *regionStorage) createLog(id uint64) (*raftlog.Storage, error) {
	log, err := rs.raftLog.Open(id)
	if err != nil {
		return nil, err
	}
	b := rs.raftLog.NewBatch()
	log.Reset(b, initialIndex, initialTerm)
	return log, errors.Join(b.Commit(), b.Close())
}

// loadStates reads the descriptor, applied index and merge barrier of every region.
func (rs *regionStorage) loadStates() (states []regionState, err error) {
	at := map[uint64]applied{}
	err = rs.eachLocal('a', func(key, value []byte) error {
		a, err := decodeApplied(value)
		at[binary.BigEndian.Uint64(key[1:])] = a
		return err
	})
	if err != nil {
		return nil, err
	}
	barriers := map[uint64]uint64{}
	err = rs.eachLocal('b', func(key, value []byte) error {
		if len(value) != 8 {
			return fmt.Errorf("malformed local record %x: value has %d bytes", key, len(value))
		}
		barriers[binary.BigEndian.Uint64(key[1:])] = binary.BigEndian.Uint64(value)
		return nil
	})
	if err != nil {
		return nil, err
	}
	err = rs.eachLocal('r', func(_, value []byte) error {
		st, err := decodeLocalState(value)
		if err != nil {
			return err
		}
		a, ok := at[st.Region.Id]
		if !ok {
			return fmt.Errorf("region %d has no applied state", st.Region.Id)
		}
		states = append(states, regionState{RegionLocalState: st, at: a, barrier: barriers[st.Region.Id]})
		return nil
	})
	return states, err
}

// eachLocal calls fn for each store-local record whose key starts with kind.
func (rs *regionStorage) eachLocal(kind byte, fn func(key, value []byte) error) error {
	it, err := rs.data.NewIterator(storage.IterOptions{CF: cfLocal, Lower: []byte{kind}, Upper: []byte{kind + 1}})
	if err != nil {
		return err
	}
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		if len(it.Key()) != 9 {
			err = fmt.Errorf("malformed local record key %x", it.Key())
			break
		}
		err = fn(it.Key(), it.Value())
	}
	return errors.Join(err, it.Error(), it.Close())
}

// finishMarks completes the operations that a crash interrupted: it installs accepted snapshots and deletes the data of removed
// peers. It then drops all stored snapshot chunks and returns the highest receipt number among them.
func (rs *regionStorage) finishMarks() (receipt uint64, err error) {
	marks := map[uint64]mark{}
	err = rs.raftLog.Marks(func(region uint64, raw []byte) error {
		m, err := decodeMark(raw)
		marks[region] = m
		return err
	})
	if err != nil {
		return 0, err
	}
	for id, m := range marks {
		switch {
		case m.state == markApplying:
			if err := rs.finishApplying(id, m); err != nil {
				return 0, err
			}
		case m.state == markTombstone && m.region != nil:
			if err := rs.clearData(id, m); err != nil {
				return 0, err
			}
		}
	}
	return rs.raftLog.DropChunks(nil)
}

// initSplitLog initializes the log of a region created by a split. This is needed after a crash between the flush of the data and
// the first sync of the new region's log.
func (rs *regionStorage) initSplitLog(log *raftlog.Storage, at applied) error {
	if last, _ := log.LastIndex(); last > 0 || at != initialApplied {
		return nil
	}
	b := rs.raftLog.NewBatch()
	log.Reset(b, initialIndex, initialTerm)
	return errors.Join(b.Commit(), b.Close())
}

// finishRemoval writes the tombstone of a peer whose removal was applied before a crash, and deletes its data. The tombstone
// records the peer id: the vote is deleted with the log, so a delayed message could otherwise recreate the peer and let it vote
// twice.
func (rs *regionStorage) finishRemoval(st *regionState, log *raftlog.Storage) error {
	region := st.Region
	m := mark{state: markTombstone, confVer: region.RegionEpoch.ConfVer, region: region}
	for _, p := range st.RemovedRecords {
		m.peerID = max(m.peerID, p.Id)
	}
	raw, err := m.encode()
	if err != nil {
		return err
	}
	b := rs.raftLog.NewBatch()
	log.Destroy(b)
	b.SetMark(region.Id, raw)
	if err := errors.Join(b.Commit(), b.Close()); err != nil {
		return err
	}
	return rs.clearData(region.Id, m)
}

// clearData durably deletes a region's data and descriptor. It then removes the descriptor from the tombstone, which marks the
// deletion as complete.
func (rs *regionStorage) clearData(id uint64, m mark) error {
	clear := append(dataRanges(m.region), localRanges(id)...)
	err := rs.deleteObserved(allRecords(m.region), func() error {
		return rs.data.Ingest(func(func(storage.CF, []byte, []byte) error) error { return nil }, clear)
	})
	if err != nil {
		return fmt.Errorf("clear region %d: %w", id, err)
	}
	m.region = nil
	raw, err := m.encode()
	if err != nil {
		return err
	}
	b := rs.raftLog.NewBatch()
	b.SetMark(id, raw)
	return errors.Join(b.Commit(), b.Close())
}

// deleteObserved calls remove, which deletes records of CFWrite, and notifies the observer before and after.
func (rs *regionStorage) deleteObserved(removals []storage.Modify, remove func() error) error {
	if len(removals) == 0 {
		return remove()
	}
	erased := rs.observer.OnErase(removals)
	err := remove()
	if err == nil && erased != nil {
		erased()
	}
	return err
}

// writeMergeTombstone adds to b the replacement of a merged region's log with a tombstone.
func (rs *regionStorage) writeMergeTombstone(
	b *raftlog.Batch, log *raftlog.Storage, region *metapb.Region, m *raft_serverpb.MergeState, born uint64,
) error {
	raw, err := mark{
		state: markMerged, peerID: peerOnStore(region, rs.cfg.StoreID).GetId(), confVer: region.RegionEpoch.ConfVer,
		born: born, region: m.GetTarget(),
	}.encode()
	log.Destroy(b)
	b.SetMark(region.Id, raw)
	return err
}

// finishMergedAway writes the tombstone of a merged region whose local state is still in the data engine at startup.
func (rs *regionStorage) finishMergedAway(st *regionState, log *raftlog.Storage) error {
	b := rs.raftLog.NewBatch()
	err := rs.writeMergeTombstone(b, log, st.Region, st.MergeState, st.TabletIndex)
	if err == nil {
		err = b.Commit()
	}
	if err = errors.Join(err, b.Close()); err != nil {
		return err
	}
	return rs.deleteMergedState(st.Region.Id)
}

// deleteMergedState deletes the local state of merged regions without a sync. After a crash, Open deletes it again.
func (rs *regionStorage) deleteMergedState(ids ...uint64) error {
	b := rs.data.NewBatch()
	for _, id := range ids {
		b.Delete(cfLocal, regionStateKey(id))
		b.Delete(cfLocal, appliedKey(id))
		b.Delete(cfLocal, barrierKey(id))
	}
	return errors.Join(b.Commit(false), b.Close())
}

// loadTombstone returns the tombstone of the region's peer on this store, or nil if that peer has not been removed.
func (rs *regionStorage) loadTombstone(region *metapb.Region) (*mark, error) {
	raw, err := rs.raftLog.Mark(region.Id)
	if err != nil || raw == nil {
		return nil, err
	}
	m, err := decodeMark(raw)
	if err != nil || !m.buries(peerOnStore(region, rs.cfg.StoreID).GetId()) {
		return nil, err
	}
	return &m, nil
}

// finishApplying completes the installation of a snapshot after a crash.
func (rs *regionStorage) finishApplying(id uint64, m mark) error {
	old, err := loadState(rs.data, id)
	if err != nil {
		return err
	}
	if err := rs.replaceData(m.region, old.Region, m.receipt, m.at); err != nil {
		return err
	}
	b := rs.raftLog.NewBatch()
	b.SetMark(id, nil)
	b.DropChunks(m.receipt)
	return errors.Join(b.Commit(), b.Close())
}

// replaceData atomically and durably replaces a region's data, descriptor and applied index with a received snapshot. old is the
// previous descriptor, or nil; its range is cleared too. Except during recovery, flusher.beforeSnapshot must come first.
func (rs *regionStorage) replaceData(region, old *metapb.Region, receipt uint64, at applied) error {
	rs.writes.ObserveReplaced()
	defer rs.writes.ObserveReplaced() // for observers that register during the replacement
	clear, gone := append(dataRanges(region), localRanges(region.Id)...), allRecords(region)
	if old != nil {
		clear, gone = append(clear, dataRanges(old)...), allRecords(region, old)
	}
	err := rs.deleteObserved(gone, func() error {
		return rs.data.Ingest(func(put func(cf storage.CF, key, value []byte) error) error {
			return rs.putSnapshot(put, region, receipt, at)
		}, clear)
	})
	if err != nil {
		return fmt.Errorf("replace the data of region %d: %w", region.Id, err)
	}
	return nil
}

type putFunc = func(cf storage.CF, key, value []byte) error

// putSnapshot writes the records of a received snapshot, and inserts the region's local state in column family order.
func (rs *regionStorage) putSnapshot(put putFunc, region *metapb.Region, receipt uint64, at applied) error {
	chunks, err := rs.raftLog.Chunks(receipt)
	if err != nil {
		return err
	}
	local := false
	for err == nil {
		var chunk []byte
		if chunk, err = chunks.Next(); err != nil {
			break
		}
		err = eachRecord(chunk, func(cf storage.CF, key, value []byte) error {
			if cf > cfLocal && !local {
				local = true
				if err := putLocal(put, region, at); err != nil {
					return err
				}
			}
			return put(cf, key, value)
		})
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	if err == nil && !local {
		err = putLocal(put, region, at)
	}
	return errors.Join(err, chunks.Close())
}
