package session_test

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// Concurrent upserts of the same rows lose no updates, regardless of the order in which they list the rows.
func TestConcurrentUpsertsLoseNoUpdates(t *testing.T) {
	parallel(t)
	ctx := context.Background()
	db := open(t, "")
	_, err := db.ExecContext(ctx, "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, a INT UNIQUE, n INT)")
	require.NoError(t, err)
	const sessions, each = 4, 25
	var all errgroup.Group
	for i := range sessions {
		all.Go(func() error {
			for k := range each {
				tx, err := db.BeginTx(ctx, nil)
				if err != nil {
					return err
				}
				text := "INSERT INTO t (a, n) VALUES (1, 1), (2, 1) ON DUPLICATE KEY UPDATE n = n + 1"
				if (i+k)%2 == 0 {
					text = "INSERT INTO t (a, n) VALUES (2, 1), (1, 1) ON DUPLICATE KEY UPDATE n = n + 1"
				}
				if _, err = tx.ExecContext(ctx, text); err != nil {
					return errors.Join(err, tx.Rollback())
				}
				if err := tx.Commit(); err != nil {
					return err
				}
			}
			return nil
		})
	}
	require.NoError(t, all.Wait())
	var rows, least, most int
	require.NoError(t, db.QueryRowContext(ctx, "SELECT COUNT(*), MIN(n), MAX(n) FROM t").Scan(&rows, &least, &most))
	require.Equal(t, []int{2, sessions * each, sessions * each}, []int{rows, least, most})
}
