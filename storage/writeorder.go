package storage

import "sync/atomic"

// WriteOrder is the position of a submitted write in its region's raft log. A write that depends on this one lists it in
// WriteOptions.After.
//
// The owner passes a WriteOrder to exactly one Submit, and the store fills it in. Place writes the plain fields before it sets
// placed, and other goroutines read them only after they have seen placed.
type WriteOrder struct {
	failed, placed         atomic.Bool
	region, term, sequence uint64
	version                uint64 // region epoch version
}

// Place records that the write is in the log: it is proposal number sequence of the leader's term, and was made for the given
// region epoch version.
func (o *WriteOrder) Place(region, term, sequence, version uint64) {
	o.region, o.term, o.sequence, o.version = region, term, sequence, version
	o.placed.Store(true)
}

// Fail records that the write was rejected or that its outcome is unknown. It must be called before the outcome is delivered.
func (o *WriteOrder) Fail() { o.failed.Store(true) }

// Failed reports whether Fail was called.
func (o *WriteOrder) Failed() bool { return o.failed.Load() }

// Precedes reports whether the write has not failed and is in the log of region after proposal number sequence, with the same term
// and epoch version as the proposal that the caller is about to make.
func (o *WriteOrder) Precedes(region, term, version, sequence uint64) bool {
	return !o.failed.Load() && o.placed.Load() && o.region == region && o.term == term && o.version == version && o.sequence > sequence
}
