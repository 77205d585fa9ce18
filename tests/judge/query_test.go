package judge

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqlgen"
	"github.com/scree-db/scree/tests/lib/sqlgen/randomschema"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

var queries = flag.Int("queries", 3000, "how many whole queries TestQueries draws")

// schemaQueries is the number of queries for each schema.
const schemaQueries = 100

// TestQueries compares whole queries with the judge: joins, subqueries, groups, windows and set operations, nested at random over
// random tables. Each runs twice, with its joins on the stores where they can be, and in the gateway.
func TestQueries(t *testing.T) {
	if *judgeDSN == "" {
		t.Skip("needs -judge")
	}
	ctx := context.Background()
	ours, judge := openOurs(t), open(t, "judge", *judgeDSN)
	failed := 0
	for first := 0; first < *queries; first += schemaQueries {
		g := randomschema.New(*seed, first/schemaQueries)
		loadTables(ctx, t, g.Tables(), ours, judge)
		before := failed
		for range min(schemaQueries, *queries-first) {
			s := g.Statement()
			query, ordered := s.Query, s.Ordered
			want := resultOf(ctx, t, judge, query, ordered)
			if want.code == judgeTimeout {
				continue
			}
			failed += compareQuery(ctx, t, ours, query, ordered, want)
			require.Less(t, failed, unexplainedMax)
		}
		if failed > before {
			for _, table := range g.Tables() {
				t.Log(table.Create())
			}
		}
	}
	t.Logf("%d queries, %d differences", *queries, failed)
}

// judgeTimeout is the judge's error for queries that take it longer than judgeLimit: it joins by nested loops.
const (
	judgeTimeout = 3024
	judgeLimit   = "SET max_execution_time = 2000, " + plainOptimizer
	// MySQL 9.7 returns extra rows when it materializes a semijoin in the ON clause of an outer join, and can lose the
	// ORDER BY above a merged derived table.
	plainOptimizer = "optimizer_switch = 'semijoin=off,derived_merge=off'"
)

// loadTables creates the tables on both servers.
func loadTables(ctx context.Context, t *testing.T, tables []sqlgen.Table, ours, judge *server) {
	for _, s := range []*server{ours, judge} {
		setup(ctx, t, s, sqlgen.Load(tables))
		require.NoError(t, s.exec(ctx, randomschema.Mode, sqlgen.Analyze(tables)))
	}
	require.NoError(t, judge.exec(ctx, judgeLimit))
}

// broadcasting has the settings for joins with and without broadcasts. The tables are below the size from which one pays.
var broadcasting = map[string]string{
	"ON":  "SET tidb_opt_broadcast_join = ON, scree_disabled_optimizations = 'size_thresholds'",
	"OFF": "SET tidb_opt_broadcast_join = OFF, scree_disabled_optimizations = ''",
}

// compareQuery runs a query in both ways and returns how many answers differ from the wanted one.
func compareQuery(ctx context.Context, t *testing.T, ours *server, query string, ordered bool, want result) (failed int) {
	for _, where := range []string{"ON", "OFF"} {
		require.NoError(t, ours.exec(ctx, broadcasting[where]))
		got := resultOf(ctx, t, ours, query, ordered)
		if got.equal(want) {
			continue
		}
		failed++
		t.Errorf("%s\n ours:  %s\n judge: %s", query, got.besides(want), want.besides(got))
	}
	return failed
}

// result is the rows of a query, or the number of its error.
type result struct {
	rows []string
	code uint16
}

func (r result) equal(other result) bool {
	return r.code == other.code && slices.Equal(r.rows, other.rows)
}

// besides describes a result that should be like other.
func (r result) besides(other result) string {
	if r.code != 0 {
		return fmt.Sprintf("error %d", r.code)
	}
	return fmt.Sprintf("%d rows %s", len(r.rows), firstDifferent(r.rows, other.rows))
}

// resultOf asks a server. Rows are sorted unless the query has an order.
func resultOf(ctx context.Context, t *testing.T, s *server, query string, ordered bool) result {
	lines, err := linesOf(ctx, s, query)
	var my *mysql.MySQLError
	if errors.As(err, &my) {
		return result{code: my.Number}
	}
	require.NoError(t, err, query)
	if !ordered {
		slices.Sort(lines)
	}
	return result{rows: lines}
}

func linesOf(ctx context.Context, s *server, query string) (lines []string, err error) {
	r, err := sqltest.Read(s.conn.QueryContext(ctx, query))
	// A known difference: MySQL shows the scale of the branch that was taken, and Scree the largest of all branches.
	mixedScales := strings.Contains(query, "CASE ") || strings.Contains(query, "COALESCE(")
	for _, cells := range r.Rows {
		var line strings.Builder
		for i, c := range cells {
			if mixedScales && r.Types[i].DatabaseTypeName() == "DECIMAL" && strings.Contains(c.String, ".") {
				c.String = strings.TrimSuffix(strings.TrimRight(c.String, "0"), ".")
			}
			line.WriteString(cell{!c.Valid, c.String}.String() + " ")
		}
		lines = append(lines, line.String())
	}
	return lines, err
}

// firstDifferent is the first row of a that b has not at its place.
func firstDifferent(a, b []string) string {
	for i, row := range a {
		if i >= len(b) || b[i] != row {
			return row
		}
	}
	return ""
}
