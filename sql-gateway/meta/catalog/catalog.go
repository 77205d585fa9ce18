package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/storage/kvclient"
)

// Options of a Catalog.
type Options struct {
	// ID tells this gateway from the cluster's others; empty: there are no others.
	ID     string
	Logger *slog.Logger
	// MySQLCollations has a new cluster give the character sets MySQL's own default collations. It is recorded in the cluster.
	MySQLCollations bool
	// Virtual are tables without keys, such as information_schema's. Their databases come to be with them.
	Virtual []*schema.Table
	// CheckRows looks for the parents of all rows of a table that gets foreign keys; the error is 1452.
	CheckRows func(ctx context.Context, t *schema.Table, keys []*schema.ForeignKey, parents []*schema.Table) error
	// CheckPartition looks whether all rows of a table belong to a partition of another; the error is 1737.
	CheckPartition func(ctx context.Context, t *schema.Table, partition int, rows *schema.Table) error
	// Copier gives the rows of a table their new form for ALTER TABLE.
	Copier func(ctx context.Context, job *Job) (Copier, error)
	// Spread reports whether there are several stores for tables to be spread over; nil: there are.
	Spread func(ctx context.Context) bool
	// Stopping ends when the gateway stops. ALTER TABLEs under way are left to other gateways then; nil: they are undone.
	Stopping context.Context
	// TypeExpr gives the types of expressions in definitions. Without, they are not looked at, and indexes cannot have any.
	TypeExpr schema.TypeExpr
	// Now is the wall clock.
	Now func() time.Time
	// Registered reports whether a gateway has registered with the placement driver, which the first release does not; nil: none has.
	Registered func(ctx context.Context, id string) (bool, error)
	// RootPassword is that of the user root as long as no account was changed; empty is none.
	RootPassword string
}

// Catalog is the schema of a cluster as one gateway sees it. Safe for concurrent use.
type Catalog struct {
	store Store
	opts  Options
	log   *slog.Logger

	current atomic.Pointer[schema.Snapshot]
	// ddl serialises changes; held across the transaction of a change.
	ddl     *semaphore.Weighted
	locks   *Locks
	members *membership // nil: alone
	ids     idCache
	jobs    runningJobs
	// enabling: deferred indexes are being built in the background.
	enabling atomic.Bool
	stats    statsCache
	past     pastSchemas

	reserved  reservations
	temporary temporaries
	accounts  accounts
}

func newCatalog(store Store, opts Options) *Catalog {
	c := &Catalog{store: store, opts: opts, log: opts.Logger, ddl: semaphore.NewWeighted(1)}
	c.ids.init()
	c.jobs.init()
	c.stats.init()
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
	c.members = newMembership(opts.ID)
	c.locks = newLocks(func() int64 { return c.members.current().epoch })
	if err := c.load(ctx); err != nil {
		return nil, fmt.Errorf("load catalog: %w", err)
	}
	if c.Current().Version == 0 {
		if err := c.bootstrap(ctx); err != nil {
			return nil, fmt.Errorf("bootstrap catalog: %w", err)
		}
	}
	// There is a schema now, so that no restore can begin.
	if err := errors.Join(c.guardRoutines(ctx), c.mendIDs(ctx)); err != nil {
		return nil, fmt.Errorf("look after the records of earlier releases: %w", err)
	}
	if c.members != nil {
		if err := c.renewLease(ctx); err != nil {
			return nil, fmt.Errorf("join the cluster's gateways: %w", err)
		}
	}
	return c, c.loadStats(ctx)
}

// Current is the present schema.
func (c *Catalog) Current() *schema.Snapshot { return c.current.Load() }

// Locks are the metadata locks of this gateway.
func (c *Catalog) Locks() *Locks { return c.locks }

func (c *Catalog) bootstrap(ctx context.Context) error {
	return c.change(ctx, nil, func(e *edit) error {
		e.logged = &changes.SchemaChange{Statement: &changes.Statement{DB: "test", Text: "CREATE DATABASE IF NOT EXISTS test"}}
		collate, err := e.chooseCollations(c.opts.MySQLCollations)
		if err != nil {
			return err
		}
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

// load reads the whole schema.
func (c *Catalog) load(ctx context.Context) error {
	s, err := read(ctx, c.store, c.opts.Virtual)
	if err == nil {
		err = c.loadAccounts(ctx)
	}
	if err == nil {
		c.current.Store(s)
	}
	return err
}

// Read returns the schema of a cluster without being part of it: tables and databases as they are at this moment.
func Read(ctx context.Context, store Store) (*schema.Snapshot, error) {
	s, err := read(ctx, store, nil)
	if err != nil {
		return nil, fmt.Errorf("read catalog: %w", err)
	}
	return s, nil
}

func read(ctx context.Context, store Store, virtual []*schema.Table) (*schema.Snapshot, error) {
	txn, err := store.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer txn.Rollback()
	return readFrom(ctx, txn, virtual)
}

// readFrom reads the schema that a transaction sees.
func readFrom(ctx context.Context, txn Txn, virtual []*schema.Table) (s *schema.Snapshot, err error) {
	s = schema.NewSnapshot()
	s.AddVirtual(virtual)
	if s.Version, err = getInt(ctx, txn, versionKey); err != nil {
		return nil, err
	}
	if s.MySQLCollations, err = readCollations(ctx, txn); err != nil {
		return nil, err
	}
	names := make(map[int64]string)
	err = scanJSON(ctx, txn, databasePrefix, func(db *schema.Database) {
		s.PutDatabase(db)
		names[db.ID] = db.Name
	})
	if err != nil {
		return nil, err
	}
	err = scanJSON(ctx, txn, tablePrefix, func(r *schema.TableRecord) {
		if name, ok := names[r.DBID]; ok {
			r.DB = name
			s.PutTable(r.Table)
		}
	})
	s.Publish()
	if err == nil {
		err = errors.Join(readRoutines(ctx, txn, s, names), readPolicies(ctx, txn, s), readResourceGroups(ctx, txn, s), readRunawayWatches(ctx, txn, s))
	}
	return s, err
}

// scanJSON decodes all values under a prefix.
func scanJSON[T any](ctx context.Context, txn Txn, prefix string, each func(*T)) error {
	return scanRecords(ctx, txn, prefix, func(_ []byte, v *T) error { each(v); return nil })
}

// scanRecords decodes all keys and values under a prefix, the values as JSON.
func scanRecords[T any](ctx context.Context, txn Txn, prefix string, each func(key []byte, v *T) error) error {
	it := txn.Scan(ctx, keysOf(prefix), false)
	defer it.Close()
	for {
		key, val, ok, err := it.Next()
		if err != nil || !ok {
			return err
		}
		v := new(T)
		if err := json.Unmarshal(val, v); err != nil {
			return fmt.Errorf("meta key %q: %w", key, err)
		}
		if err := each(key, v); err != nil {
			return err
		}
	}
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
	// needs is what other gateways have to know to read the tables that were written.
	needs []string
	// logged is what replicas have to do; nil: nothing.
	logged *changes.SchemaChange
}

// change runs fn on an edit, commits it and publishes the result, here and with the cluster's other gateways. held are the
// tables that it has exclusively, if it needs any; they are released once the change is done, and kept if it fails. fn may run
// more than once.
func (c *Catalog) change(ctx context.Context, held *exclusive, fn func(*edit) error) error {
	if err := c.changeHere(ctx, held, fn); err != nil {
		return err
	}
	held.release(ctx)
	if err := c.waitForVersion(ctx, c.Current().Version); err != nil {
		c.log.Warn("schema changed, but not all gateways have confirmed it", "err", err)
	}
	return nil
}

// changeHere begins anew as long as changes of other gateways are faster: each of them is one that is done.
func (c *Catalog) changeHere(ctx context.Context, held *exclusive, fn func(*edit) error) error {
	if err := c.ddl.Acquire(ctx, 1); err != nil {
		return err
	}
	defer c.ddl.Release(1)
	for {
		err := c.tryChange(ctx, held, fn)
		if err == nil || !errors.Is(err, errStale) && !isRace(err) {
			return err
		}
		if err := c.load(ctx); err != nil {
			return err
		}
	}
}

// changeAlone changes tables that no transaction uses. find names them; if it names others by the time of the change, those
// are taken, and all begins anew.
func (c *Catalog) changeAlone(ctx context.Context, find func(*schema.Snapshot) ([]*schema.Table, error), fn func(*edit, []*schema.Table) error) error {
	for {
		tables, err := find(c.Current())
		if err != nil {
			return err
		}
		held, err := c.excludeIdle(ctx, schema.IDsOf(tables)...)
		if err != nil {
			return err
		}
		err = c.change(ctx, held, func(e *edit) error {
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

// isRace reports whether a transaction on the meta keys failed because another one was faster.
func isRace(err error) bool {
	var (
		conflict *kvclient.WriteConflictError
		locked   *kvclient.LockTimeoutError
	)
	return errors.As(err, &conflict) || errors.As(err, &locked) || errors.Is(err, kvclient.ErrRolledBack)
}

// errStale says that another gateway changed the schema since it was loaded.
var errStale = errors.New("schema is out of date")

func (c *Catalog) tryChange(ctx context.Context, held *exclusive, fn func(*edit) error) error {
	txn, err := c.store.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	e := &edit{ctx: ctx, txn: txn, next: c.Current().Clone(), logged: changes.ChangeOf(ctx)}
	version, err := getInt(ctx, txn, versionKey)
	if err != nil {
		return err
	}
	if version != e.next.Version {
		return errStale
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
	if err := c.checkOlder(ctx, txn, e.needs); err != nil {
		return err
	}
	if err := changes.Note(ctx, txn, e.logged); err != nil {
		return err
	}
	e.next.Version++
	if err := txn.Set(versionKey, strconv.AppendInt(nil, e.next.Version, 10)); err != nil {
		return err
	}
	if err := txn.Commit(ctx); err != nil {
		return c.afterFailedCommit(ctx, err)
	}
	e.next.Publish()
	c.past.put(c.Current()) // ALTER TABLE reads as of the moment before
	c.current.Store(e.next)
	return nil
}

// afterFailedCommit finds out what the cluster holds if the commit's outcome is unknown.
func (c *Catalog) afterFailedCommit(ctx context.Context, err error) error {
	var unknown *kvclient.UndeterminedError
	if errors.As(err, &unknown) {
		return errors.Join(err, c.load(ctx))
	}
	return err
}

// logTable has replicas create a table that comes with its rows.
func (e *edit) logTable(t *schema.Table) error {
	text, err := schema.CreateTableTextIn(t, 0, time.UTC)
	e.logged = &changes.SchemaChange{Statement: &changes.Statement{DB: t.DB, Text: text, TimeZone: "+00:00"}, Filled: t.ID}
	return err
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
	if db.Placement != "" {
		e.needs = append(e.needs, schema.PolicyProperty)
	}
	e.next.PutDatabase(db)
	return e.setJSON(metaKey(databasePrefix, db.ID), db)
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
	return e.setJSON(metaKey(tablePrefix, t.ID), schema.TableRecord{Table: t})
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
		if err := e.forgetPartitions(t.PhysicalIDs()); err != nil {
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

func (e *edit) setJSON(key []byte, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return e.txn.Set(key, b)
}
