package session

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/exec/maintenance"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// runAdmin runs the supported ADMIN statements: those that show or cancel DDL jobs, and those that check or repair tables.
func (e *execution) runAdmin(stmt *ast.AdminStmt) (*result, error) {
	c := e.s.gw.Catalog
	switch stmt.Tp {
	case ast.AdminCheckTable:
		return e.adminCheck(stmt)
	case ast.AdminRecoverIndex, ast.AdminCleanupIndex:
		return tableMaintenance{e}.repairIndex(stmt)
	case ast.AdminChecksumTable:
		return tableMaintenance{e}.checksumKeys(stmt)
	case ast.AdminCancelDDLJobs:
		return memoryResult(show.DDLCancel(stmt.JobIDs, func(id int64) error { return c.CancelJob(e.ctx, id) }))
	case ast.AdminShowDDLJobs, ast.AdminShowDDLJobQueries:
	default:
		return nil, sqlerr.StatementNotSupported(e.text)
	}
	jobs, err := c.Jobs(e.ctx)
	if err != nil {
		return nil, err
	}
	if stmt.Tp == ast.AdminShowDDLJobQueries {
		return memoryResult(show.DDLJobQueries(jobs, stmt.JobIDs))
	}
	rows := func(table int64) float64 {
		if st, ok := c.Stats(table); ok {
			return float64(st.Rows)
		}
		return -1
	}
	return memoryResult(show.DDLJobs(e.planContext(), stmt, jobs, rows))
}

// adminCheck runs ADMIN CHECK TABLE. It performs the checks of CHECK TABLE, but reports an inconsistency as an error.
func (e *execution) adminCheck(stmt *ast.AdminStmt) (*result, error) {
	problem, err := maintenance.Inconsistency(e.ctx, tableMaintenance{e}, stmt.Tables)
	if err == nil && problem != "" {
		err = sqlError(sqlerr.CodeInconsistent, "data inconsistency: %s", problem)
	}
	return &result{ok: wire.OK{}}, err
}
