package dialect

import "slices"

// columnList has a derived table with a list of column names, (SELECT ...) AS t (a, b), be a LATERAL one, for which alone the parser knows
// them. i is the parenthesis that opens the query.
func (r *rewriter) columnList(i int) {
	if !slices.Contains([]string{"from", "join", ","}, r.at(i-1)) || !slices.Contains([]string{"select", "values", "with", "table"}, r.at(i+1)) {
		return
	}
	end := r.closing(i)
	if end < 0 {
		return
	}
	if end++; r.at(end) == "as" {
		end++
	}
	if _, ok := r.identifier(end); !ok || slices.Contains([]string{"on", "where", "using", "join", "left", "right", "inner", "union"}, r.at(end)) || r.at(end+1) != "(" {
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
