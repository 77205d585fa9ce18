package distsql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/mpp"
	"github.com/pingcap/tipb/go-tipb"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/storage/kvclient"
)

// Exchanger is the store's side of an MPP query, in which the stores exchange rows with each other.
type Exchanger interface {
	// SendRows runs a DAG request that ends with an ExchangeSender. It returns when the target tasks have received all rows. If it
	// returns an error, some rows may have been sent. If the response has a region error or a lock, none have.
	SendRows(ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast) (*coprocessor.Response, error)
	// RunTask runs a plan whose ExchangeReceivers get their rows from other stores. It passes each output batch to sink, and the
	// batch is valid only during that call. It calls ready with the task's ID once the task can receive rows. The caller sends the
	// index of a receiver on complete when all its rows have been sent, and closes complete at the end.
	RunTask(
		ctx context.Context, req *coprocessor.Request, ready func(id int64), complete <-chan int, sink func(executor.Batch) error,
	) (*coprocessor.Response, error)
	// InProcess reports whether the store runs in the caller's process and so shares its memory and CPUs.
	InProcess() bool
}

// ErrNoExchange means that the request cannot run as an exchange, usually because all rows are on one store.
var ErrNoExchange = errors.New("distsql: there are no stores that could exchange rows")

// ExchangeRequest is an MPP plan. Tasks on all involved stores run it, each over one hash partition of the input rows.
type ExchangeRequest struct {
	Request // the tasks' plan, with one receiver per input; the inputs supply the key ranges
	Inputs  []ExchangeInput
	// Order lists the indexes of the inputs in the order in which the plan reads them.
	Order []int
	// OneStore runs the exchange even if all rows are on one store.
	OneStore bool
}

// ExchangeInput is the scan that produces the rows of one receiver.
type ExchangeInput struct {
	Request
	// Keys are the partitioning keys. The hash of their values, converted to Types, selects the task that receives a row. See
	// executor.ExchangeTypes.
	Keys  []*tipb.Expr
	Types []*tipb.FieldType
}

// Exchange starts a hash-partitioned exchange (an MPP shuffle) and returns an operator over the output of its tasks. The plan of a
// shuffle join has this shape:
//
//	gateway       Exchange
//	each task     Join(ExchangeReceiver 0, ExchangeReceiver 1)
//	each region   ExchangeSender(hash of Keys, Scan of one input)
//
// The stores scan the inputs one at a time and send the rows directly to the tasks. The inputs' regions must be led by at least two
// stores, unless OneStore is set. Otherwise Exchange returns ErrNoExchange.
//
// Region errors and locks are retried as in Select, provided that no rows of the region have been sent. Any other failure fails the
// whole request. Close cancels the work in progress.
func Exchange(ctx context.Context, c *kvclient.Client, req *ExchangeRequest) (executor.Operator, error) {
	data, err := req.DAG.Marshal()
	if err != nil {
		return nil, fmt.Errorf("encode DAG: %w", err)
	}
	x := &exchange{req: req, selector: selector{req: &req.Request, data: data, client: c, taken: make(chan struct{}, 1)}}
	if err := x.locate(ctx); err != nil {
		return nil, err
	}
	x.ctx, x.cancel = context.WithCancel(ctx)
	x.start()
	return x, nil
}

// exchange is a selector whose batches come from MPP tasks instead of regions.
//
// It runs one goroutine per task and one that sends the inputs. regions and tasks are fixed before they start. The first error
// cancels all of them, and the output stream is closed after all have returned.
type exchange struct {
	selector
	req     *ExchangeRequest
	regions [][]kvclient.Task // the region tasks of each input
	tasks   []*storeTask
	ready   chan *storeTask // each task is sent here once, when it can receive rows
}

// tasksPerStore is the number of MPP tasks on each store. A task uses one CPU, if the store has one free.
const tasksPerStore = 4

// storeTask is an MPP task on one store. The task's ready callback sets id before it sends the task on exchange.ready. Only
// sendInputs sends on complete and closes it.
type storeTask struct {
	store    uint64
	client   Store
	id       int64
	complete chan int
}

// locate finds the regions of the inputs and creates tasks on the stores that lead them.
func (x *exchange) locate(ctx context.Context) error {
	leaders := map[uint64]bool{}
	for i := range x.req.Inputs {
		regions, err := x.client.Tasks(ctx, x.client.NewBackoff(), x.req.Inputs[i].Ranges)
		if err != nil {
			return err
		}
		for _, r := range regions {
			leaders[r.Region.Leader.GetStoreId()] = true
		}
		x.regions = append(x.regions, regions)
	}
	if len(leaders) == 0 || len(leaders) == 1 && !x.req.OneStore {
		return ErrNoExchange
	}
	for _, id := range slices.Sorted(maps.Keys(leaders)) {
		st, err := x.client.Store(ctx, id)
		if err != nil {
			return err
		}
		to, ok := st.(Store)
		if !ok {
			return ErrNoExchange
		}
		for range tasksPerStore {
			x.tasks = append(x.tasks, &storeTask{store: id, client: to, complete: make(chan int, len(x.req.Inputs))})
		}
	}
	x.ready = make(chan *storeTask, len(x.tasks))
	return nil
}

func (x *exchange) start() {
	out := &stream{batches: make(chan executor.Batch, streamDepth*len(x.tasks))}
	x.streams = []*stream{out}
	var running sync.WaitGroup
	var once sync.Once
	run := func(f func() error) {
		running.Add(1)
		x.spawn(func() {
			defer running.Done()
			if err := executor.Guarded(f); err != nil {
				once.Do(func() { out.err = err })
				x.cancel()
			}
		})
	}
	for _, t := range x.tasks {
		run(func() error { return x.runTask(t, out) })
	}
	run(x.sendInputs)
	x.spawn(func() { running.Wait(); close(out.batches) })
}

func (x *exchange) runTask(t *storeTask, out *stream) error {
	req := &coprocessor.Request{Tp: dag.RequestSelect, Data: x.data, StartTs: x.req.TS, Context: new(kvrpcpb.Context)}
	if slices.ContainsFunc(x.req.Inputs, func(in ExchangeInput) bool { return len(in.Writes) > 0 }) {
		// A store that would refuse the writes refuses this task, and so fails the exchange before it has produced rows.
		req.Tp, req.Data = dag.RequestSelectWithWrites, dag.EncodeWithWrites(x.data, nil)
	}
	if g := x.req.Governor; g != nil {
		req.Context.ResourceControlContext = g.Control()
	}
	ready := func(id int64) { t.id = id; x.ready <- t }
	resp, err := t.client.RunTask(x.ctx, req, ready, t.complete, func(b executor.Batch) error { return x.deliver(b, out) })
	switch {
	case err != nil:
		return fmt.Errorf("task on store %d: %w", t.store, err)
	case resp.RegionError != nil:
		return fmt.Errorf("task on store %d: %s", t.store, resp.RegionError)
	case resp.OtherError != "":
		return fmt.Errorf("task on store %d: %s", t.store, resp.OtherError)
	}
	x.recordShare(t.store, resp)
	return x.finish(resp)
}

// sendInputs waits until all tasks are ready and then has the stores send the inputs, in the order of req.Order.
func (x *exchange) sendInputs() error {
	defer func() {
		for _, t := range x.tasks {
			close(t.complete)
		}
	}()
	for range x.tasks {
		select {
		case <-x.ready:
		case <-x.ctx.Done():
			return context.Cause(x.ctx)
		}
	}
	for _, i := range x.req.Order {
		if err := x.sendInput(i); err != nil {
			return err
		}
		for _, t := range x.tasks {
			t.complete <- i
		}
	}
	return nil
}

func (x *exchange) sendInput(i int) error {
	in := &x.req.Inputs[i]
	data, err := x.senderPlan(i)
	if err != nil {
		return err
	}
	sending, ctx := errgroup.WithContext(x.ctx)
	sending.SetLimit(cmp.Or(in.Concurrency, x.client.Concurrency()))
	s := &selector{req: &in.Request, data: data, snap: x.client.Snapshot(in.TS).From(in.From), client: x.client, sends: true, ctx: ctx}
	if in.Governor != nil {
		s.snap.InGroup(in.Governor.Control)
	}
	for _, r := range x.regions[i] {
		sending.Go(func() error { return s.run(r, nil) })
	}
	return sending.Wait()
}

// senderPlan returns the encoded plan of input i, topped by an ExchangeSender that targets all tasks.
func (x *exchange) senderPlan(i int) ([]byte, error) {
	in := &x.req.Inputs[i]
	sender := &tipb.ExchangeSender{Tp: tipb.ExchangeType_Hash, PartitionKeys: in.Keys, Types: in.Types, AllFieldTypes: in.Fields}
	for _, t := range x.tasks {
		meta, err := (&mpp.TaskMeta{ServerId: t.store, TaskId: t.id, PartitionId: int64(i)}).Marshal()
		if err != nil {
			return nil, fmt.Errorf("encode task: %w", err)
		}
		sender.EncodedTaskMeta = append(sender.EncodedTaskMeta, meta)
	}
	plan := *in.DAG
	plan.Executors = append(slices.Clip(plan.Executors), &tipb.Executor{Tp: tipb.ExecType_TypeExchangeSender, ExchangeSender: sender})
	data, err := plan.Marshal()
	if err != nil {
		return nil, fmt.Errorf("encode DAG: %w", err)
	}
	return data, nil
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
	resp, err = store.SendRows(ctx, req, s.req.Given)
	if err == nil && resp.RegionError == nil && resp.Locked == nil {
		s.recordShare(req.Context.GetPeer().GetStoreId(), resp)
	}
	return resp, err != nil, err
}

// Share holds the execution statistics of one store in an exchange.
type Share struct {
	Rows []uint64 // rows produced by each executor, in DAG order
	Sent uint64   // bytes sent to other stores
}

// Shares maps store IDs to their statistics.
type Shares map[uint64]*Share

// Merge adds the statistics in others to s.
func (s *Shares) Merge(others Shares) {
	for store, o := range others {
		s.forStore(store).add(o)
	}
}

func (s *Shares) forStore(store uint64) *Share {
	if *s == nil {
		*s = Shares{}
	}
	if (*s)[store] == nil {
		(*s)[store] = new(Share)
	}
	return (*s)[store]
}

func (s *Share) add(o *Share) {
	s.Sent += o.Sent
	for i, n := range o.Rows {
		if i == len(s.Rows) {
			s.Rows = append(s.Rows, 0)
		}
		s.Rows[i] += n
	}
}

// recordShare records a store's statistics from resp for EXPLAIN ANALYZE.
func (s *selector) recordShare(store uint64, resp *coprocessor.Response) {
	sel := new(tipb.SelectResponse)
	if s.req.Stats == nil || sel.Unmarshal(resp.Data) != nil { // finish reports a decoding error
		return
	}
	own := new(Share)
	for _, e := range sel.ExecutionSummaries {
		own.Rows = append(own.Rows, e.GetNumProducedRows())
		own.Sent += e.GetTiflashNetworkSummary().GetInnerZoneSendBytes()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.req.Stats.Shares.forStore(store).add(own)
}
