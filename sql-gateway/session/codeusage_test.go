package session_test

import (
	"bufio"
	"bytes"
	"errors"
	"go/ast"
	"go/constant"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

const (
	astPath     = "github.com/pingcap/tidb/pkg/parser/ast"
	gatewayPath = "github.com/scree-db/scree/sql-gateway/"
)

// codeUsage records which parts of the parser's AST package the gateway's code uses, and which string constants the code contains.
type codeUsage struct {
	tree *types.Package
	// fields holds the struct fields that the code reads. names holds all objects that it references, such as types and constants.
	fields map[*types.Var]bool
	names  map[types.Object]bool
	// texts holds the string constants and the names of the sysvar.Frequent constants that are used outside package sysvar.
	texts map[string]bool
}

// analyzeGateway type-checks the gateway's packages. It loads their imports from the build cache.
func analyzeGateway(t *testing.T) *codeUsage {
	list := exec.Command("go", "list", "-export", "-deps", "-f",
		`{{.ImportPath}} {{.Export}} {{.Dir}} {{range .GoFiles}}{{.}},{{end}}`, "../...")
	var failure bytes.Buffer
	list.Stderr = &failure
	out, err := list.Output()
	require.NoError(t, err, failure.String())
	exports, files := map[string]string{}, map[string][]string{}
	for lines := bufio.NewScanner(bytes.NewReader(out)); lines.Scan(); {
		f := strings.Split(lines.Text(), " ")
		exports[f[0]] = f[1]
		if strings.HasPrefix(f[0], gatewayPath) {
			for _, name := range strings.FieldsFunc(f[3], func(r rune) bool { return r == ',' }) {
				files[f[0]] = append(files[f[0]], filepath.Join(f[2], name))
			}
		}
	}
	fset := token.NewFileSet()
	imports := importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) {
		if exports[path] == "" {
			return nil, errors.New("no export data for " + path)
		}
		return os.Open(exports[path])
	})
	r := &codeUsage{fields: map[*types.Var]bool{}, names: map[types.Object]bool{}, texts: map[string]bool{}}
	r.tree, err = imports.Import(astPath)
	require.NoError(t, err)
	for path, names := range files {
		r.check(t, fset, imports, path, names)
	}
	return r
}

func (r *codeUsage) check(t *testing.T, fset *token.FileSet, imports types.Importer, path string, names []string) {
	var parsed []*ast.File
	for _, name := range names {
		f, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		parsed = append(parsed, f)
	}
	info := &types.Info{
		Selections: map[*ast.SelectorExpr]*types.Selection{},
		Uses:       map[*ast.Ident]types.Object{},
		Types:      map[ast.Expr]types.TypeAndValue{},
	}
	_, err := (&types.Config{Importer: imports}).Check(path, fset, parsed, info)
	require.NoError(t, err)
	for _, obj := range info.Uses {
		r.names[obj] = true
	}
	for _, f := range parsed {
		ast.Inspect(f, func(n ast.Node) bool {
			if a, ok := n.(*ast.AssignStmt); ok && a.Tok == token.ASSIGN {
				for _, left := range a.Lhs { // written, not read
					if sel, ok := left.(*ast.SelectorExpr); ok {
						delete(info.Selections, sel)
					}
				}
			}
			return true
		})
	}
	for _, sel := range info.Selections {
		if v, ok := sel.Obj().(*types.Var); ok && v.IsField() {
			r.fields[v] = true
		}
	}
	if path == gatewayPath+"meta/sysvar" {
		return
	}
	for _, tv := range info.Types {
		switch {
		case tv.Value == nil:
		case tv.Value.Kind() == constant.String:
			r.texts[constant.StringVal(tv.Value)] = true
		case tv.Type.String() == gatewayPath+"meta/sysvar.Frequent":
			n, _ := constant.Int64Val(tv.Value)
			r.texts[sysvar.Frequent(n).String()] = true
		}
	}
}

// unread returns, as Type.Field, the unread exported fields of AST nodes of which the code reads at least one field. For a
// statement with no field read at all, it returns the type's name.
func (r *codeUsage) unread() (list []string) {
	for _, name := range r.tree.Scope().Names() {
		obj, ok := r.tree.Scope().Lookup(name).(*types.TypeName)
		if !ok {
			continue
		}
		s, ok := obj.Type().Underlying().(*types.Struct)
		if !ok {
			continue
		}
		var fields []string
		exported := 0
		for f := range s.Fields() {
			if f.Exported() && !f.Embedded() {
				exported++
				if !r.fields[f] {
					fields = append(fields, name+"."+f.Name())
				}
			}
		}
		switch {
		case len(fields) < exported:
			list = append(list, fields...)
		case strings.HasSuffix(name, "Stmt"):
			list = append(list, name)
		}
	}
	slices.Sort(list)
	return list
}

// options returns, as Type.Constant, the constants of the given AST enums that the code does not reference.
func (r *codeUsage) options(of ...string) (list []string) {
	for _, name := range r.tree.Scope().Names() {
		c, ok := r.tree.Scope().Lookup(name).(*types.Const)
		if !ok || r.names[c] {
			continue
		}
		if named, ok := c.Type().(*types.Named); ok && slices.Contains(of, named.Obj().Name()) {
			list = append(list, named.Obj().Name()+"."+name)
		}
	}
	slices.Sort(list)
	return list
}
