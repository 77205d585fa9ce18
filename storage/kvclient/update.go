package kvclient

import (
	"context"
	"errors"
)

// Update runs f in an optimistic transaction and commits it. If f or the commit fails with *WriteConflictError,
// *SerializationError or ErrRolledBack, Update runs f again in a new transaction, for as long as Options.WriteBudget allows. f must
// therefore have no side effects except through txn. Any other error of f rolls the transaction back and is returned.
func (c *Client) Update(ctx context.Context, f func(txn *Txn) error) error {
	for bo := c.newBackoff(c.opts.WriteBudget); ; {
		err := c.tryUpdate(ctx, f)
		var conflict *WriteConflictError
		if !errors.As(err, &conflict) && !errors.As(err, new(*SerializationError)) && !errors.Is(err, ErrRolledBack) {
			return err
		}
		if err := bo.wait(ctx, backoffLock, err); err != nil {
			return err
		}
	}
}

func (c *Client) tryUpdate(ctx context.Context, f func(txn *Txn) error) error {
	txn, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	if err := f(txn); err != nil {
		return err
	}
	return txn.Commit(ctx)
}
