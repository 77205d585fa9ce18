package dialect

import (
	"errors"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"
)

// ast.StmtNode and ast.DDLNode have unexported methods. The statements that the parser has no relative of get them by embedding
// statementNode or, if they commit the open transaction, ddlNode. Each defines Accept, so that visitors never see the parser's
// statements inside these, which have no fields.
type (
	statementNode struct{ plainBase }
	ddlNode       struct{ ddlBase }

	plainBase = ast.ShutdownStmt
	ddlBase   = ast.UnlockTablesStmt
)

var errNotPrintable = errors.New("this statement cannot be printed")

// Restore implements ast.Node for the statements that do not define it.
func (*statementNode) Restore(*format.RestoreCtx) error { return errNotPrintable }

// Restore implements ast.Node for the statements that do not define it.
func (*ddlNode) Restore(*format.RestoreCtx) error { return errNotPrintable }

// accept implements Accept for n. children visits the children of the node that v.Enter has returned, and may be nil.
func accept[T ast.Node](n T, v ast.Visitor, children func(T) bool) (ast.Node, bool) {
	entered, skip := v.Enter(n)
	if !skip && children != nil && !children(entered.(T)) {
		return entered, false
	}
	return v.Leave(entered)
}

// acceptChild visits a child, and replaces it with the visitor's result.
func acceptChild[T ast.Node](child *T, v ast.Visitor) bool {
	node, ok := (*child).Accept(v)
	if ok {
		*child = node.(T)
	}
	return ok
}
