package load

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/storage/kvclient"
)

// A transaction of LOAD DATA ends with the chunk that brings it to so many rows or bytes: few enough bytes that one more
// chunk of usual rows leaves it within one request. In two phases the same rows cost about half as much again, and the
// commits, late by then, make the tables that were flushed meanwhile overlap.
const (
	flushRows  = 60_000
	flushBytes = kvclient.PrewriteBytesMax - 1<<20
)

// Options adjust how a load writes its rows.
type Options struct {
	// Staging, when not nil, lets the load fill an empty table out of sight.
	Staging *Staging
	// EndBatch, when not nil, is called instead of the commit of each batch but the last. All rows then stay in Env.Txn, which the
	// caller commits, unless a stage publishes them.
	EndBatch func() error
	// batchRows are after how many rows the load commits; 0: flushRows.
	batchRows uint64
}

// loader runs one LOAD DATA statement.
type loader struct {
	env      *dml.Env
	opts     Options
	handling ast.OnDuplicateKeyHandlingType
	table    *dml.Table
	builder  *dml.RowBuilder
	inserter *dml.Inserter   // nil in the loader of a part
	rows     [][]datum.Datum // of the chunk
	slab     []datum.Datum   // memory of rows
	seen     uint64          // records before the chunk
	staged   *stagedLoad     // nil: rows go to the transaction
	scan     *loadScanner
	text     loadText
	into     []loadColumn // by field
	assign   loadAssigner
	pending  uint64 // rows since the last flush
	// early are the rows up to the first flush: they may move to a stage then. decided: they have, or stay.
	early   []dml.EncodedRow
	decided bool
}

// loadColumn is where a field goes: a column or, if that is -1, a user variable.
type loadColumn struct{ column, variable int }

// Run reads r by the statement's FIELDS and LINES clauses. LOCAL works as IGNORE does: the sender cannot be asked again, so bad
// values and duplicates are warnings. With env.Flush the rows go in transactions of some 60,000 rows or 7 MiB: after an
// error those before it are committed, all of them up to some batch. But with opts.Staging an empty table gets all rows of a large file
// at once, or none, and so does any table with opts.EndBatch.
func Run(ctx context.Context, env *dml.Env, stmt *ast.LoadDataStmt, r io.Reader, opts Options) (*dml.Result, error) {
	own := *env // before newLoader adapts it: the loaders of parts do so, too
	l, err := newLoader(ctx, env, stmt, func() (loadText, error) { return newLoadText(r, stmt.Charset) })
	if err != nil {
		return nil, err
	}
	l.scan.held.Account = env.Runtime.Env().Memory.Values()
	defer l.scan.held.Release()
	handling := loadHandling(stmt)
	l.opts, l.handling, l.inserter = opts, handling, dml.NewInserter(l.builder, handling, opts.Staging != nil)
	before := env.WarningCount()
	if stmt.IgnoreLines != nil {
		if err := l.scan.skip(*stmt.IgnoreLines); err != nil {
			return nil, err
		}
	}
	err = l.run(ctx, &own, stmt)
	if err = cmp.Or(err, l.inserter.RaiseCounter(ctx)); err != nil {
		return nil, l.abandon(ctx, err)
	}
	res, counts, skipped := l.inserter.Result(), l.inserter.Counts(), uint64(0)
	if handling == ast.OnDuplicateKeyHandlingIgnore {
		skipped = counts.Duplicates
	}
	res.Info = fmt.Sprintf("Records: %d  Deleted: %d  Skipped: %d  Warnings: %d",
		counts.Rows, counts.Deleted, skipped, env.WarningCount()-before)
	return res, nil
}

func newLoader(ctx context.Context, env *dml.Env, stmt *ast.LoadDataStmt, open func() (loadText, error)) (*loader, error) {
	if stmt.Format != nil && !strings.EqualFold(*stmt.Format, "delimited data") {
		return nil, notSupported("LOAD DATA ... FORMAT " + *stmt.Format)
	}
	keep, err := keepsGenerated(stmt)
	if err != nil {
		return nil, err
	}
	table, err := dml.OpenLoadTable(env, stmt)
	if err != nil {
		return nil, err
	}
	lenient := Ignores(stmt)
	if lenient {
		env.Relax()
	}
	l := &loader{env: env, table: table, slab: make([]datum.Datum, 0, dml.ChunkRows*len(table.Fields))}
	columns, assigned := l.columns(table, stmt)
	if keep {
		l.keepStored(columns)
	}
	l.ignoreGenerated(table)
	if l.builder, err = dml.NewRowBuilder(ctx, table, columns, env.Strict && !lenient); err != nil {
		return nil, err
	}
	if l.text, err = open(); err != nil {
		return nil, err
	}
	if err := l.assign.setCollation(env.Plan.Vars, l.text.charsetName(stmt.Charset != nil)); err != nil {
		return nil, err
	}
	if err := l.assign.compile(table, l.builder, stmt, assigned); err != nil {
		return nil, err
	}
	format, err := loadFormatOf(stmt.FieldsInfo, stmt.LinesInfo, len(l.into))
	if err != nil {
		return nil, err
	}
	l.scan, l.assign.input = newLoadScanner(l.text, format), &l.text
	l.scan.fieldsMax = len(l.into) + 2 // enough to see that there are too many
	return l, nil
}

// Ignores reports whether a load turns errors into warnings, as it does with IGNORE, and with LOCAL but without REPLACE.
func Ignores(stmt *ast.LoadDataStmt) bool {
	return loadHandling(stmt) == ast.OnDuplicateKeyHandlingIgnore
}

func loadHandling(stmt *ast.LoadDataStmt) ast.OnDuplicateKeyHandlingType {
	switch {
	case stmt.OnDuplicate == ast.OnDuplicateKeyHandlingReplace:
		return ast.OnDuplicateKeyHandlingReplace
	case stmt.OnDuplicate == ast.OnDuplicateKeyHandlingIgnore || stmt.FileLocRef == ast.FileLocClient:
		return ast.OnDuplicateKeyHandlingIgnore
	}
	return ast.OnDuplicateKeyHandlingError
}

func notSupported(what string) error {
	return value.Errorf(value.CodeNotSupported, "This version of Scree doesn't yet support '%s'", what)
}

// columns assigns the fields to their columns and variables. It returns all columns that get values, and those of SET by
// themselves.
func (l *loader) columns(table *dml.Table, stmt *ast.LoadDataStmt) (named, assigned []int) {
	list, assigned := table.NamedColumns()
	for field, i := range list {
		if i < 0 {
			name := l.assign.nameOf(stmt.ColumnsAndUserVars[field].UserVar)
			l.into = append(l.into, loadColumn{-1, l.assign.variable(name)})
		} else {
			l.into, named = append(l.into, loadColumn{column: i}), append(named, i)
		}
	}
	for _, i := range assigned {
		if !slices.Contains(named, i) {
			named = append(named, i)
		}
	}
	return named, assigned
}

// ignoreGenerated lets the fields for generated columns pass, as MySQL does: files that SELECT ... INTO OUTFILE has written have them.
func (l *loader) ignoreGenerated(table *dml.Table) {
	for i, to := range l.into {
		if to.column >= 0 && table.Fields[to.column].Generated != nil && !l.assign.kept[to.column] {
			l.into[i] = loadColumn{-1, l.assign.variable(ignoredField)}
		}
	}
}

// run loads the file: the first chunk here, and the rest in parts where that can be done. own and stmt are for the loaders of those.
func (l *loader) run(ctx context.Context, own *dml.Env, stmt *ast.LoadDataStmt) error {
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
		if l.canLoadInParts() {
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
	return l.inserter.Abort(ctx, err)
}

// next starts a row of the chunk, with defaults in it.
func (l *loader) next() []datum.Datum {
	from := len(l.slab)
	l.slab = l.builder.AppendRow(l.slab)
	r := l.slab[from:len(l.slab):len(l.slab)]
	l.rows = append(l.rows, r)
	return r
}

// full reports whether the chunk has to be written before the next row.
func (l *loader) full() bool {
	endsEarly := l.table.HasTriggers || l.env.RowByRow || len(l.scan.arena) >= chunkBytes
	return len(l.rows) == dml.ChunkRows || endsEarly && len(l.rows) > 0
}

// flush writes the loader's own chunk and empties it.
func (l *loader) flush(ctx context.Context, end bool) error {
	rows := l.rows
	if len(rows) > 0 && !l.publishesEach() {
		l.assign.publish(l.env.Plan.Expr.Session)
	}
	l.rows, l.slab = l.rows[:0], l.slab[:0]
	return l.write(ctx, rows, nil, end)
}

// write writes a chunk, and commits if it is time to or at the end. keys is empty, or has the encoded form of rows.
func (l *loader) write(ctx context.Context, rows [][]datum.Datum, keys []dml.EncodedRow, end bool) error {
	l.pending += uint64(len(rows))
	l.seen += uint64(len(rows))
	if err := l.inserter.Write(ctx, rows, keys); err != nil {
		return err
	}
	if l.staged != nil {
		if end {
			return l.publish(ctx)
		}
		return ctx.Err()
	}
	if l.opts.Staging != nil && l.env.Flush != nil && !l.decided {
		l.early = append(l.early, l.inserter.Encoded()...)
	}
	if l.env.Flush == nil || !end && l.pending < cmp.Or(l.opts.batchRows, flushRows) && l.env.Txn.Bytes() < flushBytes {
		return ctx.Err()
	}
	l.pending = 0
	if !end && !l.decided {
		if err := l.startStage(ctx); err != nil || l.staged != nil {
			return err
		}
	}
	switch {
	case l.opts.EndBatch != nil && end:
		return ctx.Err()
	case l.opts.EndBatch != nil:
		return cmp.Or(l.opts.EndBatch(), overload.Checkpoint(ctx))
	}
	if err := l.inserter.Commit(ctx); err != nil || !end {
		return err
	}
	return l.inserter.Wait(ctx)
}

// record makes a row of a record.
func (l *loader) record(fields []loadField) error {
	conv := l.builder.Converter
	conv.Row = int(l.seen) + len(l.rows) + 1
	if conv.Row == 1 {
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
		if err := l.convertField(r, to, &fields[i]); err != nil {
			return err
		}
	}
	if l.hasExcess(fields) {
		if err := conv.Report(convert.NewError(mysql.ErrWarnTooManyRecords, conv.Row)); err != nil {
			return err
		}
	}
	if l.publishesEach() {
		l.assign.publish(l.env.Plan.Expr.Session)
	}
	return l.assign.run(r)
}

// publishesEach reports whether the session needs the fields of each record before SET, for that clause or for stored functions.
func (l *loader) publishesEach() bool {
	return l.env.RowByRow || slices.Contains(l.assign.inSession, true)
}

// hasExcess reports whether a record has too many fields. A separator at the end of the line does not count.
func (l *loader) hasExcess(fields []loadField) bool {
	more := fields[min(len(l.into), len(fields)):]
	return len(more) > 1 || len(more) == 1 && (more[0].null || len(more[0].text) > 0)
}

// convertField stores a field in r, or in its variable.
func (l *loader) convertField(r []datum.Datum, to loadColumn, from *loadField) error {
	if to.column >= 0 && quickField(l.table.Fields[to.column], &r[to.column], from) {
		return nil
	}
	return l.field(r, to, *from)
}

// quickField is Field.ParseFast for a field, which may be NULL.
func quickField(f *convert.Field, dst *datum.Datum, from *loadField) bool {
	if !from.null {
		return f.ParseFast(dst, from.text)
	}
	*dst = datum.Datum{}
	return !f.NotNull
}

// field converts what is not converted quickly.
func (l *loader) field(r []datum.Datum, to loadColumn, from loadField) (err error) {
	switch {
	case to.column < 0:
		l.assign.store(to.variable, from)
		return nil
	case from.null:
		return l.builder.Assign(r, to.column, datum.Datum{}, nil)
	}
	f := l.table.Fields[to.column]
	if err := l.text.check(f, from.text); err != nil {
		return err
	}
	if from.text, err = l.text.field(l.builder.Converter, f, from.text); err != nil {
		return err
	}
	return l.builder.Assign(r, to.column, datum.NewBytes(from.text), l.text.fieldType(f))
}

// checkReturn warns of a file whose lines end with \r\n where the statement has them end with \n. As in MySQL the \r belongs to
// the last field then, and text keeps it.
func (l *loader) checkReturn(fields []loadField) {
	last := len(fields) - 1
	if last >= len(l.into) || l.scan.escapesReturns ||
		string(l.scan.lineEnd) != "\n" || !bytes.HasSuffix(fields[last].text, []byte("\r")) {
		return
	}
	if to := l.into[last].column; to < 0 || l.table.Fields[to].Collator != nil {
		l.builder.Converter.Warnings.Add(value.Errorf(mysql.ErrUnknown,
			`The file's lines end with \r\n, and the last column keeps the \r: LINES TERMINATED BY '\r\n' leaves it out`))
	}
}

// missing fills the columns for which a record has no fields.
func (l *loader) missing(r []datum.Datum, rest []loadColumn) error {
	conv := l.builder.Converter
	for _, to := range rest {
		if to.column < 0 {
			l.assign.vars[to.variable] = datum.Datum{}
			continue
		}
		if err := conv.Report(convert.NewError(mysql.ErrWarnTooFewRecords, conv.Row)); err != nil {
			return err
		}
		if f := l.table.Fields[to.column]; f.NotNull && !f.HasImplicitDefault() {
			return conv.ReportNull(&f.Target)
		}
		r[to.column] = l.missingValue(to.column)
	}
	return nil
}

// missingValue is the value of a column for which a record has no field. As in MySQL it is not the DEFAULT, but the zero of the
// type, or NULL in a nullable column without a constant default.
func (l *loader) missingValue(offset int) datum.Datum {
	f := l.table.Fields[offset]
	constant := f.HasDefault && !f.DefaultNull && f.DefaultExpr == "" && f.DefaultGenerated == ""
	switch {
	case f.Type.Flag&column.FlagAutoIncr != 0 || !f.NotNull && !constant:
		return datum.Datum{}
	case f.Type.Tp == column.TypeTimestamp && f.NotNull:
		return l.table.Now(offset)
	case f.Type.Tp == column.TypeEnum:
		return datum.NewUint64(0)
	}
	return convert.ImplicitDefault(f)
}
