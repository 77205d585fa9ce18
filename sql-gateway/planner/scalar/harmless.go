package scalar

// harmless are functions that give a value for any arguments of their types: they neither fail nor warn.
var harmless = map[string]bool{
	"eq": true, "ne": true, "lt": true, "le": true, "gt": true, "ge": true, "nulleq": true, "and": true, "or": true, "not": true, "xor": true,
	"isnull": true, "in": true, "like": true, "case": true, "if": true, "ifnull": true, "coalesce": true, "istrue_with_null": true,
	"year": true, "month": true, "dayofmonth": true, "quarter": true, "hour": true, "minute": true, "second": true,
	"upper": true, "lower": true, "left": true, "right": true, "substring": true, "trim": true, "ltrim": true, "rtrim": true, "reverse": true,
	"length": true, "char_length": true, "bit_length": true, "ascii": true, "ord": true, "locate": true, "instr": true, "strcmp": true,
	"istrue": true, "isfalse": true, "concat": true, "concat_ws": true, "substring_index": true, "replace": true, "md5": true,
	"greatest": true, "least": true, "floor": true, "ceil": true, "ceiling": true, "sign": true, "extract": true, "microsecond": true,
}

// NeverFails reports whether an expression can be evaluated for rows that nobody may ask for: it has no effect, neither fails nor warns, and gives the
// same again.
func (e *Expr) NeverFails() bool {
	ok := true
	e.walk(func(x *Expr) bool {
		ok = ok && !x.volatile && x.Exact == nil && EvalOf(x.Type) != EvalJSON && !x.callMayFail(true)
		return ok
	})
	return ok
}
