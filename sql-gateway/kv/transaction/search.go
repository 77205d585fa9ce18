package transaction

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/storage/kvclient"
)

// Search collects the key ranges and rows that one attempt of a locking statement reads, and protects them as rangeLock says. It
// belongs to the goroutine that runs the plan. Its methods may be called on a nil Search, which collects nothing.
//
// The statement reads first and locks afterwards, so that a scan that stops early locks only what it has passed. Ranges are locked
// before rows, so that contenders queue for them while they hold nothing. A row that the statement locks anyway needs no range.
//
// Invariant: when an attempt ends, also with an error that follows from what it has read, all that it has collected is protected.
type Search struct {
	st     *Statement
	how    rangeLock
	locker kvclient.RangeLocker
	// since is the read timestamp of the first collected read. Later reads of the attempt may have a newer one.
	since uint64
	// tables has an element for each table and role in which it has been read. constraints has the reads of unique and foreign key
	// checks, and conflicts the rows that such a check has found and that the statement is about to change.
	tables                 []*TableSearch
	constraints, conflicts TableSearch
	requested              bool  // ranges have been sent to the stores
	failure                error // of holdSearches; it ends the attempt, even if a handler has caught it
	consistent             consistentReads

	tableRoom [1]*TableSearch
	firstRoom TableSearch
}

// TableSearch is the part of a Search that belongs to the references to one table that have the same role.
type TableSearch struct {
	s    *Search
	id   int64
	role logical.Role
	lock record.Lock
	// ignored is set if the table's reads need no protection. lasting is set if it must last although the transaction keeps no ranges.
	ignored, lasting bool
	known            bool // see ignorePlan
	// passesLocked is set if a scan of records does not wait for rows that fail its conditions.
	passesLocked bool

	ranges  []kvclient.KeyRange
	scanned []kvclient.KeyRange // what the closed scans have passed
	rows    record.Keys
	scans   []*Scan // that are open
	rowRoom [2][]byte
}

const (
	// rangesPerBatch is the number of ranges from which they are locked before the attempt ends.
	rangesPerBatch = 16 << 10
	// rowsWithRanges is the number of rows up to which they are locked along with the ranges, so that both are granted at once.
	rowsWithRanges = 64
)

// begin starts an attempt.
func (s *Search) begin() {
	s.clear()
	s.tables, s.since, s.requested, s.failure = s.tableRoom[:0], 0, false, nil
	s.constraints = TableSearch{s: s, lock: record.Lock{Wait: s.st.Lock.Wait, Shared: true}, lasting: true}
	s.constraints.rows = record.KeysIn(s.constraints.rowRoom[:])
	s.conflicts = TableSearch{s: s, lock: record.Lock{Wait: s.st.Lock.Wait}, lasting: true}
	s.conflicts.rows = record.KeysIn(s.conflicts.rowRoom[:])
}

func (s *Search) clear() {
	for _, t := range s.tables {
		t.rows.Clear()
	}
	s.constraints.rows.Clear()
	s.conflicts.rows.Clear()
}

// Reference returns the search of a table in a role, or nil if its reads need no protection.
func (s *Search) Reference(def *schema.Table, role logical.Role) *TableSearch {
	if s == nil || def == nil {
		return nil
	}
	t := s.table(def.ID, role)
	s.st.Txn.recordAction(t.action(), s.st.Purpose)
	if t.ignored {
		return nil
	}
	return t
}

func (t *TableSearch) action() Action {
	switch {
	case t.known:
		return lockedRowsRead
	case t.ignored:
		return unsearchedRead
	}
	return searchedRead
}

// table returns the element of a table in a role.
func (s *Search) table(id int64, role logical.Role) *TableSearch {
	for _, t := range s.tables {
		if t.id == id && t.role == role {
			return t
		}
	}
	t := &s.firstRoom
	if len(s.tables) > 0 {
		t = new(TableSearch)
	}
	st := s.st
	*t = TableSearch{s: s, id: id, role: role, lock: st.lockOf(role)}
	t.rows = record.KeysIn(t.rowRoom[:])
	switch {
	case schema.IsTemporary(id):
		t.ignored = true
	case role.Clause != nil: // SKIP LOCKED locks only rows, so that the consumers of a queue do not wait for each other
		t.ignored = logical.Skips(role.Clause)
	case role.Target:
		t.passesLocked = s.how == awaitRanges && st.SemiConsistent
	case st.Txn.noGapLocks && st.Sources == UpdateSources && s.how == checkRanges: // its commit takes the place of validatedSources
	case st.Txn.noGapLocks:
		t.ignored, t.lasting = st.Sources < AllSources, true
	default:
		t.ignored = st.Sources == NoSources
	}
	s.tables = append(s.tables, t)
	return t
}

// ignorePlan records that the plan reads nothing but records of a table that are locked or collected already.
func (s *Search) ignorePlan(id int64, role logical.Role) {
	t := s.table(id, role)
	t.ignored, t.known = true, true
}

// Constraints returns the search for the reads of unique and foreign key checks, or nil. They are locked at any isolation level.
func (s *Search) Constraints() *TableSearch {
	if s == nil {
		return nil
	}
	return &s.constraints
}

func (t *TableSearch) noteRead() { t.s.since = cmp.Or(t.s.since, t.s.st.Txn.ReadTS()) }

// AddRow collects a record or an entry of a unique index, which need not exist. The key must not change. t may be nil.
func (t *TableSearch) AddRow(key []byte) {
	if t != nil {
		t.noteRead()
		t.rows.Add(t.s.st.Txn.Txn, key)
	}
}

// AddConflict collects the record of a row that REPLACE or ON DUPLICATE KEY UPDATE has found. It is protected even if the statement
// leaves it unchanged, or fails. The key must not change.
func (t *TableSearch) AddConflict(key []byte) { t.s.conflicts.AddRow(key) }

// AddRanges collects ranges that are read to their ends. They must not change.
func (t *TableSearch) AddRanges(ctx context.Context, ranges ...kvclient.KeyRange) error {
	t.noteRead()
	if t.ranges = append(t.ranges, ranges...); len(t.ranges) < rangesPerBatch {
		return nil
	}
	return t.s.LockRanges(ctx)
}

// PassesLocked reports whether scans of the table's records are left out. As in InnoDB, an UPDATE under READ COMMITTED waits only
// for the rows whose committed versions match.
func (t *TableSearch) PassesLocked() bool { return t.passesLocked }

// KeepsRows reports whether a scan should name the keys that it reads, because it would otherwise keep its ranges under READ
// COMMITTED.
func (t *TableSearch) KeepsRows() bool { return t.lasting && t.s.how == awaitRanges }

// IsContended reports whether even a short read should use LockFirst. Shared locks would not make the contenders queue.
func (t *TableSearch) IsContended() bool { return t.s.st.Contended && !t.lock.Shared }

// LockFirst locks ranges before they are read, so that a long statement does not learn of a conflict when its work is done.
func (t *TableSearch) LockFirst(ctx context.Context, ranges []kvclient.KeyRange) error {
	s := t.s
	switch err := t.AddRanges(ctx, ranges...); {
	case err != nil:
		return err
	case s.how != checkRanges:
		return s.LockRanges(ctx)
	case !s.st.Rerunnable:
		return nil
	}
	return s.lockOrRerun(ctx, t.locksOn(nil, ranges))
}

// lockOrRerun takes locks in the optimistic attempt of an autocommit statement, which does not wait for them.
func (s *Search) lockOrRerun(ctx context.Context, locks []kvclient.RangeLock) error {
	err := s.locker.Lock(ctx, locks, s.since, kvclient.ImpatientWait)
	if blocked, ok := errors.AsType[*kvclient.LockTimeoutError](err); ok { // the next attempt is pessimistic
		return &kvclient.SerializationError{Key: blocked.Lock.GetKey()}
	}
	return err
}

// HasSharedRanges reports whether LockSources would share a range.
func (t *TableSearch) HasSharedRanges() bool { return t.s.sharesRanges() }

func (s *Search) sharesRanges() bool {
	return slices.ContainsFunc(s.tables, func(t *TableSearch) bool { return t.lock.Shared && t.hasRanges() })
}

// LockSources locks what the statement has read from its tables so far. It precedes the allocation of AUTO_INCREMENT values, whose
// order shows others when it took place. A check at commit would miss a rival that has held a source in between. writes
// are keys next to which the statement is about to insert; see lockBatch.withWrites.
func (t *TableSearch) LockSources(ctx context.Context, writes [][]byte) error {
	s, batch := t.s, lockBatch{eager: true, writes: writes}
	for _, source := range s.tables {
		if err := source.addTo(ctx, &batch, -1, false); err != nil {
			return err
		}
	}
	return s.send(ctx, &batch)
}

// LockRanges protects the ranges that have been collected so far. The caller is about to lock rows.
func (s *Search) LockRanges(ctx context.Context) error {
	if s == nil || s.failure == nil && !s.constraints.hasRanges() && !slices.ContainsFunc(s.tables, (*TableSearch).hasRanges) {
		return nil
	}
	return s.protect(ctx, rowsWithRanges, false)
}

func (t *TableSearch) hasRanges() bool { return len(t.ranges)+len(t.scanned)+len(t.scans) > 0 }

// finish protects all that has been collected. failed means that the attempt's writes will be rolled back.
func (s *Search) finish(ctx context.Context, failed bool) error {
	if s == nil {
		return nil
	}
	return s.protect(ctx, -1, failed)
}

// protect protects the ranges, and the rows of each table that has at most rowsMax. A negative rowsMax means all.
func (s *Search) protect(ctx context.Context, rowsMax int, failed bool) error {
	if s.failure != nil {
		return s.failure
	}
	var batch lockBatch
	st := s.st
	if !failed && s.how == lockRanges && s.sharesRanges() && st.Txn.Savepoint()-st.UndoTo <= rowsWithRanges {
		err := st.Txn.EachWrittenSince(st.UndoTo, func(keys [][]byte) error {
			batch.writes = append(batch.writes, keys...)
			return nil
		})
		if err != nil {
			return err
		}
	}
	for _, tables := range [][]*TableSearch{s.tables, {&s.conflicts, &s.constraints}} {
		for _, t := range tables {
			if err := t.addTo(ctx, &batch, rowsMax, failed); err != nil {
				return err
			}
		}
	}
	return s.send(ctx, &batch)
}

// lockBatch is ranges that are protected in the same way.
type lockBatch struct {
	locks   []kvclient.RangeLock
	awaited []kvclient.RangeLock // the ranges of scans that keep only their rows
	of      *TableSearch         // one of their tables
	eager   bool                 // an optimistic attempt locks them too
	writes  [][]byte             // keys that the statement writes, if they are few
}

// withWrites adds exclusive locks on the written keys that lie in the shared ones of locks. A store grants both at once, so
// statements that write into the range that they read queue. Otherwise each could get the range, and they would deadlock.
func (b *lockBatch) withWrites(locks []kvclient.RangeLock) []kvclient.RangeLock {
	ranges := locks
	for _, key := range b.writes {
		shares := func(l kvclient.RangeLock) bool {
			return !l.Exclusive && bytes.Compare(l.Start, key) <= 0 && bytes.Compare(key, l.End) < 0
		}
		if slices.ContainsFunc(ranges, shares) {
			locks = append(locks, kvclient.RangeLock{KeyRange: kvclient.PointRange(key), Exclusive: true})
		}
	}
	return locks
}

// addTo moves what has been collected to a batch, which it sends first if it cannot be shared.
func (t *TableSearch) addTo(ctx context.Context, b *lockBatch, rowsMax int, failed bool) error {
	s := t.s
	if !t.hasRanges() && t.rows.Empty() {
		return nil
	}
	if b.of != nil && (b.of.lock.Wait != t.lock.Wait || b.of.KeepsRows() != t.KeepsRows()) {
		if err := s.send(ctx, b); err != nil {
			return err
		}
	}
	b.of, b.locks, t.ranges = t, t.locksOn(b.locks, t.ranges), nil
	passed := &b.locks
	if t.KeepsRows() {
		passed = &b.awaited
	}
	*passed, t.scanned = t.locksOn(*passed, t.scanned), nil
	for _, scan := range t.scans {
		*passed = t.locksOn(*passed, scan.passed())
	}
	if rowsMax >= 0 && !t.rows.AtMost(rowsMax) {
		return nil
	}
	defer t.rows.Clear()
	return t.rows.Each(func(keys [][]byte) error {
		for _, key := range keys {
			if _, written := s.st.Txn.Written(key); written && s.how == checkRanges && !failed { // its prewrite checks it
				continue
			}
			if !s.st.Txn.HoldsSince(key, s.since) {
				b.locks = append(b.locks, kvclient.RangeLock{KeyRange: kvclient.PointRange(key), Exclusive: !t.lock.Shared})
			}
		}
		if len(b.locks) < rangesPerBatch {
			return nil
		}
		return s.send(ctx, b)
	})
}

func (t *TableSearch) locksOn(locks []kvclient.RangeLock, ranges []kvclient.KeyRange) []kvclient.RangeLock {
	for _, r := range ranges {
		locks = append(locks, kvclient.RangeLock{KeyRange: r, Exclusive: !t.lock.Shared})
	}
	return locks
}

// send protects the ranges of a batch, and empties it.
func (s *Search) send(ctx context.Context, b *lockBatch) error {
	locks, awaited, st := b.locks, b.awaited, s.st
	if b.locks, b.awaited = nil, nil; len(locks)+len(awaited) == 0 {
		return nil
	}
	if s.how == checkRanges && b.eager && st.Rerunnable {
		return s.lockOrRerun(ctx, b.withWrites(locks))
	}
	if s.how == checkRanges {
		st.Txn.ProtectRanges(locks, s.since)
		return nil
	}
	s.requested = true
	st.SetWaiting(true)
	defer st.SetWaiting(false)
	if s.how == awaitRanges && !b.of.lasting {
		return s.locker.Await(ctx, locks, s.since, b.of.lock.Wait)
	}
	if len(awaited) > 0 {
		if err := s.locker.Await(ctx, awaited, s.since, b.of.lock.Wait); err != nil {
			return err
		}
	}
	return s.locker.Lock(ctx, b.withWrites(locks), s.since, b.of.lock.Wait)
}

// Scan is an iterator over ascending ranges that collects only the part of them that it has passed.
type Scan struct {
	kvclient.Iterator
	of     *TableSearch
	ranges []kvclient.KeyRange
	desc   bool
	last   []byte // nil before the first key
	ended  bool
}

// Scan wraps the iterator of ranges, which it reads backward if desc is set.
func (t *TableSearch) Scan(pairs kvclient.Iterator, ranges []kvclient.KeyRange, desc bool) *Scan {
	t.noteRead()
	scan := &Scan{Iterator: pairs, of: t, ranges: ranges, desc: desc}
	t.scans = append(t.scans, scan)
	return scan
}

// Next implements kvclient.Iterator.
func (s *Scan) Next() (key, val []byte, ok bool, err error) {
	if key, val, ok, err = s.Iterator.Next(); !ok {
		s.ended = err == nil
		return nil, nil, false, err
	}
	if s.last = append(s.last[:0], key...); s.of.KeepsRows() {
		s.of.AddRow(bytes.Clone(key))
	}
	return key, val, true, nil
}

// Close implements kvclient.Iterator.
func (s *Scan) Close() {
	s.Iterator.Close()
	if i := slices.Index(s.of.scans, s); i >= 0 {
		s.of.scans, s.of.scanned = slices.Delete(s.of.scans, i, i+1), append(s.of.scanned, s.passed()...)
	}
}

// passed returns the ranges up to the last key that has been read.
func (s *Scan) passed() []kvclient.KeyRange {
	switch {
	case s.ended:
		return s.ranges
	case s.last == nil:
		return nil
	}
	last := kvclient.PointRange(s.last)
	at := slices.IndexFunc(s.ranges, func(r kvclient.KeyRange) bool { return bytes.Compare(last.Start, r.End) < 0 })
	if s.desc {
		passed := slices.Clone(s.ranges[at:])
		passed[0].Start = last.Start
		return passed
	}
	passed := slices.Clone(s.ranges[:at+1])
	passed[at].End = last.End
	return passed
}
