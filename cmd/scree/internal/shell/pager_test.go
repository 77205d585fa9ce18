package shell

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

// When the pager exits early, the shell reports the true number of rows or says that it cancelled the query.
func TestPagerExitsEarly(t *testing.T) {
	const digits = "WITH RECURSIVE d (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM d WHERE n < 200) "
	s, out := interactive(t, testcluster.Start(t, testcluster.Options{}))
	s.format = Table
	run := func(first, text string) string {
		out.Reset()
		require.NoError(t, s.runInteractive(context.Background(), statement{first: first, text: text}))
		return out.String()
	}
	run("SET", "SET @kept = 'same session'")
	s.pager, s.skipWait = "true", time.Hour
	require.Contains(t, run("WITH", digits+"SELECT REPEAT('x', 100) FROM d a, d b"), "40000 rows in set")
	s.skipWait = 0
	require.Regexp(t, `^Query cancelled after \d+ rows because`, run("WITH", digits+"SELECT * FROM d a, d b, d c, d e, d f"))
	run("CREATE", "CREATE PROCEDURE test.p() BEGIN "+digits+"SELECT REPEAT('x', 100) FROM d a, d b; SET @after = 'ran'; END")
	require.Contains(t, run("CALL", "CALL test.p()"), "40000 rows in set")
	s.pager = asIs
	require.Contains(t, run("SELECT", "SELECT @kept, @after"), "| same session | ran ")
}
