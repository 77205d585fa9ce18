package dialect

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// This file has the nodes for the clauses and expressions that TiDB's parser lacks. All are of the type Composite.

// FullJoin is the type of an ast.Join that is a FULL OUTER JOIN.
const FullJoin ast.JoinType = 1000

// AggregateCall is a function call with the clauses of aggregate functions.
type AggregateCall struct {
	expressionNode
	// Call is the call without the clauses. The parser takes most analytical functions for scalar ones.
	Call     ast.ExprNode
	Distinct bool
	// Within is the sort key of WITHIN GROUP, and Descending its direction. Within, Filter and Over may be nil.
	Within     ast.ExprNode
	Descending bool
	Filter     ast.ExprNode
	Over       *ast.WindowSpec
}

func (n *AggregateCall) Syntax() []any {
	parts := []any{&n.Call}
	if n.Within != nil {
		parts = append(parts, " within group (order by ", &n.Within, when(n.Descending, " desc"), ")")
	}
	if n.Filter != nil {
		parts = append(parts, " filter (where ", &n.Filter, ")")
	}
	if n.Over != nil {
		parts = append(parts, " over ", &n.Over)
	}
	return parts
}

func (n *AggregateCall) Restore(ctx *format.RestoreCtx) error {
	var call strings.Builder
	inner := *ctx
	inner.In = &call
	err := n.Call.Restore(&inner)
	ctx.WritePlain(strings.Replace(call.String(), "(", "("+when(n.Distinct, "DISTINCT "), 1))
	return cmp.Or(err, restore(ctx, n.Syntax()[1:]...))
}

func (n *AggregateCall) Accept(v ast.Visitor) (ast.Node, bool) { return acceptComposite(n, v) }

func when(present bool, words string) string {
	if present {
		return words
	}
	return ""
}

// qualified is the two conditions of a query that has QUALIFY. It takes the place of the condition of HAVING, which may be nil.
type qualified struct {
	expressionNode
	having, qualify ast.ExprNode
}

// Conditions returns the conditions of HAVING and QUALIFY. Either may be nil. s.Having is set if a query has one of them.
func Conditions(s *ast.SelectStmt) (having, qualify ast.ExprNode) {
	if s.Having == nil {
		return nil, nil
	}
	if both, ok := s.Having.Expr.(*qualified); ok {
		return both.having, both.qualify
	}
	return s.Having.Expr, nil
}

func (n *qualified) Syntax() []any {
	if n.having == nil {
		return []any{"qualify ", &n.qualify}
	}
	return []any{&n.having, " qualify ", &n.qualify}
}

// Restore takes back the word HAVING if there is no such condition. That needs the writer of PrintQuery.
func (n *qualified) Restore(ctx *format.RestoreCtx) error {
	if n.having == nil {
		out, ok := ctx.In.(*bytes.Buffer)
		if !ok {
			return errNotPrintable
		}
		out.Truncate(out.Len() - len("HAVING "))
	}
	return restore(ctx, n.Syntax()...)
}

func (n *qualified) Accept(v ast.Visitor) (ast.Node, bool) { return acceptComposite(n, v) }

// Grouping is an element of GROUP BY other than a key.
type Grouping struct {
	expressionNode
	Kind GroupingKind
	// Args are the elements of GroupingSets, or else keys. An ast.RowExpr is a list of keys.
	Args []ast.ExprNode
}

// GroupingKind is the keyword of a Grouping.
type GroupingKind string

// The values of GroupingKind.
const (
	GroupByAll   GroupingKind = "all"
	GroupingSets GroupingKind = "grouping sets"
	Rollup       GroupingKind = "rollup"
	Cube         GroupingKind = "cube"
	EmptySet     GroupingKind = "" // ()
)

// GroupingOf returns an item of GROUP BY as a Grouping, or nil if it is a key. Anywhere else, CUBE is the name of a function.
func GroupingOf(item ast.ExprNode) *Grouping {
	if call, ok := item.(*ast.FuncCallExpr); ok && call.FnName.L == string(Cube) && call.Schema.L == "" {
		return &Grouping{Kind: Cube, Args: call.Args}
	}
	g, _ := item.(*Grouping)
	return g
}

func (n *Grouping) Syntax() []any {
	if n.Kind == GroupByAll {
		return []any{string(n.Kind)}
	}
	return []any{string(n.Kind), "(", n.Args, ")"}
}

func (n *Grouping) Accept(v ast.Visitor) (ast.Node, bool) { return acceptComposite(n, v) }
func (n *Grouping) Restore(ctx *format.RestoreCtx) error  { return restore(ctx, n.Syntax()...) }

// NullsGreatest is a sort key with NULLS LAST, or with DESC NULLS FIRST. It has the direction of its ast.ByItem.
type NullsGreatest struct {
	expressionNode
	Key  ast.ExprNode
	Desc bool
}

func (n *NullsGreatest) Syntax() []any {
	return []any{&n.Key, cmp.Or(when(n.Desc, " desc nulls first"), " nulls last")}
}

func (n *NullsGreatest) Accept(v ast.Visitor) (ast.Node, bool) { return acceptComposite(n, v) }
func (n *NullsGreatest) Restore(ctx *format.RestoreCtx) error  { return restore(ctx, n.Syntax()...) }

// EscapedPattern is the pattern of a LIKE whose escape character is not a literal.
type EscapedPattern struct {
	expressionNode
	Pattern, Escape ast.ExprNode
}

func (n *EscapedPattern) Syntax() []any { return []any{&n.Pattern, " escape (", &n.Escape, ")"} }

func (n *EscapedPattern) Accept(v ast.Visitor) (ast.Node, bool) { return acceptComposite(n, v) }
func (n *EscapedPattern) Restore(ctx *format.RestoreCtx) error  { return restore(ctx, n.Syntax()...) }

// Introduced is a literal with the introducer of a character set that the parser lacks.
type Introduced struct {
	expressionNode
	Charset string
	Bytes   []byte
}

func (n *Introduced) Syntax() []any { return []any{fmt.Sprintf("_%s x'%x'", n.Charset, n.Bytes)} }

func (n *Introduced) Accept(v ast.Visitor) (ast.Node, bool) { return acceptComposite(n, v) }
func (n *Introduced) Restore(ctx *format.RestoreCtx) error  { return restore(ctx, n.Syntax()...) }

// JSONValue is a call of JSON_VALUE with clauses.
type JSONValue struct {
	expressionNode
	Doc, Path ast.ExprNode
	// Returning is a cast of NULL to the type of RETURNING, or nil.
	Returning *ast.FuncCastExpr
	// Actions are "null", "error" or "default", for ON EMPTY and ON ERROR. Defaults are the values for "default".
	Actions  [2]string
	Defaults [2]ast.ExprNode
}

func (n *JSONValue) Syntax() []any {
	parts := []any{"json_value(", &n.Doc, ", ", &n.Path}
	if cast := n.Returning; cast != nil {
		var tp strings.Builder
		cast.Tp.RestoreAsCastType(format.NewRestoreCtx(format.RestoreKeyWordLowercase, &tp), cast.ExplicitCharSet)
		parts = append(parts, " returning "+tp.String())
	}
	for i, event := range []string{" on empty", " on error"} {
		switch n.Actions[i] {
		case "error":
			parts = append(parts, " error", event)
		case "default":
			parts = append(parts, " default ", &n.Defaults[i], event)
		}
	}
	return append(parts, ")")
}

func (n *JSONValue) Accept(v ast.Visitor) (ast.Node, bool) { return acceptComposite(n, v) }
func (n *JSONValue) Restore(ctx *format.RestoreCtx) error  { return restore(ctx, n.Syntax()...) }

// JSONTable is the table function JSON_TABLE. Like all table functions, it may refer to the tables on its left.
type JSONTable struct {
	tableNode
	Doc  ast.ExprNode
	Path string
	// Columns is the text of the COLUMNS clause; see JSONColumns.
	Columns string
}

func (n *JSONTable) Syntax() []any {
	return []any{"json_table(", &n.Doc, ", ", verbatim(syntax.Quote(n.Path, 0)), " columns ", verbatim(n.Columns), ")"}
}

func (n *JSONTable) Accept(v ast.Visitor) (ast.Node, bool) { return acceptComposite(n, v) }
func (n *JSONTable) Restore(ctx *format.RestoreCtx) error  { return restore(ctx, n.Syntax()...) }

// Series is the table function generate_series.
type Series struct {
	tableNode
	Args []ast.ExprNode
	// Unit is set if the last argument is the number in INTERVAL n unit.
	Unit ast.TimeUnitType
}

func (n *Series) Syntax() []any {
	if last := len(n.Args) - 1; n.Unit != ast.TimeUnitInvalid {
		return []any{"generate_series(", n.Args[:last], ", interval ", &n.Args[last], " ", n.Unit.String(), ")"}
	}
	return []any{"generate_series(", n.Args, ")"}
}

func (n *Series) Accept(v ast.Visitor) (ast.Node, bool) { return acceptComposite(n, v) }
func (n *Series) Restore(ctx *format.RestoreCtx) error  { return restore(ctx, n.Syntax()...) }
