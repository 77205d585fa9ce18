package session

import (
	"math"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/exec/explain"
	"github.com/scree-db/scree/sql-gateway/exec/read"
	"github.com/scree-db/scree/sql-gateway/exec/safeguard"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/observe/demand"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// plan is the executable form of a statement.
type plan struct {
	*planner.Plan
	columns  []wire.Column
	reusable *planner.Reusable // the form for the plan cache; nil if the plan is not cacheable
	stored   *read.Records     // reads records without operators; nil if operators are needed
	usage    *read.PlanUsage   // nil if the plan does not run
}

// open returns the operator that produces the plan's rows.
func (p *plan) open(e *execution) (executor.Operator, error) {
	if keys := p.recordKeys(); keys != nil && !p.Locks {
		return e.reads.OpenRecords(p.stored, keys, e.retainsRows())
	}
	return p.Open(e.ctx, &e.reads)
}

// recordKeys returns the keys of the records whose stored columns form the plan's result. It returns nil if the plan needs
// operators.
func (p *plan) recordKeys() [][]byte {
	if p.stored == nil {
		return nil
	}
	return p.Records()
}

// storedRecords returns the decoder of the records that form the result of p, or nil if p needs operators.
func storedRecords(p *plan) *read.Records {
	if len(p.Tables) > 0 || len(p.Source) > 0 || len(p.Instants) > 0 {
		return nil
	}
	if of := p.Stored(); of != nil {
		return &read.Records{Table: of.Table, Role: of.Role, Columns: of.Columns}
	}
	return nil
}

// retainsRows reports whether the result rows may be needed after the statement ends. Rows that are sent to a client are consumed
// earlier, unless the client uses a cursor.
func (e *execution) retainsRows() bool {
	return e.w == nil || e.w.HasCursor() || e.into != nil || e.statement.rowSink != nil
}

// foundRows returns the value of FOUND_ROWS() after a query. It is the number of rows sent or skipped by an offset or, with
// SQL_CALC_FOUND_ROWS, the number of rows before LIMIT.
func (p *plan) foundRows(sent uint64) uint64 {
	if p != nil {
		if n, counted := p.FoundRows(); counted {
			return n
		}
	}
	return sent
}

// plan returns the statement's plan, from the plan cache if a cached plan is valid for this execution. It returns nil for
// statements that need no plan.
func (e *execution) plan() (*plan, error) {
	node, err := e.nodeToPlan()
	if node == nil || err != nil {
		return nil, err
	}
	cache := e.planCache(node)
	if e.m.watchPlan != nil {
		cache = nil // only new plans are passed to the watch
	}
	if e.m.underestimate != nil {
		cache = nil // the new plan may suit only these parameter values
	}
	p, err := cache.find(e, node)
	if e.m.cached = p != nil; err != nil {
		return nil, err
	}
	if p != nil {
		e.countPlan(p.usage)
		return p, e.checkAdvancedPlan(p)
	}
	defer waits.Enter(e.ctx, waits.Planning).Leave() // a hit in the cache is too short to be worth two readings of the clock
	if query, ok := node.(ast.StmtNode); ok {
		e.readsViews = isQuery(query) && !e.s.txn.LocksReads() && !e.sharesNestedReads()
	}
	e.uses = nil // those of cached plans that were not valid
	if p, err = e.optimize(e.pinnedContext(), node); e.definitions.outdated {
		cache = nil
		p, err = checkOutdatedPlan(p, err)
	}
	if err == nil {
		err = e.checkAdvancedPlan(p)
	}
	if err != nil {
		return nil, err
	}
	e.m.setPlan(p.Plan)
	if watch := e.m.watchPlan; watch != nil {
		if err := watch(p.Query); err != nil {
			return nil, err
		}
	}
	if explain, ok := e.node.(*ast.ExplainStmt); !ok || explain.Analyze {
		p.usage = read.UsageOf(&e.s.gw.Tables, p.Plan)
		if e.m.shape != nil || cache != nil { // a recorded statement may find the plan in the shared cache
			p.usage.Shape = e.s.identify(e.statement).Shape(&e.s.gw.History.Local.Shapes, p.Query)
			p.usage.Demand = demand.Of(p.Query, tables{e})
		}
		e.countPlan(p.usage)
	}
	cache.add(e, p)
	return p, nil
}

// optimize plans a query, or the reads of a DML statement. It is the session's only entry point to the optimizer.
func (e *execution) optimize(c *bind.Context, node ast.Node) (*plan, error) {
	p, reusable, err := planner.OptimizeReusable(c, node, e.trial())
	if err != nil {
		return nil, err
	}
	if err := safeguard.CheckPlan(e.s.vars, node, p); err != nil {
		return nil, err
	}
	nameLikeMySQL(p.Fields, node)
	return &plan{Plan: p, columns: wireColumns(p.Fields), reusable: reusable}, nil
}

var _ planner.SessionVars = functions{}

// Values implements planner.SessionVars.
func (f functions) Values() sysvar.Values { return f.e.s.vars }

// trial returns the function with which the planner runs subqueries during planning; see planner.Trial. It returns nil for
// statements that do not run their plan, or whose transaction begins later.
func (e *execution) trial() planner.Trial {
	if e.w == nil {
		return nil
	}
	switch e.node.(type) {
	case *ast.SelectStmt, *ast.SetOprStmt, *ast.InsertStmt, *ast.UpdateStmt, *ast.DeleteStmt, *ast.ExplainStmt:
	default:
		return nil
	}
	return func(q *exec.Query, limit int) ([][]datum.Datum, error) {
		sub := e.s.newExecution(e.ctx, e.statement, new(measurement), nil, e.attempt) // discard its warnings
		sub.now, sub.reads.Mode, sub.reads.Purpose = e.now, e.reads.Mode, e.reads.Purpose
		return q.First(e.ctx, &sub.reads, limit)
	}
}

// nodeToPlan returns the part of the statement that must be planned, or nil if there is none.
func (e *execution) nodeToPlan() (ast.Node, error) {
	switch stmt := e.node.(type) {
	case *ast.SelectStmt:
		if stmt.SelectIntoOpt != nil {
			return nil, dialect.ErrServerFile
		}
		return withSelectLimit(stmt, e.selectLimit()), nil
	case *ast.SetOprStmt:
		return withSelectLimit(stmt, e.selectLimit()), nil
	case *ast.InsertStmt:
		if stmt.Select == nil {
			return nil, nil
		}
		return stmt, nil
	case *ast.UpdateStmt, *ast.DeleteStmt:
		return stmt, nil
	case *ast.ExplainStmt:
		return explain.Target(stmt)
	default:
		return nil, nil
	}
}

// selectLimit returns sql_select_limit, which does not apply in stored programs, nor to the prepared statements that they execute.
// It would silently shorten an export.
func (e *execution) selectLimit() int64 {
	if e.inProgram || e.byProgram || e.exports != nil {
		return math.MaxInt64
	}
	return e.s.vars.At(sysvar.SQLSelectLimit).Int
}

// withSelectLimit applies sql_select_limit: it returns a copy of the query with a LIMIT clause, unless the query already has one.
func withSelectLimit(node ast.Node, limit int64) ast.Node {
	if limit == math.MaxInt64 {
		return node
	}
	count := &ast.Limit{Count: ast.NewValueExpr(limit, "", "")}
	switch n := node.(type) {
	case *ast.SelectStmt:
		if n.Limit == nil {
			c := *n
			c.Limit = count
			return &c
		}
	case *ast.SetOprStmt:
		if n.Limit == nil {
			c := *n
			c.Limit = count
			return &c
		}
	}
	return node
}

// nameLikeMySQL renames information_schema columns that are selected without an alias to their upper-case names, regardless of the
// spelling in the statement. Clients that read results by column name rely on this.
func nameLikeMySQL(fields []logical.Field, node ast.Node) {
	stmt, ok := node.(*ast.SelectStmt)
	if !ok || stmt.Fields == nil || len(stmt.Fields.Fields) != len(fields) {
		return
	}
	for i, f := range stmt.Fields.Fields {
		_, isColumn := f.Expr.(*ast.ColumnNameExpr)
		if field := &fields[i]; isColumn && f.AsName.O == "" && strings.EqualFold(field.DB, infoschema.Name) && field.OrigName != "" {
			field.Name = field.OrigName
		}
	}
}

func wireColumns(fields []logical.Field) []wire.Column {
	out := make([]wire.Column, len(fields))
	for i, f := range fields {
		out[i] = wire.Column{
			DB: f.DB, Table: f.Table, OrigTable: f.OrigTable, Name: f.Name, OrigName: f.OrigName,
			Type: f.Type, WireType: f.WireType, FullScale: f.FullScale,
		}
	}
	return out
}
