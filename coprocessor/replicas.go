package coprocessor

import (
	"bytes"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/internal/ratelimit"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/mvcc"
)

// replicas decides which tables and indexes have columnar replicas on this store, and keeps these up to date.
//
// The store learns the columns of a key space (a table's records, or an index) from large scans, from ANALYZE, and from the
// announcements of gateways and leaders. It then covers all its regions of that key space with segments, whether it leads them or
// not. A part is the intersection of a key space and a region; one task at a time builds or merges it.
//
//	replicaprepare.go   builds that a request waits for
//	replicamaintain.go  background builds and merges, and their share of the CPU
//	mergepolicy.go      which deltas are merged
//	replicaannounce.go  announcements
type replicas struct {
	e     *Endpoint
	store *columnar.Store
	stop  func()
	// lastChange is when changes were last applied to deltas, in Unix nanoseconds.
	lastChange atomic.Int64

	// Owned by the maintenance goroutine.
	activity    map[string]segmentActivity // by the start key of segments that have a delta
	mergeBudget ratelimit.Bucket

	mu        sync.Mutex
	spaces    map[keySpace]*spaceState
	parts     map[partID]*part
	woken     bool               // maintenance has been requested since its last round began
	interrupt context.CancelFunc // ends the maintenance goroutine's sleep
	counts    scanCounts
}

// spaceState holds a store's knowledge of a key space.
type spaceState struct {
	columns []columnar.ColumnKey // immutable
	// version changes with columns, and with each request to check the key space. checked is the version for which nothing was
	// left to build.
	version, checked uint64
	requested        time.Time // of version
	// scanned is the time of the last large scan here, and scannedElsewhere that of the last leader's report of one.
	scanned, scannedElsewhere time.Time
	followers                 followerState
}

// scannedFor is how long after a scan a key space counts as being scanned.
const scannedFor = time.Hour

func (s *spaceState) isScanned(now time.Time) bool {
	return s != nil && (now.Sub(s.scanned) < scannedFor || now.Sub(s.scannedElsewhere) < scannedFor)
}

const (
	// spacesMax bounds the key spaces that are maintained. Others get segments only from the scans that wait for them.
	spacesMax = 64 << 10
	// columnsMax bounds the columns of a key space.
	columnsMax = 1024
)

// Replica is a region of which the store has a replica.
type Replica struct {
	Region   *metapb.Region
	IsLeader bool
}

// newReplicas starts the maintenance of the segments in store.
func newReplicas(e *Endpoint, store *columnar.Store) *replicas {
	r := &replicas{e: e, store: store, spaces: map[keySpace]*spaceState{}, parts: map[partID]*part{}}
	for _, info := range store.Segments(nil, nil) { // an earlier process may have scanned them until it ended
		if space, ok := spaceAt(info.Start); ok && !info.Small {
			r.addColumns(space, info.Columns, true).scannedElsewhere = e.opts.Now()
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { r.applyChanges(ctx) })
	running.Go(func() { r.maintain(ctx) })
	if e.opts.Announce != nil {
		running.Go(func() { r.announceToFollowers(ctx) })
	}
	r.stop = func() {
		cancel()
		running.Wait()
	}
	return r
}

// addColumns records that columns of a key space are in use. If they are new, or if check is set, it has the key space's segments
// checked in the background. The caller holds r.mu.
func (r *replicas) addColumns(space keySpace, columns []columnar.ColumnKey, check bool) *spaceState {
	s := r.spaces[space]
	if s == nil {
		if s, check = new(spaceState), true; len(r.spaces) < spacesMax {
			r.spaces[space] = s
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
		r.requestCheck(s)
	}
	return s
}

// requestCheck has a key space's segments checked in the background. The caller holds r.mu.
func (r *replicas) requestCheck(s *spaceState) {
	s.version++
	s.requested = r.e.opts.Now()
	r.wakeLocked()
}

// noteScan counts the rows of a finished scan. A large scan marks its key spaces as being scanned. ANALYZE does not, because it
// reads every table.
func (r *replicas) noteScan(scan *columnScan) {
	fromRows, rowsMin := int64(scan.reader.Stats().ProcessedKeys), r.e.opts.ColumnsRowsMin
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counts.RowsFromColumns += uint64(scan.counts.rows - scan.counts.delta)
	r.counts.RowsFromDeltas += uint64(scan.counts.delta)
	r.counts.RowsSkipped += uint64(scan.counts.skipped)
	r.counts.RowsFromRows += uint64(fromRows)
	if fromRows+scan.counts.rows+scan.counts.skipped < rowsMin || scan.run.req.GetTp() == dag.RequestAnalyze {
		return
	}
	for _, space := range slices.Compact(scan.spaces) {
		r.addColumns(space, scan.keys, fromRows >= rowsMin).scanned = r.e.opts.Now()
	}
}

// partsOf returns the parts of a key space on this store, in key order.
func (r *replicas) partsOf(space keySpace) []partRange {
	all := space.bounds()
	var parts []partRange
	for _, replica := range r.e.opts.Replicas(mvcc.EncodeKey(all.Start), mvcc.EncodeKey(all.End)) {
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
	space  keySpace
}

// partRange is a part with its keys.
type partRange struct {
	partID
	descriptor *metapb.Region
	isLeader   bool
	start, end []byte
}

func newPartRange(region *metapb.Region, space keySpace) partRange {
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
