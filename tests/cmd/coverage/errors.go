package main

import (
	"go/ast"
	"go/token"
	"regexp"
	"slices"
)

// counted returns the blocks that do not return an error, whether they were reached or not.
func (f *sourceFile) counted() (blocks []block) {
	excluded := map[int]bool{}
	var visit func(n ast.Node, returnsError bool)
	visit = func(root ast.Node, returnsError bool) {
		ast.Inspect(root, func(n ast.Node) bool {
			var last ast.Stmt
			switch n := n.(type) {
			case *ast.FuncDecl:
				if n.Body != nil {
					visit(n.Body, hasErrorResult(n.Type))
				}
				return false
			case *ast.FuncLit:
				visit(n.Body, hasErrorResult(n.Type))
				return false
			case *ast.IfStmt:
				if len(n.Body.List) > 0 {
					last = n.Body.List[len(n.Body.List)-1]
				}
				if _, returns := last.(*ast.ReturnStmt); returns && testsError(n.Cond) {
					excluded[f.blockAt(last.Pos())] = true
				}
			case *ast.ReturnStmt:
				if returnsError && len(n.Results) > 0 && makesError(n.Results[len(n.Results)-1]) {
					excluded[f.blockAt(n.Pos())] = true
				}
			case *ast.CallExpr:
				if name := nameOf(n.Fun); name == "panic" || name == "Failf" {
					excluded[f.blockAt(n.Pos())] = true
				}
			}
			return true
		})
	}
	visit(f.syntax, false)
	for i, b := range f.blocks {
		if !excluded[i] {
			blocks = append(blocks, b)
		}
	}
	return blocks
}

func hasErrorResult(t *ast.FuncType) bool {
	return t.Results != nil && slices.ContainsFunc(t.Results.List, func(f *ast.Field) bool { return nameOf(f.Type) == "error" })
}

// testsError reports whether a condition is err != nil, alone or with others that must hold too.
func testsError(e ast.Expr) bool {
	b, ok := e.(*ast.BinaryExpr)
	if ok && b.Op == token.LAND {
		return testsError(b.X) || testsError(b.Y)
	}
	return ok && b.Op == token.NEQ && errorVariable.MatchString(nameOf(b.X)) && nameOf(b.Y) == "nil"
}

var (
	errorVariable = regexp.MustCompile(`^err|Err$`)
	// errorValue matches sentinels, and the types and functions that make an error.
	errorValue = regexp.MustCompile(`^([eE]rr[A-Z]|New$|Cause$|unsupported|tooLarge|corrupt|damaged|outOfRange|overflow)|Errorf?$`)
)

// makesError reports whether an expression is certainly not nil.
func makesError(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.CallExpr:
		return makesError(e.Fun)
	case *ast.UnaryExpr:
		return makesError(e.X)
	case *ast.CompositeLit:
		return true
	}
	return errorValue.MatchString(nameOf(e))
}

// nameOf returns the last identifier of x or pkg.x, and "" for other expressions.
func nameOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}
