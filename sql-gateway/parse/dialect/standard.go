package dialect

// nullsOrder rewrites NULLS FIRST and NULLS LAST. In the default order, NULL is less than any value.
//
//	ORDER BY x NULLS LAST   =>  ORDER BY scree_null_order(x)
//	ORDER BY x NULLS FIRST  =>  ORDER BY x
func (r *rewriter) nullsOrder(i int) {
	end := i
	if r.Match(i-1, "asc|desc") {
		end--
	}
	start, desc := r.PreviousOf(i, ",|by")+1, r.Word(end) == "desc"
	if start == 0 || start == end {
		return
	}
	key := r.span(start, end)
	if (r.Word(i+1) == "first") == desc {
		key = nullOrderCall + "(" + key + ")"
	}
	r.set(start, i+2, key+when(desc, " DESC"))
}

// groupingSets rewrites GROUPING SETS to a function call.
//
//	GROUPING SETS ((a, b), ())  =>  scree_grouping_sets ((a, b), scree_no_keys())
func (r *rewriter) groupingSets(i int) {
	for k, end := i+3, r.ClosingParen(i+2); k < end; k++ {
		if r.Match(k-1, ",|( ( )") {
			r.insert(k, emptySetCall)
		}
	}
	r.set(i, i+2, groupingSetsCall)
}

// rollup rewrites ROLLUP (...) to a function call, because ROLLUP is a keyword to the parser.
func (r *rewriter) rollup(i int) {
	if r.Word(i-1) != "with" {
		r.set(i, i+1, rollupCall)
	}
}
