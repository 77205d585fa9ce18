package dialect

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Text is the result of Rewrite: the rewritten SQL, and the edits and fixups that Restore needs.
type Text struct {
	SQL    string
	edits  []edit
	fixups []func(ast.StmtNode) ast.StmtNode
}

// edit replaces the bytes [from, to) of the original text.
type edit struct {
	from, to int
	with     string
}

// rewriter collects edits to a tokenized text. edits is sorted by offset.
type rewriter struct {
	text   string
	mode   mysql.SQLMode
	tokens []syntax.Part
	edits  []edit
	fixups []func(ast.StmtNode) ast.StmtNode // applied after parsing, to add what the rewritten text omits
}

// Rewrite replaces syntax that the parser lacks or misreads with equivalent syntax that it accepts. changed is false if there is
// none. It returns an error for syntax that it recognizes and rejects, such as INTO OUTFILE.
func Rewrite(text string, mode mysql.SQLMode) (_ Text, changed bool, err error) {
	r := &rewriter{text: text, mode: mode, tokens: syntax.Parts(text, mode)}
	r.requoteIdentifiers()
	r.introducers()
	r.applyRules(map[string]func(i int){"json_value": r.jsonValue, "interval": r.interval, "match": r.match})
	r.applyRules(map[string]func(i int){
		"as": r.rowAlias, "check": r.checkOption, "at": r.atTimeZone, "(": r.columnList, "row": r.rowFormat,
	})
	r.applyRules(map[string]func(i int){"true": r.booleanItem, "false": r.booleanItem, "with": r.nestedWith})
	r.applyRules(map[string]func(i int){"select": r.dual, "tables": r.pluralTables, "view": r.conditionalView})
	r.applyRules(standardRules(r))
	r.applyRules(map[string]func(i int){"cast": r.castTarget, "convert": r.castTarget})
	for i := len(r.tokens) - 1; i >= 0; i-- { // backwards, so that nested occurrences come first
		var err error
		switch r.tokens[i].Word {
		case "into":
			err = r.into(i)
		case "json_table":
			err = r.jsonTable(i)
		}
		if err != nil {
			return Text{}, false, err
		}
	}
	r.applyRules(map[string]func(i int){"escape": r.likeEscape, "sounds": r.soundsLike}) // late: their operands may contain the above
	if r.definesTable() {
		r.applyRules(map[string]func(i int){"default": r.defaultExpr, "visible": r.visibility, "invisible": r.visibility})
		r.applyRules(map[string]func(i int){
			"ascii": r.charsetShorthand, "unicode": r.charsetShorthand, "default": r.temporalDefault, "unique": r.conditionalUnique,
			"foreign": r.foreignKeyName,
		})
		r.enclosedQuery()
	}
	if r.definesPolicy() {
		r.noFollowers()
	}
	if len(r.edits) == 0 {
		return Text{}, false, nil
	}
	return Text{r.render(0, len(text)), r.edits, r.fixups}, true, nil
}

// applyRules calls, for each token, the rule registered for its word. It visits the most deeply nested tokens first, so that the
// rewrite of an outer expression includes the rewrites of its operands. At each depth, the words in clauses come last, because
// their rewrites include the calls that follow them.
func (r *rewriter) applyRules(rules map[string]func(i int), clauses ...string) {
	var found []int
	for i, t := range r.tokens {
		if rules[t.Word] != nil {
			found = append(found, i)
		}
	}
	slices.SortStableFunc(found, func(a, b int) int {
		return cmp.Or(r.tokens[b].Depth-r.tokens[a].Depth, slices.Index(clauses, r.at(a))-slices.Index(clauses, r.at(b)))
	})
	for _, i := range found {
		rules[r.tokens[i].Word](i)
	}
}

// Misread reports whether text may contain syntax that the parser accepts but interprets differently from MySQL. Such a text must
// be rewritten before it is parsed. The cases are:
//
//   - INTERVAL (expression) unit, which the parser reads as the function INTERVAL with an alias.
//   - Adjacent strings after an introducer, where it reads the second string as an alias.
//   - A backslash in a double-quoted identifier under ANSI_QUOTES, which it reads as an escape.
//   - TRUE or FALSE in a BY list, which it reads as a position.
//   - WITH ... (WITH ...), where it drops the inner clause.
//   - DEFAULT (expression) in a table definition, where it drops the parentheses.
//   - FOREIGN KEY name, which it reads as the name of the constraint.
func Misread(text string, mode mysql.SQLMode) bool {
	s := syntax.New(text, mode)
	var previous syntax.Token
	introduced := false                 // the previous token is a string that follows an introducer
	afterBy, afterQuery := false, false // afterQuery: the last tokens were ") ("
	defines := false                    // there was the word TABLE
	afterForeignKey := false
	for t := s.Next(); t.Kind != syntax.End; t = s.Next() {
		switch {
		case t.Is("table"):
			defines = true
		case defines && (t.Is("(") && previous.Is("default") || afterForeignKey && !t.Is("(")):
			return true
		case t.Is("with") && afterQuery:
			return true
		case t.Is("by"):
			afterBy = true
		case afterBy && (previous.Is("by") || previous.Is(",")) && (t.Is("true") || t.Is("false")):
			return true
		case t.Kind == syntax.String && introduced, t.Is("(") && previous.Is("interval"), needsBackQuotes(t):
			return true
		}
		introduced, afterQuery = isIntroducer(previous, t), t.Is("(") && previous.Is(")")
		afterForeignKey = t.Is("key") && previous.Is("foreign")
		previous = t
	}
	return false
}

// replace records an edit of the bytes [from, to). It discards earlier edits within that range, so with must already include them;
// build it with span or render.
func (r *rewriter) replace(from, to int, with string) {
	r.edits = slices.DeleteFunc(r.edits, func(c edit) bool { return from < to && c.from >= from && c.to <= to })
	at, _ := slices.BinarySearchFunc(r.edits, from, func(c edit, from int) int { return c.from - from })
	r.edits = slices.Insert(r.edits, at, edit{from, to, with})
}

// render returns the bytes [from, to) of the text with the edits in that range applied.
func (r *rewriter) render(from, to int) string {
	var b strings.Builder
	for _, c := range r.edits {
		if c.from >= from && c.to <= to {
			b.WriteString(r.text[from:c.from] + c.with)
			from = c.to
		}
	}
	return b.String() + r.text[from:to]
}

// at returns the Word of token i, or "" if i is out of range.
func (r *rewriter) at(i int) string {
	if i < 0 || i >= len(r.tokens) {
		return ""
	}
	return r.tokens[i].Word
}

// kind returns the kind of token i, or End if i is out of range.
func (r *rewriter) kind(i int) syntax.Kind {
	if i < 0 || i >= len(r.tokens) {
		return syntax.End
	}
	return r.tokens[i].Kind
}

// identifier returns the identifier at token i, if there is one.
func (r *rewriter) identifier(i int) (string, bool) {
	if i < 0 || i >= len(r.tokens) {
		return "", false
	}
	return r.tokens[i].Identifier()
}

// startsQuery reports whether token i is the first word of a query.
func (r *rewriter) startsQuery(i int) bool {
	return slices.Contains([]string{"select", "with", "values", "table"}, r.at(i))
}

// span returns the text of tokens [i, end) with the edits applied.
func (r *rewriter) span(i, end int) string { return r.render(r.tokens[i].From, r.tokens[end-1].To()) }

// closingParen returns the index of the parenthesis that closes the one at token i, or -1 if there is none.
func (r *rewriter) closingParen(i int) int {
	for k := i + 1; k < len(r.tokens); k++ {
		if r.tokens[k].Word == ")" && r.tokens[k].Depth == r.tokens[i].Depth {
			return k
		}
	}
	return -1
}

// operandEnd returns the index after the simple expression that starts at token i, or -1 if there is none. A simple expression is a
// name, literal, parameter, function call or parenthesized expression, with optional unary operators.
func (r *rewriter) operandEnd(i int) int {
	if i >= len(r.tokens) {
		return -1
	}
	end := i
	for r.at(end) == "-" || r.at(end) == "+" || r.at(end) == "~" || r.at(end) == "!" || r.at(end) == "binary" {
		end++
	}
	if r.at(end) != "(" {
		for end++; r.at(end) == "."; {
			end += 2
		}
	}
	if r.at(end) == "(" {
		end = r.closingParen(end) + 1
	}
	if end <= i || end > len(r.tokens) {
		return -1
	}
	return end
}

// likePattern is the internal function that converts a LIKE pattern with a custom escape character to one with backslash escapes.
const likePattern = "scree_like_pattern"

// likeEscape rewrites an ESCAPE clause whose operand is not a string literal.
//
//	a LIKE p ESCAPE e  =>  a LIKE scree_like_pattern(p, e)
func (r *rewriter) likeEscape(i int) {
	if r.kind(i+1) == syntax.String {
		return
	}
	like := i - 1
	for like >= 0 && (r.tokens[like].Depth > r.tokens[i].Depth || r.at(like) != "like") {
		if r.tokens[like].Depth < r.tokens[i].Depth {
			return
		}
		like--
	}
	end := r.operandEnd(i + 1)
	if like < 0 || like+1 >= i || end < 0 {
		return
	}
	r.replace(r.tokens[like+1].From, r.tokens[end-1].To(), likePattern+"("+r.span(like+1, i)+", "+r.span(i+1, end)+")")
}

// soundexComparison rewrites SOUNDS LIKE to a marked LIKE, which Restore converts to a comparison of SOUNDEX values.
//
//	a SOUNDS LIKE b  =>  a LIKE scree_sounds_like(b)
func (r *rewriter) soundsLike(i int) {
	if end := r.operandEnd(i + 2); r.at(i+1) == "like" && end > 0 {
		r.replace(r.tokens[i].From, r.tokens[end-1].To(), "LIKE scree_sounds_like("+r.span(i+2, end)+")")
	}
}

// intervalUnits are the units of INTERVAL.
var intervalUnits = []string{
	"microsecond", "second", "minute", "hour", "day", "week", "month", "quarter", "year",
	"second_microsecond", "minute_microsecond", "minute_second",
	"hour_microsecond", "hour_second", "hour_minute", "day_microsecond", "day_second", "day_minute", "day_hour", "year_month",
}

// interval rewrites INTERVAL (expression) ... unit, which the parser reads as a call of the function INTERVAL. The parenthesized
// expression becomes the argument of an identity function.
//
//	INTERVAL (1 + 2) DAY  =>  INTERVAL scree_value(1 + 2) DAY
func (r *rewriter) interval(i int) {
	if r.at(i+1) != "(" {
		return
	}
	end := r.closingParen(i + 1)
	if end < 0 {
		return
	}
	if r.startsQuery(i + 2) {
		r.replace(r.tokens[i+1].From, r.tokens[end].To(), "scree_value("+r.span(i+1, end+1)+")")
		return
	}
	for _, t := range r.tokens[i+2 : end] {
		if t.Word == "," && t.Depth == r.tokens[i].Depth+1 {
			return
		}
	}
	if r.unitFollows(end + 1) {
		r.replace(r.tokens[i+1].From, r.tokens[i+1].From, "scree_value")
	}
}

// unitFollows reports whether the expression that continues at token i is followed by an interval unit.
func (r *rewriter) unitFollows(i int) bool {
	for k := i; k < len(r.tokens) && r.tokens[k].Depth >= r.tokens[i].Depth; k++ {
		if r.tokens[k].Depth > r.tokens[i].Depth {
			continue
		}
		word := r.at(k)
		if word == "," || word == "interval" {
			return false
		}
		if slices.Contains(intervalUnits, strings.TrimPrefix(word, "sql_tsi_")) {
			return true
		}
	}
	return false
}

// jsonValue rewrites the clauses of JSON_VALUE to arguments: a NULL of the RETURNING type, and then the action and the default
// value of ON EMPTY and of ON ERROR.
//
//	JSON_VALUE(a, '$' RETURNING JSON DEFAULT '1' ON EMPTY)
//	  =>  JSON_VALUE(a, '$', CAST(NULL AS JSON), 'default', '1', 'null', NULL)
func (r *rewriter) jsonValue(i int) {
	end := -1
	if r.at(i+1) == "(" {
		end = r.closingParen(i + 1)
	}
	if end < 0 {
		return
	}
	clauses := -1
	for k := i + 2; k < end && clauses < 0; k++ {
		if r.tokens[k].Depth == r.tokens[i].Depth+1 && r.startsJSONValueClause(k) {
			clauses = k
		}
	}
	if clauses < 0 {
		return
	}
	out := ", NULL"
	at := clauses
	if r.at(at) == "returning" {
		start := at + 1
		for at = start; at < end && !(r.tokens[at].Depth == r.tokens[i].Depth+1 && r.startsJSONValueClause(at)); {
			at++
		}
		if at == start {
			return
		}
		out = ", CAST(NULL AS " + r.span(start, at) + ")"
	}
	for _, event := range []string{"empty", "error"} {
		action, value := "null", "NULL"
		on := slices.IndexFunc(r.tokens[at:end], func(t syntax.Part) bool { return t.Word == "on" && t.Depth == r.tokens[i].Depth+1 })
		if on > 0 && r.at(at+on+1) == event {
			action = r.at(at)
			if action == "default" {
				value = r.span(at+1, at+on)
			}
			at += on + 2
		}
		out += ", '" + action + "', " + value
	}
	if at == end {
		r.replace(r.tokens[clauses].From, r.tokens[end].From, out)
	}
}

// startsJSONValueClause reports whether a clause of JSON_VALUE starts at token k.
func (r *rewriter) startsJSONValueClause(k int) bool {
	if previous := r.at(k - 1); previous == "," || previous == "(" {
		return false
	}
	switch r.at(k) {
	case "returning", "default":
		return true
	case "null", "error":
		return r.at(k+1) == "on"
	}
	return false
}

// Restore adjusts the statements parsed from t.SQL to match the original text. It restores the column labels, converts SOUNDS LIKE,
// and applies the fixups.
func (t Text) Restore(original string, stmts []ast.StmtNode) {
	var pairs []string
	for _, c := range t.edits {
		if c.with == "" {
			continue
		}
		if c.from < c.to {
			pairs = append(pairs, c.with, original[c.from:c.to])
		} else {
			pairs = append(pairs, c.with+original[c.from:c.from+1], original[c.from:c.from+1])
		}
	}
	v := &restorer{strings.NewReplacer(pairs...)}
	for _, s := range stmts {
		s.Accept(v)
	}
	if len(stmts) == 1 { // fixups belong to one statement; several statements are parsed separately or rejected
		for _, fixup := range t.fixups {
			stmts[0] = fixup(stmts[0])
		}
		stmts[0].SetText(nil, original)
	}
}

// restorer is the AST visitor that restores column labels and converts SOUNDS LIKE.
type restorer struct{ labels *strings.Replacer }

func (v *restorer) Enter(n ast.Node) (ast.Node, bool) {
	if f, ok := n.(*ast.SelectField); ok && f.Text() != "" {
		f.SetText(nil, v.labels.Replace(f.Text()))
	}
	return n, false
}

func (v *restorer) Leave(n ast.Node) (ast.Node, bool) {
	like, ok := n.(*ast.PatternLikeOrIlikeExpr)
	if !ok {
		return n, true
	}
	sounds, ok := like.Pattern.(*ast.FuncCallExpr)
	if !ok || sounds.FnName.L != "scree_sounds_like" {
		return n, true
	}
	return soundexComparison(like, sounds.Args), true
}

// soundexComparison returns the comparison of SOUNDEX values that a marked LIKE stands for.
func soundexComparison(like *ast.PatternLikeOrIlikeExpr, args []ast.ExprNode) ast.ExprNode {
	soundex := func(e ast.ExprNode) ast.ExprNode {
		return &ast.FuncCallExpr{FnName: ast.NewCIStr(ast.Soundex), Args: []ast.ExprNode{e}}
	}
	op := opcode.EQ
	if like.Not {
		op = opcode.NE
	}
	return &ast.BinaryOperationExpr{Op: op, L: soundex(like.Expr), R: soundex(args[0])}
}
