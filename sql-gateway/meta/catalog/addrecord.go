package catalog

import "context"

type recordKey struct{}

// WithRecord has what a statement under ctx changes of the schema or the accounts be committed together with what add writes. add may run more than
// once, and does not run if nothing is changed. A change that goes on as a job has it written when the job is accepted.
func WithRecord(ctx context.Context, add func(context.Context, Txn) error) context.Context {
	return context.WithValue(ctx, recordKey{}, add)
}

func addRecord(ctx context.Context, txn Txn) error {
	if add, ok := ctx.Value(recordKey{}).(func(context.Context, Txn) error); ok {
		return add(ctx, txn)
	}
	return nil
}
