package dml

import (
	"context"
	"strings"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// CheckForeignKeys checks that all existing rows of t satisfy the foreign keys that are being added to it. The caller must hold the
// metadata locks of t and the parents. Without schema.ChecksForeignKeys, it needs none, and only checkParentsStay applies.
func CheckForeignKeys(ctx context.Context, env *Env, t *schema.Table, keys []*schema.ForeignKey, parents []*schema.Table) error {
	checked := *t
	checked.ForeignKeys, checked.ReferencedBy = keys, nil
	env.Related, env.ForeignKeyChecks, env.Guard = lockedTables{env.Related, parents}, true, nil
	tg, err := newTarget(env, &checked)
	if err != nil {
		return err
	}
	rng := tablekey.RecordRange(t.ID)
	it := env.Txn.Snapshot().Scan(ctx, kvclient.KeyRange{Start: rng.Start, End: rng.End}, false)
	defer it.Close()
	rows := make([][]datum.Datum, 0, ChunkRows)
	for {
		key, val, ok, err := it.Next()
		if err != nil {
			return err
		}
		if ok {
			r, err := tg.readRecord(key, val)
			if err != nil {
				return err
			}
			rows = append(rows, r)
		}
		if len(rows) == ChunkRows || !ok {
			if err := tg.checkRows(ctx, rows); err != nil || !ok {
				return err
			}
			rows = rows[:0]
		}
	}
}

// lockedTables returns the tables locked by the caller directly. Looking them up would wait for the caller's own locks.
type lockedTables struct {
	others RelatedTables
	tables []*schema.Table
}

// Related implements RelatedTables.
func (h lockedTables) Related(name schema.TableName, writes bool) (*schema.Table, error) {
	for _, t := range h.tables {
		if strings.EqualFold(t.DB, name.DB) && strings.EqualFold(t.Name, name.Name) {
			return t, nil
		}
	}
	return h.others.Related(name, writes)
}

func (tg *target) readRecord(key, val []byte) ([]datum.Datum, error) {
	handle, err := tablekey.RecordHandle(key)
	if err != nil {
		return nil, err
	}
	return tg.read(handle, val)
}

// checkRows checks that the parents of existing rows exist.
func (tg *target) checkRows(ctx context.Context, rows [][]datum.Datum) error {
	if err := tg.prefetchReferences(ctx, nil, rows); err != nil {
		return err
	}
	if !schema.ChecksForeignKeys(ctx) {
		return tg.keys.checkParentsStay(ctx, rows)
	}
	for _, r := range rows {
		for i := clustered; i < len(tg.indexes); i++ {
			if err := tg.keys.checkParents(ctx, i, r, nil); err != nil {
				return err
			}
		}
	}
	return nil
}
