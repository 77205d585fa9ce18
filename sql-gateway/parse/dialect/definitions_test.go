package dialect

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// MySQL must accept every definition that Scree prints, so each clause needs a case that tests/judge gives to MySQL. Package beyond
// takes unknown statements for Scree's own.
func TestEachClauseHasADefinitionCase(t *testing.T) {
	text, err := os.ReadFile("../../../tests/judge/testdata/mode/definitions.txt")
	require.NoError(t, err)
	var cases syntax.Tokens
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, " ") {
			cases = append(cases, syntax.Parts(line, 0)...)
		}
	}
	for _, e := range extensions {
		if isLexical := e.trigger == anyQuotedName; (e.level == clauses || e.level == analytical) && !isLexical {
			assert.True(t, cases.Has(e.trigger), "no case has %q", e.trigger)
		}
	}
}
