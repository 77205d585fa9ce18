package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"io"
	"path"
	"slices"
)

// reportConstants prints each if or case that orders a value against a numeric constant, and has had only one outcome. Branches
// that return an error are limits, not paths, and are left out.
func reportConstants(w io.Writer, files []*sourceFile) {
	known := map[string]bool{} // package.name
	for _, f := range files {
		for _, name := range numericConstants(f.syntax) {
			known[path.Base(path.Dir(f.path))+"."+name] = true
		}
	}
	all, crossed := 0, 0
	for _, f := range files {
		counted := f.counted()
		check := func(statement ast.Node, condition ast.Expr, body []ast.Stmt) {
			name := comparedConstant(condition, path.Base(path.Dir(f.path)), known)
			if name == "" || len(body) == 0 {
				return
			}
			outer, inner := f.blockAt(statement.Pos()), f.blockAt(body[0].Pos())
			if outer < 0 || inner < 0 || !slices.Contains(counted, f.blocks[inner]) {
				return
			}
			all++
			switch line, taken := f.position(condition.Pos()).line, f.blocks[inner].count; {
			case taken == 0:
				fmt.Fprintf(w, "%s:%d: %s: never true\n", f.path, line, name)
			case taken == f.blocks[outer].count:
				fmt.Fprintf(w, "%s:%d: %s: never false\n", f.path, line, name)
			default:
				crossed++
			}
		}
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.IfStmt:
				check(n, n.Cond, n.Body.List)
			case *ast.SwitchStmt:
				for _, clause := range n.Body.List {
					for _, condition := range clause.(*ast.CaseClause).List {
						check(n, condition, clause.(*ast.CaseClause).Body)
					}
				}
			}
			return true
		})
	}
	fmt.Fprintf(w, "%d of %d conditions on constants had both outcomes\n", crossed, all)
}

// numericConstants lists the untyped top-level constants of a file, without the members of enumerations.
func numericConstants(file *ast.File) (names []string) {
	for _, d := range file.Decls {
		if d, ok := d.(*ast.GenDecl); ok && d.Tok == token.CONST {
			for _, spec := range d.Specs {
				if v := spec.(*ast.ValueSpec); v.Type == nil && len(v.Values) > 0 && nameOf(v.Values[0]) != "iota" {
					for _, name := range v.Names {
						names = append(names, name.Name)
					}
				}
			}
		}
	}
	return names
}

// comparedConstant returns the first known constant in an operand of <, <=, > or >=, or "".
func comparedConstant(condition ast.Expr, pkg string, known map[string]bool) (name string) {
	ast.Inspect(condition, func(n ast.Node) bool {
		b, ok := n.(*ast.BinaryExpr)
		if !ok || !slices.Contains([]token.Token{token.LSS, token.LEQ, token.GTR, token.GEQ}, b.Op) {
			return name == ""
		}
		ast.Inspect(b, func(n ast.Node) bool {
			qualified := ""
			switch n := n.(type) {
			case *ast.Ident:
				qualified = pkg + "." + n.Name
			case *ast.SelectorExpr:
				qualified = nameOf(n.X) + "." + n.Sel.Name
			default:
				return true
			}
			if name == "" && known[qualified] {
				name = qualified
			}
			return false
		})
		return false
	})
	return name
}
