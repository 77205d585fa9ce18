package reference

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// sourceFile is a parsed Go file. dir is relative to the module's root.
type sourceFile struct {
	*ast.File
	dir string
}

// parseSources parses the non-test Go files below dirs that contain the text, in the order of their paths.
func parseSources(t *testing.T, text string, dirs ...string) (files []sourceFile) {
	t.Helper()
	root := moduleRoot(t)
	for _, dir := range dirs {
		require.NoError(t, fs.WalkDir(os.DirFS(root), dir, func(name string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case entry.IsDir() && (strings.HasSuffix(name, "test") || entry.Name() == "testdata"):
				return fs.SkipDir
			case !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
				return nil
			}
			source, err := os.ReadFile(filepath.Join(root, name))
			if err != nil || !strings.Contains(string(source), text) {
				return err
			}
			file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
			files = append(files, sourceFile{file, path.Dir(name)})
			return err
		}))
	}
	require.NotEmpty(t, files)
	return files
}

// importOf returns the path of the package that the file imports under name, or "".
func (f sourceFile) importOf(name string) string {
	for _, spec := range f.Imports {
		imported, _ := stringLiteral(spec.Path)
		if spec.Name != nil && spec.Name.Name == name || spec.Name == nil && path.Base(imported) == name {
			return imported
		}
	}
	return ""
}

func stringLiteral(e ast.Expr) (string, bool) {
	literal, ok := e.(*ast.BasicLit)
	if !ok || literal.Kind != token.STRING {
		return "", false
	}
	s, err := strconv.Unquote(literal.Value)
	return s, err == nil
}

// operands returns the arguments of a call or the element values of a composite literal.
func operands(n ast.Node) (list []ast.Expr) {
	switch n := n.(type) {
	case *ast.CallExpr:
		return n.Args
	case *ast.CompositeLit:
		for _, e := range n.Elts {
			if pair, ok := e.(*ast.KeyValueExpr); ok {
				e = pair.Value
			}
			list = append(list, e)
		}
	}
	return list
}

// constants calls visit for each constant that a file declares with a value, also inside functions.
func constants(file *ast.File, visit func(name string, value ast.Expr)) {
	ast.Inspect(file, func(n ast.Node) bool {
		if decl, ok := n.(*ast.GenDecl); ok && decl.Tok == token.CONST {
			for _, spec := range decl.Specs {
				if spec, ok := spec.(*ast.ValueSpec); ok {
					for i, value := range spec.Values {
						visit(spec.Names[i].Name, value)
					}
				}
			}
		}
		return true
	})
}
