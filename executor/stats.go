package executor

import (
	"context"
	"errors"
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
	s.Spilled += o.Spilled
	s.FromColumns += o.FromColumns
	s.Skipped += o.Skipped
	s.FromDeltas += o.FromDeltas
	s.FromRows += o.FromRows
}

// Stats maps executors to what they did. One goroutine at a time. A nil Stats collects nothing.
type Stats struct {
	now func() time.Time
	m   map[*tipb.Executor]*Summary
	// spilled holds Summary.Spilled, to which any goroutine of an operator may add.
	spilled map[*tipb.Executor]*atomic.Int64
}

// NewStats makes a collector that takes times from now; nil leaves them zero.
func NewStats(now func() time.Time) *Stats { return &Stats{now: now} }

// Get returns what e did, zero if it did not run.
func (s *Stats) Get(e *tipb.Executor) Summary {
	if s == nil || s.m[e] == nil {
		return Summary{}
	}
	sum := *s.m[e]
	if n := s.spilled[e]; n != nil {
		sum.Spilled += n.Load()
	}
	return sum
}

// For returns the environment for the operator of an executor, in which Stats counts its temporary files. It is e without Stats.
func (e *Env) For(of *tipb.Executor) *Env {
	s := e.Stats
	if s == nil {
		return e
	}
	if s.spilled == nil {
		s.spilled = map[*tipb.Executor]*atomic.Int64{}
	}
	if s.spilled[of] == nil {
		s.spilled[of] = new(atomic.Int64)
	}
	return e.CountingSpills(s.spilled[of])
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
	if s.Spilled == 0 {
		return nil
	}
	data, _ := (&rmpb.Consumption{WriteBytes: float64(s.Spilled)}).Marshal() // cannot fail: it has only numbers
	return data
}

// ReadConsumption sets the fields that Summaries has encoded in e.RuConsumption. It leaves them if that is malformed.
func (s *Summary) ReadConsumption(e *tipb.ExecutorExecutionSummary) {
	var used rmpb.Consumption
	if used.Unmarshal(e.GetRuConsumption()) == nil {
		s.Spilled = int64(used.WriteBytes)
	}
}

// Merge adds up what other operators of the same executors did.
func (s *Stats) Merge(o *Stats) {
	if s == nil || o == nil {
		return
	}
	for e := range o.m {
		if have := s.m[e]; have != nil {
			have.Add(o.Get(e))
		}
	}
}

// observe wraps the operator of e to count what it does.
func (s *Stats) observe(e *tipb.Executor, op Operator) Operator {
	if s == nil {
		return op
	}
	if s.m == nil {
		s.m = map[*tipb.Executor]*Summary{}
	}
	sum := &Summary{}
	s.m[e] = sum
	o := observed{decorator: decorator{op}, now: s.now, sum: sum}
	if scan, ok := op.(Scan); ok {
		return &observedScan{observed: o, scan: scan}
	}
	return &o
}

type observed struct {
	decorator
	now func() time.Time
	sum *Summary
}

func (o *observed) Next(ctx context.Context) (b Batch, err error) {
	o.measure(func() { b, err = o.Operator.Next(ctx) })
	if m := AsMorsels(err); m != nil {
		o.observeWorkers(m)
	} else if !errors.Is(err, errMorselEnd) {
		o.count(b)
	}
	return b, err
}

// observeWorkers adds a stage that counts the operator's rows in each worker.
func (o *observed) observeWorkers(m *Morsels) {
	var sums []*Summary
	m.Then(func(_ *Worker, in Operator) (Operator, error) {
		sums = append(sums, new(Summary))
		return &observed{decorator: decorator{in}, now: o.now, sum: sums[len(sums)-1]}, nil
	})
	m.ended = append(m.ended, func() {
		for _, s := range sums {
			o.sum.Add(*s)
		}
	})
}

// measure adds the time of f.
func (o *observed) measure(f func()) {
	if o.now == nil {
		f()
		return
	}
	start := o.now()
	f()
	o.sum.Time += o.now().Sub(start)
}

// count adds up what came out.
func (o *observed) count(b Batch) {
	o.sum.Batches++
	o.sum.Rows += uint64(b.Len())
	if m, ok := o.Operator.(interface{ memoryMax() int64 }); ok {
		o.sum.MemoryMax = m.memoryMax()
	}
}

// observedScan observes a Scan.
type observedScan struct {
	observed
	scan Scan
}

func (o *observedScan) NextRows(ctx context.Context) (b Batch, err error) {
	o.measure(func() { b, err = o.scan.NextRows(ctx) })
	o.count(b)
	return b, err
}

func (o *observedScan) Load(col int, sel []int32) (err error) {
	o.measure(func() { err = o.scan.Load(col, sel) })
	return err
}

func (o *observedScan) LoadEncoded(col int, sel []int32) (err error) {
	o.measure(func() { err = o.scan.LoadEncoded(col, sel) })
	return err
}
