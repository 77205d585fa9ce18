package sql

import (
	"context"
	"database/sql"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// These tests check the 22 queries end to end: rows loaded over MySQL, queries through pushed DAGs, answers compared
// with those that MariaDB gave on the same rows (testdata/tpch).

const tpchScale = tpch.Scale(0.01)

// TestTPCH runs on one store, and on three stores with regions small enough that every large table has several; there also
// through a gateway that has the stores' rows sent. The queries come more than once: what they read is copied by columns
// meanwhile.
func TestTPCH(t *testing.T) {
	parallel(t)
	rows := tpch.NewGenerator(tpchScale)
	t.Run("one store", func(t *testing.T) { runTPCH(t, rows, testcluster.Options{ColumnsRowsMin: 1}) })
	if testing.Short() {
		return
	}
	t.Run("three stores, many regions", func(t *testing.T) {
		small := raftstore.Config{SplitBytes: 1 << 20, MaxBytes: 3 << 19}
		runTPCH(t, rows, testcluster.Options{Stores: 3, ColumnsRowsMin: 1, Raft: small})
	})
}

func runTPCH(t *testing.T, rows tpch.Source, o testcluster.Options) {
	ctx := context.Background()
	c := testcluster.Start(t, o)
	require.NoError(t, tpch.Load(ctx, c.DB, "tpch", rows, nil))
	require.NoError(t, tpch.Analyze(ctx, c.DB, "tpch"))
	loaded, err := tpch.Loaded(ctx, c.DB, "tpch", tpchScale)
	require.NoError(t, err)
	require.True(t, loaded)

	askBoth(ctx, t, c.DB, o.Stores < 2)
	c.WaitColumns()
	t.Run("columns", func(t *testing.T) { askBoth(ctx, t, c.DB, false) })
	require.Positive(t, c.Columns().RowsFromColumns)
	c.WaitColumns()
	if o.Stores >= 2 {
		t.Run("stores of another process", func(t *testing.T) { askBoth(ctx, t, c.Remote(), false) })
	} else {
		t.Run("pinned plans", func(t *testing.T) { askPinned(t, c) })
	}
}

// askBoth asks with joins on the stores, and also without if alsoWithout.
func askBoth(ctx context.Context, t *testing.T, db *sql.DB, alsoWithout bool) {
	conn, err := db.Conn(ctx)
	require.NoError(t, err)
	defer conn.Close()
	_, err = conn.ExecContext(ctx, "USE tpch")
	require.NoError(t, err)
	settings := []string{"ON"}
	if alsoWithout {
		settings = append(settings, "OFF")
	}
	for _, setting := range settings {
		_, err := conn.ExecContext(ctx, "SET tidb_opt_broadcast_join = "+setting)
		require.NoError(t, err)
		t.Run("joins on the stores "+setting, func(t *testing.T) { askTPCH(ctx, t, conn) })
	}
}

// askTPCH compares the answers to all queries with those of MariaDB.
func askTPCH(ctx context.Context, t *testing.T, conn *sql.Conn) {
	for _, q := range tpch.Queries() {
		t.Run(q.Name, func(t *testing.T) {
			want, err := os.ReadFile(filepath.Join("../../testdata/tpch/sf0.01", q.Name+".tsv"))
			require.NoError(t, err)
			got, err := tpch.Rows(ctx, conn, q.Text)
			require.NoError(t, err)
			if diff := tpch.Diff(got, strings.Split(strings.TrimSuffix(string(want), "\n"), "\n")); diff != "" {
				t.Error(diff)
			}
		})
	}
}
