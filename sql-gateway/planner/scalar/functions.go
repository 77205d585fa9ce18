package scalar

import (
	"maps"
	"slices"

	"github.com/pingcap/tipb/go-tipb"
)

type makeFn = func(b *Builder, name string, a []*Expr) (*Expr, error)

// functions are the SQL functions by lower-case name, without those that have syntax of their own (func_call.go) or are
// answered by the session (func_session.go).
var functions map[string]fnDef

func init() {
	functions = map[string]fnDef{}
	for _, family := range []map[string]fnDef{
		stringFunctions(), mathFunctions(), timeFunctions(), controlFunctions(), jsonFunctions(), otherFunctions(), cryptoFunctions(),
		serverFunctions(), vectorFunctions(), spatialFunctions(),
	} {
		maps.Copy(functions, family)
	}
	for alias, name := range map[string]string{
		"lcase": "lower", "ucase": "upper", "substr": "substring", "mid": "substring", "octet_length": "length",
		"character_length": "char_length", "ceiling": "ceil", "power": "pow", "day": "dayofmonth", "sha": "sha1",
	} {
		functions[alias] = functions[name]
	}
}

// FunctionNames returns the names in the function table, sorted.
func FunctionNames() []string { return slices.Sorted(maps.Keys(functions)) }

// fixed is a function with one signature and a result type that does not depend on its arguments.
func fixed(args string, sig tipb.ScalarFuncSig, ft func() *tipb.FieldType) fnDef {
	return fnDef{args, func(b *Builder, name string, a []*Expr) (*Expr, error) { return b.Call(sig, name, ft(), a...) }}
}

// textual is a function with one signature that gives a string with the collation of its first argument, length
// characters long.
func textual(args string, sig tipb.ScalarFuncSig, length func(a []*Expr) int) fnDef {
	return fnDef{args, func(b *Builder, name string, a []*Expr) (*Expr, error) {
		return b.Call(sig, name, b.sizedText(length, a), a...)
	}}
}

// plainText is a function of bytes that writes digits and letters: text whatever its arguments are.
func plainText(args string, sig tipb.ScalarFuncSig, length func(a []*Expr) int) fnDef {
	return fnDef{args, func(b *Builder, name string, a []*Expr) (*Expr, error) {
		return b.Call(sig, name, StringType(length(a), b.CollationOf(FromConnection).Type), a...)
	}}
}

// twoFaced is a function of strings that works on characters (utf8), or on bytes where an argument is binary.
func twoFaced(args string, utf8, bytes tipb.ScalarFuncSig, length func(a []*Expr) int) fnDef {
	return fnDef{args, func(b *Builder, name string, a []*Expr) (*Expr, error) {
		ft := b.sizedText(length, a)
		if IsBinaryString(ft) {
			return b.Call(bytes, name, ft, a...)
		}
		return b.Call(utf8, name, ft, a...)
	}}
}

func pickBinary(e *Expr, utf8, bytes tipb.ScalarFuncSig) tipb.ScalarFuncSig {
	if IsBinaryString(e.Type) {
		return bytes
	}
	return utf8
}

// TextType is the type of a string made of the strings among args.
func (b *Builder) TextType(flen int, args ...*Expr) *tipb.FieldType {
	like, err := b.mergeCollation("concat", args...)
	if err != nil {
		return FixedText(FromConflict, flen)
	}
	return StringType(flen, like)
}

// byCount picks the signature by the number of arguments, starting with least.
func byCount(args string, least int, ft func(b *Builder, a []*Expr) *tipb.FieldType, sigs ...tipb.ScalarFuncSig) fnDef {
	return fnDef{args, func(b *Builder, name string, a []*Expr) (*Expr, error) {
		return b.Call(sigs[len(a)-least], name, ft(b, a), a...)
	}}
}

// withOption makes NULL mean 0 in the optional second argument of a function.
func withOption(d fnDef) fnDef {
	return fnDef{d.args, func(b *Builder, name string, a []*Expr) (_ *Expr, err error) {
		if len(a) > 1 && !b.Frozen && (a[1].IsNull() || !a[1].IsConst() && !NotNull(a[1].Type)) {
			if a[1], err = b.Call(tipb.ScalarFuncSig_IfNullInt, "ifnull", sameInt(a[1].Type), a[1], IntConst(0)); err != nil {
				return nil, err
			}
		}
		return d.make(b, name, a)
	}}
}

func typed(f func() *tipb.FieldType) func(*Builder, []*Expr) *tipb.FieldType {
	return func(*Builder, []*Expr) *tipb.FieldType { return f() }
}

func binaryOf(n int) func() *tipb.FieldType { return func() *tipb.FieldType { return BinaryType(n) } }
