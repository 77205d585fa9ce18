package scalar

import (
	"math"
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
)

// coercionNone is the coercibility of a string that is made of strings whose collations conflict. It is utf8mb4_bin, and yields to
// every other operand but NULL.
const coercionNone = 7

// strength orders operands by whose collation applies: that of the least.
func strength(e *Expr) uint8 {
	if e.Coercion == 6 {
		return coercionNone + 1
	}
	return e.Coercion
}

// lacksCollation reports whether the strings among args have no collation that a result could inherit.
func lacksCollation(args []*Expr) bool {
	best, err := leadingString("", args)
	return err != nil || best != nil && best.Coercion == coercionNone
}

// mixesBeyondMySQL reports whether MySQL refuses the operands of op, for which leadingString has found leader. It errs on the side
// of false: the result decides whether a MySQL replica gets a view.
func mixesBeyondMySQL(leader *Expr, operands []*Expr, op string) bool {
	needsCollation := op != "concat" && op != "case"
	return slices.ContainsFunc(operands, func(e *Expr) bool {
		switch {
		case e.Coercion == coercionNone:
			return needsCollation && leader.Coercion > 0 && !IsBinaryString(leader.Type)
		case EvalOf(e.Type) != EvalString || e.IsNull() || SameCollate(e.Type, leader.Type) || areTwins(e.Type, leader.Type):
			return false
		case IsBinaryString(e.Type) || IsBinaryString(leader.Type):
			isPlain := func(e *Expr) bool {
				return e.IsConst() && e.Coercion == 4 || e.IsCol() && e.Type.Tp == column.TypeVarchar
			}
			return strings.HasPrefix(op, "regexp_") && isPlain(e) && isPlain(leader)
		case e.Coercion != 2 || leader.Coercion != 2 || e.IsCol() && e.Yields || leader.IsCol() && leader.Yields:
			return false // such a column may be one of a system table, which has another character set in MySQL
		case e.Type.Charset != leader.Type.Charset:
			return breadth(e.Type) == 1 && breadth(leader.Type) == 1
		}
		return needsCollation && IsBinCollation(e.Type) == IsBinCollation(leader.Type)
	})
}

// collatingArguments holds the number of first arguments from which the result of a function has its collation, if that is not all.
// With none, it is as coercible as a literal.
var collatingArguments = map[string]int{
	"hex": 0, "oct": 0, "bin": 0, "conv": 0, "to_base64": 0, "md5": 0, "sha": 0, "sha1": 0, "sha2": 0, "format": 0, "inet6_ntoa": 0,
	"bin_to_uuid": 0, "date_add": 0, "date_sub": 0, "addtime": 0, "subtime": 0,
	"unhex": 0, "from_base64": 0, "compress": 0, "uncompress": 0, "aes_encrypt": 0, "aes_decrypt": 0,
	"bitand": 0, "bitor": 0, "bitxor": 0, "bitneg": 0, "leftshift": 0, "rightshift": 0,
	"lpad": 1, "rpad": 1, "replace": 1, "substring_index": 1, "insert": 1, "trim": 1,
}

// inheritCoercion gives a call that returns a string the coercibility, and perhaps the collation, of its arguments.
func (b *Builder) inheritCoercion(call *Expr, args []*Expr) {
	// A result that needs another character set than that of its first argument keeps the collation of all together.
	if n, ok := collatingArguments[call.Name]; ok && !b.Frozen && (n == 0 || args[0].Type.Charset == call.Type.Charset) {
		if args = args[:n]; n > 0 {
			call.Type = recollate(call, args[0].Type).Type
		}
	}
	for i, a := range args {
		switch {
		case EvalOf(a.Type) != EvalString, !b.Frozen && isCondition(call, i):
		case a.Coercion < call.Coercion:
			call.Coercion, call.Yields = a.Coercion, a.Yields
		case a.Coercion == call.Coercion:
			call.Yields = call.Yields && a.Yields
		}
	}
	if conflict := b.CollationOf(FromConflict); call.Type.Collate == conflict.Type.Collate && lacksCollation(args) {
		call.Coercion = conflict.Coercion
	}
}

// isCondition reports whether an argument of a call only selects the result. An ENUM or SET remains a string there.
func isCondition(call *Expr, position int) bool {
	if call.Sig == tipb.ScalarFuncSig_CaseWhenString {
		return position%2 == 0 && position < len(call.Args)-1
	}
	return position == 0 && (call.Sig == tipb.ScalarFuncSig_IfString || call.Sig == tipb.ScalarFuncSig_Elt)
}

// AsVariable gives the value of a user variable or of a stored program's variable the coercibility of a column, as in MySQL.
// MySQL refuses to compare it with a column of another collation if neither is binary; here the column's collation applies.
func AsVariable(e *Expr) *Expr {
	out := WithCoercion(e, 2)
	if out != e {
		out.Yields = true
	}
	return out
}

// AsText converts an operand of a string operation. The text of a JSON value has the collation utf8mb4_bin with the coercibility
// of a column. The text of a number or time takes the collation of any other operand.
func (b *Builder) AsText(e *Expr) (*Expr, error) {
	if e = b.MarkerAsText(e); EvalOf(e.Type) == EvalJSON {
		text, err := b.CastTo(e, FixedText(FromJSON, DisplayLen(e.Type)))
		if err != nil {
			return nil, err
		}
		return AsVariable(text), nil
	}
	text, err := b.WithDeclaredDigits(e)
	if err == nil {
		text, err = b.As(text, EvalString)
	}
	if err != nil || text == e || IsBinaryString(text.Type) {
		return text, err
	}
	return WithCoercion(text, b.CollationOf(FromNumber).Coercion), nil
}

// usesCollation holds the functions, other than comparison operators, whose result depends on the collation of their arguments.
var usesCollation = map[string]bool{
	"in": true, "like": true, "ilike": true, "strcmp": true, "locate": true, "instr": true, "find_in_set": true, "field": true,
	"greatest": true, "least": true, "weight_string": true, "json_search": true,
	"regexp_like": true, "regexp_instr": true, "regexp_substr": true, "regexp_replace": true,
}

// ComparedArguments returns how many of the first arguments of a function it compares with each other.
func ComparedArguments(function string) int {
	switch {
	case function == "field" || function == "greatest" || function == "least":
		return math.MaxInt
	case function == "weight_string":
		return 1
	case usesCollation[function] && !strings.HasPrefix(function, "json_") || function == "nullif":
		return 2
	}
	return 0
}

// lacksCharacters reports whether the character set of leader lacks characters of a constant in a more coercible operand. MySQL
// refuses to combine such strings. Converting the constant would turn those characters into question marks.
func lacksCharacters(leader *Expr, operands []*Expr) (lacks bool) {
	if leader.Type.Charset == binText.Charset || IsBinaryString(leader.Type) || leader.Coercion == 0 {
		return false
	}
	set, seen := charset.Find(leader.Type.Charset), ColumnSet{}
	var visit func(*Expr) bool
	visit = func(x *Expr) bool {
		switch {
		case EvalOf(x.Type) != EvalString || IsBinaryString(x.Type) || x.Coercion <= 2 && !x.IsConst():
			return false
		case x.IsConst() && x.ValueKind() == datum.Bytes:
			lacks = lacks || !x.Is(func(d datum.Datum) bool { return set.Has(d.Bytes()) })
		case x.IsCol() && !seen[x.Col]:
			seen[x.Col] = true
			for _, source := range x.Col.Sources {
				source.walk(visit)
			}
		}
		return true
	}
	for _, e := range operands {
		if e != leader && set != nil {
			e.walk(visit)
		}
	}
	return lacks
}

// SameComparisons reports whether two bindings of one expression have equal constants and compare strings in the same collations.
func SameComparisons(a, b *Expr) bool {
	if a.Kind != b.Kind || a.Sig != b.Sig || len(a.Args) != len(b.Args) || a.IsConst() && !sameDatum(a, b) {
		return false
	}
	if _, compares := CmpOpOf(a.Sig); compares || usesCollation[a.Name] {
		if !SameCollate(a.Type, b.Type) || !SameCollate(a.Args[0].Type, b.Args[0].Type) {
			return false
		}
	}
	for i := range a.Args {
		if !SameComparisons(a.Args[i], b.Args[i]) {
			return false
		}
	}
	return true
}
