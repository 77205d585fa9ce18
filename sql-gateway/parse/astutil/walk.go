// Package astutil traverses syntax trees. It has the only implementations of the parser's ast.Visitor.
package astutil

import "github.com/pingcap/tidb/pkg/parser/ast"

// Inspect calls visit for root and the nodes below it, parents first. It skips the children of a node if visit returns false.
func Inspect(root ast.Node, visit func(ast.Node) (descend bool)) { root.Accept(inspector(visit)) }

// Each calls visit for every node of type T, parents first.
func Each[T ast.Node](root ast.Node, visit func(T)) {
	Inspect(root, func(n ast.Node) bool {
		if t, ok := n.(T); ok {
			visit(t)
		}
		return true
	})
}

// Contains reports whether a node of type T matches. It stops at the first one.
func Contains[T ast.Node](root ast.Node, match func(T) bool) (found bool) {
	Inspect(root, func(n ast.Node) bool {
		if t, ok := n.(T); ok && !found {
			found = match(t)
		}
		return !found
	})
	return found
}

// Rewrite is like Inspect, and then replaces each node with the result of leave, also if its children were skipped. It changes the
// tree in place and returns the new root. enter may be nil.
func Rewrite[T ast.Node](root T, enter func(ast.Node) (descend bool), leave func(ast.Node) ast.Node) T {
	out, _ := root.Accept(&rewriter{enter: enter, leave: leave})
	return out.(T)
}

type inspector func(ast.Node) bool

func (f inspector) Enter(n ast.Node) (_ ast.Node, skip bool) {
	descend := f(n)
	if kill, ok := n.(*ast.KillStmt); ok && descend && kill.Expr != nil { // the parser's traversal skips it
		kill.Expr.Accept(f)
	}
	return n, !descend
}

func (f inspector) Leave(n ast.Node) (ast.Node, bool) { return n, true }

type rewriter struct {
	enter func(ast.Node) bool
	leave func(ast.Node) ast.Node
}

func (r *rewriter) Enter(n ast.Node) (_ ast.Node, skip bool) { return n, r.enter != nil && !r.enter(n) }

func (r *rewriter) Leave(n ast.Node) (ast.Node, bool) {
	if kill, ok := n.(*ast.KillStmt); ok && kill.Expr != nil { // the parser's traversal skips it
		kill.Expr = Rewrite(kill.Expr, r.enter, r.leave)
	}
	return r.leave(n), true
}
