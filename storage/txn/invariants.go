package txn

import (
	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/storage/mvcc"
)

// assertWriteRecord checks that a commit is later than its start, and that a rollback is recorded at its start.
func assertWriteRecord(key []byte, commitTS uint64, w *mvcc.Write) {
	if commitTS < w.StartTS || (commitTS == w.StartTS) != (w.Type == mvcc.WriteRollback) {
		invariants.Failf("key %x: write record %+v at timestamp %d", key, w, commitTS)
	}
}
