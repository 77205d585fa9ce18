package sql

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestSkipLockedOverJoin checks that SKIP LOCKED with LIMIT joins only the first rows, and goes on past those that are held.
func TestSkipLockedOverJoin(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE jobs (id INT PRIMARY KEY, state INT, due INT, owner INT, KEY (state, due))",
		"CREATE TABLE owners (id INT PRIMARY KEY, active INT)")
	insertMany(c, "jobs", 10_000, func(i int) string { return fmt.Sprintf("(%d, 0, %[1]d, %d)", i, i%5000) })
	insertMany(c, "owners", 5000, func(i int) string { return fmt.Sprintf("(%d, %d)", i, i%2) })
	c.Exec("ANALYZE TABLE jobs, owners")
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	holder, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer holder.Close()
	answers(t, holder, "BEGIN PESSIMISTIC", []string{"SELECT id FROM jobs WHERE id < 100 FOR UPDATE"})
	const joined = "SELECT j.id FROM jobs j JOIN owners o ON o.id = owner WHERE "
	for _, q := range []struct{ query, want string }{
		{joined + "active = 1 ORDER BY j.id LIMIT 2 FOR UPDATE", "101 103"},
		{joined + "active = 1 AND state = 0 ORDER BY due LIMIT 1, 1 FOR UPDATE OF j", "103"},
		{joined + "active = 0 ORDER BY j.id DESC LIMIT 1 FOR SHARE", "9998"},
		{joined + "state = 0 LIMIT 1 FOR UPDATE OF j", "100"},
		{"SELECT j.id + active FROM jobs j LEFT JOIN owners o ON o.id = owner ORDER BY j.id LIMIT 1 FOR UPDATE", "100"},
		{"SELECT id FROM jobs WHERE owner IN (SELECT id FROM owners WHERE active) ORDER BY id LIMIT 1 FOR UPDATE", "101"},
	} {
		query := q.query + " SKIP LOCKED"
		got := answers(t, conn, "BEGIN PESSIMISTIC", []string{query, "EXPLAIN ANALYZE FORMAT=ROW " + query, "ROLLBACK"})
		assert.Equal(t, q.want, strings.Join(got[0], " "), query)
		assert.Less(t, sumOf(t, scannedRows, got[1]), 2500, "%s\n%s", query, strings.Join(got[1], "\n"))
	}
}

// TestExplainAnalyzeLocksRows checks that EXPLAIN ANALYZE locks the rows that the query would return, as its locking clause says.
func TestExplainAnalyzeLocksRows(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE jobs (id INT PRIMARY KEY)", "INSERT INTO jobs VALUES (1), (2), (3), (4)")
	const next = "SELECT id FROM jobs ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"
	var got [][]string
	for _, query := range []string{next, "EXPLAIN ANALYZE FORMAT=ROW " + next, next} {
		conn, err := c.DB.Conn(t.Context())
		require.NoError(t, err)
		defer conn.Close()
		got = answers(t, conn, "BEGIN PESSIMISTIC", []string{query})
	}
	assert.Equal(t, []string{"3"}, got[0])
	_, err := c.DB.ExecContext(t.Context(), "EXPLAIN ANALYZE FORMAT=ROW SELECT id FROM jobs FOR UPDATE NOWAIT")
	require.ErrorContains(t, err, "3572")
}
