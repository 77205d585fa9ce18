package dialect

import (
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// substitute replaces the tokens [i, end) with head + tail. It puts a numbered comment between the two, so that each replacement is
// unique and column labels get their own text back.
func (r *rewriter) substitute(i, end int, head, tail string) {
	from, to := r.Tokens[i].From, r.Tokens[end-1].To()
	with := head + "/* " + strconv.Itoa(len(r.labels)) + " */" + tail
	r.labels = append(r.labels, edit{from, to, with})
	r.replace(from, to, with)
}

// windowCalls are the functions that the parser accepts before OVER.
const windowCalls = "row_number|rank|dense_rank|cume_dist|percent_rank|ntile|lead|lag|first_value|last_value|" +
	"nth_value|avg|bit_and|bit_or|bit_xor|count|group_concat|max|min|sum|std|stddev|stddev_pop|stddev_samp|variance|var_pop|" +
	"var_samp|json_arrayagg|json_objectagg"

// expressionKeywords are the reserved words that an expression or a table follows.
const expressionKeywords = "select|distinct|distinctrow|all|from|join|straight_join|lateral|on|using|where|by|having|as|and|" +
	"or|xor|not|is|in|like|rlike|regexp|between|case|when|then|else|div|mod|interval|binary|exists|collate|over|window|" +
	"partition|union|except|intersect|values|set"

// call rewrites the modifiers of the function call whose arguments start at the parenthesis open.
//
//	f(DISTINCT x)                       =>  scree_distinct(f(x))
//	f(p) WITHIN GROUP (ORDER BY x DESC) =>  scree_within_group(f(p), x, 1)
//	f(x) FILTER (WHERE c)               =>  scree_filter(f(x), c)
//	f(x) OVER w                         =>  MAX(scree_over(f(x))) OVER w
//	f(x IGNORE NULLS) OVER w            =>  f(x) IGNORE NULLS OVER w
func (r *rewriter) call(open int) {
	name, start := r.Word(open-1), open-1
	if _, ok := r.At(start).Identifier(); !ok || syntax.IsOneOf(name, expressionKeywords) || r.isModifier(start) {
		return
	}
	end := r.ClosingParen(open) + 1
	if end == 0 || r.Word(open+1) != "distinct" && !r.Match(end, "within|filter|over") {
		return
	}
	if r.Word(start-1) == "." && start >= 2 {
		name, start = "", start-2
	}
	if r.Match(end-3, "ignore|respect nulls ) over") {
		r.substitute(end-3, end, ")", r.span(end-3, end-1))
		return
	}
	text, distinct := r.span(start, end), r.Word(open+1) == "distinct" && open+2 < end-1
	original := text
	if distinct && !syntax.IsOneOf(name, windowCalls) {
		text = distinctCall + "(" + r.span(start, open+1) + r.span(open+2, end) + ")"
	}
	text, end = r.withinGroup(text, end)
	if r.Match(end, "filter ( where") {
		if last := r.ClosingParen(end + 1); last > end+3 {
			text, end = filterCall+"("+text+", "+r.span(end+3, last)+")", last+1
		}
	}
	if r.Word(end) == "over" && (text != original || !syntax.IsOneOf(name, windowCalls) || name == "count" && distinct) {
		text = "MAX(" + overCall + "(" + text + "))"
	}
	if text != original {
		head, tail, _ := strings.Cut(text, "(")
		r.substitute(start, end, head+"(", tail)
	}
}

// isModifier reports whether token i is the keyword before the parentheses of FILTER or WITHIN GROUP.
func (r *rewriter) isModifier(i int) bool {
	return r.Word(i) == "group" || r.Word(i) == "filter" && r.Word(i+2) == "where"
}

// withinGroup wraps call if a WITHIN GROUP clause with one sort key starts at token i. It returns the index after the clause.
func (r *rewriter) withinGroup(call string, i int) (string, int) {
	if !r.Match(i, "within group ( order by") {
		return call, i
	}
	last := r.ClosingParen(i + 2)
	end, descending := last, "0"
	if r.Match(end-2, "nulls first|last") { // percentiles ignore NULL
		end -= 2
	}
	switch r.Word(end - 1) {
	case "desc":
		end, descending = end-1, "1"
	case "asc":
		end--
	}
	if end <= i+5 || r.NextOf(i+5, ",") < end {
		return call, i
	}
	return withinGroupCall + "(" + call + ", " + r.span(i+5, end) + ", " + descending + ")", last + 1
}

// groupByAll rewrites GROUP BY ALL to GROUP BY scree_all().
func (r *rewriter) groupByAll(i int) { r.substitute(i+2, i+3, groupByAllCall+"(", ")") }

const (
	// clauseKeywords start the clauses of a statement.
	clauseKeywords = "select|update|delete|set|from|where|group|having|window|order|limit"
	// afterQualify are the words that can follow the condition of QUALIFY.
	afterQualify = "window|order|limit|union|except|intersect|for|lock|into|on|with"
	// afterAlias are the words that can follow the alias of a table, and cannot start an expression.
	afterAlias = ")|,|;|.|where|group|having|window|qualify|order|limit|union|except|intersect|for|lock|into|on|" +
		"using|with|join|inner|cross|natural|straight_join|full|use|force|ignore"
)

// qualify rewrites QUALIFY to a named window.
//
//	FROM t QUALIFY c                 =>  FROM t WINDOW scree_qualify AS (PARTITION BY (c))
//	FROM t WINDOW w AS () QUALIFY c  =>  FROM t WINDOW w AS () , scree_qualify AS (PARTITION BY (c))
func (r *rewriter) qualify(i int) {
	if !r.isQualifyKeyword(i) {
		return
	}
	clause := r.Word(r.PreviousOf(i, clauseKeywords))
	if !slices.Contains([]string{"from", "where", "group", "having", "window"}, clause) {
		return
	}
	head, end := "WINDOW ", r.NextOf(i+1, afterQualify)
	if end == i+1 {
		return
	}
	if clause == "window" {
		head = ", "
	}
	tail := qualifyWindow + " AS (PARTITION BY (" + r.span(i+1, end) + "))"
	if r.Word(end) == "window" {
		tail, end = tail+",", end+1
	}
	r.substitute(i, end, head, tail)
}

// isQualifyKeyword distinguishes the keyword at token i from a name: it follows a complete operand, and an expression follows it.
func (r *rewriter) isQualifyKeyword(i int) bool {
	before, after := r.Word(i-1), r.Word(i+1)
	switch {
	case r.At(i-1).Kind == syntax.Operator && before != ")" && before != "?":
		return false
	case syntax.IsOneOf(before, expressionKeywords) && (before != "all" || r.Word(i-2) != "by"):
		return false
	case after == "qualify": // of two, the first is an alias unless the second is an operand
		return r.isInfix(i + 2)
	case before == "qualify" && r.isInfix(i+1):
		return false
	case after == "left" || after == "right":
		return r.Word(i+2) == "("
	}
	return r.At(i+1).Kind != syntax.End && !syntax.IsOneOf(after, afterAlias)
}

// isInfix reports whether token i can be an operator that follows an operand.
func (r *rewriter) isInfix(i int) bool {
	return r.At(i).Kind == syntax.Operator && r.Word(i) != "(" ||
		r.Match(i, "is|in|between|like|and|or")
}

const (
	statementKeywords = "select|delete"
	// afterTable are the words that can follow a table without an alias, in addition to afterAlias.
	afterTable = "left|right|set"
)

// generateSeries rewrites the table function generate_series to a lateral derived table, and gives it its default alias.
//
//	FROM generate_series(1, 9)  =>  FROM LATERAL (SELECT scree_generate_series(1, 9)) AS generate_series
//	INTERVAL n unit             =>  scree_step(DATE_ADD(NULL, INTERVAL n unit))
func (r *rewriter) generateSeries(i int) {
	if !r.startsTable(i) {
		return
	}
	last := r.ClosingParen(i + 1)
	args := r.span(i+1, last+1)
	step := r.PreviousOf(last-1, ",") + 1
	if step > 0 && r.Word(step) == "interval" {
		args = r.span(i+1, step) + " " + seriesStepCall + "(DATE_ADD(NULL, " + r.span(step, last) + ")))"
	}
	alias := ""
	if r.lacksAlias(last) {
		alias = " AS generate_series"
	}
	if r.Word(i-1) == "lateral" {
		i--
	}
	r.substitute(i, last+1, "LATERAL (SELECT ", seriesCall+args+")"+alias)
}

// lacksAlias reports whether no alias follows the table function that ends with token last.
func (r *rewriter) lacksAlias(last int) bool {
	after := r.Word(last + 1)
	return r.At(last+1).Kind == syntax.End || syntax.IsOneOf(after, afterAlias) || syntax.IsOneOf(after, afterTable)
}

// startsTable reports whether a table reference starts at token i.
func (r *rewriter) startsTable(i int) bool {
	switch r.Word(i - 1) {
	case "join", "lateral":
		return true
	case "update":
		return r.Word(i-2) != "key"
	case "straight_join":
		return r.Word(r.PreviousOf(i, clauseKeywords)) != "select"
	case "(":
		return r.startsTable(i - 1)
	case "from", ",":
		clause := r.PreviousOf(i, clauseKeywords)
		return r.Word(clause) == "update" && r.Word(clause-1) != "key" ||
			r.Word(clause) == "from" && r.PreviousOf(clause, statementKeywords) >= 0 // not the FROM of EXTRACT or TRIM
	}
	return false
}
