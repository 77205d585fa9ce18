package exec

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// broadcastOp runs a reader whose pushed plan has joins. First it gathers their build sides, from the join above down, so that
// the keys of each can filter the ones below; then the stores are sent the plan, and the rows to join with.
//
// A build side that turns out to be too large cuts the plan in two below its join. What is below goes to the stores; what is
// above, described by the same tipb, runs here over their rows: it makes partial aggregates as they would, so that nobody
// above sees a difference.
type broadcastOp struct {
	o              *opener
	p              *physical.Reader
	fields         []*tipb.FieldType
	op             executor.Operator // nil: not started
	done           bool              // there is nothing to read
	acceptsMorsels bool
	// what to close in the end
	sides []*gatherer
	given []*executor.Broadcast
}

func (o *opener) broadcastRead(p *physical.Reader) *broadcastOp {
	return &broadcastOp{o: o, p: p, fields: p.Types()}
}

func (b *broadcastOp) Fields() []*tipb.FieldType { return b.fields }
func (b *broadcastOp) AcceptMorsels()            { b.acceptsMorsels = true }
func (b *broadcastOp) Lasting() bool             { return executor.IsLasting(b.op) }

func (b *broadcastOp) Close() error {
	var errs []error
	if b.op != nil {
		errs = append(errs, b.op.Close())
	}
	for _, s := range b.sides {
		errs = append(errs, s.Close())
	}
	for _, g := range b.given {
		g.Close()
	}
	return errors.Join(errs...)
}

func (b *broadcastOp) Next(ctx context.Context) (executor.Batch, error) {
	if b.op == nil && !b.done {
		if err := b.start(ctx); err != nil {
			return executor.Batch{}, err
		}
	}
	if b.done {
		return executor.Batch{}, io.EOF
	}
	return b.op.Next(ctx)
}

// start gathers the build sides and asks the stores.
func (b *broadcastOp) start(ctx context.Context) error {
	sub, cut, large, err := b.gatherAll(ctx)
	if err != nil || b.done {
		return err
	}
	if cut == b.p.Child {
		b.op, err = sub.readPlan(b.p, cut, b.p.Cols, nil)
	} else {
		b.op, err = sub.above(b.p, cut, large)
	}
	if err == nil && b.acceptsMorsels {
		executor.AcceptMorsels(b.op)
	}
	return err
}

// gatherAll gathers the build sides. The opener knows them, and cut is the part of the plan for the stores: less than all where a build side is too large.
func (b *broadcastOp) gatherAll(ctx context.Context) (_ *opener, cut physical.Node, large map[*physical.Join]*gatherer, err error) {
	sub := b.o.forTree()
	sub.received = map[*physical.Join]*executor.Broadcast{}
	large = map[*physical.Join]*gatherer{}
	limits := physical.BroadcastLimitsOf(sub.plan.Vars) // the bytes are those of all sides together
	cut = b.p.Child
	for _, j := range b.p.Joins() {
		side, all, err := b.gather(ctx, sub, j, &limits)
		switch {
		case err != nil:
			return nil, nil, nil, err
		case !all:
			large[j], cut = side, j.Left
		case side.rows == 0 && (j.Kind == logical.JoinInner || j.Kind == logical.JoinSemi):
			b.done = true
			return sub, cut, large, nil
		}
	}
	return sub, cut, large, nil
}

// gather evaluates the build side of a join. If that is all of it, the rows are what its receiver gets.
func (b *broadcastOp) gather(ctx context.Context, sub *opener, j *physical.Join, limits *physical.BroadcastLimits) (side *gatherer, all bool, err error) {
	op, err := sub.open(j.Right)
	if err != nil {
		return nil, false, err
	}
	side = &gatherer{o: b.o, outer: b.o.once(op), fields: j.Right.Types(), padding: wirePadding(j.Right.Types()), yields: true}
	b.sides = append(b.sides, side)
	if b.p.Order != nil || b.p.Scan.Order != nil { // the rows must keep the order of the probe side
		all, err = side.gather(ctx, limits.Rows, limits.Bytes)
	} else {
		all, err = side.gatherBuildSide(ctx, j, limits.Rows, limits.Bytes)
	}
	if err == nil {
		err = side.checkpoint(j.Right)
	}
	if err != nil || !all {
		return side, false, err
	}
	rows, err := executor.NewBroadcast(side.fields, side.batches, b.o.env.Memory)
	if err != nil || !rows.Reserve() {
		rows.Close()
		return side, false, nil // a join here finds files for its build side
	}
	limits.Bytes -= side.size()
	b.given = append(b.given, rows)
	b.given = append(b.given, sub.addKeys(j.Filters, side.batches, j.Right.Basics().Cols)...)
	sub.received[j] = rows
	side.batches = nil
	return side, true, side.Close() // the rows are charged to the Broadcast from here on
}

// wireDecimal is the size of a decimal in TypeChunk, whatever its digits.
const wireDecimal = 40

// wirePadding is what a row may take more on its way to a store than in memory.
func wirePadding(fields []*tipb.FieldType) (n int64) {
	for _, ft := range fields {
		if scalar.EvalOf(ft) == scalar.EvalDecimal {
			n += wireDecimal - 8
		}
	}
	return n
}

// above builds what a reader's plan has above cut, over what the stores give of cut.
func (o *opener) above(p *physical.Reader, cut physical.Node, large map[*physical.Join]*gatherer) (executor.Operator, error) {
	root, err := o.fragment(p.Child, cut, p, large)
	if err != nil {
		return nil, err
	}
	return o.runPushed(p, root, true)
}

// runPushed runs root here, which describes the plan of a reader. Partial: aggregations give what those of a region would, whatever their modes say.
func (o *opener) runPushed(p *physical.Reader, root *tipb.Executor, partial bool) (executor.Operator, error) {
	env := *o.env
	env.Partial = partial
	places := placesOf(p.Cols, p.Child)
	openLeaf := func(e *tipb.Executor) (executor.Operator, error) { return o.leaves[e].open() }
	op, err := executor.BuildOutput(root, places, openLeaf, &env)
	if err != nil {
		return nil, err
	}
	pick := &PickOp{Operator: op, Types: p.Types()}
	for _, at := range places {
		pick.Offsets = append(pick.Offsets, int(at))
	}
	return pick, nil
}

// fragment describes plan down to cut.
func (o *opener) fragment(plan, cut physical.Node, p *physical.Reader, large map[*physical.Join]*gatherer) (*tipb.Executor, error) {
	if plan == cut {
		return o.leaf(nil, func() (executor.Operator, error) { return o.readPlan(p, cut, cut.Basics().Cols, nil) }), nil
	}
	child, err := o.fragment(plan.Inputs()[0], cut, p, large)
	if err != nil {
		return nil, err
	}
	j, ok := plan.(*physical.Join)
	if !ok {
		return o.describe(plan, child)
	}
	build := o.leaf(nil, func() (executor.Operator, error) {
		if side := large[j]; side != nil {
			return side.rest(), nil
		}
		return o.received[j].Source(), nil
	})
	e, err := o.joinOf(j, child, build, false)
	if side := large[j]; err == nil && side != nil && side.reversed {
		e.Join.InnerIdx = 0
	}
	return e, err
}

// addKeyed lets the next broadcast of req, which has the columns cols, be split among the stores. That needs a join on probe =
// build, where probe is the first key column of the scan and build a column of the same kind.
func (o *opener) addKeyed(req *ReadRequest, scan *physical.Scan, probe, build *scalar.Expr, cols []*scalar.Column) {
	first, prefix := scan.LeadingKey()
	if first == nil || !probe.IsCol() || probe.Col != first || !build.IsCol() || !physical.IsSignedInt(scalar.Ref(build.Col)) ||
		!o.env.Expr.Enabled(optimization.RangeBroadcast) {
		return
	}
	at, ok := scalar.OffsetsOf(cols)[build.Col]
	if n := len(req.Keyed); ok && (n == 0 || req.Keyed[n-1].Given < len(req.Given)) {
		req.Keyed, req.KeyPrefix = append(req.Keyed, distsql.KeyedBroadcast{Given: len(req.Given), Column: at}), prefix
	}
}

// isShadowed reports whether key is a column of the build side of a join below j. A rule that copies a subtree can leave the same
// column there and in the scan.
func isShadowed(key *scalar.Expr, j *physical.Join) bool {
	return key.IsCol() && slices.ContainsFunc(physical.JoinsOf(j.Left), func(below *physical.Join) bool {
		return below.Kind.RightColumns() && slices.Contains(below.Right.Basics().Cols, key.Col)
	})
}

// receiver describes where rows of p come in.
func (o *opener) receiver(p physical.Node) *tipb.Executor {
	e := o.executor(nil, tipb.ExecType_TypeExchangeReceiver)
	e.ExchangeReceiver = &tipb.ExchangeReceiver{FieldTypes: p.Types()}
	return e
}

// pushedJoin lists a join of a pushed plan: what it reads, a receiver for its build side, itself.
func (o *opener) pushedJoin(p *physical.Join) ([]*tipb.Executor, error) {
	list, err := o.pushed(p.Left)
	if err != nil {
		return nil, err
	}
	join, err := o.joinOf(p, nil, nil, false)
	if err != nil {
		return nil, err
	}
	join.Join.Children = nil // the list says
	receiver := o.receiver(p.Right)
	parent := uint32(len(list) + 1)
	list[len(list)-1].ParentIdx = &parent
	return append(list, receiver, join), nil
}
