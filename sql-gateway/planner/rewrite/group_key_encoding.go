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

// encodeGroupKeys groups by an integer code instead of a string constant (rule group_key_encoding). The string is then produced
// once per group instead of once per row.
//
// Precondition: the input is large, and a key is a non-volatile CASE or IF whose results are all string constants or NULL.
// Constants that are equal in the key's collation must be identical.
//
//	Aggregate[IF(age < 18, 'young', 'adult'); COUNT(*)](t)
//	=>  Project[CASE k WHEN 0 THEN 'young' WHEN 1 THEN 'adult' END, *](Aggregate[IF(age < 18, 0, 1) AS k; COUNT(*)](t))
//
// It changes a in place and returns the decoding projection, whose child the caller sets. It returns nil if the rule does not
// apply.
func (r *Rewriter) encodeGroupKeys(a *logical.Aggregate) *logical.Project {
	rows, keys, cols := r.Estimate(a), slices.Clone(a.Keys), slices.Clone(a.KeyCols)
	if r.Estimate(a.Child).Rows < r.MinRows(largeAggregationRows) {
		return nil
	}
	texts := map[*scalar.Column]*scalar.Expr{}
	for i, k := range keys {
		l := dictionaryOf(k)
		if l == nil {
			continue
		}
		number, err := r.CaseOf(l.encodedArgs)
		if err != nil {
			return nil
		}
		cols[i], keys[i] = r.NewColumn(number.Type, ""), number
		if texts[a.KeyCols[i]], err = r.decodeKey(l, cols[i], k); err != nil {
			return nil
		}
	}
	if len(texts) == 0 || !r.Apply(optimization.GroupKeyEncoding) {
		return nil
	}
	p := projectionOf(a.Columns(), texts)
	a.Keys, a.KeyCols, r.Known[a] = keys, cols, rows
	return p
}

// keyDictionary is the dictionary encoding of a CASE whose results are string constants.
type keyDictionary struct {
	encodedArgs []*scalar.Expr // the arguments of the CASE, with each string replaced by its code
	values      []*scalar.Expr // indexed by code
}

// dictionaryOf returns the dictionary encoding of e, or nil if e does not meet the precondition of encodeGroupKeys.
func dictionaryOf(e *scalar.Expr) *keyDictionary {
	if e.Kind != scalar.KindFunc || e.Name != "case" && e.Name != "if" ||
		scalar.EvalOf(e.Type) != scalar.EvalString || scalar.IsEnumSet(e.Type) ||
		e.IsVolatile() {
		return nil
	}
	coll, err := value.CollatorByID(e.Type.Collate)
	if err != nil {
		return nil
	}
	l := &keyDictionary{encodedArgs: slices.Clone(e.Args)}
	for i, arg := range e.Args {
		if isCondition := i%2 == 0 && i < len(e.Args)-1; isCondition {
			continue
		}
		if !arg.IsConst() || !arg.IsNull() && scalar.EvalOf(arg.Type) != scalar.EvalString {
			return nil
		}
		text := arg.Value()
		if text.IsNull() {
			l.encodedArgs[i] = scalar.NullConst()
			continue
		}
		at := slices.IndexFunc(l.values, func(t *scalar.Expr) bool { return coll.Compare(t.Value().Bytes(), text.Bytes()) == 0 })
		switch {
		case at < 0:
			at, l.values = len(l.values), append(l.values, arg)
		case !bytes.Equal(l.values[at].Value().Bytes(), text.Bytes()): // the value of the group would depend on its rows
			return nil
		}
		l.encodedArgs[i] = scalar.IntConst(int64(at))
	}
	return l
}

// decodeKey returns the expression that maps the codes in column number back to the strings of e.
func (r *Rewriter) decodeKey(l *keyDictionary, number *scalar.Column, e *scalar.Expr) (*scalar.Expr, error) {
	var args []*scalar.Expr
	for i, text := range l.values {
		is, err := r.Compare(scalar.CmpEQ, scalar.Ref(number), scalar.IntConst(int64(i)))
		if err != nil {
			return nil, err
		}
		args = append(args, is, text)
	}
	return r.Call(tipb.ScalarFuncSig_CaseWhenString, "case", e.Type, args...)
}
