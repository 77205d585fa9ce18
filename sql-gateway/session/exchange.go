package session

import (
	"context"
	"errors"
	"strconv"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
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
		if err := tables(r).checkSchemaTS(in.Table); err != nil {
			return nil, err
		}
		corrections, err := r.indexCorrections(ctx, txn, in.ReadRequest)
		if err != nil {
			return nil, err
		}
		writes, ok := r.writesToSend(txn.Txn, in.Ranges, dag.MaxWriteBytes)
		if !ok || len(corrections) > 0 {
			return nil, errOwnWrites
		}
		read := m.request(r, txn.Txn, in.ReadRequest)
		if len(writes) > 0 { // only the leaders' stores run tasks, which shows that they accept writes
			read.Writes, read.From = writes, kvclient.FromLeader
		}
		read.Env = nil // no gateway fallback for joins that exceed a store's memory
		out.Inputs = append(out.Inputs, distsql.ExchangeInput{Request: *read, Keys: in.Keys, Types: in.Types})
	}
	m.Operator, err = distsql.Exchange(ctx, r.e.s.srv.client, out)
	return m, err
}

// measuredExchange wraps an exchange operator. On Close it adds the statistics of the exchange and its inputs to those of EXPLAIN
// ANALYZE.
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
