package executor

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/internal/invariants"
)

// workerTeam runs Morsels. It returns the rows and errors of the last stage in the order of the morsels, as one goroutine would. If
// that stage is a sink, it returns empty batches, which are dropped.
//
// The statement's goroutine owns the team: it takes morsels from a source that may block, reads the results, and runs morsels
// itself instead of waiting. The scheduler's helpers call only step. They never block, because a morsel whose results are not read
// is suspended.
//
// Invariant: morsels begin in their order. The oldest one thus has a worker or gets the next, and can always continue.
type workerTeam struct {
	morsels *Morsels
	env     *Env
	model   *Env // of the workers' environments; the statement's goroutine may change env meanwhile
	ctx     context.Context
	cancel  context.CancelFunc
	job     *scheduler.Job
	width   int
	changed chan struct{} // capacity 1; signals the end of a step

	mu      sync.Mutex
	tasks   []*morselTask // unfinished or unread, oldest first
	workers []*Worker
	idle    []*Worker
	running int
	claimed int // the number of morsels so far
	meter   teamMeter
	// lastBytes is the memory of the last morsel, and the estimate for the next.
	lastBytes int64
	// short is set while memory is low, failed after the first error, and ended once the source has no more morsels.
	short, failed, ended bool
	interrupted          atomic.Bool // may be read without mu
}

// morselTask is a morsel in progress. workerTeam.mu guards the fields.
type morselTask struct {
	morsel
	number        int
	worker        *Worker // from its first step to its last
	running, done bool
	out           []Batch
	err           error
}

// Worker is one copy of a pipeline's stages. It runs one morsel at a time, on any goroutine.
type Worker struct {
	// Env is serial, collects no statistics, and has its own warnings.
	Env *Env
	// Number distinguishes the workers of a pipeline. It is less than the width of the query.
	Number int
	// morsel is the number of the current one, counted from 0.
	morsel int
	team   *workerTeam
	source morselReader
	last   Operator // nil until the stages are built

	meter     meter
	own       Summary // of all steps; what is not in summaries belongs to the team's owner
	summaries []*workerSummary
}

const (
	// morselsPerWorker is the number of morsels that are taken from the source ahead.
	morselsPerWorker = 3
	// morselOutputs is the number of batches that a morsel buffers before it is suspended, if memory allows more than one.
	morselOutputs = 16
	// stepBatches bounds the batches of a step.
	stepBatches = 4
	// workerBytes is the part of a query's memory that allows another worker. It covers buffers that are not charged.
	workerBytes = 8 << 20
	// batchCopies is the size of a worker's buffers as a multiple of a batch that it scans. What exceeds workerBytes is charged.
	batchCopies = 4
)

var (
	// errMorselEnd passes through a worker's stages at the end of each morsel.
	errMorselEnd = errors.New("executor: end of a morsel")
	// errInterrupted is the result of next after Worker.interrupt.
	errInterrupted = errors.New("executor: the workers were interrupted")
)

// newWorkerTeam starts no work before next. The caller closes the team.
func newWorkerTeam(ctx context.Context, m *Morsels, env *Env) *workerTeam {
	t := &workerTeam{morsels: m, env: env, model: env.forWorker(), changed: make(chan struct{}, 1), meter: newTeamMeter(env.Stats)}
	q := env.workersWithin(workerBytes)
	if m.width > 0 {
		q = q.AtMost(m.width)
	}
	t.ctx, t.cancel = context.WithCancel(context.WithoutCancel(ctx)) // ctx may end with the current call of Next
	t.width, t.job = q.Width(), q.NewJob(func() bool { return t.step(t.ctx) })
	return t
}

// next returns the next batch, which is lasting, or io.EOF. After errInterrupted, no worker runs until resume is called.
func (t *workerTeam) next(ctx context.Context) (Batch, error) {
	for {
		if checkpoint(ctx) != nil {
			return Batch{}, context.Cause(ctx)
		}
		if t.offer() {
			if err := t.claim(ctx); err != nil {
				return Batch{}, err
			}
			continue
		}
		if b, err := t.poll(); err != nil && t.morsels.explain != nil {
			return b, t.morsels.explain(ctx, err)
		} else if err != nil || b.Len() > 0 {
			return b, err
		}
		var err error
		if t.meter.exclude(func() { err = t.stepOrWait(ctx) }); err != nil {
			return Batch{}, err
		}
	}
}

func (t *workerTeam) stepOrWait(ctx context.Context) error {
	if t.step(ctx) {
		t.env.Parallel.BetweenSteps(ctx)
		return cmp.Or(t.morsels.slot, t.env.Slot).Yield(ctx)
	}
	select {
	case <-t.changed:
	case <-ctx.Done():
	}
	return nil
}

// wantsMorsel drops the finished morsels, and reports whether another should be taken from the source. The caller holds mu.
func (t *workerTeam) wantsMorsel() bool {
	t.tasks = slices.DeleteFunc(t.tasks, func(task *morselTask) bool { return task.done && len(task.out) == 0 && task.err == nil })
	ahead := t.width * morselsPerWorker
	if t.short {
		ahead = 2
	}
	if memory := t.env.Memory; t.lastBytes > memory.Share(spillShare, math.MaxInt64) && !memory.hasSpare(t.lastBytes) {
		ahead = 1
	}
	return !t.ended && !t.failed && !t.interrupted.Load() && len(t.tasks) < ahead
}

// offer asks for helpers. It reports whether the caller should claim a morsel.
func (t *workerTeam) offer() (claim bool) {
	t.mu.Lock()
	for claim = t.wantsMorsel(); claim && t.morsels.at != nil; claim = t.wantsMorsel() {
		t.add(t.morsels.at(t.claimed))
	}
	ready := 0
	for _, task := range t.tasks {
		if t.isReady(task) {
			ready++
		}
	}
	t.mu.Unlock()
	if ready > 0 {
		t.job.Offer(ready)
	}
	return claim
}

// claim queues the next morsel of a source that may block.
func (t *workerTeam) claim(ctx context.Context) error {
	m, err := t.morsels.next(ctx)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.add(m, err == nil)
	return nil
}

// add queues m if ok, and otherwise ends the source. The caller holds mu.
func (t *workerTeam) add(m morsel, ok bool) {
	if t.ended = !ok; t.ended {
		t.signal()
		return
	}
	t.charge(m.bytes)
	t.lastBytes = m.bytes
	t.tasks = append(t.tasks, &morselTask{morsel: m, number: t.claimed})
	t.claimed++
}

// charge accounts for rows that exist already. The caller holds mu.
func (t *workerTeam) charge(bytes int64) { t.short = !t.env.Memory.Queue(bytes, true) }

// poll returns the oldest result, or an empty batch if that is not ready.
func (t *workerTeam) poll() (b Batch, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.interrupted.Load() && t.running == 0:
		return b, errInterrupted
	case len(t.tasks) == 0 && t.ended:
		return b, io.EOF
	case len(t.tasks) == 0:
		return b, nil
	}
	first := t.tasks[0]
	if t.morsels.anyOrder {
		first = t.tasks[max(slices.IndexFunc(t.tasks, func(task *morselTask) bool { return len(task.out) > 0 }), 0)]
	}
	if len(first.out) == 0 {
		return b, first.err
	}
	b = popBatch(&first.out)
	t.env.Memory.Dequeue(column.Size(b))
	return b, nil
}

// isReady reports whether a step of the task could begin. The caller holds mu.
func (t *workerTeam) isReady(task *morselTask) bool {
	hasWorker := task.worker != nil || len(t.idle) > 0 || len(t.workers) < t.width
	return !task.running && !task.done && !t.mustSuspend(task) && hasWorker
}

func (t *workerTeam) mustSuspend(task *morselTask) bool {
	outputs := morselOutputs
	if t.morsels.kept {
		outputs *= morselOutputs
	}
	return t.interrupted.Load() || len(task.out) >= outputs || t.short && len(task.out) > 0
}

// step runs the oldest morsel that is ready, for a few batches. It reports whether there was one.
func (t *workerTeam) step(ctx context.Context) bool {
	task := t.begin()
	if task == nil {
		return false
	}
	var err error
	w := task.worker
	w.meter.measure(&w.own, func() { err = Guarded(func() error { return t.run(ctx, task) }) })
	t.finish(task, err)
	return true
}

func (t *workerTeam) begin() *morselTask {
	t.mu.Lock()
	defer t.mu.Unlock()
	at := slices.IndexFunc(t.tasks, t.isReady)
	if at < 0 && t.morsels.at != nil && t.wantsMorsel() {
		t.add(t.morsels.at(t.claimed))
		at = slices.IndexFunc(t.tasks, t.isReady)
	}
	if at < 0 {
		return nil
	}
	task := t.tasks[at]
	if last := len(t.idle) - 1; task.worker == nil && last >= 0 {
		task.worker, t.idle = t.idle[last], t.idle[:last]
	} else if task.worker == nil {
		task.worker = &Worker{Env: t.model.forWorker(), Number: len(t.workers), team: t}
		task.worker.source.fields = t.morsels.fields
		if t.env.Stats != nil {
			task.worker.meter.now = t.env.Stats.now
		}
		t.workers = append(t.workers, task.worker)
	}
	task.running = true
	t.meter.countSteps(t.running, t.running+1)
	t.running++
	return task
}

// run is the body of a step. It returns errMorselEnd if the morsel is complete.
func (t *workerTeam) run(ctx context.Context, task *morselTask) (err error) {
	w := task.worker
	if task.open != nil {
		if err := w.build(); err != nil {
			return err
		}
		open := task.open
		w.morsel, task.open = task.number, nil
		if w.source.op, err = open(w); err != nil {
			return err
		}
	}
	for range stepBatches {
		b, err := w.last.Next(ctx)
		if err != nil {
			return err
		}
		if b.Len() == 0 && !t.interrupted.Load() { // a sink takes no lock
			continue
		}
		if b.Len() > 0 {
			if t.morsels.columns != nil {
				b.Cols = elementsAt(b.Cols, t.morsels.columns)
			}
			if t.morsels.dense {
				b = retainDense(b, w.last)
			} else {
				b = retain(b, w.last)
			}
		}
		if !t.deliver(task, b) {
			break
		}
	}
	return nil
}

// deliver buffers a result, and reports whether the step may continue.
func (t *workerTeam) deliver(task *morselTask, b Batch) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if b.Len() > 0 {
		t.charge(column.Size(b))
		task.out = append(task.out, b)
		t.signal()
	}
	return !t.mustSuspend(task)
}

// finish ends a step with the result of run. A worker that has failed is not used again.
func (t *workerTeam) finish(task *morselTask, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.meter.countSteps(t.running, t.running-1)
	t.running--
	if task.running, task.done = false, err != nil; task.done {
		t.env.Memory.Dequeue(task.bytes)
		task.bytes = 0
	}
	if errors.Is(err, errMorselEnd) {
		t.idle, task.worker = append(t.idle, task.worker), nil
	} else if err != nil {
		task.err, t.failed = err, true
	}
	t.signal()
}

func (t *workerTeam) signal() {
	select {
	case t.changed <- struct{}{}:
	default:
	}
}

// setInterrupted suspends all morsels after their current batch, or lets them continue.
func (t *workerTeam) setInterrupted(on bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.interrupted.Store(on)
}

func (t *workerTeam) resume() { t.setInterrupted(false) }

// close waits for the workers, and adds their warnings to the statement's. It does nothing if t is nil.
func (t *workerTeam) close() (err error) {
	if t == nil {
		return nil
	}
	t.setInterrupted(true)
	t.cancel()
	t.job.Close()
	if invariants.Enabled && t.running > 0 {
		invariants.Failf("%d steps are running after the helpers have left", t.running)
	}
	for _, task := range t.tasks {
		t.env.Memory.Dequeue(task.bytes)
		for _, b := range task.out {
			t.env.Memory.Dequeue(column.Size(b))
		}
	}
	for _, w := range t.workers {
		err = errors.Join(err, w.source.Close())
		collectWarnings(t.env.Expr.Warnings, w.Env)
	}
	t.meter.add(t.workers)
	if t.morsels.ended != nil {
		t.morsels.ended()
	}
	return err
}

// interrupt has the team's owner receive errInterrupted once no worker runs. A sink calls it if it needs the owner's help.
func (w *Worker) interrupt() { w.team.setInterrupted(true) }

// build builds the stages, the first time that it is called.
func (w *Worker) build() (err error) {
	if w.last != nil {
		return nil
	}
	var op Operator = &w.source
	if w.team.morsels.scans {
		op = checkLifetimes(morselScan{&w.source})
	}
	for _, stage := range w.team.morsels.stages {
		if op, err = stage(w, op); err != nil {
			return err
		}
		op = checkLifetimes(op)
	}
	w.last = op
	collectWarnings(new(expr.Warnings), w.Env) // the original operators have reported those of constants
	return nil
}

// morselReader is the leaf of a worker's stages.
type morselReader struct {
	fields []*tipb.FieldType
	op     Operator // of the current morsel; nil after its end
}

func (r *morselReader) Fields() []*tipb.FieldType { return r.fields }
func (r *morselReader) Lasting() bool             { return true }

func (r *morselReader) Next(ctx context.Context) (Batch, error) { return r.endAtEOF(r.op.Next(ctx)) }

func (r *morselReader) endAtEOF(b Batch, err error) (Batch, error) {
	if !errors.Is(err, io.EOF) {
		return b, err
	}
	return Batch{}, cmp.Or(r.Close(), errMorselEnd)
}

func (r *morselReader) Close() error {
	op := r.op
	if r.op = nil; op == nil {
		return nil
	}
	return op.Close()
}

// forWorker returns the environment for operators that run inside a worker. They run serially, do not spill, collect no statistics,
// and have their own warnings.
func (e *Env) forWorker() *Env {
	x := *e.Expr
	x.Warnings = &expr.Warnings{}
	if e.Expr.Warnings != nil {
		x.Warnings.Limit = e.Expr.Warnings.Limit
	}
	return &Env{Expr: &x, Partial: e.Partial, Repeats: e.Repeats, Memory: e.Memory, inWorker: true}
}

// collectWarnings moves the warnings of a worker, which must be idle, to those of the statement.
func collectWarnings(to *expr.Warnings, worker *Env) {
	from := worker.Expr.Warnings
	to.Merge(from)
	from.List, from.Count = nil, 0
}
