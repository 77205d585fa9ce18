package session

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/storage/kvclient"
)

// reader is where the operators of a plan get rows from: the stores, the transaction's own writes, and information_schema.
type reader struct{ e *execution }

var _ planner.Runtime = reader{}

// Env implements planner.Runtime.
func (r reader) Env() *executor.Env { return &r.e.env }

// Read implements planner.Runtime. The DAG goes to the stores unless the transaction has written in the ranges: then
// the very same DAG runs here, over the transaction's merged view. So does that of a single record, which a get reads.
func (r reader) Read(ctx context.Context, req *planner.ReadRequest) (executor.Operator, error) {
	if err := tables(r).checkAge(req.Table); err != nil {
		return nil, err
	}
	if len(req.Records) > 0 && req.Stats == nil {
		from, err := r.records(ctx, req.Alone && len(req.Records) == 1)
		if err != nil {
			return nil, err
		}
		return r.readHere(req, func(desc bool) pairs { return record.Read(ctx, from, req.Records, desc) })
	}
	txn, err := r.e.transaction(ctx)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(req.Ranges, txn.HasWrites) {
		return r.readHere(req, func(desc bool) pairs { return &chain{ctx: ctx, txn: txn.Txn, ranges: req.Ranges, desc: desc} })
	}
	dreq := r.governed(txn.Txn, req)
	if req.Stats == nil {
		return distsql.Select(ctx, r.e.s.srv.client, dreq)
	}
	dreq.Stats = new(distsql.Stats)
	op, err := distsql.Select(ctx, r.e.s.srv.client, dreq)
	if err != nil {
		return nil, err
	}
	return &measured{op, dreq.Stats, req.Stats}, nil
}

// Find implements exec.Finder.
func (r reader) Find(ctx context.Context, req *planner.FindRequest) (*distsql.Found, error) {
	if err := tables(r).checkAge(req.Table); err != nil {
		return nil, err
	}
	txn, err := r.e.transaction(ctx)
	if err != nil {
		return nil, err
	}
	records := tablekey.RecordRange(req.Table.ID)
	if txn.HasWrites(kvclient.KeyRange{Start: records.Start, End: records.End}) || slices.ContainsFunc(req.Ranges, txn.HasWrites) {
		return nil, nil
	}
	dreq := r.governed(txn.Txn, &req.ReadRequest)
	if req.Stats != nil {
		dreq.Stats = new(distsql.Stats)
		defer addStats(req.Stats, dreq.Stats)
	}
	return distsql.LookUp(ctx, r.e.s.srv.client, dreq, req.Entries)
}

// governed is a request within the limits of the session's resource group.
func (r reader) governed(txn *kvclient.Txn, req *planner.ReadRequest) *distsql.Request {
	dreq := r.request(txn, req)
	if g := r.e.s.groups.running.Load(); g != nil {
		dreq.Governor = g
	}
	return dreq
}

// fewRows is how many rows are read before the first is used.
const fewRows = 2000

func (r reader) request(txn *kvclient.Txn, req *planner.ReadRequest) *distsql.Request {
	return &distsql.Request{
		DAG: req.DAG, Given: req.Given, Fields: req.Fields, Ranges: req.Ranges, TS: txn.ReadTS(), From: r.replicas(resultSize(req)),
		KeepOrder: req.KeepOrder, Desc: req.Desc, Few: req.Rows <= fewRows,
		Concurrency: int(r.e.s.vars.At(sysvar.TiDBDistSQLScanConcurrency).Int),
		Memory:      r.e.env.Memory,
		Env:         &r.e.env,
		Warn:        r.warn,
		Tally:       &r.e.m.tally,
	}
}

// warn may be called by several goroutines.
func (r reader) warn(list []*tipb.Error) {
	remote := &r.e.remote
	remote.Lock()
	defer remote.Unlock()
	room := maxWarnings - len(remote.list)
	remote.list = append(remote.list, list[:min(len(list), room)]...)
}

// resultSize estimates the bytes that the stores give.
func resultSize(req *planner.ReadRequest) float64 {
	var width uint64
	for _, ft := range req.Fields {
		width += infoschema.AverageWidth(ft)
	}
	return req.Rows * float64(width)
}

// replicas says whom the statement reads so many bytes from, as tidb_replica_read wants it. What changes or locks rows asks leaders.
func (r reader) replicas(size float64) kvclient.ReadFrom {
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

// measured hands the statistics of a request to EXPLAIN ANALYZE when the request is over.
type measured struct {
	executor.Operator
	from *distsql.Stats
	to   *planner.ReaderStats
}

func (m *measured) Close() error {
	err := m.Operator.Close()
	addStats(m.to, m.from)
	return err
}

// addStats adds what the stores did for one request.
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
func (r reader) Virtual(ctx context.Context, t *schema.Table, names map[string][]string) (executor.Operator, error) {
	src := source(r)
	if err := src.checkProcess(t); err != nil {
		return nil, err
	}
	rows, err := infoschema.Rows(ctx, t, src, names)
	if err == nil && infoschema.LocalName(t) != "" {
		var others []infoschema.Row
		others, err = src.peerRows(ctx, t)
		rows = append(rows, others...)
	}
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
