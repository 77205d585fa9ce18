package dml

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Triggers runs the triggers of tables.
type Triggers interface {
	// Run runs those of one timing and event for a row: old is nil for INSERT, now for DELETE. Those BEFORE may change now.
	Run(ctx context.Context, t *schema.Table, timing, event string, old, now []datum.Datum) error
	// Writes refuses a table that the statement cannot change as it runs inside of others.
	Writes(t *schema.Table) error
}

// mayWrite asks whether the statement can change a table.
func (env *Env) mayWrite(t *schema.Table) error {
	if env.Triggers == nil {
		return nil
	}
	return env.Triggers.Writes(t)
}

// triggers are those of a target. With them the statement writes row by row, as each row's triggers may read what was done for those before. What
// triggers write belongs to the transaction of the statement, which therefore cannot be committed in parts.
type triggers struct {
	tg *target
	// everything stands for the columns that BEFORE triggers may have changed.
	everything []bool
}

// useTriggers is called when the target is made.
func (tg *target) useTriggers() {
	if len(tg.table.Triggers) == 0 || tg.env.Triggers == nil {
		return
	}
	tg.triggers = &triggers{tg: tg, everything: make([]bool, len(tg.fields))}
	for i := range tg.fields {
		tg.triggers.everything[i] = true
	}
	tg.env.Flush, tg.env.Settle = nil, nil
}

func (tr *triggers) fires(timing, event string) bool {
	return tr != nil && tr.tg.table.Fires(timing, event)
}

func (tr *triggers) run(ctx context.Context, timing, event string, old, now []datum.Datum) error {
	if !tr.fires(timing, event) {
		return nil
	}
	if old != nil {
		if err := tr.tg.readVirtual(old); err != nil {
			return err
		}
	}
	return tr.tg.env.Triggers.Run(ctx, tr.tg.table, timing, event, old, now)
}

// beforeInsert runs the triggers of a new row. They see 0 for a number that is to be generated, and NULL where the statement gives no value that the
// column takes. touched are the columns to take for changed afterwards, nil without triggers.
func (in *inserter) beforeInsert(ctx context.Context) (touched []bool, err error) {
	tr := in.tg.triggers
	if !tr.fires(schema.Before, schema.OnInsert) || len(in.rows) == 0 {
		return nil, nil
	}
	if in.tg.rules != nil { // for defaults and generated columns, which triggers may read
		if err := in.tg.rules.complete(in.rows, in.maker.conv, nil); err != nil {
			return nil, err
		}
	}
	for _, r := range in.rows {
		generates := in.tg.autoInc >= 0 && r[in.tg.autoInc].IsNull()
		if generates {
			r[in.tg.autoInc] = convert.ImplicitDefault(&in.tg.fields[in.tg.autoInc].Field)
		}
		if err := tr.run(ctx, schema.Before, schema.OnInsert, nil, r); err != nil {
			return nil, err
		}
		if generates && AutoIncrementValue(r[in.tg.autoInc]) == 0 {
			r[in.tg.autoInc] = datum.Datum{}
		}
		if err := in.tg.fillNulls(r, in.maker.conv, in.maker.isNamed); err != nil {
			return nil, err
		}
	}
	return tr.everything, nil
}

// inserted has a converter of new rows leave NULLs to BEFORE triggers.
func (tg *target) inserted(conv *convert.Converter) *convert.Converter {
	conv.AllowNull = tg.triggers.fires(schema.Before, schema.OnInsert)
	return conv
}

// fillNulls refuses the NULLs that BEFORE triggers have left in columns that take none. named are the columns that the statement gives values for.
func (tg *target) fillNulls(r []datum.Datum, conv *convert.Converter, named []bool) error {
	for i, f := range tg.fields {
		if !r[i].IsNull() || !f.NotNull || f.Generated != nil || f.ft.Flag&column.FlagAutoIncr != 0 {
			continue
		}
		r[i] = convert.ImplicitDefault(&f.Field)
		var err error
		switch {
		case named[i] && !tg.env.ignores:
			return errorf(mysql.ErrBadNull, f.Name) // in every mode
		case named[i]:
			err = conv.ReportNull(&f.Field)
		default:
			err = conv.Report(errorf(mysql.ErrNoDefaultForField, f.Name))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// updateRow changes a row of a table with triggers for UPDATE. They run for rows that stay as they are, too.
func (u *updater) updateRow(ctx context.Context, c change) error {
	tr := u.tg.triggers
	if !u.tg.sameRow(c.was, c.now) {
		u.tg.touch(c.now, u.set.touched)
	}
	touched, err := tr.beforeUpdate(ctx, c.was, c.now, u.set.conv, u.set.touched)
	if err != nil {
		return err
	}
	if u.tg.sameRow(c.was, c.now) {
		if err := u.found(c.was, c.rowID); err != nil {
			return err
		}
		return tr.run(ctx, schema.After, schema.OnUpdate, c.was, c.now)
	}
	done := u.res.Changed
	if err := u.writeAll(ctx, []change{c}, touched); err != nil || u.res.Changed == done {
		return err
	}
	return tr.run(ctx, schema.After, schema.OnUpdate, c.was, c.now)
}

// beforeUpdate runs the triggers of a changed row, and gives the columns that are to be taken for changed afterwards.
func (tr *triggers) beforeUpdate(ctx context.Context, was, now []datum.Datum, conv *convert.Converter, touched []bool) ([]bool, error) {
	if !tr.fires(schema.Before, schema.OnUpdate) {
		if conv.AllowNull { // of an INSERT whose row exists
			return touched, tr.tg.fillNulls(now, conv, tr.everything)
		}
		return touched, nil
	}
	if tr.tg.rules != nil {
		if err := tr.tg.readVirtual(now); err != nil {
			return nil, err
		}
		if err := tr.tg.rules.complete([][]datum.Datum{now}, conv, touched); err != nil {
			return nil, err
		}
	}
	if err := tr.run(ctx, schema.Before, schema.OnUpdate, was, now); err != nil {
		return nil, err
	}
	return tr.everything, tr.tg.fillNulls(now, conv, tr.everything)
}

// removeTriggered is remove of a row that the statement deletes, with its triggers.
func (tg *target) removeTriggered(ctx context.Context, e *EncodedRow) error {
	if err := tg.triggers.run(ctx, schema.Before, schema.OnDelete, e.row, nil); err != nil {
		return err
	}
	if err := tg.remove(ctx, e); err != nil {
		return err
	}
	return tg.triggers.run(ctx, schema.After, schema.OnDelete, e.row, nil)
}
