package dialect

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
)

// nestedWith turns the parenthesized query of WITH c AS (...) (WITH ...) into a derived table. The parser has one field for both
// clauses, and would keep only the outer one. Token i is the inner WITH.
//
//	WITH c AS (...) (WITH ...)  =>  WITH c AS (...) SELECT * FROM (WITH ...) AS scree_query
func (r *rewriter) nestedWith(i int) {
	if !r.Match(i-2, ") (") || r.Word(r.PreviousOf(i-2, "(")-1) != "as" {
		return
	}
	if end := r.ClosingParen(i-1) + 1; end > 0 && r.Match(end, ")|;|$") {
		r.set(i-1, end, "SELECT * FROM "+r.span(i-1, end)+" AS scree_query")
	}
}

// notLateral is the first name of a column list whose table is LATERAL only for the parser.
const notLateral = "scree_not_lateral"

// columnList adds LATERAL to a derived table with a column list, because the parser accepts the list only on lateral derived
// tables. A fixup removes it again. Token i is the parenthesis that opens the query.
//
//	FROM (SELECT ...) AS t (a, b)  =>  FROM LATERAL (SELECT ...) AS t (scree_not_lateral, a, b)
func (r *rewriter) columnList(i int) {
	query := i
	for r.Word(query) == "(" {
		query++
	}
	if !r.Match(i-1, "from|join|straight_join|using|,|(") || !r.Match(query, "select|with|values|table") {
		return
	}
	alias := r.ClosingParen(i) + 1
	if r.Word(alias) == "as" {
		alias++
	}
	_, named := r.At(alias).Identifier()
	if columns, _ := r.nameList(alias + 1); !named || columns == nil || isReserved(r.Word(alias)) {
		return
	}
	r.insert(i, "LATERAL ")
	r.insert(alias+2, notLateral+", ")
	r.fixups = append(r.fixups, func(stmt ast.StmtNode) ast.StmtNode {
		astutil.Each(stmt, func(t *ast.TableSource) {
			if len(t.ColumnNames) > 0 && t.ColumnNames[0].L == notLateral {
				t.Lateral, t.ColumnNames = false, t.ColumnNames[1:]
			}
		})
		return stmt
	})
}

// isReserved reports whether a word cannot be a name without quotes.
func isReserved(word string) bool {
	return slices.ContainsFunc(parser.Keywords, func(k parser.KeywordsType) bool {
		return k.Reserved && strings.EqualFold(k.Word, word)
	})
}

// booleanItem parenthesizes the TRUE or FALSE at token i if it starts an item of ORDER BY, GROUP BY or PARTITION BY. The parser
// would turn the bare word into the position 1 or 0.
//
//	ORDER BY TRUE  =>  ORDER BY (TRUE)
func (r *rewriter) booleanItem(i int) {
	if r.Match(i-1, "by|,") && r.Word(r.PreviousOf(i, "by|select")) == "by" {
		r.set(i, i+1, "("+r.span(i, i+1)+")")
	}
}

// oneRow is a table that takes the place of DUAL.
const oneRow = "(SELECT 1 AS scree_dual) AS scree_dual"

// dual gives a table to the SELECT at token i, if it has none and has a HAVING or WINDOW clause. The parser accepts those only
// with a table, except for HAVING directly after the select list.
//
//	SELECT 1 AS x FROM DUAL HAVING x  =>  SELECT 1 AS x FROM (SELECT 1 AS scree_dual) AS scree_dual HAVING x
func (r *rewriter) dual(i int) {
	first := -1 // the first clause after the select list
	for k := i + 1; k < len(r.Tokens) && r.Tokens[k].Depth >= r.Tokens[i].Depth; k++ {
		if r.Tokens[k].Depth > r.Tokens[i].Depth || r.Word(k-1) == "." {
			continue
		}
		word := r.Word(k)
		switch word {
		case "select", ";":
			return
		case "from", "where", "group", "having", "window":
			if first < 0 {
				first = k
			}
		}
		switch {
		case word == "from" && r.Word(k+1) != "dual", first == k && r.Word(k-1) == "*":
			return
		case word != "window" && (word != "having" || first == k):
		case r.Word(first) == "from":
			r.set(first+1, first+2, oneRow)
			return
		default:
			r.insert(first, " FROM "+oneRow+" ")
			return
		}
	}
}

// enclosedLock moves a locking clause that follows a query in parentheses to the last query block in them, to which it applies.
//
//	(SELECT ...) LIMIT 1 FOR UPDATE  =>  (SELECT ... FOR UPDATE) LIMIT 1
func (r *rewriter) enclosedLock(i int) {
	const words = "select|order|limit|union|except|intersect"
	at := i // the token after the query
	for at > 0 {
		end, k := at, r.PreviousOf(at-1, words)
		for ; r.Match(k, "order|limit"); k = r.PreviousOf(k, words) {
			end = k
		}
		if r.Word(k) == "select" {
			break
		}
		if at = end - 1; r.Word(at) != ")" {
			return
		}
	}
	if end := r.NextOf(i, "union|except|intersect|into|on|with|;"); at < i {
		r.insert(at, " "+r.span(i, end))
		r.set(i, end, "")
	}
}
