package storage

import (
	"bytes"
	"cmp"
	"context"
	"slices"
)

// ReadBarrier lets followers serve reads at or below a timestamp without asking their leader. It is immutable.
//
// Invariant: if a transaction commits a key of one of the regions at or below TS, then its lock or version is in that region's log
// up to the position, or the key is pending. txn.Manager.ReadBarrier establishes it.
type ReadBarrier struct {
	TS        uint64
	Positions []LogPosition // from CommitPosition; ascending by region
	Pending   []PendingWrite
}

// LogPosition is an entry of a region's raft log, from its leader's own term.
type LogPosition struct {
	Region      uint64
	Version     uint64 // of the region's epoch
	Term, Index uint64
}

// PendingWrite is a write that has its commit timestamp and is not applied yet. It may not even be proposed.
type PendingWrite struct {
	Keys [][]byte // user keys, ascending
	// Range means that Keys has only the first and the last key.
	Range bool
}

// BarrierRequest asks a store for a ReadBarrier.
type BarrierRequest struct {
	// TS is the least timestamp of the barrier. The placement driver must have issued it.
	TS      uint64
	Regions []uint64 // ascending; those that the store cannot prove to lead are left out
	// Timestamps is the number of new timestamps that the barrier is to cover too; see Piggyback.
	Timestamps int
}

// BarrierResponse has all the timestamps of its request, or none.
type BarrierResponse struct {
	Barrier    ReadBarrier
	Timestamps []uint64
}

// ReplicatedStore is a Store whose followers support ReadOptions.Position and WriteOptions.Follower.
type ReplicatedStore interface {
	Store
	// CommitPosition returns a committed entry of a region that no applied one follows, if this store holds its lease. No
	// atomic write up to that entry is unresolved. It does not block.
	CommitPosition(region uint64) (LogPosition, bool)
	// AwaitAcknowledged waits until this store's follower has synced an entry and acknowledged it, in the entry's term.
	AwaitAcknowledged(ctx context.Context, at LogPosition) error
}

// Position returns the position of a region, or nil.
func (b *ReadBarrier) Position(region uint64) *LogPosition {
	i, found := slices.BinarySearchFunc(b.Positions, region, func(p LogPosition, id uint64) int { return cmp.Compare(p.Region, id) })
	if !found {
		return nil
	}
	return &b.Positions[i]
}

// Overlaps reports whether the write may have a key in [start, end). An empty end is no bound.
func (w PendingWrite) Overlaps(start, end []byte) bool {
	i, _ := slices.BinarySearchFunc(w.Keys, start, bytes.Compare)
	return i < len(w.Keys) && (w.Range && i > 0 || len(end) == 0 || bytes.Compare(w.Keys[i], end) < 0)
}

// Contains reports whether the write may have key.
func (w PendingWrite) Contains(key []byte) bool {
	i, found := slices.BinarySearchFunc(w.Keys, key, bytes.Compare)
	return found || w.Range && i > 0 && i < len(w.Keys)
}

type readBarrierKey struct{}

// WithReadBarrier attaches b to the context of a read from a store in the same process.
func WithReadBarrier(ctx context.Context, b *ReadBarrier) context.Context {
	return context.WithValue(ctx, readBarrierKey{}, b)
}

// ReadBarrierOf returns what WithReadBarrier has attached to ctx, or nil.
func ReadBarrierOf(ctx context.Context) *ReadBarrier {
	b, _ := ctx.Value(readBarrierKey{}).(*ReadBarrier)
	return b
}
