package scalar

import "github.com/pingcap/tipb/go-tipb"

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
	if EvalOf(e.Type) == EvalJSON {
		text, err := b.CastTo(e, StringType(DisplayLen(e.Type), &tipb.FieldType{Collate: -collateUTF8, Charset: "utf8mb4"}))
		if err != nil {
			return nil, err
		}
		return AsVariable(text), nil
	}
	text, err := b.As(e, EvalString)
	if err != nil || text == e || IsBinaryString(text.Type) {
		return text, err
	}
	return WithCoercion(text, 5), nil
}

// usesCollation holds the functions, other than comparison operators, whose result depends on the collation of their arguments.
var usesCollation = map[string]bool{
	"in": true, "like": true, "ilike": true, "strcmp": true, "locate": true, "instr": true, "find_in_set": true, "field": true,
	"greatest": true, "least": true, "weight_string": true, "json_search": true,
	"regexp_like": true, "regexp_instr": true, "regexp_substr": true, "regexp_replace": true,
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
