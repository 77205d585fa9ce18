package effect

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Every statement type of the parser has an entry in effects. The test fails if a parser upgrade adds a type.
func TestEffectsOfAllStatements(t *testing.T) {
	t.Parallel()
	known := make(map[string]bool)
	for typ := range effects {
		known[typ.Elem().Name()] = true
	}
	statements := parserStatements(t)
	require.Contains(t, statements, "SelectStmt")
	for _, name := range statements {
		require.True(t, known[name], "%s has no entry in effects", name)
	}
}

// parserStatements returns the names of the statement types in the parser's package ast. These are the types with a SEMCommand
// method, except those that occur only in procedure bodies.
func parserStatements(t *testing.T) (names []string) {
	dir, err := exec.Command("go", "list", "-f", "{{.Dir}}", "github.com/pingcap/tidb/pkg/parser/ast").Output()
	require.NoError(t, err)
	paths, err := filepath.Glob(filepath.Join(strings.TrimSpace(string(dir)), "*.go"))
	require.NoError(t, err)
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok || f.Recv == nil || f.Name.Name != "SEMCommand" {
				continue
			}
			name := f.Recv.List[0].Type.(*ast.StarExpr).X.(*ast.Ident).Name
			inner := strings.HasPrefix(name, "Procedure") && name != "ProcedureInfo" ||
				strings.HasSuffix(name, "CaseStmt") || strings.HasSuffix(name, "ThenStmt")
			if !inner {
				names = append(names, name)
			}
		}
	}
	return names
}
