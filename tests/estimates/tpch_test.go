package estimates

import (
	"context"
	"database/sql"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestTPCH checks the TPC-H queries, which join up to eight tables, so that estimation errors multiply. No hint may produce a much
// cheaper plan. Columnar replicas are built in the background, so the test disables them and weights large scans as if they were
// used.
func TestTPCH(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	db := testcluster.Start(t, testcluster.Options{ColumnsRowsMin: math.MaxInt64}).DB
	require.NoError(t, tpch.Load(context.Background(), db, "tpch", tpch.NewGenerator(0.01), nil))
	require.NoError(t, tpch.Analyze(context.Background(), db, "tpch"))
	db.SetMaxOpenConns(1)
	run(t, db, "USE tpch")
	for _, q := range tpch.Queries() {
		t.Run(q.Name, func(t *testing.T) {
			plan := explain(t, db, q.Text)
			checkEstimates(t, plan)
			compare(t, db, plan, columnar, hinted(q.Text, plan))
		})
	}
}

// few is the row count below which estimation errors are ignored.
const few = 20

// checkEstimates fails the test for operators whose q-error exceeds maxQError.
func checkEstimates(t *testing.T, plan []node) {
	t.Helper()
	for _, n := range plan {
		if expected, found := max(n.expected, few), max(n.found, few); n.ran &&
			(expected > maxQError*found || found > maxQError*expected) {
			t.Errorf("%s: expected %.0f rows, and found %.0f\n%s", n.id, n.expected, n.found, text(plan))
		}
	}
}

// compare fails the test if an equivalent query does much less work than plan. scan is the weight of a scanned row.
func compare(t *testing.T, db *sql.DB, plan []node, scan float64, alternatives []string) {
	t.Helper()
	for _, query := range alternatives {
		if other := explain(t, db, query); work(plan, scan) > maxWorkRatio*work(other, scan)+request {
			t.Errorf("%s\nwould do %.0f instead of %.0f:\n%s\n%s", query, work(other, scan), work(plan, scan), text(other),
				text(plan))
		}
	}
}

var (
	tableName = regexp.MustCompile(`table:(\w+)`)
	equality  = regexp.MustCompile(`eq\((\w+)\.\w+, (\w+)\.\w+\)`)
	firstWord = regexp.MustCompile(`(?i)^\s*SELECT`)
)

// hinted returns variants of a query with hints that force other plans: each join method for each table, and each joined pair of
// tables first.
func hinted(query string, plan []node) (list []string) {
	var hints []string
	add := func(format string, args ...any) {
		if h := fmt.Sprintf(format, args...); !slices.Contains(hints, h) {
			hints = append(hints, h)
		}
	}
	add("SET_VAR(tidb_opt_broadcast_join = OFF)")
	for _, n := range plan {
		if m := tableName.FindStringSubmatch(n.access); m != nil {
			for _, method := range []string{"INL_JOIN", "HASH_JOIN_BUILD", "HASH_JOIN_PROBE"} {
				add("%s(%s)", method, m[1])
			}
		}
		for _, m := range equality.FindAllStringSubmatch(n.info, -1) {
			add("LEADING(%s, %s)", m[1], m[2])
			add("LEADING(%s, %s)", m[2], m[1])
		}
	}
	for _, h := range hints {
		list = append(list, firstWord.ReplaceAllString(query, "SELECT /*+ "+strings.ReplaceAll(h, "$", "$$")+" */"))
	}
	return list
}
