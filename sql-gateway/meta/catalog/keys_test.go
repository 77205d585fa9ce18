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

// The key ranges of the record kinds do not overlap, so a scan, sweep or flashback of one kind never touches another.
func TestKindRangesAreDisjoint(t *testing.T) {
	for i, a := range kinds {
		for _, b := range kinds[i+1:] {
			x, y := a.keys(), b.keys()
			require.Truef(t, bytes.Compare(x.End, y.Start) <= 0 || bytes.Compare(y.End, x.Start) <= 0, "%q and %q", a.name, b.name)
			if a.form != single && b.form != single {
				require.NotEqual(t, a.name, b.name)
			}
		}
	}
	for _, id := range []int64{InstanceID, firstID, schema.TemporaryFirst, 1<<56 - 1} {
		keys, key := keysOf(tablePrefix), metaKey(tablePrefix, id)
		require.True(t, bytes.Compare(keys.Start, key) <= 0 && bytes.Compare(key, keys.End) < 0, id)
	}
}

// Every meta key prefix in the source tree is listed in kinds, so that TestKindRangesAreDisjoint covers it.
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
					require.Truef(t, known[text], "%s uses meta key prefix %q, which is not listed in kinds", path, text)
				}
			}
			return true
		})
		return nil
	})
	require.NoError(t, err)
	require.Len(t, found, len(known), "kinds lists unused prefixes")
}
