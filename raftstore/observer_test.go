package raftstore_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/storage"
)

// witness is an observer that remembers.
type witness struct {
	mu         sync.Mutex
	hold       chan struct{} // not nil: what HandOver waits for
	asked      chan uint64   // gets the term when it begins to wait
	before     []uint64      // terms of HandOver
	resumed    int           // calls of what HandOver has returned
	begun      []storage.Succession
	splits     []raftstore.Split
	onHandOver func(region uint64) error
	onSplit    func(raftstore.Split)
	onErase    func([]storage.Modify) func()
	onApplied  func(storage.AppliedWrite)
	onExpire   func(storage.CommitMap)
	onLoss     func(region uint64, left *metapb.Region)
}

func newWitness() *witness {
	return &witness{
		asked: make(chan uint64, 1), onHandOver: func(uint64) error { return nil }, onSplit: func(raftstore.Split) {},
		onErase: func([]storage.Modify) func() { return nil }, onLoss: func(uint64, *metapb.Region) {},
		onApplied: func(storage.AppliedWrite) {}, onExpire: func(storage.CommitMap) {},
	}
}

func (w *witness) OnLeader(*metapb.Region, uint64) {}

func (w *witness) HandOver(region, term uint64) (func(), error) {
	w.mu.Lock()
	hold, onHandOver := w.hold, w.onHandOver
	w.before = append(w.before, term)
	w.mu.Unlock()
	if hold != nil {
		w.asked <- term
		<-hold
	}
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.resumed++
	}, onHandOver(region)
}

func (w *witness) OnSplit(s raftstore.Split) {
	w.mu.Lock()
	w.splits = append(w.splits, s)
	w.mu.Unlock()
	w.onSplit(s)
}

func (w *witness) OnSuccession(s storage.Succession) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.begun = append(w.begun, s)
}

func (w *witness) OnMerge(_, _ *metapb.Region) {}

func (w *witness) OnExpire(spans storage.CommitMap) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.onExpire(spans)
}

func (w *witness) OnErase(removals []storage.Modify) func() {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.onErase(removals)
}

func (w *witness) OnApplied(write storage.AppliedWrite) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.onApplied(write)
}

func (w *witness) OnLoss(region uint64, left *metapb.Region) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.onLoss(region, left)
}

func (w *witness) hasResumed() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.resumed > 0
}

// successor returns the leader of region 1, if there is one, and the peer that offer gives the leadership to.
func (c *cluster) successor() (from *machine, to *metapb.Peer) {
	if from = c.leader(1); from == nil {
		return nil, nil
	}
	r, _ := from.store.Region(1)
	for _, p := range r.Region.Peers {
		if p.Id != r.PeerID {
			to = p
		}
	}
	return from, to
}

// offer orders the leader of region 1, if there is one, to give its leadership to another peer, and returns both.
func (c *cluster) offer() (from *machine, to *metapb.Peer) {
	if from, to = c.successor(); from == nil {
		return nil, nil
	}
	r, _ := from.store.Region(1)
	from.store.Operator(&pdpb.RegionHeartbeatResponse{
		RegionId: 1, RegionEpoch: r.Region.RegionEpoch, TransferLeader: &pdpb.TransferLeader{Peer: to},
	})
	return from, to
}

// A leader goes on serving until the observer has done what it has to do before a transfer.
func TestTransferWaitsForObserver(t *testing.T) {
	c := replicated(t, raftstore.Config{ElectionTicks: 1000})
	// A peer holds no election until raft has learned that its promotion is applied. That is reported after the first write has
	// become visible, but before the second is applied.
	for _, value := range []string{"1", "2"} {
		c.write(1, put("before", value))
		c.peersAgree(1, "before", value)
	}
	c.watch.hold = make(chan struct{})
	from, to := c.offer()
	term := <-c.watch.asked
	c.offer() // meanwhile changes nothing
	require.NoError(t, from.store.Write(context.Background(), storage.Region{ID: 1, Term: term}, []storage.Modify{put("a", "1")}, storage.WriteOptions{}))
	close(c.watch.hold)
	c.eventually("transferred", func() bool {
		l := c.leader(1)
		return l != nil && l.id() == to.StoreId
	})
	require.Equal(t, "1", c.read(1, "a"))
	require.Empty(t, c.watch.asked)
}

// Whoever has prepared for the end of a leadership hears that it lasts.
func TestObserverHearsOfFailedOffer(t *testing.T) {
	c := replicated(t, raftstore.Config{})
	c.awaitLeader(1)
	var away *metapb.Peer
	c.eventually("the offer failed", func() bool {
		if away == nil {
			if _, away = c.successor(); away != nil {
				c.net.isolate(away.StoreId, true)
				c.offer()
			}
		}
		return c.watch.hasResumed()
	})
}

// A split is told before the regions that it makes are there to be asked.
func TestSplitIsToldFirst(t *testing.T) {
	w := newWitness()
	m := boot(t, vfs.NewMem(), raftstore.Config{StoreID: 1}, raftstore.Deps{
		Placement: &driver{nextID: 1000, regions: map[uint64]*pdpb.RegionHeartbeatRequest{}}, Observer: w,
	})
	defer m.stop()
	var seen bool
	w.onSplit = func(s raftstore.Split) {
		for _, r := range s.Regions {
			at, here := m.store.Region(r.Id)
			seen = seen || here && at.Region.RegionEpoch.Version == r.RegionEpoch.Version
		}
	}
	var left *metapb.Region
	w.onLoss = func(region uint64, l *metapb.Region) {
		if at, _ := m.store.Region(region); at.Region == l { // it is told after the split
			left = l
		}
	}
	require.NoError(t, m.store.Bootstrap(firstRegion()))
	require.NoError(t, m.store.Start())
	awaitLeader(t, m.store, 1)
	parent, _ := m.store.Region(1)
	regions, err := m.store.SplitRegion(context.Background(), storage.Region{ID: 1}, [][]byte{mce("m")})
	require.NoError(t, err)
	require.False(t, seen)
	require.Len(t, w.splits, 1)
	require.Equal(t, regions, w.splits[0].Regions)
	require.Same(t, regions[1], left)
	require.EqualValues(t, 1, w.splits[0].RegionID)
	require.Equal(t, parent.Term, w.splits[0].Term)
	require.Equal(t, []uint64{parent.Term}, w.before)
	require.Eventually(t, w.hasResumed, time.Minute, time.Millisecond)
	awaitLeader(t, m.store, regions[0].Id)
	child, _ := m.store.Region(regions[0].Id)
	require.Equal(t, w.splits[0].FirstTerm, child.Term)
}

// Removals are told before any snapshot lacks the records, and once all do.
func TestErasureIsToldFirst(t *testing.T) {
	w := newWitness()
	m := boot(t, vfs.NewMem(), raftstore.Config{StoreID: 1}, raftstore.Deps{Observer: w})
	defer m.stop()
	require.NoError(t, m.store.Bootstrap(firstRegion()))
	require.NoError(t, m.store.Start())
	awaitLeader(t, m.store, 1)
	ctx, at := context.Background(), storage.Region{ID: 1}
	require.NoError(t, m.store.Write(ctx, at, []storage.Modify{put("a", "1"), put("b", "1")}, storage.WriteOptions{}))

	removals := []storage.Modify{
		{Op: storage.OpDelete, CF: storage.CFWrite, Key: []byte("a")},
		{Op: storage.OpDeleteRange, CF: storage.CFWrite, Key: []byte("b")},
	}
	var told []storage.Modify
	var before, after string
	stored := func() string { // as Get of a snapshot might wait for the very loop that calls
		a, _ := m.data.Get(storage.CFWrite, []byte("a"))
		b, _ := m.data.Get(storage.CFWrite, []byte("b"))
		return string(a) + string(b)
	}
	w.onErase = func(removals []storage.Modify) func() {
		told, before = slices.Clone(removals), stored()
		return func() { after = stored() }
	}
	require.NoError(t, m.store.Write(ctx, at, append(removals, storage.Modify{Op: storage.OpDelete, CF: storage.CFLock, Key: []byte("a")}), storage.WriteOptions{}))
	w.mu.Lock()
	defer w.mu.Unlock()
	require.Equal(t, "11", before)
	require.Empty(t, after)
	require.Len(t, told, 2)
	require.Equal(t, removals[0].Key, told[0].Key)
	require.Equal(t, removals[1].Key, told[1].Key)
}

// The data of a peer that is removed goes by one range, and so does what a snapshot replaces.
func TestErasureOfRegions(t *testing.T) {
	c := replicated(t, raftstore.Config{})
	ranges := make(chan storage.Modify, 100)
	c.watch.mu.Lock()
	c.watch.onErase = func(removals []storage.Modify) func() {
		for _, m := range removals {
			select {
			case ranges <- m:
			default:
			}
		}
		return nil
	}
	c.watch.mu.Unlock()
	leader := c.awaitLeader(1)
	c.write(1, put("a", "1"))
	r, _ := leader.store.Region(1)
	for _, p := range r.Region.Peers {
		if p.Id != r.PeerID {
			c.removePeer(1, p)
			break
		}
	}
	m := <-ranges
	require.Equal(t, storage.OpDeleteRange, m.Op)
	require.Equal(t, storage.CFWrite, m.CF)
	require.Equal(t, r.Region.StartKey, m.Key)
}

// Writes are reported in the order of the log, after the engine has them and before they are acknowledged. A report includes the
// pairs of ingested SSTables.
func TestAppliedWritesAreReported(t *testing.T) {
	w := newWitness()
	m := boot(t, vfs.NewMem(), raftstore.Config{StoreID: 1}, raftstore.Deps{Observer: w})
	defer m.stop()
	require.NoError(t, m.store.Bootstrap(firstRegion()))
	require.NoError(t, m.store.Start())
	awaitLeader(t, m.store, 1)
	ctx, at := t.Context(), storage.Region{ID: 1}

	var reported, want []string
	entered, leave := make(chan struct{}), make(chan struct{})
	w.onApplied = func(write storage.AppliedWrite) {
		if len(reported) == 0 {
			close(entered)
			<-leave
		}
		assert.EqualValues(t, 1, write.Region().Id)
		assert.NoError(t, write.Each(func(change storage.Modify) {
			stored, err := m.data.Get(change.CF, change.Key)
			assert.NoError(t, err)
			reported = append(reported, fmt.Sprintf("%s=%s stored=%s ingested=%t", change.Key, change.Value, stored, write.Ingested()))
		}))
	}
	var outcomes []<-chan error
	for i := range 20 {
		outcome, err := m.store.Submit(at, []storage.Modify{put(fmt.Sprint("k", 100-i), "v")}, storage.WriteOptions{})
		require.NoError(t, err)
		outcomes, want = append(outcomes, outcome), append(want, fmt.Sprintf("k%d=v stored=v ingested=false", 100-i))
	}
	<-entered
	assert.Empty(t, outcomes[0], "acknowledged before it was reported")
	close(leave)
	for _, outcome := range outcomes {
		require.NoError(t, <-outcome)
	}

	writer := m.store.NewTableWriter()
	for _, key := range []string{"x", "y"} {
		require.NoError(t, writer.Put(storage.CFRaw, []byte(key), []byte("t")))
		want = append(want, key+"=t stored=t ingested=true")
	}
	tables, err := writer.Finish()
	require.NoError(t, err)
	require.NoError(t, m.store.Ingest(ctx, at, tables, storage.WriteOptions{}))
	stale := storage.Region{ID: 1, Epoch: &metapb.RegionEpoch{Version: 99}}
	require.Error(t, m.store.Write(ctx, stale, []storage.Modify{put("refused", "v")}, storage.WriteOptions{}))
	require.NoError(t, m.store.Write(ctx, at, []storage.Modify{put("z", "v")}, storage.WriteOptions{}))
	w.mu.Lock()
	defer w.mu.Unlock()
	require.Equal(t, append(want, "z=v stored=v ingested=false"), reported)
}

// A snapshot replaces a follower's data before its descriptor, and may cover fewer keys. The follower serves no read in between.
func TestNoReadOfReplacedData(t *testing.T) {
	c := replicated(t, raftstore.Config{LogKeepBytes: 64 << 10, LogBytesMax: 64 << 10})
	c.write(1, put("a", "1"))
	_, peer := c.successor()
	follower := c.live[peer.StoreId].store
	staleRead := func() error {
		snap, err := follower.Snapshot(context.Background(), storage.Region{ID: 1}, storage.ReadOptions{StaleReadTS: 7})
		if err != nil {
			return err
		}
		return snap.Close()
	}
	c.peersAgree(1, "a", "1")
	follower.AdvanceSafeTS(1, 1, 7)
	require.NoError(t, staleRead())
	outcomes := make(chan error, 100)
	c.watch.mu.Lock()
	c.watch.onErase = func([]storage.Modify) func() { return func() { outcomes <- staleRead() } }
	c.watch.mu.Unlock()
	c.net.isolate(peer.StoreId, true)
	for range 300 {
		c.write(1, put("b", strings.Repeat("v", 1<<10)))
	}
	away, _ := follower.Region(1)
	c.eventually("the log is cut", func() bool {
		r, _ := c.awaitLeader(1).store.Region(1)
		return r.FirstIndex > away.LastIndex+1
	})
	c.net.isolate(peer.StoreId, false)
	require.NotNil(t, regionError(t, <-outcomes).Pb.RegionNotInitialized)
	c.eventually("reads resume", func() bool { return staleRead() == nil })
}
