package dialect

// jsonValue rewrites the clauses of JSON_VALUE to arguments: a NULL of the RETURNING type, and then the action and the default
// value of ON EMPTY and of ON ERROR.
//
//	JSON_VALUE(a, '$' RETURNING JSON DEFAULT '1' ON EMPTY)
//	  =>  json_value(a, '$', CAST(NULL AS JSON), 'default', '1', 'null', NULL)
func (r *rewriter) jsonValue(i int) {
	end := r.ClosingParen(i + 1)
	clauses := r.nextJSONValueClause(i+2, end)
	if clauses == end {
		return
	}
	out := ", NULL"
	at := clauses
	if r.Word(at) == "returning" {
		start := at + 1
		if at = r.nextJSONValueClause(start, end); at == start {
			return
		}
		out = ", CAST(NULL AS " + r.span(start, at) + ")"
	}
	for _, event := range []string{"empty", "error"} {
		action, value := "null", "NULL"
		if on := r.NextOf(at, "on"); at < on && on < end && r.Word(on+1) == event {
			if action = r.Word(at); action == "default" {
				value = r.span(at+1, on)
			}
			at = on + 2
		}
		out += ", '" + action + "', " + value
	}
	if at == end {
		r.set(i, i+1, "json_value") // see mayHaveInternalForm
		r.replace(r.Tokens[clauses].From, r.Tokens[end].From, out)
	}
}

// nextJSONValueClause returns the start of the first clause from token k on, or end, which is the closing parenthesis of the call.
func (r *rewriter) nextJSONValueClause(k, end int) int {
	for ; k < end; k++ {
		if r.Tokens[k].Depth == r.Tokens[end].Depth+1 && !r.Match(k-1, ",|(") &&
			(r.Match(k, "returning|default") || r.Match(k, "null|error on")) {
			break
		}
	}
	return k
}
