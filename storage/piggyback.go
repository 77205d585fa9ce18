package storage

import (
	"context"
)

// Piggyback travels along with a prewrite or a pessimistic lock request, to save the client round trips. A store has
// timestamps if the leading placement driver is in its process.
type Piggyback struct {
	// Floor makes the store raise a prewrite's min_commit_ts above a new timestamp. A store that has none writes nothing, and
	// returns the region error MaxTimestampNotSynced.
	Floor bool
	// Follower is the ID of the store in the client's process, or 0. It lets a prewrite return with Synced.
	Follower uint64
	// Regions are those for Barrier, ascending.
	Regions []uint64
	// Validate lets the store commit a two-phase prewrite in one phase, at a new timestamp, if it finds Reads unchanged up to that.
	// The request must have all keys of its transaction.
	Validate bool
	Reads    []ReadRange

	// The store sets the rest.

	// NewTS is set for Validate. It returns a new timestamp, or 0. It stays in the store.
	NewTS func(context.Context) uint64
	// TS is a timestamp from after the request has run, which belongs to the client. It is 0 if the store has none.
	TS uint64
	// Barrier is at TS. It is nil without TS or without Regions.
	Barrier *ReadBarrier
	// Synced, unless empty, means that the write is durable only at the leader so far. The response holds once the Follower has
	// acknowledged these entries; see ReplicatedStore.
	Synced []LogPosition
}

// ReadRange is the user keys [Start, End) as a transaction has read them at TS. An empty End is no bound.
type ReadRange struct {
	Start, End []byte
	TS         uint64
	// Mode is 0 unless the range is locked, or is to be checked as if it were.
	Mode RangeMode
}

type piggybackKey struct{}

// WithPiggyback attaches p to the context of one request.
func WithPiggyback(ctx context.Context, p *Piggyback) context.Context {
	return context.WithValue(ctx, piggybackKey{}, p)
}

// PiggybackOf returns what WithPiggyback has attached to ctx, or nil.
func PiggybackOf(ctx context.Context) *Piggyback {
	p, _ := ctx.Value(piggybackKey{}).(*Piggyback)
	return p
}
