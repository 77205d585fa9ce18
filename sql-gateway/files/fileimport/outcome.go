package fileimport

import (
	"context"
	"errors"
	"fmt"

	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/internal/sqlquote"
)

// The errors of this file contain the text of their causes without wrapping them. Callers that recognize a cause would show it
// alone, or add advice that does not apply.

// isUndetermined reports whether a statement that returned err may have taken effect. A gateway that does not learn the result of a
// commit closes the connection, so an error that it sends is definite.
func isUndetermined(err error) bool {
	return err != nil && !sqlclient.IsRefusal(err)
}

// unknownOutcome returns the error of a statement that may have taken effect. The format says how to check that.
func unknownOutcome(cause error, format string, args ...any) error {
	return fmt.Errorf("the outcome of the import is unknown (%s): %s", cause.Error(), fmt.Sprintf(format, args...))
}

func (o Options) qualified(table string) string {
	return sqlquote.Identifier(o.Database) + "." + sqlquote.Identifier(table)
}

// cleanUp drops the table that the rows were loaded into, and returns the error of the import. failure is nil if the import has
// succeeded.
func (l *loader) cleanUp(ctx context.Context, table string, failure error) error {
	if failure == nil {
		return l.dropAfterSuccess(ctx, "staging table", table)
	}
	switch err := l.drop(ctx, table); {
	case err == nil:
		return failure
	case l.Mode == Create:
		return unknownOutcome(failure, "table %s could not be dropped (%s); it is complete if SELECT COUNT(*) FROM %[1]s "+
			"returns %[3]d; otherwise drop it and repeat the import", l.qualified(table), err.Error(), l.plan.Rows)
	default:
		return fmt.Errorf("%s\n%s", failure.Error(), l.notDropped("staging table", table, err))
	}
}

// dropAfterSuccess drops a table that a complete import no longer needs. A failure is a warning: an error invites a retry.
func (l *loader) dropAfterSuccess(ctx context.Context, role, table string) error {
	err := l.drop(ctx, table)
	if err == nil {
		return nil
	}
	message := "the import is complete, but " + l.notDropped(role, table, err)
	if l.Warn == nil {
		return errors.New(message)
	}
	l.Warn(message)
	return nil
}

func (l *loader) notDropped(role, table string, cause error) string {
	return fmt.Sprintf("the %s could not be dropped (%v); run DROP TABLE IF EXISTS %s", role, cause, l.qualified(table))
}
