// Package kvutil has the scans, transactions, records and error tests that users of the key-value client share.
package kvutil

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/scree-db/scree/storage/kvclient"
)

// Each calls f with each pair of it, until one of them fails, and closes it. A pair is valid only during the call.
func Each(it kvclient.Iterator, f func(key, val []byte) error) error {
	defer it.Close()
	for {
		key, val, ok, err := it.Next()
		if err != nil || !ok {
			return err
		}
		if err := f(key, val); err != nil {
			return err
		}
	}
}

// SetJSON writes v as the value of key.
func SetJSON(txn interface{ Set(key, val []byte) error }, key []byte, v any) error {
	val, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return txn.Set(key, val)
}

// IsRace reports whether a transaction failed because of a concurrent one, so that a retry may succeed.
func IsRace(err error) bool {
	return errors.As(err, new(*kvclient.WriteConflictError)) || errors.As(err, new(*kvclient.LockTimeoutError)) ||
		errors.Is(err, kvclient.ErrRolledBack)
}

// IsUndetermined reports whether a transaction may or may not be committed.
func IsUndetermined(err error) bool { return errors.As(err, new(*kvclient.UndeterminedError)) }

// Committer is a transaction.
type Committer interface {
	Commit(ctx context.Context) error
	Rollback()
}

// InTxn runs do in a new transaction, and commits it unless do fails.
func InTxn[T Committer](ctx context.Context, begin func(context.Context) (T, error), do func(T) error) error {
	txn, err := begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	if err := do(txn); err != nil {
		return err
	}
	return txn.Commit(ctx)
}
