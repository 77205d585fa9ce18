package matview

import (
	"context"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/sql-gateway/planner/materialize"
)

// Read is a statement's read of a view. It is not safe for concurrent use.
type Read struct {
	At   *Snapshot
	View *materialize.View
	Etcd clientv3.KV
	// Cache may be nil.
	Cache *Cache

	// Patch applies to Cached, or to the stored rows at the snapshot if that is nil. Advance sets it.
	Patch  *Patch
	Cached *Rows

	state    State
	extremes bool // of Patch
}

// Begin returns about how many rows the view has. ok is false if they cannot serve the statement.
func (r *Read) Begin(ctx context.Context) (rows int64, ok bool, err error) {
	if r.Cache != nil {
		if r.Cached = r.Cache.rowsFor(r.View, r.At.TS); r.Cached != nil {
			return int64(r.Cached.Len()), true, nil
		}
	}
	err = r.readState(ctx)
	return r.state.Rows, err == nil && r.state.Serves(r.View.Fingerprint), err
}

func (r *Read) readState(ctx context.Context) error {
	states, err := ReadStates(ctx, r.At.Client.Snapshot(r.At.TS), r.Etcd, r.View.Table.ID)
	if err == nil {
		r.state = states[0]
	}
	return err
}

// Advance computes the patch. Without extremes, its minimums and maximums may be wrong. ok is false if the view's query has to run.
// Patch and Cached then stay as they were, for the parts of the statement that rely on them.
func (r *Read) Advance(ctx context.Context, extremes bool) (ok bool, err error) {
	if r.Patch != nil && (r.extremes || !extremes) {
		return true, nil
	}
	var patch *Patch
	if r.Cached != nil {
		// The state only validates the cached rows, so it is read at the same time as the changes.
		var reader errgroup.Group
		reader.Go(func() error { return r.readState(ctx) })
		patch, err = r.At.patch(ctx, r.View, r.Cached, r.Cached.ts, extremes)
		if err := reader.Wait(); err != nil || !r.state.Serves(r.View.Fingerprint) {
			return false, err
		}
	}
	if r.Cached == nil || r.Cached.build != r.state.build() || err != nil && r.state.TS > r.Cached.ts {
		if patch, err = r.At.patchStored(ctx, r.View, &r.state, extremes); err == nil {
			r.Cached = nil
		}
	}
	if err != nil {
		return false, err
	}
	if r.Patch, r.extremes = patch, extremes; r.Cache != nil && r.state.fitsCache() {
		r.Cache.noteRead(r.View.Table.ID)
	}
	return true, nil
}
