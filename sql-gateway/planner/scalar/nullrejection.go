package scalar

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// RejectsNull reports whether a condition is null-rejecting: it cannot be true when all columns of s are NULL.
func RejectsNull(e *Expr, s ColumnSet) bool {
	if e.Kind != KindFunc {
		return strictOn(e, s)
	}
	switch e.Sig {
	case tipb.ScalarFuncSig_LogicalAnd:
		return RejectsNull(e.Args[0], s) || RejectsNull(e.Args[1], s)
	case tipb.ScalarFuncSig_LogicalOr:
		return RejectsNull(e.Args[0], s) && RejectsNull(e.Args[1], s)
	case tipb.ScalarFuncSig_IntIsTrue, tipb.ScalarFuncSig_IntIsFalse, tipb.ScalarFuncSig_RealIsTrue, tipb.ScalarFuncSig_RealIsFalse,
		tipb.ScalarFuncSig_DecimalIsTrue, tipb.ScalarFuncSig_DecimalIsFalse:
		return strictOn(e.Args[0], s)
	case tipb.ScalarFuncSig_UnaryNotInt:
		if x := e.Args[0]; x.Kind == KindFunc && x.Name == "isnull" {
			return strictOn(x.Args[0], s)
		}
	}
	return strictOn(e, s)
}

// strictFunctions are the functions that return NULL if any argument is NULL.
var strictFunctions = map[string]bool{
	"lt": true, "le": true, "gt": true, "ge": true, "eq": true, "ne": true, "plus": true, "minus": true, "mul": true, "div": true,
	"intdiv": true, "mod": true, "unaryminus": true, "like": true, "not": true, "year": true, "month": true, "dayofmonth": true,
	"substring": true, "lower": true, "upper": true, "length": true, "char_length": true, "abs": true,
	"date": true, "istrue_with_null": true,
	"date_add": true, "date_sub": true, "concat": true, "left": true, "right": true, "bitand": true,
	"bitor": true, "bitxor": true, "regexp_like": true,
}

// strictOn reports whether e is NULL whenever all columns of s are NULL.
func strictOn(e *Expr, s ColumnSet) bool {
	switch e.Kind {
	case KindColumn:
		return s[e.Col]
	case KindConst:
		return false
	}
	if e.Name == "in" {
		return strictOn(e.Args[0], s)
	}
	if !strictFunctions[e.Name] && !(e.Name == "cast" && e.Type.Tp != column.TypeJSON) {
		return false
	}
	return slices.ContainsFunc(e.Args, func(a *Expr) bool { return strictOn(a, s) })
}
