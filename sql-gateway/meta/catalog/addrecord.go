package catalog

import "context"

type recordKey struct{}

// WithRecord returns a context under which each schema or account change also calls add, in the same transaction. add may run more
// than once, and does not run if nothing changes. For a change that runs as a DDL job, the record is committed when the job is
// created.
func WithRecord(ctx context.Context, add func(context.Context, Txn) error) context.Context {
	return context.WithValue(ctx, recordKey{}, add)
}

func addRecord(ctx context.Context, txn Txn) error {
	if add, ok := ctx.Value(recordKey{}).(func(context.Context, Txn) error); ok {
		return add(ctx, txn)
	}
	return nil
}
