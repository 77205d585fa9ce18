package dml

import (
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// tableExprs evaluates the expressions in a table's definition: expression defaults, generated columns and CHECK constraints.
// Evaluation is vectorized over a chunk of rows.
type tableExprs struct {
	tg *target
	// computed holds the expression defaults and generated columns, in column order. Each may read the earlier ones.
	computed []*tableExpr
	// virtual holds the virtual generated columns again, with session-independent settings. See computeVirtual.
	virtual []*tableExpr
	indexed bool         // some virtual column is indexed
	checks  []*tableExpr // one per CHECK constraint; nil if it is NOT ENFORCED
	views   []*viewCheck
}

// tableExpr is one expression of a table's definition.
type tableExpr struct {
	*bind.RowExpr      // nil for a default until a row needs it
	column        int  // the column that it computes
	utc           bool // reads TIMESTAMPs in UTC
	zoned         bool // a virtual column whose value may depend on the session's time zone
	ctx           *expr.Context
	compiled      expr.Expr
	build         []*column.Builder
	allRows       bool // a default that applies to all rows of the statement
}

func newTableExprs(tg *target) (*tableExprs, error) {
	exprs, err := bind.TableExprs(tg.table)
	if err != nil {
		return nil, err
	}
	te := &tableExprs{tg: tg}
	ctx, same := tg.env.Plan.Expr, sessionIndependent(tg.env.Plan.Expr)
	if tg.env.Replicates {
		ctx = same
	}
	for i, f := range tg.fields {
		if f.Generated == nil && f.DefaultGenerated == "" {
			continue
		}
		r := &tableExpr{RowExpr: exprs.Generated[i], column: i, ctx: ctx}
		te.computed = append(te.computed, r)
		if f.IsVirtual() {
			r.zoned = tg.env.Location() != time.UTC && (r.Typed.DependsOnZone() || te.readsZoned(r))
			te.virtual = append(te.virtual, &tableExpr{RowExpr: exprs.Generated[i], column: i, ctx: same, utc: true})
			te.indexed = te.indexed || tg.table.IsKeyPart(i)
		}
	}
	for i, c := range tg.table.Checks {
		if c.Idle {
			te.checks = append(te.checks, nil)
		} else {
			te.checks = append(te.checks, &tableExpr{RowExpr: exprs.Checks[i], ctx: ctx})
		}
	}
	return te, nil
}

// readsZoned reports whether r reads a virtual column that depends on the time zone.
func (te *tableExprs) readsZoned(r *tableExpr) bool {
	return slices.ContainsFunc(te.computed, func(o *tableExpr) bool { return o.zoned && slices.Contains(r.Reads, o.column) })
}

// sessionIndependent returns a copy of ctx with fixed settings, so that an expression has the same value in every session.
func sessionIndependent(ctx *expr.Context) *expr.Context {
	out := *ctx
	out.Flags = dag.FlagIgnoreTruncate | dag.FlagOverflowAsWarning | dag.FlagDivideByZeroAsWarning
	out.SQLMode, out.Location, out.DivPrecisionIncrement, out.Warnings = 0, time.UTC, 0, nil
	return &out
}

// eval evaluates r for rows. The result is valid until the next call.
func (te *tableExprs) eval(r *tableExpr, rows [][]datum.Datum) (arrow.Array, error) {
	if r.compiled == nil {
		if err := te.compile(r); err != nil {
			return nil, err
		}
	}
	b := column.Batch{Rows: len(rows), Cols: make([]arrow.Array, len(r.Reads))}
	for i, col := range r.Reads {
		r.build[i].Reset()
		for _, row := range rows {
			d := row[col]
			if f := te.tg.fields[col]; r.utc && f.toUTC {
				var err error
				if d, err = te.tg.stored(f, d); err != nil {
					return nil, err
				}
			}
			if err := d.AppendTo(r.build[i]); err != nil {
				return nil, err
			}
		}
		b.Cols[i] = r.build[i].Array()
	}
	return r.compiled.Eval(b)
}

func (te *tableExprs) compile(r *tableExpr) (err error) {
	if r.RowExpr == nil {
		if r.RowExpr, err = bind.DefaultExpr(te.tg.env.Plan, te.tg.table, te.tg.fields[r.column].Column); err != nil {
			return err
		}
	}
	types := make([]*tipb.FieldType, len(r.Reads))
	for i, col := range r.Reads {
		types[i] = te.tg.fields[col].ft
		r.build = append(r.build, column.NewBuilder(types[i], 1))
	}
	r.compiled, err = expr.Compile(r.Expr, types, r.ctx)
	return err
}

// fill evaluates r for rows and stores the results in its column.
func (te *tableExprs) fill(r *tableExpr, rows [][]datum.Datum, conv *convert.Converter) error {
	if len(rows) == 0 {
		return nil
	}
	values, err := te.eval(r, rows)
	if err != nil {
		return err
	}
	ft, first := r.compiled.Type(), conv.Row
	defer func() { conv.Row = first }()
	for i, row := range rows {
		conv.Row = max(first-len(rows)+1, 1) + i
		if row[r.column], err = conv.Convert(&te.tg.fields[r.column].Field, datum.FromColumn(values, i, ft), ft); err != nil {
			return err
		}
		row[r.column] = row[r.column].Clone()
	}
	return nil
}

// exprFor returns the expression of a column with an expression default.
func (te *tableExprs) exprFor(column int) *tableExpr {
	return te.computed[slices.IndexFunc(te.computed, func(r *tableExpr) bool { return r.column == column })]
}

// setDefault sets a column of r to its default. An expression default reads the current values of r.
func (tg *target) setDefault(r []datum.Datum, column int, conv *convert.Converter) (err error) {
	f := tg.fields[column]
	if f.DefaultGenerated != "" {
		return tg.rules.fill(tg.rules.exprFor(column), [][]datum.Datum{r}, conv)
	}
	r[column], err = tg.defaultValue(conv, f)
	return err
}

// computeColumns fills in the generated columns of rows. For an update, touched marks the assigned columns, and generated columns
// that do not depend on them are kept. For new rows touched is nil, and expression defaults are filled in too. conv.Row is the
// number of the last row.
func (te *tableExprs) computeColumns(rows [][]datum.Datum, conv *convert.Converter, touched []bool) error {
	if te.tg.env.Replicates {
		lenient := *conv
		lenient.Strict, conv = false, &lenient
	}
	changed := slices.Clone(touched)
	for _, r := range te.computed {
		generated := te.tg.fields[r.column].Generated != nil
		needed := touched == nil && (generated || r.allRows) || touched != nil && generated && te.readsChanged(r, changed)
		if !needed && !r.zoned { // rows read from the table have their virtual columns computed in UTC
			continue
		}
		if err := te.fill(r, rows, conv); err != nil {
			return err
		}
		if touched != nil && needed {
			changed[r.column] = true
		}
	}
	return nil
}

func (te *tableExprs) readsChanged(r *tableExpr, changed []bool) bool {
	return slices.ContainsFunc(r.Reads, func(col int) bool { return changed[col] || te.tg.fields[col].OnUpdateNow })
}

// apply computes the generated columns of new or updated rows and checks the constraints, before the rows are encoded. It returns
// the positions of the rows that IGNORE skips.
func (te *tableExprs) apply(rows [][]datum.Datum, conv *convert.Converter, touched []bool) (bad []int, err error) {
	if err := te.checkUniqueZones(touched); err != nil {
		return nil, err
	}
	if conv.AllowNull { // the triggers that might have replaced a NULL have run
		conv = new(*conv)
		conv.AllowNull = false
	}
	if err := te.computeColumns(rows, conv, touched); err != nil {
		return nil, err
	}
	if bad, err = te.checkConstraints(rows); err != nil || !te.indexed {
		return bad, err
	}
	return bad, te.tg.computeVirtual(rows...)
}

// inSessionZone returns row as expressions and triggers must see it: with its virtual columns computed in the session's time zone
// instead of UTC. It returns a copy if any column depends on the zone.
func (tg *target) inSessionZone(row []datum.Datum) ([]datum.Datum, error) {
	if row == nil || tg.rules == nil || !slices.ContainsFunc(tg.rules.computed, func(r *tableExpr) bool { return r.zoned }) {
		return row, nil
	}
	rows, conv := [][]datum.Datum{slices.Clone(row)}, newConverter(tg.env, false)
	conv.Warnings = nil
	for _, r := range tg.rules.computed {
		if r.zoned {
			if err := tg.rules.fill(r, rows, conv); err != nil {
				return nil, err
			}
		}
	}
	return rows[0], nil
}

// computeVirtual sets the virtual columns of rows to the values that indexes store. These do not depend on the session's time zone
// or sql_mode, so that any session can find a row's index entries.
func (tg *target) computeVirtual(rows ...[]datum.Datum) error {
	if tg.rules == nil || len(tg.rules.virtual) == 0 {
		return nil
	}
	conv := newConverter(tg.env, false)
	conv.Warnings, conv.Mode, conv.Location = nil, value.TimeMode{}, time.UTC
	for _, r := range tg.rules.virtual {
		if err := tg.rules.fill(r, rows, conv); err != nil {
			return err
		}
	}
	return nil
}

// checkConstraints returns the positions of the rows that violate a CHECK constraint or a view's CHECK OPTION. Without IGNORE, the
// first violation is an error.
func (te *tableExprs) checkConstraints(rows [][]datum.Datum) (bad []int, err error) {
	for i, r := range te.checks {
		if r == nil || len(rows) == 0 {
			continue
		}
		holds, err := te.eval(r, rows)
		if err != nil {
			return nil, err
		}
		ft := r.compiled.Type()
		for k := range rows {
			d := datum.FromColumn(holds, k, ft)
			if d.IsNull() || d.Int64() != 0 || slices.Contains(bad, k) {
				continue
			}
			violated := value.Errorf(codeCheckViolated, "Check constraint '%s' is violated.", te.tg.table.Checks[i].Name)
			if !te.tg.env.ignores {
				return nil, violated
			}
			te.tg.env.Plan.Expr.Warnings.Add(violated)
			bad = append(bad, k)
		}
	}
	return te.checkViews(rows, bad)
}

// MySQL and MariaDB error codes that the parser does not define.
const (
	codeCheckViolated = 3819
	codeDefaultOf     = 3773
	codeValueIgnored  = 1906
)

var errDefaultOf = value.Errorf(codeDefaultOf, "DEFAULT function cannot be used with default value expressions")

// rejectGenerated returns error 3105 if any of columns is generated. Outside strict mode it adds a warning instead and INSERT
// ignores the value, because MariaDB's dumps contain such values.
func (tg *target) rejectGenerated(columns ...int) error {
	for _, c := range columns {
		f := tg.fields[c]
		switch {
		case f.Generated == nil:
		case tg.env.Strict:
			return errorf(mysql.ErrBadGeneratedColumn, f.Name, tg.table.Name)
		default:
			tg.env.Plan.Expr.Warnings.Add(value.Errorf(codeValueIgnored,
				"The value specified for generated column '%s' in table '%s' has been ignored", f.Name, tg.table.Name))
		}
	}
	return nil
}

// overrideGenerated reports whether the statement may assign to the generated column f. If so, it no longer computes the column.
func (tg *target) overrideGenerated(f *field) bool {
	if !tg.env.Replicates || f.IsVirtual() {
		return false
	}
	tg.rules.computed = slices.DeleteFunc(tg.rules.computed, func(r *tableExpr) bool { return r.column == f.Offset })
	return true
}

// isComputed reports whether the column is generated or has an expression default.
func (f *field) isComputed() bool { return f.Generated != nil || f.DefaultGenerated != "" }

// requireDefault calls rejectGenerated unless e is DEFAULT, the only value that a statement may assign to a generated column.
func (tg *target) requireDefault(f *field, e ast.ExprNode) error {
	if d, ok := e.(*ast.DefaultExpr); ok && (d.Name == nil || strings.EqualFold(d.Name.Name.O, f.Name)) {
		return nil
	}
	return tg.rejectGenerated(f.Offset)
}

// recompute recomputes the generated columns of a row that a cascade has changed. touched marks the assigned columns.
func (tg *target) recompute(row []datum.Datum, touched []bool) error {
	if tg.rules == nil {
		return nil
	}
	rows, conv := [][]datum.Datum{row}, newConverter(tg.env, tg.env.Strict && !tg.env.ignores)
	if err := tg.computeVirtual(row); err != nil { // stored columns may read them
		return err
	}
	if err := tg.rules.computeColumns(rows, conv, touched); err != nil || !tg.rules.indexed {
		return err
	}
	return tg.computeVirtual(rows...)
}

// completeChanges computes the generated columns of an UPDATE's rows and checks the constraints. It returns the changes that IGNORE
// does not skip.
func (tg *target) completeChanges(changes []change, conv *convert.Converter, touched []bool) ([]change, error) {
	if tg.rules == nil || len(changes) == 0 {
		return changes, nil
	}
	was, now := make([][]datum.Datum, len(changes)), make([][]datum.Datum, len(changes))
	for i, c := range changes {
		was[i], now[i] = c.was, c.now
	}
	if err := tg.computeVirtual(was...); err != nil {
		return nil, err
	}
	for _, r := range tg.rules.virtual {
		for i := range now {
			now[i][r.column] = was[i][r.column]
		}
	}
	bad, err := tg.rules.apply(now, conv, touched)
	return dropAt(changes, bad), err
}

// dropAt removes the elements at the given positions.
func dropAt[T any](list []T, positions []int) []T {
	if len(positions) == 0 {
		return list
	}
	i := -1
	return slices.DeleteFunc(list, func(T) bool { i++; return slices.Contains(positions, i) })
}

// completeRow is completeChanges for one row. ok is false if the row violates a constraint and IGNORE skips it.
func (tg *target) completeRow(r []datum.Datum, conv *convert.Converter, touched []bool) (ok bool, err error) {
	if tg.rules == nil {
		return true, nil
	}
	bad, err := tg.rules.apply([][]datum.Datum{r}, conv, touched)
	return len(bad) == 0, err
}

// complete computes the generated columns of the chunk, checks the constraints, and drops the rows that IGNORE skips. touched marks
// the columns that triggers may have changed, or is nil.
func (in *inserter) complete(touched []bool) error {
	if in.tg.rules == nil {
		return nil
	}
	bad, err := in.tg.rules.apply(in.rows, in.maker.conv, touched)
	if err != nil || len(bad) == 0 {
		return err
	}
	in.rows = dropAt(in.rows, bad)
	if len(in.source) > 0 {
		in.source = dropAt(in.source, bad)
	}
	in.copies += uint64(len(bad))
	return nil
}

// startWithDefaults initializes the columns that the statement names with their defaults too, because an expression default may
// read them before they are assigned.
func (m *rowMaker) startWithDefaults() error {
	if m.tg.rules == nil {
		return nil
	}
	for i, f := range m.tg.fields {
		if !m.isNamed[i] {
			continue
		}
		var err error
		if m.defaults[i], err = m.tg.provisionalValue(m.conv, f); err != nil {
			return err
		}
	}
	return nil
}
