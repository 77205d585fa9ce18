package dialect

// match parenthesizes MATCH (...) AGAINST (...) if an operator follows. The parser treats it as a predicate, which cannot be an
// operand.
//
//	MATCH (a) AGAINST ('x') > 0  =>  (MATCH (a) AGAINST ('x')) > 0
func (r *rewriter) match(i int) {
	end := r.closingParen(i + 1)
	if r.at(i+1) != "(" || end < 0 || r.at(end+1) != "against" || r.at(end+2) != "(" {
		return
	}
	if end = r.closingParen(end + 2); end < 0 || !infixOperators[r.at(end+1)] {
		return
	}
	r.replace(r.tokens[i].From, r.tokens[end].To(), "("+r.span(i, end+1)+")")
}

// infixOperators are the comparison, bitwise and arithmetic operators that have a left operand.
var infixOperators = map[string]bool{
	"=": true, "<=>": true, "<": true, "<=": true, ">": true, ">=": true, "!=": true, "<>": true,
	"<<": true, ">>": true, "&": true, "|": true, "^": true,
	"+": true, "-": true, "*": true, "/": true, "%": true, "div": true, "mod": true, "between": true,
}
