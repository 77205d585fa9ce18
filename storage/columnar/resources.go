package columnar

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
)

// This file keeps a store within its limits of memory and disk space. Unexported methods require Store.mu, unless noted.

// pin keeps the files of a base open.
func (s *Store) pin(b *base) {
	for _, f := range b.files {
		f.refs++
	}
}

func (s *Store) unpin(b *base) {
	for _, f := range b.files {
		s.release(f)
	}
}

// release drops a reference to a file. The last one deletes it, in the background unless the store is closed.
func (s *Store) release(f *segmentFile) {
	if f.refs--; f.refs > 0 {
		return
	}
	for _, x := range f.indexes() {
		x.file.kept = f.kept
		s.release(x.file)
	}
	remove := func() {
		s.uncache(f)
		if err := f.discard(s.opts.FS); err != nil {
			s.log.Warn("cannot remove a columnar segment file", "err", err)
		}
	}
	if s.closed {
		remove()
	} else {
		s.removing.Go(remove)
	}
}

func (s *Store) uncache(f *segmentFile) {
	for _, c := range f.columns {
		s.cache.drop(c.extents)
	}
	s.cache.drop(f.whole)
	for _, x := range f.indexes() {
		s.cache.drop(x.file.whole)
	}
}

// charge adds n bytes to the memory of deltas and to the share of their owner.
func (s *Store) charge(share *int64, n int64) {
	*share += n
	s.cache.deltas.Add(n)
}

// measure updates the size of a segment's delta. The caller also holds delta.mu, or has not published the segment.
func (s *Store) measure(g *segment) {
	if g.size = g.delta.size(); g.state != segmentDropped {
		s.charge(&g.charged, g.size.bytes+g.log.bytes()-g.charged)
	}
}

// shed enforces Options.DeltaMax. It drops retired segments first, and then discards the largest deltas and logs.
func (s *Store) shed() {
	for s.cache.deltas.Load() > s.opts.DeltaMax {
		if len(s.retired) > 0 {
			s.drop(s.retired[0])
			continue
		}
		var build *Build
		for b := range s.builds {
			if build == nil || cmp.Or(cmp.Compare(b.charged, build.charged), bytes.Compare(b.lower, build.lower)) > 0 {
				build = b
			}
		}
		if len(s.segments) > 0 {
			g := slices.MaxFunc(s.segments, func(a, b *segment) int { return cmp.Compare(a.charged, b.charged) })
			if build == nil || g.charged >= build.charged {
				s.detach(g)
				continue
			}
		}
		build.doom()
	}
}

// DeltaLoad returns the share of Options.DeltaMax that live segments and builds use.
func (s *Store) DeltaLoad() float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return float64(s.liveDeltaBytes()) / float64(s.opts.DeltaMax)
}

func (s *Store) liveDeltaBytes() int64 {
	n := s.cache.deltas.Load()
	for _, g := range s.retired {
		n -= g.charged
	}
	return n
}

// Detach frees the deltas of the segments that overlap [start, end), and stops logging their changes.
func (s *Store) Detach(start, end []byte) {
	r := newKeyRange(start, end)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, g := range slices.Clone(s.between(r.lower, r.upper)) {
		if g.delta != nil {
			s.detach(g)
		}
	}
}

// retiredBytesMin is the disk space that retired segments may use even if the live ones are smaller.
const retiredBytesMin = 64 << 20

// Expire drops the retired segments that serve only snapshots below the safe point. It also drops the oldest ones while they use
// more disk space than the live segments, or more than a quarter of Options.DeltaMax.
func (s *Store) Expire(safePoint uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var disk, memory int64
	for _, g := range s.retired {
		disk, memory = disk+g.bytes(), memory+g.charged
	}
	diskMax := max(s.disk-disk, retiredBytesMin)
	for _, g := range slices.Clone(s.retired) {
		if g.until < safePoint || disk > diskMax || memory > s.opts.DeltaMax/4 {
			disk, memory = disk-g.bytes(), memory-g.charged
			s.drop(g)
		}
	}
}

// reserve accounts for n more bytes on disk. It drops retired segments to make room and, if evict is set, the least recently used
// ones outside the range keep.
func (s *Store) reserve(n int64, keep *keyRange, evict bool) error {
	for s.opts.DiskMax > 0 && s.disk+n > s.opts.DiskMax {
		if len(s.retired) == 0 && !evict || !s.evict(keep) {
			return fmt.Errorf("%w: the limit is %d bytes", ErrNoSpace, s.opts.DiskMax)
		}
	}
	s.disk += n
	return nil
}

// evict drops a retired segment, or else the least recently used one outside the range keep. It reports whether there was one.
func (s *Store) evict(keep *keyRange) bool {
	if len(s.retired) > 0 {
		s.drop(s.retired[0])
		return true
	}
	var oldest *segment
	for _, g := range s.segments {
		if (keep == nil || !g.overlaps(keep.lower, keep.upper)) && (oldest == nil || g.used < oldest.used) {
			oldest = g
		}
	}
	if oldest != nil {
		s.drop(oldest)
		s.stats.Evicted++
	}
	return oldest != nil
}

// SetCacheLimit bounds the cached blocks by the result of limit, within Options.CacheMax. limit must not call the store.
func (s *Store) SetCacheLimit(limit func() int64) {
	s.cache.mu.Lock()
	defer s.cache.mu.Unlock()
	s.cache.budget = limit
}

// GiveBlocks shrinks the cache to its current limit, see SetCacheLimit. Call it periodically.
func (s *Store) GiveBlocks() { s.cache.relieve() }

// Memory describes the memory of a store, in bytes.
type Memory struct {
	Blocks int64 // in the cache
	Held   int64 // by deltas and index builds
	// Missed is the size of the blocks that were read repeatedly and found the cache full, since Open.
	Missed int64
}

// Memory measures the store's memory. It does not require Store.mu.
func (s *Store) Memory() Memory {
	c := s.cache
	return Memory{Blocks: c.size(), Held: c.deltas.Load() + c.borrowed.Load(), Missed: c.crowded.Load()}
}

// Relieve evicts segments while the disk has less free space than Options.DiskReserve. Call it periodically.
func (s *Store) Relieve() {
	missing, known := s.missingSpace()
	if !known || missing <= 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for target := s.disk - missing; s.disk > target; {
		if !s.evict(nil) {
			return
		}
	}
}

// missingSpace returns how many more bytes should be free on the disk, which is negative if there are bytes to spare. known is
// false for file systems that do not report their usage. It does not require Store.mu.
func (s *Store) missingSpace() (n int64, known bool) {
	du, err := s.opts.FS.GetDiskUsage(s.opts.Dir)
	if err != nil || du.TotalBytes == 0 {
		return 0, false
	}
	const share = 10
	return int64(min(s.opts.DiskReserve, du.TotalBytes/share)) - int64(du.AvailBytes), true
}
