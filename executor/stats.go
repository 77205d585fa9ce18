package executor

import (
	"sync/atomic"
	"time"

	rmpb "github.com/pingcap/kvproto/pkg/resource_manager"
	"github.com/pingcap/tipb/go-tipb"
)

// Summary is what one executor did; times include children.
type Summary struct {
	Rows, Batches uint64
	Time          time.Duration
	MemoryMax     int64
	// CPU is the time that all goroutines have spent in the executor, without its children. Elapsed is its share of the real time.
	CPU, Elapsed time.Duration
	// Spilled is the number of bytes that the executor has written to temporary files, without its children.
	Spilled int64
	// FromColumns are rows that a scan on a store has read from columns, Skipped ones that it need not look at there.
	FromColumns, Skipped uint64
	// FromDeltas and FromRows are the rows that such a scan has read from the deltas of columns and from the row store.
	FromDeltas, FromRows uint64
}

// Add adds up what an executor did in several places.
func (s *Summary) Add(o Summary) {
	s.Rows += o.Rows
	s.Batches += o.Batches
	s.Time += o.Time
	s.MemoryMax = max(s.MemoryMax, o.MemoryMax)
	s.CPU += o.CPU
	s.Elapsed += o.Elapsed
	s.Spilled += o.Spilled
	s.FromColumns += o.FromColumns
	s.Skipped += o.Skipped
	s.FromDeltas += o.FromDeltas
	s.FromRows += o.FromRows
}

// Cores returns the average number of goroutines that ran while the executor did.
func (s *Summary) Cores() float64 { return max(float64(s.CPU)/float64(max(s.Elapsed, 1)), 1) }

// Stats maps executors to what they did. One goroutine at a time. A nil Stats collects nothing.
type Stats struct {
	meter
	m      map[*tipb.Executor]*Summary
	shared map[*tipb.Executor]*sharedCounts
}

// sharedCounts are the parts of a Summary to which any goroutine of an operator may add.
type sharedCounts struct{ spilled, helped atomic.Int64 }

// NewStats makes a collector that takes times from now; nil leaves them zero.
func NewStats(now func() time.Time) *Stats { return &Stats{meter: meter{now: now}} }

// Now reads the collector's clock. It is safe for concurrent use.
func (s *Stats) Now() time.Time {
	if s == nil || s.now == nil {
		return time.Time{}
	}
	return s.now()
}

// Get returns what e did, zero if it did not run.
func (s *Stats) Get(e *tipb.Executor) Summary {
	if s == nil || s.m[e] == nil {
		return Summary{}
	}
	sum := *s.m[e]
	if n := s.shared[e]; n != nil {
		sum.Spilled += n.spilled.Load()
		sum.CPU += time.Duration(n.helped.Load())
	}
	return sum
}

// For returns the environment for the operator of an executor, in which Stats counts its temporary files and its helpers. It is e
// without Stats.
func (e *Env) For(of *tipb.Executor) *Env {
	s := e.Stats
	if s == nil {
		return e
	}
	if s.shared == nil {
		s.shared = map[*tipb.Executor]*sharedCounts{}
	}
	if s.shared[of] == nil {
		s.shared[of] = new(sharedCounts)
	}
	own := e.CountingSpills(&s.shared[of].spilled)
	own.Parallel.Helped = &s.shared[of].helped
	return own
}

// CountingSpills returns a copy of e that adds the bytes of its temporary files to n.
func (e *Env) CountingSpills(n *atomic.Int64) *Env {
	own := *e
	own.Spill = e.Spill.Counting(n)
	return &own
}

// Summaries returns tipb's form of what the executors of a tree did, in the order of PostOrder.
func (s *Stats) Summaries(root *tipb.Executor) []*tipb.ExecutorExecutionSummary {
	var list []*tipb.ExecutorExecutionSummary
	for _, e := range PostOrder(root) {
		sum := s.Get(e)
		ns, concurrency := uint64(sum.Time), uint64(1)
		list = append(list, &tipb.ExecutorExecutionSummary{TimeProcessedNs: &ns, NumProducedRows: &sum.Rows,
			NumIterations: &sum.Batches, ExecutorId: e.ExecutorId, Concurrency: &concurrency, RuConsumption: sum.consumption()})
	}
	return list
}

// consumption encodes the resources for which tipb has no field, or returns nil if none were used. Releases up to 0.7.0 neither
// send nor read them.
func (s *Summary) consumption() []byte {
	if s.Spilled == 0 && s.CPU == 0 {
		return nil
	}
	used := rmpb.Consumption{WriteBytes: float64(s.Spilled), TotalCpuTimeMs: float64(s.CPU) / float64(time.Millisecond)}
	data, _ := used.Marshal() // cannot fail: it has only numbers
	return data
}

// ReadConsumption sets the fields that Summaries has encoded in e.RuConsumption. It leaves them if that is malformed.
func (s *Summary) ReadConsumption(e *tipb.ExecutorExecutionSummary) {
	var used rmpb.Consumption
	if used.Unmarshal(e.GetRuConsumption()) == nil {
		s.Spilled, s.CPU = int64(used.WriteBytes), time.Duration(used.TotalCpuTimeMs*float64(time.Millisecond))
	}
}
