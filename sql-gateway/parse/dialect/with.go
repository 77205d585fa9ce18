package dialect

// nestedWith turns the parenthesized query of WITH c AS (...) (WITH ...) into a derived table. The parser has one field for both
// clauses, and would keep only the outer one. Token i is the inner WITH.
//
//	WITH c AS (...) (WITH ...)  =>  WITH c AS (...) SELECT * FROM (WITH ...) AS scree_query
func (r *rewriter) nestedWith(i int) {
	if r.at(i-1) != "(" || r.at(i-2) != ")" {
		return
	}
	open := i - 3
	for open >= 0 && r.tokens[open].Depth > r.tokens[i-2].Depth {
		open--
	}
	end := r.closingParen(i - 1)
	if next := r.at(end + 1); r.at(open-1) != "as" || end < 0 || end+1 < len(r.tokens) && next != ")" && next != ";" {
		return
	}
	r.replace(r.tokens[i-1].From, r.tokens[end].To(), "SELECT * FROM "+r.span(i-1, end+1)+" AS scree_query")
}
