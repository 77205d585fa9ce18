// Package overload measures how long the goroutines of this process wait for a CPU, and stretches timeouts accordingly.
//
// A process without enough CPU is late with its heartbeats, and reads the responses of others late. With fixed timeouts it would
// give up leases, leaders and connections that work, and the elections and retries that follow need yet more CPU. Timeouts that
// detect failures are therefore multiplied by Factor. Those on which correctness depends are not.
//
// The first delay of a burst can exceed those timeouts, so every delay counts while it lasts, and for about a second afterwards.
// Only repeated delays count for longer.
//
// Long computations call Checkpoint, which keeps that delay short however many they are.
//
// The state belongs to the process, as the Go scheduler does. Factor is 1 unless Monitor runs, so tests and simulations are
// unaffected.
package overload

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/yield"
)

const (
	// FactorMax bounds Factor, and so the time in which an overloaded process detects a failure.
	FactorMax = 8
	// delayUnit is the scheduling delay that the configured timeouts tolerate.
	delayUnit = 100 * time.Millisecond
	// yieldDelay is the scheduling delay from which Yield takes effect.
	yieldDelay = 50 * time.Millisecond
	// sampleInterval is the pause between measurements, and window the number of them that count.
	sampleInterval, window = 100 * time.Millisecond, 100
	// outliers is the number of longest delays in the window that count only while they are recent. A single pause is no overload.
	outliers = 2
	// recentSamples is the number of latest samples that count for Delay, and for Factor even if they are outliers.
	recentSamples = 11
	// calmSamples is for how many samples a factor must have been too high before it halves.
	calmSamples = 2 * window
)

var (
	shift     atomic.Int32 // the binary logarithm of Factor, by the finished samples
	due       atomic.Int64 // when the pending sample would finish without a delay, since started; 0 if there is none
	sustained atomic.Bool  // Sustained
	usual     atomic.Int64 // Delay
	started   = time.Now()
)

// Factor returns by how much timeouts are stretched: 1, 2, 4 or FactorMax.
func Factor() int {
	var overdue time.Duration
	if at := due.Load(); at != 0 { // before shift, which Monitor stores first
		overdue = time.Since(started) - time.Duration(at)
	}
	return 1 << max(shiftFor(overdue), shift.Load())
}

// shiftFor returns the binary logarithm of the factor that tolerates a delay.
func shiftFor(delay time.Duration) (shift int32) {
	for 1<<shift < FactorMax && delay > delayUnit<<shift {
		shift++
	}
	return shift
}

// Sustained reports whether repeated delays have raised Factor.
func Sustained() bool { return sustained.Load() }

// Stretch returns d multiplied by Factor.
func Stretch(d time.Duration) time.Duration { return d * time.Duration(Factor()) }

// Delay returns how long a message has usually waited for a CPU in the last second. Pauses of the whole process do not count.
func Delay() time.Duration { return time.Duration(usual.Load()) }

// Monitor keeps Factor and Delay up to date until ctx is done. A process runs it once.
//
// One sample is the time that a message takes to reach its handler: from a timer, through the network poller, to a goroutine.
func Monitor(ctx context.Context, log *slog.Logger) {
	defer shift.Store(0)
	defer due.Store(0)
	defer sustained.Store(false)
	defer usual.Store(0)
	defer yielding.Store(false)
	var e estimator
	for {
		begin, pause := time.Now(), clock.Coalesce(sampleInterval)
		due.Store(int64(begin.Sub(started) + pause))
		if clock.Sleep(ctx, pause) != nil {
			return
		}
		yield.Now()
		before := e.shift
		shift.Store(e.add(time.Since(begin) - pause))
		sustained.Store(e.shift > 0)
		usual.Store(int64(e.usual()))
		setYielding(e.shift > 0 || slices.Max(e.delays[:]) > yieldDelay)
		switch {
		case e.shift > before:
			log.Warn("the process lacks CPU time; stretching its timeouts", "factor", 1<<e.shift)
		case e.shift == 0 && before > 0:
			log.Info("the process has enough CPU time again")
		}
	}
}

// estimator derives the factor from samples.
type estimator struct {
	delays  [window]time.Duration // a ring
	samples int
	shift   int32 // for repeated delays. It rises at once, and falls slowly
	calm    int   // consecutive samples after which a lower factor would have done
}

// add takes a sample and returns the binary logarithm of the factor.
func (e *estimator) add(delay time.Duration) int32 {
	e.delays[e.samples%window] = delay
	e.samples++
	sorted := e.delays
	slices.Sort(sorted[:])
	needed := shiftFor(sorted[window-1-outliers])
	if e.calm++; needed >= e.shift {
		e.shift, e.calm = needed, 0
	} else if e.calm == calmSamples {
		e.shift, e.calm = e.shift-1, 0
	}
	return max(e.shift, shiftFor(slices.Max(e.recent())))
}

// recent returns a copy of the recent samples.
func (e *estimator) recent() []time.Duration {
	recent := make([]time.Duration, recentSamples)
	for i := range recent {
		recent[i] = e.delays[(e.samples+window-1-i)%window]
	}
	return recent
}

// usual returns the greater of the median of the recent samples, which shows lasting load, and the mean of the short ones, which
// shows bursts. A pause yields one long sample, and so affects neither.
func (e *estimator) usual() time.Duration {
	recent := e.recent()
	var short time.Duration
	for _, delay := range recent {
		if delay < delayUnit {
			short += delay
		}
	}
	slices.Sort(recent)
	return max(recent[recentSamples/2], short/recentSamples)
}
