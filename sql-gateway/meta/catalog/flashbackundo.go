package catalog

import (
	"context"
	"fmt"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// A flashback deletes later tables, partitions and indexes by writing versions, so their data stays until garbage collection. No
// record of the catalog refers to it any more, however. It is known to be intact only while the schema has not changed again.

// undoesFlashback reports whether the last schema change is a flashback, and then, the schema at ts, is the one just before it.
func undoesFlashback(ctx context.Context, store Store, ts uint64, then *schema.Snapshot) (undoes bool, err error) {
	past := store.BeginAt(ts)
	defer past.Rollback()
	versionThen, err := getInt(ctx, past, versionKey)
	if err != nil {
		return false, err
	}
	var last lastFlashback
	err = inTxn(ctx, store, func(txn Txn) (err error) {
		if last, err = readLastFlashback(ctx, txn); err != nil {
			return err
		}
		version, err := getInt(ctx, txn, versionKey)
		undoes = version == last.Version && versionThen == version-1
		return err
	})
	if err != nil || !undoes {
		return false, err
	}
	// A table that RECOVER TABLE had brought back is dropped again by the flashback, and may have been purged since.
	target := store.BeginAt(last.Target)
	defer target.Rollback()
	for _, id := range then.TableIDs() {
		if dropped, err := readDropped(ctx, target, id); err != nil || dropped != nil {
			return false, err
		}
	}
	return true, nil
}

// removalWarnings names what a flashback from before to then removes, and how to get it back. undoTS is the time just before it.
func removalWarnings(then, before *schema.Snapshot, undoTS uint64) ([]schema.Warning, error) {
	const listed = 5
	removed, err := lostSince(before, func(id int64) (*schema.Table, error) { return then.ByID(id), nil })
	if err != nil || removed == "" {
		return nil, err
	}
	list := changedTables(then, before, nil)
	if len(list) > listed {
		list = append(list[:listed], fmt.Sprintf("%d more", len(list)-listed))
	}
	return []schema.Warning{{Code: mysql.ErrUnknown, Message: fmt.Sprintf(
		"FLASHBACK has removed later tables, partitions or indexes. FLASHBACK CLUSTER TO TSO %d undoes that, but only until the next "+
			"schema change or garbage collection. Reverted: %s", undoTS, strings.Join(list, "; "))}}, nil
}
