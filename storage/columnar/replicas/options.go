package replicas

import (
	"context"
	"log/slog"
	"time"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/mvcc"
)

// Options connect a Manager to its store and cluster.
type Options struct {
	// Store holds the segments; nil: there are no columnar replicas. It requires TS and Regions.
	Store *columnar.Store
	// TS allocates a timestamp.
	TS func(ctx context.Context) (uint64, error)
	// Regions lists the store's regions that overlap a range of encoded keys, in key order.
	Regions func(start, end []byte) []Region
	// Announce sends a request to another store, for the followers of regions that the store with StoreID leads; nil: followers
	// build no columnar replicas on behalf of this store.
	Announce func(ctx context.Context, storeID uint64, req *coprocessor.Request) error
	StoreID  uint64
	// RowsMin is how many rows a scan must read in a region to have columns built; default 4096.
	RowsMin int64
	// Idle is the interval of the checks for background work; default 1 s.
	Idle time.Duration
	// Workers is how many builds and merges of different parts run in the background at a time, each with its own share of a CPU.
	// As many goroutines apply changes to the deltas of different segments. Default 1.
	Workers int
	// Resume, if set, is called by maintenance that another goroutine has woken, before it continues. A simulation orders the
	// goroutines there.
	Resume func(ctx context.Context)
}

// Region is a region of which the store has a replica.
type Region struct {
	Region   *metapb.Region
	IsLeader bool
}

// Host holds what maintenance shares with the store's requests. All fields are required.
type Host struct {
	Rows      storage.Store
	SafePoint func() uint64
	// Open begins a read as a request does, so that no transaction in the range can commit at or below ts later.
	Open func(ctx context.Context, region *kvrpcpb.Context, start, end []byte, ts uint64) (storage.Snapshot, *mvcc.ReadOptions, error)
	// NewSlot returns a slot, not held yet, for a build that request waits for. request is nil in the background.
	NewSlot func(request *kvrpcpb.Context) Slot
	// Busy reports whether the store is serving requests.
	Busy   func(now time.Time) bool
	Now    func() time.Time
	Sleep  func(ctx context.Context, d time.Duration) error
	Logger *slog.Logger
}

// Slot is the right to use a CPU. Yield acquires it, and Release returns it if it is held.
type Slot interface {
	columnar.Pacer
	Release()
}
