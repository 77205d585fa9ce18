package catalog

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// No key of one kind of records lies among those of another: neither is then found, swept, counted or put back with the other.
func TestKindsAreApart(t *testing.T) {
	for i, a := range kinds {
		for _, b := range kinds[i+1:] {
			x, y := a.keys(), b.keys()
			require.Truef(t, bytes.Compare(x.End, y.Start) <= 0 || bytes.Compare(y.End, x.Start) <= 0, "%q and %q", a.name, b.name)
			if a.form != single && b.form != single {
				require.NotEqual(t, a.name, b.name)
			}
		}
	}
	for _, id := range []int64{schema.UsersGuardID, firstID, schema.TemporaryFirst, 1<<56 - 1} {
		keys, key := keysOf(tablePrefix), metaKey(tablePrefix, id)
		require.True(t, bytes.Compare(keys.Start, key) <= 0 && bytes.Compare(key, keys.End) < 0, id)
	}
}

// Every name of meta keys that stands anywhere in the source is in the table of kinds, so that TestKindsAreApart knows it.
func TestAllKindsAreListed(t *testing.T) {
	known := make(map[string]bool)
	for _, k := range kinds {
		known[k.name] = true
	}
	found, like := make(map[string]bool), regexp.MustCompile(`^m_[a-z]`)
	root := filepath.Join("..", "..", "..")
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && (d.Name() == "testdata" || path != root && strings.HasPrefix(d.Name(), ".")) {
			return fs.SkipDir
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if lit, ok := n.(*ast.BasicLit); ok && lit.Kind == token.STRING {
				if text, err := strconv.Unquote(lit.Value); err == nil && like.MatchString(text) {
					found[text] = true
					require.Truef(t, known[text], "%s has the name %q of meta keys, which is not in the table of kinds", path, text)
				}
			}
			return true
		})
		return nil
	})
	require.NoError(t, err)
	require.Len(t, found, len(known), "names that nobody uses")
}
