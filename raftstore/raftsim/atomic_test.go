package raftsim_test

import (
	"errors"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/raftstore/raftsim"
)

// TestAtomicWrites adds writes to several regions to the chaos. Each is applied in all of its regions or in none, as its client has
// been told, and only with the write that it depends on.
func TestAtomicWrites(t *testing.T) {
	t.Run("moves", func(t *testing.T) { runSeeds(t, size{machines: 4, replicas: replicas, atomic: true}) })
	t.Run("merges", func(t *testing.T) {
		runSeeds(t, size{machines: 3, replicas: replicas, atomic: true, reshape: true, ingests: true})
	})
}

// startAtomicWriters splits the first region and starts the writers. finish stops them and checks their writes.
func startAtomicWriters(w *raftsim.World, c *raftsim.Cluster) (ws *raftsim.AtomicWriters, finish func() error, err error) {
	split := &pdpb.SplitRegion{Policy: pdpb.CheckPolicy_USEKEY, Keys: [][]byte{[]byte(keys[2]), []byte(keys[5]), []byte(keys[7])}}
	if err := w.Run("a leader", time.Minute, func() bool { return len(c.Led()) == 1 }); err != nil {
		return nil, nil, err
	}
	m, first := c.Leader(c.Led()[0].Region.Id)
	m.Raft.Operator(&pdpb.RegionHeartbeatResponse{RegionId: first.Region.Id, SplitRegion: split})
	if err := w.Run("a split", time.Minute, func() bool { return len(c.Led()) > len(split.Keys) }); err != nil {
		return nil, nil, err
	}
	ws, endGathering := raftsim.NewAtomicWriters(c, 2, keys), c.GatherLeaders(time.Second)
	return ws, func() error {
		endGathering()
		if err := w.Run("the atomic writers", time.Minute, ws.Stop()); err != nil {
			return err
		}
		if err := waitFor(w, "replicas to agree", c.Agree); err != nil {
			return err
		}
		spanning, err := ws.Check()
		if err == nil && spanning == 0 {
			err = errors.New("no write has spanned regions")
		}
		return err
	}, nil
}
