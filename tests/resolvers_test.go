package tests

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// tableLookup stands for any call x.Table(db, name). The resolver, bind.Context.Table, takes a privilege.Use instead.
const tableLookup = ".Table(db, name)"

// resolvers lists the unauthorized lookups, and the only functions that may call each, with the reason why they are trusted. A
// lookup is named by the end of the called expression, or by the type that is constructed.
var resolvers = map[string][]string{
	tableLookup: {
		"planner/bind.Table", "planner/bind.confirmWrite", // the resolver, which has just authorized the name
		// Implementations of bind.Schema and their helpers, which the resolver calls.
		"session.Table", "session.current", "session.historicalTable", "planner.Table", "planner/materialize.Table", "directplan.Table",
		// Cached plans compare the result with the definition that the resolver returned, and authorize their list again.
		"planner.isCurrent",
		// A footprint only chooses locks and execution strategies. The statements of its programs are authorized when they run.
		"exec/interpreter.AddTable", "exec/interpreter.addForeignKeys",
		// DDL reads the current definition of a name that ddl.resolver has authorized.
		"exec/ddl.materializedView", "exec/ddl.createTrigger", "exec/ddl.createView", "session.truncatedSummary",
		// GRANT and REVOKE have been checked by privilege.Checker. They need the spelling of a table, and the names of its columns.
		"exec/accounts.withStoredNames", "exec/accounts.NewContext",
		"exec/show.infoschema", // a fixed table of information_schema, whose rows are filtered for the account
		"directplan.Authorize", // finds the key ranges that the client must have rights to
	},
	// Columns of a scope.
	".lookUp":     {"planner/bind.findColumn"},
	".candidates": {"planner/bind.lookUp"},
	"findAttr":    {"planner/bind.usingPairs"},
	// Temporary tables of DDL, whose names ddl.resolver decides on. The first caller refuses one; the second follows the decision.
	// The third fills the table that it has just created.
	"s.Temporary.Find": {"exec/ddl.createTrigger", "exec/ddl.createLikeTemporary", "exec/ddl.createTemporary"},
	// Work without privileges.
	".Trusted": {
		"planner/materialize.bindDefinition", // maintains a view; creating or reading it binds the query with privileges
		"session.Columns",                    // reports only the types of a view's columns, which its callers filter for the account
		"exec/dml/dmltest.Plan",              // has no accounts
	},
	"trustedTables": {
		"session.Table",         // ADMIN statements, which require SUPER
		"session.Row",           // examines a table that the resolver has returned
		"session.CheckView",     // reports only whether a resolved view is valid
		"session.resolveLocked", // lists the tables of a resolved view, and then authorizes them itself
	},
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
		resolves := within(pkg, "planner") || within(pkg, "exec") || pkg == "directplan" || pkg == "session"
		tree, err := parser.ParseFile(token.NewFileSet(), filepath.Join("..", file), nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		for _, decl := range tree.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok {
				continue
			}
			for _, used := range calledAndConstructed(f) {
				for lookup := range resolvers {
					ofColumns := lookup == ".lookUp" || lookup == ".candidates" || lookup == "findAttr"
					applies := pkg == "planner/bind" || lookup == ".Trusted" || resolves && !ofColumns
					if caller := pkg + "." + f.Name.Name; applies && strings.HasSuffix(used, lookup) && !slices.Contains(found[lookup], caller) {
						found[lookup] = append(found[lookup], caller)
					}
				}
			}
		}
	})
	for lookup, allowed := range resolvers {
		assert.ElementsMatch(t, allowed, found[lookup], "the callers of %s", lookup)
	}
}

// passesUse matches the text of an argument that is a privilege.Use, and readsGrants that of account.Access.Table.
var (
	passesUse   = regexp.MustCompile(`^(use$|privilege\.Use\b)`)
	readsGrants = regexp.MustCompile(`[aA]ccess(\(\))?\.Table$`)
)

// calledAndConstructed returns the text of each function that f calls, and of each type of which it has a literal.
func calledAndConstructed(f *ast.FuncDecl) (out []string) {
	for n := range ast.Preorder(f) {
		switch n := n.(type) {
		case *ast.CallExpr:
			fun := types.ExprString(n.Fun)
			out = append(out, fun)
			if strings.HasSuffix(fun, ".Table") && len(n.Args) == 2 && !passesUse.MatchString(types.ExprString(n.Args[1])) &&
				!readsGrants.MatchString(fun) {
				out = append(out, tableLookup)
			}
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
	"readTS",                                 // AS OF clauses choose the schema, so they are read before binding
	"existingBaseTables", "truncatedSummary", // names that DDL has resolved
	"usesCatalog",       // decides whether to wait for a current schema, so it precedes binding
	"newTableCollation", // the database of a table that does not exist yet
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
			slices.Contains([]string{"schema.DatabaseOf", "program.UsesOf"}, text)
	}
	return false
}
