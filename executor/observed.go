package executor

import (
	"context"
	"errors"
	"time"

	"github.com/pingcap/tipb/go-tipb"
)

// meter attributes the time of one goroutine, or of one Worker, to the operators that it runs.
type meter struct {
	now     func() time.Time // nil: nothing is measured
	current *Summary         // of the innermost running operator; nil outside of all
	since   time.Time
}

// enter makes sum the current operator. It returns the previous one, and the time.
func (m *meter) enter(sum *Summary) (previous *Summary, now time.Time) {
	previous, now = m.current, m.now()
	if previous != nil {
		previous.CPU += now.Sub(m.since)
		previous.Elapsed += now.Sub(m.since)
	}
	m.current, m.since = sum, now
	return previous, now
}

// measure attributes the time of f to sum, as far as no inner call claims it.
func (m *meter) measure(sum *Summary, f func()) {
	if m == nil || m.now == nil {
		f()
		return
	}
	previous, start := m.enter(sum)
	defer func() {
		_, end := m.enter(previous)
		sum.Time += end.Sub(start)
	}()
	f()
}

// teamMeter adds the work of a workerTeam to the statistics. The time for which any worker ran is divided among the operators in
// proportion to their work. The team's mutex guards the fields.
type teamMeter struct {
	stats  *Stats
	owner  *Summary // of the operator that runs the team, which the sink's work belongs to
	active time.Duration
	since  time.Time // of the first running step
}

// workerSummary counts the work of one Worker in the operator that of belongs to.
type workerSummary struct {
	Summary
	of *Summary
}

func newTeamMeter(s *Stats) teamMeter {
	if s == nil {
		return teamMeter{}
	}
	return teamMeter{stats: s, owner: s.current}
}

// exclude calls f, which works or waits for the team on the statement's goroutine.
func (t *teamMeter) exclude(f func()) {
	if t.stats == nil {
		f()
		return
	}
	t.stats.measure(new(Summary), f)
}

// countSteps is called when the number of running steps changes.
func (t *teamMeter) countSteps(before, after int) {
	if before == 0 {
		t.since = t.stats.Now()
	} else if after == 0 {
		t.active += t.stats.Now().Sub(t.since)
	}
}

// add requires that no worker runs.
func (t *teamMeter) add(workers []*Worker) {
	total := time.Duration(1)
	for _, w := range workers {
		total += w.own.Time
	}
	inRealTime := func(d time.Duration) time.Duration {
		return time.Duration(float64(d) * float64(t.active) / float64(total))
	}
	for _, w := range workers {
		if t.owner != nil {
			t.owner.Add(Summary{CPU: w.own.CPU, Elapsed: inRealTime(w.own.CPU)})
		}
		for _, s := range w.summaries {
			s.Time, s.Elapsed = inRealTime(s.Time), inRealTime(s.Elapsed)
			s.of.Add(s.Summary)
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
	return newObserved(op, &s.meter, sum)
}

func newObserved(op Operator, m *meter, sum *Summary) Operator {
	o := observed{decorator: decorator{op}, meter: m, sum: sum}
	if scan, ok := op.(Scan); ok {
		return &observedScan{observed: o, scan: scan}
	}
	return &o
}

type observed struct {
	decorator
	meter *meter
	sum   *Summary
}

func (o *observed) Next(ctx context.Context) (Batch, error) {
	return o.observe(ctx, o.Operator.Next)
}

func (o *observed) observe(ctx context.Context, next func(context.Context) (Batch, error)) (b Batch, err error) {
	o.measure(func() { b, err = next(ctx) })
	if m := AsMorsels(err); m != nil {
		m.Then(o.inWorker)
	} else if !errors.Is(err, errMorselEnd) {
		o.count(b)
	}
	return b, err
}

// inWorker is the Stage that observes a worker's copy of the operator.
func (o *observed) inWorker(w *Worker, in Operator) (Operator, error) {
	s := &workerSummary{of: o.sum}
	w.summaries = append(w.summaries, s)
	return newObserved(in, &w.meter, &s.Summary), nil
}

func (o *observed) measure(f func()) { o.meter.measure(o.sum, f) }

// count adds up what came out.
func (o *observed) count(b Batch) {
	o.sum.Batches++
	o.sum.Rows += uint64(b.Len())
	if a, ok := o.Operator.(*aggregation); ok {
		o.sum.Rows += a.dropped.Swap(0)
	}
	if m, ok := o.Operator.(interface{ memoryMax() int64 }); ok {
		o.sum.MemoryMax = max(o.sum.MemoryMax, m.memoryMax())
	}
}

// observedScan observes a Scan.
type observedScan struct {
	observed
	scan Scan
}

func (o *observedScan) NextRows(ctx context.Context) (Batch, error) {
	return o.observe(ctx, o.scan.NextRows)
}

func (o *observedScan) Load(col int, sel []int32) (err error) {
	o.measure(func() { err = o.scan.Load(col, sel) })
	return err
}

func (o *observedScan) LoadEncoded(col int, sel []int32) (err error) {
	o.measure(func() { err = o.scan.LoadEncoded(col, sel) })
	return err
}
