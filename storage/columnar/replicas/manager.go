// Package replicas decides which tables and indexes have columnar replicas on a store, and keeps these up to date.
//
// The store learns the columns of a key space (a table's records, or an index) from large scans, from ANALYZE, and from the
// announcements of gateways and leaders. It then covers all its regions of that key space with segments, whether it leads them or
// not. A part is the intersection of a key space and a region; one task at a time builds or merges it.
//
//	prepare.go      builds that a request waits for
//	maintain.go     background builds and merges
//	workers.go      the goroutines that run them
//	pacer.go        their share of the CPU
//	mergepolicy.go  which deltas are merged
//	announce.go     announcements
//	vectorindex.go  vector indexes
//
// Most of its tests are in package coprocessor, because they compare the results of requests.
package replicas

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/internal/ratelimit"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/mvcc"
)

// Manager maintains the columnar replicas of a store. It is safe for concurrent use. A nil Manager is that of a store without
// replicas; it supports all methods except those for scans.
type Manager struct {
	opts  Options
	host  Host
	store *columnar.Store
	stop  func()
	// lastChange is when changes were last applied to deltas, in Unix nanoseconds.
	lastChange atomic.Int64

	mergeBudget ratelimit.Bucket

	// activity is keyed by the start key of segments that have a delta. The maintenance goroutine owns it.
	activity map[string]segmentActivity

	mu        sync.Mutex
	spaces    map[KeySpace]*spaceState
	parts     map[partID]*part
	woken     bool               // maintenance has been requested since its last round began
	interrupt context.CancelFunc // ends the maintenance goroutine's sleep
	counts    ScanCounts
	failed    uint64 // builds
}

// spaceState holds a store's knowledge of a key space.
type spaceState struct {
	columns []columnar.ColumnKey   // immutable
	indexes []columnar.VectorIndex // immutable
	// version changes with columns, and with each request to check the key space. checked is the version for which nothing was
	// left to build.
	version, checked uint64
	requested        time.Time // of version
	// scanned is the time of the last large scan here, and scannedElsewhere that of the last leader's report of one.
	scanned, scannedElsewhere time.Time
	// scannedSince is the first of the scans up to scanned that are less than ScannedFor apart.
	scannedSince time.Time
	followers    followerState
	// suspended is when the idle store last detached a segment for lack of memory; zero if a check has been requested since.
	suspended time.Time
	// costly means that the busy store has detached a segment since the last request of a check.
	costly bool
}

// ScannedFor is how long after a scan a key space counts as being scanned on an idle store.
const ScannedFor = time.Hour

// Upkeep takes CPU time from the requests of a busy store, and pays off only at the next scan. Such a store expects that scan for
// expectationFactor times as long as scans have been recurring, within [expectationMin, ScannedFor]. A single report or consistency
// check thus costs transactions seconds of upkeep, and a dashboard keeps its tables up to date from its second refresh on.
const (
	expectationFactor = 4
	expectationMin    = 10 * time.Second
	// reportValidFor is how long a busy follower expects scans after its leader's report. The leader repeats it sooner.
	reportValidFor = 2 * announceAgain
)

// recordScan records a large scan on this store.
func (s *spaceState) recordScan(now time.Time) {
	if now.Sub(s.scanned) >= ScannedFor {
		s.scannedSince = now
	}
	s.scanned = now
}

// expectsScan reports whether the scans on this store are likely to continue.
func (s *spaceState) expectsScan(now time.Time) bool {
	recurring := min(s.scanned.Sub(s.scannedSince), ScannedFor/expectationFactor)
	return now.Sub(s.scanned) < max(expectationFactor*recurring, expectationMin)
}

// isScanned reports whether a key space counts as being scanned, on a store that is idle or busy.
func (s *spaceState) isScanned(now time.Time, idle bool) bool {
	switch {
	case s == nil:
		return false
	case idle:
		return now.Sub(s.scanned) < ScannedFor || now.Sub(s.scannedElsewhere) < ScannedFor
	}
	return s.expectsScan(now) || now.Sub(s.scannedElsewhere) < reportValidFor
}

// wasScanned reports whether a key space has been scanned within ScannedFor. It decides on costs that do not grow with the writes.
func (s *spaceState) wasScanned(now time.Time) bool { return s.isScanned(now, true) }

// isInUse reports whether the segments of a key space must stay attached and merged. Searches of a vector index count as scans at
// all times, because only merged rows are in the index.
func (s *spaceState) isInUse(now time.Time, idle bool) bool {
	return s != nil && (s.isScanned(now, idle) || len(s.indexes) > 0)
}

// suspendedFor is how long segments that are not being scanned stay detached. Attaching them reads the row store, and their
// deltas would not fit.
const suspendedFor = time.Hour

func (s *spaceState) isSuspended(now time.Time) bool { return now.Sub(s.suspended) < suspendedFor }

// reattachAfter is how long writes must have paused until segments that a busy store has detached are attached again. If shorter
// pauses counted, writes that come in bursts would pay for the upkeep of all their changes.
const reattachAfter = 30 * time.Second

// recordDetach records that a segment of a key space was detached: by a busy store, or by an idle one for lack of memory.
func (m *Manager) recordDetach(space KeySpace, idle bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch s := m.spaces[space]; {
	case s == nil:
	case idle:
		s.suspended = m.host.Now()
	default:
		s.costly = true
	}
}

const (
	// spacesMax bounds the key spaces that are maintained. Others get segments only from the scans that wait for them.
	spacesMax = 64 << 10
	// columnsMax bounds the columns of a key space.
	columnsMax = 1024
)

// Start starts the maintenance of the segments in o.Store. It returns nil if there is no such store.
func Start(o Options, host Host) *Manager {
	if o.Store == nil {
		return nil
	}
	o.RowsMin, o.Idle = cmp.Or(o.RowsMin, 4<<10), cmp.Or(o.Idle, time.Second)
	o.Workers = max(o.Workers, 1)
	if o.Resume == nil {
		o.Resume = func(context.Context) {}
	}
	m := &Manager{opts: o, host: host, store: o.Store, spaces: map[KeySpace]*spaceState{}, parts: map[partID]*part{}}
	// They count as unscanned until the next scan. Otherwise every restart would make transactions pay for merges.
	for _, info := range m.store.Segments(nil, nil) {
		if space, ok := SpaceAt(info.Start); ok && !info.Small {
			s := m.addColumns(space, info.Columns, true)
			for _, index := range info.Indexes {
				m.addIndexes(s, index.VectorIndex)
			}
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { m.followChanges(ctx) })
	running.Go(func() { m.maintain(ctx) })
	if o.Announce != nil {
		running.Go(func() { m.announceToFollowers(ctx) })
	}
	m.stop = func() {
		cancel()
		running.Wait()
	}
	return m
}

// Close ends the work in the background.
func (m *Manager) Close() {
	if m != nil {
		m.stop()
	}
}

// addColumns records that columns of a key space are in use. If they are new, or if check is set, it has the key space's segments
// checked in the background. The caller holds m.mu.
func (m *Manager) addColumns(space KeySpace, columns []columnar.ColumnKey, check bool) *spaceState {
	s := m.spaces[space]
	if s == nil {
		if s, check = new(spaceState), true; len(m.spaces) < spacesMax {
			m.spaces[space] = s
		}
	}
	if added := missing(columns, s.columns); len(added) > 0 {
		all := slices.Concat(s.columns, added)
		if len(all) > columnsMax || !decodable(space, all) {
			all = missing(columns, nil)
		}
		s.columns, check = all, true
	}
	if check {
		m.requestCheck(s)
	}
	return s
}

// requestCheck has a key space's segments checked in the background. The caller holds m.mu.
func (m *Manager) requestCheck(s *spaceState) {
	s.version++
	s.requested, s.suspended, s.costly = m.host.Now(), time.Time{}, false
	m.wakeLocked()
}

// NoteScan counts the rows of a finished scan. A large scan marks the given key spaces as being scanned.
func (m *Manager) NoteScan(spaces []KeySpace, columns []columnar.ColumnKey, c ScanCounts) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.counts.RowsFromColumns += c.RowsFromColumns
	m.counts.RowsFromDeltas += c.RowsFromDeltas
	m.counts.RowsSkipped += c.RowsSkipped
	m.counts.RowsFromRows += c.RowsFromRows
	if c.RowsFromColumns+c.RowsFromDeltas+c.RowsSkipped+c.RowsFromRows < uint64(m.opts.RowsMin) {
		return
	}
	for _, space := range spaces {
		m.addColumns(space, columns, c.RowsFromRows >= uint64(m.opts.RowsMin)).recordScan(m.host.Now())
	}
}

// partsOf returns the parts of a key space on this store, in key order.
func (m *Manager) partsOf(space KeySpace) []partRange {
	all := space.bounds()
	var parts []partRange
	for _, replica := range m.opts.Regions(mvcc.EncodeKey(all.Start), mvcc.EncodeKey(all.End)) {
		if p := newPartRange(replica.Region, space); bytes.Compare(p.start, p.end) < 0 {
			p.isLeader = replica.IsLeader
			parts = append(parts, p)
		}
	}
	return parts
}

// partID identifies a part.
type partID struct {
	region uint64
	space  KeySpace
}

// partRange is a part with its keys.
type partRange struct {
	partID
	descriptor *metapb.Region
	isLeader   bool
	start, end []byte
}

func newPartRange(region *metapb.Region, space KeySpace) partRange {
	all := space.bounds()
	p := partRange{partID: partID{region.GetId(), space}, descriptor: region, start: all.Start, end: all.End}
	if p.start = storage.MaxKey(p.start, memcmp.Ceil(region.StartKey)); len(region.EndKey) > 0 {
		p.end = storage.MinKey(p.end, memcmp.Ceil(region.EndKey))
	}
	return p
}

// missing returns the distinct keys that are not in have.
func missing(keys, have []columnar.ColumnKey) (out []columnar.ColumnKey) {
	for _, key := range keys {
		if !slices.Contains(have, key) && !slices.Contains(out, key) {
			out = append(out, key)
		}
	}
	return out
}
