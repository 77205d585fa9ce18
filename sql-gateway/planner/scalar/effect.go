package scalar

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/expr"
)

// HasEffect reports whether e has a side effect, or reads state that the statement changes while it runs. Examples are user
// variables that the statement assigns, user-level locks, SLEEP, stored functions and RAND with a constant seed. Such an
// expression is evaluated in the gateway, one row at a time, in the order of the select list.
func (e *Expr) HasEffect() bool {
	found := false
	e.walk(func(x *Expr) bool {
		switch {
		case x.Kind != KindFunc:
		case x.Sig == tipb.ScalarFuncSig_GetVar, x.Sig == tipb.ScalarFuncSig_SetVar, x.Sig == expr.SigRandSequence,
			x.Sig == tipb.ScalarFuncSig_Lock, x.Sig == tipb.ScalarFuncSig_GetParamString, x.Sig == expr.SigSubquery:
			found = true
		}
		return !found
	})
	return found
}

// AnyEffect reports whether HasEffect is true for any of the expressions.
func AnyEffect(list []*Expr) bool {
	return slices.ContainsFunc(list, (*Expr).HasEffect)
}

// ReadVar builds a read of a user variable that the statement also assigns. ft is the type of the variable's values.
func (b *Builder) ReadVar(name string, ft *tipb.FieldType) (*Expr, error) {
	b.Acts = true
	like := b.ConnType
	if EvalOf(ft) == EvalString {
		like = ft
	}
	text, err := b.volatileCall(tipb.ScalarFuncSig_GetVar, "getvar", Nullable(StringType(-1, like)), b.TextConst(name))
	if err != nil {
		return nil, err
	}
	return b.CastTo(AsVariable(text), Nullable(ft))
}

// AssignVar builds @name := e. User variables cannot hold temporal, ENUM, SET or JSON values, so these are converted to text.
func (b *Builder) AssignVar(name string, e *Expr) (*Expr, error) {
	b.Acts = true
	var err error
	if IsEnumSet(e.Type) {
		e, err = b.Cast(e, StringType(DisplayLen(e.Type), e.Type))
	} else if !IsNumeric(e.Type) {
		e, err = b.AsText(e)
	} else if plain := PlainNumberType(e.Type); plain != e.Type {
		e, err = b.Cast(e, plain)
	}
	if err != nil {
		return nil, err
	}
	call, err := b.volatileCall(tipb.ScalarFuncSig_SetVar, "setvar", e.Type, b.TextConst(name), e)
	if err != nil {
		return nil, err
	}
	return AsVariable(call), nil
}

// SubqueryCall builds the call of a subquery that runs on demand, by its position among the statement's scalar subqueries. result
// is its column, and args are the values of its outer references.
func (b *Builder) SubqueryCall(number int, result *Column, args []*Expr) (*Expr, error) {
	b.Acts = true
	call, err := b.volatileCall(expr.SigSubquery, "subquery", result.Type, append([]*Expr{IntConst(int64(number))}, args...)...)
	if err == nil {
		call.Coercion, call.Yields = Ref(result).Coercion, Ref(result).Yields
	}
	return call, err
}

// firstArgumentClass has the session's functions that do not convert their first argument themselves.
var firstArgumentClass = map[string]EvalType{
	"last_insert_id": EvalInt,
	"get_lock":       EvalString, "release_lock": EvalString, "is_free_lock": EvalString, "is_used_lock": EvalString,
}

// SessionCall builds a call of a function that has a side effect on the session or the server. It is evaluated for each row.
func (b *Builder) SessionCall(name string, args []*Expr) (*Expr, error) {
	if class, ok := firstArgumentClass[name]; ok && len(args) > 0 {
		first, err := b.As(args[0], class)
		if err == nil && class == EvalString && IsEnumSet(first.Type) {
			first, err = b.Cast(first, StringType(DisplayLen(first.Type), first.Type))
		}
		if err != nil {
			return nil, err
		}
		args = append([]*Expr{first}, args[1:]...)
	}
	b.Acts, b.GetsLock = true, b.GetsLock || name == "get_lock"
	return b.volatileCall(tipb.ScalarFuncSig_Lock, name, ConstIntType(21), append([]*Expr{b.TextConst(name)}, args...)...)
}

func (e *Expr) isUserLockCall() bool {
	return e.Kind == KindFunc && e.Sig == tipb.ScalarFuncSig_Lock && sessionCalls[e.Name].userLock
}

// CallsUserLock reports whether e calls a user-level lock function, such as GET_LOCK.
func (e *Expr) CallsUserLock() bool {
	return e.isUserLockCall() || slices.ContainsFunc(e.Args, (*Expr).CallsUserLock)
}

// IsStableExceptUserLocks reports whether such calls are the only volatile parts of e.
func (e *Expr) IsStableExceptUserLocks() bool {
	stable := true
	e.walk(func(x *Expr) bool {
		stable = stable && (!x.volatile || x.isUserLockCall())
		return stable
	})
	return stable
}

// ShortCircuitElt makes a call of ELT evaluate only the argument that it returns.
func (b *Builder) ShortCircuitElt(call *Expr) (*Expr, error) {
	return b.EvaluateOnce(call.Args[:1], func(index []*Expr) (*Expr, error) {
		out := *call
		out.Args = []*Expr{index[0]}
		for i, arg := range call.Args[1:] {
			chosen, err := b.Compare(CmpEQ, index[0], IntConst(int64(i+1)))
			if err == nil {
				arg, err = b.CaseOf([]*Expr{chosen, arg})
			}
			if err != nil {
				return nil, err
			}
			out.Args = append(out.Args, arg)
		}
		return &out, nil
	})
}
