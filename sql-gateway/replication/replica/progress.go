package replica

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/scree-db/scree/storage/kvclient"
)

// Position is a position in the source's log, between two transactions.
type Position struct {
	// Seq is the number of transactions before the position, counted since the channel was set up.
	Seq uint64 `json:"seq"`
	// File and Pos are the source's binary log coordinates.
	File string `json:"file,omitempty"`
	Pos  uint32 `json:"pos,omitempty"`
	// GTIDs is the set of all transactions before the position, in the source's notation.
	GTIDs string `json:"gtids,omitempty"`
	// Rows is the number of applied row changes of the next transaction. Releases before 0.9 committed each part of a large one.
	Rows int `json:"rows,omitempty"`
	// Reloading lists the quoted tables that a reload has emptied, and whose rows are not all applied; see changes.ReloadMark.
	Reloading string `json:"reloading,omitempty"`
	// Last identifies the latest applied transaction or part. In a low-water mark, that may be beyond the position.
	Last fingerprint `json:"last,omitzero"`
}

// compare orders two positions in the log of one server.
func (p Position) compare(other Position) int {
	return cmp.Or(cmp.Compare(fileNumber(p.File), fileNumber(other.File)), cmp.Compare(p.Pos, other.Pos))
}

// progress is a worker's stored record of which transactions are applied.
type progress struct {
	// Epoch distinguishes the records of one run of the channel from those of the next.
	Epoch uint64 `json:"epoch"`
	// Low is the low-water mark when the record was written: all transactions before it were applied.
	Low Position `json:"low"`
	// Done lists the transactions beyond Low that the worker has applied.
	Done []appliedTxn `json:"done,omitempty"`
	// Accepted is the ID of a transaction whose DDL statement the cluster has accepted. The DDL job may still be running.
	Accepted string `json:"accepted,omitempty"`
	// Job is the Statement.Job of that transaction.
	Job int64 `json:"job,omitempty"`

	keys [][]byte // keys of the records that were merged into this one
}

// appliedTxn identifies an applied transaction.
type appliedTxn struct {
	Seq uint64 `json:"seq"`
	ID  string `json:"id"`
}

// readProgress merges the progress records of all workers of a channel.
func readProgress(ctx context.Context, txn *kvclient.Txn, name string) (progress, error) {
	var all progress
	err := scan(ctx, txn, progressKeys(name), func(key, val []byte) error {
		var p progress
		if err := json.Unmarshal(val, &p); err != nil {
			return err
		}
		p.Low.Last.advance(all.Low.Last)
		all.Low.Last = p.Low.Last
		if cmp.Or(cmp.Compare(p.Low.Seq, all.Low.Seq), cmp.Compare(p.Low.Rows, all.Low.Rows)) >= 0 {
			all.Low = p.Low
		}
		if p.Accepted != "" {
			all.Accepted, all.Job = p.Accepted, p.Job
		}
		all.Epoch = max(all.Epoch, p.Epoch)
		all.Done = append(all.Done, p.Done...)
		all.keys = append(all.keys, append([]byte(nil), key...))
		return nil
	})
	all.Done = appliedAfter(all.Done, all.Low.Seq)
	return all, err
}

// applied returns the low-water mark, without what it says about an incomplete next transaction if that is in Done.
func (p *progress) applied() Position {
	at := p.Low
	if slices.ContainsFunc(p.Done, func(t appliedTxn) bool { return t.Seq == at.Seq+1 }) {
		at.Rows, at.Reloading = 0, ""
	}
	return at
}

// appliedAfter returns the elements of list with a sequence number above seq.
func appliedAfter(list []appliedTxn, seq uint64) []appliedTxn {
	return slices.DeleteFunc(slices.Clone(list), func(a appliedTxn) bool { return a.Seq <= seq })
}
