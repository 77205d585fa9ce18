package tests

import (
	"io/fs"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// asksForMode matches a name of the mode or of its variable, and the flag for the dialect of stores. Code may call a method of a
// fixed mode, and may pass compat.None for a text that is the same in every mode.
var asksForMode = regexp.MustCompile(`compat\.(MySQL[^.\w]|Variable\b)|ScreeCompatibility|"scree_compatibility"|` +
	`([=!]=|case) compat\.None|compat\.None [=!]=|dag\.FlagMySQLErrors`)

// modeOwners counts the matches in the files that parse, store or show the mode, or set the flag.
var modeOwners = map[string]int{
	"sql-gateway/meta/catalog/compatibility.go": 1, "sql-gateway/sqlserver/compatibility.go": 3,
	"sql-gateway/meta/sysvar/frequent.go": 3, "sql-gateway/meta/sysvar/globals.go": 1, "sql-gateway/meta/sysvar/set.go": 1,
	"sql-gateway/meta/sysvar/table.go": 1, "sql-gateway/meta/sysvar/values.go": 1, "sql-gateway/planner/plancache.go": 1,
	"sql-gateway/planner/scalar/func_other.go": 1, "sql-gateway/session/gateway.go": 1, "sql-gateway/session/settarget.go": 1,

	"executor/expr/dialect.go": 1, "sql-gateway/directplan/compile.go": 1,
	"sql-gateway/session/execution.go": 1, "sql-gateway/session/viewsettings.go": 1,
}

// TestCodeAsksForDifferences fails if code asks for the compatibility mode instead of a row of compat.Table, or if no code asks
// for a row.
func TestCodeAsksForDifferences(t *testing.T) {
	found, asked := map[string]int{}, map[string]bool{}
	question := regexp.MustCompile(`\.Has\((?:compat\.)?(\w+)\)`)
	walkSource(t, func(file string, _ fs.DirEntry) {
		if !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") || within(file, "tests") {
			return
		}
		source := readFile(t, file)
		if n := len(asksForMode.FindAllString(source, -1)); n > 0 && !within(file, "sql-gateway/meta/compat") {
			found[file] = n
		}
		for _, m := range question.FindAllStringSubmatch(source, -1) {
			asked[m[1]] = true
		}
	})
	require.Equal(t, modeOwners, found, "name the difference in meta/compat/table.go or executor/expr/dialect.go, and ask for that")
	row := regexp.MustCompile(`([A-Z]\w+) += \w+\.row\(`)
	for _, m := range row.FindAllStringSubmatch(readFile(t, "sql-gateway/meta/compat/table.go"), -1) {
		require.True(t, asked[m[1]], "no code asks for compat.%s", m[1])
	}
}
