package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/cluster/liveness"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/autoid"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// Options of a Catalog.
type Options struct {
	// ID tells this gateway from the cluster's others; empty: there are no others.
	ID     string
	Logger *slog.Logger
	// Lease is that of the gateway. If it is nil, schema leases end only by their own expiry.
	Lease *liveness.Lease
	// Compatibility is stored in a new cluster. An existing one keeps its own.
	Compatibility compat.Settings
	// Virtual are tables without keys, such as information_schema's. Their databases come to be with them.
	Virtual []*schema.Table
	// CheckRows looks for the parents of all rows of a table that gets foreign keys; the error is 1452.
	CheckRows func(ctx context.Context, t *schema.Table, keys []*schema.ForeignKey, parents []*schema.Table) error
	// CheckPartition looks whether all rows of a table belong to a partition of another; the error is 1737.
	CheckPartition func(ctx context.Context, t *schema.Table, partition int, rows *schema.Table) error
	// CheckViews, if not nil, fails if a materialized view of s would be invalid with the altered definition of a table.
	CheckViews func(s *schema.Snapshot, altered *schema.Table) error
	// Copier gives the rows of a table their new form for ALTER TABLE.
	Copier func(ctx context.Context, job *Job) (Copier, error)
	// Spread reports whether there are enough stores for tables to be spread over; nil: there are.
	Spread func(ctx context.Context) bool
	// Features reports which features the cluster version allows.
	Features *feature.Gate
	// Stopping ends when the gateway stops. ALTER TABLEs under way are left to other gateways then; nil: they are undone.
	Stopping context.Context
	// TypeExpr gives the types of expressions in definitions. Without, they are not looked at, and indexes cannot have any.
	TypeExpr schema.TypeExpr
	// HistogramBytes bounds the memory for histograms and samples, if it is more than minHistogramBytes.
	HistogramBytes int64
	// Now is the wall clock.
	Now func() time.Time
	// Notify asks the other gateways to call Wake. It must not block. They also poll, so it may fail or be nil.
	Notify func()
	// Bootstrapped is set if the cluster is known, from before the call of Open, to have had a catalog.
	Bootstrapped bool
	// RecoveryEpoch reports unsafe recoveries; nil: there are none.
	RecoveryEpoch EpochSource
	// RootPassword is that of the user root as long as no account was changed; empty is none.
	RootPassword string
	// AutoIncrement reaches the owner of the AUTO_INCREMENT counters; nil: no other catalog uses them.
	AutoIncrement autoid.Owner
}

// Catalog is the schema of a cluster as one gateway sees it. Safe for concurrent use.
//
// Catalog itself implements the DDL statements. Its parts hold the state, each under its own lock. A part refers only to parts that are
// listed before it; the exceptions are the callbacks in newCatalog.
type Catalog struct {
	store Store
	opts  Options
	log   *slog.Logger

	ids            *autoid.Allocator  // AUTO_INCREMENT values and hidden row ids
	*accountCache                     // users and roles
	*schemaCache                      // the current schema and historical ones
	*leaseManager                     // the schema lease and metadata locks
	*schemaChanger                    // the transaction of a schema change; LOCK TABLES
	*statsCache                       // table statistics
	*deleteQueue                      // dropped data that waits for garbage collection
	*jobRunner                        // DDL jobs
	reserved       *reservations      // ids of tables that are not in the schema
	temporary      *temporaryRegistry // temporary tables of all sessions

	// enabling: deferred indexes are being built in the background.
	enabling atomic.Bool
}

func newCatalog(store Store, opts Options) *Catalog {
	c := &Catalog{store: store, opts: opts, log: opts.Logger}
	c.ids = autoid.New(func(ctx context.Context) (autoid.Txn, error) { return store.Begin(ctx) }, opts.AutoIncrement,
		func() int64 { return c.Current().Version })
	c.accountCache = &accountCache{store: store, rootPassword: opts.RootPassword}
	c.schemaCache = newSchemaCache(store, opts.Virtual, c.accountCache, opts.Features)
	c.leaseManager = newLeaseManager(store, c.log, opts.ID, c.schemaCache, c.loseReservations)
	c.liveness = opts.Lease
	c.repair, c.onRepair = rollbackRepair{store, c.log, opts.RecoveryEpoch}, c.ids.Reset
	if c.notify, c.getsNotices = opts.Notify, opts.Notify != nil; c.notify == nil {
		c.notify = func() {}
	}
	c.schemaChanger = &schemaChanger{
		store: store, log: c.log, gateway: opts.ID, features: opts.Features,
		schemas: c.schemaCache, accounts: c.accountCache, leases: c.leaseManager,
	}
	c.statsCache = newStatsCache(store, opts, c.schemaCache, func(table int64) *statsCache { return c.of(table).statsCache })
	c.deleteQueue = &deleteQueue{store: store, schemas: c.schemaCache}
	c.jobRunner = &jobRunner{
		store: store, log: c.log, gateway: opts.ID, now: opts.Now,
		stopping: opts.Stopping, newCopier: opts.Copier, checkParents: opts.CheckRows,
		schemas: c.schemaCache, leases: c.leaseManager, changer: c.schemaChanger,
		stats: c.statsCache, deletes: c.deleteQueue, ids: c.ids,
		running: newRunningJobs(),
	}
	c.reserved = &reservations{store: store, gateway: opts.ID, schemas: c.schemaCache, repair: c.repair}
	c.temporary = &temporaryRegistry{reserved: c.reserved}
	return c
}

// Open loads the catalog and, in a new cluster, creates the databases mysql and test. Before it knows that no backup is being restored it
// writes nothing.
func Open(ctx context.Context, store Store, opts Options) (*Catalog, error) {
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	if opts.Now == nil {
		opts.Now = time.Now
	}
	c := newCatalog(store, opts)
	if err := c.repair.run(ctx); err != nil {
		return nil, err
	}
	if err := c.load(ctx); err != nil {
		return nil, fmt.Errorf("load catalog: %w", err)
	}
	if c.Current().Version == 0 {
		if opts.Bootstrapped {
			return nil, ErrLost
		}
		if err := c.bootstrap(ctx); err != nil {
			return nil, fmt.Errorf("bootstrap catalog: %w", err)
		}
	}
	// There is a schema now, so that no restore can begin.
	if err := c.repairIDs(ctx); err != nil {
		return nil, fmt.Errorf("look after the records of earlier releases: %w", err)
	}
	if err := c.loadStats(ctx); err != nil { // before the lease begins, which nothing renews until Run
		return nil, fmt.Errorf("load table statistics: %w", err)
	}
	if err := c.joinMembers(ctx); err != nil {
		return nil, fmt.Errorf("join the cluster's gateways: %w", err)
	}
	return c, nil
}

// Run keeps the statistics in step with the cluster, and the schema with other gateways, and goes on with DDL jobs that have lost theirs,
// until ctx ends.
func (c *Catalog) Run(ctx context.Context) {
	var background sync.WaitGroup
	defer background.Wait()
	if c.members != nil {
		background.Go(func() { c.keepLease(ctx) })
	}
	clock.Every(ctx, statsInterval, func() {
		if err := errors.Join(c.FlushStats(ctx), c.followStats(ctx), c.reserved.sweepAbandoned(ctx)); err != nil && ctx.Err() == nil {
			c.log.Warn("cannot save table statistics; retrying", "err", err)
		}
		if err := c.adoptOrphans(ctx, &background); err != nil && ctx.Err() == nil {
			c.log.Warn("cannot read the DDL jobs; retrying", "err", err)
		}
		c.buildDeferredIndexes(ctx, &background)
	})
}

func (c *Catalog) bootstrap(ctx context.Context) error {
	return c.change(ctx, nil, func(e *edit) error {
		e.logged = &changes.SchemaChange{Statement: &changes.Statement{DB: "test", Text: "CREATE DATABASE IF NOT EXISTS test"}}
		if e.next.Version == 0 { // otherwise another gateway was faster
			if err := e.putCompatibility(c.opts.Compatibility); err != nil {
				return err
			}
		}
		collate := e.next.Compatibility.Collation()
		for _, name := range []string{"mysql", "test"} {
			if _, err := e.next.Database(name); err == nil {
				continue // another gateway was faster
			}
			id, err := e.newID()
			if err != nil {
				return err
			}
			if err := e.putDatabase(&schema.Database{ID: id, Name: name, Charset: schema.DefaultCharset, Collate: collate}); err != nil {
				return err
			}
		}
		return nil
	})
}

// Read returns the schema of a cluster without being part of it: tables and databases as they are at this moment.
func Read(ctx context.Context, store Store) (*schema.Snapshot, error) {
	s, err := read(ctx, store)
	if err != nil {
		return nil, fmt.Errorf("read catalog: %w", err)
	}
	return s, nil
}

func read(ctx context.Context, store Store) (*schema.Snapshot, error) {
	txn, err := store.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer txn.Rollback()
	return readFrom(ctx, txn, nil)
}

// readFrom reads the schema that a transaction sees.
func readFrom(ctx context.Context, txn Txn, virtual []*schema.Table) (s *schema.Snapshot, err error) {
	s = schema.NewSnapshot()
	s.AddVirtual(virtual)
	if s.Version, err = getInt(ctx, txn, versionKey); err != nil {
		return nil, err
	}
	if err := scanJSON(ctx, txn, databasePrefix, s.PutDatabase); err != nil {
		return nil, err
	}
	err = scanPairs(ctx, txn, tablePrefix, func(key, val []byte) error {
		_, err := s.AddRecord(val)
		return recordError(key, err)
	})
	if err != nil {
		return nil, err
	}
	s.Publish()
	return s, errors.Join(readRoutines(ctx, txn, s), readSettings(ctx, txn, s))
}

// readSettings replaces the placement policies, resource groups, runaway watches, plan bindings and compatibility settings of s with
// the stored ones.
func readSettings(ctx context.Context, txn Txn, s *schema.Snapshot) error {
	s.ClearSettings()
	return errors.Join(readPolicies(ctx, txn, s), readResourceGroups(ctx, txn, s), readRunawayWatches(ctx, txn, s),
		readBindings(ctx, txn, s), readCompatibility(ctx, txn, s))
}

// scanJSON decodes all values under a prefix.
func scanJSON[T any](ctx context.Context, txn Txn, prefix string, each func(*T)) error {
	return scanRecords(ctx, txn, prefix, func(_ []byte, v *T) error { each(v); return nil })
}

// scanRecords decodes all keys and values under a prefix, the values as JSON.
func scanRecords[T any](ctx context.Context, txn Txn, prefix string, each func(key []byte, v *T) error) error {
	return scanPairs(ctx, txn, prefix, func(key, val []byte) error {
		v := new(T)
		if err := json.Unmarshal(val, v); err != nil {
			return recordError(key, err)
		}
		return each(key, v)
	})
}

// scanPairs calls each for all keys and values under a prefix.
func scanPairs(ctx context.Context, txn Txn, prefix string, each func(key, val []byte) error) error {
	return kvutil.Each(txn.Scan(ctx, keysOf(prefix), false), each)
}

// recordError adds the key to the error of decoding a record. It returns nil if err is nil.
func recordError(key []byte, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("meta key %q: %w", key, err)
}

func getInt(ctx context.Context, txn Txn, key []byte) (int64, error) {
	b, err := txn.Get(ctx, key)
	if err != nil || b == nil {
		return 0, err
	}
	return parseNumber(key, b)
}

// edit is a change under way: every method changes the next snapshot and the transaction alike.
type edit struct {
	ctx  context.Context
	txn  Txn
	next *schema.Snapshot
	// needs lists the features that the written records use.
	needs []feature.Feature
	// logged is what replicas have to do; nil: nothing.
	logged *changes.SchemaChange
	// oldAccounts is the version of the accounts that the change replaces; 0: it stores none, or the first.
	oldAccounts int64
}

// logTable has replicas create a table that comes with its rows.
func (e *edit) logTable(t *schema.Table) error {
	text, err := schema.CreateTableTextIn(t, 0, time.UTC, schema.ForCopies)
	e.logged = &changes.SchemaChange{Statement: &changes.Statement{DB: t.DB, Text: text, TimeZone: "+00:00"}, Filled: t.ID}
	if err != nil {
		return err
	}
	next, err := autoid.StoredAutoInc(e.ctx, e.txn, t.ID) // above the values of deleted rows too
	if err != nil {
		return err
	}
	counted := *t
	if t.AutoColumn() != nil {
		counted.AutoIncStart = max(t.AutoIncStart, next)
	}
	r := e.replay()
	r.session.NoForeignKeyWork, r.Filled = true, []schema.TableName{t.TableName()}
	return r.createTable(e.next, &counted, false)
}

func (e *edit) newID() (int64, error) {
	id, err := getInt(e.ctx, e.txn, globalIDKey)
	if err != nil {
		return 0, err
	}
	id = max(id, firstID-1) + 1
	return id, e.txn.Set(globalIDKey, strconv.AppendInt(nil, id, 10))
}

// firstID leaves room below for ids with a fixed meaning.
const firstID = 100

func (e *edit) putDatabase(db *schema.Database) error {
	e.next.PutDatabase(db)
	return kvutil.SetJSON(e.txn, metaKey(databasePrefix, db.ID), db)
}

func (e *edit) putTable(t *schema.Table) error {
	e.next.PutTable(t)
	return e.storeTable(t)
}

// storeTable writes the record of a table.
func (e *edit) storeTable(t *schema.Table) error {
	policies := t.PolicyNames()
	if len(policies) > 0 && schema.IsTemporary(t.ID) {
		return schema.NotSupported("PLACEMENT POLICY of a temporary table")
	}
	if err := e.next.CheckPolicy(policies...); err != nil {
		return err
	}
	e.needs = append(e.needs, t.Needs()...)
	record, err := json.Marshal(schema.TableRecord{Table: t})
	if err != nil {
		return err
	}
	return errors.Join(e.next.SetRecord(t.ID, record), e.txn.Set(metaKey(tablePrefix, t.ID), record))
}

// putTouched writes the tables that have changed because others did.
func (e *edit) putTouched() error {
	for _, id := range e.next.TakeTouched() {
		if t := e.next.ByID(id); t != nil {
			if err := e.storeTable(t); err != nil {
				return err
			}
		}
	}
	return nil
}

// dropTable forgets a table with its counters.
func (e *edit) dropTable(t *schema.Table) error {
	return e.forgetTable(t, tablePrefix, autoIncPrefix, rowIDPrefix, statsPrefix, valuesPrefix)
}

// forgetTable takes a table out of the schema, and deletes its records of some kinds.
func (e *edit) forgetTable(t *schema.Table, prefixes ...string) error {
	e.next.DropTable(t)
	if t.Partitioning != nil {
		if err := e.deletePartitionStats(t.PhysicalIDs()); err != nil {
			return err
		}
	}
	for _, prefix := range prefixes {
		if err := e.txn.Delete(metaKey(prefix, t.ID)); err != nil {
			return err
		}
	}
	return nil
}
