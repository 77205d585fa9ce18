package liveness

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/feature"
)

// These tests run in the virtual time of synctest, on a model of the placement driver. Package coordination tests with etcd.

type driverModel struct {
	mu       sync.Mutex
	expiries map[ID]uint64
	last     uint64
	ahead    time.Duration // of the local clock
}

func newDriver() *driverModel { return &driverModel{expiries: map[ID]uint64{}} }

func (d *driverModel) timestamp() uint64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.last = max(d.last+1, tso.At(time.Now().Add(d.ahead)))
	return d.last
}

func (d *driverModel) jump(by time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.ahead += by
}

// gateway is a Lease with its link to the placement driver.
type gateway struct {
	*Lease
	driver             *driverModel
	cut, noTimestamps  atomic.Bool
	delay              atomic.Int64  // of each request, and of each response
	version, announced atomic.Uint32 // of the cluster, and as announced last
}

func (d *driverModel) start(t *testing.T) *gateway {
	g := &gateway{driver: d}
	var features *feature.Gate
	features = feature.NewGate(0, func(context.Context) error {
		features.Advance(feature.Version(g.version.Load()))
		return nil
	})
	var err error
	g.Lease, err = Acquire(t.Context(), Options{
		Records: g, Timestamp: g.timestamp, Features: features, Logger: slog.New(slog.DiscardHandler),
	})
	require.NoError(t, err)
	t.Cleanup(g.Close)
	return g
}

func (g *gateway) transmit(ctx context.Context) error {
	if g.cut.Load() {
		return errors.Join(errors.New("no response"), clock.Sleep(ctx, 2*time.Second))
	}
	// Go 1.26's race detector can crash if timers without a delay fire concurrently under synctest.
	return clock.Sleep(ctx, time.Microsecond+time.Duration(g.delay.Load()))
}

func (g *gateway) timestamp(ctx context.Context) (uint64, error) {
	if err := g.transmit(ctx); err != nil || g.noTimestamps.Load() {
		return 0, errors.New("no leader")
	}
	return g.driver.timestamp(), g.transmit(ctx)
}

// update changes a record. The expiry 0 stands for none.
func (g *gateway) update(ctx context.Context, id ID, change func(uint64) uint64) (uint64, error) {
	if err := g.transmit(ctx); err != nil {
		return 0, err
	}
	g.driver.mu.Lock()
	expiry, known := g.driver.expiries[id]
	if expiry != 0 || !known {
		expiry = change(expiry)
		g.driver.expiries[id] = expiry
	}
	g.driver.mu.Unlock()
	if err := g.transmit(ctx); err != nil || expiry != 0 {
		return expiry, err
	}
	return 0, ErrEnded
}

func (g *gateway) Create(ctx context.Context, id ID, expiry uint64) error {
	return g.Extend(ctx, id, expiry)
}
func (g *gateway) KeepAlive(ctx context.Context, id ID) error { return g.Extend(ctx, id, 0) }

func (g *gateway) Announce(ctx context.Context, id ID, v feature.Version) error {
	err := g.Extend(ctx, id, 0)
	if err == nil {
		g.announced.Store(uint32(v))
	}
	return err
}

func (g *gateway) Extend(ctx context.Context, id ID, expiry uint64) error {
	_, err := g.update(ctx, id, func(stored uint64) uint64 { return max(stored, expiry) })
	return err
}

func (g *gateway) Expire(ctx context.Context, id ID, now uint64) (uint64, error) {
	return g.update(ctx, id, func(stored uint64) uint64 {
		if stored < now {
			return 0
		}
		return stored
	})
}

// waitsFor reports whether an epoch ends while the gateway waits for it for a period.
func (g *gateway) waitsFor(e *Epoch, period time.Duration) bool {
	for range period / watchPoll {
		if g.Ended(e.ID()) {
			return true
		}
		<-time.After(watchPoll)
	}
	return false
}

// withTwo runs a test with two healthy gateways, and the first epoch of a.
func withTwo(t *testing.T, test func(t *testing.T, a, b *gateway, first *Epoch)) {
	synctest.Test(t, func(t *testing.T) {
		d := newDriver()
		a, b := d.start(t), d.start(t)
		first := a.Current()
		require.False(t, b.waitsFor(first, time.Minute))
		test(t, a, b, first)
	})
}

func TestSilentGatewayLosesItsEpoch(t *testing.T) {
	withTwo(t, func(t *testing.T, a, b *gateway, first *Epoch) {
		a.cut.Store(true)
		require.True(t, b.waitsFor(first, ttlMin+2*tick))
		require.ErrorIs(t, first.Confirm(t.Context()), ErrUnavailable)
		a.cut.Store(false)
		require.ErrorIs(t, first.Confirm(t.Context()), ErrEnded)
		next, err := a.Await(t.Context())
		require.NoError(t, err)
		require.False(t, b.waitsFor(next, time.Minute))
		require.True(t, a.waitsFor(first, time.Second), "its own former locks are void too")
	})
}

func TestEpochLastsWithoutWaiters(t *testing.T) {
	withTwo(t, func(t *testing.T, a, _ *gateway, first *Epoch) {
		<-time.After(watchFor)
		a.cut.Store(true)
		<-time.After(10 * time.Second)
		require.False(t, first.Valid())
		a.cut.Store(false)
		require.NoError(t, first.Confirm(t.Context()))
	})
}

func TestGatewayCatchesUpBeforeItResumes(t *testing.T) {
	for _, ended := range []bool{false, true} {
		withTwo(t, func(t *testing.T, a, b *gateway, first *Epoch) {
			var caughtUp atomic.Bool
			a.BeforeResuming(func(context.Context) error { caughtUp.Store(true); return nil })
			<-time.After(watchFor)
			require.False(t, caughtUp.Load())
			a.cut.Store(true)
			<-time.After(2 * ttlMin)
			require.Equal(t, ended, ended && b.waitsFor(first, time.Second))
			a.cut.Store(false)
			_, err := a.Await(t.Context())
			require.NoError(t, err)
			require.True(t, caughtUp.Load())
		})
	}
}

// A gateway that has missed a finalization has the new version before its next epoch is valid.
func TestEpochBeginsWithClusterVersion(t *testing.T) {
	withTwo(t, func(t *testing.T, a, b *gateway, first *Epoch) {
		a.cut.Store(true)
		require.True(t, b.waitsFor(first, time.Minute))
		a.version.Store(8)
		a.cut.Store(false)
		_, err := a.Await(t.Context())
		require.NoError(t, err)
		require.EqualValues(t, 8, a.features.Version())
		require.EqualValues(t, 8, a.announced.Load())
	})
}

// A fault that all gateways have ends no epoch, even if the one that waits recovers first.
func TestCommonFaultEndsNoEpoch(t *testing.T) {
	for name, set := range map[string]func(g *gateway, on bool){
		"outage":        func(g *gateway, on bool) { g.cut.Store(on) },
		"no timestamps": func(g *gateway, on bool) { g.noTimestamps.Store(on) },
		"slow etcd":     func(g *gateway, on bool) { g.delay.Store(map[bool]int64{true: int64(time.Second)}[on]) },
		"clock jump":    func(g *gateway, _ bool) { g.driver.jump(2 * time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			withTwo(t, func(t *testing.T, a, b *gateway, first *Epoch) {
				for period := time.Second; period < 20*time.Second; period += 300 * time.Millisecond {
					set(a, true)
					set(b, true)
					require.False(t, b.waitsFor(first, period), period)
					set(b, false)
					require.False(t, b.waitsFor(first, steadyMin/2), period)
					set(a, false)
					require.False(t, b.waitsFor(first, 20*time.Second), period)
				}
			})
		})
	}
}

// Under random faults, each timestamp that an epoch covers precedes each that is issued after a gateway has seen it end.
func TestCoveredTimestampsPrecedeTheEnd(t *testing.T) {
	for seed := range uint64(20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { checkFencing(t, rand.New(rand.NewPCG(seed, 0))) })
		})
	}
}

func checkFencing(t *testing.T, rng *rand.Rand) {
	d := newDriver()
	gateways := []*gateway{d.start(t), d.start(t), d.start(t)}
	endedAt := map[*Epoch]uint64{}
	for range 3000 {
		switch g := gateways[rng.IntN(len(gateways))]; rng.IntN(100) {
		case 0:
			g.cut.Store(true)
		case 1:
			g.delay.Store(rng.Int64N(int64(4 * time.Second)))
		case 2:
			d.jump(time.Duration(rng.Int64N(int64(6*time.Second))) - 3*time.Second)
		case 3, 4, 5, 6, 7:
			g.cut.Store(false)
			g.delay.Store(0)
		default:
			if e := gateways[rng.IntN(len(gateways))].Current(); endedAt[e] == 0 && g.Ended(e.ID()) {
				endedAt[e] = d.timestamp()
			}
		}
		<-time.After(watchPoll)
	}
	require.NotEmpty(t, endedAt)
	for e, ts := range endedAt {
		assert.Less(t, e.Expiry(), ts)
		_, err := e.Cover(t.Context(), ts)
		assert.Error(t, err)
	}
}
