package tests

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// resolvers lists the unauthorized lookups, and the only functions that may call each. A lookup is named by the end of the called
// expression, or by the type that is constructed.
var resolvers = map[string][]string{
	// Tables of the planner's schema. The second one wraps that schema. The last two only choose the tables to lock.
	".Schema.Table": {"planner/bind.Table", "planner.Table", "exec/interpreter.AddTable", "exec/interpreter.addForeignKeys"},
	// Columns of a scope.
	".lookUp":     {"planner/bind.findColumn"},
	".candidates": {"planner/bind.lookUp"},
	"findAttr":    {"planner/bind.usingPairs"},
	// Temporary tables of DDL, whose names ddl.resolver decides on. The first caller refuses one; the second follows the decision.
	"s.Temporary.Find": {"exec/ddl.createTrigger", "exec/ddl.createLikeTemporary"},
	// Work without privileges.
	".Trusted": {"planner/materialize.bindDefinition", "exec/dml/dmltest.Plan"},
}

// TestNamesHaveOneResolver fails if the planner, a statement or a direct plan can look up a table or a column without authorizing
// it. See sql-gateway/planner/bind/authorize.go.
func TestNamesHaveOneResolver(t *testing.T) {
	found := map[string][]string{}
	walkSource(t, func(file string, entry fs.DirEntry) {
		pkg, gateway := strings.CutPrefix(path.Dir(file), "sql-gateway/")
		if !gateway || entry.IsDir() || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return
		}
		resolves := within(pkg, "planner") || within(pkg, "exec") || pkg == "directplan"
		tree, err := parser.ParseFile(token.NewFileSet(), filepath.Join("..", file), nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		for _, decl := range tree.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok {
				continue
			}
			for _, used := range calledAndConstructed(f) {
				for lookup := range resolvers {
					applies := pkg == "planner/bind" || lookup == ".Trusted" || resolves && strings.Contains(lookup[1:], ".")
					if caller := pkg + "." + f.Name.Name; applies && strings.HasSuffix(used, lookup) && !slices.Contains(found[lookup], caller) {
						found[lookup] = append(found[lookup], caller)
					}
				}
			}
		}
	})
	for lookup, allowed := range resolvers {
		require.ElementsMatch(t, allowed, found[lookup], "the callers of %s", lookup)
	}
}

// calledAndConstructed returns the text of each function that f calls, and of each type of which it has a literal.
func calledAndConstructed(f *ast.FuncDecl) (out []string) {
	for n := range ast.Preorder(f) {
		switch n := n.(type) {
		case *ast.CallExpr:
			out = append(out, types.ExprString(n.Fun))
		case *ast.CompositeLit:
			if n.Type != nil {
				out = append(out, types.ExprString(n.Type))
			}
		}
	}
	return out
}

// tableNameReaders are the functions of package session that may look into the table names of a syntax tree.
var tableNameReaders = []string{
	"readTS",                      // AS OF clauses choose the schema, so they are read before binding
	"repairIndex", "checksumKeys", // ADMIN statements, which require SUPER
	"existingBaseTables", "truncatedSummary", // names that DDL has resolved
}

// TestSessionReadsTheBindersList fails if package session takes a table name apart, or searches a syntax tree for table names. It
// learns of a statement's tables from bind.Context.Table, and from the uses that the binder records.
func TestSessionReadsTheBindersList(t *testing.T) {
	var found []string
	walkSource(t, func(file string, entry fs.DirEntry) {
		if path.Dir(file) != "sql-gateway/session" || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return
		}
		tree, err := parser.ParseFile(token.NewFileSet(), filepath.Join("..", file), nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		for _, decl := range tree.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && slices.ContainsFunc(slices.Collect(ast.Preorder(f.Body)), readsTableName) {
				found = append(found, f.Name.Name)
			}
		}
	})
	require.ElementsMatch(t, tableNameReaders, found)
}

func readsTableName(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.StarExpr: // in a type switch, a type assertion or a visitor
		return types.ExprString(n) == "*ast.TableName"
	case *ast.SelectorExpr:
		text := types.ExprString(n)
		qualifier := strings.HasSuffix(text, ".Schema.O") || strings.HasSuffix(text, ".Schema.L")
		return qualifier && !strings.Contains(text, ".Procedure.") ||
			slices.Contains([]string{"schema.DatabaseOf", "program.UsesOf", "astutil.Targets"}, text)
	}
	return false
}
