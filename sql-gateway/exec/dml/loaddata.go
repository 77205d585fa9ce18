package dml

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/storage/kvclient"
)

// A transaction of LOAD DATA ends with the chunk that brings it to so many rows or bytes: few enough bytes that one more
// chunk of usual rows leaves it within one request. In two phases the same rows cost about half as much again, and the
// commits, late by then, make the tables that were flushed meanwhile overlap.
const (
	flushRows  = 60_000
	flushBytes = kvclient.PrewriteBytesMax - 1<<20
)

// loader runs one LOAD DATA statement.
type loader struct {
	*inserter
	scan    *loadScanner
	text    loadText
	into    []loadColumn // by field
	assign  loadAssigner
	pending uint64 // rows since the last flush
	// early are the rows up to the first flush: they may move to a stage then. decided: they have, or stay.
	early   []encoded
	decided bool
}

// loadColumn is where a field goes: a column or, if that is -1, a user variable.
type loadColumn struct{ column, variable int }

// LoadData reads r by the statement's FIELDS and LINES clauses. LOCAL works as IGNORE does: the sender cannot be asked again, so bad
// values and duplicates are warnings. With env.Flush the rows go in transactions of some 60,000 rows or 7 MiB: after an
// error those before it are committed, all of them up to some batch. But with env.Staging an empty table gets all rows of a large file
// at once, or none.
func LoadData(ctx context.Context, env *Env, stmt *ast.LoadDataStmt, r io.Reader) (*Result, error) {
	own := *env // before newLoader adapts it: the loaders of parts do so, too
	l, err := newLoader(ctx, env, stmt, r)
	if err != nil {
		return nil, err
	}
	before := env.warnings()
	if stmt.IgnoreLines != nil {
		if err := l.scan.skip(*stmt.IgnoreLines); err != nil {
			return nil, err
		}
	}
	if err := l.run(ctx, &own, stmt); err != nil {
		return nil, l.abandon(ctx, err)
	}
	skipped := uint64(0)
	if l.dup == dupIgnore {
		skipped = l.copies
	}
	l.res.Info = fmt.Sprintf("Records: %d  Deleted: %d  Skipped: %d  Warnings: %d", l.seen, l.gone, skipped, env.warnings()-before)
	return l.res, nil
}

func newLoader(ctx context.Context, env *Env, stmt *ast.LoadDataStmt, r io.Reader) (*loader, error) {
	if stmt.Format != nil && !strings.EqualFold(*stmt.Format, "delimited data") {
		return nil, notSupported("LOAD DATA ... FORMAT " + *stmt.Format)
	}
	if len(stmt.Options) > 0 {
		return nil, notSupported("LOAD DATA ... WITH")
	}
	tg, stmt, err := loadTarget(env, stmt)
	if err != nil {
		return nil, err
	}
	dup := loadHandling(stmt)
	lenient := dup == dupIgnore || stmt.FileLocRef == ast.FileLocClient
	if lenient {
		env.relax()
	}
	l := &loader{}
	columns, assigned, err := l.columns(tg, stmt)
	if err != nil {
		return nil, err
	}
	maker, err := newRowMaker(ctx, tg, tg.inserted(newConverter(env, env.Strict && !lenient)), columns)
	if err != nil {
		return nil, err
	}
	if err := l.assign.compile(maker, stmt.ColumnAssignments, assigned); err != nil {
		return nil, err
	}
	format, err := loadFormatOf(stmt.FieldsInfo, stmt.LinesInfo, len(l.into))
	if err != nil {
		return nil, err
	}
	if l.text, err = newLoadText(r, stmt.Charset); err != nil {
		return nil, err
	}
	l.scan = newLoadScanner(l.text, format)
	l.inserter = newInserter(env, tg, maker, dup, 0)
	l.together = dup == dupError // a duplicate of a row whose commit is under way would look like a conflict
	return l, nil
}

func loadHandling(stmt *ast.LoadDataStmt) onDuplicate {
	switch {
	case stmt.OnDuplicate == ast.OnDuplicateKeyHandlingReplace:
		return dupReplace
	case stmt.OnDuplicate == ast.OnDuplicateKeyHandlingIgnore || stmt.FileLocRef == ast.FileLocClient:
		return dupIgnore
	}
	return dupError
}

// columns resolves the list of columns and variables, and those that SET names. It returns all columns that get values, and those
// of SET by themselves.
func (l *loader) columns(tg *target, stmt *ast.LoadDataStmt) (named, assigned []int, err error) {
	find := func(name string) (int, error) {
		if i := tg.columnByName(name); i >= 0 {
			return i, nil
		}
		return -1, errorf(mysql.ErrBadField, name, "field list")
	}
	for _, c := range stmt.ColumnsAndUserVars {
		if c.ColumnName == nil {
			l.into = append(l.into, loadColumn{-1, l.assign.variable(c.UserVar.Name)})
			continue
		}
		i, err := find(c.ColumnName.Name.O)
		if err != nil {
			return nil, nil, err
		}
		l.into, named = append(l.into, loadColumn{column: i}), append(named, i)
	}
	if len(l.into) == 0 {
		for _, i := range tg.table.Listed() {
			l.into, named = append(l.into, loadColumn{column: i}), append(named, i)
		}
	}
	l.ignoreGenerated(tg)
	for _, a := range stmt.ColumnAssignments {
		i, err := find(a.Column.Name.O)
		if err != nil {
			return nil, nil, err
		}
		named, assigned = appendNew(named, i), append(assigned, i)
	}
	return named, assigned, nil
}

// ignoreGenerated lets the fields for generated columns pass, as MySQL does: files that SELECT ... INTO OUTFILE has written have them.
func (l *loader) ignoreGenerated(tg *target) {
	for i, to := range l.into {
		if to.column >= 0 && tg.fields[to.column].Generated != nil {
			l.into[i] = loadColumn{-1, l.assign.variable("generated column")}
		}
	}
}

func appendNew(list []int, v int) []int {
	for _, x := range list {
		if x == v {
			return list
		}
	}
	return append(list, v)
}

// run loads the file: the first chunk here, and the rest in parts where that can be done. own and stmt are for the loaders of those.
func (l *loader) run(ctx context.Context, own *Env, stmt *ast.LoadDataStmt) error {
	for {
		fields, err := l.scan.next()
		if errors.Is(err, io.EOF) {
			return l.flush(ctx, true)
		}
		if err != nil {
			return err
		}
		if err := l.record(fields); err != nil {
			return err
		}
		if !l.full() {
			continue
		}
		if err := l.flush(ctx, false); err != nil {
			return err
		}
		l.scan.release()
		if l.divisible() {
			return l.runParts(ctx, own, stmt)
		}
	}
}

// abandon waits for the commit under way, so that nothing is written behind the back of the caller. It returns err, or the
// commit's error, which is about rows before those of err. Rows that are in a stage are gone.
func (l *loader) abandon(ctx context.Context, err error) error {
	if l.staged != nil {
		if failed := l.staged.close(ctx, false); failed != nil {
			return errors.Join(err, failed)
		}
		return err
	}
	if !l.tg.unsettled {
		return err
	}
	l.tg.unsettled = false
	if earlier := l.env.Settle(ctx); earlier != nil && ctx.Err() == nil {
		return earlier
	}
	return err
}

// flush writes the chunk, and commits if it is time to or at the end.
func (l *loader) flush(ctx context.Context, end bool) error {
	l.pending += uint64(len(l.rows))
	if err := l.write(ctx); err != nil {
		return err
	}
	if l.staged != nil {
		if end {
			return l.publish(ctx)
		}
		return ctx.Err()
	}
	if l.env.Staging != nil && !l.decided {
		l.early = append(l.early, l.encoded...)
	}
	if l.env.Flush == nil || !end && l.pending < cmp.Or(l.env.batchRows, flushRows) && l.env.Txn.Bytes() < flushBytes {
		return ctx.Err()
	}
	l.pending = 0
	if !end && !l.decided {
		if err := l.startStage(ctx); err != nil || l.staged != nil {
			return err
		}
	}
	if err := l.inserter.flush(ctx); err != nil || !end {
		return err
	}
	return l.settle(ctx)
}

// record makes a row of a record.
func (l *loader) record(fields []loadField) error {
	conv := l.maker.conv
	conv.row = int(l.seen) + len(l.rows) + 1
	if conv.row == 1 {
		l.checkReturn(fields)
	}
	r := l.next()
	for i, to := range l.into {
		if i >= len(fields) {
			if err := l.missing(r, l.into[i:]); err != nil {
				return err
			}
			break
		}
		if to.column >= 0 && l.tg.fields[to.column].quickField(&r[to.column], &fields[i]) {
			continue
		}
		if err := l.field(r, to, fields[i]); err != nil {
			return err
		}
	}
	if more := fields[min(len(l.into), len(fields)):]; len(more) > 1 || len(more) == 1 && (more[0].null || len(more[0].text) > 0) { // a separator may end the line
		if err := conv.bad(errorf(mysql.ErrWarnTooManyRecords, conv.row)); err != nil {
			return err
		}
	}
	return l.assign.run(r)
}

// field converts what is not converted quickly.
func (l *loader) field(r []datum.Datum, to loadColumn, from loadField) (err error) {
	switch {
	case to.column < 0 && from.null:
		l.assign.vars[to.variable] = datum.Datum{}
		return nil
	case to.column < 0:
		l.assign.vars[to.variable] = datum.NewBytes(from.text)
		return nil
	case from.null:
		return l.maker.assign(r, to.column, datum.Datum{}, nil)
	}
	if from.text, err = l.text.field(l.maker.conv, l.tg.fields[to.column], from.text); err != nil {
		return err
	}
	return l.maker.assign(r, to.column, datum.NewBytes(from.text), nil)
}

// checkReturn warns of a file whose lines end with \r\n where the statement has them end with \n. As in MySQL the \r belongs to
// the last field then, and text keeps it.
func (l *loader) checkReturn(fields []loadField) {
	last := len(fields) - 1
	if last >= len(l.into) || string(l.scan.lineEnd) != "\n" || !bytes.HasSuffix(fields[last].text, []byte("\r")) {
		return
	}
	if to := l.into[last].column; to < 0 || l.tg.fields[to].coll != nil {
		l.maker.conv.warn.Add(value.Errorf(mysql.ErrUnknown,
			`The file's lines end with \r\n, and the last column keeps the \r: LINES TERMINATED BY '\r\n' leaves it out`))
	}
}

// missing fills the columns for which a record has no fields.
func (l *loader) missing(r []datum.Datum, rest []loadColumn) error {
	conv := l.maker.conv
	for _, to := range rest {
		if to.column < 0 {
			l.assign.vars[to.variable] = datum.Datum{}
			continue
		}
		if err := conv.bad(errorf(mysql.ErrWarnTooFewRecords, conv.row)); err != nil {
			return err
		}
		r[to.column] = l.tg.missingValue(l.tg.fields[to.column])
	}
	return nil
}

// missingValue is the value of a column for which a record has no field. As in MySQL it is not the DEFAULT, but the zero of the
// type, or NULL in a nullable column without a constant default.
func (tg *target) missingValue(f *field) datum.Datum {
	constant := f.HasDefault && !f.DefaultNull && f.DefaultExpr == "" && f.DefaultGenerated == ""
	switch {
	case f.ft.Flag&column.FlagAutoIncr != 0 || !f.notNull && !constant:
		return datum.Datum{}
	case f.ft.Tp == column.TypeTimestamp && f.notNull:
		return tg.now(f)
	case f.ft.Tp == column.TypeEnum:
		return datum.NewUint64(0)
	}
	return implicitDefault(f)
}
