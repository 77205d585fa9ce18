package dialect

import (
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// The internal names that stand for analytical syntax. Views store them, so they must not change.
const (
	// Filter(call, condition) is call FILTER (WHERE condition).
	Filter = "scree_filter"
	// WithinGroup(call, x, descending) is call WITHIN GROUP (ORDER BY x [DESC]).
	WithinGroup = "scree_within_group"
	// Distinct(f(x)) is f(DISTINCT x).
	Distinct = "scree_distinct"
	// Over is the argument of a window function that the parser lacks: MAX(Over(call)) OVER w is call OVER w.
	Over = "scree_over"
	// Qualify is the name of a window whose only PARTITION BY item is the condition of QUALIFY.
	Qualify = "scree_qualify"
	// GroupByAll() is the item of GROUP BY ALL.
	GroupByAll = "scree_all"
	// Series is generate_series, as the only field of a lateral derived table. A step of INTERVAL n unit is the argument
	// SeriesStep(DATE_ADD(NULL, INTERVAL n unit)).
	Series     = "scree_generate_series"
	SeriesStep = "scree_step"
)

// analyticalRewriter rewrites the syntax of analytical SQL.
type analyticalRewriter struct {
	*rewriter
	// labels has the pairs of a replacement and its original text, inner ones first.
	labels [][2]string
}

// ParseAnalytical parses a text with analytical syntax, which it rewrites and passes to parse. changed is false if there is none.
//
// Its words are not reserved. It must be called only after all other parsing has failed, so that a valid statement that uses them
// as names keeps its meaning.
func ParseAnalytical(text string, mode mysql.SQLMode, parse Parser) (_ []ast.StmtNode, changed bool, err error) {
	r := &analyticalRewriter{rewriter: &rewriter{text: text, mode: mode, tokens: syntax.Parts(text, mode)}}
	r.applyRules(map[string]func(i int){
		"(": r.call, "all": r.groupByAll, "qualify": r.qualify, "generate_series": r.generateSeries,
	}, "qualify")
	if len(r.edits) == 0 {
		return nil, false, nil
	}
	stmts, err := parse(r.render(0, len(text)))
	if err != nil {
		return nil, true, err
	}
	var pairs []string
	for _, label := range slices.Backward(r.labels) {
		pairs = append(pairs, label[0], label[1])
	}
	labels := &restorer{strings.NewReplacer(pairs...)}
	for _, s := range stmts {
		s.Accept(labels)
	}
	if len(stmts) == 1 {
		stmts[0].SetText(nil, text)
	}
	return stmts, true, nil
}

// substitute replaces the tokens [i, end) with head + tail. It puts a numbered comment between the two, so that each replacement is
// unique and column labels get their own text back.
func (r *analyticalRewriter) substitute(i, end int, head, tail string) {
	from, to := r.tokens[i].From, r.tokens[end-1].To()
	with := head + "/* " + strconv.Itoa(len(r.labels)) + " */" + tail
	r.labels = append(r.labels, [2]string{with, r.text[from:to]})
	r.replace(from, to, with)
}

// windowCalls are the functions that the parser accepts before OVER.
var windowCalls = wordSet(`row_number rank dense_rank cume_dist percent_rank ntile lead lag first_value last_value nth_value
	avg bit_and bit_or bit_xor count group_concat max min sum std stddev stddev_pop stddev_samp variance var_pop var_samp
	json_arrayagg json_objectagg`)

// expressionKeywords are the reserved words that an expression or a table follows.
var expressionKeywords = wordSet(`select distinct distinctrow all from join straight_join lateral on using where by having as and or
	xor not is in like rlike regexp between case when then else div mod interval binary exists collate over window partition
	union except intersect values set`)

func wordSet(words string) map[string]bool {
	set := map[string]bool{}
	for _, w := range strings.Fields(words) {
		set[w] = true
	}
	return set
}

// call rewrites the modifiers of the function call whose arguments start at the parenthesis open.
//
//	f(DISTINCT x)                       =>  scree_distinct(f(x))
//	f(p) WITHIN GROUP (ORDER BY x DESC) =>  scree_within_group(f(p), x, 1)
//	f(x) FILTER (WHERE c)               =>  scree_filter(f(x), c)
//	f(x) OVER w                         =>  MAX(scree_over(f(x))) OVER w
//	f(x IGNORE NULLS) OVER w            =>  f(x) IGNORE NULLS OVER w
func (r *analyticalRewriter) call(open int) {
	name, start := r.at(open-1), open-1
	if _, ok := r.identifier(start); !ok || expressionKeywords[name] || r.isModifier(start) {
		return
	}
	end := r.closingParen(open) + 1
	if end == 0 || r.at(open+1) != "distinct" && !slices.Contains([]string{"within", "filter", "over"}, r.at(end)) {
		return
	}
	if r.at(start-1) == "." && start >= 2 {
		name, start = "", start-2
	}
	if nulls := r.at(end - 3); (nulls == "ignore" || nulls == "respect") && r.at(end-2) == "nulls" && r.at(end) == "over" {
		r.substitute(end-3, end, ")", r.span(end-3, end-1))
		return
	}
	text, distinct := r.span(start, end), r.at(open+1) == "distinct" && open+2 < end-1
	original := text
	if distinct && !windowCalls[name] {
		text = Distinct + "(" + r.span(start, open+1) + r.span(open+2, end) + ")"
	}
	text, end = r.withinGroup(text, end)
	if r.at(end) == "filter" && r.at(end+1) == "(" && r.at(end+2) == "where" {
		if last := r.closingParen(end + 1); last > end+3 {
			text, end = Filter+"("+text+", "+r.span(end+3, last)+")", last+1
		}
	}
	if r.at(end) == "over" && (text != original || !windowCalls[name] || name == "count" && distinct) {
		text = "MAX(" + Over + "(" + text + "))"
	}
	if text != original {
		head, tail, _ := strings.Cut(text, "(")
		r.substitute(start, end, head+"(", tail)
	}
}

// isModifier reports whether token i is the keyword before the parentheses of FILTER or WITHIN GROUP.
func (r *analyticalRewriter) isModifier(i int) bool {
	return r.at(i) == "group" || r.at(i) == "filter" && r.at(i+2) == "where"
}

// withinGroup wraps call if a WITHIN GROUP clause with one sort key starts at token i. It returns the index after the clause.
func (r *analyticalRewriter) withinGroup(call string, i int) (string, int) {
	if r.at(i) != "within" || r.at(i+1) != "group" || r.at(i+2) != "(" || r.at(i+3) != "order" || r.at(i+4) != "by" {
		return call, i
	}
	last := r.closingParen(i + 2)
	end, descending := last, "0"
	if r.at(end-2) == "nulls" && (r.at(end-1) == "first" || r.at(end-1) == "last") { // percentiles ignore NULL
		end -= 2
	}
	switch r.at(end - 1) {
	case "desc":
		end, descending = end-1, "1"
	case "asc":
		end--
	}
	if end <= i+5 || r.next(i+5, map[string]bool{",": true}) < end {
		return call, i
	}
	return WithinGroup + "(" + call + ", " + r.span(i+5, end) + ", " + descending + ")", last + 1
}

// next returns the index of the first token from i on that is one of words and has the depth of token i. It stops at the end of
// the enclosing parentheses or of the statement.
func (r *analyticalRewriter) next(i int, words map[string]bool) int {
	k := i
	for ; k < len(r.tokens) && r.tokens[k].Depth >= r.tokens[i].Depth; k++ {
		if r.tokens[k].Depth == r.tokens[i].Depth && (words[r.at(k)] || r.at(k) == ";") {
			break
		}
	}
	return k
}

// previous is like next, but searches backwards from the token before i, and returns -1 if it finds none of words.
func (r *analyticalRewriter) previous(i int, words map[string]bool) int {
	for k := i - 1; k >= 0 && r.tokens[k].Depth >= r.tokens[i].Depth && r.at(k) != ";"; k-- {
		if r.tokens[k].Depth == r.tokens[i].Depth && words[r.at(k)] {
			return k
		}
	}
	return -1
}

// groupByAll rewrites GROUP BY ALL to GROUP BY scree_all().
func (r *analyticalRewriter) groupByAll(i int) {
	if r.at(i-1) == "by" && r.at(i-2) == "group" {
		r.substitute(i, i+1, GroupByAll+"(", ")")
	}
}

var (
	// clauseKeywords start the clauses of a statement.
	clauseKeywords = wordSet("select update delete set from where group having window order limit")
	// afterQualify are the words that can follow the condition of QUALIFY.
	afterQualify = wordSet("window order limit union except intersect for lock into on with")
	// afterAlias are the words that can follow the alias of a table, and cannot start an expression.
	afterAlias = wordSet(`) , ; . where group having window qualify order limit union except intersect for lock into on using with
		join inner cross natural straight_join full use force ignore`)
)

// qualify rewrites QUALIFY to a named window.
//
//	FROM t QUALIFY c                 =>  FROM t WINDOW scree_qualify AS (PARTITION BY (c))
//	FROM t WINDOW w AS () QUALIFY c  =>  FROM t WINDOW w AS () , scree_qualify AS (PARTITION BY (c))
func (r *analyticalRewriter) qualify(i int) {
	if !r.isQualifyKeyword(i) {
		return
	}
	clause := r.at(r.previous(i, clauseKeywords))
	if !slices.Contains([]string{"from", "where", "group", "having", "window"}, clause) {
		return
	}
	head, end := "WINDOW ", r.next(i+1, afterQualify)
	if end == i+1 {
		return
	}
	if clause == "window" {
		head = ", "
	}
	tail := Qualify + " AS (PARTITION BY (" + r.span(i+1, end) + "))"
	if r.at(end) == "window" {
		tail, end = tail+",", end+1
	}
	r.substitute(i, end, head, tail)
}

// isQualifyKeyword distinguishes the keyword at token i from a name: it follows a complete operand, and an expression follows it.
func (r *analyticalRewriter) isQualifyKeyword(i int) bool {
	before, after := r.at(i-1), r.at(i+1)
	switch {
	case r.kind(i-1) == syntax.Operator && before != ")" && before != "?":
		return false
	case expressionKeywords[before] && (before != "all" || r.at(i-2) != "by"):
		return false
	case after == "qualify": // of two, the first is an alias unless the second is an operand
		return r.isInfix(i + 2)
	case before == "qualify" && r.isInfix(i+1):
		return false
	case after == "left" || after == "right":
		return r.at(i+2) == "("
	}
	return r.kind(i+1) != syntax.End && !afterAlias[after]
}

// isInfix reports whether token i can be an operator that follows an operand.
func (r *analyticalRewriter) isInfix(i int) bool {
	return r.kind(i) == syntax.Operator && r.at(i) != "(" ||
		slices.Contains([]string{"is", "in", "between", "like", "and", "or"}, r.at(i))
}

var (
	statementKeywords = wordSet("select delete")
	// afterTable are the words that can follow a table without an alias, in addition to afterAlias.
	afterTable = wordSet("left right set")
)

// generateSeries rewrites the table function generate_series to a lateral derived table, and gives it its default alias.
//
//	FROM generate_series(1, 9)  =>  FROM LATERAL (SELECT scree_generate_series(1, 9)) AS generate_series
func (r *analyticalRewriter) generateSeries(i int) {
	if r.at(i+1) != "(" || !r.startsTable(i) {
		return
	}
	last := r.closingParen(i + 1)
	if last < 0 {
		return
	}
	args := r.span(i+1, last+1)
	step := r.previous(last-1, map[string]bool{",": true}) + 1
	if step > 0 && r.at(step) == "interval" {
		args = r.span(i+1, step) + " " + SeriesStep + "(DATE_ADD(NULL, " + r.span(step, last) + ")))"
	}
	alias, after := "", r.at(last+1)
	if r.kind(last+1) == syntax.End || afterAlias[after] || afterTable[after] {
		alias = " AS generate_series"
	}
	if r.at(i-1) == "lateral" {
		i--
	}
	r.substitute(i, last+1, "LATERAL (SELECT ", Series+args+")"+alias)
}

// startsTable reports whether a table reference starts at token i.
func (r *analyticalRewriter) startsTable(i int) bool {
	switch r.at(i - 1) {
	case "join", "lateral":
		return true
	case "(":
		return r.startsTable(i - 1)
	case "from", ",":
		clause := r.previous(i, clauseKeywords)
		return r.at(clause) == "update" && r.at(clause-1) != "key" ||
			r.at(clause) == "from" && r.previous(clause, statementKeywords) >= 0 // not the FROM of EXTRACT or TRIM
	}
	return false
}
