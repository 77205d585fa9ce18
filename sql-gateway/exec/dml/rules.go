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
	"github.com/scree-db/scree/sql-gateway/planner"
)

// rules compute and check what the definition of a table says of each row: expressions as defaults, generated columns and CHECK
// constraints. Rows come in chunks, and each expression is evaluated for all rows of a chunk at once.
type rules struct {
	tg *target
	// computed are the columns with an expression, in the order of the table: each may read those before it.
	computed []*rule
	// virtual are those of them that rows do not have. What indexes have of them must not depend on the session: see readVirtual.
	virtual []*rule
	indexed bool    // some of virtual are in an index
	checks  []*rule // by constraint; nil where it is not enforced
	views   []*viewRule
}

// rule is one expression of the definition.
type rule struct {
	*planner.RowExpr      // nil: a default that no row has needed yet
	column           int  // that it computes
	utc              bool // it reads TIMESTAMPs in UTC
	zoned            bool // of a virtual column whose value in the session's zone may differ from that in UTC
	ctx              *expr.Context
	compiled         expr.Expr
	build            []*column.Builder
	everywhere       bool // a default that all rows of the statement get
}

func newRules(tg *target) (*rules, error) {
	exprs, err := planner.TableExprs(tg.table)
	if err != nil {
		return nil, err
	}
	ru := &rules{tg: tg}
	ctx, same := tg.env.Plan.Expr, everySession(tg.env.Plan.Expr)
	for i, f := range tg.fields {
		if f.Generated == nil && f.DefaultGenerated == "" {
			continue
		}
		r := &rule{RowExpr: exprs.Generated[i], column: i, ctx: ctx}
		ru.computed = append(ru.computed, r)
		if f.IsVirtual() {
			r.zoned = tg.env.Location() != time.UTC && (r.Typed.DependsOnZone() || ru.readsZoned(r))
			ru.virtual = append(ru.virtual, &rule{RowExpr: exprs.Generated[i], column: i, ctx: same, utc: true})
			ru.indexed = ru.indexed || tg.table.IsKeyPart(i)
		}
	}
	for i, c := range tg.table.Checks {
		if c.Idle {
			ru.checks = append(ru.checks, nil)
		} else {
			ru.checks = append(ru.checks, &rule{RowExpr: exprs.Checks[i], ctx: ctx})
		}
	}
	return ru, nil
}

// readsZoned reports whether r reads a virtual column that depends on the time zone.
func (ru *rules) readsZoned(r *rule) bool {
	return slices.ContainsFunc(ru.computed, func(o *rule) bool { return o.zoned && slices.Contains(r.Reads, o.column) })
}

// everySession has an expression give the same value in every session.
func everySession(ctx *expr.Context) *expr.Context {
	out := *ctx
	out.Flags = dag.FlagIgnoreTruncate | dag.FlagOverflowAsWarning | dag.FlagDivideByZeroAsWarning
	out.SQLMode, out.Location, out.DivPrecisionIncrement, out.Warnings = 0, time.UTC, 0, nil
	return &out
}

// eval computes a rule for rows. The result is valid until the next call.
func (ru *rules) eval(r *rule, rows [][]datum.Datum) (arrow.Array, error) {
	if r.compiled == nil {
		if err := ru.compile(r); err != nil {
			return nil, err
		}
	}
	b := column.Batch{Rows: len(rows), Cols: make([]arrow.Array, len(r.Reads))}
	for i, col := range r.Reads {
		r.build[i].Reset()
		for _, row := range rows {
			d := row[col]
			if f := ru.tg.fields[col]; r.utc && f.toUTC {
				var err error
				if d, err = ru.tg.stored(f, d); err != nil {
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

func (ru *rules) compile(r *rule) (err error) {
	if r.RowExpr == nil {
		if r.RowExpr, err = planner.DefaultExpr(ru.tg.env.Plan, ru.tg.table, ru.tg.fields[r.column].Column); err != nil {
			return err
		}
	}
	types := make([]*tipb.FieldType, len(r.Reads))
	for i, col := range r.Reads {
		types[i] = ru.tg.fields[col].ft
		r.build = append(r.build, column.NewBuilder(types[i], 1))
	}
	r.compiled, err = expr.Compile(r.Expr, types, r.ctx)
	return err
}

// fill stores what a rule gives in its column.
func (ru *rules) fill(r *rule, rows [][]datum.Datum, conv *convert.Converter) error {
	if len(rows) == 0 {
		return nil
	}
	values, err := ru.eval(r, rows)
	if err != nil {
		return err
	}
	ft, first := r.compiled.Type(), conv.Row
	defer func() { conv.Row = first }()
	for i, row := range rows {
		conv.Row = max(first-len(rows)+1, 1) + i
		if row[r.column], err = conv.Convert(&ru.tg.fields[r.column].Field, datum.FromColumn(values, i, ft), ft); err != nil {
			return err
		}
		row[r.column] = row[r.column].Clone()
	}
	return nil
}

// ruleFor finds the rule of a column with a computed default.
func (ru *rules) ruleFor(column int) *rule {
	return ru.computed[slices.IndexFunc(ru.computed, func(r *rule) bool { return r.column == column })]
}

// setDefault gives a column of a row its default. A computed one sees the row as it is by now.
func (tg *target) setDefault(r []datum.Datum, column int, conv *convert.Converter) (err error) {
	f := tg.fields[column]
	if f.DefaultGenerated != "" {
		return tg.rules.fill(tg.rules.ruleFor(column), [][]datum.Datum{r}, conv)
	}
	r[column], err = tg.defaultValue(conv, f)
	return err
}

// complete fills in the generated columns of rows. Of rows that were there, touched are the columns that have been changed, and what does not
// depend on them stays as it is; new rows, for which it is nil, get their defaults. conv.row is the number of the last row.
func (ru *rules) complete(rows [][]datum.Datum, conv *convert.Converter, touched []bool) error {
	changed := slices.Clone(touched)
	for _, r := range ru.computed {
		generated := ru.tg.fields[r.column].Generated != nil
		needed := touched == nil && (generated || r.everywhere) || touched != nil && generated && ru.readsChanged(r, changed)
		if !needed && !r.zoned { // rows that were read have virtual columns as computed in UTC
			continue
		}
		if err := ru.fill(r, rows, conv); err != nil {
			return err
		}
		if touched != nil && needed {
			changed[r.column] = true
		}
	}
	return nil
}

func (ru *rules) readsChanged(r *rule, changed []bool) bool {
	return slices.ContainsFunc(r.Reads, func(col int) bool { return changed[col] || ru.tg.fields[col].OnUpdateNow })
}

// apply computes and checks new or changed rows before they are encoded. It lists those that IGNORE leaves out.
func (ru *rules) apply(rows [][]datum.Datum, conv *convert.Converter, touched []bool) (bad []int, err error) {
	if err := ru.complete(rows, conv, touched); err != nil {
		return nil, err
	}
	if bad, err = ru.broken(rows); err != nil || !ru.indexed {
		return bad, err
	}
	return bad, ru.tg.readVirtual(rows...)
}

// readVirtual computes the columns that stored rows do not have. The values are those in indexes: the same whatever the time zone and the
// sql_mode of the session are, so that the entries of a row are found again.
func (tg *target) readVirtual(rows ...[]datum.Datum) error {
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

// broken lists the rows, by their places, that break a CHECK constraint. Without IGNORE the first one ends the statement.
func (ru *rules) broken(rows [][]datum.Datum) (bad []int, err error) {
	for i, r := range ru.checks {
		if r == nil || len(rows) == 0 {
			continue
		}
		holds, err := ru.eval(r, rows)
		if err != nil {
			return nil, err
		}
		ft := r.compiled.Type()
		for k := range rows {
			d := datum.FromColumn(holds, k, ft)
			if d.IsNull() || d.Int64() != 0 || slices.Contains(bad, k) {
				continue
			}
			violated := value.Errorf(codeCheckViolated, "Check constraint '%s' is violated.", ru.tg.table.Checks[i].Name)
			if !ru.tg.env.ignores {
				return nil, violated
			}
			ru.tg.env.Plan.Expr.Warnings.Add(violated)
			bad = append(bad, k)
		}
	}
	return ru.outsideViews(rows, bad)
}

// Codes of MySQL and MariaDB that the parser does not list.
const (
	codeCheckViolated = 3819
	codeDefaultOf     = 3773
	codeValueIgnored  = 1906
)

var errDefaultOf = value.Errorf(codeDefaultOf, "DEFAULT function cannot be used with default value expressions")

// refuseGenerated is error 3105 if a value is given for a generated column. Outside of strict mode an INSERT ignores the value, with a
// warning: dumps of MariaDB have some.
func (tg *target) refuseGenerated(columns ...int) error {
	for _, c := range columns {
		f := tg.fields[c]
		switch {
		case f.Generated == nil:
		case tg.env.Strict:
			return errorf(mysql.ErrBadGeneratedColumn, f.Name, tg.table.Name)
		default:
			tg.env.Plan.Expr.Warnings.Add(value.Errorf(codeValueIgnored, "The value specified for generated column '%s' in table '%s' has been ignored", f.Name, tg.table.Name))
		}
	}
	return nil
}

// isComputed reports whether an expression gives the column's value where the statement gives none.
func (f *field) isComputed() bool { return f.Generated != nil || f.DefaultGenerated != "" }

// onlyDefault is error 3105 if e is not DEFAULT, which is all that a statement can say of a generated column.
func (tg *target) onlyDefault(f *field, e ast.ExprNode) error {
	if d, ok := e.(*ast.DefaultExpr); ok && (d.Name == nil || strings.EqualFold(d.Name.Name.O, f.Name)) {
		return nil
	}
	return tg.refuseGenerated(f.Offset)
}

// recompute sets the generated columns of rows that were changed by something other than a statement's own clauses.
func (tg *target) recompute(rows ...[]datum.Datum) error {
	if tg.rules == nil {
		return nil
	}
	if err := tg.rules.complete(rows, newConverter(tg.env, tg.env.Strict && !tg.env.ignores), nil); err != nil || !tg.rules.indexed {
		return err
	}
	return tg.readVirtual(rows...)
}

// completeChanges computes and checks the rows of an UPDATE. It returns the changes that are to be made.
func (tg *target) completeChanges(changes []change, conv *convert.Converter, touched []bool) ([]change, error) {
	if tg.rules == nil || len(changes) == 0 {
		return changes, nil
	}
	was, now := make([][]datum.Datum, len(changes)), make([][]datum.Datum, len(changes))
	for i, c := range changes {
		was[i], now[i] = c.was, c.now
	}
	if err := tg.readVirtual(was...); err != nil {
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

// dropAt removes the items at some places.
func dropAt[T any](list []T, places []int) []T {
	if len(places) == 0 {
		return list
	}
	i := -1
	return slices.DeleteFunc(list, func(T) bool { i++; return slices.Contains(places, i) })
}

// completeRow computes a changed row; holds is false if it breaks a constraint and IGNORE leaves it as it was.
func (tg *target) completeRow(r []datum.Datum, conv *convert.Converter, touched []bool) (holds bool, err error) {
	if tg.rules == nil {
		return true, nil
	}
	bad, err := tg.rules.apply([][]datum.Datum{r}, conv, touched)
	return len(bad) == 0, err
}

// complete computes and checks the chunk. touched is nil, or the columns that triggers may have changed.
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

// startWithDefaults has rows begin with the defaults of the columns that the statement names, too, where a computed default may read them
// before they are set.
func (m *rowMaker) startWithDefaults() error {
	if m.tg.rules == nil {
		return nil
	}
	lenient := *m.conv
	lenient.Strict, lenient.Warnings = false, nil
	for i, f := range m.tg.fields {
		if !m.isNamed[i] {
			continue
		}
		var err error
		if m.defaults[i], err = m.tg.defaultValue(&lenient, f); err != nil {
			return err
		}
	}
	return nil
}
