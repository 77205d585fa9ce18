package mvcc

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// Shared locks. Several transactions can lock a key at once if they only need to prevent changes to it. Their locks are the Holders
// of one Lock of type LockShared, whose other fields are unset. That Lock belongs to no transaction: its StartTS is 0.
//
// A shared lock is stored as the lock record of its first holder. The other holders are packed into that record's RollbackTS list
// as 64-bit integers. Releases without shared locks preserve the list and do not interpret it, because the lock is not an
// async-commit lock; they see an exclusive lock of the first holder. So every store can read every lock, in any order of upgrades
// and after a downgrade.

// Holder returns the lock of the given transaction among the holders of a shared lock, or nil if it is not a holder.
func (l *Lock) Holder(startTS uint64) *Lock {
	if i, found := l.holder(startTS); found {
		return &l.Holders[i]
	}
	return nil
}

func (l *Lock) holder(startTS uint64) (i int, found bool) {
	return slices.BinarySearchFunc(l.Holders, startTS, func(h Lock, ts uint64) int { return cmp.Compare(h.StartTS, ts) })
}

// Join returns a copy of the shared lock l with h added, replacing any earlier lock of h's transaction. l may be nil and is not
// modified.
func (l *Lock) Join(h Lock) *Lock {
	joined := &Lock{Type: LockShared}
	if l != nil {
		joined.Holders = slices.Clone(l.Holders)
	}
	h.Shared = true
	if i, found := joined.holder(h.StartTS); found {
		joined.Holders[i] = h
	} else {
		joined.Holders = slices.Insert(joined.Holders, i, h)
	}
	return joined
}

// Only returns a shared lock with the holders that keep accepts, or nil if there are none. For an exclusive lock it returns l if
// keep accepts it, and nil otherwise.
func (l *Lock) Only(keep func(*Lock) bool) *Lock {
	if l.Type != LockShared {
		if keep(l) {
			return l
		}
		return nil
	}
	var kept []Lock
	for i := range l.Holders {
		if keep(&l.Holders[i]) {
			kept = append(kept, l.Holders[i])
		}
	}
	if kept == nil {
		return nil
	}
	return &Lock{Type: LockShared, Holders: kept}
}

// Without returns l without the lock of the given transaction, or nil if no holder remains.
func (l *Lock) Without(startTS uint64) *Lock {
	return l.Only(func(h *Lock) bool { return h.StartTS != startTS })
}

// Transactions returns the start timestamps of the lock's holders.
func (l *Lock) Transactions() []uint64 {
	if l.Type != LockShared {
		return []uint64{l.StartTS}
	}
	list := make([]uint64, len(l.Holders))
	for i := range l.Holders {
		list[i] = l.Holders[i].StartTS
	}
	return list
}

// Prewritten reports whether any holder has prewritten the key, that is, holds a lock that is not pessimistic.
func (l *Lock) Prewritten() bool {
	if l.Type != LockShared {
		return l.Type != LockPessimistic
	}
	return slices.ContainsFunc(l.Holders, func(h Lock) bool { return h.Type != LockPessimistic })
}

// Clone returns a copy of l whose primary keys do not alias the record or request that l was built from.
func (l *Lock) Clone() *Lock {
	c := &struct {
		Lock
		primary [32]byte
	}{Lock: *l}
	if len(l.Primary) > 0 {
		c.Primary = slices.Clip(append(c.primary[:0], l.Primary...))
	}
	c.Holders = slices.Clone(l.Holders)
	for i := range c.Holders {
		c.Holders[i].Primary = clone(c.Holders[i].Primary)
	}
	return &c.Lock
}

// sharedInfo returns the LockInfo of a shared lock. As in TiKV, SharedLockInfos lists the holders. The other fields describe the
// first holder, for clients without shared locks: they resolve that lock or wait for it, and then see the next holder.
func (l *Lock) sharedInfo(userKey []byte) *kvrpcpb.LockInfo {
	info := l.Holders[0].Info(userKey)
	for i := range l.Holders {
		info.SharedLockInfos = append(info.SharedLockInfos, l.Holders[i].Info(userKey))
	}
	return info
}

const uint64Size = 8

// appendShared appends the record of a shared lock.
func (l *Lock) appendShared(dst []byte) []byte {
	others := binary.AppendUvarint(nil, uint64(len(l.Holders)-1))
	for i := range l.Holders[1:] {
		others = appendCompact(others, l.Holders[1+i].Append(nil))
	}
	first := l.Holders[0]
	first.RollbackTS = []uint64{uint64(len(others))}
	for len(others)%uint64Size != 0 {
		others = append(others, 0)
	}
	for ; len(others) > 0; others = others[uint64Size:] {
		first.RollbackTS = append(first.RollbackTS, binary.BigEndian.Uint64(others))
	}
	return first.Append(dst)
}

// isShared reports whether l, as parsed from a record, encodes a shared lock.
func (l *Lock) isShared() bool {
	return len(l.RollbackTS) > 0 && !l.AsyncCommit && (l.Type == LockPessimistic || l.Type == LockLock)
}

// parseShared decodes a shared lock from the lock of its first holder.
func (p *parts) parseShared(first Lock) Lock {
	size, words := first.RollbackTS[0], first.RollbackTS[1:]
	others := make([]byte, 0, uint64Size*len(words))
	for _, w := range words {
		others = binary.BigEndian.AppendUint64(others, w)
	}
	first.RollbackTS, first.Shared = nil, true
	l := Lock{Type: LockShared, Holders: []Lock{first}}
	if size > uint64(len(others)) {
		p.fail("truncated shared lock")
		return l
	}
	rest := parts{b: others[:size]}
	for range rest.count() {
		h, err := parseHolder(rest.compact())
		if err != nil || h.StartTS <= l.Holders[len(l.Holders)-1].StartTS {
			rest.fail("holder of a shared lock")
			break
		}
		l.Holders = append(l.Holders, h)
	}
	if rest.err != nil {
		p.err = rest.err
	}
	return l
}

// parseHolder parses the record of one holder, which cannot have holders of its own.
func parseHolder(record []byte) (Lock, error) {
	p := parts{b: record}
	l := p.lock()
	if l.Type.changes() || l.AsyncCommit || len(l.RollbackTS) > 0 {
		p.fail("holder of a shared lock")
	}
	l.Shared = true
	return l, p.err
}
