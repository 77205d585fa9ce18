package infoschema

import (
	"context"
	"strings"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

const materializedViewDefinition = `
MATERIALIZED_VIEWS
	TABLE_SCHEMA s, TABLE_NAME s, STATE s, LAG_SECONDS f, STORED_ROWS i, STORED_BYTES i, BUILDS i, BUILD_ROWS_READ i,
	APPLIED_CHANGES i, MAINTENANCE_SECONDS f, GATEWAY_READS i, GATEWAY_FALLBACKS i, GATEWAY_CACHED_ROWS i, LAST_ERROR t
`

// ViewStatus describes the stored rows of a materialized view.
type ViewStatus struct {
	// State is ViewReady, "building", "outdated", "failed" or "invalid". Error is the reason for the last two.
	State, Error string
	// Lag is the age of the stored rows of a view that is ready.
	Lag, Spent time.Duration

	Rows, Bytes, Builds, RowsRead, Changes, Reads, Fallbacks, Cached int64
}

// ViewReady is the state of a materialized view whose stored rows can be read.
const ViewReady = "ready"

// materializedViews lists the views on which the user has SHOW VIEW, because errors and sizes reveal something of their tables.
func materializedViews(ctx context.Context, src *scope) (rows []Row, err error) {
	var views []*schema.Table
	for _, t := range src.Schema().TablesWith(schema.HasMaterialization) {
		if p, _ := src.Access().Table(strings.ToLower(t.DB), strings.ToLower(t.Name)); p&account.ShowView != 0 {
			views = append(views, t)
		}
	}
	if len(views) == 0 {
		return nil, nil
	}
	list, err := src.MaterializedViews(ctx, views)
	for i, s := range list {
		var lag, failure any
		if s.State == ViewReady {
			lag = s.Lag.Seconds()
		}
		if s.Error != "" {
			failure = s.Error
		}
		rows = append(rows, Row{
			views[i].DB, views[i].Name, s.State, lag, s.Rows, s.Bytes, s.Builds, s.RowsRead, s.Changes, s.Spent.Seconds(),
			s.Reads, s.Fallbacks, s.Cached, failure,
		})
	}
	return rows, err
}
