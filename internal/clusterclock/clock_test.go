package clusterclock_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/internal/clusterclock/clusterclocktest"
)

// The tests run in synctest bubbles, so their sleeps take no time, and time.Now is the right time.

type (
	network = clusterclocktest.Network
	process = clusterclocktest.Process
)

const month = 30 * 24 * time.Hour

func threeNodes() *network { return &network{Members: []string{"a:1", "b:1", "c:1"}} }

// settle lets a few rounds pass.
func settle() { time.Sleep(3 * time.Second) }

// eachDirection runs a test with a clock that is ahead, and with one that is behind.
func eachDirection(t *testing.T, test func(t *testing.T, skew time.Duration)) {
	for _, skew := range []time.Duration{month, -month, 10 * time.Second, -10 * time.Second} {
		t.Run(skew.String(), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(t, skew) }) })
	}
}

func requireRight(t *testing.T, state clusterclock.State, processes ...*process) {
	t.Helper()
	for i, p := range processes {
		require.Equal(t, state, p.State(), "process %d", i)
		require.Equal(t, state == clusterclock.Outlier, p.Check() != nil, "process %d", i)
		require.WithinDuration(t, time.Now(), p.Now(), time.Second, "process %d", i)
		require.WithinDuration(t, time.Now(), p.Reached(), time.Second, "process %d", i)
	}
}

func TestOutlierUsesTimeOfMajorityUntilItIsCorrected(t *testing.T) {
	eachDirection(t, func(t *testing.T, skew time.Duration) {
		n := threeNodes()
		a := n.Start(t, "a:1", skew)
		settle()
		require.Equal(t, clusterclock.Unknown, a.State())
		require.Zero(t, a.Reached())
		b, c, d := n.Start(t, "b:1", 0), n.Start(t, "c:1", 0), n.Start(t, "d:1", 0)
		settle()
		requireRight(t, clusterclock.Outlier, a)
		requireRight(t, clusterclock.Confirmed, b, c, d)
		require.ErrorContains(t, a.Check(), skew.Abs().String()+map[bool]string{true: " ahead", false: " behind"}[skew > 0])
		for addr, want := range map[string][2]bool{"a:1": {false, true}, "c:1": {true, true}, "x:1": {false, false}} {
			agrees, known := b.MemberAgrees(addr)
			require.Equal(t, want, [2]bool{agrees, known}, addr)
		}
		a.Set(0)
		settle()
		requireRight(t, clusterclock.Confirmed, a, b, c, d)
	})
}

func TestStepHasNoEffectBetweenComparisons(t *testing.T) {
	eachDirection(t, func(t *testing.T, skew time.Duration) {
		n := threeNodes()
		a, b, c := n.Start(t, "a:1", 0), n.Start(t, "b:1", 0), n.Start(t, "c:1", 0)
		settle()
		a.Set(skew)
		require.WithinDuration(t, time.Now(), a.Now(), 0)
		require.WithinDuration(t, time.Now(), a.Reached(), 0)
		settle()
		requireRight(t, clusterclock.Outlier, a)
		requireRight(t, clusterclock.Confirmed, b, c)
	})
}

func TestClocksMayStepTogether(t *testing.T) {
	eachDirection(t, func(t *testing.T, skew time.Duration) {
		n := &network{Members: []string{"a:1"}}
		all := []*process{n.Start(t, "a:1", skew), n.Start(t, "b:1", skew), n.Start(t, "c:1", skew), n.Start(t, "d:1", skew)}
		settle()
		for _, p := range all {
			p.Set(0)
		}
		for range 30 {
			time.Sleep(100 * time.Millisecond)
			for _, p := range all {
				require.NoError(t, p.Check())
			}
		}
		requireRight(t, clusterclock.Confirmed, all...)
	})
}

// With one node down, the other two keep the time that was confirmed, also if either of them restarts. A clock that starts far
// ahead is the exception; see TestSuspendedMachineDoesNotSetTime.
func TestTieKeepsConfirmedTime(t *testing.T) {
	eachDirection(t, func(t *testing.T, skew time.Duration) {
		n := threeNodes()
		a, b, c := n.Start(t, "a:1", 0), n.Start(t, "b:1", 0), n.Start(t, "c:1", 0)
		settle()
		c.Stop()
		time.Sleep(time.Hour / 4)
		for _, change := range []func(){
			func() { a.Set(skew) },
			func() { a.Stop(); a = n.Start(t, "a:1", min(skew, clusterclock.TieMax/2)) },
			func() { b.Stop(); b = n.Start(t, "b:1", 0) },
		} {
			change()
			time.Sleep(time.Minute)
			requireRight(t, clusterclock.Outlier, a)
			requireRight(t, clusterclock.Unconfirmed, b)
		}
	})
}

// A machine that was suspended still knows a confirmed time, which is now wrong. No process adopts it.
func TestSuspendedMachineDoesNotSetTime(t *testing.T) {
	start := func(t *testing.T, members ...string) (n *network, all []*process) {
		n = &network{Members: members}
		for _, addr := range members {
			all = append(all, n.Start(t, addr, 0))
		}
		settle()
		return n, all
	}
	suspend := func(suspended *process, stopped ...*process) {
		for _, p := range stopped {
			p.Stop()
		}
		suspended.Stop()
		suspended.Suspend(time.Hour)
		time.Sleep(time.Hour)
		suspended.Resume()
	}
	synctest.Test(t, func(t *testing.T) { // a process that starts cannot tell which of the two clocks is wrong
		n, all := start(t, "a:1", "b:1", "c:1")
		suspend(all[0], all[1:]...)
		b := n.Start(t, "b:1", 0)
		settle()
		require.True(t, b.Undecidable())
		c := n.Start(t, "c:1", 0)
		settle()
		requireRight(t, clusterclock.Outlier, all[0])
		requireRight(t, clusterclock.Confirmed, b, c)
	})
	synctest.Test(t, func(t *testing.T) { // one that has kept running can
		_, all := start(t, "a:1", "b:1", "c:1")
		suspend(all[0], all[2])
		settle()
		requireRight(t, clusterclock.Outlier, all[0])
		requireRight(t, clusterclock.Unconfirmed, all[1])
	})
	synctest.Test(t, func(t *testing.T) { // so can two, although they are no majority
		n, all := start(t, "a:1", "b:1", "c:1", "d:1", "e:1")
		suspend(all[0], all[1:]...)
		b, c := n.Start(t, "b:1", 0), n.Start(t, "c:1", 0)
		all[0].UseTimestamps(time.Now)
		settle()
		require.Error(t, all[0].Check())
		require.WithinDuration(t, time.Now(), all[0].Now(), time.Second)
		requireRight(t, clusterclock.Unconfirmed, b, c)
	})
}

// Two clocks that have never agreed age data by the earlier one. Timestamps can show that the earlier one is wrong.
func TestTieAtStartUsesEarlierClock(t *testing.T) {
	eachDirection(t, func(t *testing.T, skew time.Duration) {
		n := threeNodes()
		a, b := n.Start(t, "a:1", skew), n.Start(t, "b:1", 0)
		settle()
		for _, p := range []*process{a, b} {
			require.Equal(t, clusterclock.Unconfirmed, p.State())
			require.WithinDuration(t, time.Now().Add(min(skew, 0)), p.Reached(), 0)
			p.UseTimestamps(time.Now)
		}
		settle()
		require.NoError(t, b.Check())
		require.Equal(t, skew < 0, a.Check() != nil)
		require.WithinDuration(t, time.Now().Add(max(skew, 0)), a.Now(), 0)
	})
}

// Stores outvote a sole placement driver, and the processes on its machine, which share one vote.
func TestMachineHasOneVote(t *testing.T) {
	eachDirection(t, func(t *testing.T, skew time.Duration) {
		n := &network{Members: []string{"a:1"}}
		wrong := []*process{n.Start(t, "a:1", skew), n.Start(t, "a:2", skew), n.Start(t, "a:3", skew)}
		b, c := n.Start(t, "b:1", 0), n.Start(t, "c:1", 0)
		settle()
		requireRight(t, clusterclock.Outlier, wrong...)
		requireRight(t, clusterclock.Confirmed, b, c)
	})
}

// A process follows the steps of its clock if it has never had company, or has had none for a long time.
func TestSoleProcessFollowsItsClock(t *testing.T) {
	eachDirection(t, func(t *testing.T, skew time.Duration) {
		n := &network{Members: []string{"a:1"}}
		a := n.Start(t, "a:1", skew)
		a.Set(0)
		requireRight(t, clusterclock.Alone, a)
		b := n.Start(t, "b:1", 0)
		settle()
		b.Stop()
		a.Set(skew)
		time.Sleep(time.Minute)
		requireRight(t, clusterclock.Unconfirmed, a)
		time.Sleep(10 * time.Minute)
		require.WithinDuration(t, time.Now().Add(skew), a.Reached(), 0)
	})
}

// Messages take up to 8 s, processes restart, and one clock steps at random. No right clock is ever an outlier, and no process ever
// ages data by a time that is far ahead.
func TestRandomFaults(t *testing.T) {
	for seed := range uint64(20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				rng, delays := rand.New(rand.NewPCG(seed, 1)), rand.New(rand.NewPCG(seed, 2))
				var mu sync.Mutex
				n := threeNodes()
				n.Delay = func() time.Duration {
					mu.Lock()
					defer mu.Unlock()
					return time.Duration(delays.Int64N(int64(8*time.Second) >> delays.IntN(12)))
				}
				addrs := []string{"a:1", "b:1", "c:1", "d:1", "e:1"}[:3+rng.IntN(3)]
				all, skews, wrong := make([]*process, len(addrs)), make([]time.Duration, len(addrs)), rng.IntN(len(addrs))
				for i := range all {
					skews[i] = time.Duration(rng.Int64N(int64(2 * time.Second)))
					all[i] = n.Start(t, addrs[i], skews[i])
				}
				for range 500 {
					switch i := rng.IntN(40); {
					case i < len(all):
						all[i].Stop()
						time.Sleep(time.Duration(rng.Int64N(int64(15 * time.Second))))
						all[i] = n.Start(t, addrs[i], skews[i])
					case i < 8:
						skews[wrong] = time.Duration(rng.IntN(3)-1) * month
						all[wrong].Set(skews[wrong])
					}
					time.Sleep(time.Duration(rng.Int64N(int64(time.Second))))
					for i, p := range all {
						require.Less(t, time.Until(p.Reached()), 2*clusterclock.MaxOffset, addrs[i])
						if i != wrong {
							require.NoError(t, p.Check(), addrs[i])
							require.WithinDuration(t, time.Now(), p.Now(), 2*clusterclock.MaxOffset, addrs[i])
						}
					}
				}
			})
		})
	}
}

// No request crashes a process, and one other clock does not change its time.
func FuzzRequest(f *testing.F) {
	f.Add([]byte(`{"voter":"b","wall":9223372036854775807,"run":1,"elapsed":-9223372036854775808}`))
	f.Add([]byte(`{"voter":"b","wall":99000000000000,"run":1,"elapsed":0}`))
	f.Add([]byte(`{"voter":`))
	f.Fuzz(func(t *testing.T, body []byte) {
		c := clusterclock.New(clusterclock.Options{Host: "a", Source: func() (time.Time, time.Duration) { return time.Unix(0, 1), 0 }})
		w := httptest.NewRecorder()
		c.ServeHTTP(w, httptest.NewRequest(http.MethodPost, clusterclock.Path, bytes.NewReader(body)))
		require.Contains(t, []int{http.StatusOK, http.StatusBadRequest}, w.Code)
		if !bytes.Contains(bytes.ToLower(body), []byte("true")) { // the claim that a majority agrees is believed
			require.Equal(t, time.Unix(0, 1), c.Now())
		}
	})
}
