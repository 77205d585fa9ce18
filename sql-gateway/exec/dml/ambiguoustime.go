package dml

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// resolveAmbiguousTimes disambiguates the TIMESTAMPs in a row from a plan. Plans return TIMESTAMPs as wall-clock times in the
// session's zone, and a wall-clock time occurs twice when the clocks are set back. The stored row determines which instant is
// meant. Those of its key are exact already; see bind.Change.Instants.
func (tg *target) resolveAmbiguousTimes(ctx context.Context, r []datum.Datum, rowID int64) error {
	if !tg.hasAmbiguousTime(r) {
		return nil
	}
	handle, err := tg.handleOf(r, rowID)
	if err != nil {
		return err
	}
	found, err := tg.readRecords(ctx, [][]byte{tg.recordKey(handle)})
	if err != nil || len(found) == 0 {
		return err
	}
	stored := found[0].row
	for i, f := range tg.fields {
		if f.toUTC && !f.IsVirtual() && stored[i].Uint64() == r[i].Uint64() {
			r[i] = stored[i]
		}
	}
	return nil
}

// hasAmbiguousTime reports whether a TIMESTAMP in r may denote two instants.
func (tg *target) hasAmbiguousTime(r []datum.Datum) bool {
	for i, f := range tg.fields {
		if f.toUTC && !r[i].IsNull() && r[i].Time().ComesTwice(tg.env.Location()) {
			return true
		}
	}
	return false
}

// copiedTime describes a TIMESTAMP that an assignment reads.
type copiedTime struct {
	datum.Datum
	exact bool // Datum.ComesAgain is known
}

// withInstant returns a value of a plan's output, with the instant that the plan has for it if it is a TIMESTAMP.
func withInstant(env *Env, instants map[int]int, b *rowBatch, i, col int) copiedTime {
	d := b.datum(i, col)
	if at, ok := instants[col]; ok && !d.IsNull() && !b.Cols[at].IsNull(i) {
		_, again, err := b.datum(i, at).Time().Local(env.Location())
		return copiedTime{datum.NewLocalTime(d.Time(), again), err == nil}
	}
	return copiedTime{d, false}
}

// isAmbiguousCopy reports whether d, of type from, is a TIMESTAMP that may denote two instants in column f.
func (tg *target) isAmbiguousCopy(f *field, d datum.Datum, from *fieldType) bool {
	return f.toUTC && from != nil && from.Tp == column.TypeTimestamp && d.Kind() == datum.Time && !d.ComesAgain() &&
		d.Time().ComesTwice(tg.env.Location())
}

// warnAmbiguous reports that column f receives the first of the two instants that d may denote.
func (tg *target) warnAmbiguous(f *field, d datum.Datum, row int) {
	tg.env.Plan.Expr.Warnings.Add(value.Errorf(mysql.ErrUnknown,
		"TIMESTAMP '%s' occurs twice in this time zone; column '%s' at row %d gets the first. "+
			"SET time_zone = '+00:00' keeps the instant",
		d.Time().Append(nil, column.TypeTimestamp, 0), f.Name, row))
}

// resolveCopy returns the ambiguous result d of an assignment with its instant. Expressions see only the wall clock, so that is the
// instant of the inputs that show the same time. If they do not decide, a column that shows that time does not move back.
func (as *assignments) resolveCopy(a *assignment, d, was datum.Datum) datum.Datum {
	first, second, unknown := false, false, false
	if a.expr != nil && a.expr.plain != nil {
		a.expr.plain.IsFunctionOf(func(offset int) bool {
			if in := as.inputs.input(offset); in.Kind() == datum.Time && in.Time() == d.Time() {
				first, second, unknown = first || !in.ComesAgain(), second || in.ComesAgain(), unknown || !in.exact
			}
			return true
		})
	}
	switch {
	case first != second && !unknown:
		return datum.NewLocalTime(d.Time(), second)
	case was.ComesAgain() && was.Time() == d.Time():
		return was
	}
	as.tg.warnAmbiguous(as.tg.fields[a.column], d, as.conv.Row)
	return d
}
