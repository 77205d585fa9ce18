package rewrite

import (
	"bytes"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// numberLabels groups by numbers where a key chooses one of some texts: CASE WHEN age < 18 THEN 'young' ELSE 'adult' END would make a text for each row. It returns
// what gives the texts above the grouping; nil if there are no such keys.
func (r *Rewriter) numberLabels(a *logical.Aggregate) *logical.Project {
	rows, keys, cols := r.Estimate(a), slices.Clone(a.Keys), slices.Clone(a.KeyCols)
	if r.Estimate(a.Child).Rows < r.MinRows(firstLeast) {
		return nil
	}
	texts := map[*scalar.Column]*scalar.Expr{}
	for i, k := range keys {
		l := labelsOf(k)
		if l == nil {
			continue
		}
		number, err := r.CaseOf(l.numbers)
		if err != nil {
			return nil
		}
		cols[i], keys[i] = r.NewColumn(number.Type, ""), number
		if texts[a.KeyCols[i]], err = r.textOf(l, cols[i], k); err != nil {
			return nil
		}
	}
	if len(texts) == 0 || !r.Apply(optimization.GroupKeyEncoding) {
		return nil
	}
	p := computing(a.Columns(), texts)
	a.Keys, a.KeyCols, r.Known[a] = keys, cols, rows
	return p
}

// labels are the texts that a CASE chooses from.
type labels struct {
	numbers []*scalar.Expr // the arguments of the CASE, with a number in the place of each text
	texts   []*scalar.Expr // by number
}

// labelsOf is nil for other expressions.
func labelsOf(e *scalar.Expr) *labels {
	if e.Kind != scalar.KindFunc || e.Name != "case" && e.Name != "if" || scalar.EvalOf(e.Type) != scalar.EvalString || scalar.IsEnumSet(e.Type) ||
		e.IsVolatile() {
		return nil
	}
	coll, err := value.CollatorByID(e.Type.Collate)
	if err != nil {
		return nil
	}
	l := &labels{numbers: slices.Clone(e.Args)}
	for i, arg := range e.Args {
		if isCondition := i%2 == 0 && i < len(e.Args)-1; isCondition {
			continue
		}
		if !arg.IsConst() || !arg.IsNull() && scalar.EvalOf(arg.Type) != scalar.EvalString {
			return nil
		}
		text := arg.Value()
		if text.IsNull() {
			l.numbers[i] = scalar.NullConst()
			continue
		}
		at := slices.IndexFunc(l.texts, func(t *scalar.Expr) bool { return coll.Compare(t.Value().Bytes(), text.Bytes()) == 0 })
		switch {
		case at < 0:
			at, l.texts = len(l.texts), append(l.texts, arg)
		case !bytes.Equal(l.texts[at].Value().Bytes(), text.Bytes()): // which of them a group shows depends on its rows
			return nil
		}
		l.numbers[i] = scalar.IntConst(int64(at))
	}
	return l
}

// textOf gives the texts of e for the numbers in a column.
func (r *Rewriter) textOf(l *labels, number *scalar.Column, e *scalar.Expr) (*scalar.Expr, error) {
	var args []*scalar.Expr
	for i, text := range l.texts {
		is, err := r.Compare(scalar.CmpEQ, scalar.Ref(number), scalar.IntConst(int64(i)))
		if err != nil {
			return nil, err
		}
		args = append(args, is, text)
	}
	return r.Call(tipb.ScalarFuncSig_CaseWhenString, "case", e.Type, args...)
}
