package schema

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/beyond"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// Definition returns the query in MySQL's normal form, for information_schema.VIEWS: each column has its table, each result an
// alias, and each operator parentheses. A query that MySQL lacks has no such form, and is returned as it is stored.
func (v *View) Definition() string {
	stmt, err := dialect.ParseStored(v.Select)
	if err != nil || beyond.Query(v.Select) {
		return dialect.ShowQuery(v.Select)
	}
	qualifyColumns(stmt)
	p := &exprPrinter{inView: true}
	if p.query(stmt, true); p.err != nil {
		return dialect.ShowQuery(v.Select)
	}
	return p.String()
}

// sourcesOf returns the tables in a FROM clause, without those of its subqueries.
func sourcesOf(from ast.ResultSetNode) []*ast.TableSource {
	switch n := from.(type) {
	case *ast.Join:
		return append(sourcesOf(n.Left), sourcesOf(n.Right)...)
	case *ast.TableSource:
		return []*ast.TableSource{n}
	}
	return nil
}

// qualifierOf returns the database and the table by which columns refer to s.
func qualifierOf(s *ast.TableSource) (db, table ast.CIStr) {
	if name, ok := s.Source.(*ast.TableName); ok && s.AsName.L == "" {
		return name.Schema, name.Name
	}
	return db, s.AsName
}

// qualifyColumns completes the names of columns in a stored query. Those have their table already, unless there is only one.
func qualifyColumns(query ast.Node) {
	tables := 0
	astutil.Each(query, func(*ast.TableSource) { tables++ })
	var scopes [][]*ast.TableSource
	aliases := map[*ast.ColumnName]bool{}
	enter := func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.SelectStmt:
			if scopes = append(scopes, nil); n.From != nil {
				scopes[len(scopes)-1] = sourcesOf(n.From.TableRefs)
			}
			markAliases(n, aliases)
		case *ast.ColumnNameExpr:
			for _, scope := range slices.Backward(scopes) {
				for _, s := range scope {
					db, table := qualifierOf(s)
					if c := n.Name; c.Schema.L == "" && (c.Table.L == table.L || c.Table.L == "" && tables == 1 && !aliases[c]) {
						c.Schema, c.Table = db, table
						return true
					}
				}
			}
		}
		return true
	}
	astutil.Rewrite(query, enter, func(node ast.Node) ast.Node {
		if _, ok := node.(*ast.SelectStmt); ok {
			scopes = scopes[:len(scopes)-1]
		}
		return node
	})
}

// markAliases adds the names in the later clauses of s that may mean an alias of its select list.
func markAliases(s *ast.SelectStmt, aliases map[*ast.ColumnName]bool) {
	if s.Fields == nil {
		return
	}
	mark := func(c *ast.ColumnName) {
		aliases[c] = slices.ContainsFunc(s.Fields.Fields, func(f *ast.SelectField) bool { return f.AsName.L == c.Name.L })
	}
	if s.GroupBy != nil {
		astutil.Each(s.GroupBy, mark)
	}
	if s.Having != nil {
		astutil.Each(s.Having, mark)
	}
	if s.OrderBy != nil {
		astutil.Each(s.OrderBy, mark)
	}
}

// query prints a query. named is false for a subquery in an expression, whose results need no names.
func (p *exprPrinter) query(node ast.Node, named bool) {
	switch n := node.(type) {
	case *ast.SelectStmt:
		if n.Kind != ast.SelectStmtKindSelect || n.LockInfo != nil && n.LockInfo.LockType != ast.SelectLockNone {
			p.restore(n)
			return
		}
		p.selectBlock(n, named)
	case *ast.SetOprStmt:
		p.with(n.With)
		p.query(n.SelectList, named || n.OrderBy != nil)
		p.orderAndLimit(n.OrderBy, n.Limit, nil)
	case *ast.SetOprSelectList:
		if first, ok := n.Selects[0].(*ast.SelectStmt); !ok || first.With != n.With {
			p.with(n.With)
		}
		for i, operand := range n.Selects {
			p.operand(operand, i > 0, named || n.OrderBy != nil)
		}
		p.orderAndLimit(n.OrderBy, n.Limit, nil)
	default:
		p.restore(n)
	}
}

func (p *exprPrinter) operand(node ast.Node, follows, named bool) {
	var operator *ast.SetOprType
	open, end := "(", ")"
	switch n := node.(type) {
	case *ast.SelectStmt:
		if operator = n.AfterSetOperator; n.With == nil && n.OrderBy == nil && n.Limit == nil {
			open, end = "", ""
		}
	case *ast.SetOprSelectList:
		if operator = n.AfterSetOperator; len(n.Selects) == 1 && n.OrderBy == nil && n.Limit == nil {
			if only, ok := n.Selects[0].(*ast.SelectStmt); ok && (n.With == nil || n.With == only.With) {
				node = only // one pair of parentheses suffices
			}
		}
	}
	if follows && operator != nil {
		p.text(" ", strings.ToLower(operator.String()), " ")
	}
	p.text(open)
	p.query(node, named)
	p.text(end)
}

func (p *exprPrinter) with(w *ast.WithClause) {
	if w == nil {
		return
	}
	if p.text("with "); w.IsRecursive {
		p.text("recursive ")
	}
	for i, cte := range w.CTEs {
		p.text(commaBefore(i), sqlquote.Identifier(cte.Name.O), columnList(cte.ColNameList), " as (")
		p.query(cte.Query.Query, true)
		p.text(")")
	}
	p.text(" ")
}

func commaBefore(i int) string { return strings.Repeat(",", min(i, 1)) }

func columnList(names []ast.CIStr) (text string) {
	for i, name := range names {
		text += commaBefore(i) + sqlquote.Identifier(name.O)
	}
	if text == "" {
		return ""
	}
	return " (" + text + ")"
}

func (p *exprPrinter) selectBlock(s *ast.SelectStmt, named bool) {
	p.with(s.With)
	if p.text("select "); s.Distinct {
		p.text("distinct ")
	}
	for i, f := range s.Fields.Fields {
		if p.text(commaBefore(i)); f.WildCard != nil {
			p.restore(f)
			continue
		}
		p.expr(f.Expr)
		isUsed := func(c *ast.ColumnName) bool { return c.Table.L == "" && c.Name.L == f.AsName.L }
		if name := resultName(f); name != "" && (named || astutil.Contains(s, isUsed)) {
			if !IsValidColumnName(name) && f.AsName.O == "" {
				name = ExpressionName(i + 1)
			}
			p.text(" AS ", sqlquote.Identifier(name))
		}
	}
	if s.From != nil {
		p.text(" from ")
		p.tables(s.From.TableRefs, true)
	}
	if s.Where != nil {
		p.text(" where ", s.Where)
	}
	if s.GroupBy != nil {
		if p.keys(" group by ", s.GroupBy.Items, s.Fields); s.GroupBy.Rollup {
			p.text(" with rollup")
		}
	}
	if s.Having != nil {
		p.text(" having ", s.Having.Expr)
	}
	for i, w := range s.WindowSpecs {
		p.text(map[bool]string{true: " window ", false: ","}[i == 0], sqlquote.Identifier(w.Name.O), " AS ")
		p.window(&w)
	}
	if s.OrderBy != nil {
		for _, item := range s.OrderBy.Items {
			item.Expr = aliasAsPosition(item.Expr, s.Fields)
		}
	}
	p.orderAndLimit(s.OrderBy, s.Limit, s.Fields)
}

// aliasAsPosition returns the position in the select list for a sort key that is an alias, and other keys unchanged.
func aliasAsPosition(key ast.ExprNode, fields *ast.FieldList) ast.ExprNode {
	if c, ok := key.(*ast.ColumnNameExpr); ok && c.Name.Table.L == "" {
		if i := slices.IndexFunc(fields.Fields, func(f *ast.SelectField) bool { return f.AsName.L == c.Name.Name.L }); i >= 0 {
			return &ast.PositionExpr{N: i + 1}
		}
	}
	return key
}

func resultName(f *ast.SelectField) string {
	if f.AsName.O != "" {
		return f.AsName.O
	}
	switch n := astutil.Unparen(f.Expr).(type) {
	case *ast.ColumnNameExpr:
		return n.Name.Name.O
	case *driver.ValueExpr:
		if n.Kind() == driver.KindNull {
			return "NULL"
		} else if n.Kind() == driver.KindString {
			return n.GetString()
		}
	}
	return ""
}

func (p *exprPrinter) orderAndLimit(order *ast.OrderByClause, limit *ast.Limit, fields *ast.FieldList) {
	if order != nil {
		p.keys(" order by ", order.Items, fields)
	}
	if limit == nil {
		return
	}
	if p.text(" limit "); limit.Offset != nil {
		p.text(limit.Offset, ",")
	}
	p.text(limit.Count)
}

// keys prints a BY list. Positions become the expressions in fields, if that is not nil, unless they would then be positions again.
func (p *exprPrinter) keys(words string, items []*ast.ByItem, fields *ast.FieldList) {
	p.text(words)
	for i, item := range items {
		key := item.Expr
		if at, ok := key.(*ast.PositionExpr); ok && fields != nil && at.N >= 1 && at.N <= len(fields.Fields) {
			if e := fields.Fields[at.N-1].Expr; e != nil {
				if _, isLiteral := astutil.Unparen(e).(*driver.ValueExpr); !isLiteral {
					key = e
				}
			}
		}
		if p.text(commaBefore(i), key); item.Desc {
			p.text(" desc")
		}
	}
}

// tables prints a FROM clause or a part of it. A list of tables needs no parentheses if it comes first.
func (p *exprPrinter) tables(node ast.ResultSetNode, first bool) {
	switch n := node.(type) {
	case *ast.TableSource:
		p.table(n)
	case *ast.Join:
		if n.Right == nil {
			p.tables(n.Left, first)
		} else {
			p.join(n, first)
		}
	}
}

func (p *exprPrinter) join(j *ast.Join, first bool) {
	left, right, words := j.Left, j.Right, " join "
	switch {
	case j.Tp == ast.RightJoin:
		left, right, words = right, left, " left join "
	case j.Tp == ast.LeftJoin:
		words = " left join "
	case j.StraightJoin:
		words = " straight_join "
	}
	if j.NaturalJoin {
		words = " natural" + words
	}
	bare := first && j.On == nil && j.Using == nil && !j.NaturalJoin
	if !bare {
		p.text("(")
		defer p.text(")")
	}
	p.tables(left, bare)
	p.text(words)
	p.tables(right, false)
	switch sides := sourcesOf(j); {
	case j.On != nil:
		p.text(" on(", j.On.Expr, ")")
	case j.Using != nil && len(sides) == 2:
		p.text(" on(", equalColumns(sides[0], sides[1], j.Using), ")")
	case j.Using != nil: // the text does not say which of the tables have the columns
		names := make([]ast.CIStr, len(j.Using))
		for i, c := range j.Using {
			names[i] = c.Name
		}
		p.text(" using", columnList(names))
	}
}

// equalColumns returns the condition of USING.
func equalColumns(left, right *ast.TableSource, columns []*ast.ColumnName) (all ast.ExprNode) {
	for _, c := range columns {
		of := func(s *ast.TableSource) ast.ExprNode {
			db, table := qualifierOf(s)
			return &ast.ColumnNameExpr{Name: &ast.ColumnName{Schema: db, Table: table, Name: c.Name}}
		}
		if equal := (&ast.BinaryOperationExpr{Op: opcode.EQ, L: of(left), R: of(right)}); all == nil {
			all = equal
		} else {
			all = &ast.BinaryOperationExpr{Op: opcode.LogicAnd, L: all, R: equal}
		}
	}
	return all
}

func (p *exprPrinter) table(s *ast.TableSource) {
	var hints []*ast.IndexHint
	switch n := s.Source.(type) {
	case *ast.TableName:
		plain := *n
		plain.IndexHints, hints = nil, n.IndexHints
		p.restore(&plain)
	case *ast.SelectStmt, *ast.SetOprStmt:
		if s.Lateral {
			p.text("lateral ")
		}
		p.text("(")
		p.query(n, true)
		p.text(")")
	default:
		p.restore(n)
	}
	if s.AsName.L != "" {
		p.text(" ", sqlquote.Identifier(s.AsName.O), columnList(s.ColumnNames))
	}
	for _, hint := range hints {
		p.text(" ")
		p.restore(hint)
	}
}

// window prints a window's definition, with MySQL's spaces.
func (p *exprPrinter) window(w *ast.WindowSpec) {
	if p.text("("); w.Ref.L != "" {
		p.text(sqlquote.Identifier(w.Ref.O), " ")
	}
	if w.PartitionBy != nil {
		p.keys("PARTITION BY ", w.PartitionBy.Items, nil)
		p.text(" ")
	}
	if w.OrderBy != nil {
		p.keys("ORDER BY ", w.OrderBy.Items, nil)
		p.text(" ")
	}
	if w.Frame != nil {
		p.restore(w.Frame)
	}
	p.text(") ")
}

// viewExpr prints an expression that tables cannot have, or have in another form. It returns false for others.
func (p *exprPrinter) viewExpr(node ast.ExprNode) bool {
	switch n := node.(type) {
	case *ast.ColumnNameExpr, *dialect.AggregateCall:
		p.restore(n)
	case *driver.ValueExpr:
		switch flag := n.Type.GetFlag(); {
		case flag&mysql.IsBooleanFlag != 0:
			p.text(map[bool]string{true: "true", false: "false"}[n.GetInt64() != 0])
		case n.Kind() == driver.KindString && flag&mysql.UnderScoreCharsetFlag == 0:
			p.text(quoteExprText(n.GetString()))
		default:
			return false
		}
	case *ast.FuncCallExpr:
		if n.Schema.L == "" {
			return false
		}
		p.text(sqlquote.Identifier(n.Schema.O), ".", sqlquote.Identifier(n.FnName.O), "(", n.Args, ")")
	case *ast.AggregateFuncExpr:
		p.aggregate(n)
	case *ast.WindowFuncExpr:
		if p.text(strings.ToLower(n.Name), "(", countedRows(n.Name, n.Args), ") OVER "); n.Spec.OnlyAlias {
			p.text(sqlquote.Identifier(n.Spec.Name.O))
		} else {
			p.window(&n.Spec)
		}
	case *ast.SubqueryExpr:
		p.text("(")
		p.query(n.Query, false)
		p.text(")")
	case *ast.ExistsSubqueryExpr:
		p.negated(n.Not, "exists", n.Sel)
	case *ast.CompareSubqueryExpr:
		p.text("(", n.L, " "+operatorText(n.Op), map[bool]string{true: " all ", false: " any "}[n.All], n.R, ")")
	case *ast.PatternInExpr:
		if n.Sel == nil {
			return false
		}
		p.text("(", n.Expr, not(n.Not), " in ", n.Sel, ")")
	case *ast.PatternLikeOrIlikeExpr:
		if !n.Not {
			return false
		}
		plain := *n
		plain.Not = false
		p.negated(true, &plain)
	case *ast.PatternRegexpExpr:
		p.negated(n.Not, "regexp_like(", n.Expr, ",", n.Pattern, ")")
	default:
		return false
	}
	return true
}

func (p *exprPrinter) negated(is bool, parts ...any) {
	if is {
		p.text("(not(")
		defer p.text("))")
	}
	p.text(parts...)
}

func (p *exprPrinter) aggregate(n *ast.AggregateFuncExpr) {
	name, args := strings.ToLower(n.F), countedRows(n.F, n.Args)
	if p.text(name, "("); n.Distinct {
		p.text("distinct ")
	}
	if name != ast.AggFuncGroupConcat {
		p.text(args, ")")
		return
	}
	last := len(args) - 1 // the separator
	if p.text(args[:last]); n.Order != nil {
		p.keys(" order by ", n.Order.Items, nil)
		if !n.Order.Items[len(n.Order.Items)-1].Desc {
			p.text(" ASC")
		}
	}
	p.text(" separator ", quoteExprText(literalText(args[last])), ")")
}

// countedRows returns the arguments of an aggregate. The parser reads COUNT(*) as COUNT(1), and MySQL as COUNT(0).
func countedRows(name string, args []ast.ExprNode) []ast.ExprNode {
	if len(args) == 1 && strings.EqualFold(name, ast.AggFuncCount) {
		if v, ok := args[0].(*driver.ValueExpr); ok && v.Kind() == driver.KindInt64 && v.GetInt64() == 1 {
			return []ast.ExprNode{ast.NewValueExpr(0, "", "")}
		}
	}
	return args
}
