package kvclient

import (
	"bytes"
	"slices"
	"sort"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
)

// buffer holds the writes of a transaction: entries in the order of first use of their key, a way to find them, and a log
// of what they replaced so that later writes can be undone. The key order is made when somebody asks for it.
//
// As long as new keys come in ascending order, as those of bulk loads do, a binary search finds entries. The first key
// out of order has a hash table made of all.
type buffer struct {
	entries  []entry
	index    entryIndex // nil: entries are in the order of their keys
	undo     []int32    // entry numbers; ^n: write n of replaced
	replaced []replaced
	bytes    int    // of keys and values, including those that are spilled
	held     int    // the memory of the entries, the undo log, and the maps of the transaction
	pinned   int    // see InternalTxn.Pin
	spill    *spill // nil: all entries are here
	keyOrder
}

// entry is the only record of a key that a transaction has written or locked.
//
// Invariant: lockedSince is set if and only if a store has granted a lock, and grant is nil otherwise.
type entry struct {
	key, val []byte
	// lockedSince is the timestamp after which no other transaction has changed the key, unless a crash has lost the lock.
	lockedSince uint64
	grant       *lockGrant // nil if the lock request did not read
	op          kvrpcpb.Op // Put, Del, Insert, CheckNotExists; absent: not written
	// locked says how a pessimistic transaction holds the key's lock, or an optimistic one is to take it at Commit even if it does not
	// write the key. Undoing writes leaves locks.
	locked lockMode
	// leftOut is set while the entry is in no run of the keyOrder, because it had no write when it was due.
	leftOut bool
	// hides is set if an older table may have a write of the key, which readers must not see even if op is absent.
	hides bool
}

// lockMode is how a key is locked. A greater one is good for what a lesser one is.
type lockMode uint8

const (
	notLocked   lockMode = iota
	lockedWith           // others may share the lock
	lockedAlone          // nobody else can have it
)

// ofRange returns the mode of a range lock that conflicts with the same range locks as m.
func (m lockMode) ofRange() storage.RangeMode {
	if m == lockedWith {
		return storage.RangeShared
	}
	return storage.RangeIntent
}

// replaced is what an entry was before a write.
type replaced struct {
	entry int32
	val   []byte
	op    kvrpcpb.Op
}

// absent marks an entry that was undone, or never set.
const absent kvrpcpb.Op = -1

// exists reports whether a reader sees a value.
func (e *entry) exists() bool { return e.op == kvrpcpb.Op_Put || e.op == kvrpcpb.Op_Insert }

// affectsReader reports whether a scan has to visit the entry.
func (e *entry) affectsReader() bool { return e.op != absent || e.hides }

// matters reports whether the entry differs from none.
func (e *entry) matters() bool { return e.affectsReader() || e.locked != notLocked }

// mutation is what a store is asked to do with an entry; absent: nothing.
func (e *entry) mutation() kvrpcpb.Op {
	switch {
	case e.op != absent || e.locked == notLocked:
		return e.op
	case e.locked == lockedWith:
		return kvrpcpb.Op_SharedLock
	default:
		return kvrpcpb.Op_Lock
	}
}

// get returns the written entry of key, or nil. The caller does not change it.
func (b *buffer) get(key []byte) *entry {
	if i, ok := b.find(key); ok && b.entries[i].op != absent {
		return &b.entries[i]
	} else if ok || b.spill == nil {
		return nil
	}
	if r, ok := b.spill.find(key); ok && r.op != absent {
		return &entry{key: key, val: bytes.Clone(r.val), op: r.op, locked: r.locked}
	}
	return nil
}

// peek returns the entry of key, written or not. Its value may alias a block of a table.
func (b *buffer) peek(key []byte) entry {
	if i, ok := b.find(key); ok {
		return b.entries[i]
	}
	if b.spill != nil {
		if r, ok := b.spill.find(key); ok {
			return r.entry
		}
	}
	return entry{key: key, op: absent}
}

// findForUpdate is find, but first loads an entry that is spilled.
func (b *buffer) findForUpdate(key []byte) (int32, bool) {
	i, ok := b.find(key)
	if ok || b.spill == nil {
		return i, ok
	}
	return b.spill.load(key, i)
}

// find returns the number of key's entry; without one, the number that it would have in order if there is no index yet.
func (b *buffer) find(key []byte) (int32, bool) {
	if b.index != nil {
		return b.index.find(b.entries, key)
	}
	n := len(b.entries)
	if n == 0 || bytes.Compare(b.entries[n-1].key, key) < 0 {
		return int32(n), false
	}
	i := sort.Search(n, func(i int) bool { return bytes.Compare(b.entries[i].key, key) >= 0 })
	return int32(i), bytes.Equal(b.entries[i].key, key)
}

func (b *buffer) set(key, val []byte, op kvrpcpb.Op) {
	i, ok := b.findForUpdate(key)
	if !ok {
		b.add(key, val, op, i)
		return
	}
	e := &b.entries[i]
	b.undo = append(b.undo, ^int32(len(b.replaced)))
	b.replaced = append(b.replaced, replaced{i, e.val, e.op})
	b.change(i, val, op)
}

// restore is set without an entry in the undo log, for a key that has been written.
func (b *buffer) restore(key, val []byte, op kvrpcpb.Op) {
	if i, ok := b.findForUpdate(key); ok {
		b.change(i, val, op)
	}
}

func (b *buffer) change(n int32, val []byte, op kvrpcpb.Op) {
	e := &b.entries[n]
	if e.leftOut {
		b.takeIn(n)
	}
	b.bytes += len(val) - len(e.val)
	b.held += len(e.key) + len(val) + entryBytes/2
	e.val, e.op = val, op
}

// smallBuffer is what a transaction with a write or two needs, in one piece.
type smallBuffer struct {
	entries      [2]entry
	undo, sorted [2]int32
}

// lockingBuffer is the same for a transaction that begins with a lock, and usually has several statements.
type lockingBuffer struct {
	entries      [8]entry
	undo, sorted [16]int32
	replaced     [4]replaced
}

// add makes an entry for a key that has none. at is where its place in key order is, as find says.
func (b *buffer) add(key, val []byte, op kvrpcpb.Op, at int32) {
	n := b.place(entry{key: key, val: val, op: op}, at)
	b.undo = append(b.undo, n)
	b.bytes += len(key) + len(val)
}

// append adds an entry behind the others, to a buffer that is only read.
func (b *buffer) append(e entry) {
	e.leftOut = false
	b.place(e, int32(len(b.entries)))
	b.bytes += len(e.key) + len(e.val)
}

// place stores a new entry and returns its number. at is as for add.
func (b *buffer) place(e entry, at int32) int32 {
	n := int32(len(b.entries))
	if b.index == nil && at < n {
		b.index = newEntryIndex(b.entries)
	}
	if b.index != nil {
		b.index = b.index.add(e.key, n)
	}
	if b.entries == nil {
		room := new(smallBuffer)
		b.entries, b.undo, b.sorted = room.entries[:0], room.undo[:0], room.sorted[:0]
	}
	if len(b.entries) == cap(b.entries) {
		b.entries = slices.Grow(b.entries, len(b.entries)) // append would copy a large buffer five times in all
	}
	b.entries = append(b.entries, e)
	b.held += len(e.key) + len(e.val) + entryBytes
	return n
}

// keys returns the keys of all entries in memory, in ascending order.
func (b *buffer) keys() [][]byte {
	keys := make([][]byte, len(b.entries))
	for i, n := range b.order() {
		keys[i] = b.entries[n].key
	}
	return keys
}

// rollbackTo undoes all writes since the undo log had length sp.
func (b *buffer) rollbackTo(sp int) {
	for ; len(b.undo) > sp; b.undo = b.undo[:len(b.undo)-1] {
		was := replaced{entry: b.undo[len(b.undo)-1], op: absent}
		if n := ^was.entry; n >= 0 {
			was, b.replaced = b.replaced[n], b.replaced[:n]
		}
		e := &b.entries[was.entry]
		b.bytes += len(was.val) - len(e.val)
		e.val, e.op = was.val, was.op
	}
}

// lock marks a key as locked, and returns its entry.
func (b *buffer) lock(key []byte, mode lockMode) *entry {
	if b.entries == nil && b.spill == nil {
		room := new(lockingBuffer)
		b.entries, b.undo, b.sorted, b.replaced = room.entries[:0], room.undo[:0], room.sorted[:0], room.replaced[:0]
	}
	i, ok := b.findForUpdate(key)
	if !ok {
		b.add(key, nil, absent, i)
		i = int32(len(b.entries) - 1)
	}
	b.entries[i].locked = max(b.entries[i].locked, mode)
	return &b.entries[i]
}

// checked notes that a key is locked and known not to exist: an insert is a put then.
func (b *buffer) checked(key []byte) {
	i, ok := b.findForUpdate(key)
	if !ok {
		return
	}
	switch e := &b.entries[i]; e.op {
	case kvrpcpb.Op_Insert:
		e.op = kvrpcpb.Op_Put
	case kvrpcpb.Op_CheckNotExists:
		e.op = kvrpcpb.Op_Del
	}
}

// lockOf is how a key is marked.
func (b *buffer) lockOf(key []byte) lockMode { return b.peek(key).locked }

// mustNotExist reports whether a write wants the store to check that the key was free.
func (b *buffer) mustNotExist(key []byte) bool {
	op := b.peek(key).op
	return op == kvrpcpb.Op_Insert || op == kvrpcpb.Op_CheckNotExists
}

// writes reports whether there is something to commit.
func (b *buffer) writes() bool {
	return slices.ContainsFunc(b.entries, func(e entry) bool { return e.op != absent })
}

func (b *buffer) writtenSince(savepoint int) [][]byte {
	keys := make([][]byte, 0, len(b.undo)-savepoint)
	for _, n := range b.undo[savepoint:] {
		if n < 0 {
			n = b.replaced[^n].entry
		}
		if e := &b.entries[n]; e.op != absent {
			keys = append(keys, e.key)
		}
	}
	return keys
}
