package catalog

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// A temporary table belongs to one session. Its rows are in the stores like any others, under an id from a separate range. Its
// definition is in an in-memory Catalog of the session, which runs the same DDL code. Other sessions cannot see the table, and the
// schema version does not change.
//
// Each gateway allocates the ids from blocks that it has reserved (reservation.go), so the rows are deleted if the gateway dies.

// temporaryBlock is the number of ids that a gateway reserves at a time.
const temporaryBlock = 1 << 20

// temporaryRegistry allocates the ids of a gateway's temporary tables and maps them to their session catalogs. All sessions share
// it. mu guards the fields below it, and is held while a new block is reserved. [next, end) is the unused part of the current
// block.
type temporaryRegistry struct {
	reserved *reservations

	mu        sync.Mutex
	next, end int64
	owners    map[int64]*Catalog // by table id
}

// NewTemporary returns a catalog for a session's temporary tables. The rows of a dropped table are deleted immediately, unless
// inUse reports that a transaction may still write to it. Collect deletes them in that case. holdsPrimaries reports whether the
// outcome of a transaction on permanent tables may be recorded in a temporary table.
func (c *Catalog) NewTemporary(inUse, holdsPrimaries func() bool) *Catalog {
	opts := c.opts
	opts.ID, opts.Virtual = "", nil
	store := &temporaryStore{
		Store: c.store, registry: c.temporary, inUse: inUse, holdsPrimaries: holdsPrimaries, data: make(map[string][]byte),
	}
	opts.RecoveryEpoch, opts.AutoIncrement = nil, nil // its records are in memory
	store.own = newCatalog(store, opts)
	store.own.resetSchema()
	return store.own
}

// of returns the catalog that holds a table's id counters and statistics: its session's catalog for a temporary table, otherwise c.
func (c *Catalog) of(id int64) *Catalog {
	if !schema.IsTemporary(id) {
		return c
	}
	if owner := c.temporary.owner(id); owner != nil {
		return owner
	}
	return c
}

// owner returns the session catalog of a temporary table. It returns nil if the table was dropped, or lost with the schema lease.
func (t *temporaryRegistry) owner(id int64) *Catalog {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.owners[id]
}

// reset discards all temporary tables and the current block of ids.
func (t *temporaryRegistry) reset() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.next, t.end, t.owners = 0, 0, nil
}

// Temporary returns a temporary table from the session catalog own, or nil if there is none with that name.
func (c *Catalog) Temporary(own *Catalog, db, name string) (*schema.Table, error) {
	if own == nil {
		return nil, nil
	}
	t, err := own.Current().Table(db, name)
	if err != nil {
		return nil, nil // the name may refer to a permanent table
	}
	if c.temporary.owner(t.ID) == nil {
		return nil, errSchemaChanged
	}
	return t, nil
}

// CreateTemporary runs CREATE TEMPORARY TABLE. c must be a catalog returned by NewTemporary.
func (c *Catalog) CreateTemporary(
	ctx context.Context, d *schema.Database, stmt *ast.CreateTableStmt, model schema.Model,
) ([]schema.Warning, error) {
	exists := schema.NewError(mysql.ErrTableExists, stmt.Table.Name.O)
	unplaced := *d // temporary tables do not inherit the database's placement policy
	unplaced.Placement = ""
	d = &unplaced
	var warnings []schema.Warning
	err := c.change(ctx, nil, func(e *edit) error {
		if _, err := e.next.Database(d.Name); err != nil {
			if err := e.putDatabase(d); err != nil {
				return err
			}
		}
		if _, err := e.next.Table(d.Name, stmt.Table.Name.O); err == nil {
			return exists
		}
		t, remarks, err := c.buildTable(ctx, d, stmt, model)
		if err != nil {
			return err
		}
		if err := checkTemporary(t); err != nil {
			return err
		}
		if model.Like != nil {
			t.KeepPolicies(func(string) bool { return false })
		}
		warnings = remarks
		if t.ID, err = e.newID(); err != nil {
			return err
		}
		t.Created = c.opts.Now().Unix()
		return e.putTable(t)
	})
	if err != nil {
		return tolerate(err, stmt.IfNotExists, exists)
	}
	return warnings, nil
}

// checkTemporary rejects what a temporary table cannot have: foreign keys, with MySQL's error, and TTL, with TiDB's.
func checkTemporary(t *schema.Table) error {
	if len(t.ForeignKeys) > 0 {
		return schema.NewError(mysql.ErrCannotAddForeign)
	}
	if t.TTL != nil {
		return sqlerr.Errorf(schema.CodeTemporaryTTL, "Set TTL for temporary table is not allowed")
	}
	return nil
}

// Collect deletes the rows of temporary tables that were dropped during a transaction. The session calls it when no transaction is
// open.
func (c *Catalog) Collect(ctx context.Context) error {
	return c.store.(*temporaryStore).collect(ctx)
}

// DropAll drops all temporary tables when a session ends.
func (c *Catalog) DropAll(ctx context.Context) error {
	s := c.store.(*temporaryStore)
	for _, id := range c.Current().TableIDs() {
		s.dropped = append(s.dropped, kvclient.KeyRange(tablekey.TableRange(id)))
	}
	c.resetSchema()
	return s.collect(ctx)
}

// newTemporaryID allocates a table id for the session catalog owner.
func (t *temporaryRegistry) newTemporaryID(ctx context.Context, owner *Catalog) (int64, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.next == t.end {
		first, err := t.reserved.reserveIDs(ctx, temporaryBlock, func(txn Txn) (int64, error) {
			last, err := getInt(ctx, txn, lastBlockKey)
			if err != nil {
				return 0, err
			}
			first := max(last+temporaryBlock, schema.TemporaryFirst)
			return first, txn.Set(lastBlockKey, strconv.AppendInt(nil, first, 10))
		})
		if err != nil {
			return 0, err
		}
		t.next, t.end = first, first+temporaryBlock
	}
	if t.owners == nil {
		t.owners = make(map[int64]*Catalog)
	}
	id := t.next
	t.next++
	t.owners[id] = owner
	return id, nil
}

// temporaryStore is the Store of a session catalog. It holds the meta records in memory, and deletes rows through the gateway's
// Store. mu guards data. Only the session's goroutine uses dropped, the key ranges that await deletion.
type temporaryStore struct {
	Store
	registry *temporaryRegistry // of the gateway
	own      *Catalog
	inUse    func() bool
	dropped  []kvclient.KeyRange

	holdsPrimaries func() bool

	mu   sync.Mutex
	data map[string][]byte
}

// Begin implements Store.
func (s *temporaryStore) Begin(context.Context) (Txn, error) {
	return &temporaryTxn{s: s, writes: make(map[string][]byte)}, nil
}

// Split implements Store. It does nothing: temporary tables do not get their own regions.
func (s *temporaryStore) Split(context.Context, [][]byte) error { return nil }

// DeleteRange implements Store.
func (s *temporaryStore) DeleteRange(ctx context.Context, r kvclient.KeyRange) error {
	s.dropped = append(s.dropped, r)
	if s.inUse() {
		return nil
	}
	return s.collect(ctx)
}

func (s *temporaryStore) collect(ctx context.Context) error {
	if s.holdsPrimaries() {
		if err := s.ResolvePrimariesIn(ctx, s.dropped); err != nil {
			return err
		}
	}
	for len(s.dropped) > 0 {
		r := s.dropped[0]
		if err := s.Store.DeleteRange(ctx, r); err != nil {
			return err
		}
		s.dropped = s.dropped[1:]
		if id, _, err := memcmp.DecodeInt64(r.Start[1:]); err == nil && s.own.Current().ByID(id) == nil {
			s.registry.forget(id)
		}
	}
	return nil
}

func (t *temporaryRegistry) forget(id int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.owners, id)
}

// temporaryTxn is a transaction on a temporaryStore. It detects no conflicts, because concurrent transactions never write the same
// key.
type temporaryTxn struct {
	s      *temporaryStore
	writes map[string][]byte // a nil value is a deletion
}

// Get implements Txn. Reading globalIDKey allocates a temporary table id and returns that id minus one, so that edit.newID returns
// the id.
func (t *temporaryTxn) Get(ctx context.Context, key []byte) ([]byte, error) {
	if bytes.Equal(key, globalIDKey) {
		id, err := t.s.registry.newTemporaryID(ctx, t.s.own)
		return strconv.AppendInt(nil, id-1, 10), err
	}
	if v, ok := t.writes[string(key)]; ok {
		return v, nil
	}
	t.s.mu.Lock()
	defer t.s.mu.Unlock()
	return t.s.data[string(key)], nil
}

// Scan implements Txn. It does not see the transaction's own writes.
func (t *temporaryTxn) Scan(_ context.Context, r kvclient.KeyRange, reverse bool) kvclient.Iterator {
	t.s.mu.Lock()
	defer t.s.mu.Unlock()
	it := &temporaryIterator{data: maps.Clone(t.s.data)}
	for key := range it.data {
		if key >= string(r.Start) && (len(r.End) == 0 || key < string(r.End)) {
			it.keys = append(it.keys, key)
		}
	}
	slices.SortFunc(it.keys, strings.Compare)
	if reverse {
		slices.Reverse(it.keys)
	}
	return it
}

// Set implements Txn.
func (t *temporaryTxn) Set(key, val []byte) error {
	t.writes[string(key)] = val
	return nil
}

// Delete implements Txn.
func (t *temporaryTxn) Delete(key []byte) error {
	t.writes[string(key)] = nil
	return nil
}

// StartTS implements Txn.
func (t *temporaryTxn) StartTS() uint64 { return 0 }

// SetFence implements Txn. No fence is needed, because no other gateway changes these tables.
func (t *temporaryTxn) SetFence(kvclient.Fence) {}

// Commit implements Txn.
func (t *temporaryTxn) Commit(context.Context) error {
	t.s.mu.Lock()
	defer t.s.mu.Unlock()
	for key, val := range t.writes {
		if val == nil {
			delete(t.s.data, key)
		} else {
			t.s.data[key] = val
		}
	}
	return nil
}

// Rollback implements Txn.
func (t *temporaryTxn) Rollback() { t.writes = nil }

type temporaryIterator struct {
	data map[string][]byte
	keys []string
}

// Next implements kvclient.Iterator.
func (it *temporaryIterator) Next() (key, val []byte, ok bool, err error) {
	if len(it.keys) == 0 {
		return nil, nil, false, nil
	}
	name := it.keys[0]
	it.keys = it.keys[1:]
	return []byte(name), it.data[name], true, nil
}

// Close implements kvclient.Iterator.
func (it *temporaryIterator) Close() {}
