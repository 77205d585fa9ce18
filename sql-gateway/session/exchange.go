package session

import (
	"context"
	"errors"
	"strconv"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/storage/kvclient"
)

// errOwnWrites says that the stores do not have all rows that a statement sees.
var errOwnWrites = errors.New("the transaction has changed rows that the stores would exchange")

// enforcesExchange reports whether stores are to exchange rows even where that does not pay.
func (e *execution) enforcesExchange() bool {
	value, _ := e.s.sysVar("tidb_enforce_mpp", false)
	return value == "ON" || value == "1"
}

// exchangeStores is the number of stores that may exchange the rows of a statement. Stores that share the gateway's processors do so only if that is enforced.
func (f functions) exchangeStores() string {
	n, apart := f.e.s.srv.client.ExchangeStores(f.e.ctx)
	if !apart && !f.e.enforcesExchange() {
		n = 0
	}
	return strconv.Itoa(n)
}

// Exchange implements planner.Exchanger.
func (r reader) Exchange(ctx context.Context, req *planner.ExchangeRequest) (executor.Operator, error) {
	txn, err := r.e.transaction(ctx)
	if err != nil {
		return nil, err
	}
	whole := &planner.ReadRequest{DAG: req.DAG, Fields: req.Fields, Stats: req.Stats}
	m := &measuredExchange{}
	out := &distsql.ExchangeRequest{Request: *m.request(r, txn.Txn, whole), Order: req.Order}
	out.OneStore = r.e.enforcesExchange()
	for _, in := range req.Inputs {
		if err := tables(r).checkAge(in.Table); err != nil {
			return nil, err
		}
		for _, kr := range in.Ranges {
			if txn.HasWrites(kr) {
				return nil, errOwnWrites
			}
		}
		read := m.request(r, txn.Txn, in.ReadRequest)
		read.Env = nil // joins with rows that a store has no room for are not made up for here
		out.Inputs = append(out.Inputs, distsql.ExchangeInput{Request: *read, Keys: in.Keys, Types: in.Types})
	}
	m.Operator, err = distsql.Exchange(ctx, r.e.s.srv.client, out)
	return m, err
}

// measuredExchange hands the statistics of an exchange, and of its inputs, to EXPLAIN ANALYZE when it is over.
type measuredExchange struct {
	executor.Operator
	from []*distsql.Stats
	to   []*planner.ReaderStats
}

func (m *measuredExchange) request(r reader, txn *kvclient.Txn, req *planner.ReadRequest) *distsql.Request {
	out := r.request(txn, req)
	if g := r.e.s.groups.running.Load(); g != nil {
		out.Governor = g
	}
	if req.Stats != nil {
		out.Stats = new(distsql.Stats)
		m.from, m.to = append(m.from, out.Stats), append(m.to, req.Stats)
	}
	return out
}

func (m *measuredExchange) Close() error {
	err := m.Operator.Close()
	for i, from := range m.from {
		addStats(m.to[i], from)
	}
	return err
}
