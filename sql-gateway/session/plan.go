package session

import (
	"math"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// plan is what of a statement can run: the planner's work, or a read of one record that a prepared statement has kept.
type plan struct {
	*planner.Plan // nil for a kept read
	columns       []wire.Column
	reusable      *planner.Reusable // for later executions; nil: the plan is for this one
	stored        *storedRows       // nil: operators give the rows
	keys          [][]byte          // of the records of a kept read
}

// open makes the operators that give the plan's rows.
func (p *plan) open(e *execution) (executor.Operator, error) {
	if keys := p.records(); keys != nil && !p.locks() {
		return p.stored.open(e, keys)
	}
	return p.Open(e.ctx, reader{e})
}

// records are the keys of the records that give the plan's rows as they are stored; nil: operators have to find the rows.
func (p *plan) records() [][]byte {
	switch {
	case p.stored == nil:
		return nil
	case p.Plan == nil:
		return p.keys
	default:
		return p.Records()
	}
}

// locks reports whether the plan locks rows beside those that the statement changes.
func (p *plan) locks() bool { return p.Plan != nil && p.Locks }

// found is what FOUND_ROWS() is after a query that has sent some rows: these, or with SQL_CALC_FOUND_ROWS all that it had without LIMIT.
func (p *plan) found(sent uint64) uint64 {
	if p != nil && p.Plan != nil {
		if n, counted := p.FoundRows(); counted {
			return n
		}
	}
	return sent
}

// plan gives the statement's plan: the kept one, if it suits this execution. It is nil for statements that read no tables.
func (e *execution) plan() (*plan, error) {
	node, err := e.planned()
	if node == nil || err != nil {
		return nil, err
	}
	cache := e.planCache(node)
	if e.m.watchPlan != nil {
		cache = nil // of a read that was kept there is no plan
	}
	p, err := cache.find(e, node)
	if e.m.cached = p != nil; err != nil || p != nil {
		return p, err
	}
	if p, err = e.optimize(e.planContext(), node); err != nil {
		return nil, err
	}
	e.m.planned(p.Plan)
	if watch := e.m.watchPlan; watch != nil {
		if err := watch(p.Query); err != nil {
			return nil, err
		}
	}
	cache.keep(e, p)
	return p, nil
}

// optimize has the planner plan a query, or the rows of a change. There is no other way to the planner.
func (e *execution) optimize(c *planner.Context, node ast.Node) (*plan, error) {
	p, reusable, err := planner.OptimizeReusable(c, node, e.trial())
	if err != nil {
		return nil, err
	}
	if err := e.checkPlan(node, p); err != nil {
		return nil, err
	}
	nameLikeMySQL(p.Fields, node)
	return &plan{Plan: p, columns: wireColumns(p.Fields), reusable: reusable}, nil
}

// planned is the part of the statement that the planner has to see, nil if there is none.
func (e *execution) planned() (ast.Node, error) {
	switch stmt := e.node.(type) {
	case *ast.SelectStmt:
		if stmt.SelectIntoOpt != nil {
			return nil, dialect.ErrServerFile
		}
		return limited(stmt, e.s.vars.At(sysvar.SQLSelectLimit).Int), nil
	case *ast.SetOprStmt:
		return limited(stmt, e.s.vars.At(sysvar.SQLSelectLimit).Int), nil
	case *ast.InsertStmt:
		if stmt.Select == nil {
			return nil, nil
		}
		return stmt, nil
	case *ast.UpdateStmt, *ast.DeleteStmt:
		return stmt, nil
	case *ast.ExplainStmt:
		return explained(stmt)
	default:
		return nil, nil
	}
}

// limited is a query without a LIMIT of its own with one: sql_select_limit.
func limited(node ast.Node, limit int64) ast.Node {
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

// nameLikeMySQL gives columns of information_schema that were selected without an alias the upper-case names that they
// have, however the statement wrote them. Programs that read results by name rely on it.
func nameLikeMySQL(fields []planner.Field, node ast.Node) {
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

func wireColumns(fields []planner.Field) []wire.Column {
	out := make([]wire.Column, len(fields))
	for i, f := range fields {
		out[i] = wire.Column{DB: f.DB, Table: f.Table, OrigTable: f.OrigTable, Name: f.Name, OrigName: f.OrigName, Type: f.Type}
	}
	return out
}
