package raftsim_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/raftstore/raftsim"
)

// A store that was down applies a split from the log and receives the new region's data as a snapshot. It recovers from a crash at
// any point of this.
func TestCrashAfterSplit(t *testing.T) {
	cfg := raftstore.Config{
		TickInterval: 100 * time.Millisecond, HousekeepInterval: 200 * time.Millisecond, LogKeepBytes: 2 << 10, LogBytesMax: 2 << 10,
	}
	simulateWith(t, 1, cfg, func(c *raftsim.Cluster, w *raftsim.World) error {
		for round := range repetitions(30) {
			if err := splitAndCrash(c, w, fmt.Appendf(nil, "k%02d", round)); err != nil {
				return fmt.Errorf("round %d: %w", round, err)
			}
		}
		return nil
	})
}

func splitAndCrash(c *raftsim.Cluster, w *raftsim.World, key []byte) error {
	led := c.Led()
	last := led[len(led)-1]
	leader, _ := c.Leader(last.Region.Id)
	away := c.Machines()[leader.ID%replicas]
	away.CrashFor(2 * time.Second)
	leader.Raft.Operator(&pdpb.RegionHeartbeatResponse{
		RegionId: last.Region.Id, SplitRegion: &pdpb.SplitRegion{Policy: pdpb.CheckPolicy_USEKEY, Keys: [][]byte{key}},
	})
	if err := w.Run("a split", time.Minute, func() bool { return len(c.Led()) > len(led) }); err != nil {
		return err
	}
	child := c.Led()[len(led)-1].Region
	for range 40 {
		if m, _ := c.Leader(child.Id); m != nil {
			write(m, child, child.StartKey)
		}
	}
	if err := pass(w, 100*time.Millisecond); err != nil {
		return err
	}
	for _, m := range c.Machines() {
		if m.Up() {
			if err := m.Flush(); err != nil {
				return err
			}
		}
	}
	applied := func() bool {
		r, _ := away.Raft.Region(child.Id)
		return away.Up() && r.Region != nil
	}
	if err := w.Run("the split on the store that was away", time.Minute, applied); err != nil {
		return err
	}
	if err := pass(w, time.Duration(w.Rand().Int64N(int64(4*time.Millisecond)))); err != nil {
		return err
	}
	away.CrashFor(time.Millisecond)
	return errors.Join(pass(w, time.Second), waitFor(w, "replicas to agree", c.Agree))
}
