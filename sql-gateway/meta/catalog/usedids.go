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
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// usedIDs are the ids that the records of a cluster have.
type usedIDs struct {
	greatest int64
	tables   []*schema.Table
	// rows are the names of those that have the rows under a physical id: one each, unless the id was given out twice.
	rows map[int64][]string
}

// findUsedIDs adds to those of a schema what else has an id from newID.
func findUsedIDs(ctx context.Context, txn Txn, s *schema.Snapshot) (*usedIDs, error) {
	u := &usedIDs{rows: make(map[int64][]string)}
	for _, d := range s.Databases() {
		for _, t := range s.Tables(d.Name) {
			if !t.Virtual && t.View == nil {
				u.tables = append(u.tables, t)
				u.add(t.DB+"."+t.Name, t)
			}
		}
	}
	err := errors.Join(
		scanJSON(ctx, txn, droppedPrefix, func(d *droppedTable) { u.add(d.DB+"."+d.Table.Name+" (dropped)", d.Table.Table) }),
		scanJSON(ctx, txn, jobPrefix, func(j *Job) { u.greatest = max(u.greatest, slices.Max(j.Table.PhysicalIDs())) }),
	)
	for _, k := range kinds {
		if err == nil && k.form == byID {
			var last int64
			last, err = lastID(ctx, txn, k.name)
			u.greatest = max(u.greatest, last)
		}
	}
	return u, err
}

func (u *usedIDs) add(name string, t *schema.Table) {
	for _, id := range t.PhysicalIDs() {
		u.greatest = max(u.greatest, id)
		u.rows[id] = append(u.rows[id], name)
	}
}

// shared describes the physical ids that more than one table has.
func (u *usedIDs) shared() (list []string) {
	for _, id := range slices.Sorted(maps.Keys(u.rows)) {
		if names := u.rows[id]; len(names) > 1 {
			list = append(list, strings.Join(names, " and "))
		}
	}
	return list
}

// suspects are the tables that have got their ids, up to last, after tables with greater ones: an earlier table may have had the id.
func (u *usedIDs) suspects(last int64) (names []string) {
	var before int64 // when the last of the greater ones was created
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

// lastID is the greatest id, but those of temporary tables, among the keys of a kind; 0: there is none.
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

// lastTableWithRows is the greatest id, but those of temporary tables, under which there is any row or index entry.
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

// raiseID makes the ids that are still to be given out greater than id. It returns the last one that was.
func raiseID(ctx context.Context, txn Txn, id int64) (last int64, err error) {
	if last, err = getInt(ctx, txn, globalIDKey); err != nil || last >= id {
		return last, err
	}
	return last, txn.Set(globalIDKey, strconv.AppendInt(nil, id, 10))
}

// mendIDs looks after a cluster in which ids were given out twice, or are about to be. It was so where a gateway of a release up to commit
// bcf81b7 tried to start while scree restore ran: it wrote the records of a new cluster above those of the backup.
func (c *Catalog) mendIDs(ctx context.Context) error {
	for {
		err := c.tryMendIDs(ctx)
		if !isRace(err) {
			return err
		}
	}
}

func (c *Catalog) tryMendIDs(ctx context.Context) error {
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
		c.log.Error("tables have the same rows: copy those that belong to each into a new table, and drop the old ones", "tables", shared)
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
	// Gateways take accounts of a later version for newer ones.
	if err := txn.Set(versionKey, strconv.AppendInt(nil, max(accounts, version)+1, 10)); err != nil {
		return err
	}
	if err := txn.Commit(ctx); err != nil {
		return err
	}
	c.log.Warn("the next tables would have got ids of others, as after the start of a gateway during scree restore; this is mended",
		"last", last, "greatest", u.greatest)
	if names := u.suspects(last); len(names) > 0 {
		c.log.Error("tables may have taken the places of earlier ones, and show rows of these: restore the backup into a new cluster, and copy to it "+
			"what is new in these tables", "tables", names)
	}
	return c.load(ctx)
}
