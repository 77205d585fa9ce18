package matview

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/sql-gateway/planner/materialize"
)

// Cache keeps the groups of the small views that a gateway reads in its memory, and advances them in the background. It writes
// nothing, so it can afford to lag much less than the stored rows. A reader then applies few changes, and scans no store.
//
// Only Run changes the rows, and readers validate them. Dropping them is always safe. A Cache is safe for concurrent use.
type Cache struct {
	etcd clientv3.KV
	open func(ctx context.Context) (*Source, error)
	log  *slog.Logger
	// added wakes Run when it has no views.
	added chan struct{}

	mu    sync.Mutex
	views map[int64]*cachedView
}

type cachedView struct {
	rows *Rows // nil until they are loaded
	read time.Time
}

const (
	// cachedRowsMax and cachedBytesMax bound a view. The stores scan a larger one faster, in columns. cacheBytes bounds all views.
	cachedRowsMax  = 20_000
	cachedBytesMax = 4 << 20
	cacheBytes     = 64 << 20
	// cacheLife is the time after its last read for which a view stays.
	cacheLife = time.Minute
	// After a round, the cache pauses cachePauseFactor times as long as it has worked. It pauses at least cachePause, or idlePause if
	// no table had changes.
	cachePause       = 100 * time.Millisecond
	cachePauseFactor = 5
	// cacheLagMax is the age from which cached rows are likely to be further behind than the stored ones.
	cacheLagMax = idlePause + maxPause
)

// NewCache returns an empty cache. open is as in Maintainer.
func NewCache(etcd clientv3.KV, open func(ctx context.Context) (*Source, error), log *slog.Logger) *Cache {
	return &Cache{etcd: etcd, open: open, log: log, added: make(chan struct{}, 1), views: map[int64]*cachedView{}}
}

// rowsFor returns the rows from which a read of a view at ts should start, or nil.
func (c *Cache) rowsFor(v *materialize.View, ts uint64) *Rows {
	r := c.rowsOf(v.Table.ID)
	if r == nil || r.build.fingerprint != v.Fingerprint || r.ts > ts || tso.Add(r.ts, cacheLagMax) < ts {
		return nil
	}
	return r
}

func (c *Cache) rowsOf(view int64) *Rows {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.views[view]; e != nil {
		return e.rows
	}
	return nil
}

// Len returns the number of cached rows of a view.
func (c *Cache) Len(view int64) int {
	if r := c.rowsOf(view); r != nil {
		return r.Len()
	}
	return 0
}

func (s *State) fitsCache() bool { return s.Rows <= cachedRowsMax && s.Bytes <= cachedBytesMax }

// noteRead adds a view to the cache, or keeps it there.
func (c *Cache) noteRead(view int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.views[view] == nil {
		c.views[view] = new(cachedView)
	}
	c.views[view].read = time.Now()
	select {
	case c.added <- struct{}{}:
	default:
	}
}

// wanted drops the views that are no longer read. It returns the others, and the size of their rows.
func (c *Cache) wanted() (views []int64, bytes int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.views, func(_ int64, e *cachedView) bool { return time.Since(e.read) > cacheLife })
	for _, e := range c.views {
		bytes += e.rows.size()
	}
	return slices.Sorted(maps.Keys(c.views)), bytes
}

// set replaces the rows of a view. Without rows, the view leaves the cache until it is read again.
func (c *Cache) set(view int64, rows *Rows) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.views[view].rows = rows; rows == nil {
		delete(c.views, view)
	}
}

// Run advances the cached rows until ctx ends.
func (c *Cache) Run(ctx context.Context) {
	for {
		views, bytes := c.wanted()
		if len(views) == 0 {
			select {
			case <-c.added:
				continue
			case <-ctx.Done():
				return
			}
		}
		began, pause := time.Now(), idlePause
		active, err := c.round(ctx, views, cacheBytes-bytes)
		if err != nil {
			c.log.Debug("cannot advance the cached rows of materialized views", "err", err)
		}
		if active {
			pause = cachePause
		}
		if clock.Sleep(ctx, max(pause, min(cachePauseFactor*time.Since(began), cacheLife))) != nil {
			return
		}
	}
}

// round brings some views to one timestamp, by which their rows may grow by free bytes. It reports whether a table had changes.
func (c *Cache) round(ctx context.Context, views []int64, free int) (active bool, err error) {
	at, err := c.open(ctx)
	if err != nil {
		return false, err
	}
	defer at.Close()
	at.Limits = ReadLimits // larger changes are left to the maintainer
	states, err := ReadStates(ctx, at.Client.Snapshot(at.TS), c.etcd, views...)
	if err != nil {
		return false, err
	}
	for i, id := range views {
		var rows *Rows
		old := c.rowsOf(id)
		free += old.size()
		failure := executor.Guarded(func() (err error) {
			var versions int
			rows, versions, err = advance(ctx, at, id, &states[i], old, free)
			active = active || versions > 0
			return err
		})
		free, err = free-rows.size(), errors.Join(err, failure)
		c.set(id, rows)
	}
	return active, err
}

// advance returns the rows of a view at the timestamp of at, and the number of versions that it has applied. It starts from old,
// unless that is nil or of another build. It returns no rows if the view has none to offer, or they exceed free bytes.
func advance(ctx context.Context, at *Source, view int64, state *State, old *Rows, free int) (_ *Rows, versions int, err error) {
	v, err := at.view(view)
	if err != nil || !state.Serves(v.Fingerprint) || !state.fitsCache() || state.Bytes+pairBytes*state.Rows > int64(free) {
		return nil, 0, err
	}
	if old == nil || old.build != state.build() {
		if old, err = loadRows(ctx, at.Client.Snapshot(at.TS), view, state); err != nil {
			return nil, 0, err
		}
	}
	p, err := at.patch(ctx, v, old, old.ts, true)
	if err != nil {
		return nil, 0, err
	}
	if rows := old.patched(at.TS, p.Writes); rows.bytes <= free {
		return rows, p.Versions, nil
	}
	return nil, 0, nil
}
