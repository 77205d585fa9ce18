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
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
)

// Exchanger is a Runtime whose stores can exchange rows.
type Exchanger interface {
	// Exchange begins an MPP query. An error, also of its methods, may mean that the stores are unable to run it.
	Exchange(ctx context.Context, opts distsql.ExchangeOptions) (Exchange, error)
}

// Exchange is a distsql.Exchange in the statement's transaction.
type Exchange interface {
	Start(req *ReadRequest, receivers int, to *distsql.Destination) (*distsql.Stage, error)
	Scan(ctx context.Context, req *ReadRequest, to *distsql.Destination) error
	Results() executor.Operator
	Close() error
}

// exchangeOp runs a reader whose pushed plan is a stage, together with all stages and scans that send rows to it:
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
	// query runs the stages. It is nil after a fallback.
	query *stageDriver
}

// bufferBytes is the size of the result prefix that is buffered before the first row is returned.
const bufferBytes = 8 << 20

func (x *exchangeOp) Fields() []*tipb.FieldType { return x.p.Types() }

func (x *exchangeOp) Close() error {
	x.release()
	op, query := x.op, x.query
	x.op, x.query = nil, nil
	switch {
	case query != nil: // op belongs to it
		return query.close()
	case op != nil:
		return op.Close()
	}
	return nil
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

func (x *exchangeOp) start(ctx context.Context) (err error) {
	x.query = new(stageDriver)
	if x.op, err = x.query.run(ctx, x.o, x.p); err == nil {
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
	local := *x.o
	local.noExchange = true
	x.op, err = local.openStageLocally(x.p)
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

// openStageLocally runs the pushed plan of p in the gateway, which reads the inputs of the exchanges itself.
func (o *opener) openStageLocally(p *physical.Reader) (executor.Operator, error) {
	op, err := o.open(p.Child)
	if err != nil {
		return nil, err
	}
	pick := &PickOp{Operator: op, Types: p.Types()}
	for _, at := range placesOf(p.Cols, p.Child) {
		pick.Offsets = append(pick.Offsets, int(at))
	}
	return pick, nil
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
