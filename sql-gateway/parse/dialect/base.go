package dialect

import (
	"cmp"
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

// expressionNode and tableNode do the same for expressions and for the sources of an ast.TableSource.
type (
	expressionNode = ast.MaxValueExpr
	tableNode      = ast.Join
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

// Composite is a node that consists of keywords and operands.
type Composite interface {
	ast.Node
	// Syntax returns the parts of the node in the order of the text: keywords as a string, an operand as a *ast.ExprNode, and a list
	// of operands as a []ast.ExprNode. Nodes that a table's definition cannot have also use verbatim and **ast.WindowSpec.
	Syntax() []any
}

// verbatim is a part of a Composite whose letter case matters.
type verbatim string

// acceptComposite implements Accept.
func acceptComposite(n Composite, v ast.Visitor) (ast.Node, bool) {
	return accept(n, v, func(n Composite) bool {
		ok := true
		for _, part := range n.Syntax() {
			switch part := part.(type) {
			case *ast.ExprNode:
				ok = ok && acceptChild(part, v)
			case []ast.ExprNode:
				for i := range part {
					ok = ok && acceptChild(&part[i], v)
				}
			case **ast.WindowSpec:
				ok = ok && acceptChild(part, v)
			}
		}
		return ok
	})
}

// restore prints the parts of a Composite.
func restore(ctx *format.RestoreCtx, parts ...any) (err error) {
	for _, part := range parts {
		switch part := part.(type) {
		case string:
			ctx.WriteKeyWord(part)
		case verbatim:
			ctx.WritePlain(string(part))
		case *ast.ExprNode:
			err = cmp.Or(err, (*part).Restore(ctx))
		case []ast.ExprNode:
			separator := ""
			for i := range part {
				err, separator = cmp.Or(err, restore(ctx, separator, &part[i])), ", "
			}
		case **ast.WindowSpec:
			err = cmp.Or(err, (*part).Restore(ctx))
		}
	}
	return err
}
