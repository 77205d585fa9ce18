// Package clienterr is the one place where the errors of all layers get the code, SQLSTATE and text that a client sees. It also
// says which of them a retry can resolve.
package clienterr

import (
	"context"
	"errors"
	"log/slog"
	"strconv"
	"syscall"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/cluster/liveness"
	"github.com/scree-db/scree/sql-gateway/cluster/resourcegroup"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// coded is any error type of another package that carries MySQL's code by a method.
type coded interface {
	error
	MySQLCode() uint16
}

// Of returns err as a client sees it. ctx is the context of the statement that failed.
func Of(ctx context.Context, err error) *mysql.SQLError {
	if known, ok := errors.AsType[*mysql.SQLError](err); ok {
		return known
	}
	if e := Interrupted(ctx, err); e != nil {
		return e
	}
	if failed, ok := errors.AsType[*kvclient.SpillError](err); ok { // its cause may have a code that would speak of a query
		if errors.Is(err, syscall.ENOSPC) {
			return sqlerr.Errorf(mysql.ErrDiskFull, "Disk full, and the transaction must be rolled back: %s", failed.Cause)
		}
		return sqlerr.Errorf(sqlerr.CodeTxnTooLarge, "Transaction is too large for memory, and must be rolled back: %s", failed.Cause)
	}
	var (
		plan  *sqlerr.Error
		val   *value.Error
		other coded
		unsup *expr.UnsupportedError
	)
	switch {
	case errors.As(err, &plan):
		return sqlerr.Errorf(plan.Code, "%s", plan.Message)
	case errors.As(err, &val):
		return sqlerr.Errorf(val.Code, "%s", val.Message)
	case errors.As(err, &other):
		e := sqlerr.Errorf(other.MySQLCode(), "%s", other.Error())
		if own, ok := other.(interface{ SQLState() string }); ok { // of SIGNAL
			e.State = own.SQLState()
		}
		return e
	case feature.IsInactive(err):
		return sqlerr.Errorf(mysql.ErrNotSupportedYet, "%s", err)
	case errors.As(err, &unsup):
		return sqlerr.Errorf(mysql.ErrNotSupportedYet, "This version of Scree doesn't yet support '%s'", unsup.What)
	}
	if e := storageError(err); e != nil {
		return e
	}
	return sqlerr.Errorf(mysql.ErrUnknown, "%s", err)
}

// Interrupted returns the error for a client if err is due to the end of the statement's context, and otherwise nil.
func Interrupted(ctx context.Context, err error) *mysql.SQLError {
	if ctx.Err() == nil {
		return nil
	}
	cause := context.Cause(ctx)
	waited := errors.As(err, new(*kvclient.LockTimeoutError)) // an autocommit statement would have been run again
	if !waited && !isCancellation(err) && !errors.Is(err, cause) {
		return nil
	}
	runaway := new(resourcegroup.RunawayError)
	switch {
	case errors.As(cause, &runaway):
		return sqlerr.Errorf(runaway.MySQLCode(), "%s", runaway)
	case errors.Is(cause, sqlerr.ErrTimeout):
		return sqlerr.Errorf(mysql.ErrMaxExecTimeExceeded, "Query execution was Interrupted, maximum statement execution time exceeded")
	case errors.Is(cause, sqlerr.ErrShutdown):
		return mysql.NewErr(mysql.ErrServerShutdown)
	default:
		return mysql.NewErr(mysql.ErrQueryInterrupted)
	}
}

// isCancellation reports whether err is that of an ended context. gRPC returns it as a status.
func isCancellation(err error) bool {
	code := status.Code(err)
	return errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) ||
		(code == codes.Canceled || code == codes.DeadlineExceeded) && !kvutil.IsUndetermined(err)
}

func storageError(err error) *mysql.SQLError {
	var (
		conflict *kvclient.WriteConflictError
		large    *kvclient.TxnTooLargeError
		region   *kvclient.RegionUnavailableError
		noPD     *kvclient.PlacementTimeoutError
		lock     *kvclient.LockTimeoutError
		exists   *kvclient.KeyExistsError
		early    *kvclient.GCTooEarlyError
		full     *kvclient.DiskFullError
	)
	switch {
	case errors.As(err, &full):
		return sqlerr.Errorf(mysql.ErrDiskFull, "%s", full)
	case errors.Is(err, syscall.ENOSPC): // of rows that a query has put into files
		return sqlerr.Errorf(mysql.ErrDiskFull, "Disk full: %s", err)
	case errors.As(err, &conflict):
		return sqlerr.Errorf(sqlerr.CodeWriteConflict, "%s", conflict)
	case errors.As(err, &large):
		return sqlerr.Errorf(sqlerr.CodeTxnTooLarge, "Transaction is too large, size: %d", large.Bytes)
	case errors.As(err, &noPD):
		return sqlerr.Errorf(sqlerr.CodePDTimeout, "PD server timeout: %s", noPD)
	case errors.As(err, &region):
		return sqlerr.Errorf(sqlerr.CodeRegionUnavailable, "Region is unavailable: %s", region)
	case errors.Is(err, liveness.ErrUnavailable):
		return sqlerr.Errorf(sqlerr.CodePDTimeout, "PD server timeout: %s", err)
	case errors.Is(err, liveness.ErrEnded):
		return sqlerr.Errorf(mysql.ErrLockDeadlock, "Transaction aborted: %s; try restarting transaction", liveness.ErrEnded)
	case errors.Is(err, kvclient.ErrLockLost):
		return sqlerr.Errorf(mysql.ErrLockDeadlock, "Transaction aborted: %s; try restarting transaction", kvclient.ErrLockLost)
	case transaction.Aborts(err):
		return mysql.NewErr(mysql.ErrLockDeadlock)
	case errors.Is(err, kvclient.ErrLockNoWait):
		return mysql.NewErr(mysql.ErrLockAcquireFailAndNoWaitSet)
	case errors.As(err, &lock):
		return sqlerr.Errorf(sqlerr.CodeLockTimeout, "Resolve lock timeout: %s", lock)
	case errors.As(err, &early):
		return sqlerr.Errorf(sqlerr.CodeGCTooEarly, "%s", early)
	case errors.As(err, &exists):
		return sqlerr.Errorf(mysql.ErrDupEntry, "Duplicate entry '%s' for key", strconv.QuoteToASCII(string(exists.Key)))
	case errors.Is(err, kvclient.ErrRolledBack):
		return sqlerr.Errorf(sqlerr.CodeWriteConflict, "%s", kvclient.ErrRolledBack)
	case errors.Is(err, kvclient.ErrCommitLost):
		return sqlerr.Errorf(sqlerr.CodeWriteConflict, "%s", kvclient.ErrCommitLost)
	case errors.Is(err, kvclient.ErrFenced):
		return sqlerr.Errorf(sqlerr.CodeSchemaOutOfDate, "Information schema is out of date: %s. [try again later]", kvclient.ErrFenced)
	default:
		return nil
	}
}

// LogLevel returns the level at which a failed statement is logged: a warning if the cluster is at fault, and otherwise debug.
func LogLevel(e *mysql.SQLError) slog.Level {
	switch e.Code {
	case mysql.ErrUnknown, sqlerr.CodeRegionUnavailable, sqlerr.CodePDTimeout, sqlerr.CodeLockTimeout, sqlerr.CodeGCTooEarly:
		return slog.LevelWarn
	}
	return slog.LevelDebug
}

// Code returns the MySQL error code of err, or 0 if err is nil.
func Code(ctx context.Context, err error) uint16 {
	if err == nil {
		return 0
	}
	return Of(ctx, err).Code
}

// IsAccessDenied reports whether code means that the user lacks a privilege, must change the password, or has exceeded an account
// limit.
func IsAccessDenied(code uint16) bool {
	switch code {
	case mysql.ErrDBaccessDenied, mysql.ErrAccessDenied, mysql.ErrTableaccessDenied, mysql.ErrColumnaccessDenied,
		mysql.ErrSpecificAccessDenied,
		mysql.ErrKillDenied, mysql.ErrMustChangePassword, mysql.ErrProcaccessDenied, mysql.ErrUserLimitReached:
		return true
	}
	return false
}

// IsRefusal reports whether code may come from a missing privilege, which a view disguises.
func IsRefusal(code uint16) bool {
	return IsAccessDenied(code) || code == mysql.ErrViewInvalid || code == mysql.ErrViewNoExplain || code == mysql.ErrNoSuchUser
}
