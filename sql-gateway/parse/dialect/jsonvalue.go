package dialect

// jsonValue rewrites the clauses of JSON_VALUE to arguments: a NULL of the RETURNING type, and then the action and the default
// value of ON EMPTY and of ON ERROR.
//
//	JSON_VALUE(a, '$' RETURNING JSON DEFAULT '1' ON EMPTY)
//	  =>  JSON_VALUE(a, '$', CAST(NULL AS JSON), 'default', '1', 'null', NULL)
func (r *rewriter) jsonValue(i int) {
	end := r.closingParen(i + 1)
	clauses := r.nextJSONValueClause(i+2, end)
	if clauses == end {
		return
	}
	out := ", NULL"
	at := clauses
	if r.at(at) == "returning" {
		start := at + 1
		if at = r.nextJSONValueClause(start, end); at == start {
			return
		}
		out = ", CAST(NULL AS " + r.span(start, at) + ")"
	}
	for _, event := range []string{"empty", "error"} {
		action, value := "null", "NULL"
		if on := r.next(at, "on"); at < on && on < end && r.at(on+1) == event {
			if action = r.at(at); action == "default" {
				value = r.span(at+1, on)
			}
			at = on + 2
		}
		out += ", '" + action + "', " + value
	}
	if at == end {
		r.replace(r.tokens[clauses].From, r.tokens[end].From, out)
	}
}

// nextJSONValueClause returns the start of the first clause from token k on, or end, which is the closing parenthesis of the call.
func (r *rewriter) nextJSONValueClause(k, end int) int {
	for ; k < end; k++ {
		if r.tokens[k].Depth == r.tokens[end].Depth+1 && !r.is(k-1, ",|(") && (r.is(k, "returning|default") || r.is(k, "null|error on")) {
			break
		}
	}
	return k
}
