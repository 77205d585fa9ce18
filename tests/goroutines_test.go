package tests

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// queryCode has the prefixes of the files that compute the results of queries.
var queryCode = []string{"coprocessor/", "executor/", "sql-gateway/planner/"}

// goroutineStarters lists the files among them that start goroutines, apart from the scheduler.
var goroutineStarters = []string{
	"coprocessor/regionbatch.go",  // waits for the read indexes of several regions
	"coprocessor/tasks.go",        // runs batched requests, each of which takes a slot
	"executor/pairsort/sorter.go", // serves loads and index builds, not queries
	"executor/wasm/module.go",     // compiles a module for all queries
}

// TestOnlySchedulerStartsQueryWork fails if an operator starts goroutines of its own.
func TestOnlySchedulerStartsQueryWork(t *testing.T) {
	found := map[string]bool{}
	walkSource(t, func(file string, entry fs.DirEntry) {
		computes := slices.ContainsFunc(queryCode, func(prefix string) bool { return strings.HasPrefix(file, prefix) })
		if !computes || entry.IsDir() || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") ||
			strings.HasPrefix(file, "executor/scheduler/") {
			return
		}
		tree, err := parser.ParseFile(token.NewFileSet(), filepath.Join("..", file), nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		for n := range ast.Preorder(tree) {
			_, starts := n.(*ast.GoStmt)
			if method, ok := n.(*ast.SelectorExpr); starts || ok && (method.Sel.Name == "Go" || method.Sel.Name == "TryGo") {
				found[file] = true
			}
		}
	})
	require.Equal(t, goroutineStarters, slices.Sorted(maps.Keys(found)))
}
