package dialect

import "slices"

// columnList adds LATERAL to a derived table with a column list, because the parser accepts the list only on lateral derived
// tables. Token i is the parenthesis that opens the query.
//
//	FROM (SELECT ...) AS t (a, b)  =>  FROM LATERAL (SELECT ...) AS t (a, b)
func (r *rewriter) columnList(i int) {
	if !slices.Contains([]string{"from", "join", ","}, r.at(i-1)) ||
		!slices.Contains([]string{"select", "values", "with", "table"}, r.at(i+1)) {
		return
	}
	end := r.closingParen(i)
	if end < 0 {
		return
	}
	if end++; r.at(end) == "as" {
		end++
	}
	if _, ok := r.identifier(end); !ok ||
		slices.Contains([]string{"on", "where", "using", "join", "left", "right", "inner", "union"}, r.at(end)) ||
		r.at(end+1) != "(" {
		return
	}
	for k := end + 2; ; k += 2 {
		if _, ok := r.identifier(k); !ok {
			return
		}
		if r.at(k+1) == ")" {
			break
		}
		if r.at(k+1) != "," {
			return
		}
	}
	r.replace(r.tokens[i].From, r.tokens[i].From, "LATERAL ")
}
