package catalog

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// droppedTable is the record of a table that DROP or TRUNCATE has removed from the schema. Its rows and counters remain until
// Purge, so the table supports historical reads and can be recovered.
type droppedTable struct {
	TS    uint64             `json:"ts"` // taken before the drop committed
	DB    string             `json:"db"`
	Table schema.TableRecord `json:"table"`
	// Gone is set once the deletion of the rows has started.
	Gone bool `json:"gone,omitempty"`
}

// retireTable removes a table from the schema and writes its droppedTable record. Temporary tables and views are dropped without a
// record.
func (q *deleteQueue) retireTable(e *edit, t *schema.Table) error {
	if t.IsMaterialized() {
		return errors.Join(e.dropTable(t), q.scheduleDelete(e.ctx, e.txn, t.ID, deleteRange{Tables: []int64{t.ID}}))
	}
	if !q.retainsRows(t) {
		return e.dropTable(t)
	}
	ts, err := q.store.TS(e.ctx)
	if err != nil {
		return err
	}
	if err := e.forgetTable(t, tablePrefix, statsPrefix, valuesPrefix); err != nil {
		return err
	}
	return kvutil.SetJSON(e.txn, metaKey(droppedPrefix, t.ID), droppedTable{TS: ts, DB: t.DB, Table: schema.TableRecord{Table: t}})
}

// retainsRows reports whether the rows of t are retained until garbage collection when it is dropped.
func (q *deleteQueue) retainsRows(t *schema.Table) bool {
	_, temporary := q.store.(*temporaryStore)
	return !temporary && t.View == nil
}

// readDropped returns the record of a dropped table, or nil if there is none or the deletion of its rows has started.
func readDropped(ctx context.Context, txn Txn, id int64) (*droppedTable, error) {
	text, err := txn.Get(ctx, metaKey(droppedPrefix, id))
	if err != nil || text == nil {
		return nil, err
	}
	d := new(droppedTable)
	if err := json.Unmarshal(text, d); err != nil {
		return nil, fmt.Errorf("record of dropped table %d: %w", id, err)
	}
	if d.Gone {
		return nil, nil
	}
	d.Table.DB = d.DB
	return d, nil
}

// Recover runs RECOVER TABLE and FLASHBACK TABLE. It restores the table that was most recently dropped or truncated under name, and
// renames it if newName is not empty.
func (c *Catalog) Recover(ctx context.Context, name *ast.TableName, newName string) (warnings []schema.Warning, err error) {
	dbName := name.Schema.O
	last, err := c.lastDropped(ctx, dbName, name.Name.O)
	if err != nil {
		return nil, err
	}
	related := func(s *schema.Snapshot) ([]*schema.Table, error) {
		return s.WithRelated([]*schema.Table{last.Table.Table})[1:], nil
	}
	err = c.changeExclusive(ctx, related, func(e *edit, _ []*schema.Table) error {
		d, err := e.next.RealDatabase(dbName)
		if err != nil {
			return err
		}
		found, err := readDropped(ctx, e.txn, last.Table.ID)
		if err != nil {
			return err
		}
		if found == nil {
			return errNotRecoverable(dbName, name.Name.O)
		}
		t := found.Table.Table
		t.DBID, t.DB = d.ID, d.Name
		as := schema.TableName{DB: t.DB, Name: cmp.Or(newName, t.Name)}
		var detached []schema.Warning
		if !strings.EqualFold(as.Name, t.Name) {
			detached = t.Detach(as.Name, func(parent schema.TableName) (schema.TableName, bool) {
				return as, strings.EqualFold(parent.DB, t.DB) && strings.EqualFold(parent.Name, t.Name)
			}, func(*schema.Trigger) (string, bool) { return "", false })
		}
		warnings = slices.Concat(detached, e.next.ComeBack(t, as.Name), disableTTL(t))
		if err := e.addValidated(t); err != nil {
			return err
		}
		if err := e.logTable(t); err != nil {
			return err
		}
		return e.txn.Delete(metaKey(droppedPrefix, t.ID))
	})
	return warnings, err
}

// disableTTL turns off TTL for a recovered or restored table. The user wants the rows back, and many of them may already have
// expired.
func disableTTL(t *schema.Table) []schema.Warning {
	if t.TTL == nil || !t.TTL.Enable {
		return nil
	}
	ttl := *t.TTL
	ttl.Enable, t.TTL = false, &ttl
	return []schema.Warning{{
		Code: mysql.ErrUnknown, Message: fmt.Sprintf("Rows of '%s' do not expire any more: its TTL_ENABLE is OFF", t.Name),
	}}
}

// addValidated adds a recovered or restored table to the schema after checking its name, constraint names and foreign keys.
func (e *edit) addValidated(t *schema.Table) error {
	if _, err := e.next.Table(t.DB, t.Name); err == nil {
		return schema.NewError(mysql.ErrTableExists, t.Name)
	}
	if err := e.next.CheckForeignKeys(t, schema.ChecksForeignKeys(e.ctx)); err != nil {
		return err
	}
	if err := e.next.CheckNames(nil, t); err != nil {
		return err
	}
	t.KeepPolicies(func(name string) bool { return e.next.Policy(name) != nil }) // policies may have been dropped since
	return e.putTable(t)
}

// lastDropped returns the record of the table that was most recently dropped under a name.
func (q *deleteQueue) lastDropped(ctx context.Context, db, name string) (last *droppedTable, err error) {
	txn, err := q.store.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer txn.Rollback()
	err = scanJSON(ctx, txn, droppedPrefix, func(d *droppedTable) {
		if !d.Gone && strings.EqualFold(d.DB, db) && strings.EqualFold(d.Table.Name, name) && (last == nil || d.TS > last.TS) {
			last = d
		}
	})
	if err == nil && last == nil {
		err = errNotRecoverable(db, name)
	}
	return last, err
}

func errNotRecoverable(db, name string) error {
	return sqlerr.Errorf(mysql.ErrUnknown,
		"Can't find dropped or truncated table '%s.%s': its rows are kept until garbage collection only", db, name)
}

// Purge deletes the rows of tables that were dropped before the GC safe point, and the data that other schema changes made obsolete
// before it.
func (q *deleteQueue) Purge(ctx context.Context, safePoint uint64) error {
	txn, err := q.store.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	var due []*droppedTable
	err = scanJSON(ctx, txn, droppedPrefix, func(d *droppedTable) {
		if d.TS < safePoint {
			due = append(due, d)
		}
	})
	if err != nil {
		return err
	}
	used := q.schemas.usedPhysicalIDs() // contains a dropped table's id only if the id was allocated twice, see repairIDs
	var ranges []kvclient.KeyRange
	for _, d := range due {
		ranges = append(ranges, tableRanges(d.Table.PhysicalIDs())...)
	}
	if err := q.store.ResolvePrimariesIn(ctx, ranges); err != nil {
		return fmt.Errorf("resolve the transactions of dropped tables: %w", err)
	}
	for _, d := range due {
		if err := q.purge(ctx, d, used); err != nil {
			return err
		}
	}
	return q.purgeRanges(ctx, safePoint, used)
}

// purge deletes a dropped table. It first sets Gone in the record, so that the table can no longer be recovered.
func (q *deleteQueue) purge(ctx context.Context, d *droppedTable, used func(int64) bool) error {
	record, kept := metaKey(droppedPrefix, d.Table.ID), false
	d.Gone = true
	text, err := json.Marshal(d)
	if err != nil {
		return err
	}
	err = inTxn(ctx, q.store, func(txn Txn) error {
		now, err := txn.Get(ctx, record)
		if kept = now != nil; !kept { // recovered meanwhile
			return err
		}
		return txn.Set(record, text)
	})
	if err != nil || !kept {
		return err
	}
	free := slices.DeleteFunc(d.Table.PhysicalIDs(), used)
	for _, r := range tableRanges(free) {
		if err := q.store.DeleteRange(ctx, r); err != nil {
			return fmt.Errorf("remove the rows of dropped table %s.%s: %w", d.DB, d.Table.Name, err)
		}
	}
	return inTxn(ctx, q.store, func(txn Txn) error {
		prefixes := []string{droppedPrefix, autoIncPrefix, rowIDPrefix}
		if used(d.Table.ID) {
			prefixes = prefixes[:1]
		}
		for _, prefix := range prefixes {
			if err := txn.Delete(metaKey(prefix, d.Table.ID)); err != nil {
				return err
			}
		}
		return nil
	})
}
