// Package storage is the seam between transactions and replication: what a region's data looks like from above, and
// how a set of changes enters it. raftstore implements Store; the transaction layer, the coprocessor and raw key-value
// service use it. It holds types only.
package storage

import (
	"context"
	"errors"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
)

// CF is a column family: a key space of its own inside a region.
type CF byte

// The column families. Transactional data lives in CFLock, CFWrite and CFDefault under mce(user key). Raw data has
// families of its own: a client of API V1 names default, lock or write, and cannot harm transactions by it.
const (
	CFDefault CF = 'd' // mce(key) + ^start_ts -> long values
	CFLock    CF = 'l' // mce(key) -> lock record
	CFWrite   CF = 'w' // mce(key) + ^commit_ts -> write record

	// CFCommitMap has the CommitMap of each region. A write that changes it must change nothing else.
	CFCommitMap CF = 'p'

	CFRaw      CF = 'r' // API V1: key -> value; with TTL the value is one of codec/rawvalue
	CFRawLock  CF = 'L' // the same, where the client names the family lock
	CFRawWrite CF = 'W' // and where it names write
	CFRawV2    CF = 'R' // API V2: mce('r' + keyspace + key) -> value of codec/rawvalue
)

// Region addresses one region as the caller knows it. Mismatches come back as *RegionError.
type Region struct {
	ID    uint64
	Epoch *metapb.RegionEpoch // nil: not checked
	Peer  *metapb.Peer        // nil: not checked
	Term  uint64              // 0: not checked
}

// ReadOptions say which replicas may serve a read, and what it may see. The zero value reads the newest data at the leader.
type ReadOptions struct {
	ReplicaRead bool // any peer may serve, after a read-index round
	// ReadIndexContext is what that round asks of the leader's store; its refusal is the read's error.
	ReadIndexContext []byte
	StaleReadTS      uint64 // > 0: any peer whose safe ts has reached it may serve
	ReadTS           uint64 // > 0: a region in flashback serves what is before that began
	Lazy             bool   // of a command that writes: what it sees may be of any time up to its first look
	Flashback        bool   // a step of a flashback: for regions in that state, where nothing else passes
	Background       bool   // of the store itself: a region that is read by nobody else is idle
	Handover         bool   // only for its Region and Term: a region that is being merged serves it, too
	// Position, if not nil, lets a follower serve once it has applied that entry; see ReadBarrier.
	Position *LogPosition
}

// WriteOptions say under which conditions a write is accepted.
type WriteOptions struct {
	DiskFullOpt kvrpcpb.DiskFullOpt // how full the disk may be
	Priority    kvrpcpb.CommandPri  // a high one is not held up when others have to make way for the engine
	Flashback   bool                // as in ReadOptions
	// Deferrable lets a DeferringStore wait for another write, to replicate both together.
	Deferrable bool
	// Order is given the write's place in the log; nil: nobody wants to know.
	Order *WriteOrder
	// After are writes submitted before. If one of them may not be applied, this one is refused.
	After []*WriteOrder
	// Synced, if not nil, may receive positions before the outcome. The write is then certain to be applied if the replicas on the
	// store Follower acknowledge these entries. The channel needs a capacity of 1. In SubmitWhole, the first write has it.
	Synced   chan []LogPosition
	Follower uint64
}

// Op is what a Modify does.
type Op byte

// The operations.
const (
	OpPut Op = iota
	OpDelete
	OpDeleteRange // [Key, EndKey)
)

// Modify is one change of a region's data. Keys are keys inside the family, without any engine prefix; they must lie in
// the region's (encoded) range. The store keeps no reference to the slices after Write returns.
type Modify struct {
	Op     Op
	CF     CF
	Key    []byte
	Value  []byte
	EndKey []byte
}

// AppliedWrite is a write that a store has applied to its replica of a region.
type AppliedWrite interface {
	// Region returns the region's descriptor at the time of the write. It is read-only.
	Region() *metapb.Region
	// Ingested reports whether the write includes SSTables.
	Ingested() bool
	// Bounds returns a range of encoded keys that has all changes; an empty upper bound is open. It is much cheaper than Each.
	Bounds() (lower, upper []byte)
	// Each visits the changes in order, with pending versions as locks. Their slices are valid only during the call.
	Each(visit func(Modify)) error
	// Committed returns the spans that the write has committed. Their locks have become versions.
	Committed() CommitMap
}

// Store reads and writes regions. Safe for concurrent use.
type Store interface {
	// Snapshot returns a linearizable view of a region: everything acknowledged before the call is in it. The caller
	// closes it. Errors: *RegionError, or the context's. A lazy one is taken when it is first looked at, if the region has the
	// same leader and bounds then; else looking fails.
	Snapshot(ctx context.Context, at Region, o ReadOptions) (Snapshot, error)
	// Write replicates mods as one atomic change and returns once it is applied here. An error that is a *RegionError
	// says that nothing was written, except ErrUndetermined and the context's error: then it may still be applied.
	Write(ctx context.Context, at Region, mods []Modify, o WriteOptions) error
	// Submit is Write for who has to learn the outcome, whatever becomes of the caller: it returns at once, and the channel
	// gets the outcome once. The error is what Write would have returned without trying. mods may be reused.
	Submit(at Region, mods []Modify, o WriteOptions) (outcome <-chan error, err error)
	// PrepareFlashback puts a region into the state of flashback, which began at startTS, above 0, and FinishFlashback takes it
	// out. In this state it takes no writes but those with the option Flashback, and serves no reads but those and the ones of a
	// ReadTS below startTS; it keeps its bounds and its peers. The region's descriptor tells. Errors are those of Write.
	PrepareFlashback(ctx context.Context, at Region, startTS uint64) error
	FinishFlashback(ctx context.Context, at Region) error
}

// WholeStore is a Store that can make writes to several regions one atomic change, if it leads them all and their replicas
// are on the same stores.
type WholeStore interface {
	Store
	// Locate returns the region here that has an encoded key, nil if there is none.
	Locate(key []byte) *metapb.Region
	// SubmitWhole is Submit for writes to different regions, of which all are applied or none. ErrApart says that they have to be written one by
	// one; it may come as the outcome, too.
	SubmitWhole(writes []RegionWrite) (outcome <-chan error, err error)
}

// RegionWrite is the part of a change that one region has.
type RegionWrite struct {
	At   Region
	Mods []Modify
	WriteOptions
}

// ErrApart is the error of writes to several regions that cannot be one change. Nothing is written.
var ErrApart = errors.New("the regions cannot be written as one")

// Snapshot is a consistent view of one region. Not safe for concurrent use unless it says so: Get and NewIterator may
// be called concurrently, an Iterator belongs to one goroutine.
type Snapshot interface {
	// Region is the region's descriptor at the time of the snapshot. Bounds are encoded keys. Read only.
	Region() *metapb.Region
	// Term and DataVersion (the applied index) of the view; DataVersion changes with every write.
	Term() uint64
	DataVersion() uint64
	// Get returns the value of key, nil if absent (a present empty value is non-nil). The slice is the caller's.
	Get(cf CF, key []byte) ([]byte, error)
	// Absent reports from memory that cf lacks a key. It is for a caller that has kept others from putting the key since before it
	// took the view, as a command that holds its latch does. False says nothing.
	Absent(cf CF, key []byte) bool
	// NewIterator iterates keys of cf in [Lower, Upper), clipped to the region.
	NewIterator(opts IterOptions) (Iterator, error)
	Close() error
}

// SizeEstimator may be implemented by a Snapshot.
type SizeEstimator interface {
	// ApproximateBytes estimates the size of [start, end) of cf without reading it.
	ApproximateBytes(cf CF, start, end []byte) (uint64, error)
}

// IterOptions bound an iterator.
type IterOptions struct {
	CF           CF
	Lower, Upper []byte // nil: the region's bound
	// MinTS skips blocks of CFWrite that hold only versions committed below it (block property); 0 reads all.
	MinTS uint64
	// FillCache is false for large scans that should not evict what point reads use.
	NoFillCache bool
	// Once is for parts of a pass over all keys, which comes back to none of them: however little a part reads, it is such a scan.
	Once bool
	// PrefixSame: the caller only ever seeks keys with one user key per seek (uses blooms).
	Prefix bool
	// FixedBounds promises that SetBounds is not called, so the engine may visit only the keys that it knows of.
	FixedBounds bool
	// Placeholders allows entries that change nothing: rollback records in CFWrite, and locks without a change in CFLock. They take the
	// place of what the CommitMap hides, so that one movement is short, and a scan that ends early costs only what it has passed.
	Placeholders bool
}

// Iterator walks keys of one family in order. Positioning calls return Valid(). Key and Value are valid until the next
// positioning call. After a false return, Error tells end from failure.
type Iterator interface {
	First() bool
	Last() bool
	SeekGE(key []byte) bool
	SeekLT(key []byte) bool
	Next() bool
	Prev() bool
	Valid() bool
	Key() []byte
	Value() []byte
	// NextEntry is Next, Key and Value in one call, for loops over many keys. ok is Next's result.
	NextEntry() (key, value []byte, ok bool)
	// SetBounds changes the bounds, to ones inside the region, neither of them nil, and leaves the iterator without a
	// position: cheaper than another iterator.
	SetBounds(lower, upper []byte)
	Error() error
	Close() error
}

// VersionSkipper may be implemented by an Iterator of CFWrite.
type VersionSkipper interface {
	// NextUserKey moves a valid iterator forward past all versions of its current key. It is cheaper than a seek.
	NextUserKey() bool
}

// RegionError is a routing failure in the words of the wire protocol: the client refreshes its region cache and tries
// again. See kvproto's errorpb for the variants.
type RegionError struct{ Pb *errorpb.Error }

func (e *RegionError) Error() string {
	if e.Pb.Message != "" {
		return "region error: " + e.Pb.Message
	}
	return "region error: " + e.Pb.String()
}

// ErrUndetermined is in the chain of a Write error whose outcome is not known: the proposal may still commit.
var ErrUndetermined = errors.New("the outcome of the write is not known")
