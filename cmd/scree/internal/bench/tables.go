package bench

import (
	"context"
	"database/sql"
	"fmt"
	"strings"

	"github.com/scree-db/scree/internal/benchtable"
	"github.com/scree-db/scree/internal/sqlclient"
)

var (
	pointTable = newTable("point", "payload", "CHAR(120)", "MIN(payload = LPAD(id % 1000000007 * 2654435761 % 1000000007, 119, '0'))")
	bankTable  = newTable("bank", "balance", "BIGINT", fmt.Sprintf("SUM(balance) = COUNT(*) * %d", accountStart))
)

// newTable returns a table of an id and one other column. A table of an earlier release is recognized by these columns, by ids that
// count from 0, and by the workload's invariant, which is an aggregate.
func newTable(name, column, columnType, invariant string) benchtable.Table {
	return benchtable.Table{
		Name: name, Definition: "(id BIGINT PRIMARY KEY, " + column + " " + columnType + " NOT NULL)",
		Recognize: func(ctx context.Context, db *sql.DB) (own bool, err error) {
			columns, err := sqlclient.Records(ctx, db, "SHOW COLUMNS FROM "+Database+"."+name)
			has := func(i int, field, fieldType string) bool {
				return columns[i]["Field"] == field && strings.EqualFold(strings.Replace(columns[i]["Type"], "(20)", "", 1), fieldType)
			}
			if err != nil || len(columns) != 2 || !has(0, "id", "BIGINT") || !has(1, column, columnType) {
				return false, err
			}
			err = db.QueryRowContext(ctx, "SELECT (COUNT(*) = 0 OR MIN(id) = 0 AND MAX(id) = COUNT(*) - 1 AND "+invariant+") IS TRUE "+
				"FROM "+Database+"."+name).Scan(&own)
			return own, err
		},
	}
}
