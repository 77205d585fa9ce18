package catalog

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// At is the schema as it was at a timestamp of the past: the records of the schema keep their versions as all others do, and
// what garbage collection may have taken is refused (*kvclient.GCTooEarlyError). Rows and index entries of what has been
// dropped since are another matter, see Kept.
func (sc *schemaCache) At(ctx context.Context, ts uint64) (*schema.Snapshot, error) {
	txn := sc.store.BeginAt(ts)
	defer txn.Rollback()
	version, err := getInt(ctx, txn, versionKey)
	if err != nil {
		return nil, fmt.Errorf("schema version at %d: %w", ts, err)
	}
	if now := sc.Current(); version == now.Version {
		return now, nil
	}
	if s := sc.past.get(version); s != nil {
		return s, nil
	}
	s, err := readSince(ctx, sc.store, txn, version, sc.Current(), sc.virtual)
	if err != nil {
		return nil, fmt.Errorf("schema at %d: %w", ts, err)
	}
	sc.past.put(s)
	return s, nil
}

// Kept is a table of a past schema as it can be read today: without the indexes that were dropped since, whose entries are
// gone. Once the rows of a dropped table are gone, too, it is not there (error 1146). The caller keeps changes of the table away (Locks).
func (sc *schemaCache) Kept(ctx context.Context, t *schema.Table) (*schema.Table, error) {
	now, err := sc.withRows(ctx, t.ID)
	if err != nil {
		return nil, err
	}
	if now == nil || !now.HasPartitionsOf(t) {
		return nil, sqlerr.Errorf(mysql.ErrNoSuchTable,
			"Table '%s.%s' cannot be read as of that time: it has been rebuilt, repartitioned or removed since", t.DB, t.Name)
	}
	if now == t {
		return t, nil
	}
	return t.WithIndexesOf(now), nil
}

// withRows finds a table that has its rows: one of the schema, or a dropped one. nil: there is none.
func (sc *schemaCache) withRows(ctx context.Context, id int64) (*schema.Table, error) {
	if t := sc.Current().ByID(id); t != nil {
		return t, nil
	}
	txn, err := sc.store.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer txn.Rollback()
	return retainedTable(ctx, txn, id)
}

// retainedTable returns a dropped table whose rows are retained, or nil.
func retainedTable(ctx context.Context, txn Txn, id int64) (*schema.Table, error) {
	d, err := readDropped(ctx, txn, id)
	if d == nil || err != nil {
		return nil, err
	}
	return d.Table.Table, nil
}

// pastSchemasMax bounds how many schemas of the past are remembered.
const pastSchemasMax = 8

// pastSchemas are schemas that were read before, by version.
type pastSchemas struct {
	mu        sync.Mutex
	byVersion map[int64]*schema.Snapshot
}

func (p *pastSchemas) get(version int64) *schema.Snapshot {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.byVersion[version]
}

func (p *pastSchemas) put(s *schema.Snapshot) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.byVersion) >= pastSchemasMax || p.byVersion == nil {
		p.byVersion = make(map[int64]*schema.Snapshot)
	}
	p.byVersion[s.Version] = s
}

// ReadAt returns the schema of a cluster as it was at a timestamp, without being part of the cluster.
func ReadAt(ctx context.Context, store Store, ts uint64) (*schema.Snapshot, error) {
	return (&History{Store: store}).At(ctx, ts)
}

// History reads the schemas of a cluster at a series of timestamps. It derives each from the previous one if it finds the diffs
// between them. It is safe for concurrent use.
type History struct {
	Store Store
	last  atomic.Pointer[schema.Snapshot]
}

// At is ReadAt.
func (h *History) At(ctx context.Context, ts uint64) (*schema.Snapshot, error) {
	txn := h.Store.BeginAt(ts)
	defer txn.Rollback()
	version, err := getInt(ctx, txn, versionKey)
	if err != nil {
		return nil, fmt.Errorf("schema at %d: %w", ts, err)
	}
	s, err := readSince(ctx, h.Store, txn, version, h.last.Load(), nil)
	if err != nil {
		return nil, fmt.Errorf("schema at %d: %w", ts, err)
	}
	h.last.Store(s)
	return s, nil
}
