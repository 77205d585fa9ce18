package sql

import (
	"context"
	"database/sql"
	"fmt"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestConcurrentDDL runs what test suites do, from eight connections of two gateways at once, each in its own database and all in a
// shared table: whatever the others change, nothing fails.
func TestConcurrentDDL(t *testing.T) {
	parallelSlow(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE test.shared (a INT PRIMARY KEY)")
	gateways := []*sql.DB{c.DB, c.Remote()}
	var done sync.WaitGroup
	for i := range 8 {
		done.Go(func() {
			conn, err := gateways[i%2].Conn(context.Background())
			if !assert.NoError(t, err) {
				return
			}
			defer conn.Close()
			for j := range 2 {
				for _, stmt := range suite(fmt.Sprintf("suite_%d", i), i*2+j) {
					_, err := conn.ExecContext(context.Background(), stmt)
					assert.NoError(t, err, stmt)
				}
			}
		})
	}
	done.Wait()
	var sum int
	require.NoError(t, c.DB.QueryRow("SELECT COUNT(*) FROM test.shared").Scan(&sum))
	require.Equal(t, 16, sum)
}

// suite is one run of a test suite with a number of its own.
func suite(db string, n int) []string {
	return []string{
		"CREATE DATABASE " + db,
		"USE " + db,
		"CREATE TABLE a (x INT PRIMARY KEY, y INT)",
		"CREATE TABLE b (z INT)",
		"INSERT INTO a VALUES (1, 2), (2, 3)",
		"BEGIN",
		"UPDATE a SET y = 3",
		fmt.Sprintf("INSERT INTO test.shared (a) VALUES (%d)", n),
		"COMMIT",
		"CREATE INDEX y ON a (y)",
		fmt.Sprintf("ALTER TABLE test.shared ADD COLUMN c%d INT", n),
		"RENAME TABLE a TO c, b TO a, c TO b",
		"CREATE VIEW v AS SELECT x FROM b WHERE y = 3",
		"INSERT INTO a SELECT x FROM v",
		"TRUNCATE TABLE b",
		"DROP TABLE a, b",
		"DROP DATABASE " + db,
	}
}
