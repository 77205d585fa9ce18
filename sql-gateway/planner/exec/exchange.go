package exec

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
)

// Exchanger is a Runtime whose stores can exchange rows.
type Exchanger interface {
	// Exchange runs the plan in the stores. An error may also mean that the stores are unable to run it.
	Exchange(ctx context.Context, req *ExchangeRequest) (executor.Operator, error)
}

// ExchangeRequest is a plan that each store runs over one hash partition of its inputs.
type ExchangeRequest struct {
	DAG    *tipb.DAGRequest
	Fields []*tipb.FieldType
	Inputs []ExchangeInput // one for each receiver of the DAG, in order
	// Order lists the indexes of the inputs in the order in which the plan reads them.
	Order []int
	// Stats, if not nil, receives the statistics for EXPLAIN ANALYZE.
	Stats *ReaderStats
}

// ExchangeInput is an input of a join or aggregation, whose rows are partitioned by the hash of Keys.
type ExchangeInput struct {
	*ReadRequest
	Keys  []*tipb.Expr
	Types []*tipb.FieldType // the types in which the keys are hashed
}

// exchangeOp runs a reader whose pushed plan is a partitioned (shuffle) join or aggregation:
//
//	Reader(Join(Exchange(Reader(a)), Exchange(Reader(b))))
//
// The exchange can fail because a store dies, a region moves while its rows are sent, or memory runs out. If no rows have been
// returned yet, the operator then runs the same plan in the gateway. It buffers the first rows of the result to keep that fallback
// possible.
type exchangeOp struct {
	o     *opener
	p     *physical.Reader
	op    executor.Operator // nil until started
	held  []executor.Batch
	bytes int64 // the size of held, charged to the query
	// sides own the build sides of the broadcast joins below the exchange.
	sides []*broadcastOp
}

// bufferBytes is the size of the result prefix that is buffered before the first row is returned.
const bufferBytes = 8 << 20

func (x *exchangeOp) Fields() []*tipb.FieldType { return x.p.Types() }

func (x *exchangeOp) Close() error {
	x.release()
	var errs []error
	if x.op != nil {
		errs = append(errs, x.op.Close())
	}
	for _, s := range x.sides {
		errs = append(errs, s.Close())
	}
	x.op, x.sides = nil, nil
	return errors.Join(errs...)
}

func (x *exchangeOp) release() {
	x.o.env.Memory.Shrink(x.bytes)
	x.held, x.bytes = nil, 0
}

func (x *exchangeOp) Next(ctx context.Context) (executor.Batch, error) {
	if x.op == nil {
		if err := x.start(ctx); err != nil {
			return executor.Batch{}, err
		}
	}
	if len(x.held) > 0 {
		b := x.held[0]
		x.held = x.held[1:]
		return b, nil
	}
	x.release()
	return x.op.Next(ctx)
}

func (x *exchangeOp) start(ctx context.Context) error {
	op, err := x.exchange(ctx)
	if err == nil {
		x.op = op
		if err = x.bufferFirstRows(ctx); err == nil {
			return nil
		}
	}
	if ctx.Err() != nil || !canFallBack(err) {
		return err
	}
	if err := x.Close(); err != nil {
		return err
	}
	x.op, err = x.o.runExchangeLocally(x.p)
	return err
}

// bufferFirstRows reads the result into x.held, up to bufferBytes.
func (x *exchangeOp) bufferFirstRows(ctx context.Context) error {
	for x.bytes < bufferBytes {
		b, err := x.op.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		b = column.Compact(b)
		size := column.Size(b)
		x.o.env.Memory.Overdraw(size)
		x.held, x.bytes = append(x.held, b), x.bytes+size
	}
	return nil
}

// canFallBack reports whether the gateway may succeed where the stores failed with err. That excludes evaluation errors other than
// an exceeded memory quota.
func canFallBack(err error) bool {
	evaluation := new(value.Error)
	return !errors.As(err, &evaluation) || evaluation.Code == value.CodeMemoryQuota
}

// exchange sends the request to the stores.
func (x *exchangeOp) exchange(ctx context.Context) (executor.Operator, error) {
	rt, ok := x.o.rt.(Exchanger)
	if !ok {
		return nil, fmt.Errorf("planner: runtime %T does not support exchanges", x.o.rt)
	}
	req, err := x.request(ctx)
	if err != nil {
		return nil, err
	}
	return rt.Exchange(ctx, req)
}

func (x *exchangeOp) request(ctx context.Context) (*ExchangeRequest, error) {
	o, p := x.o, x.p
	list, err := o.pushed(p.Child)
	if err != nil {
		return nil, err
	}
	req := &ExchangeRequest{DAG: o.dagRequest(list, placesOf(p.Cols, p.Child)), Fields: p.Types(), Stats: o.stats.reader(p)}
	req.DAG.Flags |= executor.FlagWholePlans
	exchanges := p.Exchanges()
	keys, types, err := o.exchangeKeys(list[len(exchanges)], exchanges) // the first executor after the receivers
	if err != nil {
		return nil, err
	}
	for i, side := range exchanges {
		read, err := x.inputRequest(ctx, side.Reader)
		if err != nil {
			return nil, err
		}
		req.Inputs, req.Order = append(req.Inputs, ExchangeInput{read, keys[i], types}), append(req.Order, i)
	}
	if j := p.Joins(); len(j) > 0 && !j[len(j)-1].BuildLeft {
		slices.Reverse(req.Order) // the build side comes first
	}
	return req, nil
}

// exchangeKeys returns the partitioning keys of each input of above, a join or aggregation, and the types in which they are hashed.
func (o *opener) exchangeKeys(
	above *tipb.Executor, inputs []*physical.Exchange,
) (keys [][]*tipb.Expr, types []*tipb.FieldType, err error) {
	if above.Join == nil {
		types, err = executor.KeyTypes(above.Aggregation.GroupBy, inputs[0].Types(), o.env)
		return [][]*tipb.Expr{above.Aggregation.GroupBy}, types, err
	}
	types, err = executor.ExchangeTypes(above.Join, inputs[0].Types(), inputs[1].Types(), o.env)
	return [][]*tipb.Expr{above.Join.LeftJoinKeys, above.Join.RightJoinKeys}, types, err
}

// errTooLarge reports that the build side of a broadcast join below an exchange exceeds the broadcast limits.
var errTooLarge = errors.New("planner: a build side below an exchange is too large")

// inputRequest returns the request that reads one input of the exchange. It first evaluates the build sides of the input's
// broadcast joins.
func (x *exchangeOp) inputRequest(ctx context.Context, r *physical.Reader) (*ReadRequest, error) {
	if len(r.Joins()) == 0 {
		return x.o.request(r, r.Child, r.Cols, nil)
	}
	side := x.o.broadcastRead(r)
	x.sides = append(x.sides, side)
	sub, cut, _, err := side.gatherAll(ctx)
	if err != nil {
		return nil, err
	}
	if cut != r.Child || side.done { // the fallback in the gateway evaluates the build sides again
		return nil, errTooLarge
	}
	return sub.request(r, r.Child, r.Cols, nil)
}

// runExchangeLocally runs the pushed plan of p in the gateway, which reads the inputs of the exchanges itself.
func (o *opener) runExchangeLocally(p *physical.Reader) (executor.Operator, error) {
	sub := *o
	sub.leaves = map[*tipb.Executor]func() (executor.Operator, error){}
	root, err := sub.withInputs(p.Child)
	if err != nil {
		return nil, err
	}
	return sub.runPushed(p, root, false)
}

// withInputs converts a pushed plan to tipb, with the reader of each exchange as a leaf.
func (o *opener) withInputs(p physical.Node) (*tipb.Executor, error) {
	switch p := p.(type) {
	case *physical.Exchange:
		return o.leaf(nil, func() (executor.Operator, error) { return o.open(p.Reader) }), nil
	case *physical.Join:
		left, err := o.withInputs(p.Left)
		if err != nil {
			return nil, err
		}
		right, err := o.withInputs(p.Right)
		if err != nil {
			return nil, err
		}
		return o.joinOf(p, left, right)
	}
	child, err := o.withInputs(p.Inputs()[0])
	if err != nil {
		return nil, err
	}
	return o.describe(p, child)
}

// exchangeSite is pushedSite for an exchange, which counts as the last executor of its reader's plan, and for the exchange's input.
// It returns nil for other operators.
func exchangeSite(p, input physical.Node) *site {
	if x, ok := input.(*physical.Exchange); ok {
		return &site{x.Reader, dagPlace(x.Reader.Child) + 1}
	}
	if x, ok := p.(*physical.Exchange); ok {
		return &site{x.Reader, dagPlace(input)}
	}
	return nil
}

// perStoreText formats, for EXPLAIN ANALYZE, the rows that each store produced in the executor at position at. It returns "" if the
// reader has no exchange.
func (r *ReaderStats) perStoreText(at int) string {
	if r == nil || len(r.Shares) == 0 {
		return ""
	}
	var parts []string
	for _, store := range slices.Sorted(maps.Keys(r.Shares)) {
		share, place := r.Shares[store], r.place(at)
		if place < 0 || place >= len(share.Rows) {
			continue
		}
		text := fmt.Sprintf("%d: %d rows", store, share.Rows[place])
		if place == len(share.Rows)-1 && share.Sent > 0 {
			text += ", " + formatBytes(int64(share.Sent)) + " sent"
		}
		parts = append(parts, text)
	}
	return ", stores:{" + strings.Join(parts, "; ") + "}"
}
