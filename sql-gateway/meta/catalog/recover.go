package catalog

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// droppedTable is the record of a table that DROP or TRUNCATE has taken out of the schema. Its rows and counters stay until Purge: the
// table can be read as of earlier, and brought back.
type droppedTable struct {
	TS    uint64             `json:"ts"` // from before the change was committed
	DB    string             `json:"db"`
	Table schema.TableRecord `json:"table"`
	// Gone: its rows are being removed.
	Gone bool `json:"gone,omitempty"`
}

// keepTable takes a table out of the schema, and notes it for as long as its rows are there. Temporary tables and views are just dropped.
func (dr *deleteRanges) keepTable(e *edit, t *schema.Table) error {
	if !dr.keeps(t) {
		return e.dropTable(t)
	}
	ts, err := dr.store.TS(e.ctx)
	if err != nil {
		return err
	}
	if err := e.forgetTable(t, tablePrefix, statsPrefix, valuesPrefix); err != nil {
		return err
	}
	return e.setJSON(metaKey(droppedPrefix, t.ID), droppedTable{TS: ts, DB: t.DB, Table: schema.TableRecord{Table: t}})
}

// keeps reports whether the rows of a table stay for a while when it is dropped.
func (dr *deleteRanges) keeps(t *schema.Table) bool {
	_, temporary := dr.store.(*temporaryStore)
	return !temporary && t.View == nil
}

// dropped returns the record of a dropped table whose rows are all there, nil if there is none.
func dropped(ctx context.Context, txn Txn, id int64) (*droppedTable, error) {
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

// Recover runs RECOVER TABLE and FLASHBACK TABLE: it brings back the table that was dropped or truncated last under a name, with a new one
// if that is not empty.
func (c *Catalog) Recover(ctx context.Context, db string, name *ast.TableName, newName string) (warnings []schema.Warning, err error) {
	dbName := schema.DatabaseOf(name, db)
	last, err := c.lastDropped(ctx, dbName, name.Name.O)
	if err != nil {
		return nil, err
	}
	related := func(s *schema.Snapshot) ([]*schema.Table, error) {
		return s.WithRelated([]*schema.Table{last.Table.Table})[1:], nil
	}
	err = c.changeAlone(ctx, related, func(e *edit, _ []*schema.Table) error {
		d, err := e.next.RealDatabase(dbName)
		if err != nil {
			return err
		}
		found, err := dropped(ctx, e.txn, last.Table.ID)
		if err != nil {
			return err
		}
		if found == nil {
			return errNotKept(dbName, name.Name.O)
		}
		t := found.Table.Table
		t.DBID, t.DB = d.ID, d.Name
		warnings = append(e.next.ComeBack(t, cmp.Or(newName, t.Name)), keepExpired(t)...)
		if err := e.admit(t); err != nil {
			return err
		}
		if err := e.logTable(t); err != nil {
			return err
		}
		return e.txn.Delete(metaKey(droppedPrefix, t.ID))
	})
	return warnings, err
}

// keepExpired has no rows of a recovered table expire: somebody wants them back, and much of them may be older than their time to live.
func keepExpired(t *schema.Table) []schema.Warning {
	if t.TTL == nil || !t.TTL.Enable {
		return nil
	}
	ttl := *t.TTL
	ttl.Enable, t.TTL = false, &ttl
	return []schema.Warning{{Code: mysql.ErrUnknown, Message: fmt.Sprintf("Rows of '%s' do not expire any more: its TTL_ENABLE is OFF", t.Name)}}
}

// admit adds a table that is not in the schema, if it may be.
func (e *edit) admit(t *schema.Table) error {
	if _, err := e.next.Table(t.DB, t.Name); err == nil {
		return schema.NewError(mysql.ErrTableExists, t.Name)
	}
	if err := e.next.CheckForeignKeys(t, schema.ChecksForeignKeys(e.ctx)); err != nil {
		return err
	}
	if err := e.next.CheckNames(nil, t); err != nil {
		return err
	}
	t.KeepPolicies(func(name string) bool { return e.next.Policy(name) != nil }) // others were dropped meanwhile
	return e.putTable(t)
}

// lastDropped finds the record of the table that was dropped last under a name.
func (dr *deleteRanges) lastDropped(ctx context.Context, db, name string) (last *droppedTable, err error) {
	txn, err := dr.store.Begin(ctx)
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
		err = errNotKept(db, name)
	}
	return last, err
}

func errNotKept(db, name string) error {
	return &mysql.SQLError{
		Code: mysql.ErrUnknown, State: mysql.DefaultMySQLState,
		Message: fmt.Sprintf("Can't find dropped or truncated table '%s.%s': its rows are kept until garbage collection only", db, name),
	}
}

// Purge removes the rows of tables that were dropped before a safe point, below which nobody reads, and what changes of others have left.
func (dr *deleteRanges) Purge(ctx context.Context, safePoint uint64) error {
	txn, err := dr.store.Begin(ctx)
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
	used := dr.schemas.inUse() // no id of a dropped table is, unless it was given out twice, see mendIDs
	for _, d := range due {
		if err := dr.purge(ctx, d, used); err != nil {
			return err
		}
	}
	return dr.purgeGarbage(ctx, safePoint, used)
}

// purge removes a table that nobody can bring back once its record says that it is gone.
func (dr *deleteRanges) purge(ctx context.Context, d *droppedTable, used map[int64]bool) error {
	record, kept := metaKey(droppedPrefix, d.Table.ID), false
	d.Gone = true
	text, err := json.Marshal(d)
	if err != nil {
		return err
	}
	err = inTxn(ctx, dr.store, func(txn Txn) error {
		now, err := txn.Get(ctx, record)
		if kept = now != nil; !kept { // it was brought back
			return err
		}
		return txn.Set(record, text)
	})
	if err != nil || !kept {
		return err
	}
	free := slices.DeleteFunc(d.Table.PhysicalIDs(), func(id int64) bool { return used[id] })
	for _, r := range tableRanges(free) {
		if err := dr.store.DeleteRange(ctx, r); err != nil {
			return fmt.Errorf("remove the rows of dropped table %s.%s: %w", d.DB, d.Table.Name, err)
		}
	}
	return inTxn(ctx, dr.store, func(txn Txn) error {
		prefixes := []string{droppedPrefix, autoIncPrefix, rowIDPrefix}
		if used[d.Table.ID] {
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
