package scalar

// infallibleFuncs are the functions that neither fail nor warn for any arguments of the right types.
var infallibleFuncs = map[string]bool{
	"eq": true, "ne": true, "lt": true, "le": true, "gt": true, "ge": true, "nulleq": true,
	"and": true, "or": true, "not": true, "xor": true,
	"isnull": true, "in": true, "like": true, "case": true, "if": true, "ifnull": true, "coalesce": true, "istrue_with_null": true,
	"year": true, "month": true, "dayofmonth": true, "quarter": true, "hour": true, "minute": true, "second": true,
	"upper": true, "lower": true, "left": true, "right": true, "substring": true,
	"trim": true, "ltrim": true, "rtrim": true, "reverse": true,
	"length": true, "char_length": true, "bit_length": true, "ascii": true, "ord": true, "locate": true, "instr": true, "strcmp": true,
	"istrue": true, "isfalse": true, "concat": true, "concat_ws": true, "substring_index": true, "replace": true, "md5": true,
	"greatest": true, "least": true, "floor": true, "ceil": true, "ceiling": true, "sign": true, "extract": true, "microsecond": true,
}

// NeverFails reports whether e can be evaluated for rows whose result may not be needed: it is deterministic, has no side effect,
// and raises neither errors nor warnings.
func (e *Expr) NeverFails() bool {
	ok := true
	e.walk(func(x *Expr) bool {
		ok = ok && !x.volatile && x.Exact == nil && EvalOf(x.Type) != EvalJSON && !x.callMayFail(true)
		return ok
	})
	return ok
}
