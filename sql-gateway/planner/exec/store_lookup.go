package exec

import (
	"context"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/storage/kvclient"
)

// Finder is a Runtime whose stores can look up the records of index entries.
type Finder interface {
	// Find runs an index lookup in the store of the index. It returns nil if the caller must read the index and the table
	// separately.
	Find(ctx context.Context, req *FindRequest) (*distsql.Found, error)
}

// FindRequest is an index lookup as a single DAG over ranges of the index.
type FindRequest struct {
	ReadRequest
	// Entries are the column types of the index entries that are returned because their records are on other stores.
	Entries []*tipb.FieldType
}

// canPushLookup reports whether p meets the precondition of pushToStore, except that pushToStore itself checks for broadcast
// inputs.
func canPushLookup(p *physical.Lookup) bool {
	path := p.Index.Scan.Path
	return p.Merged == nil && p.Order == nil && p.Index.Order == nil && path.First == 0 && path.Table.Partitioning == nil &&
		p.Limit == nil && !p.Index.Scan.InKeyOrder && p.Index.Scan.Rows <= lookupBatchMin
}

// pushToStore sends the whole index lookup to the store of the index (rule store_lookup). That saves a round trip for the records
// that the same store holds.
//
// Precondition: the lookup uses one index of an unpartitioned table, is expected to find few entries, needs no order, and has no
// broadcast input.
//
//	Lookup(Reader(IndexScan), Reader(TableScan))  =>  Reader(IndexLookUp(IndexScan, TableScan))
//
// It sets l.rows to the records that the store found, and l.index to the remaining entries. It leaves l unchanged if the rule does
// not apply, except that it opens l.index for a skip scan whose ranges it has read already.
func (l *lookupOp) pushToStore(ranges []kvclient.KeyRange) error {
	o, p := l.o, l.p
	rt, ok := o.rt.(Finder)
	if !ok || !canPushLookup(p) || !o.env.Expr.Apply(optimization.StoreLookup) {
		return nil
	}
	index, err := o.request(p.Index, p.Index.Child, p.Index.Cols, ranges)
	if err != nil {
		return err
	}
	if err = l.findInStore(rt, index); err != nil || l.index != nil || p.Index.Prefixes == nil {
		return err
	}
	l.index, err = o.read(p.Index, append([]kvclient.KeyRange{}, index.Ranges...)) // not nil
	return err
}

// compactWindowRangesMax is the number of key ranges above which a spatial window is long and narrow. Most of its entries are then
// outside of it, so the store would exceed its limit of entries, and the index would be read twice.
const compactWindowRangesMax = 128

// findInStore is pushToStore, given the request for the index entries.
func (l *lookupOp) findInStore(rt Finder, index *ReadRequest) error {
	o, p := l.o, l.p
	if p.Index.Scan.Path.Window() != nil && len(index.Ranges) > compactWindowRangesMax {
		return nil
	}
	table, err := o.request(p.Table, p.Table.Child, p.Table.Cols, []kvclient.KeyRange{})
	if err != nil || len(index.Ranges) == 0 || len(index.Given)+len(table.Given) > 0 {
		return err
	}
	req := &FindRequest{ReadRequest: *index, Entries: index.Fields}
	req.Fields, req.Rows = table.Fields, table.Rows
	switch req.Prepared, err = o.sharedLookUp(p, index, table, l.places); {
	case err != nil:
		return err
	case req.Prepared != nil:
		req.DAG = req.Prepared.DAG()
	default:
		req.DAG = lookUpDAG(index.DAG, table.DAG, l.places)
	}
	if index.Stats != nil {
		req.Stats = &ReaderStats{Now: o.env.Stats.Now}
	}
	found, err := rt.Find(o.ctx, req)
	if err != nil || found == nil {
		return err
	}
	if req.Stats != nil {
		req.Stats.splitLookup(index.Stats, table.Stats, len(index.DAG.Executors))
	}
	l.rows, l.index = found.Rows, executor.NewValues(req.Entries, found.Elsewhere...)
	return nil
}

// lookUpDAG combines the DAGs that read an index and a table into one. handle lists the positions of the handle among the output
// columns of the index.
func lookUpDAG(index, table *tipb.DAGRequest, handle []int) *tipb.DAGRequest {
	lookUp := &tipb.IndexLookUp{}
	for _, at := range handle {
		lookUp.IndexHandleOffsets = append(lookUp.IndexHandleOffsets, index.OutputOffsets[at])
	}
	at := uint32(len(index.Executors) + 1)
	last := len(index.Executors) - 1
	top := *index.Executors[last] // a copy, because executions may share the DAG
	top.ParentIdx = &at
	dag := *table
	if index.Flags&executor.FlagRepeated == 0 {
		dag.Flags &^= executor.FlagRepeated
	}
	dag.Flags |= executor.FlagLookUpInStore
	if filters := len(index.Executors) > 1; filters { // only the summaries tell how many entries were examined
		dag.CollectExecutionSummaries = &filters
	}
	dag.Executors = slices.Concat(index.Executors[:last], []*tipb.Executor{&top}, table.Executors[:1],
		[]*tipb.Executor{{Tp: tipb.ExecType_TypeIndexLookUp, IndexLookup: lookUp}}, table.Executors[1:])
	dag.IntermediateOutputChannels = []*tipb.IntermediateOutputChannel{{ExecutorIdx: at, OutputOffsets: index.OutputOffsets}}
	return &dag
}

// splitLookup adds the statistics of a lookUpDAG request to those of the index and table readers. The first n executors belong to
// the index.
func (r *ReaderStats) splitLookup(index, table *ReaderStats, n int) {
	if len(r.Executors) < n+2 {
		return
	}
	index.Tasks += r.Tasks
	index.Add(r.Executors[:n])
	table.Add(slices.Delete(slices.Clone(r.Executors[n:]), 1, 2))
	table.inStore += r.Executors[n].Rows
}
