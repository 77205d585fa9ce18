package judge

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// resolutionFile has statements whose names are easy to resolve wrongly, with the oracle's answers. Its lines are:
//
//	root: SQL => answer       as root. The answer is an error code or rows, and is omitted if there is neither
//	user: SQL => answer       as priv_user
//	grant: privileges; ...    replaces the privileges of priv_user, which connects again
//
// A line that begins with "scree" has syntax or an answer that the oracle lacks, and is not sent to it.
const resolutionFile = "testdata/resolution.txt"

// testResolution shows that privileges are checked on the tables and columns that a statement really uses.
func testResolution(t *testing.T, ours gateways) {
	text, err := os.ReadFile(resolutionFile)
	require.NoError(t, err)
	want := strings.Split(string(text), "\n")
	if *record {
		require.NotEmpty(t, *judgeDSN, "-record needs -judge")
		want = runResolution(t, gateways{*judgeDSN}, want, false)
		require.NoError(t, os.WriteFile(resolutionFile, []byte(strings.Join(want, "\n")), 0o644))
	}
	for i, got := range runResolution(t, ours, want, true) {
		assert.Equal(t, want[i], got, "line %d", i+1)
	}
}

// runResolution returns the lines of a script with the answers of a server.
func runResolution(t *testing.T, at gateways, lines []string, scree bool) (out []string) {
	mysql.RegisterReaderHandler("row", func() io.Reader { return strings.NewReader("7\n") })
	servers := map[string]*server{"root": open(t, "root", at[0])}
	for n, line := range lines {
		statement, _, _ := strings.Cut(line, " => ")
		who, text, _ := strings.Cut(statement, ": ")
		who, ours := strings.CutPrefix(who, "scree ")
		switch {
		case line == "" || line[0] == '#' || ours && !scree:
		case who == "grant":
			require.NoError(t, servers["root"].exec(t.Context(), "REVOKE ALL PRIVILEGES, GRANT OPTION FROM priv_user"))
			for grant := range strings.SplitSeq(text, "; ") {
				require.NoError(t, servers["root"].exec(t.Context(), "GRANT "+grant+" TO priv_user"))
			}
			servers["user"] = open(t, "user", at.login(t, n, "priv_user", "priv_r").FormatDSN())
		default:
			if who == "root" && strings.HasPrefix(text, "ANALYZE") { // the other servers would load the statistics seconds later
				for _, dsn := range at[1:] {
					require.NoError(t, open(t, "root", dsn).exec(t.Context(), "USE priv_r", text))
				}
			}
			line = strings.TrimSuffix(statement+" => "+outcome(t, servers[who].conn, text), " => ")
		}
		out = append(out, line)
	}
	return out
}

// outcome runs a statement, and returns its error code or its rows.
func outcome(t *testing.T, conn *sql.Conn, text string) string {
	rows, err := textRows(t.Context(), conn, text)
	if refused, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return fmt.Sprint("ERROR ", refused.Number)
	}
	require.NoError(t, err, text)
	return strings.Join(rows, "; ")
}

// textRows runs a statement, and returns its rows with | between the values.
func textRows(ctx context.Context, conn *sql.Conn, text string) ([]string, error) {
	rows, err := conn.QueryContext(ctx, text)
	if err != nil {
		return nil, err
	}
	r, err := sqltest.ReadSet(rows)
	return r.Lines("|", "NULL"), errors.Join(err, rows.Close())
}
