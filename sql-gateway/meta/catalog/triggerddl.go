package catalog

import (
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// CreateTrigger adds a trigger to a table.
func (c *Catalog) CreateTrigger(ctx context.Context, db, table string, tr *schema.Trigger, order schema.TriggerOrder) error {
	find := func(s *schema.Snapshot) ([]*schema.Table, error) {
		t, err := s.BaseTable(db, table)
		return []*schema.Table{t}, err
	}
	return c.changeExclusive(ctx, find, func(e *edit, tables []*schema.Table) error {
		if _, other := e.next.Trigger(db, tr.Name); other != nil {
			return schema.NewError(mysql.ErrTrgAlreadyExists)
		}
		t := tables[0].Clone()
		at := len(t.Triggers)
		if order.Other != "" {
			at = t.TriggerIndex(order.Other)
			if at < 0 || t.Triggers[at].Timing != tr.Timing || t.Triggers[at].Event != tr.Event {
				return &mysql.SQLError{Code: schema.CodeNoOtherTrigger, State: mysql.DefaultMySQLState,
					Message: "Referenced trigger '" + order.Other + "' for the given action time and event type does not exist."}
			}
			if !order.Precedes {
				at++
			}
		}
		e.replay().createTrigger(t, tr, order)
		t.Triggers = slices.Insert(slices.Clone(t.Triggers), at, tr)
		return e.putTable(t)
	})
}

// DropTrigger removes a trigger. It returns error 1360 if the trigger does not exist. authorize decides on its table, which the
// statement does not name, and which may change until it is locked.
func (c *Catalog) DropTrigger(ctx context.Context, db, name string, authorize func(*schema.Table) error) error {
	find := func(s *schema.Snapshot) ([]*schema.Table, error) {
		t, _ := s.Trigger(db, name)
		if t == nil {
			return nil, schema.NewError(mysql.ErrTrgDoesNotExist)
		}
		return []*schema.Table{t}, authorize(t)
	}
	return c.changeExclusive(ctx, find, func(e *edit, tables []*schema.Table) error {
		t := tables[0].Clone()
		e.replay().add(t.DB, "DROP TRIGGER IF EXISTS "+sqlquote.Identifier(t.Triggers[t.TriggerIndex(name)].Name))
		t.Triggers = slices.Delete(slices.Clone(t.Triggers), t.TriggerIndex(name), t.TriggerIndex(name)+1)
		return e.putTable(t)
	})
}
