package session

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/storage/kvclient"
)

// checkAnalyze refuses forms of ANALYZE TABLE that there are not.
func (e *execution) checkAnalyze(stmt *ast.AnalyzeTableStmt) error {
	if stmt.HistogramOperation != ast.HistogramOperationNop {
		return errNotSupported("this form of ANALYZE TABLE")
	}
	if len(stmt.AnalyzeOpts) > 0 || len(stmt.IndexNames) > 0 || stmt.IndexFlag || stmt.Incremental || stmt.ColumnChoice == ast.ColumnList || stmt.ColumnChoice == ast.PredicateColumns {
		e.s.warn("Warning", schema.CodeNoEffect, "ANALYZE TABLE looks at all columns and indexes in one way: its options have no effect in Scree")
	}
	return e.s.txn.CheckSnapshot()
}

// analyzeTable has the stores look at a table and makes the result known.
func (e *execution) analyzeTable(t *schema.Table) error {
	before, err := e.s.srv.catalog.BeginAnalyze(e.ctx, t)
	if err != nil {
		return err
	}
	ts, err := e.s.srv.client.TS(e.ctx)
	if err != nil {
		return err
	}
	subject, err := dml.AnalyzeSubject(e.planContext(), t)
	if err != nil {
		return err
	}
	if known, ok := e.s.srv.catalog.Stats(t.ID); ok {
		subject.Rows = known.Rows
	}
	found := statistics.NewCollector(subject)
	err = distsql.Analyze(e.ctx, e.s.srv.client, &distsql.AnalyzeRequest{
		Columns: subject.Request, Ranges: recordRanges(t), TS: ts, Control: e.s.resourceControl,
		Concurrency: int(e.s.vars.At(sysvar.TiDBDistSQLScanConcurrency).Int),
	}, found.Add)
	if err != nil {
		return err
	}
	if err := e.s.srv.catalog.SetStats(e.ctx, before, found.Table()); err != nil {
		return err
	}
	return e.s.txn.Commit(e.ctx)
}

// recordRanges are the ranges of a table's rows, in ascending order.
func recordRanges(t *schema.Table) (ranges []kvclient.KeyRange) {
	for _, id := range slices.Sorted(slices.Values(t.PhysicalIDs())) {
		ranges = append(ranges, kvclient.KeyRange(tablekey.RecordRange(id)))
	}
	return ranges
}
