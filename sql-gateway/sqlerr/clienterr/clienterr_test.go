package clienterr

import (
	"context"
	"fmt"
	"io/fs"
	"syscall"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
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

// A request that ends with its statement has the error of the statement's cause, unless it may have committed.
func TestCanceledRequest(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(sqlerr.ErrShutdown)
	err := fmt.Errorf("split: %w", status.FromContextError(ctx.Err()).Err())
	require.EqualValues(t, mysql.ErrServerShutdown, Of(ctx, err).Code)
	require.Nil(t, Interrupted(ctx, &kvclient.UndeterminedError{Cause: err}))
	require.Nil(t, Interrupted(t.Context(), err))
}
