package catalog

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// Some tables have rows before they are in the schema, and temporary tables are never in it. Their ids are reserved by a record
// that names the owning gateway. If that gateway dies, another gateway deletes the rows and the record, or the same gateway does
// after a restart.
//
// Releases up to 0.2.0 have left reservations under the routine prefix. The count field distinguishes them from routines.

// reservationGrace is how long after the expiry of a gateway's lease its reservations count as abandoned.
const reservationGrace = time.Hour

type reservation struct {
	Owner string `json:"owner"` // gateway id
	Count int64  `json:"count"` // number of ids; 0 if the record is a routine
}

// legacySweepInterval is how often the routine prefix is scanned for reservations of earlier releases.
const legacySweepInterval = 10 * time.Minute

// reservations tracks the table ids that this process has reserved, and sweeps abandoned reservations. mu guards own and
// pending. An id is pending before its record commits, so a record that names this gateway but is in neither is abandoned.
type reservations struct {
	store   Store
	gateway string // Options.ID
	schemas *schemaCache
	repair  rollbackRepair

	mu  sync.Mutex
	own map[int64]*schema.Table // keyed by first id; the value is the table prepared under that id, or nil
	// pending has the first id of each running attempt. Concurrent ones choose the same id, and only one of them gets it.
	pending []int64
	// lastLegacySweep is the timestamp of the last scan for reservations of earlier releases. Only the sweeping goroutine uses it.
	lastLegacySweep uint64
}

func (rs *reservations) add(first int64) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if rs.own == nil {
		rs.own = make(map[int64]*schema.Table)
	}
	rs.own[first] = nil
}

// prepare registers a table under its reserved id.
func (rs *reservations) prepare(t *schema.Table) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if _, held := rs.own[t.ID]; held {
		rs.own[t.ID] = t
	}
}

// prepared returns the table that is registered under a reserved id, or nil.
func (rs *reservations) prepared(id int64) *schema.Table {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	return rs.own[id]
}

func (rs *reservations) remove(first int64) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	delete(rs.own, first)
}

func (rs *reservations) removeAll() {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.own = nil
}

func (rs *reservations) has(first int64) bool {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	_, ok := rs.own[first]
	return ok || slices.Contains(rs.pending, first)
}

// attempt keeps an id pending until its result is called.
func (rs *reservations) attempt(first int64) (end func()) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.pending = append(rs.pending, first)
	return func() {
		rs.mu.Lock()
		defer rs.mu.Unlock()
		i := slices.Index(rs.pending, first)
		rs.pending = slices.Delete(rs.pending, i, i+1)
	}
}

// ByID returns the table with an id: one in the current schema, a temporary one, or one that is being created. It returns nil if
// this gateway has no such table.
func (c *Catalog) ByID(id int64) *schema.Table {
	if t := c.of(id).Current().ByID(id); t != nil {
		return t
	}
	return c.reserved.prepared(id)
}

// loseReservations discards all reservations and temporary tables. It is called when the lease has been expired for so long that
// other gateways may have deleted their rows.
func (c *Catalog) loseReservations() {
	c.reserved.removeAll()
	c.temporary.reset()
}

// reserveIDs reserves count consecutive ids. choose allocates them in the transaction and returns the first.
func (rs *reservations) reserveIDs(ctx context.Context, count int64, choose func(Txn) (int64, error)) (first int64, err error) {
	for {
		end := func() {}
		err = inTxn(ctx, rs.store, func(txn Txn) error {
			if err := rs.repair.guard(ctx, txn); err != nil {
				return err
			}
			if first, err = choose(txn); err != nil {
				return err
			}
			end = rs.attempt(first) // before the record becomes visible to a sweep
			return kvutil.SetJSON(txn, metaKey(reservationPrefix, first), reservation{rs.gateway, count})
		})
		if err == nil {
			rs.add(first)
		}
		if end(); !kvutil.IsRace(err) {
			return first, err
		}
	}
}

// sweepAbandoned deletes abandoned reservations and their rows.
func (rs *reservations) sweepAbandoned(ctx context.Context) error {
	now, err := rs.store.TS(ctx)
	if err != nil {
		return err
	}
	prefixes := []string{reservationPrefix}
	if last := rs.lastLegacySweep; last == 0 || tso.Add(last, legacySweepInterval) <= now {
		prefixes = append(prefixes, routinePrefix)
	}
	for _, prefix := range prefixes {
		abandoned, err := rs.abandoned(ctx, prefix, now)
		if err != nil {
			return err
		}
		for first, r := range abandoned {
			if err := rs.removeReserved(ctx, prefix, first, r.Count); err != nil {
				return err
			}
		}
	}
	if len(prefixes) > 1 {
		rs.lastLegacySweep = now
	}
	return nil
}

// removeReserved deletes the rows under reserved ids, and then the reservation.
func (rs *reservations) removeReserved(ctx context.Context, prefix string, first, count int64) error {
	rows := kvclient.KeyRange{Start: tablekey.TableRange(first).Start, End: tablekey.TableRange(first + count - 1).End}
	shared := !schema.IsTemporary(first) && rs.schemas.usedPhysicalIDs()(first) // a table in the schema has the id, see repairIDs
	if schema.IsTemporary(first) {
		if err := rs.store.ResolvePrimariesIn(ctx, []kvclient.KeyRange{rows}); err != nil {
			return fmt.Errorf("resolve the transactions of temporary tables: %w", err)
		}
	}
	if !shared {
		if err := rs.store.DeleteRange(ctx, rows); err != nil {
			return fmt.Errorf("delete the rows of reserved table ids %d to %d: %w", first, first+count-1, err)
		}
	}
	err := inTxn(ctx, rs.store, func(txn Txn) error {
		keys := [][]byte{metaKey(prefix, first)}
		if !shared && !schema.IsTemporary(first) { // temporary tables have their counters in memory
			for _, prefix := range []string{autoIncPrefix, rowIDPrefix, statsPrefix, valuesPrefix} {
				keys = append(keys, metaKey(prefix, first))
			}
		}
		for _, key := range keys {
			if err := txn.Delete(key); err != nil {
				return err
			}
		}
		return nil
	})
	if kvutil.IsRace(err) {
		return nil // another gateway is deleting it too
	}
	rs.remove(first)
	return err
}

// abandoned returns the abandoned reservations under a prefix, keyed by first id.
func (rs *reservations) abandoned(ctx context.Context, prefix string, now uint64) (map[int64]reservation, error) {
	txn, err := rs.store.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer txn.Rollback()
	found := make(map[int64]reservation)
	err = scanRecords(ctx, txn, prefix, func(key []byte, r *reservation) error {
		first, _, err := memcmp.DecodeInt64(key[len(prefix):])
		if err != nil {
			return fmt.Errorf("meta key %q: %w", key, err)
		}
		if r.Count > 0 && (r.Owner != rs.gateway || !rs.has(first)) {
			found[first] = *r
		}
		return nil
	})
	if err != nil || len(found) == 0 {
		return nil, err
	}
	members, err := membersOf(ctx, txn)
	for first, r := range found {
		if m, ok := members[r.Owner]; r.Owner != rs.gateway && ok && tso.Add(m.Expires, reservationGrace) > now {
			delete(found, first)
		}
	}
	return found, err
}
