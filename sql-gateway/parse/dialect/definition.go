package dialect

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// definesTable reports whether the text is a CREATE TABLE or ALTER TABLE.
func (r *rewriter) definesTable() bool {
	return (r.at(0) == "create" || r.at(0) == "alter") && (r.at(1) == "table" || r.at(2) == "table")
}

// defaultExpr wraps a column's default expression in a function call, the only kind of expression that the parser accepts there. It
// handles DEFAULT (expr) and MariaDB's unparenthesized DEFAULT f(...).
//
//	DEFAULT (a + 1)  =>  DEFAULT (<schema.DefaultFunction>((a + 1)))
func (r *rewriter) defaultExpr(i int) {
	at := i + 1
	inQuery := slices.ContainsFunc(r.tokens[:i], func(t syntax.Part) bool { return t.Word == "select" }) // the function DEFAULT
	if r.at(at) != "(" && r.at(at+1) != "(" || inQuery {
		return
	}
	if end := r.operandEnd(at); end > 0 {
		r.replace(r.tokens[at].From, r.tokens[end-1].To(), "("+schema.DefaultFunction+"("+r.span(at, end)+"))")
	}
}

// foreignKeyName marks the name that follows FOREIGN KEY as that of the index. The parser ignores it after CONSTRAINT name.
//
//	FOREIGN KEY k (a)  =>  FOREIGN KEY `<schema.IndexNameMark>k` (a)
func (r *rewriter) foreignKeyName(i int) {
	if name, ok := r.identifier(i + 2); ok && r.at(i+1) == "key" && r.at(i+3) == "(" {
		r.replace(r.tokens[i+2].From, r.tokens[i+2].To(), " "+sqlquote.Identifier(schema.IndexNameMark+name))
	}
}

// enclosedQuery inserts AS before a query in parentheses that follows the name in CREATE TABLE. The parser expects columns there.
//
//	CREATE TABLE t (SELECT 1) UNION (SELECT 2)  =>  CREATE TABLE t AS (SELECT 1) UNION (SELECT 2)
func (r *rewriter) enclosedQuery() {
	name := slices.IndexFunc(r.tokens, func(t syntax.Part) bool { return t.Word == "table" }) + 1
	if r.at(name) == "if" {
		name += 3
	}
	open := name + 1
	if r.at(open) == "." {
		open += 2
	}
	first := open
	for r.at(first) == "(" {
		first++
	}
	if r.at(0) == "create" && first > open && r.startsQuery(first) {
		r.replace(r.tokens[open].From, r.tokens[open].From, " AS ")
	}
}

// columnType returns the first token of the type in the column definition that contains token i, or -1.
func (r *rewriter) columnType(i int) int {
	at := r.clauseStart(i)
	if at < 0 || r.definesKey(at) {
		return -1
	}
	names := 1
	if r.at(at) == "change" {
		names = 2
	}
	for r.tokens[i].Depth == 0 && slices.Contains([]string{"add", "modify", "change", "column", "if", "not", "exists"}, r.at(at)) {
		at++
	}
	if at+names >= i {
		return -1
	}
	return at + names
}

// charsetShorthand rewrites ASCII and UNICODE after a string type, which stand for latin1 and ucs2.
func (r *rewriter) charsetShorthand(i int) {
	at := r.columnType(i)
	types := []string{"char", "character", "varchar", "tinytext", "text", "mediumtext", "longtext", "enum", "set"}
	if !slices.Contains(types, r.at(at)) {
		return
	}
	if r.at(at+1) == "(" {
		at = r.closingParen(at + 1)
	}
	if at+1 == i || at+2 == i && r.at(at+1) == "binary" {
		set := map[string]string{"ascii": "latin1", "unicode": "ucs2"}[r.at(i)]
		r.replace(r.tokens[i].From, r.tokens[i].To(), "CHARACTER SET "+set)
	}
}

// temporalDefault removes the keyword from DEFAULT DATE '...', TIME '...' or TIMESTAMP '...' in a column of that type.
func (r *rewriter) temporalDefault(i int) {
	keyword, typ := r.at(i+1), r.at(r.columnType(i))
	if typ == "datetime" {
		typ = "timestamp"
	}
	if keyword == typ && r.kind(i+2) == syntax.String && slices.Contains([]string{"date", "time", "timestamp"}, typ) {
		r.replace(r.tokens[i+1].From, r.tokens[i+1].To(), " ")
	}
}

// conditionalUnique handles MariaDB's ADD UNIQUE [KEY] IF NOT EXISTS. The parser has the condition only for other indexes.
func (r *rewriter) conditionalUnique(i int) {
	at := i + 1
	if r.at(at) == "key" || r.at(at) == "index" {
		at++
	}
	if r.tokens[i].Depth > 0 || r.at(at) != "if" || r.at(at+1) != "not" || r.at(at+2) != "exists" ||
		slices.ContainsFunc(r.tokens[:len(r.tokens)-1], func(t syntax.Part) bool { return t.Word == ";" }) {
		return
	}
	earlier := 0
	for k, t := range r.tokens[:i] {
		if t.Word == "unique" && t.Depth == 0 && r.definesKey(r.clauseStart(k)) {
			earlier++
		}
	}
	r.replace(r.tokens[at].From, r.tokens[at+2].To(), " ")
	r.fixups = append(r.fixups, func(stmt ast.StmtNode) ast.StmtNode {
		if alter, ok := stmt.(*ast.AlterTableStmt); ok {
			kinds := []ast.ConstraintType{ast.ConstraintUniq, ast.ConstraintUniqKey, ast.ConstraintUniqIndex}
			keys := slices.DeleteFunc(slices.Clone(alter.Specs), func(s *ast.AlterTableSpec) bool {
				return s.Tp != ast.AlterTableAddConstraint || !slices.Contains(kinds, s.Constraint.Tp)
			})
			if earlier < len(keys) {
				keys[earlier].Constraint.IfNotExists = true
			}
		}
		return stmt
	})
}

// visibility rewrites VISIBLE or INVISIBLE on a column to markers that the parser accepts; see schema.InvisibleMark. The parser
// itself supports these keywords on indexes.
func (r *rewriter) visibility(i int) {
	first := r.clauseStart(i)
	if first < 0 || first == i {
		return // the word is a column name
	}
	visible := r.at(i) == "visible"
	switch {
	case r.at(first) == "alter" && r.at(first+1) != "index" && r.at(i-1) == "set":
		function := schema.InvisibleFunction
		if visible {
			function = schema.VisibleFunction
		}
		r.replace(r.tokens[i].From, r.tokens[i].To(), "DEFAULT ("+function+"())")
	case !r.isColumnOption(i):
	case visible:
		r.replace(r.tokens[i].From, r.tokens[i].To(), " ")
	default:
		r.replace(r.tokens[i].From, r.tokens[i].To(), "SECONDARY_ENGINE_ATTRIBUTE '"+schema.InvisibleMark+"'")
	}
}

// isColumnOption reports whether token i stands among the options of a column definition, and is not a name.
func (r *rewriter) isColumnOption(i int) bool {
	first := r.clauseStart(i)
	if r.columnType(i) < 0 || r.at(i-1) == "after" || r.tokens[i].Depth > 1 {
		return false
	}
	if r.tokens[i].Depth == 0 {
		return slices.Contains([]string{"add", "modify", "change"}, r.at(first))
	}
	open := first - 1
	for open > 0 && r.tokens[open].Depth > 0 {
		open--
	}
	if r.at(0) == "alter" {
		return slices.Contains([]string{"add", "column", "exists"}, r.at(open-1))
	}
	return open == slices.IndexFunc(r.tokens, func(t syntax.Part) bool { return t.Word == "(" })
}

// clauseStart returns the first token of the column definition, key definition or ALTER TABLE clause that contains token i, or -1
// if it finds none.
func (r *rewriter) clauseStart(i int) int {
	depth := r.tokens[i].Depth
	for k := i - 1; k >= 0; k-- {
		switch t := r.tokens[k]; {
		case t.Depth == depth && t.Word == ",", t.Depth < depth && t.Word == "(":
			return k + 1
		case t.Depth == depth && t.Word == "table" && depth == 0: // ALTER TABLE name
			for k += 2; r.at(k) == "."; {
				k += 2
			}
			return k
		}
	}
	return -1
}

// definesKey reports whether the definition at token i is of a key or constraint rather than a column.
func (r *rewriter) definesKey(i int) bool {
	if r.at(i) == "add" {
		i++
	}
	switch r.at(i) {
	case "index", "key", "unique", "fulltext", "spatial", "primary", "constraint", "foreign", "check":
		return true
	}
	return false
}
