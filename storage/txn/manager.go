package txn

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// ManagerOptions configure a Manager. Zero values stand for the defaults named.
type ManagerOptions struct {
	// LockWait is the longest that a pessimistic lock request waits, and the time for one that leaves it to the store:
	// DefaultLockWait by default.
	LockWait time.Duration
	// LockMemory is how many bytes of pessimistic locks are kept in memory instead of being replicated, 64 MiB by default.
	// Negative: none.
	LockMemory int64
	// RangeLockMemory is how many bytes of range locks are kept, 64 MiB by default. Further ones are only validated at commit.
	RangeLockMemory int64
	// Detector finds deadlocks; by default one that knows the waits of this store alone.
	Detector Detector
	// After returns a channel that receives when the duration has passed, time.After by default.
	After func(time.Duration) <-chan time.Time
	// Now is the clock by which waits are measured, time.Now by default.
	Now func() time.Time
	// Resume, if set, is called by a command that has waited for a latch or a lock, before it continues. A simulation orders the
	// commands there that one event has woken.
	Resume func(ctx context.Context)
	// ResponseBytesMax bounds the pairs of one response: beyond it reads fail, 512 MiB by default.
	ResponseBytesMax int
	// DeltaValueMin is the length from which a value is compared with the one that it replaces, 16 KiB by default.
	DeltaValueMin int
	// Defer, if set, admits each large write of low priority that ends a transaction, such as a batch of its secondary keys. It may
	// delay the write in favour of more urgent work. done is called after the write. ctx is cancelled once another writer waits for
	// the transaction.
	Defer func(ctx context.Context) (done func(), err error)
	// AfterLargeWrite, if set, is called after a large prewrite or flush, before its response is sent.
	AfterLargeWrite func()
	// Logger is slog.Default() by default.
	Logger *slog.Logger
}

// Manager runs transactional commands. Safe for concurrent use.
type Manager struct {
	store     storage.Store
	regions   storage.WholeStore     // store, if it is one; else nil
	deferring storage.DeferringStore // likewise
	handovers storage.HandoverStore  // likewise
	conc      *Concurrency
	latches   *latches
	ranges    rangeLatches
	memory    *memoryLocks
	recent    *recentWrites
	waits     *lockWaits
	inherited priorityInheritance
	opts      ManagerOptions
	metrics   metrics

	rangeLocks *rangeTable
	// known is conc.Known. Making that method value would be an allocation for each read.
	known func(startTS uint64) (mvcc.TxnState, bool)
}

// NewManager returns a manager on store. All users of the store share c.
func NewManager(store storage.Store, c *Concurrency, o ManagerOptions) *Manager {
	o = o.withDefaults()
	regions, _ := store.(storage.WholeStore)
	m := &Manager{
		store: store, regions: regions, conc: c, latches: newLatches(o.Now), memory: newMemoryLocks(o.LockMemory), recent: newRecentWrites(recentBits),
		waits: newLockWaits(), opts: o, metrics: newMetrics(), known: c.Known, rangeLocks: newRangeTable(o.RangeLockMemory, o.Now),
	}
	m.handovers, _ = store.(storage.HandoverStore)
	m.latches.resume, m.ranges.resume = o.Resume, o.Resume
	if m.deferring, _ = store.(storage.DeferringStore); m.deferring != nil {
		m.latches.onWait, m.ranges.onWait = m.deferring.FlushDeferred, m.deferring.FlushDeferred
	}
	return m
}

// DefaultLockWait is the longest wait of a pessimistic lock request.
const DefaultLockWait = time.Second

func (o ManagerOptions) withDefaults() ManagerOptions {
	o.LockWait = cmp.Or(o.LockWait, DefaultLockWait)
	o.LockMemory = cmp.Or(o.LockMemory, 64<<20)
	o.RangeLockMemory = cmp.Or(o.RangeLockMemory, 64<<20)
	if o.After == nil {
		o.After = time.After
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Resume == nil {
		o.Resume = func(context.Context) {}
	}
	if o.Detector == nil {
		o.Detector = loneDetector{NewWaitGraph(o.LockWait, o.Now)}
	}
	if o.ResponseBytesMax == 0 {
		o.ResponseBytesMax = 512 << 20
	}
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	return o
}

// RegionOf returns the region a request is meant for.
func RegionOf(ctx *kvrpcpb.Context) storage.Region {
	return storage.Region{ID: ctx.GetRegionId(), Epoch: ctx.GetRegionEpoch(), Peer: ctx.GetPeer(), Term: ctx.GetTerm()}
}

func writeOptionsOf(ctx *kvrpcpb.Context) storage.WriteOptions {
	return storage.WriteOptions{DiskFullOpt: ctx.GetDiskFullOpt(), Priority: ctx.GetPriority()}
}

// command is the run of one writing request: what it sees, and the changes it asks for.
type command struct {
	m      *Manager
	snap   storage.Snapshot
	reader *mvcc.Reader
	at     storage.Region
	opts   storage.WriteOptions
	mods   []storage.Modify
	arena  []byte // keys and values of mods
	guard  *guard // in-memory locks, to be withdrawn once mods are applied
	latch  latchSet
	claim  latchClaim
	entry  rangeEntry
	order  storage.WriteOrder

	releaseRange func() // ends the command's range latch; nil if it has none

	leads   leadership
	changes []memoryChange // of pessimistic locks in memory, to be made once mods are applied
	keeping int64          // bytes of the further ones among them

	commits  uint64                // the transaction that the write commits in one phase, until the write is submitted; else 0
	ends     *prewrite             // commits a pessimistic transaction by the write; nil: the write does not
	released []releasedLock        // that others have got already, see releaseEarly
	shared   map[string]*mvcc.Lock // that the command has met, by encoded key, as it has changed them; nil: the last holder is gone

	marked rollbackMark // the last one

	synced   bool   // max_ts is right for this leadership
	syncedTS uint64 // if so, former leaders have written nothing above it

	// Room for what small commands need.
	latchRoom  [1]uint64
	modRoom    [1]storage.Modify
	changeRoom [4]memoryChange
	readerRoom mvcc.Reader
}

// sortedKeysMin is the number of keys from which on one walk over them beats looking each up.
const sortedKeysMin = 64

// write runs build under the latches of keys (user keys, ascending, not empty) and writes the changes it collects. An
// error of build is returned as it is, and nothing is written.
func (m *Manager) write(ctx context.Context, pb *kvrpcpb.Context, keys [][]byte, build func(c *command) error) error {
	c := new(command)
	c.init(m, pb)
	return m.run(ctx, c, keys, build)
}

// init makes a zero command that of a request.
func (c *command) init(m *Manager, pb *kvrpcpb.Context) {
	c.m, c.at, c.opts = m, RegionOf(pb), writeOptionsOf(pb)
}

// run runs a command, see write.
func (m *Manager) run(ctx context.Context, c *command, keys [][]byte, build func(c *command) error) error {
	err := c.acquire(ctx, keys, &c.claim)
	if err != nil {
		return err
	}
	if err = c.begin(ctx, keys); err == nil {
		err = join(build(c), c.endReads())
	}
	if err != nil {
		c.end()
		return err
	}
	if len(c.mods) == 0 {
		if !m.memory.apply(c.leads, c.changes) {
			err = staleCommand(c.at.ID)
		}
		c.endCommit(err == nil)
		c.end()
		return err
	}
	return c.apply(ctx)
}

// acquire takes the latches of ascending user keys, which end releases. After an error the command has none.
func (c *command) acquire(ctx context.Context, keys [][]byte, claim *latchClaim) error {
	c.latch = newLatchSet(c.latchRoom[:], keys)
	waited, err := c.m.latches.acquire(ctx, c.latch, claim)
	if err != nil {
		return err
	}
	c.m.metrics.latchWait.Observe(waited.Seconds())
	if err = c.m.ranges.enter(ctx, &c.entry, c.latch[0], keys); err != nil {
		c.end()
	}
	return err
}

// begin takes the snapshot of a command, and opens its reader.
func (c *command) begin(ctx context.Context, keys [][]byte) error {
	if err := c.openSnapshot(ctx); err != nil {
		return err
	}
	if err := c.openReader(keys); err != nil {
		return join(err, c.snap.Close())
	}
	return nil
}

func (c *command) openSnapshot(ctx context.Context) (err error) {
	o := storage.ReadOptions{Lazy: true, Flashback: c.opts.Flashback} // most small commands need not look at the data
	if c.snap, err = c.m.store.Snapshot(ctx, c.at, o); err != nil {
		return err
	}
	// What was checked on this snapshot holds for a write under the same leader and the same bounds only.
	c.at.Term, c.at.Epoch = c.snap.Term(), c.snap.Region().GetRegionEpoch()
	c.leads = leadershipOf(c.snap)
	c.syncedTS, c.synced = c.m.conc.syncedTS(c.at.ID, c.at.Term)
	return nil
}

// openReader makes the reader for keys, which must lie in the region.
func (c *command) openReader(keys [][]byte) error {
	least, most := keys[0], keys[len(keys)-1]
	if err := keyInRegion(c.snap, least); err != nil {
		return err
	}
	if len(keys) > 1 {
		if err := keyInRegion(c.snap, most); err != nil {
			return err
		}
	}
	if len(keys) < sortedKeysMin {
		c.readerRoom.Init(c.snap)
		c.reader = &c.readerRoom
	} else {
		c.reader = mvcc.NewSortedReader(c.snap, mvcc.EncodeKey(least), mvcc.EncodeKey(most))
	}
	return nil
}

func (c *command) endReads() error { return join(c.reader.Close(), c.snap.Close()) }

// apply writes the changes. Latches and in-memory locks stay until the store knows what became of the write, also if
// the caller goes before: a write applied behind the back of a later command on the same keys would undo its checks.
func (c *command) apply(ctx context.Context) error {
	c.setOrder()
	outcome, err := c.m.store.Submit(c.at, c.mods, c.opts)
	if c.endCommit(err == nil); err != nil {
		return c.applied(err)
	}
	if c.ends != nil {
		c.ends.releaseEarly(c)
	}
	if c.opts.Deferrable {
		if ok, err := c.awaitDeferred(ctx, outcome); ok {
			return c.applied(err)
		}
	}
	select {
	case err := <-outcome:
		return c.applied(err)
	case at := <-c.opts.Synced:
		return &syncedOnlyError{at, outcome, c.applied}
	case <-ctx.Done():
		go func() { _ = c.applied(<-outcome) }() // nobody is left to tell
		return fmt.Errorf("%w: %w", storage.ErrUndetermined, ctx.Err())
	}
}

// setOrder has the write follow those whose locks the transaction was granted early, and notes its own place for those who get its locks.
func (c *command) setOrder() {
	for _, j := range c.claim.joined {
		c.opts.After = append(c.opts.After, j.order)
	}
	if c.ends != nil {
		c.opts.Order = &c.order
	}
}

// applied ends a command whose write has the outcome err.
func (c *command) applied(err error) error {
	if err != nil && len(c.released) > 0 {
		c.undoEarlyRelease(err)
	}
	switch {
	case err == nil && !c.m.memory.apply(c.leads, c.changes):
		err = staleCommand(c.at.ID) // what is written is so already when the request is repeated
	case errors.Is(err, storage.ErrUndetermined):
		c.m.memory.apply(c.leads, c.forgotten())
	}
	c.end()
	return err
}

// forgotten takes out of memory what the command would have changed there: what replaces it may be in the store or not.
func (c *command) forgotten() []memoryChange {
	changes := slices.Clone(c.changes)
	for i := range changes {
		changes[i].lock = nil
	}
	return changes
}

// endCommit releases the range locks of a transaction that the command commits in one phase, or keeps them if the write is refused.
func (c *command) endCommit(submitted bool) {
	if c.commits != 0 {
		c.m.rangeLocks.endCommit(c.commits, submitted)
		c.commits = 0
	}
}

func (c *command) end() {
	c.endCommit(false)
	if c.guard != nil {
		c.m.conc.withdraw(c.guard)
	}
	if c.releaseRange != nil {
		c.releaseRange()
	}
	c.entry.leave()
	c.m.latches.release(c.latch)
	c.claim.joined, c.opts.After = nil, nil // or each command would keep the one before
}

// Retain drops what is kept of regions that have left this store, and the pessimistic locks of leaderships that are over. here
// returns the term that a region's group is in; ok is false if the region has left. It is asked with locks held, and must
// tell the present.
func (m *Manager) Retain(here func(regionID uint64) (term uint64, ok bool)) {
	m.conc.retain(func(id uint64) bool { _, ok := here(id); return ok })
	m.memory.retain(here)
	m.rangeLocks.retain(here)
}

// staleCommand is for a command that was overtaken by a change of its region.
func staleCommand(regionID uint64) error {
	return &storage.RegionError{Pb: &errorpb.Error{
		Message:      fmt.Sprintf("region %d has changed under the command", regionID),
		StaleCommand: &errorpb.StaleCommand{},
	}}
}

// leadershipFor returns this store's leadership of the region of a request, which must contain k.
func (m *Manager) leadershipFor(ctx context.Context, pb *kvrpcpb.Context, k txnKey) (leadership, error) {
	snap, err := m.store.Snapshot(ctx, RegionOf(pb), storage.ReadOptions{Lazy: true})
	if err != nil {
		return leadership{}, err
	}
	return leadershipOf(snap), join(inRegion(snap, k.user, k.encoded), snap.Close())
}

// inRegion checks a key against the bounds of a snapshot.
func inRegion(snap storage.Snapshot, userKey, encoded []byte) error {
	r := snap.Region()
	if bytes.Compare(encoded, r.StartKey) >= 0 && (len(r.EndKey) == 0 || bytes.Compare(encoded, r.EndKey) < 0) {
		return nil
	}
	return &storage.RegionError{Pb: &errorpb.Error{
		Message: fmt.Sprintf("key %x is not in region %d", userKey, r.Id),
		KeyNotInRegion: &errorpb.KeyNotInRegion{
			Key: bytes.Clone(encoded), RegionId: r.Id, StartKey: r.StartKey, EndKey: r.EndKey,
		},
	}}
}

// keyInRegion is inRegion for a caller that does not need the encoded key.
func keyInRegion(snap storage.Snapshot, userKey []byte) error {
	var room [128]byte
	return inRegion(snap, userKey, mvcc.AppendKey(room[:0], userKey))
}

// sortedKeys returns the keys in ascending order, without duplicates. It does not modify keys, and may return that slice.
func sortedKeys(keys [][]byte) [][]byte {
	if len(keys) < 2 {
		return keys
	}
	sorted := slices.Clone(keys)
	slices.SortFunc(sorted, bytes.Compare)
	return slices.CompactFunc(sorted, bytes.Equal)
}

// keyError splits an error into what the response carries and what the method returns.
func keyError(err error) (*kvrpcpb.KeyError, error) {
	if pb, ok := mvcc.KeyError(err); ok {
		return pb, nil
	}
	return nil, err
}

// join keeps a single error as it is, for callers that look at its type.
func join(err, second error) error {
	switch {
	case second == nil:
		return err
	case err == nil:
		return second
	default:
		return errors.Join(err, second)
	}
}
