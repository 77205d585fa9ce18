package transaction

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/storage/kvclient"
)

// A statement reads its rows and then locks them, and is retried if one has changed in between. Beside a frequent writer of one of
// these rows that would go on forever. After repeated conflicts the statement therefore locks the rows of the failed attempt,
// whatever their versions, before it reads them again. Rows that no longer match stay locked, as in InnoDB.

const (
	// contendedAttempts is the number of conflicts after which a statement locks before it reads.
	contendedAttempts = 3
	// contendedBatch is the number of keys that are locked at one timestamp. A statement with more keys is expensive to repeat, and
	// locks first after its first conflict.
	contendedBatch = 512
)

// lockContended takes the locks that an attempt has failed to get with err, if the statement would otherwise risk starvation. The
// attempt's writes have been rolled back.
func (s *Statement) lockContended(ctx context.Context, attempt int, err error) error {
	var failed *record.ConflictError
	if !errors.As(err, &failed) {
		return nil
	}
	defer failed.Keys.Clear()
	if attempt < contendedAttempts && failed.Keys.AtMost(contendedBatch) {
		return nil
	}
	s.SetWaiting(true)
	defer s.SetWaiting(false)
	return failed.Keys.Each(func(keys [][]byte) error {
		for batch := range slices.Chunk(slices.SortedFunc(slices.Values(keys), bytes.Compare), contendedBatch) {
			if err := s.Txn.acquireLatest(ctx, failed.Lock, batch); err != nil {
				return err
			}
		}
		return nil
	})
}

// acquireLatest locks keys at their latest versions. Each conflict leaves its key locked, so there are at most as many as keys.
func (t *Transaction) acquireLatest(ctx context.Context, l record.Lock, keys [][]byte) error {
	for conflicts := 0; ; conflicts++ {
		if err := t.readAt(ctx, newest); err != nil {
			return err
		}
		err := l.Acquire(ctx, t.Txn, keys)
		var changed *kvclient.WriteConflictError
		if !errors.As(err, &changed) || conflicts == len(keys) {
			return err
		}
		// A request for a single key succeeds in spite of a newer version.
		if err := l.AcquireAndRead(ctx, t.Txn, [][]byte{changed.Conflict.GetKey()}); err != nil {
			return err
		}
	}
}
