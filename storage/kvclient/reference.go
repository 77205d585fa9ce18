package kvclient

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// Reference is a referential constraint on keys, like a foreign key: if any key has the prefix Child, then some key must have the
// prefix Parent.
//
// Checking it in a transaction's snapshot is not enough, because of write skew: one transaction adds a child while another removes
// the parent, and neither sees the other. So Commit checks again after the prewrite, by reading at the commit timestamp. Whatever
// keys they write, the later of two such transactions detects the earlier: a transaction that commits below the check's timestamp
// is seen as a version or as a lock, and any other transaction gets its commit timestamp, and runs its own check, afterwards.
//
// The check needs no extra locks. To make the later transaction wait instead of failing, lock the parents with Txn.Guard, and call
// Txn.ConfirmRemovals after locking the parents that are removed.
type Reference struct {
	Child, Parent []byte
	// Exact means that Parent is a complete key, not a prefix.
	Exact bool
	// Removes means that this transaction removes Parent.
	Removes bool
}

// KeepReference makes Commit fail with *WriteConflictError if the commit would break r. A child that has no parent without this
// transaction's writes does not count, so r need not be withdrawn if the write that needed it is rolled back. KeepReference cannot
// be used in a bulk transaction (see Client.BeginBulk).
func (t InternalTxn) KeepReference(r Reference) {
	if t.references == nil {
		t.references = make(map[string]Reference)
	}
	id := string(r.Parent) + string(r.Child)
	known := len(t.references)
	if t.references[id] = r; len(t.references) > known {
		t.buf.held += 2 * (len(id) + mapEntryBytes)
	}
	if !r.Removes || t.pess == nil {
		return
	}
	if t.removals == nil {
		t.removals = make(map[string]Reference)
	}
	t.removals[id] = r
}

// HasReferences reports whether Commit may have references to check.
func (t InternalTxn) HasReferences() bool {
	return len(t.references) > 0 || t.buf.spill != nil && len(t.buf.spill.references) > 0
}

// WaiveReferences exempts from all checks the references whose Parent or Child is prefix, including those that are kept later. It
// is for a transaction that breaks them on purpose.
func (t InternalTxn) WaiveReferences(prefix []byte) {
	if t.waived == nil {
		t.waived = t.NewKeySet()
	}
	t.waived.Add(prefix)
}

// isWaived reports whether waived, which may be nil, has one of the prefixes of r.
func (r Reference) isWaived(waived *KeySet) (bool, error) {
	if waived == nil {
		return false, nil
	}
	if found, err := waived.Contains(r.Parent); found || err != nil {
		return found, err
	}
	return waived.Contains(r.Child)
}

// ConfirmRemovals checks for children that other transactions added while this one waited for the locks on the parents that it
// removes. It returns *WriteConflictError if there are any, and the caller should then retry the statement. Commit makes the same
// check, but by then it is too late to retry one statement.
func (t InternalTxn) ConfirmRemovals(ctx context.Context) error {
	removals, s := t.removals, t.buf.spill
	var spilled sortedRuns
	if s != nil {
		spilled, s.removals = s.removals, nil
		defer spilled.release()
	}
	if t.removals = nil; len(removals)+len(spilled) == 0 {
		return nil
	}
	if err := t.EnsureSnapshot(ctx); err != nil {
		return err
	}
	ts, err := t.c.TS(ctx)
	if err != nil {
		return err
	}
	was := t.snap
	defer func() { t.snap = was }()
	t.snap = t.c.Snapshot(ts)
	check := referenceCheck{before: t.snap, after: t, waived: t.waived}
	orphan, err := check.findOrphan(ctx, removals)
	if err == nil && orphan == nil && s != nil {
		orphan, err = s.findOrphan(ctx, spilled, check)
	}
	if err != nil || orphan == nil {
		return err
	}
	return &WriteConflictError{Conflict: &kvrpcpb.WriteConflict{StartTs: t.startTS, ConflictCommitTs: ts, Key: orphan}}
}

// checkReferences checks the references against the state that a commit at ts would produce. It reads the transaction's own locks
// as if they were committed. Stores ignore a primary lock that has been pushed above ts, so an orphan counts only if it has not
// been.
func (cm *committer) checkReferences(ctx context.Context, bo *Backoff, ts uint64) error {
	if len(cm.references) == 0 && cm.spill == nil {
		return nil
	}
	before, after := cm.c.Snapshot(ts), cm.c.Snapshot(ts)
	before.seen.ignore, after.seen.read = []uint64{cm.startTS}, []uint64{cm.startTS}
	check := referenceCheck{before: before, after: after, waived: cm.waived}
	orphan, err := check.findOrphan(ctx, cm.references)
	if err == nil && orphan == nil && cm.spill != nil {
		orphan, err = cm.spill.findOrphan(ctx, cm.spill.references, check)
	}
	if err != nil || orphan == nil {
		return err
	}
	if err := cm.checkPushed(ctx, bo, ts, false); err != nil {
		return err
	}
	return &WriteConflictError{Conflict: &kvrpcpb.WriteConflict{
		StartTs: cm.startTS, ConflictCommitTs: ts, Key: orphan, Primary: cm.primary,
	}}
}

// reader is a Snapshot, or a Txn, which also sees its own writes.
type reader interface {
	BatchGet(ctx context.Context, keys [][]byte) (map[string][]byte, error)
	Scan(ctx context.Context, r KeyRange, reverse bool) Iterator
}

// referenceCheck compares two states at one timestamp: before and after a transaction's writes.
type referenceCheck struct {
	before, after reader
	waived        *KeySet // may be nil
}

// findOrphan returns a child key that the transaction has left without a parent, or nil if there is none.
func (c referenceCheck) findOrphan(ctx context.Context, references map[string]Reference) ([]byte, error) {
	parentless, err := withoutParent(ctx, c.after, slices.Collect(maps.Values(references)))
	if err != nil {
		return nil, err
	}
	byChild := make(map[string][]Reference, len(parentless))
	var children [][]byte
	for _, r := range parentless {
		if exempt, err := r.isWaived(c.waived); err != nil {
			return nil, err
		} else if !exempt {
			byChild[string(r.Child)], children = append(byChild[string(r.Child)], r), append(children, r.Child)
		}
	}
	var broken []Reference
	err = ScanPrefixes(forwardScans(ctx, c.after), sortedSet(children), func(prefix, _, _ []byte) bool {
		broken = append(broken, byChild[string(prefix)]...)
		return false
	})
	for i := 0; err == nil && i < len(broken); i++ {
		var orphan []byte
		if orphan, err = c.newOrphan(ctx, broken[i]); orphan != nil {
			return orphan, err
		}
	}
	return nil, err
}

// newOrphan returns a child that violates r only after the transaction's writes, or nil. r must have no parent after them.
func (c referenceCheck) newOrphan(ctx context.Context, r Reference) (orphan []byte, err error) {
	parentless, err := withoutParent(ctx, c.before, []Reference{r})
	if err != nil {
		return nil, err
	}
	now, earlier := c.after.Scan(ctx, PrefixRange(r.Child), false), c.before.Scan(ctx, PrefixRange(r.Child), false)
	defer now.Close()
	defer earlier.Close()
	var old []byte
	for more := len(parentless) > 0; ; {
		key, _, ok, err := now.Next()
		if err != nil || !ok {
			return nil, err
		}
		for more && bytes.Compare(old, key) < 0 {
			if old, _, more, err = earlier.Next(); err != nil {
				return nil, err
			}
		}
		if !more || !bytes.Equal(old, key) {
			return bytes.Clone(key), nil
		}
	}
}

// withoutParent returns the references whose parent does not exist. It overwrites its argument.
func withoutParent(ctx context.Context, at reader, references []Reference) ([]Reference, error) {
	var exact, prefixes [][]byte
	for _, r := range references {
		if r.Exact {
			exact = append(exact, r.Parent)
		} else {
			prefixes = append(prefixes, r.Parent)
		}
	}
	values, err := at.BatchGet(ctx, sortedSet(exact))
	if err != nil {
		return nil, err
	}
	scanned := make(map[string]bool, len(prefixes))
	err = ScanPrefixes(forwardScans(ctx, at), sortedSet(prefixes), func(prefix, _, _ []byte) bool {
		scanned[string(prefix)] = true
		return false
	})
	return slices.DeleteFunc(references, func(r Reference) bool {
		_, found := values[string(r.Parent)]
		return found || scanned[string(r.Parent)]
	}), err
}

func forwardScans(ctx context.Context, at reader) func(KeyRange) Iterator {
	return func(r KeyRange) Iterator { return at.Scan(ctx, r, false) }
}

// ScanPrefixes calls the package-level function ScanPrefixes with forward scans of the snapshot.
func (s *Snapshot) ScanPrefixes(ctx context.Context, prefixes [][]byte, found func(prefix, key, val []byte) (more bool)) error {
	return ScanPrefixes(forwardScans(ctx, s), prefixes, found)
}

// scanStepsMax is the maximum number of pairs that are read and discarded between two prefixes before a new scan is started.
const scanStepsMax = 128

// ScanPrefixes calls found for each pair whose key has one of prefixes, in key order. When found returns false, it moves on to the
// next prefix. No prefix may be a prefix of another. scan opens a forward iterator; prefixes with few other keys between them share
// one.
func ScanPrefixes(scan func(KeyRange) Iterator, prefixes [][]byte, found func(prefix, key, val []byte) (more bool)) error {
	prefixes = slices.SortedFunc(slices.Values(prefixes), bytes.Compare)
	for len(prefixes) > 0 {
		rest, err := scanPrefixes(scan(KeyRange{Start: prefixes[0], End: prefixEnd(prefixes[len(prefixes)-1])}), prefixes, found)
		if err != nil {
			return err
		}
		prefixes = rest
	}
	return nil
}

func scanPrefixes(it Iterator, prefixes [][]byte, found func(prefix, key, val []byte) (more bool)) (rest [][]byte, err error) {
	defer it.Close()
	for between := 0; between < scanStepsMax; {
		key, val, ok, err := it.Next()
		if err != nil || !ok {
			return nil, err
		}
		for len(prefixes) > 0 && !bytes.HasPrefix(key, prefixes[0]) && bytes.Compare(prefixes[0], key) < 0 {
			prefixes = prefixes[1:]
		}
		switch {
		case len(prefixes) == 0:
			return nil, nil
		case !bytes.HasPrefix(key, prefixes[0]):
			between++
		case found(prefixes[0], key, val):
			between = 0
		default:
			prefixes, between = prefixes[1:], 0
		}
	}
	return prefixes, nil
}

// PrefixRange returns the range of the keys with the given prefix.
func PrefixRange(prefix []byte) KeyRange { return KeyRange{Start: prefix, End: prefixEnd(prefix)} }

// prefixEnd returns the first key after all keys with the given prefix, or nil if there is none.
func prefixEnd(prefix []byte) []byte {
	for n := len(prefix); n > 0; n-- {
		if prefix[n-1] != 0xFF {
			end := bytes.Clone(prefix[:n])
			end[n-1]++
			return end
		}
	}
	return nil
}
