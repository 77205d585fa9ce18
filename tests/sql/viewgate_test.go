package sql

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

type placementOf05 struct{ *pdclient.Client }

func (placementOf05) Features() *feature.Gate { return feature.NewGate(5, nil) }

// At cluster version 0.5, only the materialized views that release 0.5.0 can maintain are accepted.
func TestExtendedViewsNeedClusterVersion(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{})
	older, _ := observedGatewayOf(c, placementOf05{c.Nodes.PD()}, "older")
	sqltest.Exec(t, older,
		"CREATE TABLE t (id INT PRIMARY KEY, g INT)",
		"CREATE MATERIALIZED VIEW plain AS SELECT a.g, AVG(b.g) FROM t a JOIN t b ON a.g = b.id GROUP BY a.g")
	for _, query := range []string{
		"SELECT a.id, b.g FROM t a LEFT JOIN t b ON a.g = b.id", "SELECT COUNT(DISTINCT g) FROM t", "SELECT STDDEV(g) FROM t",
		"SELECT id FROM t UNION ALL SELECT g FROM t", "SELECT SUM(id) FROM (SELECT id FROM t UNION ALL SELECT g FROM t) u",
	} {
		text := "CREATE OR REPLACE MATERIALIZED VIEW v AS " + query
		_, err := older.ExecContext(t.Context(), text)
		require.ErrorContains(t, err, "cluster version 0.6 is required", query)
		_, err = c.DB.ExecContext(t.Context(), text)
		require.NoError(t, err, query)
	}
}

// Gateways of 0.7.0 skip the comments with extensions, so SHOW CREATE has none while they may run.
func TestHiddenExtensionsNeedClusterVersion(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE t (e VECTOR(3))")
	older, _ := observedGatewayOf(c, placementOf05{c.Nodes.PD()}, "older")
	var name, text string
	require.NoError(t, older.QueryRowContext(t.Context(), "SHOW CREATE TABLE t").Scan(&name, &text))
	require.Contains(t, text, "`e` vector(3) DEFAULT NULL")
}
