package session

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// result is what a statement answers: rows, or an OK.
type result struct {
	columns []wire.Column
	rows    executor.Operator // nil: an OK
	plan    *plan             // of rows that are sent as they are read
	ok      wire.OK
}

// runQuery starts a query. Unless it locks them, its rows are read as they are consumed.
func (e *execution) runQuery(p *plan) (*result, error) {
	if p.Locks || e.sharesNestedReads() {
		return e.lockingRead(p)
	}
	rows, err := p.open(e)
	return e.resultRoom.Of(result{columns: p.columns, rows: rows, plan: p}), err
}

// run executes a planned statement; p is nil where there was nothing to plan.
func (e *execution) run(p *plan) (*result, error) {
	switch stmt := e.node.(type) {
	case *ast.SelectStmt, *ast.SetOprStmt:
		return e.runQuery(p)
	case *ast.ShowStmt:
		return e.show(stmt)
	case *ast.ExplainStmt:
		return explanation{e, p}.run(stmt)
	case *dialect.TableStmt, *ast.AnalyzeTableStmt:
		return tableMaintenance{e}.run()
	case *ast.AdminStmt:
		return e.runAdmin(stmt)
	case *ast.AddQueryWatchStmt:
		return e.addWatch(stmt)
	case *dialect.BackupStmt:
		return e.backUpOrRestore(stmt.BRIEStmt, stmt.As)
	case *ast.SplitRegionStmt:
		return e.split(stmt)
	case *ast.NonTransactionalDMLStmt:
		return e.runBatches(stmt)
	case *ast.CallStmt:
		return e.call(stmt)
	}
	if e.imports != nil {
		return e.importInto(p)
	}
	var (
		ok  wire.OK
		err error
	)
	switch e.effect {
	case effect.WritesRows:
		if ok, err = e.change(p); err == nil && e.returning != nil {
			return &result{columns: wireColumns(e.returning.Columns), rows: e.returning, ok: ok}, nil
		}
	case effect.DefinesSchema:
		ok, err = schemaChange{e}.run()
	default:
		err = command{e}.run()
	}
	return e.resultRoom.Of(result{ok: ok}), err
}

// show runs SHOW and DESCRIBE.
func (e *execution) show(stmt *ast.ShowStmt) (*result, error) {
	return resultOrError(show.Run(e.ctx, source{e}, stmt))
}

func resultOrError(res *show.Result, err error) (*result, error) {
	if err != nil {
		return nil, err
	}
	return memoryResult(res)
}

// memoryResult answers with rows that were made in memory.
func memoryResult(res *show.Result) (*result, error) {
	rows, err := res.Operator()
	return &result{columns: wireColumns(res.Fields), rows: rows}, err
}
