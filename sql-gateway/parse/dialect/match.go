package dialect

// match parenthesizes MATCH (...) AGAINST (...) beside an operator. The parser treats it as a predicate, which cannot be an
// operand. It also adds the parentheses around the columns, which MySQL omits in the text of a view.
//
//	MATCH (a) AGAINST ('x') > 0  =>  (MATCH (a) AGAINST ('x')) > 0
func (r *rewriter) match(i int) {
	enclosed, last := r.Word(i+1) == "(", i+1
	if enclosed {
		last = r.ClosingParen(i + 1)
	}
	for !enclosed && (r.Word(last+1) == "." || r.Word(last+1) == ",") {
		last += 2
	}
	if last < 0 || r.Word(last+1) != "against" || r.Word(last+2) != "(" {
		return
	}
	if !enclosed {
		r.set(i+1, last+1, "("+r.span(i+1, last+1)+")")
	}
	end := r.ClosingParen(last + 2)
	if end < 0 {
		return
	}
	before, after := r.Word(i-1), r.Word(end+1)
	if infixOperators[after] || infixOperators[before] || otherOperators[before] || otherOperators[after] {
		r.set(i, end+1, "("+r.span(i, end+1)+")")
	}
}

// infixOperators are the comparison, bitwise and arithmetic operators that have a left operand.
var infixOperators = map[string]bool{
	"=": true, "<=>": true, "<": true, "<=": true, ">": true, ">=": true, "!=": true, "<>": true,
	"<<": true, ">>": true, "&": true, "|": true, "^": true,
	"+": true, "-": true, "*": true, "/": true, "%": true, "div": true, "mod": true, "between": true,
}

// otherOperators are the other words that may precede or follow an operand of an operator that binds more tightly than OR.
var otherOperators = map[string]bool{
	"~": true, "!": true, "||": true, "and": true, "not": true, "is": true, "in": true, "member": true,
	"like": true, "regexp": true, "rlike": true, "binary": true, "collate": true,
}
