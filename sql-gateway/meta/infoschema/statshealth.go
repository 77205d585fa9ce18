package infoschema

import (
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// StatsHealthyColumns are those of SHOW STATS_HEALTHY.
var StatsHealthyColumns = []string{"Db_name", "Table_name", "Partition_name", "#Healthy"}

// StatsHealthy tells of each table that was analyzed what part of its rows, in percent, has not changed since.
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
