package tests

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// agingCode has the prefixes of the files that delete by age, or set the time by which something is deleted.
var agingCode = []string{
	"server/garbage/", "server/pd/gc", "server/pd/oracle.go", "storage/mvcc/", "storage/raw/",
	"sql-gateway/cluster/backup/", "sql-gateway/cluster/gcworker/", "sql-gateway/cluster/resourcegroup/",
	"sql-gateway/cluster/ttlworker/", "sql-gateway/jobs/", "sql-gateway/observe/history/", "sql-gateway/replication/changes/",
	"sql-gateway/session/execution.go", "sql-gateway/cluster/clockjump/",
}

// intervalTimers lists the files among them that call time.Now. They only measure intervals, which uses the monotonic clock.
var intervalTimers = []string{
	"server/garbage/garbage.go",                 // pauses between steps
	"sql-gateway/cluster/backup/log.go",         // the pause between flushes
	"sql-gateway/cluster/backup/rawrestore.go",  // and takes the wall clock if it is earlier than the timestamps
	"sql-gateway/jobs/analyze.go",               // a duration for the log
	"sql-gateway/jobs/announce.go",              // the pause between announcements
	"sql-gateway/replication/changes/store.go",  // the age of a cached checkpoint
	"sql-gateway/replication/changes/writer.go", // polls and pauses
}

// TestAgesDoNotUseWallClock fails if code that deletes by age reads the clock of its own machine.
func TestAgesDoNotUseWallClock(t *testing.T) {
	found, matched := map[string]bool{}, map[string]bool{}
	walkSource(t, func(file string, entry fs.DirEntry) {
		at := slices.IndexFunc(agingCode, func(prefix string) bool { return strings.HasPrefix(file, prefix) })
		if at < 0 || entry.IsDir() || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return
		}
		matched[agingCode[at]] = true
		tree, err := parser.ParseFile(token.NewFileSet(), filepath.Join("..", file), nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		for n := range ast.Preorder(tree) {
			switch n := n.(type) {
			case *ast.SelectorExpr:
				if types.ExprString(n) == "time.Now" {
					found[file] = true
				}
			case *ast.CallExpr: // a time that is computed has no monotonic reading
				if name := types.ExprString(n.Fun); name == "time.Since" || name == "time.Until" {
					_, computed := n.Args[0].(*ast.CallExpr)
					require.False(t, computed, "%s: %s reads the wall clock", file, types.ExprString(n))
				}
			}
		}
	})
	require.ElementsMatch(t, agingCode, slices.Collect(maps.Keys(matched)))
	require.ElementsMatch(t, intervalTimers, slices.Collect(maps.Keys(found)), "use a timestamp, or clusterclock.Clock")
}
