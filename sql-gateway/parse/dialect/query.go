package dialect

import (
	"math"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
)

// noLimit is the largest row count of a LIMIT.
const noLimit = "18446744073709551615"

// nestedWith adds a LIMIT without effect to WITH c AS (...) (WITH ...). Without a clause after the parentheses, the parser has one
// field for both WITH clauses, and keeps only the outer one. Token i is the inner WITH.
func (r *rewriter) nestedWith(i int) {
	if !r.Match(i-2, ") (") || r.Word(r.PreviousOf(i-2, "(")-1) != "as" {
		return
	}
	if end := r.ClosingParen(i-1) + 1; end > 0 && r.Match(end, ")|;|$|for|lock|into") { // see enclosedLock
		r.set(end-1, end, ") LIMIT "+noLimit)
	}
}

// hasNestedWith reports whether n is a WITH clause and one query in parentheses that has another, without ORDER BY.
func hasNestedWith(n *ast.SetOprStmt) bool {
	return n.With != nil && len(n.SelectList.Selects) == 1 && n.OrderBy == nil &&
		astutil.Contains(n.SelectList, func(*ast.WithClause) bool { return true })
}

func isNoLimit(count ast.ExprNode) bool {
	v, ok := count.(ast.ValueExpr)
	return ok && v.GetValue() == uint64(math.MaxUint64)
}

// columnLists calls columnList for the parenthesis at token i, which opens a query, and for those directly before it. It reads
// each token once, however deep they are nested.
func (r *rewriter) columnLists(i int) {
	for open, k := i, i+1; r.Word(open) == "(" && k < len(r.Tokens); k++ {
		if r.Word(k) == ")" && r.At(k).Depth == r.At(open).Depth {
			r.columnList(open, k)
			open--
		}
	}
}

// columnList adds LATERAL to a derived table with a column list, because the parser accepts the list only on lateral derived
// tables. The first name marks it for removal by decode. The tokens i and closing are the parentheses around the query.
//
//	FROM (SELECT ...) AS t (a, b)  =>  FROM LATERAL (SELECT ...) AS t (scree_not_lateral, a, b)
func (r *rewriter) columnList(i, closing int) {
	if !r.Match(i-1, "from|join|straight_join|using|,|(") {
		return
	}
	alias := closing + 1
	if r.Word(alias) == "as" {
		alias++
	}
	_, named := r.At(alias).Identifier()
	if columns, _ := r.nameList(alias + 1); !named || columns == nil {
		return
	}
	if isReserved(r.Word(alias)) {
		return
	}
	r.insert(i, " LATERAL ")
	r.insert(alias+2, notLateral+", ")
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

// Dual is the table DUAL, of a query that has a HAVING or WINDOW clause. Other queries without tables have no FROM clause.
type Dual struct{ tableNode }

func (n *Dual) Syntax() []any                         { return []any{"dual"} }
func (n *Dual) Accept(v ast.Visitor) (ast.Node, bool) { return acceptComposite(n, v) }
func (n *Dual) Restore(ctx *format.RestoreCtx) error  { return restore(ctx, n.Syntax()...) }

// decodeDual reverses dual, unless a view of an earlier release has the table's column in place of a star.
func decodeDual(s *ast.SelectStmt) {
	if s.From == nil || s.From.TableRefs.Right != nil {
		return
	}
	if t, ok := s.From.TableRefs.Left.(*ast.TableSource); ok && t.AsName.L == dualTable &&
		!astutil.Contains(s.Fields, func(c *ast.ColumnName) bool { return c.Table.L == dualTable }) {
		*t = ast.TableSource{Source: new(Dual)}
	}
}

// dual gives a table to the SELECT at token i, if it has none and has a HAVING or WINDOW clause. The parser accepts those only
// with a table, except for HAVING directly after the select list.
//
//	SELECT 1 AS x FROM DUAL HAVING x  =>  SELECT 1 AS x FROM (SELECT 1) AS scree_dual HAVING x
func (r *rewriter) dual(i int) {
	const oneRow = "(SELECT 1) AS " + dualTable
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
