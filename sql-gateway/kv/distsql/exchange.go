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

// Exchanger is what a store does for a query whose stores exchange rows.
type Exchanger interface {
	// SendRows runs a DAG request that ends with an ExchangeSender. It returns when the tasks that this one names have all rows. After an error some may
	// have been sent, after a region error or a lock none.
	SendRows(ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast) (*coprocessor.Response, error)
	// RunTask runs a plan whose receivers get their rows from other stores, and hands its batches to sink, each for the time of a call. ready is told the
	// task's id once it can be sent rows. complete gives the numbers of receivers that have got all of theirs, and is closed in the end.
	RunTask(ctx context.Context, req *coprocessor.Request, ready func(id int64), complete <-chan int, sink func(executor.Batch) error) (*coprocessor.Response, error)
	// InProcess reports whether the store shares memory and processors with the caller.
	InProcess() bool
}

// ErrNoExchange says that all rows are on one store.
var ErrNoExchange = errors.New("distsql: there are no stores that could exchange rows")

// ExchangeRequest is a plan that tasks on all stores run, each over its partition of the rows that these read.
type ExchangeRequest struct {
	Request // the plan of the tasks, which has a receiver for each input. Its ranges are those of the inputs
	Inputs  []ExchangeInput
	// Order has the numbers of the inputs in the order in which the plan reads them.
	Order []int
	// OneStore has the plan run so, too, if all rows are on one store.
	OneStore bool
}

// ExchangeInput reads the rows of one receiver.
type ExchangeInput struct {
	Request
	// Keys decide to which task a row goes, by a hash of their values in the types Types, see executor.ExchangeTypes.
	Keys  []*tipb.Expr
	Types []*tipb.FieldType
}

// Exchange starts the request. The stores read one input after another and send the rows to each other; what the tasks make of them comes back. Regions that
// have changed, and locks, are dealt with as by Select, as long as no rows of a region have been sent. Any other failure fails the request as a whole. Close
// cancels what is under way.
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

// exchange is a selector whose batches come from tasks.
type exchange struct {
	selector
	req     *ExchangeRequest
	regions [][]kvclient.Task // of each input
	tasks   []*storeTask
	ready   chan *storeTask // tasks that can be sent rows
}

// tasksPerStore is how many tasks each store has. One computes on a single processor, as far as the store has one to spare.
const tasksPerStore = 4

// storeTask is a task on one store.
type storeTask struct {
	store    uint64
	to       Store
	id       int64
	complete chan int
}

// locate finds the regions of the inputs. The stores that lead them get tasks.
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
			x.tasks = append(x.tasks, &storeTask{store: id, to: to, complete: make(chan int, len(x.req.Inputs))})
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
	if g := x.req.Governor; g != nil {
		req.Context.ResourceControlContext = g.Control()
	}
	resp, err := t.to.RunTask(x.ctx, req, func(id int64) { t.id = id; x.ready <- t }, t.complete, func(b executor.Batch) error { return x.deliver(b, out) })
	switch {
	case err != nil:
		return fmt.Errorf("task on store %d: %w", t.store, err)
	case resp.RegionError != nil:
		return fmt.Errorf("task on store %d: %s", t.store, resp.RegionError)
	case resp.OtherError != "":
		return fmt.Errorf("task on store %d: %s", t.store, resp.OtherError)
	}
	x.share(t.store, resp)
	return x.finish(resp)
}

// sendInputs has the stores read the inputs once all tasks are there.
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

// senderPlan is the plan of an input with the sender on top, which knows all tasks.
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

// sendRows is a kvclient.Call that has a store send the rows of a region. Where the call broke, nobody knows how many have been sent.
func (s *selector) sendRows(ctx context.Context, st kvclient.Store, req *coprocessor.Request) (resp *coprocessor.Response, delivered bool, err error) {
	store, ok := st.(Store)
	if !ok {
		return nil, false, kvclient.Permanent(fmt.Errorf("%T does not exchange rows", st))
	}
	resp, err = store.SendRows(ctx, req, s.req.Given)
	if err == nil && resp.RegionError == nil && resp.Locked == nil {
		s.share(req.Context.GetPeer().GetStoreId(), resp)
	}
	return resp, err != nil, err
}

// Share is what one store did of a plan whose stores exchange rows.
type Share struct {
	Rows []uint64 // that each executor gave, in the order of the DAG
	Sent uint64   // bytes for other stores
}

// Shares are those of stores, by their ids.
type Shares map[uint64]*Share

// Merge adds others.
func (s *Shares) Merge(others Shares) {
	for store, o := range others {
		s.of(store).add(o)
	}
}

func (s *Shares) of(store uint64) *Share {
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

// share notes what a store did, for EXPLAIN ANALYZE.
func (s *selector) share(store uint64, resp *coprocessor.Response) {
	sel := new(tipb.SelectResponse)
	if s.req.Stats == nil || sel.Unmarshal(resp.Data) != nil { // finish tells of the error
		return
	}
	own := new(Share)
	for _, e := range sel.ExecutionSummaries {
		own.Rows = append(own.Rows, e.GetNumProducedRows())
		own.Sent += e.GetTiflashNetworkSummary().GetInnerZoneSendBytes()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.req.Stats.Shares.of(store).add(own)
}
