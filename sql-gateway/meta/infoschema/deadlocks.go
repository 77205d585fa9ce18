package infoschema

import (
	"encoding/hex"
	"strings"
	"time"

	"github.com/pingcap/kvproto/pkg/deadlock"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// Deadlock is one that was ended by the failure of a statement.
type Deadlock struct {
	ID    int64
	Time  time.Time
	Chain []*deadlock.WaitForEntry // each waits for the next, and the last for the first
	// Digests are those of the statements that ran here, by transaction.
	Digests map[uint64]*insight.Digest
}

// deadlocks has a row for each transaction of each deadlock.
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

// innodbTransactions are this gateway's transactions in the words of MySQL. What nobody counts here is NULL.
func innodbTransactions(src Source) ([]Row, error) {
	var rows []Row
	for _, p := range src.Processes() {
		if p.StartTS == 0 {
			continue
		}
		state := "RUNNING"
		if p.State == LockingState {
			state = "LOCK WAIT"
		}
		row := make(Row, 25)
		row[0], row[1], row[2], row[6], row[7] = p.StartTS, state, tso.Time(p.StartTS).In(src.Location()), p.ID, textOrNull(p.Info)
		rows = append(rows, row)
	}
	return rows, nil
}
