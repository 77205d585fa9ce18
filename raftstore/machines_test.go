package raftstore

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// No assignment, increment, deletion or atomic update reaches into a state machine from outside its methods.
func TestMachinesOwnTheirFields(t *testing.T) {
	names, err := filepath.Glob("*.go")
	require.NoError(t, err)
	fset, info := token.NewFileSet(), &types.Info{Types: map[ast.Expr]types.TypeAndValue{}}
	var files []*ast.File
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		file, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		files = append(files, file)
	}
	pkg, _ := (&types.Config{Error: func(error) {}}).Check("", fset, files, info) // the types of imports stay unknown
	nameOf := func(e ast.Expr) string { return strings.TrimPrefix(fmt.Sprint(info.TypeOf(e)), "*") }
	writes := map[string]int{} // by machine
	for field := range pkg.Scope().Lookup("machines").Type().Underlying().(*types.Struct).Fields() {
		writes[field.Type().String()] = 0
	}
	for _, file := range files {
		var receiver string
		for n := range ast.Preorder(file) {
			if f, ok := n.(*ast.FuncDecl); ok && f.Recv != nil {
				receiver = nameOf(f.Recv.List[0].Type)
			} else if ok {
				receiver = ""
			}
			for _, e := range writtenBy(n) {
				for ; e != nil; e = container(e) {
					if _, isMachine := writes[nameOf(e)]; isMachine {
						require.Equal(t, nameOf(e), receiver, "%v writes to a state machine", fset.Position(e.Pos()))
						writes[receiver]++
					}
				}
			}
		}
	}
	require.NotContains(t, slices.Collect(maps.Values(writes)), 0, "the test misses the writes of a machine")
}

func writtenBy(n ast.Node) []ast.Expr {
	switch n := n.(type) {
	case *ast.AssignStmt:
		if n.Tok != token.DEFINE {
			return n.Lhs
		}
	case *ast.IncDecStmt:
		return []ast.Expr{n.X}
	case *ast.CallExpr:
		switch name := types.ExprString(n.Fun); name[strings.LastIndex(name, ".")+1:] {
		case "delete", "clear":
			return n.Args[:min(1, len(n.Args))]
		case "Store", "Add", "Swap", "CompareAndSwap":
			return []ast.Expr{container(n.Fun)}
		}
	}
	return nil
}

// container returns what e is a field or an element of, or nil.
func container(e ast.Expr) ast.Expr {
	switch e := e.(type) {
	case *ast.SelectorExpr:
		return e.X
	case *ast.IndexExpr:
		return e.X
	}
	return nil
}
