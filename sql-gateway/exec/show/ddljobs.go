package show

import (
	"cmp"
	"fmt"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

var (
	ddlJobColumns = []string{"#JOB_ID", "DB_NAME", "TABLE_NAME", "JOB_TYPE", "SCHEMA_STATE", "#SCHEMA_ID", "#TABLE_ID", "#ROW_COUNT",
		"@CREATE_TIME", "@START_TIME", "@END_TIME", "STATE", "COMMENTS"}
	ddlJobQueryColumns = []string{"QUERY"}
	ddlCancelColumns   = []string{"#JOB_ID", "RESULT"}
)

// AdminFields returns the result columns of an ADMIN statement for DDL jobs. The list is empty for a statement that returns no
// result set.
func AdminFields(stmt *ast.AdminStmt) []logical.Field {
	var columns []string
	switch stmt.Tp {
	case ast.AdminShowDDLJobs:
		columns = ddlJobColumns
	case ast.AdminShowDDLJobQueries:
		columns = ddlJobQueryColumns
	case ast.AdminCancelDDLJobs:
		columns = ddlCancelColumns
	}
	return NewResult(columns...).Fields
}

// defaultFinishedJobs is the number of finished jobs that ADMIN SHOW DDL JOBS lists if the statement gives no number.
const defaultFinishedJobs int64 = 10

// DDLJobs implements ADMIN SHOW DDL JOBS. rows returns the estimated row count of a table, or -1 if it is unknown.
func DDLJobs(ctx *bind.Context, stmt *ast.AdminStmt, jobs []*catalog.Job, rows func(table int64) float64) *Result {
	ended, zone := cmp.Or(stmt.JobNumber, defaultFinishedJobs), ctx.Expr.Location
	res := NewResult(ddlJobColumns...)
	if stmt.Where != nil {
		res.context, res.conds = ctx, []ast.ExprNode{stmt.Where}
	}
	for _, j := range jobs {
		if j.Ended != 0 {
			if ended--; ended < 0 {
				break
			}
		}
		created := time.UnixMilli(j.Created).In(zone)
		var end any
		if j.Ended != 0 {
			end = time.UnixMilli(j.Ended).In(zone)
		}
		res.Add(j.ID, j.Table.DB, j.Table.Name, jobType(j), schemaState(j), j.Table.DBID, j.OldID, j.Rows+j.Reading,
			created, created, end, string(j.State), jobComment(j, rows))
	}
	return res
}

// jobType returns TiDB's name for the kind of j.
func jobType(j *catalog.Job) string {
	switch {
	case j.Loads:
		return "load data"
	case j.WritesRows():
		return "alter table"
	}
	return "add index"
}

func schemaState(j *catalog.Job) string {
	switch j.State {
	case catalog.JobSynced:
		return "public"
	case catalog.JobCancelled:
		return "none"
	default:
		return "write reorganization"
	}
}

// jobComment returns the COMMENTS column: the error of a failed job, or the progress of a running one.
func jobComment(j *catalog.Job, rows func(int64) float64) string {
	if j.Error != "" || j.Ended != 0 {
		return j.Error
	}
	total := rows(j.OldID)
	if total < 1 || j.Copied {
		return ""
	}
	return fmt.Sprintf("%.0f%% of the rows copied", min(100*float64(j.Rows+j.Reading)/total, 99))
}

// DDLJobQueries implements ADMIN SHOW DDL JOB QUERIES.
func DDLJobQueries(jobs []*catalog.Job, ids []int64) *Result {
	res := NewResult(ddlJobQueryColumns...)
	for _, id := range ids {
		for _, j := range jobs {
			if j.ID == id {
				res.Add(j.Query)
			}
		}
	}
	return res
}

// DDLCancel implements ADMIN CANCEL DDL JOBS. It calls cancel for each job and reports the outcomes.
func DDLCancel(ids []int64, cancel func(id int64) error) *Result {
	res := NewResult(ddlCancelColumns...)
	for _, id := range ids {
		outcome := "successful"
		if err := cancel(id); err != nil {
			outcome = "error: " + err.Error()
		}
		res.Add(id, outcome)
	}
	return res
}
