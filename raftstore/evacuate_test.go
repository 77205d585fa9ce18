package raftstore_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/storage"
)

// A store that evacuates its leaders leads nothing afterwards, knows who does, and takes no leadership that it is offered.
func TestEvacuateLeaders(t *testing.T) {
	c := replicated(t, raftstore.Config{})
	c.write(1, put("a", "1"))
	from := c.awaitLeader(1)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	require.Zero(t, from.store.EvacuateLeaders(ctx))
	r, _ := from.store.Region(1)
	require.False(t, r.IsLeader)
	require.NotNil(t, r.Leader)
	c.write(1, put("a", "2"))

	to := c.awaitLeader(1)
	c.watch.mu.Lock()
	earlier := len(c.watch.before)
	c.watch.mu.Unlock()
	to.store.Operator(&pdpb.RegionHeartbeatResponse{RegionId: 1, TransferLeader: &pdpb.TransferLeader{Peer: &metapb.Peer{Id: r.PeerID}}})
	c.eventually("the offer comes to nothing", func() bool {
		c.watch.mu.Lock()
		defer c.watch.mu.Unlock()
		return c.watch.resumed > earlier
	})
	c.write(1, put("a", "3"))
	require.Equal(t, "3", c.read(1, "a"))
	require.Same(t, to, c.leader(1))
}

// A region whose other voters are gone stays where it is, and EvacuateLeaders says so.
func TestEvacuateWithoutSuccessor(t *testing.T) {
	c := replicated(t, raftstore.Config{})
	from := c.awaitLeader(1)
	for id, m := range c.live {
		if m != from {
			c.net.isolate(id, true)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	require.Equal(t, 1, from.store.EvacuateLeaders(ctx))
}

// A leader whose disk hangs gives the leadership up, and writes go on, also if the log needs a new file then. Once the disk answers
// again, the store has what it missed.
func TestHangingDisk(t *testing.T) {
	c := replicated(t, raftstore.Config{})
	c.write(1, put("a", "1"))
	slow := c.awaitLeader(1)
	gate := c.fs[slow.id()].(slowDisk).gate
	gate.set(true)
	defer gate.set(false)
	outcome, err := slow.store.Submit(storage.Region{ID: 1}, []storage.Modify{put("b", "1")}, storage.WriteOptions{})
	require.NoError(t, err)
	_, err = slow.store.Submit(storage.Region{ID: 1}, []storage.Modify{put("c", strings.Repeat("1", 1<<20))}, storage.WriteOptions{})
	require.NoError(t, err)
	c.eventually("another store leads", func() bool { return c.leader(1) != slow })
	require.EqualValues(t, raftstore.SlowScoreMax, slow.store.Health().SlowScore)
	t.Log("the write that hung:", <-outcome)
	for i := range 10 {
		c.write(1, put("a", fmt.Sprint(i)))
	}
	require.NotSame(t, slow, c.leader(1))
	gate.set(false)
	c.peersAgree(1, "a", "9")
}
