package kvclient

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/storage"
)

// KeyRange is [Start, End) of plain user keys; an empty End is unbounded.
type KeyRange struct{ Start, End []byte }

// contains reports whether key lies in r.
func (r KeyRange) contains(key []byte) bool {
	return bytes.Compare(key, r.Start) >= 0 && (len(r.End) == 0 || bytes.Compare(key, r.End) < 0)
}

// Region is what the client knows of one region. Immutable: news replaces it in the cache.
type Region struct {
	Meta   *metapb.Region
	Leader *metapb.Peer
	// Range is in plain user keys; Meta's bounds are encoded.
	Range KeyRange
	// Leader is another replica, which is to serve a read; see ReadFrom. Regions in the cache are not such.
	replicaRead, staleRead bool
	barrier                *storage.ReadBarrier // of a local read
	since                  time.Time            // when the cache learned of it
	guesses                int                  // calls of nextPeer since a store or the placement driver named the leader
}

// errNoKeys is for a region without keys of the form: its bounds cut other keys.
var errNoKeys = errors.New("the region has no keys of this kind")

// keyForm is how the keys of one kind stand in the bounds of regions.
type keyForm struct {
	encode func(key []byte) []byte
	// bound is the first key behind a region's bound, nil for an open one.
	bound func(encoded []byte) []byte
}

var (
	// txnKeys is for keys of transactions. A bound is what it encodes, unless it was made to split raw keys.
	txnKeys = keyForm{
		encode: func(key []byte) []byte { return memcmp.AppendBytes(nil, key) },
		bound: func(encoded []byte) []byte {
			if len(encoded) == 0 {
				return nil
			}
			return memcmp.Ceil(encoded)
		},
	}
	// plainKeys is for raw keys of API V1.
	plainKeys = keyForm{encode: bytes.Clone, bound: bytes.Clone}
)

func (f keyForm) region(meta *metapb.Region, leader *metapb.Peer) (*Region, error) {
	r := &Region{Meta: meta, Leader: leader, Range: KeyRange{f.bound(meta.StartKey), f.bound(meta.EndKey)}}
	if len(meta.EndKey) > 0 && bytes.Compare(r.Range.Start, r.Range.End) >= 0 {
		return nil, errNoKeys
	}
	if r.Leader.GetId() == 0 && len(meta.Peers) > 0 {
		r.Leader = meta.Peers[0]
	}
	return r, nil
}

// Context fills what every request to the region carries.
func (r *Region) Context() *kvrpcpb.Context {
	ctx := new(kvrpcpb.Context)
	r.fill(ctx)
	return ctx
}

func (r *Region) fill(ctx *kvrpcpb.Context) {
	ctx.RegionId, ctx.RegionEpoch, ctx.Peer = r.Meta.Id, r.Meta.RegionEpoch, r.Leader
	ctx.ReplicaRead, ctx.StaleRead = r.replicaRead, r.staleRead
	ctx.DiskFullOpt = kvrpcpb.DiskFullOpt_AllowedOnAlmostFull // requests with new data say otherwise, see diskFullOpt
}

// regionCache maps keys to regions: a slice ordered by start key without overlaps, replaced piecewise by fresher news.
type regionCache struct {
	placement Placement
	keys      keyForm
	now       func() time.Time
	lookups   sharedLookups[string] // by the start of a gap between cached regions

	mu     sync.RWMutex
	sorted []*Region
}

func newRegionCache(p Placement, keys keyForm, now func() time.Time) *regionCache {
	return &regionCache{placement: p, keys: keys, now: now}
}

// errNoRegion says that PD does not know a region for a key at the moment.
var errNoRegion = errors.New("no region found for the key")

// locate finds the region of key, asking PD if it is not cached.
func (c *regionCache) locate(ctx context.Context, bo *Backoff, key []byte) (*Region, error) {
	if r := c.cached(key); r != nil {
		return r, nil
	}
	var r *Region
	err := bo.askPD(ctx, func() (err error) {
		r, err = c.lookUp(ctx, key, func() (*Region, error) { return c.load(ctx, key) })
		return err
	})
	switch {
	case err == nil:
		return r, nil
	case ctx.Err() != nil:
		return nil, err
	}
	return nil, unavailable(key, err)
}

// regionsMax bounds the regions that are asked for at once.
const regionsMax = 128

// locateFirst finds the region of r's start. One that is not cached comes with those behind it in r: whoever reads or writes
// a range wants them next.
func (c *regionCache) locateFirst(ctx context.Context, bo *Backoff, r KeyRange) (*Region, error) {
	if reg := c.cached(r.Start); reg != nil {
		return reg, nil
	}
	// Of what cannot be had so, the first is asked for by itself, until there is an answer.
	if reg, err := c.lookUp(ctx, r.Start, func() (*Region, error) { return c.loadRange(ctx, r) }); reg != nil && err == nil {
		return reg, nil
	}
	return c.locate(ctx, bo, r.Start)
}

// lookUp returns the cached region of key, or the result of load. The bounds of a missing region are unknown, so callers share a
// request if their keys lie in the same gap of the cache. Each result divides that gap.
func (c *regionCache) lookUp(ctx context.Context, key []byte, load func() (*Region, error)) (r *Region, err error) {
	gap := func() (start string, missing bool) {
		if r = c.floor(key); r == nil {
			return "", true
		}
		return string(r.Range.End), !r.Range.contains(key)
	}
	err = c.lookups.do(ctx, gap, func() (err error) {
		r, err = load()
		return err
	})
	if err != nil {
		return nil, err
	}
	return r, nil
}

// loadRange caches the first regions of r. It returns the one of r's start, or nil.
func (c *regionCache) loadRange(ctx context.Context, r KeyRange) (*Region, error) {
	var end []byte
	if len(r.End) > 0 {
		end = c.keys.encode(r.End)
	}
	list, err := c.placement.ScanRegions(ctx, c.keys.encode(r.Start), end, regionsMax)
	if err != nil {
		return nil, err
	}
	for _, found := range list {
		if reg, invalid := c.keys.region(found.Region, found.Leader); invalid == nil {
			c.insert(reg)
		}
	}
	return c.cached(r.Start), nil
}

// load caches and returns the region of key.
func (c *regionCache) load(ctx context.Context, key []byte) (*Region, error) {
	meta, leader, err := c.placement.Region(ctx, c.keys.encode(key))
	if err != nil {
		return nil, err
	}
	if meta == nil {
		return nil, errNoRegion
	}
	r, err := c.keys.region(meta, leader)
	if err == nil {
		c.insert(r)
	}
	return r, err
}

func (c *regionCache) cached(key []byte) *Region {
	if r := c.floor(key); r != nil && r.Range.contains(key) {
		return r
	}
	return nil
}

// floor returns the last cached region that starts at or before key, or nil.
func (c *regionCache) floor(key []byte) *Region {
	c.mu.RLock()
	defer c.mu.RUnlock()
	i := sort.Search(len(c.sorted), func(i int) bool { return bytes.Compare(c.sorted[i].Range.Start, key) > 0 })
	if i == 0 {
		return nil
	}
	return c.sorted[i-1]
}

// insert replaces all that overlaps r, unless the cache has newer news of the same region.
func (c *regionCache) insert(r *Region) {
	r.since = c.now()
	c.mu.Lock()
	defer c.mu.Unlock()
	from := sort.Search(len(c.sorted), func(i int) bool {
		end := c.sorted[i].Range.End
		return len(end) == 0 || bytes.Compare(end, r.Range.Start) > 0
	})
	to := from
	for to < len(c.sorted) && (len(r.Range.End) == 0 || bytes.Compare(c.sorted[to].Range.Start, r.Range.End) < 0) {
		if old := c.sorted[to].Meta; old.Id == r.Meta.Id && newer(old.RegionEpoch, r.Meta.RegionEpoch) {
			return
		}
		to++
	}
	c.sorted = slices.Replace(c.sorted, from, to, r)
}

func newer(a, b *metapb.RegionEpoch) bool {
	return a.GetVersion() > b.GetVersion() || a.GetVersion() == b.GetVersion() && a.GetConfVer() > b.GetConfVer()
}

// find is the place of r in the cache, -1 if it is not there any more.
func (c *regionCache) find(r *Region) int {
	i := sort.Search(len(c.sorted), func(i int) bool { return bytes.Compare(c.sorted[i].Range.Start, r.Range.Start) >= 0 })
	if i < len(c.sorted) && c.sorted[i] == r {
		return i
	}
	return -1
}

// drop forgets r, if it is still what the cache holds.
func (c *regionCache) drop(r *Region) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := c.find(r); i >= 0 {
		c.sorted = slices.Delete(c.sorted, i, i+1)
	}
}

// setLeader replaces r by one with another leader.
func (c *regionCache) setLeader(r *Region, leader *metapb.Peer) { c.guessLeader(r, leader, 0) }

func (c *regionCache) guessLeader(r *Region, leader *metapb.Peer, guesses int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := c.find(r); i >= 0 {
		c.sorted[i] = &Region{Meta: r.Meta, Leader: leader, Range: r.Range, since: r.since, guesses: guesses}
	}
}

// nextPeer guesses another leader where the present one cannot be reached. After a full round it drops the region, whose
// replicas may all have moved or been lost.
func (c *regionCache) nextPeer(r *Region) {
	peers := r.Meta.Peers
	i := slices.IndexFunc(peers, func(p *metapb.Peer) bool { return p.Id == r.Leader.GetId() })
	if len(peers) < 2 || i < 0 || r.guesses >= len(peers) {
		c.drop(r)
		return
	}
	c.guessLeader(r, peers[(i+1)%len(peers)], r.guesses+1)
}

// prefix is the number of ascending keys, the first of which lies in r, before the first beyond it.
func (r *Region) prefix(keys [][]byte) int {
	end := r.Range.End
	if len(end) == 0 {
		return len(keys)
	}
	return sort.Search(len(keys), func(i int) bool { return bytes.Compare(keys[i], end) >= 0 })
}
