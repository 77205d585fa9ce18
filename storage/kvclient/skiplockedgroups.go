package kvclient

import (
	"bytes"
	"context"
	"errors"
	"slices"
)

// LockFreeGroups is like LockFree for groups of keys, such as those of a joined row. A group is free if all of its keys are. A
// group that is skipped leaves no locks behind, which would keep other transactions from the rows that this one does not use.
func (t InternalTxn) LockFreeGroups(ctx context.Context, groups [][][]byte, n int) (locked []bool, err error) {
	return t.lockFreeGroups(ctx, lockedAlone, groups, n)
}

// LockFreeGroupsShared is like LockFreeGroups, but takes shared locks.
func (t InternalTxn) LockFreeGroupsShared(ctx context.Context, groups [][][]byte, n int) (locked []bool, err error) {
	return t.lockFreeGroups(ctx, lockedWith, groups, n)
}

// lockFreeGroups locks a window of groups in one call, which takes all of its locks or none. The window is halved after a failure
// and doubled after a success, so that the number of keys sent stays proportional to the number of groups.
func (t *Txn) lockFreeGroups(ctx context.Context, mode lockMode, groups [][][]byte, n int) ([]bool, error) {
	locked, taken, failures := make([]bool, len(groups)), map[string]bool{}, 0
	for first, window := 0, n; first < len(groups) && n > 0; {
		var positions []int
		var keys [][]byte
		next := first
		for ; next < len(groups) && len(positions) < min(window, n); next++ {
			if !slices.ContainsFunc(groups[next], func(key []byte) bool { return taken[string(key)] }) {
				positions, keys = append(positions, next), append(keys, groups[next]...)
			}
		}
		err := t.lockAs(ctx, mode, keys, NoWait)
		if err == nil {
			for _, at := range positions {
				locked[at] = true
			}
			first, n, window = next, n-len(positions), 2*len(positions)
			continue
		}
		key, ok := takenKey(err)
		if !ok {
			return nil, err
		}
		if taken[string(key)] = true; len(positions) == 1 {
			first = next
		}
		window = max(len(positions)/2, 1)
		if failures++; failures > 1 && failures&(failures-1) == 0 { // at powers of two, in case the scans find little
			if err := t.findTaken(ctx, mode, rangeBeside(groups, key), taken); err != nil {
				return nil, err
			}
		}
	}
	return locked, nil
}

// rangeBeside returns the range of the keys that have the same position in their groups as key, such as the rows of one table.
func rangeBeside(groups [][][]byte, key []byte) KeyRange {
	at, low, high := -1, key, key
	for i := 0; i < len(groups) && at < 0; i++ {
		at = slices.IndexFunc(groups[i], func(k []byte) bool { return bytes.Equal(k, key) })
	}
	for _, g := range groups {
		switch {
		case at < 0 || at >= len(g):
		case bytes.Compare(g[at], low) < 0:
			low = g[at]
		case bytes.Compare(g[at], high) > 0:
			high = g[at]
		}
	}
	return KeyRange{Start: low, End: append(bytes.Clone(high), 0)}
}

// findTaken adds keys of a range to taken whose locks conflict with mode, so that they need no request each. It reads one page of
// locks. It leaves out expired ones, which only a lock request resolves.
func (t *Txn) findTaken(ctx context.Context, mode lockMode, r KeyRange, taken map[string]bool) error {
	now := t.ReadTS()
	found, _, err := t.c.scanLocks(ctx, t.c.newBackoff(t.c.opts.WriteBudget), now, r)
	for _, l := range found {
		shared := len(l.SharedLockInfos) > 0
		if l.LockVersion != t.startTS && !t.c.isExpired(l, now) && (mode == lockedAlone || !shared) {
			taken[string(l.Key)] = true
		}
	}
	return err
}

// takenKey returns the key of a failed lock request if another transaction holds it, or has changed it since ReadNewest.
func takenKey(err error) (key []byte, ok bool) {
	var held *lockHeldError
	var conflict *WriteConflictError
	switch {
	case errors.As(err, &held):
		return held.key, true
	case errors.As(err, &conflict):
		return conflict.Conflict.GetKey(), true
	}
	return nil, false
}
