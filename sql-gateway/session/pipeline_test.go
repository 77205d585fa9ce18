package session_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// All statements go through one pipeline: each step, and the optimizer, is called only from the expected files.
func TestOnePipeline(t *testing.T) {
	t.Parallel()
	for method, callers := range map[string][]string{
		"execute":          {"pipeline.go", "prepare.go"}, // for text queries and prepared statements
		"authorize":        {"pipeline.go"},
		"runAttempt":       {"pipeline.go"},
		"commitAndReply":   {"pipeline.go"},
		"finish":           {"pipeline.go"},
		"OptimizeReusable": {"plan.go"},
	} {
		require.Equal(t, callers, callersOf(t, method), method)
	}
}

// callersOf returns the non-test files that call a method or qualified function with the given name. It searches package session
// and the packages that write rows.
func callersOf(t *testing.T, name string) (callers []string) {
	files, err := filepath.Glob("*.go")
	require.NoError(t, err)
	for _, dir := range []string{"dml", "convert", "load", "backfill"} {
		if !token.IsExported(name) {
			break // in another package, an unexported name denotes another method
		}
		below, err := filepath.Glob("../exec/" + dir + "/*.go")
		require.NoError(t, err)
		files = append(files, below...)
	}
	for _, path := range files {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		found := false
		ast.Inspect(file, func(n ast.Node) bool {
			if call, ok := n.(*ast.CallExpr); ok {
				f, ok := call.Fun.(*ast.SelectorExpr)
				found = found || ok && f.Sel.Name == name
			}
			return !found
		})
		if found {
			callers = append(callers, path)
		}
	}
	return callers
}
