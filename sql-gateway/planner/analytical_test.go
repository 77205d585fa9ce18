package planner

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// StoresSupport implements physical.Stores.
func (w *world) StoresSupport(feature.Feature) bool { return w.vars["old stores"] == "" }

// No plan sends an analytical aggregate to the stores while one of them runs an earlier release.
func TestAnalyticalAggregatesAvoidOldStores(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE t (id INT PRIMARY KEY, g INT, x DOUBLE)")
	w.rows["t"] = 1e7
	w.vars["tidb_allow_mpp"], w.vars["tidb_enforce_mpp"], w.vars[sysvar.ExchangeStores] = "ON", "ON", "3"
	pushed := regexp.MustCompile(`(cop|mpp)\[.*funcs:(corr|max_by|approx_percentile)`)
	for _, query := range []string{
		"SELECT CORR(x, id) FROM t",
		"SELECT g, MAX_BY(x, id) FROM t GROUP BY g WITH ROLLUP",
		"SELECT APPROX_PERCENTILE(x, 5) FROM (SELECT x FROM t UNION ALL SELECT x FROM t) u",
		"SELECT a.g, CORR(a.x, b.x) FROM t a JOIN t b ON a.x = b.x GROUP BY a.g",
	} {
		for _, old := range []string{"", "yes"} {
			w.vars["old stores"] = old
			q, err := w.plan(query)
			require.NoError(t, err, query)
			require.Equal(t, old == "", pushed.MatchString(explainText(q)), "%s\n%s", query, explainText(q))
		}
	}
}
