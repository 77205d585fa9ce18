package columnar

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// Options configure a Store. Dir and NewDecoder are required.
type Options struct {
	FS         vfs.FS // nil: the operating system's
	Dir        string // belongs to the store alone
	NewDecoder NewDecoder
	// Discard makes Open delete the segments of an earlier process.
	Discard bool
	// DiskMax bounds the size of all files; beyond it the least recently used segments are evicted. 0 means no limit. Files of
	// dropped segments that plans still read are not counted.
	DiskMax int64
	// DiskReserve is how many bytes of the disk are left free, up to a tenth of it: builds that would use them fail, and Relieve
	// evicts segments. It should exceed what the row store requires to accept writes.
	DiskReserve uint64
	// CacheMax bounds the memory of cached blocks and deltas together; default 64 MiB. DeltaMax is the deltas' limit within it;
	// default a quarter.
	CacheMax, DeltaMax int64
	// BlockRows and SegmentBlocks are the target sizes of blocks and segments; by default column.BatchSize and 64.
	BlockRows, SegmentBlocks int
	// Flush, if set, starts a flush of the row store. It is called when a base has been built or merged from ingested SSTables,
	// because replaying their raft entries after a crash would drop the segment.
	Flush func() error
	// Sync, if set, makes it durable that all writes applied so far are committed. It is called before new bases are listed.
	Sync func() error
	// Get reads the row store, for the bases of values that are stored as an mvcc.Delta. Without it, such a value detaches its
	// segment.
	Get    func(cf storage.CF, key []byte) ([]byte, error)
	Logger *slog.Logger // nil: discard
}

// Store holds the segments of one storage node. It is safe for concurrent use.
type Store struct {
	opts    Options
	log     *slog.Logger
	cache   *cache
	changed chan struct{}

	mu       sync.Mutex // acquired after delta.mu
	segments []*segment // live; ascending and disjoint
	retired  []*segment // oldest first
	dirty    []*segment // have logged changes
	backlog  int        // see Backlog
	builds   map[*Build]struct{}
	erasing  map[*erasure]struct{}
	uses     uint64 // counts plans, for segment.used
	disk     int64  // bytes of segments and builds
	files    uint64 // counts file names
	ingested bool   // since the last call of Options.Flush
	closed   bool
	stats    Stats
	list     listState

	removing sync.WaitGroup // of files
	plans    atomic.Uint64
}

const (
	fileSuffix           = ".col"
	cacheMaxDefault      = 64 << 20
	segmentBlocksDefault = 64
)

// Open returns a store with the segments of an earlier process, which are detached.
func Open(o Options) (*Store, error) {
	if o.FS == nil {
		o.FS = vfs.Default
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Flush == nil {
		o.Flush = func() error { return nil }
	}
	o.CacheMax = cmp.Or(o.CacheMax, cacheMaxDefault)
	o.DeltaMax = cmp.Or(o.DeltaMax, o.CacheMax/4)
	o.BlockRows, o.SegmentBlocks = cmp.Or(o.BlockRows, column.BatchSize), cmp.Or(o.SegmentBlocks, segmentBlocksDefault)
	s := &Store{
		opts: o, log: o.Logger, cache: newCache(o.CacheMax), changed: make(chan struct{}, 1),
		builds: map[*Build]struct{}{}, erasing: map[*erasure]struct{}{},
	}
	err := o.FS.MkdirAll(o.Dir, 0o755)
	if err == nil {
		err = s.restore()
	}
	if err != nil {
		return nil, fmt.Errorf("directory of columnar segments: %w", err)
	}
	return s, nil
}

// Close saves the segment list for the next process. No writes may be applied afterwards. Files that plans still read are closed
// with the last of these.
func (s *Store) Close() error {
	s.saveFinal()
	s.mu.Lock()
	for _, g := range slices.Concat(s.segments, s.retired) {
		s.drop(g)
	}
	for b := range s.builds {
		b.doomed.Store(true)
	}
	s.mu.Unlock()
	s.removing.Wait()
	return nil
}

// SegmentRows returns the target number of rows of a segment.
func (s *Store) SegmentRows() int64 { return int64(s.opts.BlockRows * s.opts.SegmentBlocks) }

// between returns the live segments that overlap the encoded range [lower, upper). An empty upper bound is open.
func (s *Store) between(lower, upper []byte) []*segment {
	rest := s.segments[sort.Search(len(s.segments), func(i int) bool { return bytes.Compare(s.segments[i].upper, lower) > 0 }):]
	if len(upper) == 0 {
		return rest
	}
	return rest[:sort.Search(len(rest), func(i int) bool { return bytes.Compare(rest[i].lower, upper) >= 0 })]
}

func (s *Store) indexOf(g *segment) int {
	return sort.Search(len(s.segments), func(i int) bool { return bytes.Compare(s.segments[i].lower, g.lower) >= 0 })
}

// replace removes a live segment, and inserts others in its range. Files that they share stay open.
func (s *Store) replace(old *segment, with ...*segment) {
	s.pin(&old.base)
	s.drop(old)
	for _, g := range with {
		s.insert(g)
	}
	s.unpin(&old.base)
}

// insert adds a segment in a range that has none.
func (s *Store) insert(g *segment) {
	s.segments, g.state = slices.Insert(s.segments, s.indexOf(g), g), segmentLive
	s.list.changes++
	s.pin(&g.base)
	for _, f := range g.files {
		if f.owners++; f.owners == 1 {
			s.disk += f.bytes + f.indexBytes
		}
	}
}

// unlist removes a segment from the list of live or retired segments.
func (s *Store) unlist(g *segment) {
	if g.state == segmentRetired {
		s.retired = slices.DeleteFunc(s.retired, func(other *segment) bool { return other == g })
		return
	}
	at := s.indexOf(g)
	s.segments = slices.Delete(s.segments, at, at+1)
	s.list.changes++
}

// drop removes a segment. Its files are deleted when they are no longer in use.
func (s *Store) drop(g *segment) {
	if g.state == segmentDropped {
		return
	}
	s.unlist(g)
	g.state = segmentDropped
	s.charge(&g.charged, -g.charged)
	for _, f := range g.files {
		if f.owners--; f.owners == 0 {
			s.disk -= f.bytes + f.indexBytes
		}
	}
	s.unpin(&g.base)
}

// retire keeps an attached segment for the snapshots up to until, which a newer base cannot serve.
func (s *Store) retire(g *segment, until uint64) {
	s.unlist(g)
	g.state, g.until = segmentRetired, until
	s.retired = append(s.retired, g)
	for _, f := range g.files {
		if f.owners == 1 {
			s.uncache(f)
		}
	}
}

// cut makes key a boundary between segments. A segment that contains it is replaced by two detached ones.
func (s *Store) cut(key []byte) {
	encoded := mvcc.EncodeKey(key)
	for _, g := range slices.Clone(s.between(encoded, encoded)) {
		s.replace(g, g.detached(newKeyRange(g.start, key)), g.detached(newKeyRange(key, g.end)))
	}
}

// fail detaches a segment whose delta is incomplete, or drops it if attaching it again would not help.
func (s *Store) fail(g *segment, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if g.state == segmentLive && (errors.Is(err, errMissingValue) || errors.Is(err, ErrNoMemory)) {
		s.log.Debug("columnar segment detached", "err", err)
		s.detach(g)
		return
	}
	if invalid := new(ColumnError); g.state == segmentLive && errors.As(err, &invalid) {
		s.log.Debug("column removed from a columnar segment", "err", err)
		rest := g.detached(g.keyRange)
		rest.removeColumn(invalid.Column)
		s.replace(g, rest)
		return
	}
	level := slog.LevelError
	if errors.As(err, new(*decodeError)) {
		level = slog.LevelInfo
	} else if errors.Is(err, errLateCommit) {
		level = slog.LevelWarn
	}
	for _, other := range slices.Concat(s.segments, s.retired) {
		if other == g || errors.Is(err, ErrDamaged) && other.keys == g.keys {
			s.log.Log(context.Background(), level, "columnar segment dropped", "start", fmt.Sprintf("%x", other.start), "err", err)
			s.drop(other)
		}
	}
}

func (s *Store) detach(g *segment) {
	s.replace(g, g.detached(g.keyRange))
	s.stats.Detached++
}

// SegmentInfo describes a live segment.
type SegmentInfo struct {
	Start, End []byte // user keys; read-only
	TS         uint64 // of the base; the segment serves snapshots from it on
	Columns    []ColumnKey
	Indexes    []IndexInfo
	Attached   bool
	// Clipped means that the files have rows outside the range, which a merge would discard.
	Clipped bool
	// Small means that the segment was built with LoadOptions.SmallBlocks.
	Small       bool
	Rows, Bytes int64 // of the base
	// The delta has DeltaRows committed versions, DeltaLocks locks and DeltaValues decoded rows, of which some may have been rolled
	// back. Changes counts the changes applied to it, CaughtUp of them before the segment was attached.
	DeltaRows, DeltaLocks, DeltaValues, DeltaBytes int64
	Changes, CaughtUp                              uint64
}

// Segments lists the live segments that overlap [start, end), in key order. An empty end is open.
func (s *Store) Segments(start, end []byte) []SegmentInfo {
	var upper []byte
	if len(end) > 0 {
		upper = mvcc.EncodeKey(end)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var list []SegmentInfo
	for _, g := range s.between(mvcc.EncodeKey(start), upper) {
		info := SegmentInfo{
			Start: g.start, End: g.end, TS: g.ts, Columns: g.order, Attached: g.delta != nil, Clipped: g.clipped, Small: g.smallRows > 0,
			Rows: g.rows(), Bytes: g.bytes(), Changes: g.size.changes, CaughtUp: g.caughtUp, Indexes: g.indexInfos(),
			DeltaRows: g.size.versions, DeltaLocks: g.size.locks, DeltaValues: g.size.values, DeltaBytes: g.charged,
		}
		if g.clipped && g.blocks.total > 0 {
			info.Bytes = info.Bytes * info.Rows / g.blocks.total
		}
		list = append(list, info)
	}
	return list
}

// Stats describes the store's present state and counts events since Open.
type Stats struct {
	Segments, Builds                  int
	DiskBytes, CacheBytes, DeltaBytes int64
	Plans                             uint64
	CacheHits, CacheMisses            uint64 // blocks of a column
	// Events of segments. Built: read from the row store, or extended by columns. Erased: dropped with their range.
	Built, Merged, Attached, Detached, Erased, Evicted uint64
	MergedBytes                                        uint64 // written by merges
}

// Stats returns the current statistics.
func (s *Store) Stats() Stats {
	s.mu.Lock()
	st := s.stats
	st.Segments, st.Builds, st.DiskBytes = len(s.segments), len(s.builds), s.disk
	s.mu.Unlock()
	st.CacheBytes, st.DeltaBytes, st.Plans = s.cache.size(), s.cache.deltas.Load(), s.plans.Load()
	st.CacheHits, st.CacheMisses = s.cache.hits.Load(), s.cache.misses.Load()
	return st
}
