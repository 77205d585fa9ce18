package read

import (
	"context"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/exec/filetable"
	"github.com/scree-db/scree/sql-gateway/files/filescan"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
)

// readFiles is Read for a table function. The stores share the parts of files in an object store. The gateway reads its own
// directory, files that have only one part, and the first rows for a LIMIT.
func (r *Reader) readFiles(ctx context.Context, req *exec.ReadRequest) (executor.Operator, error) {
	scan, err := r.planFiles(ctx, req)
	if err != nil {
		return nil, err
	}
	stores := r.fileStores(req)
	if len(stores) == 0 || req.StopsEarly && passesRows(req.DAG) && !filtersBelowLimit(req.DAG) {
		return r.scanFilesLocally(req, scan)
	}
	parts := scan.Divide(len(stores), r.SignForStores)
	if len(parts) < 2 {
		return r.scanFilesLocally(req, scan)
	}
	txn, err := r.Transaction(ctx)
	if err != nil {
		return nil, err
	}
	dreq := r.request(txn.Txn, req)
	if req.Stats != nil {
		dreq.Stats = distsql.NewStats(req.Stats.Now)
	}
	op, err := distsql.SelectFiles(ctx, r.Client, dreq, stores, fileParts(parts), func(part int) (executor.Operator, error) {
		return r.scanFilesLocally(req, parts[part])
	})
	if err != nil || req.Stats == nil {
		return op, err
	}
	return &measuredOperator{op, dreq.Stats, req.Stats}, nil
}

// planFiles waits until req may be read, and returns its scan.
func (r *Reader) planFiles(ctx context.Context, req *exec.ReadRequest) (*filetable.Scan, error) {
	if max(req.Rows, req.Scanned) > largeReadRows {
		if err := r.Admit(ctx); err != nil {
			return nil, err
		}
	}
	counters := new(filescan.Counters)
	if req.Stats != nil {
		counters = &req.Stats.Files
	}
	return filetable.Plan(ctx, r.Files, req.Table, req.DAG, r.Exec.Expr, counters)
}

// fileStores returns the stores that may read the files of req. The keys in a URL are sent only over private connections.
func (r *Reader) fileStores(req *exec.ReadRequest) (ids []uint64) {
	files := req.Table.Files
	if !files.Remote || r.ExchangeStores() == 0 {
		return nil
	}
	stores := r.Client.ExchangeMembers(r.Context)
	if files.HasCredentials && (r.Stores == nil || !r.Stores.IsPrivate(stores)) {
		return nil
	}
	for _, store := range stores {
		ids = append(ids, store.Id)
	}
	return ids
}

func fileParts(scans []*filetable.Scan) []distsql.FilePart {
	parts := make([]distsql.FilePart, len(scans))
	for i, s := range scans {
		parts[i] = s
	}
	return parts
}

// scanFilesLocally runs the DAG of req in the gateway, as a store would. Its morsels continue into the operators above.
func (r *Reader) scanFilesLocally(req *exec.ReadRequest, scan *filetable.Scan) (executor.Operator, error) {
	root, err := executor.Tree(req.DAG.Executors)
	if err != nil {
		return nil, err
	}
	env := new(*req.Stats.Env(r.Exec))
	env.Partial, env.Repeats, env.Sorted, env.Stats = true, true, nil, nil
	if req.Stats != nil {
		env.Stats = executor.NewStats(req.Stats.Now)
	}
	leaf := func(e *tipb.Executor) (executor.Operator, error) { return scan.Open(e, env) }
	op, err := executor.BuildOutput(root, req.DAG.OutputOffsets, executor.WithGiven(req.Given, leaf), env)
	if err != nil {
		return nil, err
	}
	out := &localFileScan{PickOp: exec.PickOp{Operator: op, Types: req.Fields}, root: root, from: env.Stats, to: req.Stats}
	for _, at := range req.DAG.OutputOffsets {
		out.Offsets = append(out.Offsets, int(at))
	}
	return out, nil
}

// localFileScan adds the statistics of its executors to those of EXPLAIN ANALYZE when it is closed.
type localFileScan struct {
	exec.PickOp
	root *tipb.Executor
	from *executor.Stats
	to   *exec.ReaderStats // may be nil
}

func (s *localFileScan) Close() error {
	err := s.PickOp.Close()
	if s.to != nil {
		var list []executor.Summary
		for _, e := range executor.PostOrder(s.root) {
			list = append(list, s.from.Get(e))
		}
		s.to.Add(list)
		s.to.InGateway++
	}
	return err
}

// scanFiles is Scan for a table function.
func (x *exchange) scanFiles(ctx context.Context, req *exec.ReadRequest, to *distsql.Destination) error {
	stores := x.r.fileStores(req)
	if len(stores) == 0 {
		return distsql.ErrNoExchange
	}
	scan, err := x.r.planFiles(ctx, req)
	if err != nil {
		return err
	}
	return x.ScanFiles(x.request(req), fileParts(scan.Divide(len(stores), x.r.SignForStores)), to)
}
