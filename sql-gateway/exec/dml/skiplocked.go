package dml

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
)

// freeRows collects rows under SKIP LOCKED: it locks them as they come and keeps those that no other transaction holds, until LIMIT
// has been reached. A row of several tables is free if all of its rows are.
type freeRows struct {
	env    *Env
	tables []*keyReader
	src    *source
	// count rows are still to be kept.
	count uint64
}

const (
	// lockRowsMax is about how many rows are locked at a time.
	lockRowsMax = 1024
	// spareRows is the number of further rows that a store may lock in place of held ones.
	spareRows = 128
)

// read takes no more rows from op than LIMIT needs.
func (f *freeRows) read(ctx context.Context, op executor.Operator) error {
	for f.count > 0 {
		b, err := op.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		b = column.Compact(b)
		for from := 0; from < b.Rows && f.count > 0; {
			if from, err = f.keep(ctx, b, from, f.wanted()); err != nil {
				return err
			}
		}
	}
	return nil
}

// wanted is the number of rows to lock next: no more than LIMIT has use for.
func (f *freeRows) wanted() int {
	return int(min(f.count, lockRowsMax))
}

// keep locks and keeps up to n free rows of a dense batch, starting at from. It returns the row to continue with.
func (f *freeRows) keep(ctx context.Context, b column.Batch, from, n int) (next int, err error) {
	keys, err := f.keys(rowBatch{Batch: b, types: f.src.types, rows: b.Rows}, from, min(from+n+spareRows, b.Rows))
	if err != nil {
		return 0, err
	}
	free, err := f.lock(ctx, keys, n)
	if err != nil {
		return 0, err
	}
	b.Sel = make([]int32, 0, len(free))
	for i := range free {
		if free[i] {
			f.count--
			b.Sel = append(b.Sel, int32(from+i))
		}
	}
	if len(b.Sel) > 0 {
		err = f.src.add(column.Compact(b))
	}
	return from + len(free), err
}

// keys are the record keys of each of the rows [from, to).
func (f *freeRows) keys(b rowBatch, from, to int) ([][][]byte, error) {
	out := make([][][]byte, to-from)
	all := make([][]byte, 0, (to-from)*len(f.tables))
	for i := from; i < to; i++ {
		first := len(all)
		for _, t := range f.tables {
			key, err := t.key(b, i)
			if err != nil {
				return nil, err
			}
			if key != nil {
				all = append(all, key)
			}
		}
		out[i-from] = all[first:len(all):len(all)]
	}
	return out, nil
}

// lock locks rows, given by their keys, until n are locked. It reports which ones are, up to the last row that it has dealt with. A
// row that has changed since the statement read it counts as held, since its writer had it locked while the statement ran.
// Repeating the statement instead would make the consumers of a queue restart each other.
func (f *freeRows) lock(ctx context.Context, rows [][][]byte, n int) (free []bool, err error) {
	txn := f.env.Txn
	lockKeys, lockRows := txn.Internal().LockFree, txn.Internal().LockFreeGroups
	if f.env.SharesLocks {
		lockKeys, lockRows = txn.Internal().LockFreeShared, txn.Internal().LockFreeGroupsShared
	}
	if slices.ContainsFunc(rows, func(keys [][]byte) bool { return len(keys) != 1 }) {
		free, err = lockRows(ctx, rows, n)
	} else {
		free, err = lockKeys(ctx, slices.Concat(rows...), n)
	}
	for i := range free {
		if free[i] {
			if n--; n == 0 {
				return free[:i+1], err
			}
		}
	}
	return free, err
}
