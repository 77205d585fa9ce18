package txn

import (
	"bytes"
	"context"
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// This file looks for the locks on keys and the changes that keep a transaction from locking ranges. Ranges are ascending, disjoint
// and bounded, and lie in one region.

// leadershipOver returns this store's leadership of a region, which must contain ranges.
func (m *Manager) leadershipOver(ctx context.Context, region storage.Region, ranges []storage.ReadRange) (leadership, error) {
	snap, err := m.store.Snapshot(ctx, region, storage.ReadOptions{Lazy: true})
	if err != nil {
		return leadership{}, err
	}
	at, end := leadershipOf(snap), ranges[len(ranges)-1].End
	if err = keyInRegion(snap, ranges[0].Start); err == nil && len(at.end) > 0 && bytes.Compare(mvcc.EncodeKey(end), at.end) > 0 {
		err = keyInRegion(snap, end)
	}
	return at, join(err, snap.Close())
}

// leadershipsOver returns this store's leaderships of the regions of ranges. first is the region of the first range. No range may
// span regions.
func (m *Manager) leadershipsOver(
	ctx context.Context, first storage.Region, ranges []storage.ReadRange,
) (list []leadership, err error) {
	for region := first; len(ranges) > 0; {
		at, err := m.leadershipOver(ctx, region, ranges[:1])
		if err != nil {
			return nil, err
		}
		list = append(list, at)
		for len(ranges) > 0 && (len(at.end) == 0 || bytes.Compare(mvcc.EncodeKey(ranges[0].End), at.end) <= 0) {
			ranges = ranges[1:]
		}
		if len(ranges) > 0 && m.regions != nil {
			region = storage.Region{ID: m.regions.Locate(mvcc.EncodeKey(ranges[0].Start)).GetId()}
		}
	}
	return list, nil
}

// encodeRanges returns ranges of user keys with encoded bounds.
func encodeRanges(ranges []storage.ReadRange) []storage.ReadRange {
	encoded := slices.Clone(ranges)
	for i, r := range ranges {
		encoded[i].Start, encoded[i].End = mvcc.EncodeKey(r.Start), mvcc.EncodeKey(r.End)
	}
	return encoded
}

func intentsOn(keys [][]byte) []storage.ReadRange {
	ranges := make([]storage.ReadRange, len(keys))
	for i, key := range keys {
		ranges[i] = storage.ReadRange{Start: key, End: append(slices.Clip(key), 0), Mode: storage.RangeIntent}
	}
	return ranges
}

// keyLockSearch collects the conflicting locks on keys in encoded ranges, up to reportedLocksMax.
type keyLockSearch struct {
	txn     uint64
	encoded []storage.ReadRange
	found   []blocker
}

// findKeyLocks returns the locks of other transactions on keys in ranges that conflict with their modes, or nil. It also returns
// the snapshot that it has read, which the caller closes unless it is nil. Without such locks, the ranges enter the grant history.
func (m *Manager) findKeyLocks(
	ctx context.Context, at leadership, region storage.Region, txn uint64, ranges []storage.ReadRange,
) (storage.Snapshot, []blocker, error) {
	s := keyLockSearch{txn: txn, encoded: encodeRanges(ranges)}
	inMemory := m.memory.within(at, txn, s.encoded) // before the snapshot, which then has the locks that were stored meanwhile
	region.Term = at.term
	snap, err := m.store.Snapshot(ctx, region, storage.ReadOptions{})
	if err != nil {
		return nil, nil, err
	}
	if leadershipOf(snap).version != at.version {
		return snap, nil, staleCommand(at.region)
	}
	for _, l := range inMemory {
		if err := s.add(l.key, l.lock); err != nil {
			return snap, nil, err
		}
	}
	var uncertain []storage.ReadRange
	for i, r := range ranges {
		if !r.IsPoint() || !snap.Absent(storage.CFLock, s.encoded[i].Start) {
			uncertain = append(uncertain, s.encoded[i])
		}
	}
	if err = s.scan(ctx, snap, uncertain); err == nil && s.found == nil {
		err = m.rangeLocks.noteGranted(at, txn, ranges)
	}
	return snap, s.found, err
}

// scan adds the stored locks in encoded ranges.
func (s *keyLockSearch) scan(ctx context.Context, snap storage.Snapshot, ranges []storage.ReadRange) (err error) {
	if len(ranges) == 0 {
		return nil
	}
	it, err := snap.NewIterator(storage.IterOptions{
		CF: storage.CFLock, Lower: ranges[0].Start, Upper: ranges[len(ranges)-1].End, FixedBounds: true,
	})
	if err != nil {
		return err
	}
	defer func() { err = join(err, it.Close()) }()
	for valid, n := it.First(), 0; valid && len(s.found) < reportedLocksMax; n++ {
		if n%scanCheckEvery == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if ranges = rangesFrom(ranges, it.Key()); bytes.Compare(it.Key(), ranges[0].Start) < 0 {
			valid = it.SeekGE(ranges[0].Start)
			continue
		}
		lock, err := mvcc.ParseLock(it.Value())
		if err == nil {
			err = s.add(it.Key(), &lock)
		}
		if err != nil {
			return join(it.Error(), err)
		}
		valid = it.Next()
	}
	return it.Error()
}

// add notes the lock of an encoded key in the ranges, if it conflicts.
func (s *keyLockSearch) add(encoded []byte, lock *mvcc.Lock) error {
	wanted, held := rangeOf(s.encoded, encoded).Mode, storage.RangeIntent
	if lock.Type == mvcc.LockShared {
		held = storage.RangeShared
	}
	if lock = lock.Without(s.txn); lock == nil || wanted&^storage.RangeIntent == 0 || wanted.Conflicts()&held == 0 ||
		len(s.found) >= reportedLocksMax {
		return nil
	}
	key, err := mvcc.DecodeKey(nil, encoded)
	if err != nil {
		return err
	}
	for _, txn := range lock.Transactions() {
		holder := lock
		if lock.Type == mvcc.LockShared {
			holder = lock.Holder(txn)
		}
		s.found = append(s.found, blocker{txn: txn, key: key, lock: holder.Info(key)})
	}
	return nil
}

// checkUnchanged returns *mvcc.ConflictError if one of ranges has a change above its timestamp, unless that is 0. The snapshot has
// no lock of another transaction that changes a key in them.
func (m *Manager) checkUnchanged(ctx context.Context, snap storage.Snapshot, txn uint64, ranges []storage.ReadRange) (err error) {
	syncedTS, synced := m.conc.syncedTS(snap.Region().GetId(), snap.Term())
	from, encoded := uint64(mvcc.TSMax), []byte(nil)
	ranges = slices.DeleteFunc(slices.Clone(ranges), func(r storage.ReadRange) bool {
		encoded = mvcc.AppendKey(encoded[:0], r.Start)
		if r.TS == 0 || synced && r.IsPoint() && m.unwritten(encoded, r.TS, syncedTS) {
			return true
		}
		from = min(from, r.TS)
		return false
	})
	if len(ranges) == 0 {
		return nil
	}
	if err := m.conc.CheckSafePoint(from); err != nil {
		return err
	}
	opts := mvcc.ReadOptions{TS: mvcc.TSMax - 1, BypassLocks: []uint64{txn}}
	scan, err := mvcc.NewChangeScanner(snap, ranges[0].Start, ranges[len(ranges)-1].End, from, opts)
	if err != nil {
		return err
	}
	defer func() { err = join(err, scan.Close()) }()
	if len(ranges) > 1 {
		scan.Skip = skipGaps(encodeRanges(ranges))
	}
	for ctx.Err() == nil {
		c, ok, err := scan.Next()
		if !ok {
			return err
		}
		if c.CommitTS > rangeOf(ranges, c.Key).TS && c.StartTS != txn {
			return &mvcc.ConflictError{Pb: &kvrpcpb.WriteConflict{
				StartTs: txn, ConflictTs: c.StartTS, ConflictCommitTs: c.CommitTS, Key: c.Key, Reason: kvrpcpb.WriteConflict_PessimisticRetry,
			}}
		}
	}
	return ctx.Err()
}

// skipGaps returns an mvcc.ChangeScanner.Skip for the keys between encoded ranges.
func skipGaps(ranges []storage.ReadRange) func([]byte) ([]byte, bool) {
	return func(key []byte) (next []byte, skip bool) {
		rest := rangesFrom(ranges, key)
		return rest[0].Start, bytes.Compare(key, rest[0].Start) < 0
	}
}
