package replica

import (
	"cmp"
	"context"
	"encoding/json"

	"github.com/scree-db/scree/storage/kvclient"
)

// Position is a place between two transactions of a source.
type Position struct {
	// Seq counts the transactions before it, since the channel was set up.
	Seq uint64 `json:"seq"`
	// File and Pos are the source's.
	File string `json:"file,omitempty"`
	Pos  uint32 `json:"pos,omitempty"`
	// GTIDs are those of all transactions before it, in the form of the source.
	GTIDs string `json:"gtids,omitempty"`
	// Rows are the changes of the next transaction that are before it, too: a large one is applied in parts.
	Rows int `json:"rows,omitempty"`
}

// progress is the record of a worker: which transactions are applied.
type progress struct {
	// Epoch tells the records of one run of the channel from those of the next.
	Epoch uint64 `json:"epoch"`
	// Low is the position before which everything was applied when the record was written.
	Low Position `json:"low"`
	// Done are the transactions beyond Low that the worker has applied.
	Done []applied `json:"done,omitempty"`
	// Accepted is the schema change that the cluster has taken on. It may be under way.
	Accepted string `json:"accepted,omitempty"`

	keys [][]byte // of the records that it was read from
}

// applied names a transaction.
type applied struct {
	Seq uint64 `json:"seq"`
	ID  string `json:"id"`
}

// readProgress puts the records of all workers of a channel together.
func readProgress(ctx context.Context, txn *kvclient.Txn, name string) (progress, error) {
	var all progress
	err := scan(ctx, txn, progressKeys(name), func(key, val []byte) error {
		var p progress
		if err := json.Unmarshal(val, &p); err != nil {
			return err
		}
		if cmp.Or(cmp.Compare(p.Low.Seq, all.Low.Seq), cmp.Compare(p.Low.Rows, all.Low.Rows)) >= 0 {
			all.Low = p.Low
		}
		if p.Accepted != "" {
			all.Accepted = p.Accepted
		}
		all.Epoch = max(all.Epoch, p.Epoch)
		all.Done = append(all.Done, p.Done...)
		all.keys = append(all.keys, append([]byte(nil), key...))
		return nil
	})
	all.Done = beyond(all.Done, all.Low.Seq)
	return all, err
}

// beyond leaves out what was applied up to a position.
func beyond(list []applied, seq uint64) []applied {
	var out []applied
	for _, a := range list {
		if a.Seq > seq {
			out = append(out, a)
		}
	}
	return out
}
