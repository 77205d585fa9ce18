package catalog

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strconv"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// schemaChanger runs schema changes: it waits for DDL jobs and table locks, acquires the metadata locks, commits the change
// together with the next schema version, and waits until the other gateways have loaded it.
//
// It is safe for concurrent use. The DDL lock of the schema cache serializes the changes of this gateway. Changes of different
// gateways conflict on the version key, and the loser reloads the schema and retries.
type schemaChanger struct {
	store    Store
	log      *slog.Logger
	gateway  string        // Options.ID
	features *feature.Gate // Options.Features

	schemas  *schemaCache
	accounts *accountCache
	leases   *leaseManager
}

// change runs fn on an edit, commits it, and publishes the result on all gateways. held are the exclusive metadata locks of the
// change, or nil. They are released on success and kept on failure. fn may run more than once.
func (ch *schemaChanger) change(ctx context.Context, held *exclusive, fn func(*edit) error) error {
	err := ch.changeLocal(ctx, held, func(e *edit) error {
		if err := fn(e); err != nil {
			return err
		}
		return held.withdrawIn(e)
	})
	if err != nil {
		return err
	}
	held.releaseWithdrawn()
	if err := ch.leases.waitForVersion(ctx, ch.schemas.Current().Version); err != nil {
		ch.log.Warn("schema changed, but not all gateways have confirmed it", "err", err)
	}
	return nil
}

// changeLocal commits a change and publishes it on this gateway only. It retries without limit after a conflict, because each
// conflict means that another change has succeeded.
func (ch *schemaChanger) changeLocal(ctx context.Context, held *exclusive, fn func(*edit) error) error {
	if err := ch.schemas.lockDDL(ctx); err != nil {
		return err
	}
	defer ch.schemas.unlockDDL()
	for {
		err := ch.tryChange(ctx, held, fn)
		if err == nil || !errors.Is(err, errStale) && !kvutil.IsRace(err) {
			return err
		}
		if err := ch.schemas.load(ctx); err != nil {
			return err
		}
	}
}

// changeExclusive runs a change under exclusive metadata locks on the tables that find returns. If find returns other tables once
// the locks are held, it releases the locks and starts again.
func (ch *schemaChanger) changeExclusive(
	ctx context.Context, find func(*schema.Snapshot) ([]*schema.Table, error), fn func(*edit, []*schema.Table) error,
) error {
	for {
		tables, err := find(ch.schemas.Current())
		if err != nil {
			return err
		}
		held, err := ch.excludeIdle(ctx, schema.IDsOf(tables)...)
		if err != nil {
			return err
		}
		err = ch.change(ctx, held, func(e *edit) error {
			now, err := find(e.next)
			if err != nil {
				return err
			}
			if !slices.Equal(schema.IDsOf(now), schema.IDsOf(tables)) {
				return errSchemaChanged
			}
			return fn(e, now)
		})
		held.release(ctx)
		if !errors.Is(err, errSchemaChanged) {
			return err
		}
	}
}

// errStale reports that another gateway has changed the schema since it was loaded.
var errStale = errors.New("schema is out of date")

func (ch *schemaChanger) tryChange(ctx context.Context, held *exclusive, fn func(*edit) error) error {
	plain, err := ch.store.Begin(ctx)
	if err != nil {
		return err
	}
	defer plain.Rollback()
	ahead, err := prefetch(ctx, plain, append(held.keys(), versionKey, recoveryEpochKey, globalIDKey, restoreKey)...)
	if err != nil {
		return err
	}
	txn := recordingTxn{ahead, make(keySet)}
	e := &edit{ctx: ctx, txn: txn, next: ch.schemas.Current().Clone(), logged: changes.ChangeOf(ctx)}
	version, err := getInt(ctx, txn, versionKey)
	if err != nil {
		return err
	}
	if err := ch.leases.repair.guard(ctx, txn); err != nil {
		return err
	}
	if version != e.next.Version {
		return errStale
	}
	if err := checkNotRestoring(ctx, txn); err != nil {
		return err
	}
	if err := held.guard(e); err != nil {
		return err
	}
	if err := fn(e); err != nil {
		return err
	}
	if err := addRecord(ctx, txn); err != nil {
		return err
	}
	if err := e.putTouched(); err != nil {
		return err
	}
	if err := ch.requireFeatures(ctx, e.needs); err != nil {
		return err
	}
	if err := changes.Note(ctx, txn, e.logged); err != nil {
		return err
	}
	e.next.Version++
	if err := txn.Set(versionKey, strconv.AppendInt(nil, e.next.Version, 10)); err != nil {
		return err
	}
	if ch.gateway != "" { // otherwise there are no readers, as for temporary tables
		if err := storeDiff(txn, schemaDiff{e.next.Version, txn.written.sorted(), e.oldAccounts}); err != nil {
			return err
		}
	}
	if err := txn.Commit(ctx); err != nil {
		return ch.afterFailedCommit(ctx, err)
	}
	e.next.Publish()
	ch.schemas.install(e.next)
	return nil
}

// afterFailedCommit reloads the schema if the outcome of a commit is undetermined.
func (ch *schemaChanger) afterFailedCommit(ctx context.Context, err error) error {
	if kvutil.IsUndetermined(err) {
		return errors.Join(err, ch.schemas.load(ctx))
	}
	return err
}
