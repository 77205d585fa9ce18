package session

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/storage/kvclient"
)

// reader supplies rows to a plan's operators from the stores, the transaction's buffered writes, and information_schema.
type reader struct{ e *execution }

var _ planner.Runtime = reader{}

// Env implements planner.Runtime.
func (r reader) Env() *executor.Env { return &r.e.env }

// Read implements planner.Runtime. It normally pushes the DAG down to the stores. The transaction's buffered writes in the
// ranges are sent with it. Where that does not pay, the same DAG runs in the gateway over the merged view of buffer and snapshot.
// It also runs in the gateway if it reads individual records, which are fetched with point gets.
func (r reader) Read(ctx context.Context, req *planner.ReadRequest) (executor.Operator, error) {
	if err := tables(r).checkSchemaTS(req.Table); err != nil {
		return nil, err
	}
	if view := r.e.views.patched(req.Table); view != nil {
		return r.readPatched(ctx, req, view)
	}
	if len(req.Records) > 0 && req.Stats == nil {
		from, err := r.recordGetter(ctx, req.Alone && len(req.Records) == 1)
		if err != nil {
			return nil, err
		}
		return r.readLocally(req, func(desc bool) pairIterator { return record.Read(ctx, from, req.Records, desc) })
	}
	if err := r.e.admitRead(ctx, req); err != nil {
		return nil, err
	}
	txn, err := r.e.transaction(ctx)
	if err != nil {
		return nil, err
	}
	corrections, err := r.indexCorrections(ctx, txn, req)
	if err != nil {
		return nil, err
	}
	if len(corrections) > 0 {
		return r.readCorrected(ctx, txn.Txn, req, corrections)
	}
	if txn.Serializable() && mayStopEarly(req) {
		return r.readMerged(ctx, txn.Txn, req, req.Ranges)
	}
	budget := r.writeBudget(req)
	if budget > 0 && r.needsPaging(txn.Txn, req) {
		return r.readPages(ctx, txn.Txn, req)
	}
	writes, ok := r.writesToSend(txn.Txn, req.Ranges, budget)
	if !ok {
		return r.readMerged(ctx, txn.Txn, req, req.Ranges)
	}
	dreq := r.governedRequest(txn.Txn, req)
	dreq.Writes = writes
	return r.pushDown(ctx, dreq, req.Stats)
}

// mayStopEarly reports whether req is expected to read only a few rows, such as the first of a long range. A serializable
// transaction runs it in the gateway, where it learns how far the scan has come. Otherwise all of the range would count as read.
func mayStopEarly(req *planner.ReadRequest) bool {
	return req.Scanned <= localScanRows && len(req.Ranges) <= localScanRanges && passesRows(req.DAG) && !limitsGroups(req.DAG)
}

// readCorrected reads an index with corrections. That happens in the gateway, unless the stores would seek past most keys.
func (r reader) readCorrected(
	ctx context.Context, txn *kvclient.Txn, req *planner.ReadRequest, corrections map[string][]byte,
) (executor.Operator, error) {
	if limitsGroups(req.DAG) {
		if writes, ok := r.correctedWrites(txn, req, corrections); ok {
			dreq := r.governedRequest(txn, req)
			dreq.Writes = writes
			return r.pushDown(ctx, dreq, req.Stats)
		}
	}
	return r.readLocally(req, func(desc bool) pairIterator {
		return record.Correct(&rangeIterator{ctx: ctx, txn: txn, ranges: req.Ranges, desc: desc}, corrections, desc)
	})
}

// readMerged runs the DAG of req in the gateway, over ranges of the merged view of buffer and snapshot.
func (r reader) readMerged(
	ctx context.Context, txn *kvclient.Txn, req *planner.ReadRequest, ranges []kvclient.KeyRange,
) (executor.Operator, error) {
	return r.readLocally(req, func(desc bool) pairIterator { return &rangeIterator{ctx: ctx, txn: txn, ranges: ranges, desc: desc} })
}

// pushDown sends a request to the stores. Its statistics are added to stats, unless that is nil.
func (r reader) pushDown(ctx context.Context, dreq *distsql.Request, stats *planner.ReaderStats) (executor.Operator, error) {
	if stats == nil {
		return distsql.Select(ctx, r.e.s.srv.client, dreq)
	}
	dreq.Stats = new(distsql.Stats)
	op, err := distsql.Select(ctx, r.e.s.srv.client, dreq)
	if err != nil {
		return nil, err
	}
	return &measuredOperator{op, dreq.Stats, stats}, nil
}

// Find implements exec.Finder.
func (r reader) Find(ctx context.Context, req *planner.FindRequest) (*distsql.Found, error) {
	if err := tables(r).checkSchemaTS(req.Table); err != nil {
		return nil, err
	}
	txn, err := r.e.transaction(ctx)
	if err != nil {
		return nil, err
	}
	if txn.Serializable() { // it has to know which records are read
		return nil, nil
	}
	if writesRecords(txn, req.Table) || slices.ContainsFunc(req.Ranges, txn.HasWrites) {
		return nil, nil
	}
	dreq := r.governedRequest(txn.Txn, &req.ReadRequest)
	if req.Stats != nil {
		dreq.Stats = new(distsql.Stats)
		defer addStats(req.Stats, dreq.Stats)
	}
	return distsql.LookUp(ctx, r.e.s.srv.client, dreq, req.Entries)
}

// Seeks implements exec.Seeker. The uncommitted writes in ranges must be few enough to be sent along.
func (r reader) Seeks(ctx context.Context, ranges []kvclient.KeyRange) (bool, error) {
	txn, err := r.e.transaction(ctx)
	if err != nil {
		return false, err
	}
	_, ok := r.writesToSend(txn.Txn, ranges, minWriteBudget)
	return ok, nil
}

// governedRequest builds a request that is subject to the limits of the statement's resource group.
func (r reader) governedRequest(txn *kvclient.Txn, req *planner.ReadRequest) *distsql.Request {
	dreq := r.request(txn, req)
	if g := r.e.s.groups.running.Load(); g != nil {
		dreq.Governor = pausingGovernor{g, r.e.admission}
	}
	return dreq
}

// fewRows is the estimated row count up to which a request is marked as small; see distsql.Request.Few.
const fewRows = 2000

func (r reader) request(txn *kvclient.Txn, req *planner.ReadRequest) *distsql.Request {
	r.e.s.srv.splitter.note(req)
	txn.TrackRead(req.Ranges...)
	out := &distsql.Request{
		DAG: req.DAG, Given: req.Given, Fields: req.Fields, Ranges: req.Ranges, TS: txn.ReadTS(), From: r.readFrom(resultSize(req)),
		KeepOrder: req.KeepOrder, Desc: req.Desc, Few: req.Rows <= fewRows,
		Concurrency: int(r.e.s.vars.At(sysvar.TiDBDistSQLScanConcurrency).Int),
		Memory:      r.e.env.Memory,
		Admission:   r.e,
		Env:         &r.e.env,
		Warn:        r.warn,
		Tally:       r.e.tallyOf(req.Table),
		LookedUp:    req.LookedUp,
	}
	if req.Warn != nil {
		out.Warn = req.Warn
	}
	if len(req.Keyed) > 0 { // stores in this process share one hash table
		out.AlwaysSplit = !r.e.expr.Enabled(optimization.SizeThresholds)
		if _, remote := r.e.s.srv.client.ExchangeStores(r.e.ctx); remote || out.AlwaysSplit {
			out.Keyed, out.KeyPrefix = req.Keyed, req.KeyPrefix
		}
	}
	return out
}

// warn records warnings from the stores. It is safe for concurrent use.
func (r reader) warn(list []*tipb.Error) {
	stored := &r.e.storeWarnings
	stored.Lock()
	defer stored.Unlock()
	room := maxWarnings - len(stored.list)
	stored.list = append(stored.list, list[:min(len(list), room)]...)
}

// resultSize estimates the size in bytes of the stores' response.
func resultSize(req *planner.ReadRequest) float64 {
	var width uint64
	for _, ft := range req.Fields {
		width += infoschema.AverageWidth(ft)
	}
	return req.Rows * float64(width)
}

// readFrom chooses the replicas for a read of size bytes, according to tidb_replica_read. Statements that modify or lock rows
// always read from leaders.
func (r reader) readFrom(size float64) kvclient.ReadFrom {
	if r.e.s.txn.Historical() {
		return kvclient.FromAnyStale
	}
	if _, ok := r.e.node.(*ast.SelectStmt); !ok || r.e.locks {
		return kvclient.FromLeader
	}
	vars := r.e.s.vars
	switch vars.At(sysvar.TiDBReplicaRead).Text {
	case "follower":
		return kvclient.FromFollower
	case "leader-and-follower":
		return kvclient.FromAny
	case "closest-replicas":
		return kvclient.FromClosest
	case "closest-adaptive":
		if size >= float64(vars.At(sysvar.TiDBAdaptiveClosestReadThreshold).Int) {
			return kvclient.FromClosest
		}
		return kvclient.FromLeader
	case "prefer-leader":
		return kvclient.PreferLeader
	case "learner":
		return kvclient.FromLearner
	default:
		return kvclient.FromLeader
	}
}

// measuredOperator wraps the operator of a store request. On Close it adds the request's statistics to those of EXPLAIN ANALYZE.
type measuredOperator struct {
	executor.Operator
	from *distsql.Stats
	to   *planner.ReaderStats
}

func (m *measuredOperator) Close() error {
	err := m.Operator.Close()
	addStats(m.to, m.from)
	return err
}

// addStats adds the execution statistics of one request to a reader's statistics.
func addStats(to *planner.ReaderStats, from *distsql.Stats) {
	to.Tasks += from.Tasks
	to.Add(from.Executors)
	if n := from.Tasks; n > 0 {
		to.Detail = fmt.Sprintf("max: %s, min: %s, avg: %s, tot_proc_keys: %d, tot_keys: %d", planner.FormatTime(from.TaskMax),
			planner.FormatTime(from.TaskMin), planner.FormatTime(from.TaskTotal/time.Duration(n)), from.ProcessedKeys, from.TotalKeys)
	}
	to.Shares.Merge(from.Shares)
}

// Virtual implements planner.Runtime.
func (r reader) Virtual(ctx context.Context, t *schema.Table, filter schema.NameFilter) (executor.Operator, error) {
	src := source(r)
	if err := src.checkProcess(t); err != nil {
		return nil, err
	}
	rows, err := infoschema.Rows(ctx, t, src, filter)
	if err != nil {
		return nil, err
	}
	types := make([]*tipb.FieldType, len(t.Columns))
	for i, c := range t.Columns {
		types[i] = c.Type
	}
	b, err := infoschema.Batch(types, rows)
	if err != nil || b.Rows == 0 {
		return executor.NewValues(types), err
	}
	return executor.NewValues(types, b), nil
}
