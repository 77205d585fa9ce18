// Package beyond is the list of what Scree accepts in definitions, and MySQL 8.4 does not. Whatever prints a definition asks it
// which parts to hide from other servers; see syntax.Hide. TestMySQLModeDefinitions in tests/judge compares the list with MySQL.
package beyond

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Query reports whether MySQL refuses a view with a stored query. That has the database of each table and stored function.
func Query(text string) bool {
	stmt, err := dialect.ParseStored(text)
	return err != nil || hasPhrase(text, 0) || readsOwnColumn(stmt) ||
		astutil.Contains(stmt, func(n ast.Node) bool { return isSyntax(n) || isName(n) })
}

// readsOwnColumn reports whether a query names a column that MySQL lacks in a system table that it has.
func readsOwnColumn(query ast.Node) bool {
	return astutil.Contains(query, func(t *ast.TableName) bool {
		own := columns[t.Schema.L+"."+t.Name.L]
		return own != nil && astutil.Contains(query, func(c *ast.ColumnName) bool { return own.has(c.Name.L) })
	})
}

// Expression reports whether MySQL refuses a table with a stored expression, which may be empty.
func Expression(text string) bool { return text != "" && Query("SELECT "+text) }

// Check is Expression for a check constraint, which MySQL also refuses if it is a call of a function that is no predicate.
func Check(text string) bool {
	stmt, err := dialect.ParseStored("SELECT " + text)
	block, ok := stmt.(*ast.SelectStmt)
	if err != nil || !ok || Expression(text) {
		return true
	}
	call, ok := astutil.Unparen(block.Fields.Fields[0].Expr).(*ast.FuncCallExpr)
	return ok && !slices.ContainsFunc(predicatePrefixes, func(p string) bool { return strings.HasPrefix(call.FnName.L, p) })
}

var predicatePrefixes = []string{
	"is", "st_", "mbr", "strcmp", "regexp_like",
	"json_valid", "json_contains", "json_overlaps", "json_memberof", "json_schema_valid",
}

// Program reports whether MySQL refuses to create a program. It looks up functions and tables only when the program runs.
func Program(h *program.Header, o program.Options) bool {
	found := h.Wasm
	parser := &dialect.Parser{Mode: o.Mode}
	o.IsSystem = func(string) bool { return true }
	o.Parse = func(text string) (ast.StmtNode, error) {
		stmt, err := parser.Parse(text)
		found = found || err == nil && isOwnInProgram(stmt, text, o.Mode)
		return stmt, err
	}
	_, _ = program.Compile(h, o) // it fails for a trigger that names a dropped column, whose definition is printed nevertheless
	return found
}

// phrases are patterns for syntax that leaves no trace in the syntax tree, or is easier to find in the text.
var phrases = []string{
	"nulls first|last ,|)|$|limit|rows|range|for|into|lock|separator",
	"auto_random|auto_random_base|nonclustered|shard_row_id_bits|pre_split_regions|auto_id_cache|_tidb_rowid",
	"key|) clustered ,|)", "placement policy", "remove ttl", "vector key|index",
	"add|drop|change|modify|column|index|key|constraint|partition if not|exists",
	"show master status", "show|start|stop|reset slave", "change master",
	"fetch first|next", "collate binary",
}

func hasPhrase(text string, mode mysql.SQLMode) bool {
	parts := syntax.Parts(text, mode)
	for i, p := range parts {
		isUUIDType := parts.Match(i, "uuid") && parts.Match(0, "create") && parts.Match(i-2, "(|,") && p.Depth == 1
		name, _ := parts.At(i + 1).Identifier()
		if isUUIDType || p.Word == "collate" && Collation(name) != "" || Collation(p.Word) != "" ||
			slices.ContainsFunc(phrases, func(pattern string) bool { return parts.Match(i, pattern) }) {
			return true
		}
	}
	return false
}

// isName reports whether node names a function, column or system table that MySQL lacks, or a variable, which its
// views cannot have.
func isName(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.FuncCallExpr:
		return n.Schema.L == "" && functions.has(n.FnName.L)
	case *ast.AggregateFuncExpr:
		return functions.has(n.F)
	case *ast.VariableExpr:
		return true
	case *ast.ColumnName:
		return n.Name.L == "_tidb_rowid"
	case *ast.TableName:
		return tables[n.Schema.L].has(n.Name.L)
	}
	return false
}

// isSyntax reports whether node is a clause or expression that MySQL lacks.
func isSyntax(node ast.Node) bool {
	switch n := node.(type) {
	case *dialect.NullsGreatest, *dialect.Series, *dialect.FileTable:
		return true
	case *dialect.AggregateCall: // the parser lacks OVER for MySQL's JSON aggregates
		call, known := n.Call.(*ast.AggregateFuncExpr)
		return !known || isName(call) || call.Distinct || n.Distinct || n.Within != nil || n.Filter != nil
	case *ast.AggregateFuncExpr:
		return n.Distinct && !names{"count", "sum", "avg", "min", "max", "group_concat"}.has(n.F)
	case *ast.WindowFuncExpr:
		return n.Distinct || n.IgnoreNull || functions.has(n.Name)
	case *ast.SelectStmt:
		_, qualify := dialect.Conditions(n)
		return qualify != nil || n.LockInfo != nil && n.LockInfo.WaitSec > 0
	case *ast.GroupByClause:
		return slices.ContainsFunc(n.Items, func(item *ast.ByItem) bool {
			g := dialect.GroupingOf(item.Expr)
			return item.Desc || g != nil && (g.Kind != dialect.Rollup || len(n.Items) > 1 || slices.ContainsFunc(g.Args, isRow))
		})
	case *ast.PatternInExpr:
		return n.Sel != nil && isLimited(n.Sel)
	case *ast.CompareSubqueryExpr:
		return isLimited(n.R)
	case *ast.Join:
		return n.Tp == dialect.FullJoin
	case *ast.TableName:
		return n.AsOf != nil || n.TableSample != nil
	case *ast.PatternLikeOrIlikeExpr:
		return !n.IsLike
	case *dialect.EscapedPattern:
		return astutil.Contains(n.Escape, func(*ast.ColumnName) bool { return true })
	case *ast.FuncCallExpr:
		return n.Schema.L == "" && n.FnName.L == "password"
	case *ast.FuncCastExpr:
		return n.Tp.GetType() == mysql.TypeTiDBVectorFloat32
	case *ast.ColumnDef:
		return n.Tp != nil && n.Tp.GetType() == mysql.TypeTiDBVectorFloat32
	case *ast.Constraint:
		return n.Tp == ast.ConstraintVector
	case *ast.TableOption:
		return n.Tp == ast.TableOptionTTL || n.Tp == ast.TableOptionTTLEnable || n.Tp == ast.TableOptionTTLJobInterval
	}
	return false
}

// isOwnInProgram reports whether MySQL refuses a statement of a program.
func isOwnInProgram(stmt ast.StmtNode, text string, mode mysql.SQLMode) bool {
	if parts := syntax.Parts(text, mode); parts.Match(0, "set transaction") || parts.Match(0, "set global|session|local transaction") {
		return parts.Has("as of") // the parser makes assignments to tx_isolation and tx_read_only of it
	}
	if !isStatement(stmt) || hasPhrase(text, mode) || hasOwnWords(stmt, syntax.Parts(text, mode)) {
		return true
	}
	return astutil.Contains(stmt, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.VariableExpr:
			return n.IsSystem && variables.has(n.Name)
		case *ast.VariableAssignment:
			return n.IsSystem && variables.has(n.Name)
		case *ast.ColumnOption, *ast.Constraint: // MySQL checks their functions at once
			return astutil.Contains(n, isName) || isSyntax(n)
		case *ast.FuncCastExpr:
			return n.Tp.IsArray() || isSyntax(n)
		}
		return isSyntax(node)
	})
}

// hasOwnWords reports whether a statement of a program has a spelling that MySQL refuses, and that stored queries never have.
func hasOwnWords(stmt ast.StmtNode, parts syntax.Tokens) bool {
	for i, p := range parts {
		if parts.Match(i, "cast|convert (") && hasOwnCastType(parts, i+1) {
			return true
		}
		if format, _ := parts.At(i + 3).Identifier(); parts.Match(i, "explain|describe|desc|analyze format =") {
			if !(names{"traditional", "json", "tree"}).has(cmp.Or(format, strings.Trim(parts.At(i+3).Text, `'"`))) {
				return true
			}
		}
		if p.Kind == syntax.Word && slices.Contains(Reserved, p.Word) && isUnquotedName(stmt, parts, p.Word) {
			return true
		}
	}
	return false
}

// hasOwnCastType reports whether the arguments of CAST or CONVERT, whose parenthesis is at open, have a type that MySQL lacks.
func hasOwnCastType(parts syntax.Tokens, open int) bool {
	depth := parts[open].Depth + 1
	for i := open + 1; i < len(parts) && parts[i].Depth >= depth; i++ {
		if parts[i].Depth == depth && parts.Match(i, "as|, int|integer|varchar|numeric") {
			return true
		}
	}
	return false
}

// isUnquotedName reports whether stmt has an identifier of this name, which its text neither quotes nor qualifies.
func isUnquotedName(stmt ast.StmtNode, parts syntax.Tokens, word string) bool {
	isQuoted := func(p syntax.Part) bool {
		return (p.Kind == syntax.Name || p.Kind == syntax.String) && strings.EqualFold(strings.Trim(p.Text, "`'\""), word)
	}
	return !slices.ContainsFunc(parts, isQuoted) && astutil.Contains(stmt, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.SelectField:
			return n.AsName.L == word
		case *ast.TableSource:
			return n.AsName.L == word
		case *ast.TableName:
			return n.Name.L == word
		case *ast.ColumnName:
			return n.Name.L == word
		}
		return false
	})
}

// isLimited reports whether a subquery, or an operand of its set operation, has LIMIT.
func isLimited(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.SubqueryExpr:
		return isLimited(n.Query)
	case *ast.SelectStmt:
		return n.Limit != nil
	case *ast.SetOprStmt:
		return n.Limit != nil || isLimited(n.SelectList)
	case *ast.SetOprSelectList:
		return n.Limit != nil || slices.ContainsFunc(n.Selects, isLimited)
	}
	return false
}

func isRow(e ast.ExprNode) bool {
	_, is := e.(*ast.RowExpr)
	return is
}
