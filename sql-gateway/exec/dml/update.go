package dml

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/internal/inline"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// updater changes the rows of one table.
type updater struct {
	tableRows
	set assignments
	res *Result
	// changing is the row that assignments are made to, now as it is by then, and from are the plan's rows of the chunk.
	changing matchedRow
	now      []datum.Datum
	from     rowBatch
	instants map[int]int // see planner.Plan.Instants
	inUTC    map[int]int // see bind.DMLTable.InUTC
	// exposed is set if a cascade may change a matched row before it is written. The UPDATE's own cascades cannot, unless they come
	// from another of its tables. alone is set if it has no other tables.
	exposed, alone bool
}

// Update runs UPDATE on the rows of its plan.
func Update(ctx context.Context, env *Env, stmt *ast.UpdateStmt, plan *planner.Plan) (*Result, error) {
	if stmt.IgnoreErr {
		env.Relax()
	}
	env.cascade = nil // that of an earlier attempt
	if err := checkTwice(plan.Tables); err != nil {
		return nil, err
	}
	res := newResult(env)
	before := env.WarningCount()
	one := place(env, func(r *Room) *[1]updater { return r.updater.New() })
	tables, rows := inline.Make(one[:], len(plan.Tables)), make([]*tableRows, len(plan.Tables))
	defer func() {
		for i := range tables {
			tables[i].done()
		}
	}()
	for i := range tables {
		if err := tables[i].begin(env, &plan.Tables[i], res, stmt.IgnoreErr, Joins(stmt)); err != nil {
			return nil, err
		}
		u := &tables[i]
		rows[i], u.instants, u.alone = &u.tableRows, plan.Instants, len(tables) == 1
		u.exposed = u.tg.cascadeTarget && (!u.alone || u.hasTriggers() || len(plan.Functions) > 0)
	}
	if u := &tables[0]; u.alone && u.exposed && stmt.Order == nil && !u.assignsHandle() {
		u.followScan(&plan.Tables[0], stmt.Where, stmt.Limit)
	}
	err := eachChunk(ctx, env, plan, rows, stmt, stmt.Order != nil, func(table int, rows []matchedRow, from rowBatch) error {
		return tables[table].change(ctx, rows, from)
	})
	for i := range tables {
		err = cmp.Or(err, tables[i].tg.raiseCounter(ctx))
	}
	if err != nil {
		return nil, err
	}
	return res.updated(env.WarningCount() - before), nil
}

// updated completes the result of an UPDATE.
func (r *Result) updated(warnings uint64) *Result {
	r.Affected = r.Changed
	if r.Matched == 1 && r.Changed == 1 && warnings == 0 {
		r.Info = "Rows matched: 1  Changed: 1  Warnings: 0"
	} else {
		r.Info = fmt.Sprintf("Rows matched: %d  Changed: %d  Warnings: %d", r.Matched, r.Changed, warnings)
	}
	return r
}

// Joins reports whether the rows that a change is about may come several times, each of which is to be changed once: those of
// an UPDATE or DELETE with several tables.
func Joins(stmt ast.StmtNode) bool {
	switch stmt := stmt.(type) {
	case *ast.UpdateStmt:
		_, single := stmt.TableRefs.TableRefs.Left.(*ast.TableSource)
		return !single || stmt.TableRefs.TableRefs.Right != nil
	case *ast.DeleteStmt:
		return stmt.IsMultiTable
	default:
		return false
	}
}

// checkTwice refuses to change a table under two names: the second change of a row would be made to what it was before the first.
func checkTwice(tables []bind.DMLTable) error {
	seen := map[int64]bool{}
	for _, t := range tables {
		if seen[t.Table.ID] {
			return notSupported("UPDATE of a table under two names")
		}
		seen[t.Table.ID] = true
	}
	return nil
}

// begin readies the updater for a statement.
func (u *updater) begin(env *Env, t *bind.DMLTable, res *Result, ignore, several bool) (err error) {
	if u.tableRows, err = newTableRows(env, t, res, several); err != nil {
		return err
	}
	tg := u.tg
	u.res, u.inUTC = res, t.InUTC
	u.set = assignments{
		tg: tg, conv: newConverter(env, env.Strict && !ignore), inputs: u,
		touched: tg.work.flags.alloc(len(tg.fields)), list: tg.work.assignments.alloc(len(t.Assign))[:0],
	}
	u.set.conv.Row, u.set.conv.AllowNull = 0, tg.triggers.fires(schema.Before, schema.OnUpdate)
	if err := tg.updateThroughView(t.CheckedView); err != nil {
		return err
	}
	for i := range t.Assign {
		if f := tg.fields[t.Assign[i].Column]; f.Generated != nil && !tg.overrideGenerated(f) {
			if !t.Assign[i].Default {
				return errorf(mysql.ErrBadGeneratedColumn, f.Name, tg.table.Name)
			}
			continue
		}
		a, err := plannedAssignment(env, &t.Assign[i])
		if err != nil {
			return err
		}
		u.set.add(a, t.First)
	}
	return nil
}

func (u *updater) hasTriggers() bool {
	return u.tg.triggers.fires(schema.Before, schema.OnUpdate) || u.tg.triggers.fires(schema.After, schema.OnUpdate)
}

func (u *updater) assignsHandle() bool {
	return slices.ContainsFunc(u.tg.handles, func(col int) bool { return u.set.touched[col] })
}

// done lets later statements have what this one does not need any more.
func (u *updater) done() {
	u.set.end() // its list is in the workspace
	u.tableRows.done()
}

// change is a row before and after.
type change struct {
	was, now []datum.Datum
	rowID    int64
	old, new EncodedRow
}

// change makes the changes of a chunk of rows.
func (u *updater) change(ctx context.Context, rows []matchedRow, from rowBatch) error {
	u.from = from
	rereads := u.exposed && u.alone // with several tables, all assignments read the rows as the join has found them
	if u.inUTC == nil && !rereads {
		u.set.precompute(from)
	}
	byRow := rereads || u.hasTriggers() ||
		slices.ContainsFunc(u.set.list, func(a assignment) bool { return a.expr.callsStoredFunction() })
	changes := u.tg.work.changes.alloc(len(rows))[:0]
	for _, r := range rows {
		if rereads {
			if matches, err := u.reread(&r); err != nil {
				return err
			} else if !matches {
				u.skipped++
				continue
			}
		}
		now, err := u.assigned(r)
		if err != nil {
			return err
		}
		u.res.Matched++
		c := change{was: r.row, now: now, rowID: r.rowID}
		if byRow {
			if err := u.updateRow(ctx, c); err != nil {
				return err
			}
			continue
		}
		if u.tg.sameRow(c.was, c.now) {
			if err := u.found(c.was, c.rowID); err != nil {
				return err
			}
			continue
		}
		u.tg.touch(c.now, u.set.touched)
		changes = append(changes, c)
	}
	return u.writeAll(ctx, changes, u.set.touched)
}

// reread brings a matched row up to date, and reports whether it is still to be changed.
func (u *updater) reread(r *matchedRow) (bool, error) {
	was := r.row
	now, changed, err := u.tg.latestRow(was, r.rowID)
	if err != nil || now == nil || !changed {
		return now != nil, err
	}
	if r.row, err = u.tg.inSessionZone(now); err != nil {
		return false, err
	}
	return u.stillMatches(was, now)
}

// assigned gives a row as the statement changes it.
func (u *updater) assigned(r matchedRow) ([]datum.Datum, error) {
	u.changing, u.now = r, u.tg.work.datums.alloc(len(r.row))
	copy(u.now, r.row)
	u.set.conv.Row++
	return u.now, u.set.apply(u.now, r.batchIdx, u.column)
}

// column is what an expression reads: a column of the row, its hidden id behind these, or one of another table.
func (u *updater) column(place int) datum.Datum {
	switch own := place - u.first; {
	case own >= 0 && own < len(u.now):
		return u.now[own]
	case own == len(u.now) && len(u.tg.handles) == 0:
		return datum.NewInt64(u.changing.rowID)
	}
	col, ok := u.inUTC[place]
	if !ok {
		return u.from.datum(u.changing.batchIdx, place)
	}
	d := u.now[col]
	if d.IsNull() {
		return d
	}
	utc, err := d.Time().UTC(u.tg.env.Location(), d.ComesAgain())
	if err != nil { // not a valid date, whose UNIX_TIMESTAMP is 0
		return datum.NewTime(0)
	}
	return datum.NewTime(utc)
}

// input implements timeInputs.
func (u *updater) input(place int) copiedTime {
	if own := place - u.first; own >= 0 && own < len(u.now) {
		return copiedTime{u.now[own], u.tg.fields[own].toUTC}
	} else if _, ok := u.instants[place]; ok {
		return withInstant(u.tg.env, u.instants, &u.from, u.changing.batchIdx, place)
	}
	return copiedTime{u.column(place), false}
}

// writeAll completes and writes changed rows. touched are the columns that have other values.
func (u *updater) writeAll(ctx context.Context, changes []change, touched []bool) (err error) {
	if u.exposed {
		if changes, err = u.rebaseAll(changes); err != nil {
			return err
		}
	}
	if changes, err = u.tg.completeChanges(changes, u.set.conv, touched); err != nil {
		return err
	}
	if changes, err = u.tg.dropUnroutableChanges(changes); err != nil {
		return err
	}
	for i := range changes {
		c := &changes[i]
		if c.old, err = u.tg.encodeOld(c.was, c.rowID); err == nil {
			c.new, err = u.tg.encode(c.now, c.rowID)
		}
		if err != nil {
			return err
		}
	}
	return u.write(ctx, changes)
}

// rebaseAll rebases changes, and drops those of rows that have been deleted.
func (u *updater) rebaseAll(changes []change) ([]change, error) {
	kept := changes[:0]
	for _, c := range changes {
		if exists, err := u.tg.rebase(&c, u.set.touched); err != nil {
			return nil, err
		} else if exists {
			kept = append(kept, c)
		}
	}
	return kept, nil
}

// touch sets the ON UPDATE CURRENT_TIMESTAMP columns that a statement does not name.
func (tg *target) touch(r []datum.Datum, named []bool) {
	for i, f := range tg.fields {
		if f.OnUpdateNow && !named[i] {
			r[i] = tg.now(f)
		}
	}
}

func (u *updater) write(ctx context.Context, changes []change) error {
	known, err := u.lookup(ctx, changes)
	if err != nil {
		return err
	}
	if u.tg.keys != nil {
		was, now := make([][]datum.Datum, len(changes)), make([][]datum.Datum, len(changes))
		for i := range changes {
			was[i], now[i] = changes[i].was, changes[i].now
		}
		if err := u.tg.prefetchReferences(ctx, was, now); err != nil {
			return err
		}
	}
	for i := range changes {
		c := &changes[i]
		if known != nil {
			hit, err := known.find(&c.new, c.old.Record.Key)
			if err != nil {
				return err
			}
			if hit != nil {
				if err := u.tg.reportDuplicate(ctx, &c.old, &c.new, hit); err != nil {
					return err
				}
				continue
			}
		}
		done, err := u.tg.tryChange(func() error { return u.tg.replace(ctx, &c.old, &c.new, nil) })
		if err != nil {
			return err
		}
		if done {
			u.res.Changed++
		}
	}
	return nil
}

// lookup reads the keys that rows move to; nil if no distinct key changes.
func (u *updater) lookup(ctx context.Context, changes []change) (*lookup, error) {
	var moved []EncodedRow
	for i := range changes {
		if movesKey(&changes[i]) {
			moved = append(moved, changes[i].new)
		}
	}
	if len(moved) == 0 {
		return nil, nil
	}
	return newLookup(ctx, u.tg, moved)
}

func movesKey(c *change) bool {
	if string(c.old.Record.Key) != string(c.new.Record.Key) {
		return true
	}
	for i, x := range c.new.Indexes {
		if x.Unique && string(x.Key) != string(c.old.Indexes[i].Key) {
			return true
		}
	}
	return addsUniqueElement(c.old.Postings, c.new.Postings)
}
