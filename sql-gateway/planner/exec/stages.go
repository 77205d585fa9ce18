package exec

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// stageDriver starts the stages and scans of an MPP query from the top down. It evaluates build sides in the order in which joins
// in the gateway would, so that the keys of each filter the scans that follow.
type stageDriver struct {
	exchange Exchange       // nil until it has begun
	repeated bool           // see distsql.ExchangeOptions
	merge    *physical.Sort // see exchangeOp
	// The stores use these until the exchange is closed.
	sides   []*broadcastOp
	filters []*executor.Broadcast
	keys    []*returnedKeys
}

// rowsPerTask is the size of a store's part of an input that justifies another task there.
const rowsPerTask = 512 << 10

// errTooLarge reports that the build side of a broadcast join in an exchange exceeds the broadcast limits.
var errTooLarge = errors.New("planner: a build side below an exchange is too large")

// run starts the query whose first stage is p, and returns its results. They are valid until close.
func (d *stageDriver) run(ctx context.Context, o *opener, p *physical.Reader) (executor.Operator, error) {
	rt, ok := o.rt.(Exchanger)
	if !ok {
		return nil, fmt.Errorf("planner: runtime %T does not support exchanges", o.rt)
	}
	opts := distsql.ExchangeOptions{RowsPerTask: expr.Threshold[float64](o.env.Expr, rowsPerTask, 64)}
	opts.Repeated = d.repeated
	o.describeStage(p, &opts)
	exchange, err := rt.Exchange(ctx, opts)
	if err != nil {
		return nil, err
	}
	d.exchange = exchange
	unordered := *o
	unordered.asRead = false
	switch isEmpty, err := d.send(ctx, &unordered, p, nil); {
	case err != nil:
		return nil, err
	case isEmpty:
		return executor.NewValues(p.Types()), nil
	}
	if d.merge == nil {
		return exchange.Results()[0], nil
	}
	by, err := o.byItems(d.merge.By, p.Cols)
	if err != nil {
		return nil, err
	}
	limit := uint64(math.MaxUint64)
	if d.merge.TopN {
		limit = d.merge.Count
	}
	if d.merge.AnyOrder {
		return executor.NewUnorderedMerge(by, limit, p.Types(), exchange.Results(), o.env)
	}
	return executor.NewMerge(by, limit, p.Types(), exchange.Results(), o.env)
}

// describeStage adds to opts what stage p and its inputs need.
func (o *opener) describeStage(p *physical.Reader, opts *distsql.ExchangeOptions) {
	for _, x := range p.Exchanges() {
		opts.Rows = max(opts.Rows, x.Rows)
		if x.Reader.Files() != nil {
			opts.AllStores = true
		} else if x.Reader.Exchanges() == nil {
			ranges, _ := o.bindPath(x.Reader.Scan.Path).Ranges()
			opts.Ranges = append(opts.Ranges, ranges)
		} else {
			o.describeStage(x.Reader, opts)
		}
	}
}

// send starts the scan or stage r, whose rows go to a destination, or to the gateway if that is nil. It starts nothing if an empty
// build side shows that there are no rows.
func (d *stageDriver) send(ctx context.Context, o *opener, r *physical.Reader, to *distsql.Destination) (isEmpty bool, err error) {
	sides := o.broadcastRead(r)
	d.sides = append(d.sides, sides)
	o, cut, _, err := sides.gatherAll(ctx)
	switch {
	case err != nil || sides.done:
		return sides.done, err
	case cut != r.Child:
		return false, errTooLarge
	case r.Exchanges() != nil:
		return false, d.startStage(ctx, o, r, to)
	}
	req, err := o.request(r, r.Child, r.Cols, nil)
	if err != nil {
		return false, err
	}
	return false, d.exchange.Scan(ctx, req, to)
}

// startStage starts the tasks of r and then their inputs, the build side first.
func (d *stageDriver) startStage(ctx context.Context, o *opener, r *physical.Reader, to *distsql.Destination) error {
	inputs := r.Exchanges()
	req, err := o.stageRequest(r)
	if err != nil {
		return err
	}
	keys, types, err := o.exchangeKeys(req.DAG.Executors[len(inputs)], inputs) // the first executor after the receivers
	if err != nil {
		return err
	}
	opts := distsql.StageOptions{Receivers: len(inputs), Single: len(inputs[0].Keys) == 0, Sorted: to == nil && d.merge != nil}
	stage, err := d.exchange.Start(req, opts, to)
	if err != nil {
		return err
	}
	if by := inputs[0].Range; by != nil {
		_, prefix := by.Scan.LeadingKey()
		ranges, _ := o.bindPath(by.Scan.Path).Ranges()
		if err := stage.PartitionByRange(by.Key, prefix, ranges); err != nil {
			return err
		}
	}
	last := 0
	if j, ok := r.StageStart().(*physical.Join); ok {
		build := 1
		if j.BuildLeft {
			build, last = 0, 1
		}
		if err := d.sendBuildSide(ctx, o, j.Filters, inputs[build], stage.Receiver(build, keys[build], types)); err != nil {
			return err
		}
	}
	return d.sendInput(ctx, o, inputs[last], stage.Receiver(last, keys[last], types))
}

func (d *stageDriver) sendInput(ctx context.Context, o *opener, x *physical.Exchange, to *distsql.Destination) error {
	isEmpty, err := d.send(ctx, o, x.Reader, to)
	if isEmpty {
		to.SendNothing()
	}
	return err
}

// sendBuildSide sends an input, waits until the tasks have it, and adds its keys to the filters of o.
func (d *stageDriver) sendBuildSide(
	ctx context.Context, o *opener, filters []*physical.KeyFilter, x *physical.Exchange, to *distsql.Destination,
) error {
	var cols []*scalar.Column
	for _, f := range filters {
		if !slices.Contains(cols, f.Key.Col) {
			cols = append(cols, f.Key.Col)
		}
	}
	keys := &returnedKeys{memory: o.env.Memory}
	if len(cols) > 0 {
		d.keys = append(d.keys, keys)
		to.ReturnKeys(placesOf(cols, x), keys.add)
	}
	if err := d.sendInput(ctx, o, x, to); err != nil {
		return err
	}
	if err := to.Wait(); err != nil {
		return err
	}
	if len(cols) > 0 && !keys.dropped {
		optimization.ExchangeRuntimeFilter.Applied()
		d.filters = append(d.filters, o.addKeys(filters, keys.batches, cols)...)
	}
	keys.drop()
	return nil
}

// stageRequest describes the plan of the tasks of r.
func (o *opener) stageRequest(r *physical.Reader) (*ReadRequest, error) {
	list, err := o.pushed(r.Child)
	if err != nil {
		return nil, err
	}
	executor.SetConcatLimit(list, o.env.Expr)
	req := &ReadRequest{DAG: o.dagRequest(list, placesOf(r.Cols, r.Child)), Fields: r.Types(), Stats: o.stats.reader(r), Warn: o.warn}
	req.DAG.Flags |= executor.FlagWholePlans
	if w := o.env.Expr.Warnings; w != nil && w.Limit > 0 { // a task may have a warning for each of its groups
		req.DAG.MaxWarningCount = new(uint64(w.Limit))
	}
	for _, j := range slices.Backward(r.Joins()) {
		req.Given = append(req.Given, o.received[j])
	}
	return req, nil
}

// exchangeKeys returns the partitioning keys of each input of the executor above, and the types in which they are hashed.
func (o *opener) exchangeKeys(
	above *tipb.Executor, inputs []*physical.Exchange,
) (keys [][]*tipb.Expr, types []*tipb.FieldType, err error) {
	if above.Join != nil {
		types, err = executor.ExchangeTypes(above.Join, inputs[0].Types(), inputs[1].Types(), o.env)
		return [][]*tipb.Expr{above.Join.LeftJoinKeys, above.Join.RightJoinKeys}, types, err
	}
	by := inputs[0].Keys
	if len(by) == 0 { // a sender needs a key, even for one task
		by = []*scalar.Expr{scalar.IntConst(0)}
	}
	exprs, err := o.exprs(by, inputs[0].Cols)
	if err != nil {
		return nil, nil, err
	}
	types, err = executor.KeyTypes(exprs, inputs[0].Types(), o.env)
	return [][]*tipb.Expr{exprs}, types, err
}

// drain reads the rows that a merge with a limit has left, because tasks report their statistics after their last row.
func (d *stageDriver) drain(ctx context.Context) error {
	for _, op := range d.exchange.Results() {
		if err := executor.Drain(ctx, op); err != nil {
			return err
		}
	}
	return nil
}

// close ends the query and releases what its requests have used.
func (d *stageDriver) close() (err error) {
	if d.exchange != nil {
		err = d.exchange.Close()
	}
	for _, s := range d.sides {
		err = errors.Join(err, s.Close())
	}
	for _, f := range d.filters {
		f.Close()
	}
	for _, k := range d.keys {
		k.drop()
	}
	return err
}

// returnedKeys collects the join keys that the senders of a build side return. If they are too many, the join has no filters.
type returnedKeys struct {
	memory  *executor.Memory
	batches []executor.Batch
	rows    int
	held    int64
	dropped bool
}

func (k *returnedKeys) add(b executor.Batch) {
	size := column.Size(b)
	if k.rows += b.Rows; k.dropped || k.rows > physical.MaxFilterRows || k.memory.Tight(k.held) || k.memory.Grow(size) != nil {
		k.drop()
		return
	}
	k.batches, k.held = append(k.batches, b), k.held+size
}

func (k *returnedKeys) drop() {
	k.memory.Shrink(k.held)
	k.batches, k.held, k.dropped = nil, 0, true
}
