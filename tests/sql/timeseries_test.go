package sql

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

// The estimated number of groups of a truncated time is within a factor of two, although the histogram has fewer buckets than there
// are groups.
func TestEstimatesOfTruncatedTimes(t *testing.T) {
	parallelSlow(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE event (id INT PRIMARY KEY, at DATETIME)")
	insertMany(c, "event", 20_000, func(i int) string {
		return fmt.Sprintf("(%d, '%s')", i, time.Unix(1_700_000_000+int64(i)*1297, 0).UTC().Format(time.DateTime))
	})
	c.Exec("ANALYZE TABLE event")
	for key, groups := range map[string]float64{
		"DATE(at)": 300, "UNIX_TIMESTAMP(at) DIV 21600": 1200, "DATE_FORMAT(at, '%Y-%m')": 11, "at + INTERVAL 1 DAY": 20_000,
	} {
		var id, rows, task, object, info string
		require.NoError(t, c.DB.QueryRow("EXPLAIN FORMAT=ROW SELECT COUNT(*) FROM event GROUP BY "+key).
			Scan(&id, &rows, &task, &object, &info))
		estimate, err := strconv.ParseFloat(rows, 64)
		require.NoError(t, err)
		require.True(t, groups/2 <= estimate && estimate <= 2*groups, "%s: %v groups, want about %v", key, estimate, groups)
	}
}
