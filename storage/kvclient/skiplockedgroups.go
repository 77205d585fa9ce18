package kvclient

import (
	"context"
	"errors"
	"slices"
)

// LockFreeGroups is like LockFree for groups of keys, such as those of a joined row. A group is free if all of its keys are. A
// group that is skipped leaves no locks behind, which would keep other transactions from the rows that this one does not use.
func (t *Txn) LockFreeGroups(ctx context.Context, groups [][][]byte, n int) (locked []bool, err error) {
	return t.lockFreeGroups(ctx, lockedAlone, groups, n)
}

// LockFreeGroupsShared is like LockFreeGroups, but takes shared locks.
func (t *Txn) LockFreeGroupsShared(ctx context.Context, groups [][][]byte, n int) (locked []bool, err error) {
	return t.lockFreeGroups(ctx, lockedWith, groups, n)
}

// lockFreeGroups locks a window of groups in one call, which takes all of its locks or none. The window is halved after a failure
// and doubled after a success, so that the number of keys sent stays proportional to the number of groups.
func (t *Txn) lockFreeGroups(ctx context.Context, mode lockMode, groups [][][]byte, n int) ([]bool, error) {
	locked, taken := make([]bool, len(groups)), map[string]bool{}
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
	}
	return locked, nil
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
