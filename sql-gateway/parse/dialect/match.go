package dialect

// match puts MATCH (...) AGAINST (...) into parentheses where an operator follows: to the parser it is a condition, with which nothing can
// be computed.
func (r *rewriter) match(i int) {
	end := r.closing(i + 1)
	if r.at(i+1) != "(" || end < 0 || r.at(end+1) != "against" || r.at(end+2) != "(" {
		return
	}
	if end = r.closing(end + 2); end < 0 || !operators[r.at(end+1)] {
		return
	}
	r.replace(r.tokens[i].From, r.tokens[end].To(), "("+r.span(i, end+1)+")")
}

// operators are those that take an operand on their left.
var operators = map[string]bool{
	"=": true, "<=>": true, "<": true, "<=": true, ">": true, ">=": true, "!=": true, "<>": true, "<<": true, ">>": true, "&": true, "|": true, "^": true,
	"+": true, "-": true, "*": true, "/": true, "%": true, "div": true, "mod": true, "between": true,
}
