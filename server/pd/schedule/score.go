package schedule

import (
	"cmp"

	"github.com/scree-db/scree/server/pd/cluster"
)

// Stores are compared by replica count and by bytes, each relative to the average store. A store with more space for replicas gets
// a proportionally larger share.
//
// A move must exceed a tolerance. For one measure and equal stores, the gap between the two stores must be more than 1.5 times the
// weight moved. The move then narrows the gap, and the reverse move can never follow. In general, each move decreases the sum over
// all stores of weight squared divided by share, so balancing terminates.

// scale is the weight of the average store, by which weights are normalized.
type scale struct{ count, bytes float64 }

// smallRegion is the size below which differences in region size do not matter.
const smallRegion = 8 << 20

func newScale(total cluster.Weight, stores int) scale {
	n := float64(max(stores, 1))
	return scale{
		count: max(float64(total.Count)/n, 1),
		bytes: max(float64(total.Bytes), float64(max(total.Count, 1))*smallRegion) / n,
	}
}

// storeWeight is a store's weight together with its share of the space. The average store has share 1.
type storeWeight struct {
	cluster.Weight
	share float64
}

// gain returns how much moving w improves the balance between two stores, minus the tolerance. A move is made only if its gain is
// positive.
func (s scale) gain(w cluster.Weight, from, to storeWeight) float64 {
	part := func(w, from, to int64, scale float64, a, b float64) float64 {
		weight := float64(w) / scale
		return weight * (float64(from)/scale/a - float64(to)/scale/b - 0.75*weight*(1/a+1/b))
	}
	return part(w.Count, from.Count, to.Count, s.count, from.share, to.share) +
		part(w.Bytes, from.Bytes, to.Bytes, s.bytes, from.share, to.share)
}

// score returns a store's normalized weight after adding w, divided by its share. A higher score means a fuller store.
func (s scale) score(w cluster.Weight, h storeWeight) float64 {
	h.Weight = h.Add(w, 1)
	return (float64(h.Count)/s.count + float64(h.Bytes)/s.bytes) / h.share
}

// space returns the space that a store has for replicas: used plus available. It excludes other files on the disk, and is 0 if the
// store has not reported it.
func space(s *cluster.Store) uint64 { return s.Stats.GetUsedSize() + s.Stats.GetAvailable() }

// held returns the weight of a store's replicas after the running moves have finished.
func (p planner) held(store uint64) cluster.Weight {
	return p.Regions.Held(store).Add(p.influence[store].held, 1)
}

// led returns the weight of a store's leaders after the running transfers have finished.
func (p planner) led(store uint64) cluster.Weight {
	return p.Regions.Led(store).Add(p.influence[store].led, 1)
}

// better reports whether a candidate beats the best one so far: a higher value wins, then a lower ID. The tie-break keeps decisions
// deterministic.
func better(value float64, id uint64, best float64, bestID uint64) bool {
	return bestID == 0 || cmp.Or(cmp.Compare(value, best), cmp.Compare(bestID, id)) > 0
}
