package ddl

import (
	"context"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/program"
)

// createTrigger executes CREATE TRIGGER.
func (s *Statement) createTrigger(ctx context.Context, db string, h *program.Header) error {
	if h.Name.DB != "" && !strings.EqualFold(h.Name.DB, db) {
		return schema.NewError(mysql.ErrTrgInWrongSchema)
	}
	if own, err := s.Temporary.Find(db, h.Table.Name); own != nil || err != nil {
		return schema.NewError(mysql.ErrTrgOnViewOrTempTable, h.Table.Name)
	}
	now := s.Catalog.Current()
	t, err := now.Table(db, h.Table.Name)
	if err != nil {
		return err
	}
	if t.View != nil {
		return schema.NewError(mysql.ErrWrongObject, t.DB, t.Name, "BASE TABLE")
	}
	if of, other := now.Trigger(db, h.Name.Name); of == t && h.IfNotExists {
		note := schema.Warnf(codeTriggerExists, "Trigger '%s' already exists on the table '%s'.'%s'.", other.Name, t.DB, t.Name)
		note.Note = true
		s.Warn(note)
		return nil
	}
	tr := &schema.Trigger{Name: h.Name.Name, Timing: h.Timing, Event: h.On, Body: h.Body}
	if tr.Origin, err = s.origin(h, db); err != nil {
		return err
	}
	if _, err := interpreter.CompileTrigger(t, tr); err != nil {
		return err
	}
	return s.Catalog.CreateTrigger(ctx, db, t.Name, tr, schema.TriggerOrder{Precedes: h.Order == "PRECEDES", Other: h.Other})
}

// codeTriggerExists is the code of MySQL's note for CREATE TRIGGER IF NOT EXISTS when the table already has the trigger.
const codeTriggerExists = 4099
