package dialect

import "github.com/scree-db/scree/sql-gateway/meta/schema"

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
	if r.at(at) != "(" && r.at(at+1) != "(" {
		return
	}
	if end := r.operandEnd(at); end > 0 {
		r.replace(r.tokens[at].From, r.tokens[end-1].To(), "("+schema.DefaultFunction+"("+r.span(at, end)+"))")
	}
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
	case r.definesKey(first) || r.at(first) == "alter":
	case visible:
		r.replace(r.tokens[i].From, r.tokens[i].To(), " ")
	default:
		r.replace(r.tokens[i].From, r.tokens[i].To(), "SECONDARY_ENGINE_ATTRIBUTE '"+schema.InvisibleMark+"'")
	}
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
