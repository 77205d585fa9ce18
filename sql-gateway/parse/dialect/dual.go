package dialect

// oneRow is a table that takes the place of DUAL.
const oneRow = "(SELECT 1 AS scree_dual) AS scree_dual"

// dual gives a table to the SELECT at token i, if it has none and has a HAVING or WINDOW clause. The parser accepts those only
// with a table, except for HAVING directly after the select list.
//
//	SELECT 1 AS x FROM DUAL HAVING x  =>  SELECT 1 AS x FROM (SELECT 1 AS scree_dual) AS scree_dual HAVING x
func (r *rewriter) dual(i int) {
	first := -1 // the first clause after the select list
	for k := i + 1; k < len(r.tokens) && r.tokens[k].Depth >= r.tokens[i].Depth; k++ {
		if r.tokens[k].Depth > r.tokens[i].Depth || r.at(k-1) == "." {
			continue
		}
		word := r.at(k)
		switch word {
		case "select", ";":
			return
		case "from", "where", "group", "having", "window":
			if first < 0 {
				first = k
			}
		}
		switch {
		case word == "from" && r.at(k+1) != "dual", first == k && r.at(k-1) == "*":
			return
		case word != "window" && (word != "having" || first == k):
		case r.at(first) == "from":
			r.replace(r.tokens[first+1].From, r.tokens[first+1].To(), oneRow)
			return
		default:
			r.replace(r.tokens[first].From, r.tokens[first].From, " FROM "+oneRow+" ")
			return
		}
	}
}
