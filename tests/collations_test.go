package tests

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// typingPackages give types to the values of statements. The catalog, below them, has the defaults of definitions.
var typingPackages = regexp.MustCompile(`^sql-gateway/(planner|exec|session|protocol)/`)

// collationOwner has the function that gives text its collation.
const collationOwner = "sql-gateway/planner/scalar/origin.go"

// collationExceptions lists the other declarations that name a collation of text, with the reason for each.
var collationExceptions = []string{
	"planner/scalar.FromParserType", // completes a type that the parser has left without one; casts then ask CollationOf
	"planner/bind.useRulesOf",       // an expression without a recorded collation is utf8mb4_bin: a stored format
	"planner/bind.exprCollation",    // the same
	"exec/ddl.collationOverride",    // the default of a table's or a column's character set
	"exec/ddl.recollateSystemText",  // the same, for a column that copies one of a system table
	"exec/show.bindings",            // a constant column of TiDB's
	"session.ResultCollation",       // the encoding of results
}

var (
	collationIdentifier = regexp.MustCompile(`^(UTF8MB4|MySQL)?DefaultCollat(e|ion|ionName|ionID)$`)
	collationLiteral    = regexp.MustCompile(`^"(utf|latin|ascii|gb|ucs)\w*_(bin|ci|cs)"$`)
	collationPackages   = []string{"mysql", "schema", "value", "charset"}
)

// namesCollation reports whether n is the name or the ID of a collation other than binary, or asks for a default one.
func namesCollation(n ast.Node) bool {
	isID := func(e ast.Expr) bool {
		if minus, ok := e.(*ast.UnaryExpr); ok {
			e = minus.X
		}
		number, ok := e.(*ast.BasicLit)
		return ok && number.Value != "63" && number.Value != "0"
	}
	switch n := n.(type) {
	case *ast.SelectorExpr:
		owner, ok := n.X.(*ast.Ident)
		return ok && slices.Contains(collationPackages, owner.Name) && collationIdentifier.MatchString(n.Sel.Name)
	case *ast.Ident:
		return strings.HasPrefix(n.Name, "collateUTF8")
	case *ast.BasicLit:
		return collationLiteral.MatchString(n.Value)
	case *ast.KeyValueExpr:
		key, ok := n.Key.(*ast.Ident)
		return ok && key.Name == "Collate" && isID(n.Value)
	}
	return false
}

// TestCollationsHaveOneOwner fails if code that types values names a collation, instead of asking scalar.CollationOf.
func TestCollationsHaveOneOwner(t *testing.T) {
	var found []string
	walkSource(t, func(file string, entry fs.DirEntry) {
		pkg := strings.TrimPrefix(path.Dir(file), "sql-gateway/")
		production := !entry.IsDir() && strings.HasSuffix(file, ".go") && !strings.HasSuffix(file, "_test.go")
		if !production || strings.HasSuffix(pkg, "test") || !typingPackages.MatchString(file) || file == collationOwner {
			return
		}
		tree, err := parser.ParseFile(token.NewFileSet(), filepath.Join("..", file), nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		for _, decl := range tree.Decls {
			user := pkg
			if f, ok := decl.(*ast.FuncDecl); ok {
				user += "." + f.Name.Name
			}
			if slices.ContainsFunc(slices.Collect(ast.Preorder(decl)), namesCollation) {
				found = append(found, user)
			}
		}
	})
	require.ElementsMatch(t, collationExceptions, found, "ask scalar.CollationOf instead")
}
