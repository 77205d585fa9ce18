package tests

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// snapshotOwner is the only file of the gateway that moves a transaction's snapshot or read timestamp.
const snapshotOwner = "sql-gateway/kv/transaction/snapshot.go"

// timestampMethods are the methods of kvclient.Txn that do so, or that policy.go controls otherwise.
var timestampMethods = []string{
	"ReadNewest", "ReadNewestLazily", "ReadKnown", "ReadSnapshot", "RenewSnapshot", "AdvanceSnapshot", "SetView", "ReadSpeculatively",
	"EnsureSnapshot", "RelyOnLocks",
}

// timestampExceptions lists the uses of these methods outside snapshotOwner, with the reason for each.
var timestampExceptions = []string{
	"exec/maintenance.lockAndFix: ReadNewest",  // begins and ends a transaction of its own, in which no statement runs
	"kv/transaction.recordAction: RelyOnLocks", // applies the table of policy.go, and moves no timestamp
}

// snapshotFields are the fields of the state machine in snapshotOwner.
func snapshotFields(t *testing.T) (names []string) {
	tree, err := parser.ParseFile(token.NewFileSet(), filepath.Join("..", snapshotOwner), nil, parser.SkipObjectResolution)
	require.NoError(t, err)
	for n := range ast.Preorder(tree) {
		if spec, ok := n.(*ast.TypeSpec); ok && spec.Name.Name == "txnSnapshot" {
			for _, field := range spec.Type.(*ast.StructType).Fields.List {
				for _, name := range field.Names {
					names = append(names, name.Name)
				}
			}
		}
	}
	require.NotEmpty(t, names)
	return names
}

// TestReadTimestampHasOneOwner fails if a file of the gateway other than snapshotOwner calls a method that moves a transaction's
// snapshot or read timestamp, uses it as a value, or bypasses the transitions of the state machine.
func TestReadTimestampHasOneOwner(t *testing.T) {
	var found []string
	fields := snapshotFields(t)
	walkSource(t, func(file string, entry fs.DirEntry) {
		pkg, gateway := strings.CutPrefix(path.Dir(file), "sql-gateway/")
		production := !entry.IsDir() && strings.HasSuffix(file, ".go") && !strings.HasSuffix(file, "_test.go")
		if !gateway || !production || file == snapshotOwner {
			return
		}
		tree, err := parser.ParseFile(token.NewFileSet(), filepath.Join("..", file), nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		for _, decl := range tree.Decls {
			user := pkg
			if f, ok := decl.(*ast.FuncDecl); ok {
				user += "." + f.Name.Name
			}
			for n := range ast.Preorder(decl) {
				s, ok := n.(*ast.SelectorExpr)
				if !ok {
					continue
				}
				of, _ := s.X.(*ast.SelectorExpr)
				isField := pkg == "kv/transaction" && of != nil && of.Sel.Name == "snap" && slices.Contains(fields, s.Sel.Name)
				if isField || slices.Contains(timestampMethods, s.Sel.Name) {
					found = append(found, user+": "+s.Sel.Name)
				}
			}
		}
	})
	require.ElementsMatch(t, timestampExceptions, found, "state a transaction.Purpose, or use a transition of the snapshot")
}
