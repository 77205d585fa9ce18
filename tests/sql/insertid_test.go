package sql

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqlscript"
)

// TestInsertIDs checks the affected-row count and insert ID in the OK packet of DML statements, and LAST_INSERT_ID() afterwards.
// ORMs copy the insert ID into their objects. The expected results in testdata/insertid were recorded from MariaDB.
func TestInsertIDs(t *testing.T) {
	parallel(t)
	db := server(t)
	datadriven.RunTest(t, "../../testdata/insertid", func(t *testing.T, d *datadriven.TestData) string {
		conn := connect(t, db, "DROP DATABASE IF EXISTS script", "CREATE DATABASE script")
		ctx := context.Background()
		var out strings.Builder
		for _, stmt := range sqlscript.Statements(d.Input) {
			res, err := conn.ExecContext(ctx, stmt)
			if err != nil {
				fmt.Fprintln(&out, sqlscript.Describe(err))
				continue
			}
			rows, err := res.RowsAffected()
			require.NoError(t, err)
			id, err := res.LastInsertId()
			require.NoError(t, err)
			var last uint64
			require.NoError(t, conn.QueryRowContext(ctx, "SELECT LAST_INSERT_ID()").Scan(&last))
			fmt.Fprintf(&out, "%d rows, insert id %d, then %d\n", rows, id, last)
		}
		return out.String()
	})
}
