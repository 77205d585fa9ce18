package clienterr

import (
	"context"
	"errors"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// IsRetryable reports whether running the whole transaction again may succeed.
func IsRetryable(err error) bool {
	return kvutil.IsRace(err) || transaction.Aborts(err) || isSchemaChange(err)
}

// IsTransient reports whether a replicated transaction failed for a reason unrelated to its contents: an undetermined commit, a
// conflict, a concurrent schema change, or an unavailable store or placement driver.
func IsTransient(ctx context.Context, err error) bool {
	switch code := Of(ctx, err).Code; code {
	case sqlerr.CodeSchemaOutOfDate, mysql.ErrTableDefChanged, mysql.ErrLockWaitTimeout, mysql.ErrLockDeadlock:
		return true
	default:
		return kvutil.IsUndetermined(err) || code >= sqlerr.CodePDTimeout && code <= sqlerr.CodeWriteConflict
	}
}

// isSchemaChange reports whether DDL came between the transaction's begin and its end.
func isSchemaChange(err error) bool {
	var plan *sqlerr.Error
	var outOfDate *mysql.SQLError
	return errors.Is(err, kvclient.ErrFenced) || errors.As(err, &plan) && plan.Code == mysql.ErrTableDefChanged ||
		errors.As(err, &outOfDate) && outOfDate.Code == sqlerr.CodeSchemaOutOfDate
}
