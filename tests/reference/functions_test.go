package reference

import (
	"go/ast"
	"go/types"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// internalFunctions are the parser's names of constructs that SQL does not write as calls.
var internalFunctions = []string{"firstrow", "dateliteral", "timeliteral", "timestampliteral"}

// TestReferenceBoundFunctions lists the functions that the binder handles itself: the keys of its tables of aggregate and window
// functions, and the cases of funcCall. Package scalar lists the others.
func TestReferenceBoundFunctions(t *testing.T) {
	parserNames := parserConstants(t, "ast/functions.go")
	aggregate, window, special := map[string]bool{}, map[string]bool{}, map[string]bool{}
	files, localNames := parseSources(t, "", "sql-gateway/planner/bind", "sql-gateway/meta/schema"), map[string]ast.Expr{}
	for _, file := range files {
		constants(file.File, func(name string, value ast.Expr) { localNames[name] = value })
	}
	add := func(set map[string]bool, e ast.Expr) {
		switch constant := e.(type) {
		case *ast.SelectorExpr:
			e = parserNames[constant.Sel.Name]
		case *ast.Ident:
			e = localNames[constant.Name]
		}
		name, ok := stringLiteral(e)
		if name = strings.TrimPrefix(name, "'tidb`.("); ok && !slices.Contains(internalFunctions, name) {
			set[strings.ToUpper(strings.TrimSuffix(name, "_func"))] = true
		}
	}
	for _, file := range files {
		ast.PreorderStack(file.File, nil, func(n ast.Node, stack []ast.Node) bool {
			switch n := n.(type) {
			case *ast.CompositeLit:
				if n.Type == nil || types.ExprString(n.Type) != "map[string]tipb.ExprType" {
					break
				}
				set := aggregate
				if enclosingFunction(stack) == "windowType" {
					set = window
				}
				for _, e := range n.Elts {
					if pair, ok := e.(*ast.KeyValueExpr); ok {
						add(set, pair.Key)
					}
				}
			case *ast.CaseClause:
				if enclosingFunction(stack) == "funcCall" {
					for _, e := range n.List {
						add(special, e)
					}
				}
			}
			return true
		})
	}
	require.True(t, aggregate["SUM"] && window["RANK"] && special["EXTRACT"], "the binder's tables have moved")
	for section, set := range map[string]map[string]bool{"aggregate": aggregate, "window": window, "special": special} {
		Check(t, "functions.md", section+" functions", List(slices.Sorted(maps.Keys(set))))
	}
}

func enclosingFunction(stack []ast.Node) string {
	for _, n := range stack {
		if function, ok := n.(*ast.FuncDecl); ok {
			return function.Name.Name
		}
	}
	return ""
}
