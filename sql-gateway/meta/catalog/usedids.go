package catalog

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/storage/kvclient"
)

// usedIDs describes the ids that occur in a cluster's meta records.
type usedIDs struct {
	greatest int64
	tables   []*schema.Entry
	// rows maps a physical id to the names of the tables that use it. There is more than one only if the id was allocated twice.
	rows map[int64][]string
}

// findUsedIDs collects the ids of the tables in s and of all other records that get their id from newID.
func findUsedIDs(ctx context.Context, txn Txn, s *schema.Snapshot) (*usedIDs, error) {
	u := &usedIDs{rows: make(map[int64][]string)}
	for _, id := range s.TableIDs() {
		if t := s.EntryByID(id); !t.IsView {
			u.tables = append(u.tables, t)
			u.add(t.DB+"."+t.Name, t.PhysicalIDs())
		}
	}
	err := errors.Join(
		scanJSON(ctx, txn, droppedPrefix, func(d *droppedTable) { u.add(d.DB+"."+d.Table.Name+" (dropped)", d.Table.PhysicalIDs()) }),
		scanJSON(ctx, txn, jobPrefix, func(j *Job) { u.greatest = max(u.greatest, slices.Max(j.Table.PhysicalIDs())) }),
	)
	for _, k := range kinds {
		if err == nil && k.form == byID && !isOfBinaryLog(k) {
			var last int64
			last, err = lastID(ctx, txn, k.name)
			u.greatest = max(u.greatest, last)
		}
	}
	return u, err
}

// isOfBinaryLog reports whether records belong to the binary log, which numbers its files and transactions by itself.
func isOfBinaryLog(k kind) bool { return strings.HasPrefix(k.name, string(changes.Keys().Start)) }

func (u *usedIDs) add(name string, physical []int64) {
	for _, id := range physical {
		u.greatest = max(u.greatest, id)
		u.rows[id] = append(u.rows[id], name)
	}
}

// shared returns, for each physical id that several tables use, the names of those tables.
func (u *usedIDs) shared() (list []string) {
	for _, id := range slices.Sorted(maps.Keys(u.rows)) {
		if names := u.rows[id]; len(names) > 1 {
			list = append(list, strings.Join(names, " and "))
		}
	}
	return list
}

// suspects returns the tables with an id up to last that were created after all tables with larger ids. Such a table may have
// reused the id of an earlier one.
func (u *usedIDs) suspects(last int64) (names []string) {
	var before int64 // latest creation time of a table with a larger id
	for _, t := range u.tables {
		if t.ID > last {
			before = max(before, t.Created)
		}
	}
	for _, t := range u.tables {
		if t.ID <= last && t.Created > before {
			names = append(names, t.DB+"."+t.Name)
		}
	}
	return names
}

// lastID returns the largest id in the keys with a prefix, or 0. It ignores temporary tables.
func lastID(ctx context.Context, txn Txn, prefix string) (int64, error) {
	it := txn.Scan(ctx, kvclient.KeyRange{Start: keysOf(prefix).Start, End: metaKey(prefix, schema.TemporaryFirst)}, true)
	defer it.Close()
	key, _, ok, err := it.Next()
	if err != nil || !ok {
		return 0, err
	}
	id, _, err := memcmp.DecodeInt64(key[len(prefix):])
	return id, err
}

// lastTableWithRows returns the largest physical id that has a row or index entry, or 0. It ignores temporary tables.
func lastTableWithRows(ctx context.Context, txn Txn) (int64, error) {
	it := txn.Scan(ctx, kvclient.KeyRange{Start: []byte("t"), End: tablekey.AppendTablePrefix(nil, schema.TemporaryFirst)}, true)
	defer it.Close()
	key, _, ok, err := it.Next()
	if err != nil || !ok {
		return 0, err
	}
	k, err := tablekey.Decode(key)
	return k.TableID, err
}

// raiseID raises the global id counter to at least id, and returns its previous value.
func raiseID(ctx context.Context, txn Txn, id int64) (last int64, err error) {
	if last, err = getInt(ctx, txn, globalIDKey); err != nil || last >= id {
		return last, err
	}
	return last, txn.Set(globalIDKey, strconv.AppendInt(nil, id, 10))
}

// repairIDs raises the global id counter if it is below an id in use, and logs the tables whose ids may have been allocated twice.
// This state arose when a gateway of a release up to commit bcf81b7 started during scree restore: it overwrote records of the
// backup with those of a new cluster.
func (c *Catalog) repairIDs(ctx context.Context) error {
	for {
		err := c.tryRepairIDs(ctx)
		if !kvutil.IsRace(err) {
			return err
		}
	}
}

func (c *Catalog) tryRepairIDs(ctx context.Context) error {
	txn, err := c.store.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	u, err := findUsedIDs(ctx, txn, c.Current())
	if err != nil {
		return err
	}
	if shared := u.shared(); len(shared) > 0 {
		c.log.Error("tables share a physical id: copy the rows of each into a new table and drop the old ones", "tables", shared)
	}
	last, err := raiseID(ctx, txn, u.greatest)
	if err != nil || last >= u.greatest {
		return err
	}
	version, err := getInt(ctx, txn, versionKey)
	if err != nil {
		return err
	}
	accounts, err := getInt(ctx, txn, accountsVersionKey)
	if err != nil {
		return err
	}
	// The schema version must exceed the accounts version, or gateways would treat the next account change as outdated.
	if err := txn.Set(versionKey, strconv.AppendInt(nil, max(accounts, version)+1, 10)); err != nil {
		return err
	}
	if err := txn.Commit(ctx); err != nil {
		return err
	}
	c.log.Warn("raised the id counter, which was below ids in use; a gateway may have started during scree restore",
		"last", last, "greatest", u.greatest)
	if names := u.suspects(last); len(names) > 0 {
		c.log.Error("tables may have reused the ids of earlier tables and show their rows: "+
			"restore the backup into a new cluster and copy the new rows of these tables to it", "tables", names)
	}
	return c.load(ctx)
}
