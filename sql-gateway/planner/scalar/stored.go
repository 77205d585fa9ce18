package scalar

import (
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// definerMark separates the name of a function from the definer of the view that calls it, in the first argument of a call.
const definerMark = "\x00"

// CalledFunction splits the first argument of a call that StoredCall has built.
func CalledFunction(arg string) (name, definer string) {
	name, definer, _ = strings.Cut(arg, definerMark)
	return name, definer
}

// StoredCall builds a call of a stored function, which the gateway interprets for each row. definer is the account that calls it in
// a view, or "" if the statement's account does.
func (b *Builder) StoredCall(name, definer string, returns *tipb.FieldType, args []*Expr) (*Expr, error) {
	if strings.Contains(name, definerMark) {
		return nil, sqlerr.NotSupported("calls of functions with a NUL character in their names")
	}
	b.Acts, b.Functions = true, append(b.Functions, name)
	if definer != "" {
		name += definerMark + definer
	}
	args = append([]*Expr{b.TextConst(name)}, args...)
	e, err := b.volatileCall(tipb.ScalarFuncSig_GetParamString, "stored function", Nullable(b.Named(returns)), args...)
	if err == nil {
		e.Coercion, e.storedResult = resultCoercion(returns), true
	}
	return e, err
}

// IsStoredResult reports whether e is a call of a stored function, or the constant to which one has been folded.
func (e *Expr) IsStoredResult() bool { return e.storedResult }

// CallsStoredFunction reports whether the expression calls a stored function, which may read the rows that the statement has
// written so far.
func (r *Run) CallsStoredFunction() bool {
	return r.program.singleUse.Load() && r.program.expr.CallsStored() // every program with side effects is single-use
}

// CallsStored reports whether e calls a stored function that is not inlined.
func (e *Expr) CallsStored() bool {
	return e.Kind == KindFunc && e.Sig == tipb.ScalarFuncSig_GetParamString || slices.ContainsFunc(e.Args, (*Expr).CallsStored)
}

// StoredCalls returns the qualified names of the stored functions that e calls and that are not inlined.
func (e *Expr) StoredCalls() (names []string) {
	e.walk(func(x *Expr) bool {
		if x.Kind == KindFunc && x.Sig == tipb.ScalarFuncSig_GetParamString {
			name, _ := CalledFunction(string(x.Args[0].Value().Bytes()))
			names = append(names, name)
		}
		return true
	})
	return names
}
