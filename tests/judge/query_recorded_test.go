package judge

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/tests/lib/sqlgen"
	"github.com/scree-db/scree/tests/lib/sqlgen/randomschema"
)

// The sample of queries whose oracle results are recorded.
const (
	recordedQueriesFile = "testdata/queries.jsonl"
	recordedSchemas     = 6
	recordedQueries     = 40 // per schema
	recordedSeed        = 42
)

// recordedQuery is a line of recordedQueriesFile: either the statements that create the tables for the following lines, or a query
// with the oracle's result.
type recordedQuery struct {
	Tables  []string `json:"tables,omitempty"`
	Query   string   `json:"query,omitempty"`
	Ordered bool     `json:"ordered,omitempty"`
	Err     uint16   `json:"err,omitempty"`
	Rows    int      `json:"rows,omitempty"`
	First   string   `json:"first,omitempty"`
	Digest  string   `json:"digest,omitempty"` // of all rows
}

func recordResult(query string, ordered bool, res result) recordedQuery {
	r := recordedQuery{Query: query, Ordered: ordered, Err: res.code, Rows: len(res.rows)}
	if len(res.rows) > 0 {
		sum := sha256.Sum256([]byte(strings.Join(res.rows, "\n")))
		r.First, r.Digest = res.rows[0], hex.EncodeToString(sum[:8])
	}
	return r
}

// TestRecordedQueries compares queries over random tables with the oracle's recorded results. Each query runs with and without
// broadcast joins.
func TestRecordedQueries(t *testing.T) {
	ctx := context.Background()
	if *record {
		recordQueries(ctx, t)
	}
	compareRecorded(ctx, t, recordedQueriesFile, func(statements []string) []string { return statements })
}

// TestRecordedQueriesPartitioned does the same on partitioned tables, which must return the same results.
func TestRecordedQueriesPartitioned(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	compareRecorded(context.Background(), t, recordedQueriesFile, func(statements []string) []string {
		out := slices.Clone(statements)
		for i, s := range out {
			if strings.HasPrefix(s, "CREATE TABLE ") {
				out[i] = s + " PARTITION BY " + partitionings[i%len(partitionings)]
			}
		}
		return out
	})
}

// partitionings partition a table by its unique column.
var partitionings = []string{
	"RANGE (id) (PARTITION p0 VALUES LESS THAN (5), PARTITION p1 VALUES LESS THAN (20), PARTITION p2 VALUES LESS THAN MAXVALUE)",
	"HASH (id) PARTITIONS 3",
	"KEY (id) PARTITIONS 4",
}

// compareRecorded runs the recorded queries of a file. rewrite transforms the recorded statements that create the tables.
func compareRecorded(ctx context.Context, t *testing.T, path string, rewrite func(statements []string) []string) {
	file, err := os.Open(path)
	require.NoError(t, err)
	defer file.Close()
	ours := openOurs(t)
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 1<<20)
	asked, broadcasts := 0, map[string]uint64{} // the counter is the process's, so the callers must not be parallel
	for lines.Scan() {
		var want recordedQuery
		require.NoError(t, json.Unmarshal(lines.Bytes(), &want))
		if want.Query == "" {
			setup(ctx, t, ours, rewrite(want.Tables))
			require.NoError(t, ours.exec(ctx, randomschema.Mode))
			continue
		}
		for _, where := range []string{"ON", "OFF"} {
			require.NoError(t, ours.exec(ctx, broadcasting[where]))
			before := optimization.BroadcastJoin.Applications()
			require.Equal(t, want, recordResult(want.Query, want.Ordered, resultOf(ctx, t, ours, want.Query, want.Ordered)))
			broadcasts[where] += optimization.BroadcastJoin.Applications() - before
		}
		asked++
	}
	require.NoError(t, lines.Err())
	require.Positive(t, asked)
	if *oursDSN == "" {
		require.Equal(t, path == recordedQueriesFile, broadcasts["ON"] > 0, "only these queries have joins")
		require.Zero(t, broadcasts["OFF"])
	}
}

func recordQueries(ctx context.Context, t *testing.T) {
	require.NotEmpty(t, *judgeDSN, "needs -judge")
	judge := open(t, "judge", *judgeDSN)
	file, err := os.Create(recordedQueriesFile)
	require.NoError(t, err)
	out := json.NewEncoder(file)
	out.SetEscapeHTML(false)
	for n := range recordedSchemas {
		g := randomschema.New(recordedSeed, n)
		require.NoError(t, out.Encode(recordedQuery{Tables: sqlgen.Load(g.Tables())}))
		setup(ctx, t, judge, sqlgen.Load(g.Tables()))
		require.NoError(t, judge.exec(ctx, randomschema.Mode, judgeLimit))
		for asked := 0; asked < recordedQueries; {
			s := g.Statement()
			query, ordered := s.Query, s.Ordered
			if res := resultOf(ctx, t, judge, query, ordered); res.code != judgeTimeout {
				require.NoError(t, out.Encode(recordResult(query, ordered, res)))
				asked++
			}
		}
	}
	require.NoError(t, file.Close())
}
