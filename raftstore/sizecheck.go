package raftstore

import (
	"errors"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/storage"
)

// bytesPerKey is the guess by which a size becomes a number of keys for the placement driver.
const bytesPerKey = 128

// reportedChange is the change in the size of a region that is reported without waiting for the next heartbeat.
const reportedChange = 4 << 20

// autoSplitMax bounds the parts of one split by size; what is still too large is split again.
const autoSplitMax = 16

// shrinkChecks is how many placement intervals the engine gets to free a deleted range.
const shrinkChecks = 3

// regionSize is the estimated size of a region, and decides when it is checked for a split. It is safe for concurrent use.
//
//	onWrite, invalidate -> due --beginCheck--> checking --set, endCheck--> current
//
// Invariant: at most one check is queued or running. Two would both split at keys that are chosen for one.
type regionSize struct {
	bytes, keys atomic.Uint64 // the last estimate; 0: unknown
	written     atomic.Uint64 // bytes applied since the last check began
	rechecks    atomic.Int32  // the checks that are still due because a range was deleted
	checking    atomic.Bool
}

func (s *regionSize) onWrite(bytes uint64) { s.written.Add(bytes) }
func (s *regionSize) onDeleteRange()       { s.rechecks.Store(shrinkChecks) }

// invalidate makes a check due.
func (s *regionSize) invalidate(cfg *Config) { s.written.Store(cfg.MaxBytes) }

// recheck reports whether a check has become due because of a deleted range.
func (s *regionSize) recheck(cfg *Config) bool {
	n := s.rechecks.Load()
	due := n > 0 && s.rechecks.CompareAndSwap(n, n-1)
	if due {
		s.invalidate(cfg)
	}
	return due
}

// beginCheck returns false unless a check is due and none is under way.
func (s *regionSize) beginCheck(cfg *Config) bool {
	if s.written.Load() < cfg.SplitBytes/8 || !s.checking.CompareAndSwap(false, true) {
		return false
	}
	s.written.Store(0)
	return true
}

func (s *regionSize) endCheck() { s.checking.Store(false) }

// set stores an estimate, and returns by how much it has changed.
func (s *regionSize) set(bytes uint64) (change uint64) {
	old := s.bytes.Swap(max(bytes, 1))
	s.keys.Store(bytes / bytesPerKey)
	return max(old, bytes) - min(old, bytes)
}

func (s *regionSize) onMerge(source *regionSize) {
	s.bytes.Add(source.bytes.Load())
	s.keys.Add(source.keys.Load())
}

// checkSize estimates the size of a region led here and splits it when it has grown too large.
func (sp *splitter) checkSize(p *peer) {
	region, r := p.region.Load(), p.role.Load()
	if region == nil || !r.isLeader {
		return
	}
	size, largest, err := sp.regionBytes(region)
	if err != nil {
		sp.log.Warn("cannot determine the size of a region", "region", region.Id, "err", err)
		return
	}
	if p.size.set(size) >= reportedChange { // as after a split, which the placement driver may be waiting for
		reportAll([]*peer{p})
	}
	if size <= sp.cfg.MaxBytes {
		return
	}
	parts := min(int((size+sp.cfg.SplitBytes-1)/sp.cfg.SplitBytes), autoSplitMax)
	if err := sp.splitEvenly(p, region, r, largest, parts); err != nil && !errors.Is(err, sp.sup.ctx.Err()) {
		sp.log.Warn("cannot split region", "region", region.Id, "bytes", size, "err", err)
	}
}

// regionBytes estimates a region's size, and which family has most of it.
func (sp *splitter) regionBytes(region *metapb.Region) (total uint64, largest storage.CF, err error) {
	var most uint64
	for _, cf := range dataFamilies {
		n, err := sp.data.ApproximateBytes(cf, region.StartKey, region.EndKey)
		if err != nil {
			return 0, 0, err
		}
		if total += n; n >= most {
			largest, most = cf, n
		}
	}
	return total, largest, nil
}

// splitEvenly splits a region into parts of like size.
func (sp *splitter) splitEvenly(p *peer, region *metapb.Region, r *role, cf storage.CF, parts int) error {
	keys, err := sp.evenKeys(region, cf, parts)
	if err != nil || len(keys) == 0 {
		return err
	}
	at := storage.Region{ID: region.Id, Epoch: region.RegionEpoch, Term: r.term}
	regions, err := sp.SplitRegion(sp.sup.ctx, at, keys)
	if err == nil {
		sp.log.Info("region split", "region", p.regionID, "parts", len(regions))
	}
	return err
}

// checkSizes starts the checks that are due.
func (sp *splitter) checkSizes(peers []*peer) {
	for _, p := range peers {
		if p.role.Load().isLeader && p.size.beginCheck(sp.cfg) {
			sp.sup.enqueue(func() {
				defer p.size.endCheck()
				sp.checkSize(p)
			})
		}
	}
}

// recheckSizes makes checks due for the regions in which a range was deleted.
func (sp *splitter) recheckSizes(peers []*peer) {
	found := false
	for _, p := range peers {
		found = p.size.recheck(sp.cfg) || found
	}
	if found { // what is in memory only is not freed
		if err := sp.data.AsyncFlush(); err != nil {
			sp.log.Warn("cannot flush deleted ranges", "err", err)
		}
	}
}
