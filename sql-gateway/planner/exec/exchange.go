package exec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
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
	Start(req *ReadRequest, opts distsql.StageOptions, to *distsql.Destination) (*distsql.Stage, error)
	Scan(ctx context.Context, req *ReadRequest, to *distsql.Destination) error
	Tasks() int
	Results() []executor.Operator
	Close() error
}

// exchangeOp runs a reader whose pushed plan is a stage, together with all stages and scans that send rows to it:
//
//	Reader(Join(Exchange(Reader(a)), Exchange(Reader(b))))
//
// The rows and warnings of an exchange are held back until all its tasks are complete, because each task depends on all stores. If
// a store dies or a region moves before that, they are discarded, and the exchange is repeated on the stores that then lead the
// regions. If that does not help, or the stores lack memory or a feature, the operator runs the same plan in the gateway, where
// each region's request can be repeated alone. Only a result that exceeds its executor.Holdback is returned before it is complete.
type exchangeOp struct {
	o *opener
	p *physical.Reader
	// merge, if not nil, is the order in which the tasks return their rows, and in which these are merged.
	merge *physical.Sort

	started bool
	held    *executor.Holdback
	rest    executor.Operator // the rows after those of held; nil if there are none
	// query runs the stages, and owns rest. It is nil when they are complete, and after a fallback.
	query *stageDriver
	// warnings are those of the stores in the current attempt.
	warnings pendingWarnings
}

// exchangeAttempts is how often an exchange runs in the stores before the gateway takes over.
const exchangeAttempts = 3

// pendingWarnings collects warnings from concurrent requests.
type pendingWarnings struct {
	mu   sync.Mutex
	list expr.Warnings
}

func (w *pendingWarnings) add(list []*tipb.Error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.list.Merge(&expr.Warnings{List: list, Count: uint64(len(list))})
}

// moveTo adds the warnings to those of a statement.
func (w *pendingWarnings) moveTo(statement *expr.Warnings) {
	w.mu.Lock()
	defer w.mu.Unlock()
	statement.Merge(&w.list)
	w.list.List, w.list.Count = nil, 0
}

func (x *exchangeOp) Fields() []*tipb.FieldType { return x.p.Types() }

func (x *exchangeOp) Close() error {
	err := x.stop()
	if x.held != nil {
		err = errors.Join(err, x.held.Close())
	}
	x.warnings.moveTo(x.o.env.Expr.Warnings)
	return err
}

// stop ends the work that produces x.rest.
func (x *exchangeOp) stop() error {
	rest, query := x.rest, x.query
	x.rest, x.query = nil, nil
	switch {
	case query != nil:
		return query.close()
	case rest != nil:
		return rest.Close()
	}
	return nil
}

func (x *exchangeOp) Next(ctx context.Context) (executor.Batch, error) {
	if !x.started {
		x.started = true
		if err := x.start(ctx); err != nil {
			return executor.Batch{}, err
		}
	}
	b, err := executor.Batch{}, io.EOF
	if x.held != nil {
		b, err = x.held.Next(ctx)
	}
	if errors.Is(err, io.EOF) && x.rest != nil {
		b, err = x.rest.Next(ctx)
	}
	x.warnings.moveTo(x.o.env.Expr.Warnings)
	return b, err
}

func (x *exchangeOp) start(ctx context.Context) (err error) {
	statement := cmp.Or(x.o.env.Expr.Warnings, new(expr.Warnings))
	before := *statement // the gateway evaluates the build sides of broadcast joins in each attempt
	x.warnings.list.Limit = statement.Limit
	for n := range exchangeAttempts {
		err = x.attempt(ctx, n > 0)
		if err == nil || ctx.Err() != nil || !canFallBack(err) {
			return err
		}
		if err := x.Close(); err != nil {
			return err
		}
		if *statement = before; !errors.Is(err, distsql.ErrInterrupted) {
			break
		}
	}
	local := *x.o
	local.noExchange = true
	x.rest, err = local.openStageLocally(x.p)
	return err
}

// attempt runs the exchange, and reads as much of its result as x.held has room for.
func (x *exchangeOp) attempt(ctx context.Context, repeated bool) (err error) {
	o := *x.o
	o.warn = x.warnings.add
	x.query = &stageDriver{repeated: repeated, merge: x.merge}
	if x.rest, err = x.query.run(ctx, &o, x.p); err != nil {
		return err
	}
	pool := &executor.HoldbackPool{Memory: o.env.Memory, Dir: o.stats.reader(x.p).Env(o.env).Spill}
	x.held = pool.NewHoldback(x.p.Types(), int64(x.query.exchange.Tasks())*executor.HoldbackBytes)
	for {
		b, err := x.rest.Next(ctx)
		if errors.Is(err, io.EOF) {
			if o.stats != nil {
				if err := x.query.drain(ctx); err != nil {
					return err
				}
			}
			return x.stop()
		}
		if err != nil {
			return err
		}
		if l, ok := x.rest.(executor.Lasting); !ok || !l.Lasting() || b.Sel != nil {
			b = column.Compact(b)
		}
		if !x.held.Add(b) {
			return nil
		}
	}
}

// canFallBack reports whether the gateway may succeed where the stores failed with err. That excludes evaluation errors other than
// an exceeded memory quota.
func canFallBack(err error) bool {
	evaluation := new(value.Error)
	return !errors.As(err, &evaluation) || evaluation.Code == value.CodeMemoryQuota
}

// mergedStage describes a sort that merges the results of a stage. In the gateway, the stage's plan sorts all rows by itself.
func (o *opener) mergedStage(p *physical.Sort) *tipb.Executor {
	stage := p.Child.(*physical.Reader)
	e := o.leaf(p, func() (executor.Operator, error) {
		if o.noExchange {
			return o.openStageLocally(stage)
		}
		return &exchangeOp{o: o, p: stage, merge: p}, nil
	})
	o.stats.note(stage, e)
	return e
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
