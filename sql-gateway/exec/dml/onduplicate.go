package dml

import (
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// dupUpdater runs ON DUPLICATE KEY UPDATE.
type dupUpdater struct {
	in   *inserter
	eval *evaluator
	set  assignments
	// exactSource marks the columns of a SELECT's source that are TIMESTAMPs with their instants.
	exactSource map[int]bool
	// readsAssigned is set if a value reads a variable that the statement assigns.
	readsAssigned bool
	// refusesNull is set after a SELECT without IGNORE. As in MySQL, NULL for a NOT NULL column is then an error in every sql_mode.
	refusesNull bool
}

// newDupUpdater compiles the clause. source are columns beside those of the table: of the rows that a SELECT has read.
func newDupUpdater(ctx context.Context, in *inserter, stmt *ast.InsertStmt, source []logical.Field) (*dupUpdater, error) {
	u := &dupUpdater{in: in, eval: newEvaluator(ctx, in.tg, true), refusesNull: stmt.Select != nil && !stmt.IgnoreErr}
	u.set = assignments{tg: in.tg, conv: in.maker.conv, touched: make([]bool, len(in.tg.fields))}
	for _, f := range source {
		u.eval.add(f)
	}
	for i, a := range stmt.OnDuplicate {
		col := in.tg.bound.Assigned[i]
		if f := in.tg.fields[col]; f.Generated != nil {
			if err := in.tg.requireDefault(f, a.Expr); err != nil {
				return nil, err
			}
			continue
		}
		to := assignment{column: col, isDefault: true}
		if d, ok := a.Expr.(*ast.DefaultExpr); !ok || d.Name != nil {
			node := convert.AssignedExpr(&in.tg.fields[col].Field, a.Expr)
			e, err := u.eval.compile(node, in.tg.fields[col].ft)
			if err != nil {
				return nil, err
			}
			to.isDefault, to.expr = false, e
			switch {
			case !bind.ReadsAssigned(a.Expr, stmt):
			case e.query != nil:
				in.env.Plan.Expr.Warnings.Add(value.Errorf(mysql.ErrUnknown,
					"The value for column '%s' has a subquery, and so does not see the variables that this statement assigns", a.Column.Name.O))
			default:
				to.rebind, u.readsAssigned, in.maker.rowByRow = u.eval.rebinder(node, in.tg.fields[col].ft), true, true
			}
		}
		u.set.add(to, 0)
	}
	return u, nil
}

// assign returns the existing row was after the assignments. r is the row that could not be inserted.
func (u *dupUpdater) assign(was, r, source []datum.Datum) ([]datum.Datum, error) {
	tg := u.in.tg
	now, err := tg.inSessionZone(slices.Clone(was))
	if err == nil {
		r, err = tg.inSessionZone(r)
	}
	if err == nil {
		columns := columnsOf(now, r, source)
		u.set.inputs = timeInputFunc(func(offset int) copiedTime {
			n := len(tg.fields)
			return copiedTime{columns(offset), offset < 2*n && tg.fields[offset%n].toUTC || u.exactSource[offset-2*n]}
		})
		err = u.set.apply(now, 0, columns)
	}
	if err != nil || tg.rules == nil {
		return now, err
	}
	for _, v := range tg.rules.virtual { // back to the values that indexes store
		now[v.column] = was[v.column]
	}
	return now, nil
}

// apply changes the row in the way of r, for which a SELECT has read source. numbered says that r has a generated
// AUTO_INCREMENT value.
func (u *dupUpdater) apply(ctx context.Context, known *lookup, c *conflict, r, source []datum.Datum, numbered bool) error {
	tg := u.in.tg
	was, old, err := known.row(c)
	if err != nil {
		return err
	}
	if tg.env.ignores { // the update may be skipped
		tg.env.found(old.Record.Key)
	}
	conv := u.in.maker.conv
	defer func(allowed, single bool) { conv.AllowNull, conv.SingleRow = allowed, single }(conv.AllowNull, conv.SingleRow)
	conv.SingleRow = conv.SingleRow || u.refusesNull
	conv.AllowNull = tg.triggers.fires(schema.Before, schema.OnUpdate) // they may replace a NULL
	now, err := u.assign(was, r, source)
	if err == nil && numbered {
		err = tg.checkAssignedNumber(was, now, r)
	}
	if err != nil {
		return err
	}
	u.in.res.Matched++
	differs := tg.touchIfChanged(was, now, u.set.touched)
	touched, err := tg.triggers.beforeUpdate(ctx, was, now, conv, u.set.touched)
	if err != nil {
		return err
	}
	if tg.sameRow(was, now) {
		tg.env.found(old.Record.Key)
		if differs { // as in MySQL, a row that a trigger has restored counts once, and must meet a view's CHECK OPTION
			if holds, err := tg.completeRow(now, conv, touched); !holds || err != nil {
				return err
			}
			u.in.count(1, 0)
		}
		return u.in.afterRow(ctx, schema.OnUpdate, was, now)
	}
	if tg.cascadeTarget {
		c := change{was: was, now: now, rowID: rowIDOf(tg, old.handle)}
		if exists, err := tg.rebase(&c, u.set.touched); !exists || err != nil {
			return err
		}
		if old, err = tg.encode(c.was, c.rowID); err != nil {
			return err
		}
		now = c.now
	}
	if holds, err := tg.completeRow(now, u.in.maker.conv, touched); !holds || err != nil {
		return err
	}
	if skips, err := tg.skipsUnroutable(now); skips || err != nil {
		return err
	}
	e, err := tg.encode(now, rowIDOf(tg, old.handle))
	if err != nil {
		return err
	}
	hit, err := tg.findMoved(ctx, &old, &e)
	if err != nil {
		return err
	}
	if hit != nil {
		return tg.reportDuplicate(ctx, &old, &e, hit)
	}
	done, err := tg.tryChange(func() error { return tg.replace(ctx, &old, &e, nil) })
	if err != nil || !done {
		return err
	}
	u.in.count(2, 0)
	u.in.res.Changed++
	u.in.wrote(now, false)
	return u.in.afterRow(ctx, schema.OnUpdate, was, now)
}

// rowIDOf is the hidden or integer id in a handle.
func rowIDOf(tg *target, handle []byte) int64 {
	if tg.table.CommonHandle {
		return 0
	}
	return intHandle(handle)
}

// findMoved returns the row that has a key which a changed row wants.
func (tg *target) findMoved(ctx context.Context, old, now *EncodedRow) (*conflict, error) {
	known, err := newLookup(ctx, tg, []EncodedRow{*now})
	if err != nil {
		return nil, err
	}
	return known.find(now, old.Record.Key)
}
