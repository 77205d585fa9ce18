package transaction

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/scree-db/scree/storage/kvclient"
)

// With range locks, the COMMIT of a pessimistic transaction reports conflicts as error 1213. Other errors stay as they are, because
// a client must not retry a transaction that may have committed.
func TestCommitErrors(t *testing.T) {
	txn := &Transaction{Pessimistic: true, ranges: true}
	for _, err := range []error{&kvclient.WriteConflictError{}, &kvclient.LockTimeoutError{}, kvclient.ErrRolledBack} {
		assert.True(t, Aborts(txn.commitError(t.Context(), err)), "%T", err)
	}
	for _, err := range []error{&kvclient.UndeterminedError{Cause: assert.AnError}, &kvclient.KeyExistsError{}} {
		assert.Same(t, err, txn.commitError(t.Context(), err))
	}
}
