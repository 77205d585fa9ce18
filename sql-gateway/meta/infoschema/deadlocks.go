package infoschema

import (
	"encoding/hex"
	"strings"
	"time"

	"github.com/pingcap/kvproto/pkg/deadlock"

	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// Deadlock is a deadlock that was resolved by failing a statement.
type Deadlock struct {
	ID    int64
	Time  time.Time
	Chain []*deadlock.WaitForEntry // the wait-for cycle: each entry waits for the next, and the last for the first
	// Digests holds, by transaction, the digests of the statements that ran on this gateway.
	Digests map[uint64]*insight.Digest
}

// deadlocks returns one row per transaction of each deadlock.
func deadlocks(src Source) ([]Row, error) {
	var rows []Row
	for _, d := range src.Deadlocks() {
		for _, w := range d.Chain {
			var digest, text any
			if run := d.Digests[w.Txn]; run != nil {
				digest, text = run.Hash, run.Text
			}
			rows = append(rows, Row{d.ID, d.Time.In(src.Location()), int64(0), w.Txn, digest, text,
				strings.ToUpper(hex.EncodeToString(w.Key)), formatKey(w.Key), w.WaitForTxn})
		}
	}
	return rows, nil
}
