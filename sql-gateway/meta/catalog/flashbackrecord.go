package catalog

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// lastFlashback is the record of the most recent flashback that has begun to rewrite rows.
type lastFlashback struct {
	Target   uint64 `json:"target"`  // the timestamp that it restores
	Version  int64  `json:"version"` // the schema version that it wrote
	Started  uint64 `json:"started"` // a timestamp before its writes
	Finished bool   `json:"finished,omitempty"`
	// Torn are the latest periods in which an interrupted flashback had rewritten only some rows.
	Torn []tornPeriod `json:"torn,omitempty"`
}

// tornPeriod lasts from the start of a flashback to Target until the next flashback has rewritten the rest.
type tornPeriod struct {
	From   uint64 `json:"from"`
	To     uint64 `json:"to"`
	Target uint64 `json:"target"`
}

const tornPeriodsMax = 32

func readLastFlashback(ctx context.Context, txn Txn) (last lastFlashback, err error) {
	text, err := txn.Get(ctx, lastFlashbackKey)
	if err != nil || text == nil {
		return last, err
	}
	if err := json.Unmarshal(text, &last); err != nil {
		return last, fmt.Errorf("meta key %q: %w", lastFlashbackKey, err)
	}
	return last, nil
}

// HasFlashbackSince reports whether a flashback has begun after a timestamp.
func HasFlashbackSince(ctx context.Context, store Store, ts uint64) (has bool, err error) {
	past := store.BeginAt(ts)
	defer past.Rollback()
	then, err := readLastFlashback(ctx, past)
	if err != nil {
		return false, err
	}
	err = inTxn(ctx, store, func(txn Txn) error {
		last, err := readLastFlashback(ctx, txn)
		has = last.Started != then.Started
		return err
	})
	return has, err
}

// tornUntil returns the torn periods, given that the recorded flashback has left regions closed until now.
func (f *lastFlashback) tornUntil(now uint64) []tornPeriod {
	if f.Started == 0 || f.Finished { // a later attempt was interrupted before it rewrote anything
		return f.Torn
	}
	kept := f.Torn[max(0, len(f.Torn)+1-tornPeriodsMax):]
	return append(slices.Clone(kept), tornPeriod{From: f.Started, To: now, Target: f.Target})
}

// checkNotTorn fails if ts lies in one of the periods.
func checkNotTorn(periods []tornPeriod, ts uint64) error {
	for _, p := range periods {
		if ts > p.From && ts <= p.To {
			return sqlerr.Errorf(mysql.ErrUnknown,
				"FLASHBACK is not possible: at that time an interrupted flashback had rewritten only some rows; go to TSO %d to "+
					"finish it, or to TSO %d for the state before it", p.Target, p.From)
		}
	}
	return nil
}

// finishLastFlashback records that the flashback with the given start has rewritten all rows.
func finishLastFlashback(ctx context.Context, store Store, started uint64) error {
	return inTxn(ctx, store, func(txn Txn) error {
		last, err := readLastFlashback(ctx, txn)
		if err != nil || last.Started != started {
			return err
		}
		last.Finished = true
		return kvutil.SetJSON(txn, lastFlashbackKey, last)
	})
}
