// Package sampler records the activity of a gateway's sessions in its history, and finds the holders of the locks they wait for.
//
// Statements do nothing for this. One goroutine inspects them, and asks stores and other gateways with short timeouts. Without an
// answer, a sample only lacks details.
package sampler

import (
	"context"
	"log/slog"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/sql-gateway/cluster/peers"
	"github.com/scree-db/scree/sql-gateway/connections"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/storage/kvclient"
)

// interval is shorter than the default threshold of the slow log, so that its entries name their blockers.
const interval = 200 * time.Millisecond

// sessionsMax bounds the sessions that are sampled in an interval, on average. Sampling must not add to an overload.
const sessionsMax = 250

// Sampler belongs to the goroutine that calls Run.
type Sampler struct {
	History     *history.Recorder
	Connections *connections.Registry
	Insight     *insight.Recorder
	Client      *kvclient.Client
	Catalog     *catalog.Catalog
	Peers       *peers.Cluster
	// Queued returns the numbers of statements that wait for a slot and for memory.
	Queued func() (slot, memory int)
	// Redacts reports whether the keys of rows must not be recorded.
	Redacts func() bool
	Now     func() time.Time
	Log     *slog.Logger

	transactions   question[map[uint64]history.Holder] // by start timestamp; zero if no gateway has it
	lockStatements question[map[waitPair]string]
	tableLocks     question[[]remoteTableLock]
	// measured is the time of the last metrics, and load the statements up to then.
	measured time.Time
	load     insight.Load
	longest  time.Duration // of the statements that were seen since
	// longestBefore is its previous value. A statement may have ended without another sample.
	longestBefore time.Duration

	slotQueue, memoryQueue queueWatch
}

// Run samples until ctx ends. Each sample stands for the time since the previous one.
func (s *Sampler) Run(ctx context.Context) {
	defer s.transactions.running.Wait()
	defer s.lockStatements.running.Wait()
	defer s.tableLocks.running.Wait()
	last := s.Now()
	s.measured = last
	clock.Every(ctx, interval, func() {
		now := s.Now()
		if _, running := s.Connections.Load(); now.Sub(last) >= interval*time.Duration(running/sessionsMax) {
			s.sample(ctx, now, now.Sub(last))
			last = now
		}
		if now.Sub(s.measured) >= time.Second {
			s.measure(now)
		}
	})
}

func (s *Sampler) sample(ctx context.Context, now time.Time, elapsed time.Duration) {
	running := s.Connections.Sessions(true)
	if len(running) == 0 {
		return
	}
	s.findQueued(ctx, running, now)
	blockers := s.findBlockers(ctx, running, now)
	for i, ses := range running {
		age := now.Sub(ses.Since)
		s.longest = max(s.longest, age)
		// After a pause of the process, a new statement must not be charged for it.
		sample := history.Sample{Time: min(elapsed, max(age, time.Second)), Connection: ses.ID}
		sample.User, sample.State = ses.User, ses.State
		if b := blockers[i]; b != (history.Blocker{}) {
			sample.Blocker = b
			ses.SetBlocker(b)
		} else if len(ses.Stores) > 0 {
			sample.Store = ses.Stores[0]
		}
		s.History.Sample(ses.Shape, ses.Host, sample)
	}
}

func (s *Sampler) measure(now time.Time) {
	load, h := s.Insight.Load(), s.History
	done, seconds := load.Since(s.load), now.Sub(s.measured).Seconds()
	connected, running := s.Connections.Load()
	h.Metric(history.StatementRate, float64(done.Count)/seconds)
	h.Metric(history.ErrorRate, float64(done.Errors)/seconds)
	h.Metric(history.Connections, float64(connected))
	h.Metric(history.Running, float64(running))
	slot, memory := s.Queued()
	s.slotQueue.observe(h, now, slot, "statements for a slot: it has more work than its CPUs or the stores can do")
	s.memoryQueue.observe(h, now, memory, "statements for memory")
	longest := max(s.longest, done.Quantile(1)/2) // the lower bound of the last bucket
	quantile := func(q float64) float64 {         // the buckets are wider than the sampling interval
		return min(done.Quantile(q), max(longest, s.longestBefore)+interval).Seconds()
	}
	h.Metric(history.Longest, longest.Seconds())
	if done.Count > 0 {
		h.Metric(history.LatencyP50, quantile(0.5))
		h.Metric(history.LatencyP95, quantile(0.95))
		h.Metric(history.LatencyP99, quantile(0.99))
	}
	s.measured, s.load, s.longestBefore, s.longest = now, load, s.longest, 0
}
