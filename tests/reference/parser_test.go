package reference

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

const sqlParser = "github.com/pingcap/tidb/pkg/parser"

// parserConstants returns the constants of one source file of the SQL parser's module.
func parserConstants(t *testing.T, name string) map[string]ast.Expr {
	t.Helper()
	dir, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}", sqlParser).Output()
	require.NoError(t, err)
	path := filepath.Join(strings.TrimSpace(string(dir)), name)
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	require.NoError(t, err)
	values := map[string]ast.Expr{}
	constants(file, func(name string, value ast.Expr) { values[name] = value })
	return values
}
