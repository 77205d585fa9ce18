package session

import (
	"errors"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/sql-gateway/exec/explain"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// explanation runs EXPLAIN, EXPLAIN ANALYZE and, for DESCRIBE, SHOW COLUMNS.
type explanation struct {
	*execution
	of *plan
}

func (e explanation) run(stmt *ast.ExplainStmt) (*result, error) {
	if show, ok := stmt.Stmt.(*ast.ShowStmt); ok {
		return e.show(show)
	}
	format := e.explainFormat(stmt)
	layout := explain.LayoutOf(stmt, format)
	if layout == nil {
		return nil, sqlerr.NotSupported("EXPLAIN FORMAT='%s'", stmt.Format)
	}
	if insert, ok := stmt.Stmt.(*ast.InsertStmt); ok && !stmt.Analyze {
		if _, err := bind.InsertTarget(e.planContext(), insert); err != nil {
			return nil, err
		}
		if insert.Select == nil {
			return resultOrError(explain.InsertValues(insert, format))
		}
	}
	var stats *exec.RunStats
	if stmt.Analyze {
		if effect.Of(stmt.Stmt) == effect.WritesRows {
			return nil, sqlerr.NotSupported("EXPLAIN ANALYZE of a data change")
		}
		var err error
		if stats, err = e.analyze(stmt.Stmt); err != nil {
			return nil, err
		}
	}
	if stats != nil {
		stats.Statement = e.describeWaits()
	}
	if format == "dag" {
		layout = explain.DAGLayout(e.addTransaction)
	}
	t, err := layout(e.of.Query, stats)
	if err != nil {
		return nil, err
	}
	if format == "dag" && !e.of.IsOneDAG() {
		e.s.warn("Note", mysql.ErrUnknown, "The DAG requests are only a fragment of the query: "+
			"the gateway merges their results and runs the operators that EXPLAIN shows with the task root. "+
			`A request that needs values from them names those as "lacks"`)
	}
	return memoryResult(t)
}

// addTransaction gives a DAG request the timestamp of a historical read, and marks it if the query would see uncommitted changes.
func (e explanation) addTransaction(doc *dagjson.Document) {
	if historical := e.s.txn.Snapshot(); historical != nil {
		doc.Snapshot = historical.TS
	}
	txn := e.s.txn.Current()
	inChangedTable := func(r dagjson.Range) bool {
		return txn.HasWrites(kvclient.KeyRange(tablekey.TableRange(tablekey.TableID(r.Start))))
	}
	if txn != nil && doc.Lacks == "" && slices.ContainsFunc(doc.Ranges, inChangedTable) {
		doc.Lacks = "the uncommitted changes of its transaction"
	}
}

// describeExplain gives the columns of EXPLAIN and DESCRIBE.
func (e *execution) describeExplain(c *bind.Context, stmt *ast.ExplainStmt) ([]wire.Column, error) {
	if inner, ok := stmt.Stmt.(*ast.ShowStmt); ok {
		fields, err := show.Fields(source{e}, inner)
		return wireColumns(fields), err
	}
	layout := explain.LayoutOf(stmt, e.explainFormat(stmt))
	node, err := explain.Target(stmt)
	if err != nil || layout == nil {
		return nil, err
	}
	p, err := e.optimize(c, node)
	if err != nil {
		return nil, err
	}
	var stats *exec.RunStats
	if stmt.Analyze {
		stats = exec.NewRunStats(time.Now)
	}
	t, err := layout(p.Query, stats)
	if err != nil {
		return nil, err
	}
	return wireColumns(t.Fields), nil
}

// analyze runs the query and drops its rows. If it locks some, they are locked.
func (e explanation) analyze(query ast.Node) (stats *exec.RunStats, err error) {
	if !e.of.Locks {
		return e.measure()
	}
	err = e.lockQuery(query, e.of, func() error {
		stats, err = e.measure()
		return err
	})
	return stats, err
}

func (e explanation) measure() (*exec.RunStats, error) {
	stats := exec.NewRunStats(time.Now)
	op, err := e.of.Analyze(e.ctx, &e.reads, stats)
	if err != nil {
		return nil, err
	}
	err = executor.Drain(e.ctx, op)
	return stats, errors.Join(err, op.Close())
}

func (e *execution) explainFormat(stmt *ast.ExplainStmt) string {
	return explain.Format(stmt, e.s.vars.Text("explain_format"))
}
