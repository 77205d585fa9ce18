package dml

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
)

// onDuplicate is what happens to a row whose key is taken.
type onDuplicate uint8

const (
	dupError onDuplicate = iota
	dupIgnore
	dupReplace
	dupUpdate
)

// ChunkRows is the number of rows that are numbered, looked up and written together.
const ChunkRows = 1024

// inserter writes rows of a statement chunk by chunk.
type inserter struct {
	env        *Env
	tg         *target
	maker      *rowMaker
	dup        onDuplicate
	update     *dupUpdater        // for dupUpdate
	inView     *exec.RowEvaluator // for dupReplace: finds a row in the view, once a row has needed it
	res        *Result
	rows       [][]datum.Datum // of the chunk
	source     [][]datum.Datum // for update: what it reads of the rows of a SELECT, for each of rows
	slab       []datum.Datum
	numbered   []bool                 // which of rows get their AUTO_INCREMENT value here
	unnumbered int                    // how many of those have yet to take it
	encoded    []EncodedRow           // of writeChecked, and of what may move to a stage
	ahead      []EncodedRow           // the keys of rows, if they were made before
	sink       func(EncodedRow) error // nil: rows go to the transaction
	retain     bool                   // writePlain fills encoded, too
	together   bool                   // rows have met others of the statement: it goes on without commits under way
	seen       uint64                 // rows so far
	copies     uint64                 // rows that met a duplicate
	gone       uint64                 // rows that REPLACE deleted
}

// newInserter expects about rows rows, 0 if that is not known.
func newInserter(env *Env, tg *target, maker *rowMaker, dup onDuplicate, rows int) *inserter {
	if rows == 0 || rows > ChunkRows {
		rows = ChunkRows
	}
	in := place(env, func(r *Room) *inserter { return r.inserter.New() })
	*in = inserter{env: env, tg: tg, maker: maker, dup: dup, res: newResult(env), slab: tg.work.datums.alloc(rows * len(tg.fields))[:0]}
	if rows <= workspaceRows {
		in.rows, in.numbered = tg.work.rows.alloc(rows)[:0], tg.work.flags.alloc(rows)[:0]
	}
	tg.trackPartitionDeltas(in.res)
	return in
}

// next starts a row of the chunk, with defaults in it.
func (in *inserter) next() []datum.Datum {
	from := len(in.slab)
	in.slab = in.maker.start(in.slab)
	r := in.slab[from:len(in.slab):len(in.slab)]
	in.rows = append(in.rows, r)
	return r
}

// full reports that the chunk has to be written before the next row.
func (in *inserter) full() bool {
	return len(in.rows) == ChunkRows || (in.tg.triggers != nil || in.maker.rowByRow) && len(in.rows) > 0
}

// write numbers, encodes and writes the chunk and empties it.
func (in *inserter) write(ctx context.Context) error {
	if len(in.rows) == 0 {
		return nil
	}
	given := uint64(len(in.rows))
	touched, err := in.beforeInsert(ctx)
	if err == nil {
		err = in.complete(touched)
	}
	if err == nil && len(in.rows) > 0 {
		err = in.writeRows(ctx)
	}
	in.seen += given
	in.rows, in.slab, in.source = in.rows[:0], in.slab[:0], in.source[:0]
	if in.env.Progress != nil {
		in.env.Progress(in.seen)
	}
	if err != nil {
		return err
	}
	return in.env.Txn.Relieve(ctx)
}

func (in *inserter) writeRows(ctx context.Context) error {
	in.numbered, in.unnumbered = in.numbered[:0], 0
	for _, r := range in.rows {
		wants := in.tg.autoInc >= 0 && in.tg.wantsNumber(r)
		if in.numbered = append(in.numbered, wants); wants {
			in.unnumbered++
		}
	}
	var err error
	if in.numbersLate() {
		err = in.numberProvisionally(ctx)
	} else if err = in.numberRows(ctx); err == nil {
		err = in.dropUnroutable()
	}
	if err != nil {
		return err
	}
	rowID := int64(0)
	if len(in.ahead) == 0 {
		if rowID, err = in.tg.rowIDs(ctx, len(in.rows)); err != nil {
			return err
		}
	}
	if in.sink != nil {
		return in.writeToSink(rowID)
	}
	if err := in.tg.prefetchReferences(ctx, nil, in.rows); err != nil {
		return err
	}
	if in.dup == dupError && !in.env.CheckNow && in.tg.triggers == nil {
		return in.writePlain(ctx, rowID)
	}
	return in.writeChecked(ctx, rowID)
}

// writePlain leaves the search for duplicates to the stores. But where a foreign key refuses a row, a duplicate before it is what the client
// has to be told of.
func (in *inserter) writePlain(ctx context.Context, rowID int64) error {
	start := in.env.Txn.Savepoint()
	in.encoded = in.encoded[:0]
	for i, r := range in.rows {
		e, err := in.encode(i, rowID)
		if err != nil {
			return err
		}
		if in.retain { // the first rows of a load move there
			in.encoded = append(in.encoded, e)
		}
		if err := in.tg.insert(ctx, &e); foreignKeyViolation(err) != nil {
			in.tg.keys.c.cache.rollbackTo(start)
			return in.writeChecked(ctx, rowID)
		} else if err != nil {
			return err
		}
		in.wrote(r, in.numbered[i])
	}
	in.count(uint64(len(in.rows)), int64(len(in.rows)))
	return in.env.Returning.add(in.tg, in.rows...)
}

// encode makes the keys of row i, unless they are there.
func (in *inserter) encode(i int, rowID int64) (EncodedRow, error) {
	if len(in.ahead) > 0 {
		return in.ahead[i], nil
	}
	return in.tg.encode(in.rows[i], rowID+int64(i))
}

// wrote notes what the client learns of the number in a row that was written; generated says that it was made here.
func (in *inserter) wrote(r []datum.Datum, generated bool) {
	if in.tg.autoInc < 0 {
		return
	}
	id := AutoIncrementValue(r[in.tg.autoInc])
	in.res.LastNumber = id
	if generated && in.res.LastInsertID == 0 {
		in.res.LastInsertID = id
	}
}

// AutoIncrementValue is the value of an AUTO_INCREMENT column in the 64 bits that clients are told.
func AutoIncrementValue(d datum.Datum) uint64 {
	switch d.Kind() {
	case datum.Float64:
		return uint64(int64(d.Float64()))
	case datum.Int64:
		return uint64(d.Int64())
	default:
		return d.Uint64()
	}
}

func (in *inserter) count(affected uint64, delta int64) {
	in.res.Affected += affected
	in.res.deltas()[in.tg.table.ID] += delta
}

// writeChecked looks up all keys of the chunk first.
func (in *inserter) writeChecked(ctx context.Context, rowID int64) error {
	rows := slices.Grow(in.encoded[:0], len(in.rows))[:len(in.rows)]
	in.encoded = rows
	late, unroutable := in.numbersLate(), false
	for i := range in.rows {
		var err error
		if rows[i], err = in.encode(i, rowID); late && noPartitionError(err) != nil {
			rows[i], unroutable = EncodedRow{}, true
		} else if err != nil {
			return err
		}
	}
	if unroutable {
		rows = slices.DeleteFunc(slices.Clone(rows), lacksKeys)
	}
	known, err := newLookup(ctx, in.tg, rows)
	if errors.Is(err, errUnsettled) {
		if err = in.settle(ctx); err == nil {
			known, err = newLookup(ctx, in.tg, rows)
		}
	}
	if err != nil {
		return err
	}
	for i := 0; i < len(in.rows) && err == nil; i++ {
		if late {
			err = in.writeInTurn(ctx, known, i, rowID)
		} else {
			err = in.writeRow(ctx, known, i, in.tg.put)
		}
	}
	return err
}

// flush commits what is buffered, in the background where that can be done and helps.
func (in *inserter) flush(ctx context.Context) error {
	in.tg.unsettled = in.env.Settle != nil
	if err := in.env.Flush(ctx); err != nil {
		return err
	}
	if in.together || in.tg.keys != nil { // rows may refer to those before
		return in.settle(ctx)
	}
	return nil
}

// settle makes all rows written so far visible to the transaction.
func (in *inserter) settle(ctx context.Context) error {
	if !in.tg.unsettled {
		return nil
	}
	if in.env.Txn.Len() > 0 {
		if err := in.env.Flush(ctx); err != nil {
			return err
		}
	}
	in.tg.unsettled, in.together = false, true
	return in.env.Settle(ctx)
}

// replacesInPlace reports whether MySQL runs REPLACE as an update of the conflicting row, and so counts no deletion if the rows are
// identical. It does so if the table has one unique key and no trigger or foreign key can observe the deletion.
func (tg *target) replacesInPlace() bool {
	unique := 0
	for _, index := range tg.table.Indexes {
		if index.Unique {
			unique++
		}
	}
	return unique == 1 && len(tg.table.ReferencedBy) == 0 &&
		!tg.triggers.fires(schema.Before, schema.OnDelete) && !tg.triggers.fires(schema.After, schema.OnDelete)
}

// writeRow writes row i of the chunk with put, or does what is to happen where its key is taken.
func (in *inserter) writeRow(ctx context.Context, known *lookup, i int, put func(context.Context, *EncodedRow) error) error {
	e, r, deleted := &in.encoded[i], in.rows[i], uint64(0)
	unchanged := false // REPLACE found an identical row
	for {
		c, err := known.find(e, nil)
		if err != nil {
			return err
		}
		if c == nil {
			break
		}
		dup := in.dup
		if in.collides(i, c) {
			dup = dupError
		}
		if dup == dupError || dup == dupIgnore { // the others change the row, and so lock it
			in.env.readDuplicate(c)
		}
		if refused, err := in.tg.violationBefore(ctx, nil, e, c.index); refused != nil || err != nil {
			return in.tg.errorOrWarn(refused, err)
		}
		switch dup {
		case dupError:
			return in.tg.duplicate(c.index, r)
		case dupIgnore:
			in.copies++
			if in.env.Constraints == nil { // otherwise the row is shared, as in InnoDB
				in.env.found(c.key)
			}
			if in.env.Skipped != nil {
				in.env.Skipped.Add(in.env.Txn, slices.Clone(c.taken))
			}
			in.env.Plan.Expr.Warnings.Add(in.tg.duplicate(c.index, r))
			return nil
		case dupUpdate:
			in.copies++
			in.readKeysBefore(i, c)
			var source []datum.Datum
			if len(in.source) > 0 {
				source = in.source[i]
			}
			return in.update.apply(ctx, known, c, r, source, in.numbered[i])
		}
		was, old, err := known.row(c)
		if err == nil {
			err = in.checkReplaceable(ctx, was, c.handle)
		}
		if err != nil {
			return err
		}
		unchanged = in.tg.replacesInPlace() && in.tg.sameRow(was, r)
		if _, err := in.tg.removeWithTriggers(ctx, &old, in.res, false); err != nil {
			return err
		}
		deleted++
	}
	done, err := in.tg.tryChange(func() error { return put(ctx, e) })
	if err != nil || !done {
		return err
	}
	if in.numbersLate() {
		if err := in.tg.noteInserted(ctx, positive(in.tg.fields[in.tg.autoInc], r[in.tg.autoInc])); err != nil {
			return err
		}
	}
	if unchanged {
		deleted = 0
	}
	in.copies += min(deleted, 1)
	in.gone += deleted
	in.count(1+deleted, 1)
	in.wrote(r, in.numbered[i])
	return in.afterRow(ctx, schema.OnInsert, nil, r)
}

// readKeysBefore passes the free unique keys of row i that precede its conflict to Env.Constraints. A row with one of them would be
// updated instead. No other row gets a generated AUTO_INCREMENT value.
func (in *inserter) readKeysBefore(i int, c *conflict) {
	e := &in.encoded[i]
	if in.env.Constraints == nil || c.index == -1 {
		return
	}
	if e.Record.Unique && !(in.numbered[i] && slices.Contains(in.tg.handles, in.tg.autoInc)) {
		in.env.readRow(e.Record.Key)
	}
	for _, index := range in.tg.order[1:] {
		if index == c.index {
			return
		}
		if x := e.Indexes[index]; x.Unique {
			in.env.readRow(x.Key)
		}
	}
}

// afterRow runs the AFTER triggers for a row that is now in the table, and passes it to the RETURNING clause.
func (in *inserter) afterRow(ctx context.Context, event string, was, now []datum.Datum) error {
	if err := in.tg.triggers.run(ctx, schema.After, event, was, now); err != nil {
		return err
	}
	return in.env.Returning.add(in.tg, now)
}

// Insert runs INSERT and REPLACE in all their forms. plan gives the rows of INSERT ... SELECT.
func Insert(ctx context.Context, env *Env, stmt *ast.InsertStmt, plan *planner.Plan) (*Result, error) {
	return insert(ctx, env, stmt, plan, nil)
}

// InsertBulk runs an INSERT or REPLACE whose rows were not parsed.
func InsertBulk(ctx context.Context, env *Env, stmt *BulkInsert) (*Result, error) {
	return insert(ctx, env, stmt.InsertStmt, nil, &stmt.Values)
}

// insert takes the rows from plan or values, where one of them is not nil.
func insert(ctx context.Context, env *Env, stmt *ast.InsertStmt, plan *planner.Plan, values *ValueList) (*Result, error) {
	env.cascade = nil // that of an earlier attempt
	if stmt.IgnoreErr {
		env.Relax()
	}
	tg, err := insertTarget(env, stmt)
	if err != nil {
		return nil, err
	}
	if plan == nil && values == nil {
		tg.useWorkspace()
		defer tg.done()
	}
	if tg.bound.View != nil { // expressions are kept by the base table, which does not tell what their names mean
		env.Kept = nil
	}
	columns, rows := tg.bound.Columns, len(stmt.Lists)
	if values != nil {
		rows = values.rows
	}
	conv := newConverter(env, env.Strict && !stmt.IgnoreErr)
	conv.SingleRow = rows == 1 && plan == nil && !stmt.IgnoreErr
	maker, err := newRowMaker(ctx, tg, tg.deferNullChecks(conv), columns)
	if err != nil {
		return nil, err
	}
	in := newInserter(env, tg, maker, handlingOf(stmt), rows)
	defer in.end()
	if in.dup == dupUpdate && stmt.Select == nil {
		if in.update, err = newDupUpdater(ctx, in, stmt, nil); err != nil {
			return nil, err
		}
	}
	switch {
	case plan != nil:
		err = in.fromPlan(ctx, stmt, plan)
	case values != nil:
		err = in.fromText(ctx, *values)
	default:
		err = in.fromValues(ctx, stmt.Lists)
	}
	if err = cmp.Or(err, tg.raiseCounter(ctx)); err == nil {
		err = env.Returning.finish()
	}
	if err != nil {
		return nil, err
	}
	if plan != nil || rows > 1 {
		in.res.Info = fmt.Sprintf("Records: %d  Duplicates: %d  Warnings: %d", in.seen, in.copies, env.WarningCount())
	}
	return in.res, nil
}

// end lets later executions have what this one has compiled.
func (in *inserter) end() {
	in.maker.eval.end()
	if in.update != nil {
		in.update.eval.end()
	}
}

func handlingOf(stmt *ast.InsertStmt) onDuplicate {
	switch {
	case stmt.IsReplace:
		return dupReplace
	case len(stmt.OnDuplicate) > 0:
		return dupUpdate
	case stmt.IgnoreErr:
		return dupIgnore
	}
	return dupError
}

// insertTarget compiles the table that gets the rows.
func insertTarget(env *Env, stmt *ast.InsertStmt) (*target, error) {
	bound, err := bind.InsertTarget(env.Plan, stmt)
	if err == nil {
		err = env.checkWritable(bound.Table)
	}
	if err != nil {
		return nil, err
	}
	tg, err := newBoundTarget(env, bound)
	if err != nil {
		return nil, err
	}
	return tg, tg.selectPartitions(stmt.PartitionNames)
}

func (in *inserter) fromValues(ctx context.Context, lists [][]ast.ExprNode) error {
	for i, exprs := range lists {
		if err := in.maker.list(in.next(), exprs, i+1); err != nil {
			return err
		}
		if in.full() {
			if err := in.write(ctx); err != nil {
				return err
			}
		}
	}
	return in.write(ctx)
}
