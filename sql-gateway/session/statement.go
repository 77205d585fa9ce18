package session

import (
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/importinto"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// statement is a parsed statement that is ready to execute. Text queries, COM_STMT_EXECUTE and EXECUTE all produce one.
type statement struct {
	node ast.StmtNode
	text string
	// effect is set by authorize.
	effect effect.Effect
	// readOnly is set by authorize if the statement may change only temporary tables. It is the error for any other change.
	readOnly error
	// params are the values of the ? markers.
	params []wire.Param
	// inProgram is true if params are the variables of a stored program.
	inProgram bool
	// selectsInto is true for a stored program's SELECT ... INTO, and intoDeclared if none of its targets is a user variable.
	selectsInto, intoDeclared bool
	// using lists the user variables from which EXECUTE has taken params. byProgram is true if a stored program has run that EXECUTE.
	using     []string
	byProgram bool
	// parseWarnings are the parser's warnings about unknown hints.
	parseWarnings []error
	// parseTime is the time spent on parsing.
	parseTime time.Duration
	// digest is set for prepared and cached statements. The digest of other statements is computed by Session.identify.
	digest *insight.Digest
	// into lists the user variables that receive the row of SELECT ... INTO. It is nil for other statements.
	into []string
	// returns is the whole statement if it has a RETURNING clause. node is then its INSERT.
	returns *dialect.ReturningStmt
	// exports is the whole statement if it is COPY. node is then its query.
	exports *dialect.CopyStmt
	// rowSink, if not nil, receives the rows of a query instead of the client.
	rowSink func(*result) error
	// imports is the IMPORT INTO statement that node implements, or nil.
	imports *ast.ImportIntoStmt
	// cache is the plan cache of a prepared or cached statement. It is nil for other statements.
	cache *planCache
	// prepared is true if the client prepared the statement.
	prepared bool
	// db, if not nil, is the current database while the statement runs.
	db *string
	// collation, if not empty, replaces that of the connection in the expressions of the statement.
	collation string
}

// newStatement wraps a syntax tree. It converts SELECT ... INTO, IMPORT INTO and table maintenance to the nodes that execute
// them.
func newStatement(node ast.StmtNode) *statement {
	st := &statement{text: node.Text()}
	st.setTree(dialect.Upkeep(node))
	if into, ok := node.(*dialect.SelectInto); ok {
		st.node, st.into = into.StmtNode, into.Vars
	}
	if stmt, ok := node.(*ast.ImportIntoStmt); ok {
		st.node, st.imports = importinto.Statement(stmt), stmt
	}
	return st
}

// isQuery reports whether node is a query. max_execution_time and historical reads apply only to queries.
func isQuery(node ast.StmtNode) bool {
	switch node.(type) {
	case *ast.SelectStmt, *ast.SetOprStmt:
		return true
	default:
		return false
	}
}

// setTree sets node, returns and exports from a syntax tree.
func (st *statement) setTree(tree ast.StmtNode) {
	st.node = tree
	if st.returns, _ = tree.(*dialect.ReturningStmt); st.returns != nil {
		st.node = st.returns.Insert
	}
	if st.exports, _ = tree.(*dialect.CopyStmt); st.exports != nil {
		st.node = st.exports.Query
	}
}

// tree is the inverse of setTree. It has all parameter markers of the statement.
func (st *statement) tree() ast.StmtNode {
	switch {
	case st.returns != nil:
		return st.returns
	case st.exports != nil:
		return st.exports
	}
	return st.node
}

// keepsWarnings reports whether the statement reads the previous statement's warnings, and so must not clear them.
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

// digestText returns the text from which the statement's digest is computed. For a bulk INSERT, it includes only the first row.
func (st *statement) digestText() string {
	if bulk, ok := st.node.(*dml.BulkInsert); ok {
		return bulk.Text()
	}
	return st.text
}

// label returns TiDB's name for the statement's type.
func (st *statement) label() string {
	if st.exports != nil {
		return "Copy"
	}
	return dialect.Label(st.syntax())
}

// syntax returns the statement's syntax tree, without the rows of a bulk INSERT.
func (st *statement) syntax() ast.StmtNode {
	if bulk, ok := st.node.(*dml.BulkInsert); ok {
		return bulk.InsertStmt
	}
	return st.node
}
