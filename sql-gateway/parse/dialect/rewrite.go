package dialect

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Text is a statement's text with the forms that were rewritten.
type Text struct {
	SQL     string
	changes []change
	meant   []func(ast.StmtNode) ast.StmtNode
}

// change puts a text in the place of another one.
type change struct {
	from, to int
	with     string
}

// rewriter walks over the tokens of a text.
type rewriter struct {
	text    string
	mode    mysql.SQLMode
	tokens  []syntax.Part
	changes []change
	meant   []func(ast.StmtNode) ast.StmtNode // what makes the statement that was meant of the one that is parsed
}

// Rewrite finds forms that the parser does not know; changed is false if there are none. What has no other form is error 1235.
func Rewrite(text string, mode mysql.SQLMode) (_ Text, changed bool, err error) {
	r := &rewriter{text: text, mode: mode, tokens: syntax.Parts(text, mode)}
	r.names()
	r.introducers()
	r.inside(map[string]func(i int){"json_value": r.jsonValue, "interval": r.interval, "match": r.match})
	r.inside(map[string]func(i int){"as": r.rowAlias, "check": r.checkOption, "at": r.atTimeZone, "(": r.columnList, "row": r.rowFormat})
	r.inside(map[string]func(i int){"true": r.booleanItem, "false": r.booleanItem, "with": r.nestedWith})
	r.inside(standardForms(r))
	r.inside(map[string]func(i int){"cast": r.castTarget, "convert": r.castTarget})
	for i := len(r.tokens) - 1; i >= 0; i-- { // inner ones first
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
	r.inside(map[string]func(i int){"escape": r.escape, "sounds": r.sounds}) // whose operands may have some of those
	if r.definesTable() {
		r.inside(map[string]func(i int){"default": r.defaultExpr, "visible": r.visibility, "invisible": r.visibility})
	}
	if len(r.changes) == 0 {
		return Text{}, false, nil
	}
	return Text{r.apply(0, len(text)), r.changes, r.meant}, true, nil
}

// inside calls the function of each word that has one, the innermost words first: what is around them takes them in as they are then.
func (r *rewriter) inside(forms map[string]func(i int)) {
	var found []int
	for i, t := range r.tokens {
		if forms[t.Word] != nil {
			found = append(found, i)
		}
	}
	slices.SortStableFunc(found, func(a, b int) int { return r.tokens[b].Depth - r.tokens[a].Depth })
	for _, i := range found {
		forms[r.tokens[i].Word](i)
	}
}

// Misread reports whether a text may have a form that the parser reads otherwise than MySQL. Such a text should be rewritten before it is
// parsed. The forms are INTERVAL (expression) unit, which the parser takes for the function INTERVAL with an alias; several strings behind an
// introducer, of which it takes the second for an alias; backslashes in names, where double quotes are for names; TRUE or FALSE
// in a BY list, which it takes for a position; and WITH ... (WITH ...), of which it drops the inner clause.
func Misread(text string, mode mysql.SQLMode) bool {
	s := syntax.New(text, mode)
	var before syntax.Token
	introduced := false                 // before is a string behind an introducer
	afterBy, afterQuery := false, false // afterQuery: the last tokens were ") ("
	for t := s.Next(); t.Kind != syntax.End; t = s.Next() {
		switch {
		case t.Is("with") && afterQuery:
			return true
		case t.Is("by"):
			afterBy = true
		case afterBy && (before.Is("by") || before.Is(",")) && (t.Is("true") || t.Is("false")):
			return true
		case t.Kind == syntax.String && introduced, t.Is("(") && before.Is("interval"), needsBackQuotes(t):
			return true
		}
		introduced, afterQuery = isIntroducer(before, t), t.Is("(") && before.Is(")")
		before = t
	}
	return false
}

// replace puts a text, made from what apply gives, in the place of a part.
func (r *rewriter) replace(from, to int, with string) {
	r.changes = slices.DeleteFunc(r.changes, func(c change) bool { return from < to && c.from >= from && c.to <= to })
	at, _ := slices.BinarySearchFunc(r.changes, from, func(c change, from int) int { return c.from - from })
	r.changes = slices.Insert(r.changes, at, change{from, to, with})
}

// apply is a part of the text with the changes in it.
func (r *rewriter) apply(from, to int) string {
	var b strings.Builder
	for _, c := range r.changes {
		if c.from >= from && c.to <= to {
			b.WriteString(r.text[from:c.from] + c.with)
			from = c.to
		}
	}
	return b.String() + r.text[from:to]
}

// at is the word at position i, "" beyond the end.
func (r *rewriter) at(i int) string {
	if i < 0 || i >= len(r.tokens) {
		return ""
	}
	return r.tokens[i].Word
}

// kind is that of the token at position i, End beyond the last.
func (r *rewriter) kind(i int) syntax.Kind {
	if i < 0 || i >= len(r.tokens) {
		return syntax.End
	}
	return r.tokens[i].Kind
}

// identifier is the name at token i.
func (r *rewriter) identifier(i int) (string, bool) {
	if i < 0 || i >= len(r.tokens) {
		return "", false
	}
	return r.tokens[i].Identifier()
}

// span is the text of tokens i to end, without end, with the changes in it.
func (r *rewriter) span(i, end int) string { return r.apply(r.tokens[i].From, r.tokens[end-1].To()) }

// closing is the position of the parenthesis that closes the one at i; -1 without.
func (r *rewriter) closing(i int) int {
	for k := i + 1; k < len(r.tokens); k++ {
		if r.tokens[k].Word == ")" && r.tokens[k].Depth == r.tokens[i].Depth {
			return k
		}
	}
	return -1
}

// operand is the end of a simple expression that begins at i: a name, literal or parameter, a call, or something in parentheses.
func (r *rewriter) operand(i int) int {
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
		end = r.closing(end) + 1
	}
	if end <= i || end > len(r.tokens) {
		return -1
	}
	return end
}

// likePattern is the function that gives a pattern with an escape character of its own one with backslashes.
const likePattern = "scree_like_pattern"

// escape makes LIKE pattern ESCAPE expression, where the expression is no literal, a pattern without escape character of its own.
func (r *rewriter) escape(i int) {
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
	end := r.operand(i + 1)
	if like < 0 || like+1 >= i || end < 0 {
		return
	}
	r.replace(r.tokens[like+1].From, r.tokens[end-1].To(), likePattern+"("+r.span(like+1, i)+", "+r.span(i+1, end)+")")
}

// sounds makes a SOUNDS LIKE b a pattern match, which Restore turns to what it means.
func (r *rewriter) sounds(i int) {
	if end := r.operand(i + 2); r.at(i+1) == "like" && end > 0 {
		r.replace(r.tokens[i].From, r.tokens[end-1].To(), "LIKE scree_sounds_like("+r.span(i+2, end)+")")
	}
}

// intervalUnits are the units of INTERVAL.
var intervalUnits = []string{
	"microsecond", "second", "minute", "hour", "day", "week", "month", "quarter", "year", "second_microsecond", "minute_microsecond", "minute_second",
	"hour_microsecond", "hour_second", "hour_minute", "day_microsecond", "day_second", "day_minute", "day_hour", "year_month",
}

// interval rewrites INTERVAL (expression) ... unit, which looks like the function INTERVAL. The parenthesis becomes the argument of
// a function that returns it.
func (r *rewriter) interval(i int) {
	if r.at(i+1) != "(" {
		return
	}
	end := r.closing(i + 1)
	if end < 0 {
		return
	}
	if isQuery := slices.Contains([]string{"select", "with", "values", "table"}, r.at(i+2)); isQuery {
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

// unitFollows reports whether the expression that continues at token i ends with the unit of an interval.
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

// jsonValue makes arguments of the clauses of JSON_VALUE: a NULL of the type that is returned, and for ON EMPTY and ON ERROR each a word
// and the value of DEFAULT.
func (r *rewriter) jsonValue(i int) {
	end := -1
	if r.at(i+1) == "(" {
		end = r.closing(i + 1)
	}
	if end < 0 {
		return
	}
	clauses := -1
	for k := i + 2; k < end && clauses < 0; k++ {
		if r.tokens[k].Depth == r.tokens[i].Depth+1 && r.startsClause(k) {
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
		for at = start; at < end && !(r.tokens[at].Depth == r.tokens[i].Depth+1 && r.startsClause(at)); {
			at++
		}
		if at == start {
			return
		}
		out = ", CAST(NULL AS " + r.span(start, at) + ")"
	}
	for _, event := range []string{"empty", "error"} {
		what, value := "null", "NULL"
		on := slices.IndexFunc(r.tokens[at:end], func(t syntax.Part) bool { return t.Word == "on" && t.Depth == r.tokens[i].Depth+1 })
		if on > 0 && r.at(at+on+1) == event {
			what = r.at(at)
			if what == "default" {
				value = r.span(at+1, at+on)
			}
			at += on + 2
		}
		out += ", '" + what + "', " + value
	}
	if at == end {
		r.replace(r.tokens[clauses].From, r.tokens[end].From, out)
	}
}

// startsClause reports whether a clause of JSON_VALUE begins at token k.
func (r *rewriter) startsClause(k int) bool {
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

// Restore gives the statements of a rewritten text the meaning and the labels of the original one.
func (t Text) Restore(original string, stmts []ast.StmtNode) {
	var pairs []string
	for _, c := range t.changes {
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
	if len(stmts) == 1 { // clauses belong to one statement: several are parsed one by one, or refused
		for _, meant := range t.meant {
			stmts[0] = meant(stmts[0])
		}
		stmts[0].SetText(nil, original)
	}
}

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
	return soundsLike(like, sounds.Args), true
}

// soundsLike compares two texts by SOUNDEX.
func soundsLike(like *ast.PatternLikeOrIlikeExpr, args []ast.ExprNode) ast.ExprNode {
	soundex := func(e ast.ExprNode) ast.ExprNode {
		return &ast.FuncCallExpr{FnName: ast.NewCIStr(ast.Soundex), Args: []ast.ExprNode{e}}
	}
	op := opcode.EQ
	if like.Not {
		op = opcode.NE
	}
	return &ast.BinaryOperationExpr{Op: op, L: soundex(like.Expr), R: soundex(args[0])}
}
