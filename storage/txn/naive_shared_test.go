package txn

import (
	"maps"
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage/mvcc"
)

// Shared locks in the reference model. A key has either an exclusive lock (naiveKey.lock) or shared locks (naiveKey.shared).

// lockOf returns the lock of a transaction, or nil if it has none.
func (k *naiveKey) lockOf(start uint64) *mvcc.Lock {
	if l := k.lock; l != nil && l.StartTS == start {
		return l
	}
	return k.shared[start]
}

// otherLocks returns the lock that transactions other than start hold, or nil if there is none.
func (k *naiveKey) otherLocks(start uint64) *mvcc.Lock {
	if l := k.lock; l != nil && l.StartTS != start {
		return l
	}
	list := &mvcc.Lock{Type: mvcc.LockShared}
	for _, holder := range slices.Sorted(maps.Keys(k.shared)) {
		if holder != start {
			list.Holders = append(list.Holders, *k.shared[holder])
		}
	}
	if list.Holders == nil {
		return nil
	}
	return list
}

// conflictingLock returns the lock that prevents a transaction from acquiring a shared or exclusive lock, or nil.
func (k *naiveKey) conflictingLock(start uint64, share bool) *mvcc.Lock {
	if share && k.lock == nil {
		return nil
	}
	return k.otherLocks(start)
}

// setLock replaces the lock of l's transaction with l.
func (k *naiveKey) setLock(l *mvcc.Lock, share bool) {
	k.removeLock(l.StartTS)
	if !share {
		k.lock = l
		return
	}
	if k.shared == nil {
		k.shared = make(map[uint64]*mvcc.Lock)
	}
	k.shared[l.StartTS] = l
}

func (k *naiveKey) removeLock(start uint64) {
	delete(k.shared, start)
	if l := k.lock; l != nil && l.StartTS == start {
		k.lock = nil
	}
}

// holders returns the transactions that hold a lock on the key.
func (k *naiveKey) holders() []uint64 {
	if k.lock != nil {
		return []uint64{k.lock.StartTS}
	}
	return slices.Sorted(maps.Keys(k.shared))
}

// lockInfo describes the locks that want accepts. It returns nil if there are none.
func (k *naiveKey) lockInfo(key []byte, want func(*mvcc.Lock) bool) *kvrpcpb.LockInfo {
	all := k.otherLocks(0)
	if all == nil || all.Type != mvcc.LockShared {
		if all != nil && want(all) {
			return all.Info(key)
		}
		return nil
	}
	wanted := slices.DeleteFunc(all.Holders, func(l mvcc.Lock) bool { return !want(&l) })
	if len(wanted) == 0 {
		return nil
	}
	return (&mvcc.Lock{Type: mvcc.LockShared, Holders: wanted}).Info(key)
}
