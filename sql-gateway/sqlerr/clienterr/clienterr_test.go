package clienterr

import (
	"context"
	"fmt"
	"io/fs"
	"syscall"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/kvclient"
)

// A full disk has MySQL's error, be it a store's or the one that a query puts rows on.
func TestDiskFullError(t *testing.T) {
	for _, err := range []error{
		fmt.Errorf("commit: %w", &kvclient.DiskFullError{Stores: []uint64{4}}),
		fmt.Errorf("spill: %w", &fs.PathError{Op: "write", Path: "spill/1", Err: syscall.ENOSPC}),
	} {
		e := Of(context.Background(), err)
		require.EqualValues(t, 1021, e.Code)
		require.Equal(t, "HY000", e.State)
		require.Contains(t, e.Message, "Disk full")
	}
}

// Messages spell the names of variables as MySQL does.
func TestMessagesNameVariables(t *testing.T) {
	require.ErrorContains(t, mysql.NewErr(mysql.ErrInsideTransactionPreventsSwitchSQLLogBin), "@@session.sql_log_bin inside")
	require.ErrorContains(t, mysql.NewErr(mysql.ErrMaxPreparedStmtCountReached, 1), "max_prepared_stmt_count")
}
