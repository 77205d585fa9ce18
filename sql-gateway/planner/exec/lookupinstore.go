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
	// Find gives nil if the index and the table have to be read one after the other.
	Find(ctx context.Context, req *FindRequest) (*distsql.Found, error)
}

// FindRequest is an index look-up as one DAG over ranges of the index.
type FindRequest struct {
	ReadRequest
	// Entries are the types of the index entries whose records are on other stores.
	Entries []*tipb.FieldType
}

// suitsStore reports whether a look-up is expected to be small, and none of its rows is wanted before the others.
func suitsStore(p *physical.Lookup) bool {
	path := p.Index.Scan.Path
	return p.Merged == nil && p.Order == nil && p.Index.Order == nil && path.First == 0 && path.Table.Partitioning == nil &&
		p.Index.Scan.Rows <= lookupBatchMin
}

// inStore sends a look-up to the store of the index, which saves a round trip for the records that it has too. It leaves their rows
// in l.rows and the other entries in l.index, or l as it is.
func (l *lookupOp) inStore(ranges []kvclient.KeyRange) error {
	o, p := l.o, l.p
	rt, ok := o.rt.(Finder)
	if !ok || !suitsStore(p) || !o.env.Expr.Apply(optimization.StoreLookup) {
		return nil
	}
	index, err := o.request(p.Index, p.Index.Child, p.Index.Cols, ranges)
	if err != nil {
		return err
	}
	table, err := o.request(p.Table, p.Table.Child, p.Table.Cols, []kvclient.KeyRange{})
	if err != nil || len(index.Ranges) == 0 || len(index.Given)+len(table.Given) > 0 {
		return err
	}
	req := &FindRequest{ReadRequest: *index, Entries: index.Fields}
	req.DAG, req.Fields, req.Rows = lookUpDAG(index.DAG, table.DAG, l.places), table.Fields, table.Rows
	if index.Stats != nil {
		req.Stats = new(ReaderStats)
	}
	found, err := rt.Find(o.ctx, req)
	if err != nil || found == nil {
		return err
	}
	if req.Stats != nil {
		req.Stats.divide(index.Stats, table.Stats, len(index.DAG.Executors))
	}
	l.rows, l.index = found.Rows, executor.NewValues(req.Entries, found.Elsewhere...)
	return nil
}

// lookUpDAG makes one DAG of those that read an index and a table. handle are places among the output columns of the index.
func lookUpDAG(index, table *tipb.DAGRequest, handle []int) *tipb.DAGRequest {
	lookUp := &tipb.IndexLookUp{}
	for _, at := range handle {
		lookUp.IndexHandleOffsets = append(lookUp.IndexHandleOffsets, index.OutputOffsets[at])
	}
	at := uint32(len(index.Executors) + 1)
	index.Executors[len(index.Executors)-1].ParentIdx = &at
	dag := *table
	dag.Flags |= executor.FlagLookUpInStore
	dag.Executors = slices.Concat(index.Executors, table.Executors[:1],
		[]*tipb.Executor{{Tp: tipb.ExecType_TypeIndexLookUp, IndexLookup: lookUp}}, table.Executors[1:])
	dag.IntermediateOutputChannels = []*tipb.IntermediateOutputChannel{{ExecutorIdx: at, OutputOffsets: index.OutputOffsets}}
	return &dag
}

// divide adds what a store did for lookUpDAG to the readers of the index, which has the first n executors, and of the table.
func (r *ReaderStats) divide(index, table *ReaderStats, n int) {
	if len(r.Executors) < n+2 {
		return
	}
	index.Tasks += r.Tasks
	index.Add(r.Executors[:n])
	table.Add(slices.Delete(slices.Clone(r.Executors[n:]), 1, 2))
	table.inStore += r.Executors[n].Rows
}
