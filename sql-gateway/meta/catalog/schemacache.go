package catalog

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// schemaCache holds the schema that this gateway plans with, and loads it from the meta keys. It is safe for concurrent use.
//
// Readers load current without a lock; a published snapshot is immutable. Once the catalog is open, current is replaced only
// under the DDL lock, so a reload cannot overwrite the result of a local schema change with an older snapshot.
type schemaCache struct {
	store    Store
	virtual  []*schema.Table // added to every snapshot
	accounts *accountCache   // loaded together with the schema
	features *feature.Gate   // is at least as recent as the schema

	current atomic.Pointer[schema.Snapshot]
	ddl     *semaphore.Weighted // the DDL lock: held across the transaction of a schema change, and during a reload
	past    pastSchemas         // for historical reads; has its own lock

	onCompatibility func(compat.Settings) // may be nil; see Catalog.FollowCompatibility
}

func newSchemaCache(store Store, virtual []*schema.Table, accounts *accountCache, features *feature.Gate) *schemaCache {
	return &schemaCache{store: store, virtual: virtual, accounts: accounts, features: features, ddl: semaphore.NewWeighted(1)}
}

// Current returns the latest schema that this gateway has loaded.
func (sc *schemaCache) Current() *schema.Snapshot { return sc.current.Load() }

func (sc *schemaCache) lockDDL(ctx context.Context) error { return sc.ddl.Acquire(ctx, 1) }

func (sc *schemaCache) unlockDDL() { sc.ddl.Release(1) }

// install makes the result of a committed schema change current. The caller holds the DDL lock.
func (sc *schemaCache) install(next *schema.Snapshot) {
	sc.past.put(sc.Current()) // ALTER TABLE reads as of just before the change
	sc.makeCurrent(next)
}

// makeCurrent replaces the current schema. The caller holds the DDL lock, unless the catalog is being opened.
func (sc *schemaCache) makeCurrent(next *schema.Snapshot) {
	if sc.onCompatibility != nil && next.Compatibility != sc.Current().Compatibility {
		sc.onCompatibility(next.Compatibility)
	}
	sc.current.Store(next)
}

// resetSchema makes the empty schema current. Only the catalog of a session's temporary tables uses it.
func (sc *schemaCache) resetSchema() { sc.current.Store(schema.NewSnapshot()) }

// load brings the schema and the accounts up to date. It reads only the changed records if it finds the diffs.
func (sc *schemaCache) load(ctx context.Context) error {
	txn, err := sc.store.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	base := sc.Current()
	if base != nil {
		if txn, err = prefetch(ctx, txn, versionKey, accountsVersionKey, diffKey(base.Version+1)); err != nil {
			return err
		}
	}
	version, err := getInt(ctx, txn, versionKey)
	if err != nil {
		return err
	}
	if base != nil && version < base.Version {
		if version == 0 {
			return ErrLost
		}
		base = nil // an unsafe recovery has rolled the catalog back
	}
	s, err := readSince(ctx, sc.store, txn, version, base, sc.virtual)
	if err == nil {
		err = sc.accounts.loadIfChanged(ctx, txn)
	}
	if err == nil && base != nil && version != base.Version && !sc.features.IsFinalized() {
		err = sc.features.Refresh(ctx) // the change may have followed the finalization
	}
	if err == nil {
		sc.makeCurrent(s)
	}
	return err
}

// changeWait bounds how long reload waits for the DDL lock. The local schema change that holds it may be waiting for other
// gateways, and the caller of reload must still renew the schema lease in time.
const changeWait = leaseTime / 8

// reload is load under the DDL lock. It waits for a local schema change first, which may already bring the cache up to date.
func (sc *schemaCache) reload(ctx context.Context) error {
	bounded, cancel := context.WithTimeout(ctx, changeWait)
	defer cancel()
	if err := sc.lockDDL(bounded); err != nil {
		return fmt.Errorf("wait for a local schema change: %w", err)
	}
	defer sc.unlockDDL()
	return sc.load(ctx)
}

// usedPhysicalIDs returns a function that reports whether a table of the current schema has a physical id. Its first call examines
// all tables.
func (sc *schemaCache) usedPhysicalIDs() func(id int64) bool {
	s := sc.Current()
	used := sync.OnceValue(func() map[int64]bool {
		ids := make(map[int64]bool)
		for e := range s.StoredEntries() {
			for _, id := range e.PhysicalIDs() {
				ids[id] = true
			}
		}
		return ids
	})
	return func(id int64) bool { return used()[id] }
}

// jobOn returns the id of a DDL job that runs on one of the tables, or 0.
func (sc *schemaCache) jobOn(ids []int64) int64 {
	s := sc.Current()
	for _, id := range ids {
		if t := s.ByID(id); t != nil && t.JobID != 0 {
			return t.JobID
		}
	}
	return 0
}
