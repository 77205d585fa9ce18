package coprocessor

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/storage/mvcc"
)

// SplitSender splits d into the ExchangeSender at its root and the plan below it. Both are nil if the root is not an
// ExchangeSender. An intermediate output channel of d belongs to the sender.
func SplitSender(d *tipb.DAGRequest) (sender *tipb.ExchangeSender, below *tipb.DAGRequest) {
	n := len(d.Executors)
	if n < 2 || d.Executors[n-1].GetTp() != tipb.ExecType_TypeExchangeSender || d.Executors[n-1].ExchangeSender == nil {
		return nil, nil
	}
	rest := *d
	rest.Executors, rest.IntermediateOutputChannels = d.Executors[:n-1], nil
	return d.Executors[n-1].ExchangeSender, &rest
}

// StreamPartitioned is Partition for the plan of a Stream over one region.
func (e *Endpoint) StreamPartitioned(
	ctx context.Context, req *coprocessor.Request, sender *tipb.ExchangeSender, below *tipb.DAGRequest,
	broadcasts []*executor.Broadcast, emit func(partition int, b executor.Batch) error,
) (resp *coprocessor.Response, sent bool, err error) {
	run := func(req *coprocessor.Request, sink func(executor.Batch) error) (*coprocessor.Response, error) {
		return e.stream(ctx, req, broadcasts, &batchSink{take: func(b executor.Batch, _ *coprocessor.KeyRange) error { return sink(b) }})
	}
	return e.Partition(ctx, req, sender, below, run, emit)
}

// PlanRunner runs the plan of a request and passes its batches to sink, as Stream and RunTask do.
type PlanRunner func(req *coprocessor.Request, sink func(executor.Batch) error) (*coprocessor.Response, error)

// Partition runs the sending side of an exchange (shuffle).
//
//	scan or receivers -> ... -> ExchangeSender[keys] -> emit(partition, batch)
//
// It has run execute below, and partitions the rows by the keys of sender. emit takes
// ownership of its batch. sent reports whether emit was called; if so, the request must not be retried.
func (e *Endpoint) Partition(
	ctx context.Context, req *coprocessor.Request, sender *tipb.ExchangeSender, below *tipb.DAGRequest,
	run PlanRunner, emit func(partition int, b executor.Batch) error,
) (resp *coprocessor.Response, sent bool, err error) {
	location, err := timeZone(below.TimeZoneName, below.TimeZoneOffset)
	if err != nil {
		return nil, false, err
	}
	memory, buffers := e.opts.Memory.Query(e.memoryMax.Load()), new(expr.Buffers)
	buffers.Init(memory.Values())
	defer buffers.Release()
	env := &executor.Env{Expr: &expr.Context{
		Flags: below.Flags, SQLMode: below.GetSqlMode(), Location: location, DivPrecisionIncrement: divPrecisionIncrement(below),
		MaxAllowedPacket: below.GetMaxAllowedPacket(), Warnings: &expr.Warnings{}, Random: e.opts.Random, Now: e.opts.Now, Err: ctx.Err,
		Wasm: new(e.wasmEnv(ctx, memory)), Memory: memory, Buffers: buffers,
	}}
	rows, err := executor.NewPartitioner(sender, env, func(i int, b executor.Batch) error {
		sent = true
		return emit(i, b)
	})
	if err != nil {
		return nil, false, err
	}
	own := *req
	if own.Data, err = replacePlan(req, below); err != nil {
		return nil, false, err
	}
	resp, err = run(&own, func(b executor.Batch) error {
		if len(b.Cols) != len(sender.AllFieldTypes) {
			return fmt.Errorf("exchange expects %d columns, got %d", len(sender.AllFieldTypes), len(b.Cols))
		}
		return rows.Add(b)
	})
	if err == nil && resp.RegionError == nil && resp.Locked == nil && resp.OtherError == "" {
		err = rows.Flush()
	}
	return resp, sent, err
}

// RunTask runs the receiving side of an exchange: a plan fragment that reads no region.
//
//	ExchangeReceivers -> Join, Aggregation, ... -> sink
//
// All leaves must be ExchangeReceivers. receive(i) returns the input of the i-th one, which may be the source of a broadcast. A
// batch passed to sink is valid until sink returns. The response is like that of Stream.
func (e *Endpoint) RunTask(
	ctx context.Context, req *coprocessor.Request, receive func(i int) (executor.Operator, error), sink func(executor.Batch) error,
) (*coprocessor.Response, error) {
	return e.answer(ctx, req, func(ctx context.Context) (resp *coprocessor.Response, err error) {
		t, err := e.newTask(ctx, req, sink)
		if err != nil {
			return nil, err
		}
		defer t.slot.Release()
		defer t.releaseValues()
		if err := t.open(receive); err != nil {
			return nil, err
		}
		defer func() { err = errors.Join(err, t.op.Close()) }()
		return t.run(ctx)
	})
}

// exchangeTask is a dagRun without a region.
type exchangeTask struct{ dagRun }

func (e *Endpoint) newTask(ctx context.Context, req *coprocessor.Request, sink func(executor.Batch) error) (*exchangeTask, error) {
	d, err := DecodePlan(req)
	if err != nil {
		return nil, err
	}
	t := &exchangeTask{dagRun{
		e: e, req: req, dagPlan: dagPlan{dag: d}, offsets: d.OutputOffsets, begin: e.opts.Now(),
		view: &view{opts: mvcc.ReadOptions{TS: req.StartTs}},
		sink: &batchSink{take: func(b executor.Batch, _ *coprocessor.KeyRange) error { return sink(b) }},
	}}
	if err := t.resolve(); err != nil {
		return nil, err
	}
	t.newEnv(ctx)
	t.env.Expr.GroupConcatMaxLen = executor.ConcatLimit(d.Executors)
	// A task may see all rows of a group, so the mode of each aggregate function decides whether its result is partial.
	t.env.Partial, t.env.Repeats, t.env.Sequential = false, false, false
	t.slot, err = e.queue(req.GetContext())
	t.env.Slot = t.slot
	return t, err
}

func (t *exchangeTask) open(receive func(i int) (executor.Operator, error)) (err error) {
	receivers := 0
	t.op, err = executor.BuildOutput(t.root, t.offsets, func(e *tipb.Executor) (executor.Operator, error) {
		if e.GetTp() != tipb.ExecType_TypeExchangeReceiver {
			return nil, fmt.Errorf("leaf of an exchange task must be an exchange receiver, got %s", e.GetTp())
		}
		in, err := receive(receivers)
		if receivers++; executor.IsBroadcast(in) { // it never waits, and a join must see it to share its hash table
			return in, err
		}
		return slotReleasingInput{in, t.slot}, err
	}, t.env)
	if err != nil {
		return err
	}
	if err := checkOffsets(t.offsets, len(t.op.Fields())); err != nil {
		return errors.Join(err, t.op.Close())
	}
	return nil
}

// run drains the operators into the sink.
func (t *exchangeTask) run(ctx context.Context) (*coprocessor.Response, error) {
	out := t.newOutput()
	_, err := t.pull(ctx, out)
	evaluation := new(value.Error)
	if err != nil && !errors.As(err, &evaluation) {
		return nil, err
	}
	if err != nil {
		out.response.Error = &tipb.Error{Code: int32(evaluation.Code), Msg: evaluation.Message}
	}
	t.complete(out.response)
	return encodeResponse(out.response)
}

// slotReleasingInput releases the task's slot while it waits for rows, because the requests that produce them need slots too.
type slotReleasingInput struct {
	executor.Operator
	slot *scheduler.Slot
}

func (w slotReleasingInput) Next(ctx context.Context) (executor.Batch, error) {
	w.slot.Release()
	b, err := w.Operator.Next(ctx)
	if err != nil && !errors.Is(err, io.EOF) {
		return executor.Batch{}, err
	}
	if err := w.slot.Acquire(ctx); err != nil {
		return executor.Batch{}, err
	}
	return b, err
}
