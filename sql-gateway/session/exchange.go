package session

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/storage/kvclient"
)

// errOwnWrites means that an exchange cannot run, because the transaction's buffered writes are not sent to the stores.
var errOwnWrites = errors.New("the transaction has changed rows that the stores would exchange")

// enforcesExchange reports whether tidb_enforce_mpp forces an exchange between stores regardless of its cost.
func (e *execution) enforcesExchange() bool {
	value, _ := e.s.sysVar("tidb_enforce_mpp", false)
	return value == "ON" || value == "1"
}

// exchangeStores returns, as text, the number of stores that may take part in an exchange. If all stores run in the gateway's
// process and so share its CPUs, the number is 0 unless the exchange is enforced.
func (f functions) exchangeStores() string {
	n, remote := f.e.s.srv.client.ExchangeStores(f.e.ctx)
	if !remote && !f.e.enforcesExchange() {
		n = 0
	}
	return strconv.Itoa(n)
}

// Exchange implements planner.Exchanger.
func (r reader) Exchange(ctx context.Context, opts distsql.ExchangeOptions) (planner.Exchange, error) {
	if err := r.e.Admit(ctx); err != nil {
		return nil, err
	}
	txn, err := r.e.transaction(ctx)
	if err != nil {
		return nil, err
	}
	if opts.Repeated && r.readFrom(0) == kvclient.FromAnyStale { // such a read must not wait for leaders
		return nil, distsql.ErrNoExchange
	}
	opts.OneStore, opts.TS = r.e.enforcesExchange(), txn.ReadTS()
	for _, ranges := range opts.Ranges {
		opts.HasWrites = opts.HasWrites || slices.ContainsFunc(ranges, txn.HasWrites)
	}
	x, err := distsql.NewExchange(ctx, r.e.s.srv.client, opts)
	if err != nil {
		return nil, err
	}
	return &exchange{Exchange: x, r: r, txn: txn}, nil
}

// exchange adds the statement's transaction and settings to the requests of an MPP query. On Close it adds their statistics to
// those of EXPLAIN ANALYZE.
type exchange struct {
	*distsql.Exchange
	r    reader
	txn  *transaction.Transaction
	from []*distsql.Stats
	to   []*planner.ReaderStats
}

func (x *exchange) request(req *planner.ReadRequest) *distsql.Request {
	out := x.r.governedRequest(x.txn.Txn, req)
	out.Env = nil // the whole exchange falls back to the gateway, not a single request
	if req.Stats != nil {
		out.Stats = new(distsql.Stats)
		x.from, x.to = append(x.from, out.Stats), append(x.to, req.Stats)
	}
	return out
}

// Start implements planner.Exchange.
func (x *exchange) Start(req *planner.ReadRequest, opts distsql.StageOptions, to *distsql.Destination) (*distsql.Stage, error) {
	return x.Exchange.Start(x.request(req), opts, to)
}

// Scan implements planner.Exchange.
func (x *exchange) Scan(ctx context.Context, req *planner.ReadRequest, to *distsql.Destination) error {
	if err := tables(x.r).checkSchemaTS(req.Table); err != nil {
		return err
	}
	corrections, err := x.r.indexCorrections(ctx, x.txn, req)
	if err != nil {
		return err
	}
	writes, ok := x.r.writesToSend(x.txn.Txn, req.Ranges, dag.MaxWriteBytes)
	if !ok || len(corrections) > 0 || x.r.e.views.patched(req.Table) != nil {
		return errOwnWrites
	}
	read := x.request(req)
	if len(writes) > 0 { // only the leaders' stores run tasks, which shows that they accept writes
		read.Writes, read.From = writes, kvclient.FromLeader
	}
	return x.Exchange.Scan(read, to)
}

// Close implements planner.Exchange.
func (x *exchange) Close() error {
	err := x.Exchange.Close()
	for i, from := range x.from {
		addStats(x.to[i], from)
	}
	return err
}
