package node

import (
	"context"
	"iter"
	"runtime"
	"sync"
	"syscall"
	"time"

	"github.com/scree-db/scree/server/hotspot"
)

// demandMeter measures what the placement driver needs for leaders to follow a node's workload. The node's gateway records its
// requests, and its store reports them. A nil meter, as in a process that is no node, measures nothing.
type demandMeter struct {
	requests *hotspot.Recorder
	commits  hotspot.CommitSampler
	aligner  hotspot.Aligner
	member   string // address of the node's placement driver

	mu       sync.Mutex
	reported time.Time
	cpu      time.Duration // of the process at that time
}

func newDemandMeter(member string) *demandMeter {
	return &demandMeter{requests: hotspot.New(hotspot.Options{}), member: member, reported: time.Now()}
}

// recordCommit is kvclient.LocalStore.NoteCommitRegions.
func (m *demandMeter) recordCommit(regions []uint64, keys iter.Seq2[uint64, []byte]) {
	m.commits.Record(regions)
	m.aligner.Record(regions, keys)
}

// rates is hotspot.Recorder.Rates.
func (m *demandMeter) rates(seconds float64) map[uint64]hotspot.Load {
	if m == nil {
		return nil
	}
	return m.requests.Rates(seconds)
}

// attach adds the demand since the last report to the context of a store heartbeat. Heartbeats in between the regular ones get
// none, because the placement driver counts reports.
func (m *demandMeter) attach(ctx context.Context) (context.Context, error) {
	if m == nil {
		return ctx, nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	elapsed := now.Sub(m.reported)
	if elapsed < heartbeatEvery/2 {
		return ctx, nil
	}
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		return nil, err
	}
	cpu := time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	d := m.requests.Demand(elapsed.Seconds())
	d.Member, d.Commits = m.member, m.commits.Drain(elapsed.Seconds())
	d.CPU = (cpu - m.cpu).Seconds() / elapsed.Seconds() / float64(runtime.GOMAXPROCS(0))
	m.reported, m.cpu = now, cpu
	return d.Attach(ctx)
}

// Demand returns the recorder in which the gateway of a node counts its requests, or nil if the process is no node.
func (c *Cluster) Demand() *hotspot.Recorder {
	if c.demand == nil {
		return nil
	}
	return c.demand.requests
}
