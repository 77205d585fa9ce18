package infoschema

import (
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// StatsHealthyColumns are the columns of SHOW STATS_HEALTHY.
var StatsHealthyColumns = []string{"Db_name", "Table_name", "Partition_name", "#Healthy"}

// StatsHealthy returns, for each analyzed table, the percentage of rows that have not been modified since ANALYZE.
func StatsHealthy(src Source) (rows []Row) {
	eachAnalyzed(src, func(t *schema.Table, st catalog.TableStats) {
		if st.Values == nil {
			return
		}
		changed := min(st.Changed, st.Rows)
		rows = append(rows, Row{t.DB, t.Name, "", 100 - 100*changed/max(st.Rows, 1)})
	})
	return rows
}
