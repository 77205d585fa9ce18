package sql

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestCheckTableComparesStrings corrupts an index entry so that its restored string has a trailing space that the row lacks. Index
// keys omit trailing spaces, so only the entry's value reveals the corruption.
func TestCheckTableComparesStrings(t *testing.T) {
	parallel(t)
	ctx := context.Background()
	cluster := testcluster.Start(t, testcluster.Options{})
	conn := connect(t, cluster.DB, "CREATE DATABASE script")
	sqltest.Exec(t, conn, "CREATE TABLE t (id INT PRIMARY KEY, b VARCHAR(9), KEY b (b))",
		"INSERT INTO t VALUES (1, 'x'), (2, 'y ')", "ADMIN CHECK TABLE t")
	var table int64
	require.NoError(t, conn.QueryRowContext(ctx,
		"SELECT tidb_table_id FROM information_schema.tables WHERE table_name = 't'").Scan(&table))
	txn, err := cluster.Client.Begin(ctx)
	require.NoError(t, err)
	entries := txn.Scan(ctx, kvclient.KeyRange{Start: tablekey.IndexPrefix(table, 0), End: tablekey.RecordPrefix(table)}, false)
	key, _, ok, err := entries.Next()
	require.NoError(t, err)
	require.True(t, ok)
	entries.Close()
	var restored row.Encoder
	restored.AppendBytes(2, []byte("x "))
	data, err := restored.Encode(nil)
	require.NoError(t, err)
	require.NoError(t, txn.Set(key, row.AppendIndexValue(nil, false, 0, data)))
	require.NoError(t, txn.Commit(ctx))

	_, err = conn.ExecContext(ctx, "ADMIN CHECK TABLE t")
	require.ErrorContains(t, err, "Index 'b' does not match the table's rows: other values")
}
