package engine

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"sort"
	"sync"

	"github.com/scree-db/scree/storage"
)

// versionLogs has the storage.VersionLog of each range for which a reader has asked. Puts elsewhere cost one search, and nothing
// while there is no log.
//
// A put into storage.CFWrite is logged before it becomes visible, and an ingestion drops the logs of its range. Deletions and
// failed commits leave their keys in the log, so readers look each key up in their view.
//
// When the logs are too large, those that have served no reader since the last such time are dropped, and the others lose their
// older half.
type versionLogs struct {
	mu      sync.Mutex
	list    []*versionLog   // disjoint and in order
	pending []*writeChanges // being committed
	bytes   int
}

// versionLog lists the versions of a span in the order of their puts. Keys have the family byte. keys and entries are only appended
// to or replaced, so a copy of the struct can be read without the lock.
type versionLog struct {
	span
	// The log has all versions above floor in the views after the number after.
	floor, after uint64
	keys         []byte
	entries      []loggedVersion
	used         bool
}

// starting is versionLog.after until the floor is known.
const starting = math.MaxUint64

type loggedVersion struct {
	start, end uint32 // in versionLog.keys
	newest     uint64 // the greatest timestamp up to this entry
}

const (
	// versionLogsMax and versionLogBytes bound all logs of an engine together.
	versionLogsMax     = 4096
	versionLogBytes    = 8 << 20
	loggedVersionBytes = 16
	// loggedVersionsMax is the number of versions above which a scan costs little more than a seek to each.
	loggedVersionsMax = 16 << 10
)

// timestampOf returns the timestamp of a key with the family byte, or 0 if it has none.
func timestampOf(key []byte) uint64 {
	if n := split(key); len(key)-n == timestampSize {
		return ^binary.BigEndian.Uint64(key[n:])
	}
	return 0
}

func (s *span) has(key []byte) bool {
	return bytes.Compare(s.lower, key) <= 0 && bytes.Compare(key, s.upper) < 0
}

// meets reports whether the span overlaps one of writeChanges.spans.
func (s *span) meets(changed span) bool {
	return bytes.Compare(s.lower, changed.upper) <= 0 && bytes.Compare(changed.lower, s.upper) < 0
}

func (l *versionLog) size() int { return len(l.keys) + loggedVersionBytes*len(l.entries) }

func (l *versionLog) newest() uint64 {
	if len(l.entries) == 0 {
		return l.floor
	}
	return max(l.floor, l.entries[len(l.entries)-1].newest)
}

// absorb extends a log without entries to the span of another.
func (l *versionLog) absorb(old *versionLog) {
	if bytes.Compare(old.lower, l.lower) < 0 {
		l.lower = old.lower
	}
	if bytes.Compare(old.upper, l.upper) > 0 {
		l.upper = old.upper
	}
	l.floor = max(l.floor, old.newest())
}

// halve drops the older half of the entries.
func (l *versionLog) halve() {
	n := len(l.entries) / 2
	if n == 0 {
		return
	}
	last := l.entries[n-1]
	l.floor, l.keys, l.entries = max(l.floor, last.newest), bytes.Clone(l.keys[last.end:]), slices.Clone(l.entries[n:])
	for i := range l.entries {
		l.entries[i].start -= last.end
		l.entries[i].end -= last.end
	}
}

// between returns the keys in bounds with timestamps in (from, to], without the family byte. ok is false if they are too many.
func (l *versionLog) between(bounds span, from, to uint64) (keys [][]byte, ok bool) {
	first := sort.Search(len(l.entries), func(i int) bool { return l.entries[i].newest > from })
	for _, e := range l.entries[first:] {
		key := l.keys[e.start:e.end:e.end]
		if ts := timestampOf(key); ts <= from || ts > to || !bounds.has(key) {
			continue
		}
		if len(keys) == loggedVersionsMax {
			return nil, false
		}
		keys = append(keys, key[1:])
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal), true
}

// search returns the index of the first log that ends after key.
func (v *versionLogs) search(key []byte) int {
	return sort.Search(len(v.list), func(i int) bool { return bytes.Compare(v.list[i].upper, key) > 0 })
}

// covering returns the log that has all of s, or nil.
func (v *versionLogs) covering(s span) *versionLog {
	if i := v.search(s.lower); i < len(v.list) && v.list[i].has(s.lower) && bytes.Compare(s.upper, v.list[i].upper) <= 0 {
		return v.list[i]
	}
	return nil
}

// begin comes before a commit. The caller must call end, even if the commit fails.
func (v *versionLogs) begin(c *writeChanges) {
	if c.isEmpty() {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.pending = append(v.pending, c)
	v.record(c)
}

func (v *versionLogs) end(c *writeChanges) {
	if c.isEmpty() {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.pending = slices.DeleteFunc(v.pending, func(other *writeChanges) bool { return other == c })
}

// record adds the puts of a commit to the logs. Doing so twice is harmless.
func (v *versionLogs) record(c *writeChanges) {
	for _, s := range c.spans {
		v.drop(func(l *versionLog) bool { return l.meets(s) })
	}
	if len(v.list) == 0 {
		return
	}
	for _, key := range c.keys {
		i := v.search(key)
		if i == len(v.list) || bytes.Compare(key, v.list[i].lower) < 0 {
			continue
		}
		l := v.list[i]
		start := uint32(len(l.keys))
		l.keys = append(l.keys, key...)
		l.entries = append(l.entries, loggedVersion{start, uint32(len(l.keys)), max(l.newest(), timestampOf(key))})
		if v.bytes += len(key) + loggedVersionBytes; v.bytes > versionLogBytes {
			v.shrink()
		}
	}
}

func (v *versionLogs) drop(unwanted func(*versionLog) bool) {
	v.list, v.bytes = slices.DeleteFunc(v.list, unwanted), 0
	for _, l := range v.list {
		v.bytes += l.size()
	}
}

func (v *versionLogs) shrink() {
	v.drop(func(l *versionLog) bool {
		if !l.used {
			return true
		}
		l.used = false
		l.halve()
		return false
	})
}

// add returns a new log of s that serves no view yet, or nil if s has one, there is no room, or a part of s is about to get one.
//
// The new log absorbs those that it overlaps, or else readers of overlapping ranges would keep evicting each other's. Its floor
// covers all their versions, so the caller needs to scan only s.
func (v *versionLogs) add(s span) *versionLog {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.covering(s) != nil || bytes.Compare(s.lower, s.upper) >= 0 {
		return nil
	}
	l := &versionLog{span: s, after: starting, used: true}
	overlaps := func(old *versionLog) bool {
		return bytes.Compare(old.lower, s.upper) < 0 && bytes.Compare(s.lower, old.upper) < 0
	}
	for _, old := range v.list[v.search(s.lower):] {
		if !overlaps(old) {
			break
		}
		if old.after == starting {
			return nil
		}
		l.absorb(old)
	}
	if v.drop(overlaps); len(v.list) == versionLogsMax {
		v.shrink()
		return nil
	}
	v.list = slices.Insert(v.list, v.search(s.lower), l)
	for _, c := range v.pending {
		v.record(c)
	}
	return l
}

// find returns a copy of the log that has the versions of s above from in a view.
func (v *versionLogs) find(s span, view, from uint64) (_ versionLog, found bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	l := v.covering(s)
	if l == nil || view <= l.after || from < l.floor {
		return versionLog{}, false
	}
	l.used = true
	return *l, true
}

// startVersionLog implements storage.VersionLog.LogVersions.
func (e *Engine) startVersionLog(lower, upper []byte, from uint64) error {
	var s span
	s.lower, s.upper = familyBounds(storage.CFWrite, lower, upper)
	l := e.logs.add(s)
	if l == nil {
		return nil
	}
	newest, err := e.newestVersion(lower, upper, from) // the log has all puts that this scan may lack
	e.logs.mu.Lock()
	if err != nil {
		e.logs.drop(func(other *versionLog) bool { return other == l })
	} else { // earlier views may have versions that were deleted before the scan
		l.floor, l.after = max(l.floor, newest), e.views.made.Load()
	}
	e.logs.mu.Unlock()
	return errors.Join(err, e.views.committed()) // the next reader gets a later view, even without a commit
}

// newestVersion returns the greatest timestamp in a range of storage.CFWrite, or from if that is greater.
func (e *Engine) newestVersion(lower, upper []byte, from uint64) (uint64, error) {
	it, err := e.NewIterator(storage.IterOptions{CF: storage.CFWrite, Lower: lower, Upper: upper, MinTS: from + 1, NoFillCache: true})
	if err != nil {
		return 0, err
	}
	for ok := it.First(); ok; ok = it.Next() {
		if key := it.Key(); len(key) >= timestampSize {
			from = max(from, ^binary.BigEndian.Uint64(key[len(key)-timestampSize:]))
		}
	}
	return from, errors.Join(it.Error(), it.Close())
}

var _ storage.VersionLog = (*pointIterator)(nil)

// LoggedVersions implements storage.VersionLog.
func (i *pointIterator) LoggedVersions(from, to uint64) (keys [][]byte, newest uint64, ok bool) {
	if !i.s.e.fastPaths.enabled(VersionLog) {
		return nil, 0, false
	}
	var bounds span
	bounds.lower, bounds.upper = familyBounds(storage.CFWrite, i.opts.Lower, i.opts.Upper)
	l, ok := i.s.e.logs.find(bounds, i.s.view.number, from)
	if ok {
		keys, ok = l.between(bounds, from, to)
	}
	return keys, l.newest(), i.s.e.fastPaths.answered(VersionLog, ok)
}

// LogVersions implements storage.VersionLog.
func (i *pointIterator) LogVersions(from uint64) error {
	if !i.s.e.fastPaths.enabled(VersionLog) {
		return nil
	}
	err := i.s.e.startVersionLog(i.opts.Lower, i.opts.Upper, from)
	return readError(err, i.s.Damaged)
}
