package dml

import (
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Triggers runs the triggers of tables.
type Triggers interface {
	// Run runs the triggers with the given timing and event for one row. old is nil for INSERT, and now is nil for DELETE. BEFORE
	// triggers may modify now, and call assigned for each column that they set.
	Run(ctx context.Context, t *schema.Table, timing, event string, old, now []datum.Datum, assigned func(column int)) error
	// Writes returns an error if the statement may not write t because an enclosing statement uses it.
	Writes(t *schema.Table) error
}

// checkWritable returns an error if an enclosing statement keeps this one from writing t.
func (env *Env) checkWritable(t *schema.Table) error {
	if env.Triggers == nil {
		return nil
	}
	return env.Triggers.Writes(t)
}

// triggers runs the triggers of a target. A statement with triggers writes row by row, because each row's triggers may read the
// effects of earlier rows. Triggers write in the statement's transaction, so the statement cannot commit in batches.
type triggers struct {
	tg *target
	// allColumns marks every column as touched, since BEFORE triggers may change any of them.
	allColumns []bool
	// given lists the NOT NULL columns of the current row that the statement has left NULL, and that no trigger has assigned since.
	given []int
}

// useTriggers enables the table's triggers, if it has any, for a new target. That disables batched commits.
func (tg *target) useTriggers() {
	if len(tg.table.Triggers) == 0 || tg.env.Triggers == nil {
		return
	}
	tg.triggers = &triggers{tg: tg, allColumns: make([]bool, len(tg.fields))}
	for i := range tg.fields {
		tg.triggers.allColumns[i] = true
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
		if err := tr.tg.computeVirtual(old); err != nil {
			return err
		}
	}
	old, err := tr.tg.inSessionZone(old)
	if err == nil && timing == schema.After { // BEFORE triggers modify now, which the caller has computed for them
		now, err = tr.tg.inSessionZone(now)
	}
	if err != nil {
		return err
	}
	return tr.tg.env.Triggers.Run(ctx, tr.tg.table, timing, event, old, now, tr.assigned)
}

func (tr *triggers) assigned(column int) {
	tr.given = slices.DeleteFunc(tr.given, func(c int) bool { return c == column })
}

// beforeInsert runs the BEFORE INSERT triggers for the chunk. They see 0 for an AUTO_INCREMENT value that is yet to be generated,
// and NULL in a NOT NULL column that has no value yet. touched marks the columns to treat as changed, and is nil if there are no
// such triggers.
func (in *inserter) beforeInsert(ctx context.Context) (touched []bool, err error) {
	tr := in.tg.triggers
	if !tr.fires(schema.Before, schema.OnInsert) || len(in.rows) == 0 {
		return nil, nil
	}
	if in.tg.rules != nil { // triggers may read expression defaults and generated columns
		if err := in.tg.rules.computeColumns(in.rows, in.maker.conv, nil); err != nil {
			return nil, err
		}
	}
	for _, r := range in.rows {
		generates := in.tg.autoInc >= 0 && r[in.tg.autoInc].IsNull()
		if generates {
			r[in.tg.autoInc] = convert.ImplicitDefault(&in.tg.fields[in.tg.autoInc].Field)
		}
		tr.given = in.tg.pendingNulls(r)
		if err := tr.run(ctx, schema.Before, schema.OnInsert, nil, r); err != nil {
			return nil, err
		}
		if generates && AutoIncrementValue(r[in.tg.autoInc]) == 0 {
			r[in.tg.autoInc] = datum.Datum{}
		}
		if err := in.tg.fillNulls(r, in.maker.conv, in.maker.isNamed, tr.given, in.tg.autoInc); err != nil {
			return nil, err
		}
	}
	return tr.allColumns, nil
}

// deferNullChecks makes conv accept NULL for NOT NULL columns if BEFORE INSERT triggers can still replace it. It returns conv.
func (tg *target) deferNullChecks(conv *convert.Converter) *convert.Converter {
	conv.AllowNull = tg.triggers.fires(schema.Before, schema.OnInsert)
	return conv
}

// pendingNulls returns the NOT NULL columns that are NULL in a row.
func (tg *target) pendingNulls(r []datum.Datum) (columns []int) {
	for i, f := range tg.fields {
		if f.NotNull && r[i].IsNull() {
			columns = append(columns, i)
		}
	}
	return columns
}

// fillNulls handles the NULLs that remain in NOT NULL columns after the BEFORE triggers. Each is an error, or becomes the implicit
// default with a warning. named marks the columns that the statement supplies values for. given lists those that were NULL
// before the triggers, which are treated as if there were no triggers. generates is the column in which NULL asks for an
// AUTO_INCREMENT value, or -1.
func (tg *target) fillNulls(r []datum.Datum, conv *convert.Converter, named []bool, given []int, generates int) error {
	for i, f := range tg.fields {
		if !r[i].IsNull() || !f.NotNull || f.Generated != nil || i == generates {
			continue
		}
		r[i] = convert.ImplicitDefault(&f.Field)
		var err error
		switch {
		case named[i] && !tg.env.ignores && !slices.Contains(given, i):
			return errorf(mysql.ErrBadNull, f.Name) // a trigger's NULL is an error in every sql_mode
		case named[i]:
			err = conv.ReportNull(&f.Target)
		case !f.HasImplicitDefault():
			err = errorf(mysql.ErrNoDefaultForField, f.Name)
		default:
			err = conv.Report(errorf(mysql.ErrNoDefaultForField, f.Name))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// touchIfChanged calls touch if the assignments have changed a row, and reports whether they have. It comes before the BEFORE
// triggers. As in MySQL, a NULL that those may still replace counts as the implicit default.
func (tg *target) touchIfChanged(was, now []datum.Datum, named []bool) bool {
	filled := now
	if pending := tg.pendingNulls(now); len(pending) > 0 {
		filled = slices.Clone(now)
		for _, i := range pending {
			filled[i] = convert.ImplicitDefault(&tg.fields[i].Field)
		}
	}
	changed := !tg.sameRow(was, filled)
	if changed {
		tg.touch(now, named)
	}
	return changed
}

// updateRow updates one row and runs its triggers. They also run for a row whose values do not change.
func (u *updater) updateRow(ctx context.Context, c change) error {
	tr := u.tg.triggers
	u.tg.touchIfChanged(c.was, c.now, u.set.touched)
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

// beforeUpdate runs the BEFORE UPDATE triggers for a row, and returns the columns to treat as changed.
func (tr *triggers) beforeUpdate(
	ctx context.Context, was, now []datum.Datum, conv *convert.Converter, touched []bool,
) ([]bool, error) {
	if !tr.fires(schema.Before, schema.OnUpdate) {
		return touched, nil
	}
	if tr.tg.rules != nil {
		if err := tr.tg.computeVirtual(now); err != nil {
			return nil, err
		}
		if err := tr.tg.rules.computeColumns([][]datum.Datum{now}, conv, touched); err != nil {
			return nil, err
		}
	}
	tr.given = tr.tg.pendingNulls(now)
	if err := tr.run(ctx, schema.Before, schema.OnUpdate, was, now); err != nil {
		return nil, err
	}
	if err := tr.tg.fillNulls(now, conv, tr.allColumns, tr.given, -1); err != nil {
		return nil, err
	}
	if tr.tg.sameAssignable(was, now) { // the triggers have restored the row, but not its generated columns
		copy(now, was)
	}
	return tr.allColumns, nil
}

// sameAssignable is sameRow for the columns that are not generated.
func (tg *target) sameAssignable(a, b []datum.Datum) bool {
	for i, f := range tg.fields {
		if f.Generated == nil && !sameDatum(f, a[i], b[i]) {
			return false
		}
	}
	return true
}

// removeWithTriggers deletes a row and runs its DELETE triggers. If a foreign key protects the row and ignore is set, done is
// false, but what the BEFORE triggers have written stays. As in MySQL, a row that their cascades remove counts as deleted.
func (tg *target) removeWithTriggers(ctx context.Context, e *EncodedRow, res *Result, ignore bool) (done bool, err error) {
	now := e
	if tg.triggers.fires(schema.Before, schema.OnDelete) {
		if err := tg.triggers.run(ctx, schema.Before, schema.OnDelete, e.row, nil); err != nil {
			return false, err
		}
		if now, err = tg.latestEncoded(e); err != nil {
			return false, err
		}
	}
	if now != nil {
		if ignore {
			done, err = tg.tryChange(func() error { return tg.remove(ctx, now) })
		} else {
			done, err = true, tg.remove(ctx, now)
		}
		if !done || err != nil {
			return false, err
		}
		res.deltas()[tg.table.ID]--
	}
	err = tg.triggers.run(ctx, schema.After, schema.OnDelete, e.row, nil)
	return err == nil, err
}
