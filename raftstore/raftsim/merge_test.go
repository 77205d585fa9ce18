package raftsim_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/storage"
)

// A store that crashes at any point of a merge still ends up with the merged region, even if the other stores truncate their logs
// as early as possible.
func TestCrashDuringMerge(t *testing.T) {
	if testing.Short() {
		t.Skip("long simulation")
	}
	cfg := raftstore.Config{
		TickInterval: 100 * time.Millisecond, HousekeepInterval: 200 * time.Millisecond, LogKeepBytes: 1, LogBytesMax: 2,
	}
	simulateWith(t, 1, cfg, func(c *raftsim.Cluster, w *raftsim.World) error {
		for round := range 40 {
			if err := mergeAndCrash(c, w); err != nil {
				return fmt.Errorf("round %d: %w", round, err)
			}
		}
		return nil
	})
}

// mergeAndCrash splits the region and merges it again, while the target receives writes and a store crashes.
func mergeAndCrash(c *raftsim.Cluster, w *raftsim.World) error {
	order := func(r raftstore.RegionStatus, o *pdpb.RegionHeartbeatResponse) {
		if m, _ := c.Leader(r.Region.Id); m != nil {
			o.RegionId, o.RegionEpoch = r.Region.Id, r.Region.RegionEpoch
			m.Raft.Operator(o)
		}
	}
	split := func() bool {
		led := c.Led()
		if len(led) == 1 {
			order(led[0], &pdpb.RegionHeartbeatResponse{
				SplitRegion: &pdpb.SplitRegion{Policy: pdpb.CheckPolicy_USEKEY, Keys: [][]byte{[]byte("m")}},
			})
		}
		return len(led) == 2
	}
	if err := errors.Join(w.Run("a split", time.Minute, split), pass(w, time.Second)); err != nil {
		return err
	}
	led := c.Led()
	source, target := led[0], led[1]
	leader, _ := c.Leader(target.Region.Id)
	for n := range 40 {
		w.After(time.Duration(n)*300*time.Microsecond, func() { write(leader, target.Region, []byte("z")) })
	}
	order(source, &pdpb.RegionHeartbeatResponse{Merge: &pdpb.Merge{Target: target.Region}})
	if err := pass(w, time.Duration(w.Rand().Int64N(int64(5*time.Millisecond)))); err != nil {
		return err
	}
	c.Machines()[leader.ID%replicas].CrashFor(2 * time.Second)
	if err := pass(w, time.Second); err != nil {
		return err
	}
	for _, m := range c.Machines() {
		if m.Up() {
			if err := m.Flush(); err != nil {
				return err
			}
		}
	}
	return errors.Join(pass(w, 3*time.Second), waitFor(w, "replicas to agree", c.Agree))
}

// write submits a put to a region and ignores the outcome.
func write(m *raftsim.Machine, region *metapb.Region, key []byte) {
	put := storage.Modify{Op: storage.OpPut, CF: storage.CFRaw, Key: key, Value: make([]byte, 100)}
	_, _ = m.Raft.Submit(storage.Region{ID: region.Id}, []storage.Modify{put}, storage.WriteOptions{})
}
