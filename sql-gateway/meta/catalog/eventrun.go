package catalog

import (
	"context"
	"encoding/json"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// EventRun is what is known of the last run of an event.
type EventRun struct {
	Last int64 `json:"last"` // the time it was due, in unix microseconds
}

// LastRun gives the last run of an event, the zero value if there was none.
func (c *Catalog) LastRun(ctx context.Context, r *schema.Routine) (run EventRun, err error) {
	txn, err := c.store.Begin(ctx)
	if err != nil {
		return run, err
	}
	defer txn.Rollback()
	return readRun(ctx, txn, r)
}

func readRun(ctx context.Context, txn Txn, r *schema.Routine) (run EventRun, err error) {
	b, err := txn.Get(ctx, metaKey(runPrefix, r.ID))
	if err == nil && b != nil {
		err = json.Unmarshal(b, &run)
	}
	return run, err
}

// ClaimRun notes that an event runs that was due at a time. It returns false if another gateway has claimed the run, or has dropped the event.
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
	b, err := json.Marshal(EventRun{Last: due.UnixMicro()})
	if err != nil {
		return false, err
	}
	if err := txn.Set(metaKey(runPrefix, r.ID), b); err != nil {
		return false, err
	}
	if err := txn.Commit(ctx); isRace(err) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	return true, nil
}
