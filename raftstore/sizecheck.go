package raftstore

import (
	"errors"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/storage"
)

// bytesPerKey is the guess by which a size becomes a number of keys for the placement driver.
const bytesPerKey = 128

// reportedChange is the change in the size of a region that is reported without waiting for the next heartbeat.
const reportedChange = 4 << 20

// autoSplitMax bounds the parts of one split by size; what is still too large is split again.
const autoSplitMax = 16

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
	old := p.size.Swap(max(size, 1)) // 0 means that the size is unknown
	p.keys.Store(size / bytesPerKey)
	if max(old, size)-min(old, size) >= reportedChange { // as after a split, which the placement driver may be waiting for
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

// checkSizes looks at the regions that have grown since they were looked at.
func (sp *splitter) checkSizes(peers []*peer) {
	for _, p := range peers {
		if p.written.Load() >= sp.cfg.SplitBytes/8 && p.role.Load().isLeader && p.sizing.CompareAndSwap(false, true) {
			p.written.Store(0)
			sp.sup.enqueue(func() {
				defer p.sizing.Store(false)
				sp.checkSize(p)
			})
		}
	}
}

// shrinkLooks is how many placement intervals the engine gets to free a deleted range.
const shrinkLooks = 3

// lookAtShrunk has the sizes of regions looked at in which a range was deleted.
func (sp *splitter) lookAtShrunk(peers []*peer) {
	found := false
	for _, p := range peers {
		if n := p.shrunk.Load(); n > 0 && p.shrunk.CompareAndSwap(n, n-1) {
			found = true
			p.written.Store(sp.cfg.MaxBytes)
		}
	}
	if found { // what is in memory only is not freed
		if err := sp.data.AsyncFlush(); err != nil {
			sp.log.Warn("cannot flush deleted ranges", "err", err)
		}
	}
}
