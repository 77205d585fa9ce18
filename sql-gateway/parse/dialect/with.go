package dialect

// nestedWith turns the parenthesized query of WITH c AS (...) (WITH ...) into a derived table. The parser has one field for both
// clauses, and would keep only the outer one. i is the inner WITH.
func (r *rewriter) nestedWith(i int) {
	if r.at(i-1) != "(" || r.at(i-2) != ")" {
		return
	}
	open := i - 3
	for open >= 0 && r.tokens[open].Depth > r.tokens[i-2].Depth {
		open--
	}
	end := r.closing(i - 1)
	if next := r.at(end + 1); r.at(open-1) != "as" || end < 0 || end+1 < len(r.tokens) && next != ")" && next != ";" {
		return
	}
	r.replace(r.tokens[i-1].From, r.tokens[end].To(), "SELECT * FROM "+r.span(i-1, end+1)+" AS scree_query")
}
