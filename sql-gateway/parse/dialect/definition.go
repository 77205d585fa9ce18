package dialect

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// The types of an ast.ColumnOption for INVISIBLE in the definition of a column, and for ALTER COLUMN ... SET [IN]VISIBLE.
const (
	ColumnOptionInvisible ast.ColumnOptionType = 1000 + iota
	ColumnOptionVisible
)

// indexName is the name in FOREIGN KEY name (column). It is the Expr of its ast.Constraint.
type indexName struct {
	expressionNode
	name string
}

// Accept implements ast.Node.
func (n *indexName) Accept(v ast.Visitor) (ast.Node, bool) { return accept(n, v, nil) }

// IndexName returns the name that the definition of a foreign key gives its index, or "". c.Name is that of the constraint.
func IndexName(c *ast.Constraint) string {
	if n, ok := c.Expr.(*indexName); ok && c.Name == "" {
		return n.name
	}
	return c.Name
}

// defaultExpr wraps a column's default expression in a function call, the only kind of expression that the parser accepts there. It
// handles DEFAULT (expr), whose parentheses the parser would drop, and MariaDB's unparenthesized DEFAULT f(...).
//
//	DEFAULT (a + 1)  =>  DEFAULT (scree_default((a + 1)))
func (r *rewriter) defaultExpr(i int) {
	at := i + 1
	inQuery := r.Tokens[:i].Has("select") // the function DEFAULT
	if r.Word(at) != "(" && r.Word(at+1) != "(" || inQuery {
		return
	}
	if end := r.operandEnd(at); end > 0 {
		r.set(at, end, "("+defaultCall+"("+r.span(at, end)+"))")
	}
}

// foreignKeyName marks the name that follows FOREIGN KEY as that of the index. The parser takes it for that of the constraint, and
// ignores it after CONSTRAINT name.
//
//	FOREIGN KEY k (a)  =>  FOREIGN KEY `scree_index:k` (a)
func (r *rewriter) foreignKeyName(i int) {
	if name, ok := r.At(i + 2).Identifier(); ok && r.Word(i+3) == "(" {
		r.set(i+2, i+3, " "+sqlquote.Identifier(indexNameMark+name))
	}
}

// enclosedQuery inserts AS before a query in parentheses that follows the name in CREATE TABLE. The parser expects columns there.
//
//	CREATE TABLE t (SELECT 1) UNION (SELECT 2)  =>  CREATE TABLE t AS (SELECT 1) UNION (SELECT 2)
func (r *rewriter) enclosedQuery(i int) {
	name := i + 1
	if r.Word(name) == "if" {
		name += 3
	}
	open := name + 1
	if r.Word(open) == "." {
		open += 2
	}
	first := open
	for r.Word(first) == "(" {
		first++
	}
	if r.Word(0) == "create" && i <= 2 && first > open && r.startsQuery(first) {
		r.insert(open, " AS ")
	}
}

// columnType returns the first token of the type in the column definition that contains token i, or -1.
func (r *rewriter) columnType(i int) int {
	if at := r.typeOfClause(i); at < i {
		return at
	}
	return -1
}

// typeOfClause returns the token at which the clause that contains token i has its type if it defines a column, or -1.
func (r *rewriter) typeOfClause(i int) int {
	at := r.clauseStart(i)
	if at < 0 || r.definesKey(at) {
		return -1
	}
	names := 1
	if r.Word(at) == "change" {
		names = 2
	}
	for r.Tokens[i].Depth == 0 && r.Match(at, "add|modify|change|column|if|not|exists") {
		at++
	}
	return at + names
}

// charsetShorthand rewrites ASCII and UNICODE after a string type, which stand for latin1 and ucs2.
func (r *rewriter) charsetShorthand(i int) {
	at := r.columnType(i)
	if !r.Match(at, "char|character|varchar|tinytext|text|mediumtext|longtext|enum|set") {
		return
	}
	if r.Word(at+1) == "(" {
		at = r.ClosingParen(at + 1)
	}
	if at+1 == i || at+2 == i && r.Word(at+1) == "binary" {
		r.set(i, i+1, "CHARACTER SET "+charsetShorthands[r.Word(i)])
	}
}

// temporalDefault removes the keyword from DEFAULT DATE '...', TIME '...' or TIMESTAMP '...' in a column of that type.
func (r *rewriter) temporalDefault(i int) {
	keyword, typ := r.Word(i+1), r.Word(r.columnType(i))
	if typ == "datetime" {
		typ = "timestamp"
	}
	if keyword == typ && r.At(i+2).Kind == syntax.String {
		r.set(i+1, i+2, " ")
	}
}

// conditionalUnique handles MariaDB's ADD UNIQUE [KEY] IF NOT EXISTS. The parser has the condition only for other indexes.
func (r *rewriter) conditionalUnique(i int) {
	at := i + 1
	if r.Word(at) == "key" || r.Word(at) == "index" {
		at++
	}
	if r.Tokens[i].Depth > 0 || !r.Match(at, "if not exists") {
		return
	}
	earlier := 0
	for k, t := range r.Tokens[:i] {
		if t.Word == "unique" && t.Depth == 0 && r.definesKey(r.clauseStart(k)) {
			earlier++
		}
	}
	r.set(at, at+3, " ")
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

// visibility rewrites VISIBLE or INVISIBLE on a column. The parser itself supports these keywords on indexes.
//
//	a INT INVISIBLE        =>  a INT SECONDARY_ENGINE_ATTRIBUTE 'scree_invisible'
//	ALTER a SET INVISIBLE  =>  ALTER a SET DEFAULT (scree_invisible())
func (r *rewriter) visibility(i int) {
	first := r.clauseStart(i)
	if first < 0 || first == i {
		return // the word is a column name
	}
	visible := r.Word(i) == "visible"
	switch {
	case r.Word(first) == "alter" && r.Word(first+1) != "index" && r.Word(i-1) == "set":
		function := invisibleMark
		if visible {
			function = visibleMark
		}
		r.set(i, i+1, "DEFAULT ("+function+"())")
	case !r.isColumnOption(i):
	case visible:
		r.set(i, i+1, " ")
	default:
		r.set(i, i+1, "SECONDARY_ENGINE_ATTRIBUTE '"+invisibleMark+"'")
	}
}

// decodeVisibility reverses visibility.
func decodeVisibility(o *ast.ColumnOption) {
	if _, ok := internalCall(o.Expr, visibleMark, 0); ok {
		*o = ast.ColumnOption{Tp: ColumnOptionVisible}
	}
	_, sets := internalCall(o.Expr, invisibleMark, 0)
	if sets || o.Tp == ast.ColumnOptionSecondaryEngineAttribute && o.StrValue == invisibleMark {
		*o = ast.ColumnOption{Tp: ColumnOptionInvisible}
	}
}

// isColumnOption reports whether token i stands among the options of a column definition, and is not a name.
func (r *rewriter) isColumnOption(i int) bool {
	return r.columnType(i) >= 0 && r.Word(i-1) != "after" && r.Tokens[i].Depth <= 1 && r.definesColumn(i)
}

// definesColumn reports whether token i is in a clause or list that defines columns.
func (r *rewriter) definesColumn(i int) bool {
	if r.Tokens[i].Depth == 0 {
		return r.Match(r.clauseStart(i), "add|modify|change")
	}
	open := r.OpeningParen(i)
	if r.Word(0) == "alter" {
		return r.Match(open-1, "add|column|exists")
	}
	return open == r.Index("(")
}

// clauseStart returns the first token of the column definition, key definition or ALTER TABLE clause that contains token i, or -1
// if it finds none.
func (r *rewriter) clauseStart(i int) int {
	depth := r.Tokens[i].Depth
	for k := i - 1; k >= 0; k-- {
		switch t := r.Tokens[k]; {
		case t.Depth == depth && t.Word == ",", t.Depth < depth && t.Word == "(":
			return k + 1
		case t.Depth == depth && t.Word == "table" && depth == 0: // ALTER TABLE name
			for k += 2; r.Word(k) == "."; {
				k += 2
			}
			return k
		}
	}
	return -1
}

// definesKey reports whether the definition at token i is of a key or constraint rather than a column.
func (r *rewriter) definesKey(i int) bool {
	if r.Word(i) == "add" {
		i++
	}
	return r.Match(i, "index|key|unique|fulltext|spatial|primary|constraint|foreign|check") || r.Match(i, "vector index|key")
}
