package cluster

import (
	"bytes"

	"github.com/google/btree"
	"github.com/pingcap/kvproto/pkg/metapb"
)

// Regions indexes regions by ID and by start key. Regions never overlap: Put removes those that the new one overlaps. It is not
// safe for concurrent use, even by readers, because searches share one pivot.
type Regions struct {
	byID  map[uint64]*Region
	byKey *btree.BTreeG[*Region]
	// held and led hold the total weight of the replicas and of the leaders on each store.
	held, led  map[uint64]Weight
	leaderless int64
	probe      *Region // see pivot
}

// Weight is the count and total size of a set of replicas.
type Weight struct{ Count, Bytes int64 }

// Add returns w + n*other.
func (w Weight) Add(other Weight, n int64) Weight {
	return Weight{w.Count + n*other.Count, w.Bytes + n*other.Bytes}
}

// Weight returns the weight of one replica of the region.
func (r *Region) Weight() Weight { return Weight{1, int64(r.Size)} }

// NewRegions returns an empty set.
func NewRegions() *Regions {
	less := func(a, b *Region) bool { return bytes.Compare(a.Meta.StartKey, b.Meta.StartKey) < 0 }
	return &Regions{
		byID: make(map[uint64]*Region), byKey: btree.NewG(32, less),
		held: make(map[uint64]Weight), led: make(map[uint64]Weight), probe: &Region{Meta: new(metapb.Region)},
	}
}

// Len returns the number of regions.
func (t *Regions) Len() int { return len(t.byID) }

// Get returns the region with the given ID, or nil.
func (t *Regions) Get(id uint64) *Region { return t.byID[id] }

// Leaderless returns the number of regions without a known leader.
func (t *Regions) Leaderless() int { return int(t.leaderless) }

// Held returns the weight of the replicas on a store.
func (t *Regions) Held(store uint64) Weight { return t.held[store] }

// Led returns the weight of the leaders on a store.
func (t *Regions) Led(store uint64) Weight { return t.led[store] }

// Find returns the region that holds key, or nil.
func (t *Regions) Find(key []byte) *Region {
	var found *Region
	t.byKey.DescendLessOrEqual(t.pivot(key), func(r *Region) bool {
		found = r
		return false
	})
	if found == nil || !EndsAfter(found.Meta.EndKey, key) {
		return nil
	}
	return found
}

// FindPrev returns the region before the one that holds key, or nil.
func (t *Regions) FindPrev(key []byte) *Region {
	at := t.Find(key)
	if at == nil {
		return nil
	}
	var prev *Region
	t.byKey.DescendLessOrEqual(t.pivot(at.Meta.StartKey), func(r *Region) bool {
		if r == at {
			return true
		}
		prev = r
		return false
	})
	if prev == nil || !bytes.Equal(prev.Meta.EndKey, at.Meta.StartKey) {
		return nil
	}
	return prev
}

// Next returns the region after r, or nil.
func (t *Regions) Next(r *Region) *Region {
	if len(r.Meta.EndKey) == 0 {
		return nil
	}
	return t.Find(r.Meta.EndKey)
}

// AllLed reports whether the regions cover all keys and each has a known leader.
func (t *Regions) AllLed() bool {
	end, ok := []byte(nil), true
	t.Ascend(nil, func(r *Region) bool {
		ok = r.Leader != nil && bytes.Equal(r.Meta.StartKey, end)
		end = r.Meta.EndKey
		return ok
	})
	return ok && t.Len() > 0 && len(end) == 0
}

// Ascend visits regions in key order until visit returns false. It begins with the region that contains start, or with the next
// one.
func (t *Regions) Ascend(start []byte, visit func(*Region) bool) {
	if r := t.Find(start); r != nil {
		start = r.Meta.StartKey
	}
	t.byKey.AscendGreaterOrEqual(newPivot(start), visit)
}

// Overlaps returns the regions that overlap [start, end).
func (t *Regions) Overlaps(start, end []byte) []*Region {
	var out []*Region
	t.Ascend(start, func(r *Region) bool {
		if !EndsAfter(end, r.Meta.StartKey) {
			return false
		}
		out = append(out, r)
		return true
	})
	return out
}

// Put inserts r, replacing its previous version and all regions that it overlaps. It returns the IDs of the other regions that it
// removed.
func (t *Regions) Put(r *Region) (dropped []uint64) {
	if old := t.byID[r.Meta.Id]; old != nil {
		t.remove(old)
	}
	for _, o := range t.Overlaps(r.Meta.StartKey, r.Meta.EndKey) {
		t.remove(o)
		dropped = append(dropped, o.Meta.Id)
	}
	t.byID[r.Meta.Id] = r
	t.byKey.ReplaceOrInsert(r)
	t.count(r, 1)
	return dropped
}

// Delete removes a region.
func (t *Regions) Delete(id uint64) {
	if r := t.byID[id]; r != nil {
		t.remove(r)
	}
}

func (t *Regions) remove(r *Region) {
	delete(t.byID, r.Meta.Id)
	t.byKey.Delete(r)
	t.count(r, -1)
}

func (t *Regions) count(r *Region, n int64) {
	if r.Leader != nil {
		t.led[r.Leader.StoreId] = t.led[r.Leader.StoreId].Add(r.Weight(), n)
	} else {
		t.leaderless += n
	}
	for _, p := range r.Meta.Peers {
		t.held[p.StoreId] = t.held[p.StoreId].Add(r.Weight(), n)
	}
}

func newPivot(start []byte) *Region { return &Region{Meta: &metapb.Region{StartKey: start}} }

// pivot is newPivot without the allocation, which matters because checking one region takes several searches. The result is shared,
// so each search must end before the next begins.
func (t *Regions) pivot(start []byte) *Region {
	t.probe.Meta.StartKey = start
	return t.probe
}
