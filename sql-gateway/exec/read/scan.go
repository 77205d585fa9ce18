package read

import (
	"context"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/storage/kvclient"
)

const (
	// A scan of at most localScanRows rows in at most localScanRanges ranges applies its overlay in the gateway, which takes a
	// request or two for each range.
	localScanRows   = 256
	localScanRanges = 4
	// writeBytesPerRow bounds the writes that are sent for each row that a scan is expected to read. It keeps a scan that stops
	// early from sending all writes of a large transaction.
	writeBytesPerRow = 4 << 10
	// minSendBudget is the least budget of a scan that does not prefer the gateway.
	minSendBudget = localScanRows * writeBytesPerRow
	// neverSend is the budget of a scan that runs in the gateway even if its overlay is empty.
	neverSend = -1
)

// scan is a read with its overlay.
type scan struct {
	r       *Reader
	req     *exec.ReadRequest
	overlay overlay
	budget  int              // see sendBudget
	sent    *distsql.Request // the last request to the stores, or nil
	// tracker is not nil if the scan runs in the gateway to tell it how far it has come.
	tracker *transaction.TableSearch
}

// Read implements exec.Runtime.
func (r *Reader) Read(ctx context.Context, req *exec.ReadRequest) (executor.Operator, error) {
	if req.Table.Files != nil {
		return r.readFiles(ctx, req)
	}
	if r.isConsistentRead(req) {
		return r.readConsistently(ctx, req)
	}
	return r.read(ctx, req)
}

// read is Read at the transaction's read timestamp.
func (r *Reader) read(ctx context.Context, req *exec.ReadRequest) (_ executor.Operator, err error) {
	s := scan{r: r, req: req}
	if s.overlay, err = r.begin(ctx, req); err != nil {
		return nil, err
	}
	if s.tracker, err = r.collect(ctx, req, true); err != nil {
		return nil, err
	}
	if s.budget = r.sendBudget(req, &s.overlay); s.tracker != nil {
		s.budget = neverSend
	}
	if s.needsPaging() {
		return readPages(ctx, s)
	}
	return s.open(ctx, req.Ranges)
}

// begin waits until req may be read, and returns its overlay. EXPLAIN ANALYZE scans single records too, for the stores' statistics.
func (r *Reader) begin(ctx context.Context, req *exec.ReadRequest) (o overlay, err error) {
	if len(req.Records) > 0 && req.Stats == nil {
		o.records, err = r.recordGetter(ctx, req.Table, req.Alone && len(req.Records) == 1)
		return o, err
	}
	if err := r.checkSchemaTS(req.Table); err != nil {
		return o, err
	}
	if max(req.Rows, req.Scanned) > largeReadRows {
		if err := r.Admit(ctx); err != nil {
			return o, err
		}
	}
	txn, err := r.transactionFor(ctx, req.Table)
	if err != nil {
		return o, err
	}
	return r.overlayOf(ctx, txn, req)
}

// sendBudget decides where an overlay is applied. A read runs in the stores if its overlay has at most the returned number of
// bytes, and otherwise in the gateway.
func (r *Reader) sendBudget(req *exec.ReadRequest, o *overlay) int {
	few := req.Scanned <= localScanRows && len(req.Ranges) <= localScanRanges && !limitsGroups(req.DAG)
	switch {
	case o.records != nil || o.cached != nil:
		return neverSend
	case few && o.txn.Serializable() && passesRows(req.DAG):
		return neverSend // the gateway learns how far the scan has come; else all of a long range would count as read
	case !r.enabled(optimization.SizeThresholds) || len(req.Ranges) > localScanRanges:
		return r.sendable(dag.MaxWriteBytes)
	case few && !filtersBelowLimit(req.DAG):
		return 0
	}
	return r.sendable(int(min(max(req.Scanned*writeBytesPerRow, minSendBudget), dag.MaxWriteBytes)))
}

// sendable returns budget, or 0 if the statement must not send writes.
func (r *Reader) sendable(budget int) int {
	if !r.enabled(optimization.OwnWritesPushdown) {
		return 0
	}
	return budget
}

// open reads all ranges of the request, or those of a page.
func (s *scan) open(ctx context.Context, ranges []kvclient.KeyRange) (executor.Operator, error) {
	r, req := s.r, s.req
	writes, ok := s.overlay.writes(ranges, s.budget)
	if !ok {
		if s.overlay.cached != nil {
			optimization.MaterializedViewCache.Applied()
		}
		local := distsql.Request{
			DAG: req.DAG, Given: req.Given, Fields: req.Fields, Env: req.Stats.Env(r.Exec),
			Tally: r.tallyOf(req.Table), LookedUp: req.LookedUp,
			Prepared: req.Prepared,
		}
		pairs := s.overlay.pairs(ctx, req, ranges)
		if s.tracker != nil {
			pairs, local.Paced = s.tracker.Scan(pairs, ranges, distsql.ScansBackward(req.DAG)), req.StopsEarly
		}
		return distsql.SelectLocally(&local, pairs)
	}
	if len(writes) > 0 {
		optimization.OwnWritesPushdown.Applied()
	}
	if s.sent == nil {
		s.sent = r.scanRequest(s.overlay.txn, req)
	} else { // all pages have one timestamp, and the tasks of the last one may still use its request
		s.sent = new(*s.sent)
	}
	s.sent.Ranges, s.sent.Writes = ranges, writes
	return r.pushDown(ctx, s.sent, req.Stats)
}

// passesRows reports whether a DAG returns the rows of its scan as it reads them.
func passesRows(plan *tipb.DAGRequest) bool {
	return !slices.ContainsFunc(plan.Executors, func(e *tipb.Executor) bool {
		return e.TblScan == nil && e.IdxScan == nil && e.Selection == nil && e.Projection == nil && e.Limit == nil
	})
}

// limitsGroups reports whether a plan needs only the first rows of each group of keys. Only the stores seek past the others.
func limitsGroups(plan *tipb.DAGRequest) bool {
	return len(plan.Executors) > 1 && len(plan.Executors[1].GetLimit().GetPartitionBy()) > 0
}

// filtersBelowLimit reports whether a plan scans until enough rows have passed a filter, which may take many more than estimated.
func filtersBelowLimit(plan *tipb.DAGRequest) bool {
	return plan.Executors[len(plan.Executors)-1].Limit != nil &&
		slices.ContainsFunc(plan.Executors, func(e *tipb.Executor) bool { return e.Selection != nil })
}

// Find implements exec.Finder. A store's lookup takes no overlay.
func (r *Reader) Find(ctx context.Context, req *exec.FindRequest) (*distsql.Found, error) {
	if err := r.checkSchemaTS(req.Table); err != nil {
		return nil, err
	}
	txn, err := r.transactionFor(ctx, req.Table)
	if err != nil {
		return nil, err
	}
	validated := txn.Serializable() || r.isConsistentRead(&req.ReadRequest) || r.Search().ValidatesSource(req.Table, req.Role)
	if validated || r.LocksRanges(req.Table, req.Role) { // it has to know which records are read
		return nil, nil
	}
	if writesRecords(txn, req.Table) || slices.ContainsFunc(req.Ranges, txn.HasWrites) {
		return nil, nil
	}
	dreq := r.scanRequest(txn.Txn, &req.ReadRequest)
	if req.Stats != nil {
		dreq.Stats = distsql.NewStats(req.Stats.Now)
		defer addStats(req.Stats, dreq.Stats)
	}
	return distsql.LookUp(ctx, r.Client, dreq, req.Entries)
}

// Seeks implements exec.Seeker. The uncommitted writes in ranges must be few enough to be sent along.
func (r *Reader) Seeks(ctx context.Context, ranges []kvclient.KeyRange) (bool, error) {
	txn, err := r.Transaction(ctx)
	if err != nil {
		return false, err
	}
	o := overlay{txn: txn.Txn}
	_, ok := o.writes(ranges, r.sendable(minSendBudget))
	return ok, nil
}
