package maintenance

import (
	"context"
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/storage/kvclient"
)

// Analyzer recomputes the statistics of tables.
type Analyzer struct {
	Client  *kvclient.Client
	Catalog *catalog.Catalog
	// Plan is the context in which the expressions of a table are compiled.
	Plan *bind.Context
	// Control and Concurrency are as in distsql.AnalyzeRequest.
	Control     func() *kvrpcpb.ResourceControlContext
	Concurrency int
}

// Analyze has the stores scan a table, and saves the resulting statistics.
func (a Analyzer) Analyze(ctx context.Context, t *schema.Table) error {
	before, err := a.Catalog.BeginAnalyze(ctx, t)
	if err != nil {
		return err
	}
	ts, err := a.Client.TS(ctx)
	if err != nil {
		return err
	}
	subject, err := dml.AnalyzeSubject(a.Plan, t)
	if err != nil {
		return err
	}
	if known, ok := a.Catalog.Stats(t.ID); ok {
		subject.Rows = known.Rows
	}
	found := statistics.NewCollector(subject)
	req := distsql.AnalyzeRequest{
		Columns: subject.Request, Ranges: recordRanges(t), TS: ts, Control: a.Control, Concurrency: a.Concurrency,
	}
	if err := distsql.Analyze(ctx, a.Client, &req, found.Add); err != nil {
		return err
	}
	stats := found.Table()
	if long := t.LongSubject(stats.Rows); long != nil {
		sizes := statistics.NewSizes(long)
		req.Columns = sizes.Request
		if err := distsql.Analyze(ctx, a.Client, &req, sizes.Add); err != nil {
			return err
		}
		stats.LongBytes = sizes.PerRow()
	}
	return a.Catalog.SetStats(ctx, before, stats)
}

// recordRanges are the ranges of a table's rows, in ascending order.
func recordRanges(t *schema.Table) (ranges []kvclient.KeyRange) {
	for _, id := range slices.Sorted(slices.Values(t.PhysicalIDs())) {
		ranges = append(ranges, kvclient.KeyRange(tablekey.RecordRange(id)))
	}
	return ranges
}
