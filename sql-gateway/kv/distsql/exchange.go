package distsql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/storage/kvclient"
)

// Exchanger is the store's side of an MPP query, in which the stores exchange rows with each other.
type Exchanger interface {
	// RunSender runs a DAG request that ends with an ExchangeSender. It returns when the target tasks have received all rows. If it
	// returns an error, some rows may have been sent. If the response has a region error or a lock, none have. sink receives and
	// owns the batches of the plan's intermediate output channel.
	RunSender(
		ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink func(executor.Batch) error,
	) (*coprocessor.Response, error)
	// RunStageTask runs a plan whose first ExchangeReceivers get their rows from other stores, and the others from given. sink
	// receives and owns the output batches or, if the plan ends with an ExchangeSender, those of its intermediate output channel. It
	// calls ready with the task's ID and the store's dag.ExchangeVersion once the task can receive rows. The caller sends the index
	// of a receiver on complete when all its rows have been sent, and closes complete at the end.
	RunStageTask(
		ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast,
		ready func(id int64, version int), complete <-chan int, sink func(executor.Batch) error,
	) (*coprocessor.Response, error)
	// InProcess reports whether the store runs in the caller's process and so shares its memory and CPUs.
	InProcess() bool
}

// ErrNoExchange means that the request cannot run as an exchange, usually because all rows are on one store.
var ErrNoExchange = errors.New("distsql: there are no stores that could exchange rows")

// ErrInterrupted means that a store or a connection failed during an exchange. Another Exchange may succeed.
var ErrInterrupted = errors.New("an exchange between stores was interrupted")

// ExchangeOptions describe an MPP query as a whole.
type ExchangeOptions struct {
	// Ranges has the key ranges of each scan. Tasks run on the stores that lead their regions.
	Ranges [][]kvclient.KeyRange
	// AllStores adds the other stores, for a scan of files.
	AllStores bool
	// Rows is the estimated size of the largest input. A store has one task for each RowsPerTask of its part, within bounds.
	Rows, RowsPerTask float64
	// Enforced runs the exchange even if all rows are on one store, and partitions by range even if that leaves most stores idle.
	Enforced bool
	// Repeated says that an earlier Exchange of the query was interrupted. The leaders are then confirmed by a read at TS.
	Repeated bool
	TS       uint64
}

// Exchange is a running MPP query: a tree of stages. A stage is a plan that runs as several tasks, each over one partition of its
// inputs. An input is a scan, with one request per region, or another stage:
//
//	gateway       Results
//	stage         Join(Receiver 0, Receiver 1)
//	stage           ExchangeSender(Aggregation(Receiver 0))
//	each region       ExchangeSender(Scan)
//	each region     ExchangeSender(Scan)
//
// One goroutine drives it from the top down. It starts a stage, and then feeds the stage's receivers in the order in which the plan
// reads them. It waits for each but the last before it feeds the next, and may use the keys of one to filter the next. Finally it
// calls Results.
//
// Region errors and locks are retried as in Select, provided that no rows of the region have been sent. Any other failure cancels
// all work. The caller then discards the results, and may run another Exchange.
type Exchange struct {
	client *kvclient.Client
	opts   ExchangeOptions
	// layout has the store of each task. It is the same for all stages, so rows that are partitioned by the same keys twice stay on
	// their store the second time.
	layout []taskStore

	ctx     context.Context
	cancel  context.CancelCauseFunc
	running sync.WaitGroup
	// results has a reader for all tasks of the first stage, or one for each. All have a single stream.
	results []*selector
}

type taskStore struct {
	id     uint64
	client Store
}

// maxTasksPerStore bounds the tasks of a stage on one store. A task uses one CPU, if the store has one free.
const maxTasksPerStore = 4

// NewExchange chooses the stores of an MPP query. It returns ErrNoExchange unless at least two stores lead regions of the scans, or
// Enforced is set. The caller closes the Exchange.
func NewExchange(ctx context.Context, c *kvclient.Client, opts ExchangeOptions) (*Exchange, error) {
	leaders := map[uint64]bool{}
	if opts.AllStores {
		if opts.Repeated { // the list may have a dead store, which SelectFiles does without
			return nil, ErrNoExchange
		}
		for _, store := range c.ExchangeMembers(ctx) {
			leaders[store.Id] = true
		}
	}
	for _, ranges := range opts.Ranges {
		if opts.Repeated {
			if err := awaitLeaders(ctx, c, opts.TS, ranges); err != nil {
				return nil, err
			}
		}
		regions, err := c.Tasks(ctx, c.NewBackoff(), ranges)
		if err != nil {
			return nil, err
		}
		for _, r := range regions {
			leaders[r.Region.Leader.GetStoreId()] = true
		}
	}
	if len(leaders) == 0 || len(leaders) == 1 && !opts.Enforced {
		return nil, ErrNoExchange
	}
	x := &Exchange{client: c, opts: opts}
	perStore := int(min(1+opts.Rows/float64(len(leaders))/opts.RowsPerTask, maxTasksPerStore))
	for _, id := range slices.Sorted(maps.Keys(leaders)) {
		st, err := c.Store(ctx, id)
		if err != nil {
			return nil, err
		}
		to, ok := st.(Store)
		if !ok {
			return nil, ErrNoExchange
		}
		x.layout = append(x.layout, slices.Repeat([]taskStore{{id, to}}, perStore)...)
	}
	x.ctx, x.cancel = context.WithCancelCause(ctx)
	return x, nil
}

// awaitLeaders reads a key of each region in ranges. That waits for elections, and replaces dead stores in the region cache.
func awaitLeaders(ctx context.Context, c *kvclient.Client, ts uint64, ranges []kvclient.KeyRange) error {
	regions, err := c.Tasks(ctx, c.NewBackoff(), ranges)
	if err != nil {
		return err
	}
	keys := make([][]byte, len(regions))
	for i, r := range regions {
		keys[i] = r.Ranges[0].Start
	}
	_, err = c.Snapshot(ts).BatchGet(ctx, keys)
	return err
}

// Tasks returns the number of tasks of a stage.
func (x *Exchange) Tasks() int { return len(x.layout) }

// guard runs f, and fails the query if f does.
func (x *Exchange) guard(f func() error) error {
	err := executor.Guarded(f)
	if err != nil {
		x.cancel(err)
	}
	return err
}

// feed runs work, which sends all rows of an input, in the background. to is nil for the first stage.
func (x *Exchange) feed(to *Destination, work func() error) {
	x.running.Go(func() {
		if x.guard(work) == nil && to != nil {
			to.complete()
		}
	})
}

// newSelector prepares the requests for a plan, which is topped by an ExchangeSender unless to is nil.
func (x *Exchange) newSelector(req *Request, to *Destination) (*selector, error) {
	plan := req.DAG
	if to != nil {
		var err error
		if plan, err = to.senderPlan(req); err != nil {
			return nil, err
		}
	}
	data, err := encodePlan(x.client, plan)
	if err != nil {
		return nil, fmt.Errorf("encode DAG: %w", err)
	}
	return &selector{req: req, data: data, client: x.client, to: to, ctx: x.ctx}, nil
}

// StageOptions describe the tasks of a stage.
type StageOptions struct {
	// Receivers is the number of the plan's receivers for exchanged rows.
	Receivers int
	// Single runs one task, which receives all rows.
	Single bool
	// Sorted keeps the results of the tasks apart, so that they can be merged. It is for the first stage only.
	Sorted bool
}

// Start starts a stage, and returns when its receivers are ready. For the first stage, whose rows are the results, to is nil.
func (x *Exchange) Start(req *Request, opts StageOptions, to *Destination) (*Stage, error) {
	s, err := x.newSelector(req, to)
	if err != nil {
		return nil, err
	}
	stage, layout := &Stage{x: x}, x.layout
	stage.pending.Store(int32(opts.Receivers))
	if opts.Single { // queries choose different stores
		layout = layout[tso.Time(req.TS).UnixMilli()%int64(len(layout)):][:1]
	}
	for _, store := range layout {
		stage.tasks = append(stage.tasks, &storeTask{taskStore: store, complete: make(chan int, opts.Receivers)})
	}
	if to == nil {
		x.addResults(req, stage.tasks, opts.Sorted)
	}
	ready := make(chan struct{}, len(stage.tasks))
	x.feed(to, func() error {
		var tasks errgroup.Group
		for _, t := range stage.tasks {
			tasks.Go(func() error {
				defer t.result.done()
				return x.guard(func() error { return x.runTask(s, t, ready) })
			})
		}
		return tasks.Wait()
	})
	for range stage.tasks {
		select {
		case <-ready:
		case <-x.ctx.Done():
			return nil, context.Cause(x.ctx)
		}
	}
	return stage, nil
}

// taskResult is the stream into which one or more tasks of the first stage put their rows.
type taskResult struct {
	reader  *selector
	out     *stream
	writers atomic.Int32
}

// addResults gives the tasks one stream, or one each.
func (x *Exchange) addResults(req *Request, tasks []*storeTask, each bool) {
	size := len(tasks)
	if each {
		size = 1
	}
	for group := range slices.Chunk(tasks, size) {
		r := &taskResult{out: &stream{batches: make(chan executor.Batch, streamDepth*size)}}
		r.reader = &selector{req: req, ctx: x.ctx, cancel: func() {}, taken: make(chan struct{}, 1), streams: []*stream{r.out}}
		r.writers.Store(int32(size))
		for _, t := range group {
			t.result = r
		}
		x.results = append(x.results, r.reader)
	}
}

// done ends the stream after its last task. A task that has failed has cancelled the exchange by then. r may be nil.
func (r *taskResult) done() {
	if r != nil && r.writers.Add(-1) == 0 {
		r.out.err = context.Cause(r.reader.ctx)
		close(r.out.batches)
	}
}

// runTask runs one task of a stage. It signals ready when the task can receive rows.
func (x *Exchange) runTask(s *selector, t *storeTask, ready chan<- struct{}) error {
	req := &coprocessor.Request{Tp: dag.RequestSelect, Data: s.data, StartTs: s.req.TS, Context: new(kvrpcpb.Context)}
	if g := s.req.Governor; g != nil {
		req.Context.ResourceControlContext = g.Control()
	}
	sink := func(b executor.Batch) error { return t.result.reader.enqueue(b, t.result.out) }
	if s.to != nil {
		sink = s.to.takeKeys
	}
	onReady := func(id int64, _ int) { t.task = id; ready <- struct{}{} }
	resp, err := t.client.RunStageTask(x.ctx, req, s.req.Given, onReady, t.complete, sink)
	switch {
	case errors.Is(err, executor.ErrNoRoom):
		return fmt.Errorf("task on store %d: %w", t.id, err)
	case err != nil:
		return fmt.Errorf("%w: task on store %d: %w", ErrInterrupted, t.id, err)
	case resp.RegionError != nil:
		return fmt.Errorf("task on store %d: %s", t.id, resp.RegionError)
	case resp.OtherError != "":
		return fmt.Errorf("task on store %d: %s", t.id, resp.OtherError)
	}
	s.recordShare(t.id, resp)
	return s.finish(resp)
}

// Scan has the stores run req over each region and send the rows to a destination. It does not wait for them.
func (x *Exchange) Scan(req *Request, to *Destination) error {
	s, err := x.newSelector(req, to)
	if err != nil {
		return err
	}
	regions, err := x.client.Tasks(x.ctx, x.client.NewBackoff(), req.Ranges)
	if err != nil {
		return err
	}
	s.snap = x.client.Snapshot(req.TS).From(req.From)
	if req.Governor != nil {
		s.snap.InGroup(req.Governor.Control)
	}
	x.feed(to, func() error {
		s.splitBroadcasts(regions)
		defer s.closeBroadcastParts()
		s.runUnordered(regions, cmp.Or(req.Concurrency, x.client.Concurrency()), nil, x.cancel)
		return context.Cause(x.ctx)
	})
	return nil
}

// sendRows is a kvclient.Call that has a store send the rows of one region to the tasks. After a failed call, an unknown number of
// rows has been sent, so it reports them as delivered.
func (s *selector) sendRows(
	ctx context.Context, st kvclient.Store, req *coprocessor.Request,
) (resp *coprocessor.Response, delivered bool, err error) {
	store, ok := st.(Store)
	if !ok {
		return nil, false, kvclient.Permanent(fmt.Errorf("%T does not exchange rows", st))
	}
	resp, err = store.RunSender(ctx, req, s.given(req.Ranges), s.to.takeKeys)
	if errors.Is(err, executor.ErrNoRoom) {
		return nil, true, err
	}
	if err != nil {
		return nil, true, fmt.Errorf("%w: %w", ErrInterrupted, err)
	}
	if resp.RegionError == nil && resp.Locked == nil {
		s.recordShare(req.Context.GetPeer().GetStoreId(), resp)
	}
	return resp, false, nil
}

// Results returns the output of the first stage, after all inputs have been started: one operator, or with StageOptions.Sorted one
// for each task. The Exchange closes them.
func (x *Exchange) Results() (list []executor.Operator) {
	for _, r := range x.results {
		list = append(list, r)
	}
	return list
}

// Close cancels the work in progress and waits for it.
func (x *Exchange) Close() (err error) {
	x.cancel(nil)
	x.running.Wait()
	for _, r := range x.results {
		err = errors.Join(err, r.Close())
	}
	return err
}
