package pd

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/internal/clusterclock/clusterclocktest"
	"github.com/scree-db/scree/internal/feature"
)

const month = 30 * 24 * time.Hour

// clockRig is a sole placement driver in a synctest bubble, where time.Now is the right time.
type clockRig struct {
	t       *testing.T
	state   State
	network *clusterclocktest.Network
	driver  *clusterclocktest.Process
	core    *Core
}

func newClockRig(t *testing.T) *clockRig {
	return &clockRig{t: t, state: NewMemoryState(), network: &clusterclocktest.Network{Members: []string{"pd:1"}}}
}

func (r *clockRig) startDriver(skew time.Duration) {
	if r.driver != nil {
		r.driver.Stop()
	}
	r.driver = r.network.Start(r.t, "pd:1", skew)
	clocks := ClockOf(time.Now)
	clocks.Cluster, clocks.isLocal = r.driver.Clock, func(string) bool { return false }
	var err error
	r.core, err = NewCore(r.t.Context(), Config{}, r.state, clocks, rand.New(rand.NewPCG(1, 2)))
	require.NoError(r.t, err)
}

func (r *clockRig) startStores() {
	r.network.Start(r.t, "s1:1", 0)
	r.network.Start(r.t, "s2:1", 0)
	r.tick()
}

func (r *clockRig) tick() {
	for range 3 {
		require.NoError(r.t, r.core.Tick(r.t.Context()))
		time.Sleep(time.Second)
	}
}

// requireRightTime checks a new timestamp and the stored bound.
func (r *clockRig) requireRightTime() {
	r.t.Helper()
	ts, err := r.core.oracle.Next(r.t.Context(), 1)
	require.NoError(r.t, err)
	require.WithinDuration(r.t, time.Now(), time.UnixMilli(ts.Physical()), tsoWindow)
	bound, err := loadInt(r.t.Context(), r.state, keyTSO)
	require.NoError(r.t, err)
	require.WithinDuration(r.t, time.Now(), time.UnixMilli(int64(bound)), 2*tsoWindow)
}

// A wrong clock moves no timestamp and ends no barrier: not in a new cluster, not when it steps, and not after a restart.
func TestWrongClockDoesNotMoveTimestamps(t *testing.T) {
	for _, skew := range []time.Duration{month, -month} {
		synctest.Test(t, func(t *testing.T) {
			r := newClockRig(t)
			r.startDriver(skew)
			r.tick()
			r.startStores()
			r.requireRightTime()
			_, err := r.core.SetGCBarrier(t.Context(), "backup", 1, 3600, false)
			require.NoError(t, err)
			for _, change := range []func(){
				func() { r.driver.Set(0); r.tick() },
				func() { r.driver.Set(skew) },
				r.tick,
				func() { r.startDriver(skew); r.tick() },
			} {
				change()
				r.requireRightTime()
				_, safePoint, _, err := r.core.AdvanceTxnSafePoint(t.Context(), 2)
				require.NoError(t, err)
				require.EqualValues(t, 1, safePoint)
			}
			time.Sleep(time.Hour)
			require.Empty(t, r.core.GCState(true).GcBarriers)
		})
	}
}

// A leader that reaches no other member's clock continues from the stored bound.
func TestUnknownTimeContinuesFromBound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newClockRig(t)
		r.startDriver(0)
		r.requireRightTime()
		r.network.Members = append(r.network.Members, "other:1")
		r.startDriver(month)
		require.Equal(t, clusterclock.Unknown, r.driver.State())
		for range 5 {
			r.requireRightTime()
			r.tick()
		}
	})
}

// The first timestamp of a sole placement driver that has restarted waits for the clock of a store.
func TestFirstTimestampAwaitsAnotherClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newClockRig(t)
		r.startDriver(0)
		r.startStores()
		r.requireRightTime()
		r.startDriver(month)
		require.NoError(t, newLeaderTerm(r.core, nil).awaitClocks(t.Context()))
		r.requireRightTime()
	})
}

// A sole placement driver that starts long before its stores continues from the stored bound. It trusts its own clock once a store
// runs that sends none.
func TestSoleDriverHoldsTimestampsUntilStoresRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newClockRig(t)
		r.startDriver(0)
		first := &metapb.Region{Id: 2, RegionEpoch: &metapb.RegionEpoch{}, Peers: []*metapb.Peer{{Id: 3, StoreId: 1}}}
		require.NoError(t, r.core.Bootstrap(t.Context(), &metapb.Store{Id: 1, Address: "s1:1", Version: feature.Latest().TiKV()}, first))
		r.requireRightTime()
		r.startDriver(month)
		require.True(t, r.core.expectClocks(true))
		for range 5 {
			r.requireRightTime()
			r.tick()
		}
		_, err := r.core.StoreHeartbeat(&pdpb.StoreStats{StoreId: 1})
		require.NoError(t, err)
		r.tick()
		ts, err := r.core.oracle.Next(t.Context(), 1)
		require.NoError(t, err)
		require.WithinDuration(t, time.Now().Add(month), time.UnixMilli(ts.Physical()), time.Second)
	})
}

// After a restart, two clocks that differ widely give no timestamp until a third one decides. A skew of a day is that of a clock
// that has stood still during the longer downtime.
func TestTieAfterRestartWaitsForMajority(t *testing.T) {
	for _, skew := range []time.Duration{3 * time.Hour, -3 * time.Hour, -24 * time.Hour, -month} {
		for _, downtime := range []time.Duration{time.Second, 24 * time.Hour} {
			synctest.Test(t, func(t *testing.T) {
				r := newClockRig(t)
				r.startDriver(0)
				r.requireRightTime()
				r.driver.Stop()
				time.Sleep(downtime)
				r.startDriver(0)
				r.network.Start(t, "s1:1", skew)
				r.tick()
				require.True(t, r.core.expectClocks(true))
				term, done := newLeaderTerm(r.core, nil), make(chan error, 1)
				go func() { done <- term.awaitClocks(t.Context()) }()
				r.tick()
				require.Empty(t, done, "waiting after %v with %v", downtime, skew)
				r.network.Start(t, "s2:1", 0)
				require.NoError(t, <-done)
				r.tick()
				r.requireRightTime()
			})
		}
	}
}
