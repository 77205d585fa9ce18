package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A skip is allowed only with its message and in its package. The message is the last one of the skipped test itself.
func TestReport(t *testing.T) {
	skips, err := readSkips(strings.NewReader(`
		{"Action":"output","Package":"github.com/scree-db/scree/a","Test":"TestA","Output":"    a_test.go:1: started\n"}
		{"Action":"output","Package":"github.com/scree-db/scree/a","Test":"TestA","Output":"    a_test.go:2: no server\n"}
		{"Action":"output","Package":"github.com/scree-db/scree/a","Test":"TestB/x","Output":"    a_test.go:3: no disk\n"}
		{"Action":"output","Package":"github.com/scree-db/scree/a","Test":"TestA","Output":"--- SKIP: TestA (0.00s)\n"}
		{"Action":"skip","Package":"github.com/scree-db/scree/a","Test":"TestA"}
		{"Action":"skip","Package":"github.com/scree-db/scree/a","Test":"TestB/x"}
		{"Action":"pass","Package":"github.com/scree-db/scree/a","Test":"TestB"}
		{"Action":"output","Package":"github.com/scree-db/scree/b","Test":"TestA","Output":"    b_test.go:2: no server\n"}
		{"Action":"skip","Package":"github.com/scree-db/scree/b","Test":"TestA"}
		{"Action":"skip","Package":"github.com/scree-db/scree/b","Test":"TestSilent"}
		{"Action":"skip","Package":"github.com/scree-db/scree/untested"}`))
	require.NoError(t, err)
	text, unexpected := report(skips, parseAllowed("# a: no disk\n\na: no server\n"))
	require.Equal(t, `SKIPPED, but required in CI: a: no disk (TestB/x)
skipped: a: no server (TestA)
SKIPPED, but required in CI: b:  (TestSilent)
SKIPPED, but required in CI: b: no server (TestA)
`, text)
	require.Equal(t, 3, unexpected)

	_, err = readSkips(strings.NewReader(`{"Action":"sk`))
	require.Error(t, err, "a truncated file")
}
