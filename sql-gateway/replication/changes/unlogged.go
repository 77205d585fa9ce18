package changes

import (
	"context"

	"github.com/scree-db/scree/storage/kvclient"
)

// This file implements sql_log_bin = 0. A schema change is not logged if it has no SchemaChange. A transaction is not logged if it
// deletes a marker key, which never exists. The marker commits with the rows, so every writer of the log sees it, and garbage
// collection removes it like any other deletion. Backups read the row versions, and so still have these changes.

type unloggedKey struct{}

// WithLogging returns a context under which changes are logged or not. By default they are.
func WithLogging(ctx context.Context, on bool) context.Context {
	if on == Logging(ctx) {
		return ctx
	}
	return context.WithValue(ctx, unloggedKey{}, !on)
}

// Logging reports whether changes under ctx are logged.
func Logging(ctx context.Context) bool {
	unlogged, _ := ctx.Value(unloggedKey{}).(bool)
	return !unlogged
}

// Exists reports whether the cluster has a log. This gateway need not have --log-bin.
func Exists(ctx context.Context, c *kvclient.Client) (bool, error) {
	ts, err := c.TS(ctx)
	if err != nil {
		return false, err
	}
	stored, err := c.Snapshot(ts).Get(ctx, checkpointKey)
	return stored != nil, err
}

// Omit keeps a transaction that is about to commit out of the log. Its start timestamp must be final, so its snapshot must not be
// deferred.
func Omit(txn *kvclient.Txn) error {
	return txn.Delete(unloggedMarker(txn.StartTS()))
}
