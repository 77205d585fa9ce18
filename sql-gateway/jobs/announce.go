package jobs

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/gogo/protobuf/proto"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/session"
	"github.com/scree-db/scree/storage/kvclient"
)

const (
	// announceTick is how often the announcer looks at the row counts and the schema.
	announceTick = 500 * time.Millisecond
	// announceQuiet is how long a table must have gained no rows for its growth to count as stopped.
	announceQuiet = time.Second
	// announceTimeout bounds how long a table with unavailable regions delays the others.
	announceTimeout = 10 * time.Second
	// AnnounceRetry is the pause after a failed announcement, and between those of tables with vector indexes.
	AnnounceRetry = 30 * time.Second
	// announceVectorRows is the size from which a table with vectors counts as large.
	announceVectorRows = 4 << 10
)

// Announcer sends the columns of large tables to the stores, which do not know schemas, so that the columnar replicas exist before
// the first query. It polls the catalog's row counts and schema, so statements do no work for it. One goroutine uses it.
type Announcer struct {
	catalog *catalog.Catalog
	client  *kvclient.Client
	globals *sysvar.Globals
	log     *slog.Logger
	schema  *schema.Snapshot  // as of the previous step
	tables  map[int64]*growth // the large tables that have grown or changed, by ID
	// repeatAt is when the tables with vector indexes are announced next.
	repeatAt time.Time
}

// growth decides when a large table is announced.
type growth struct {
	announced int64     // rows at the last announcement; 0 if there was none with the current columns
	added     int64     // rows gained since
	active    time.Time // when the table last gained rows or was announced
	settled   bool      // the last announcement came after the growth had stopped
	retryAt   time.Time
}

// isDue reports whether to announce the table: the first time, when it has grown by half, and when its growth has stopped. Growth
// that resumes must be significant to count again. Otherwise each occasional INSERT would cost a request to every region.
func (g *growth) isDue(now time.Time) bool {
	switch {
	case now.Before(g.retryAt):
		return false
	case g.added >= g.announced/2:
		return true
	}
	return g.isQuiet(now) && (!g.settled || g.added >= max(distsql.AnnounceRows/8, g.announced/100))
}

func (g *growth) isQuiet(now time.Time) bool { return now.Sub(g.active) >= announceQuiet }

// recordAnnouncement notes that the table was announced with the given number of rows.
func (g *growth) recordAnnouncement(rows int64, now time.Time) {
	*g = growth{announced: rows, active: now, settled: g.isQuiet(now)}
}

// NewAnnouncer returns an announcer for the tables that grow or change from now on.
func NewAnnouncer(g *session.Gateway) *Announcer {
	return &Announcer{
		catalog: g.Catalog, client: g.Client, globals: g.Globals, log: g.Log,
		schema: g.Catalog.Current(), tables: make(map[int64]*growth),
	}
}

// run announces tables until ctx ends.
func (a *Announcer) run(ctx context.Context) {
	clock.Every(ctx, announceTick, func() { a.step(ctx, time.Now()) })
}

// step announces the tables that are due.
func (a *Announcer) step(ctx context.Context, now time.Time) {
	added := a.catalog.TakeAdded()
	a.followSchema(now)
	for id, n := range added {
		// CREATE TABLE ... SELECT counts rows before its table is in the schema. followSchema finds that table later.
		if t, _ := a.largeTable(id); t != nil {
			if a.tables[id] == nil {
				a.tables[id] = new(growth)
			}
			a.tables[id].added += n
			a.tables[id].active = now
		}
	}
	if !usesColumns(a.globals) {
		return
	}
	a.AnnounceIndexed(ctx, now)
	for id, g := range a.tables {
		if !g.isDue(now) {
			continue
		}
		t, rows := a.largeTable(id)
		if t == nil {
			delete(a.tables, id)
			continue
		}
		if err := a.announce(ctx, t); err == nil {
			g.recordAnnouncement(rows, now)
		} else if ctx.Err() == nil {
			g.retryAt = now.Add(AnnounceRetry)
			a.log.Warn("cannot announce a table to the stores; retrying", "db", t.DB, "table", t.Name, "err", err)
		}
	}
}

// AnnounceIndexed regularly announces all tables with vector indexes. These must be built even if no gateway has seen the table
// grow, as after a restore or the death of the gateway that loaded it.
func (a *Announcer) AnnounceIndexed(ctx context.Context, now time.Time) {
	if now.Before(a.repeatAt) {
		return
	}
	a.repeatAt = now.Add(AnnounceRetry)
	for _, t := range a.schema.TablesWith(schema.HasVectorIndex) {
		if err := a.announce(ctx, t); err != nil && ctx.Err() == nil {
			a.log.Warn("cannot announce a vector index to the stores; retrying", "db", t.DB, "table", t.Name, "err", err)
		}
	}
}

// usesColumns reports whether columnar replicas are enabled for new sessions.
func usesColumns(globals *sysvar.Globals) bool {
	disabled := globals.Values().At(sysvar.ScreeDisabledOptimizations).Text
	return disabled == "" || !optimization.ParseKnown(disabled).Has(optimization.ColumnarReplica)
}

// followSchema forgets dropped tables, and makes large tables due that are new or have other columns or partitions.
func (a *Announcer) followSchema(now time.Time) {
	before := a.schema
	if a.schema = a.catalog.Current(); a.schema == before {
		return
	}
	maps.DeleteFunc(a.tables, func(id int64, _ *growth) bool { return a.schema.EntryByID(id) == nil })
	for id := range a.schema.ChangedSince(before) {
		if t, _ := a.largeTable(id); t != nil && !hasSameScans(before.ByID(id), t) {
			a.tables[id] = &growth{active: now}
		}
	}
}

// largeTable returns a table and its row count. It returns nil if the table is small or missing, or if id is that of a partition.
func (a *Announcer) largeTable(id int64) (*schema.Table, int64) {
	st, _ := a.catalog.Stats(id)
	if e := a.schema.EntryByID(id); e != nil && e.ID == id && st.Rows >= announceVectorRows {
		if t := e.Table(); st.Rows >= distsql.AnnounceRows || t.HasVectorColumn() {
			return t, st.Rows
		}
	}
	return nil, 0
}

// hasSameScans reports whether two definitions of a table are the same to the stores. old may be nil.
func hasSameScans(old, t *schema.Table) bool {
	equal := func(a, b *tipb.TableScan) bool { return proto.Equal(a, b) }
	return old == t || old != nil && slices.EqualFunc(old.StoredScans(), t.StoredScans(), equal)
}

func (a *Announcer) announce(ctx context.Context, t *schema.Table) error {
	ctx, cancel := context.WithTimeout(ctx, announceTimeout)
	defer cancel()
	return distsql.Announce(ctx, a.client, t.StoredScans())
}
