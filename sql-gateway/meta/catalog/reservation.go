package catalog

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// Some tables have rows before the schema has them, or without being in the schema at all. Their ids are reserved: a record says which gateway
// uses them. When that is gone, another one removes the rows and the record, or the same one does after a restart.
//
// Releases up to commit bcf81b7 keep their reservations among the routines, and take these for reservations whose gateways are gone. They
// find none as long as they cannot read all records there: so there is one, at sweepGuardKey, that they can read as a routine of no database
// alone. Their reservations are told from routines by what is in them.

// sweepGuard is no reservation: that would have a number here.
var sweepGuard = []byte(`{"count":"routines"}`)

// guardRoutines is done before this gateway has any routine.
func (rs *reservations) guardRoutines(ctx context.Context) error {
	for {
		err := inTxn(ctx, rs.store, func(txn Txn) error {
			if old, err := txn.Get(ctx, sweepGuardKey); err != nil || old != nil {
				return err
			}
			return txn.Set(sweepGuardKey, sweepGuard)
		})
		if !isRace(err) {
			return err
		}
	}
}

// reservationGrace is for how long a gateway may be without its lease before others take its reservations for abandoned.
const reservationGrace = time.Hour

type reservation struct {
	Owner string `json:"owner"` // gateway
	Count int64  `json:"count"` // 0 in a routine
}

// earlierSweep is how often reservations of earlier releases are looked for, among all routines.
const earlierSweep = 10 * time.Minute

// reservations are those of this process, by their first ids.
type reservations struct {
	store   Store
	gateway string // Options.ID
	schemas *schemaCache

	mu  sync.Mutex
	own map[int64]*schema.Table // that is prepared under the first id, if one is
	// earlier is the timestamp of the last look at those of earlier releases. It belongs to the goroutine that sweeps.
	earlier uint64
}

func (rs *reservations) add(first int64) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if rs.own == nil {
		rs.own = make(map[int64]*schema.Table)
	}
	rs.own[first] = nil
}

// prepare enters a table under its reserved id.
func (rs *reservations) prepare(t *schema.Table) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if _, held := rs.own[t.ID]; held {
		rs.own[t.ID] = t
	}
}

// prepared finds a table that is in no schema yet, or nil.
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
	return ok
}

// ByID finds a table of the present schema, a temporary one, or one that is being made, by its id. It is nil if this gateway knows none.
func (c *Catalog) ByID(id int64) *schema.Table {
	if t := c.of(id).Current().ByID(id); t != nil {
		return t
	}
	return c.reserved.prepared(id)
}

// loseReservations is called when this gateway was without its lease for so long that others may have removed the rows.
func (c *Catalog) loseReservations() {
	c.reserved.removeAll()
	c.temporary.lose()
}

// reserveIDs reserves count ids, the first of which choose gives.
func (rs *reservations) reserveIDs(ctx context.Context, count int64, choose func(Txn) (int64, error)) (first int64, err error) {
	for {
		err = inTxn(ctx, rs.store, func(txn Txn) error {
			if first, err = choose(txn); err != nil {
				return err
			}
			rs.add(first) // before anybody can see the record
			return setJSON(txn, metaKey(reservationPrefix, first), reservation{rs.gateway, count})
		})
		if err == nil || !isRace(err) {
			return first, err
		}
		rs.remove(first)
	}
}

// sweepReserved removes the rows under ids whose gateways are gone.
func (rs *reservations) sweepReserved(ctx context.Context) error {
	now, err := rs.store.TS(ctx)
	if err != nil {
		return err
	}
	prefixes := []string{reservationPrefix}
	if last := rs.earlier; last == 0 || tso.Add(last, earlierSweep) <= now {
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
		rs.earlier = now
	}
	return nil
}

// removeReserved removes the rows under reserved ids, and then the reservation.
func (rs *reservations) removeReserved(ctx context.Context, prefix string, first, count int64) error {
	rows := kvclient.KeyRange{Start: tablekey.TableRange(first).Start, End: tablekey.TableRange(first + count - 1).End}
	shared := !schema.IsTemporary(first) && rs.schemas.inUse()[first] // by a table of the schema, see mendIDs
	if !shared {
		if err := rs.store.DeleteRange(ctx, rows); err != nil {
			return fmt.Errorf("remove the rows of tables %d to %d, which are in no schema: %w", first, first+count-1, err)
		}
	}
	err := inTxn(ctx, rs.store, func(txn Txn) error {
		keys := [][]byte{metaKey(prefix, first)}
		if !shared && !schema.IsTemporary(first) { // those have their counters in memory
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
	if isRace(err) {
		return nil // another gateway removes it, too
	}
	rs.remove(first)
	return err
}

// abandoned reads the reservations under a prefix whose gateways are gone.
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
