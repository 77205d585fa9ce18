package sim

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/storage"
)

// TestMultiRegionCommits is TestNodes with a region for each list and their leaders on one store, so that most transactions commit
// in one phase across regions.
func TestMultiRegionCommits(t *testing.T) {
	eachOfSeeds(t, max(*seeds/8, 1), func(w *raftsim.World) error { return runMultiRegion(w, "") })
}

func runMultiRegion(w *raftsim.World, omitted safetyCondition) error {
	c, err := newCluster(w, size{machines: 3, joined: 3, replicas: 3, regions: 8, omitted: omitted})
	if err != nil {
		return err
	}
	wl := newWorkload(c)
	split := false
	wl.transact = func(cl *client, rng *rand.Rand) {
		cl.left, cl.lossy = -1, false
		if !split {
			split = true
			var keys [][]byte
			for i := 1; i < lists; i++ {
				keys = append(keys, []byte(list(i)))
			}
			w.Note("split: %v", cl.Split(context.Background(), keys))
		}
		if rng.IntN(4) == 0 {
			wl.onNode(cl, rng, lists, false)
		} else {
			wl.onNode(cl, rng, 1+rng.IntN(3), true)
		}
	}
	return wl.runChaos(c.GatherLeaders(time.Second), func() error { return nil })
}

// committingStore is the store of a transaction manager.
type committingStore struct {
	store
	omitted safetyCondition
}

// SubmitWhole implements storage.WholeStore. Without the condition atomicParts, it submits independent writes.
func (s committingStore) SubmitWhole(writes []storage.RegionWrite) (<-chan error, error) {
	name := "write"
	for _, w := range writes {
		name += names(w.Mods)
	}
	return s.submit(name, func() (outcomes []<-chan error, err error) {
		if s.omitted != atomicParts {
			outcome, err := s.Store.SubmitWhole(writes)
			return []<-chan error{outcome}, err
		}
		for _, w := range writes {
			w.Synced = nil
			outcome, err := s.Store.Submit(w.At, w.Mods, w.WriteOptions)
			if err != nil {
				return nil, err
			}
			outcomes = append(outcomes, outcome)
		}
		return outcomes, nil
	})
}
