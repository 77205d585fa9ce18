package dialect

// booleanItem parenthesizes the TRUE or FALSE at token i if it starts an item of ORDER BY, GROUP BY or PARTITION BY. The parser
// would turn the bare word into the position 1 or 0.
//
//	ORDER BY TRUE  =>  ORDER BY (TRUE)
func (r *rewriter) booleanItem(i int) {
	if before := r.at(i - 1); before != "by" && before != "," {
		return
	}
	t := r.tokens[i]
	for k := i - 1; k >= 0 && r.tokens[k].Depth >= t.Depth; k-- {
		if r.tokens[k].Depth > t.Depth {
			continue
		}
		switch r.at(k) {
		case "by":
			r.replace(t.From, t.To(), "("+r.span(i, i+1)+")")
			return
		case "select", ";":
			return
		}
	}
}
