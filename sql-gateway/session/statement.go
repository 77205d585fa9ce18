package session

import (
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/program"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// statement is what a client wants to be executed. It comes of a text, of COM_STMT_EXECUTE or of EXECUTE, alike.
type statement struct {
	node ast.StmtNode
	text string
	// effect is known once the statement is authorized.
	effect effect
	// params are the values of the ? markers.
	params []wire.Param
	// inProgram: the params are variables of a stored program.
	inProgram bool
	// remarks are the parser's warnings, about hints that it does not know.
	remarks []error
	// parsing is the time that the parser took.
	parsing time.Duration
	// digest is that of a prepared statement. Others get theirs when they have ended.
	digest *insight.Digest
	// into are the user variables that take the one row of a query; nil: the client does.
	into []string
	// rows, if not nil, takes the rows of a query in place of the client.
	rows func(*result) error
	// imports is the IMPORT INTO that node stands for; nil: it is none.
	imports *ast.ImportIntoStmt
	// kept is what a prepared statement keeps of its executions; nil: it is not prepared.
	kept *planCache
	// prepared: it was prepared by its client.
	prepared bool
}

// newStatement takes over what the parser's tree has no place for.
func newStatement(node ast.StmtNode) *statement {
	st := &statement{node: dialect.Upkeep(node), text: node.Text()}
	if into, ok := node.(*dialect.SelectInto); ok {
		st.node, st.into = into.StmtNode, into.Vars
	}
	if stmt, ok := node.(*ast.ImportIntoStmt); ok {
		st.node, st.imports = importStatement(stmt), stmt
	}
	return st
}

// isQuery reports whether the statement is a query: max_execution_time and historical reads are for them alone.
func isQuery(node ast.StmtNode) bool {
	switch node.(type) {
	case *ast.SelectStmt, *ast.SetOprStmt:
		return true
	default:
		return false
	}
}

// keepsWarnings reports whether the statement asks about the warnings of those before it.
func (st *statement) keepsWarnings() bool {
	switch stmt := st.node.(type) {
	case *program.ConditionStmt:
		return stmt.Asks()
	case *ast.ShowStmt:
		return stmt.Tp == ast.ShowWarnings || stmt.Tp == ast.ShowErrors
	case *ast.SelectStmt:
		return stmt.From == nil && stmt.Fields != nil && !slices.ContainsFunc(stmt.Fields.Fields, func(f *ast.SelectField) bool {
			v, ok := f.Expr.(*ast.VariableExpr)
			return !ok || !v.IsSystem || v.Name != "warning_count" && v.Name != "error_count"
		})
	}
	return false
}

// digestible is the part of the text that its digest is made of: an INSERT of many rows is known by its first.
func (st *statement) digestible() string {
	if bulk, ok := st.node.(*dml.BulkInsert); ok {
		return bulk.Text()
	}
	return st.text
}

// label is TiDB's name for what kind of statement it is.
func (st *statement) label() string {
	if bulk, ok := st.node.(*dml.BulkInsert); ok {
		return ast.GetStmtLabel(bulk.InsertStmt)
	}
	return ast.GetStmtLabel(st.node)
}
