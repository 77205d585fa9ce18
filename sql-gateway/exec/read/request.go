package read

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/exec/admission"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/storage/kvclient"
)

// fewRows is the estimated row count up to which a request is marked as small; see distsql.Request.Few.
const fewRows = 2000

// request builds the request to the stores for req, and counts its ranges as read by txn.
func (r *Reader) request(txn *kvclient.Txn, req *exec.ReadRequest) *distsql.Request {
	if req.Table == nil || req.Table.Files == nil {
		r.NoteScan(req)
		txn.Internal().TrackRead(req.Ranges...)
	}
	out := &distsql.Request{
		DAG: req.DAG, Given: req.Given, Fields: req.Fields, Ranges: req.Ranges, TS: txn.ReadTS(), From: r.Replicas(resultSize(req)),
		KeepOrder: req.KeepOrder, Desc: req.Desc, Few: req.Rows <= fewRows, Prepared: req.Prepared,
		Concurrency:  int(r.Vars.At(sysvar.TiDBDistSQLScanConcurrency).Int),
		Memory:       r.Exec.Memory,
		Admission:    r,
		Unrepeatable: r.Unrepeatable,
		Env:          req.Stats.Env(r.Exec),
		Warn:         r.warn,
		Tally:        r.tallyOf(req.Table),
		LookedUp:     req.LookedUp,
		ManyGroups:   r.hasManyGroups(req),
	}
	if g := r.Group.Load(); g != nil {
		out.Governor = pausingGovernor{g, r.Ticket}
	}
	if req.Warn != nil {
		out.Warn = req.Warn
	}
	if len(req.Keyed) > 0 { // stores in this process share one hash table
		out.AlwaysSplit = !r.enabled(optimization.SizeThresholds)
		if _, remote := r.Client.ExchangeStores(r.Context); remote || out.AlwaysSplit {
			out.Keyed, out.KeyPrefix = req.Keyed, req.KeyPrefix
		}
	}
	return out
}

// batchRowsPerGroup is the estimated size of groups from which they recur in the regions of a store. Smaller ones stay with one
// request for each region, whose rows can be merged while others are running.
const batchRowsPerGroup = 4

// hasManyGroups returns distsql.Request.ManyGroups.
func (r *Reader) hasManyGroups(req *exec.ReadRequest) bool {
	many := req.Rows > fewRows && req.Scanned >= batchRowsPerGroup*req.Rows
	return (many || !r.enabled(optimization.SizeThresholds)) && r.enabled(optimization.ParallelAggregation)
}

// scanRequest is request for a read whose rows return to the gateway. The node's own replicas may serve a small one. Large ones
// stay with the leaders, which spreads them over the stores.
func (r *Reader) scanRequest(txn *kvclient.Txn, req *exec.ReadRequest) *distsql.Request {
	out := r.request(txn, req)
	if out.From == kvclient.FromLeader && max(req.Rows, req.Scanned) <= largeReadRows {
		out.From = txn.Internal().Replicas()
	}
	return out
}

// resultSize estimates the size in bytes of the stores' response.
func resultSize(req *exec.ReadRequest) float64 {
	var width uint64
	for _, ft := range req.Fields {
		width += infoschema.AverageWidth(ft)
	}
	return req.Rows * float64(width)
}

// Replicas chooses the replicas for a read of size bytes, according to tidb_replica_read. Statements that modify or lock rows
// always read from leaders.
func (r *Reader) Replicas(size float64) kvclient.ReadFrom {
	if r.State.Historical() {
		return kvclient.FromAnyStale
	}
	if !r.Selects || r.Purpose.Locks() {
		return kvclient.FromLeader
	}
	switch r.Vars.At(sysvar.TiDBReplicaRead).Text {
	case "follower":
		return kvclient.FromFollower
	case "leader-and-follower":
		return kvclient.FromAny
	case "closest-replicas":
		return kvclient.FromClosest
	case "closest-adaptive":
		if size >= float64(r.Vars.At(sysvar.TiDBAdaptiveClosestReadThreshold).Int) {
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

// pushDown sends a request to the stores. Its statistics are added to stats, unless that is nil.
func (r *Reader) pushDown(ctx context.Context, dreq *distsql.Request, stats *exec.ReaderStats) (executor.Operator, error) {
	if stats == nil {
		return distsql.Select(ctx, r.Client, dreq)
	}
	dreq.Stats = distsql.NewStats(stats.Now)
	op, err := distsql.Select(ctx, r.Client, dreq)
	if err != nil {
		return nil, err
	}
	return &measuredOperator{op, dreq.Stats, stats}, nil
}

// measuredOperator wraps the operator of a store request. On Close it adds the request's statistics to those of EXPLAIN ANALYZE.
type measuredOperator struct {
	executor.Operator
	from *distsql.Stats
	to   *exec.ReaderStats
}

func (m *measuredOperator) Close() error {
	err := m.Operator.Close()
	addStats(m.to, m.from)
	return err
}

// addStats adds the execution statistics of one request to a reader's statistics.
func addStats(to *exec.ReaderStats, from *distsql.Stats) {
	to.Tasks += from.Tasks
	to.Add(from.Summaries())
	if n := from.Tasks; n > 0 {
		to.Detail = fmt.Sprintf("max: %s, min: %s, avg: %s, tot_proc_keys: %d, tot_keys: %d", exec.FormatTime(from.TaskMax),
			exec.FormatTime(from.TaskMin), exec.FormatTime(from.TaskTotal/time.Duration(n)), from.ProcessedKeys, from.TotalKeys)
	}
	to.Shares.Merge(from.Shares)
	to.Failure = cmp.Or(to.Failure, from.Failure)
}

// largeReadRows is the estimated number of rows above which a read needs admission. Rows that the stores only scan count too,
// because the size of a pushed aggregation or join is hard to estimate.
const largeReadRows = 4096

// Admit implements distsql.Admission.
func (r *Reader) Admit(ctx context.Context) error {
	if r.Ticket == nil {
		return nil
	}
	return r.Ticket.Wait(ctx, r.SetWaitingForMemory)
}

// pausingGovernor counts the delays that a resource group imposes as pauses, so that they do not hold up the admission queue.
type pausingGovernor struct {
	distsql.Governor
	ticket *admission.Ticket // may be nil
}

// Admit implements distsql.Governor.
func (g pausingGovernor) Admit(ctx context.Context) error { return g.paused(ctx, g.Governor.Admit) }

// Yield implements distsql.Governor.
func (g pausingGovernor) Yield(ctx context.Context) error { return g.paused(ctx, g.Governor.Yield) }

func (g pausingGovernor) paused(ctx context.Context, wait func(context.Context) error) error {
	if g.ticket != nil {
		g.ticket.Pause()
		defer g.ticket.Resume()
	}
	return wait(ctx)
}
