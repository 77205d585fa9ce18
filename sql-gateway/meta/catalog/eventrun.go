package catalog

import (
	"context"
	"encoding/json"
	"time"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// EventRun is the record of the last run of a scheduled event.
type EventRun struct {
	Last int64 `json:"last"` // scheduled time in Unix microseconds
}

func readRun(ctx context.Context, txn Txn, r *schema.Routine) (run EventRun, err error) {
	b, err := txn.Get(ctx, metaKey(runPrefix, r.ID))
	if err == nil && b != nil {
		err = json.Unmarshal(b, &run)
	}
	return run, err
}

// ClaimRun records that this gateway executes the run of an event that is scheduled for due. It returns false if another gateway
// has already claimed that run or the event has been dropped.
func (c *Catalog) ClaimRun(ctx context.Context, r *schema.Routine, due time.Time) (bool, error) {
	txn, err := c.store.Begin(ctx)
	if err != nil {
		return false, err
	}
	defer txn.Rollback()
	if event, err := txn.Get(ctx, metaKey(routinePrefix, r.ID)); err != nil || event == nil {
		return false, err
	}
	run, err := readRun(ctx, txn, r)
	if err != nil || run.Last >= due.UnixMicro() {
		return false, err
	}
	if err := kvutil.SetJSON(txn, metaKey(runPrefix, r.ID), EventRun{Last: due.UnixMicro()}); err != nil {
		return false, err
	}
	if err := txn.Commit(ctx); kvutil.IsRace(err) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	return true, nil
}
