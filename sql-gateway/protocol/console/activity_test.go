package console_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/observe/diagnosis"
)

// The recorded demand follows the values of a statement, and not its plan.
func TestDemandOfPlans(t *testing.T) {
	run(t, "CREATE TABLE sized (id INT PRIMARY KEY, d INT, e INT, note CHAR(32), KEY kd (d), KEY ke (e))", 0)
	run(t, "INSERT INTO sized SELECT n, n % 2000, n % 1999, MD5(n) "+
		"FROM (SELECT generate_series n FROM generate_series(1, 20000)) s", 0)
	run(t, "ANALYZE TABLE sized", 0)
	for i, c := range []struct{ output, rest string }{
		{"MAX(note)", "WHERE d BETWEEN 0 AND %d"},
		{"COUNT(*)", "WHERE d < %d"},
		{"note", "WHERE d < %d AND note = MD5(1)"},
		{"note", "WHERE d < %d ORDER BY note LIMIT 3"},
		{"note", "ORDER BY d LIMIT %d0, 3"},
		{"MAX(note)", "WHERE d < %d OR e = 7"},
		{"MAX(CONCAT(a.note, b.note))", "JOIN sized b ON b.e = a.id WHERE a.d < %d"},
	} {
		ratio := func(alias, hint string, bound int) float64 {
			alias = fmt.Sprint(alias, i)
			text := "SELECT %s " + c.output + " " + alias + " FROM sized a " + c.rest
			run(t, fmt.Sprintf(text, "", 2), 0)
			run(t, fmt.Sprintf(text, hint, bound), 0)
			plans := plansOf(t, alias)
			require.Len(t, plans, 2, text)
			a, b := plans[0].Ended.Demand.Mean(), plans[1].Ended.Demand.Mean()
			return max(a/b, b/a)
		}
		const scans = "/*+ IGNORE_INDEX(a, kd), IGNORE_INDEX(b, ke) */"
		assert.Less(t, ratio("same", scans, 2), 2.0, c.rest)
		assert.Greater(t, ratio("wide", scans, 1900), 100.0, c.rest)
	}
}

// A look-up of an indexed expression has the same demand after its index is gone.
func TestDemandOfExpressionIndex(t *testing.T) {
	run(t, "CREATE TABLE hashed (id INT PRIMARY KEY, pad CHAR(9), KEY h ((MD5(CONCAT(pad, id)))))", 0)
	run(t, "INSERT INTO hashed SELECT generate_series, 'x' FROM generate_series(1, 20000)", 0)
	run(t, "ANALYZE TABLE hashed", 0)
	const query = "SELECT pad AS by_hash FROM hashed WHERE MD5(CONCAT(pad, id)) = MD5('x7')"
	run(t, query, 0)
	run(t, "ALTER TABLE hashed DROP INDEX h", 0)
	run(t, query, 0)
	plans := plansOf(t, "by_hash")
	require.Len(t, plans, 2)
	assert.InEpsilon(t, plans[0].Ended.Demand.Mean(), plans[1].Ended.Demand.Mean(), 0.5)
}

func plansOf(t *testing.T, word string) []*diagnosis.Plan {
	_, answer := ask(t, open, "/api/activity?last=300", "", nil)
	var r diagnosis.Report
	require.NoError(t, json.Unmarshal([]byte(answer), &r))
	i := slices.IndexFunc(r.Statements, func(s *diagnosis.Statement) bool { return strings.Contains(s.Text, word) })
	require.GreaterOrEqual(t, i, 0, word)
	return r.Statements[i].Plans
}

func TestClusterRoutes(t *testing.T) {
	for _, route := range []string{"load", "memory", "running"} {
		status, answer := ask(t, open, "/api/cluster/"+route, "", nil)
		require.Equal(t, http.StatusOK, status, answer)
		status, _ = ask(t, locked, "/api/cluster/"+route, "", nil)
		require.Equal(t, http.StatusUnauthorized, status)
	}
	status, _ := ask(t, open, "/api/cluster/load?period=year", "", nil)
	require.Equal(t, http.StatusBadRequest, status)
}
