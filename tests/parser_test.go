package tests

import (
	"cmp"
	"io/fs"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestSQLHasOneParserAndOneWalker keeps TiDB's parser behind dialect.Parser, and its visitor interface behind astutil. Its keywords
// and digests are free to use.
func TestSQLHasOneParserAndOneWalker(t *testing.T) {
	parserImport := regexp.MustCompile(`(?m)^(?:import)?\s*(\S*) ?"github.com/pingcap/tidb/pkg/parser"`)
	visitor := regexp.MustCompile(`\) Enter\(\w* ?ast\.Node\)`)
	var parsers, walkers []string
	walkSource(t, func(path string, _ fs.DirEntry) {
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return
		}
		source := readFile(t, path)
		if m := parserImport.FindStringSubmatch(source); m != nil {
			if regexp.MustCompile(`\b` + cmp.Or(m[1], "parser") + `\.(New|Parser)\b`).MatchString(source) {
				parsers = append(parsers, path)
			}
		}
		if visitor.MatchString(source) {
			walkers = append(walkers, path)
		}
	})
	require.Equal(t, []string{"sql-gateway/parse/dialect/parse.go"}, parsers)
	require.Equal(t, []string{"sql-gateway/parse/astutil/walk.go"}, walkers)
}
