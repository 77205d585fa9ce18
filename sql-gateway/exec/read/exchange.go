package read

import (
	"context"
	"errors"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/storage/kvclient"
)

// errOwnWrites means that an exchange cannot run, because the overlay of one of its scans is not sent to the stores.
var errOwnWrites = errors.New("the transaction has changed rows that the stores would exchange")

// enforcesExchange reports whether tidb_enforce_mpp forces an exchange between stores regardless of its cost.
func (r *Reader) enforcesExchange() bool { return r.Vars.On("tidb_enforce_mpp") }

// ExchangeStores returns the number of stores that may take part in an exchange. If all stores run in the gateway's process and so
// share its CPUs, the number is 0 unless the exchange is enforced.
func (r *Reader) ExchangeStores() int {
	n, remote := r.Client.ExchangeStores(r.Context)
	if !remote && !r.enforcesExchange() {
		return 0
	}
	return n
}

// Exchange implements exec.Exchanger.
func (r *Reader) Exchange(ctx context.Context, opts distsql.ExchangeOptions) (exec.Exchange, error) {
	if err := r.Admit(ctx); err != nil {
		return nil, err
	}
	txn, err := r.Transaction(ctx)
	if err != nil {
		return nil, err
	}
	if opts.Repeated && r.Replicas(0) == kvclient.FromAnyStale { // such a read must not wait for leaders
		return nil, distsql.ErrNoExchange
	}
	opts.Enforced, opts.TS = r.enforcesExchange(), txn.ReadTS()
	x, err := distsql.NewExchange(ctx, r.Client, opts)
	if err != nil {
		return nil, err
	}
	return &exchange{Exchange: x, r: r, txn: txn}, nil
}

// exchange adds the statement's transaction and settings to the requests of an MPP query. On Close it adds their statistics to
// those of EXPLAIN ANALYZE.
type exchange struct {
	*distsql.Exchange
	r    *Reader
	txn  *transaction.Transaction
	from []*distsql.Stats
	to   []*exec.ReaderStats
}

func (x *exchange) request(req *exec.ReadRequest) *distsql.Request {
	out := x.r.request(x.txn.Txn, req)
	out.Env = nil // the whole exchange falls back to the gateway, not a single request
	if req.Stats != nil {
		out.Stats = distsql.NewStats(req.Stats.Now)
		x.from, x.to = append(x.from, out.Stats), append(x.to, req.Stats)
	}
	return out
}

// Start implements exec.Exchange.
func (x *exchange) Start(req *exec.ReadRequest, opts distsql.StageOptions, to *distsql.Destination) (*distsql.Stage, error) {
	return x.Exchange.Start(x.request(req), opts, to)
}

// Scan implements exec.Exchange.
func (x *exchange) Scan(ctx context.Context, req *exec.ReadRequest, to *distsql.Destination) error {
	if req.Table.Files != nil {
		return x.scanFiles(ctx, req, to)
	}
	if x.r.isConsistentRead(req) {
		return errConsistentRead
	}
	if err := x.r.checkSchemaTS(req.Table); err != nil {
		return err
	}
	o, err := x.r.overlayOf(ctx, x.txn, req)
	if err != nil {
		return err
	}
	if len(o.patch) > 0 || o.cached != nil {
		return errOwnWrites
	}
	writes, ok := o.writes(req.Ranges, x.r.sendable(dag.MaxWriteBytes))
	if !ok {
		return errOwnWrites
	}
	if _, err := x.r.collect(ctx, req, false); err != nil {
		return err
	}
	dreq := x.request(req)
	if len(writes) > 0 {
		optimization.OwnWritesPushdown.Applied()
		dreq.Writes, dreq.From = writes, kvclient.FromLeader
	}
	return x.Exchange.Scan(dreq, to)
}

// Close implements exec.Exchange.
func (x *exchange) Close() error {
	err := x.Exchange.Close()
	for i, from := range x.from {
		addStats(x.to[i], from)
	}
	return err
}
