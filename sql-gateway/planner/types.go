package planner

import (
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// What sessions give to the planner and get from it.
type (
	Context      = bind.Context
	Schema       = bind.Schema
	Authorizer   = bind.Authorizer
	Trusted      = bind.Trusted
	Vars         = scalar.Vars
	SessionFuncs = scalar.SessionFuncs
	Error        = sqlerr.Error
	Field        = logical.Field
	DMLTable     = bind.DMLTable
	Assignment   = bind.Assignment
	Condition    = bind.Condition
	Counter      = bind.Counter

	Query     = exec.Query
	PointPlan = exec.PointPlan
	// StoredColumns is a result of columns as the records of a table have them.
	StoredColumns = exec.StoredColumns
	Runtime       = exec.Runtime
	ReadRequest   = exec.ReadRequest
	// FindRequest is an index look-up for one store.
	FindRequest = exec.FindRequest
	// Exchange is a running plan whose stores exchange rows.
	Exchange    = exec.Exchange
	RunStats    = exec.RunStats
	ReaderStats = exec.ReaderStats
	RowLock     = exec.RowLock
	LockedTable = exec.LockedTable
)

// RowIDName is the name of the hidden column that identifies rows.
const RowIDName = bind.RowIDName

// BuildScalar translates an expression over the given columns to tipb, see bind.BuildScalar.
func BuildScalar(ctx *Context, node ast.ExprNode, columns []Field, values map[string]int) (*tipb.Expr, error) {
	return bind.BuildScalar(ctx, node, columns, values)
}

// SkipsLocked reports whether a locking clause says SKIP LOCKED.
func SkipsLocked(lock *ast.SelectLockInfo) bool { return logical.Skips(lock) }

// NewRunStats makes a collector that takes times from now.
func NewRunStats(now func() time.Time) *RunStats { return exec.NewRunStats(now) }

// ExplainInsert is EXPLAIN FORMAT=JSON of an INSERT of values.
func ExplainInsert(into string) (string, error) { return exec.ExplainInsert(into) }

// TraditionalColumns are the columns of EXPLAIN FORMAT=TRADITIONAL.
var TraditionalColumns = exec.TraditionalColumns

// ExplainInsertTraditional is EXPLAIN FORMAT=TRADITIONAL of an INSERT or REPLACE of values.
func ExplainInsertTraditional(change, into string) [][]any {
	return exec.ExplainInsertTraditional(change, into)
}

// UsesPrimaryKey reports whether a scan finds or orders rows by their clustered primary key.
func UsesPrimaryKey(p *physical.Scan) bool { return exec.UsesPrimaryKey(p) }

// FormatTime writes a duration as EXPLAIN ANALYZE does.
func FormatTime(d time.Duration) string { return exec.FormatTime(d) }
