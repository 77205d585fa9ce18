package catalog

import (
	"context"
	"errors"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

func readRunawayWatches(ctx context.Context, txn Txn, s *schema.Snapshot) error {
	var all []*schema.RunawayWatch
	err := scanJSON(ctx, txn, watchPrefix, func(w *schema.RunawayWatch) { all = append(all, w) })
	s.SetRunawayWatches(all)
	return err
}

// AddRunawayWatch adds a watch for runaway queries on all gateways and returns its id. It replaces any watch for the same
// statements.
func (c *Catalog) AddRunawayWatch(ctx context.Context, w schema.RunawayWatch) (id int64, err error) {
	err = c.change(ctx, nil, func(e *edit) error {
		e.logged = nil // not in the binary log: replicas have their own limits
		for _, group := range []string{w.Group, w.SwitchGroup} {
			if group != "" && e.next.ResourceGroup(group) == nil {
				return schema.NoSuchResourceGroup(group)
			}
		}
		matches := func(old *schema.RunawayWatch) bool { return old.WatchList == w.WatchList && old.Text == w.Text }
		if err := e.dropWatches(matches); err != nil {
			return err
		}
		added := w
		if added.ID, err = e.newID(); err != nil {
			return err
		}
		id = added.ID
		e.next.SetRunawayWatches(append(e.next.RunawayWatches(), &added))
		return kvutil.SetJSON(e.txn, metaKey(watchPrefix, id), &added)
	})
	return id, err
}

// errNoWatch aborts a change that would remove nothing.
var errNoWatch = errors.New("no such watch")

// RemoveRunawayWatches removes the watches that which selects, and reports whether there were any.
func (c *Catalog) RemoveRunawayWatches(ctx context.Context, which func(*schema.RunawayWatch) bool) (removed bool, err error) {
	err = c.change(ctx, nil, func(e *edit) error {
		e.logged = nil
		before := len(e.next.RunawayWatches())
		if err := e.dropWatches(which); err != nil {
			return err
		}
		if len(e.next.RunawayWatches()) == before {
			return errNoWatch
		}
		return nil
	})
	if errors.Is(err, errNoWatch) {
		return false, nil
	}
	return err == nil, err
}

func (e *edit) dropWatches(which func(*schema.RunawayWatch) bool) error {
	var kept []*schema.RunawayWatch
	for _, w := range e.next.RunawayWatches() {
		if !which(w) {
			kept = append(kept, w)
		} else if err := e.txn.Delete(metaKey(watchPrefix, w.ID)); err != nil {
			return err
		}
	}
	e.next.SetRunawayWatches(kept)
	return nil
}
