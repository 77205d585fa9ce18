package bind

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// The text of a table's expression has two readings. Its stored values are computed with the recorded collations, and depend on no
// setting. CREATE and ALTER read it as MySQL does, with the default collations of their session. Where a comparison differs between
// the two, a COLLATE clause carries the meaning from one to the other: into the stored text, and back into SHOW CREATE TABLE.

// reading is an expression of a table, bound in one of these ways.
type reading struct {
	b     *builder
	exprs map[ast.ExprNode]*scalar.Expr
}

// storedReading binds node by the table's rules.
func storedReading(t *schema.Table, node ast.ExprNode, collation string) (reading, error) {
	b := newBuilder(definitionContext(new(definitionVars)))
	b.useRulesOf(t, collation)
	return read(t, node, b)
}

// sessionReading binds node as DDL in a session reads it. As in MySQL, literals have the default collation of utf8mb4.
func sessionReading(t *schema.Table, node ast.ExprNode, session func(variable string) string) (reading, error) {
	b := newBuilder(definitionContext(&definitionVars{session: session}))
	b.inDefinition = true
	b.UseCollation(session(schema.UTF8MB4Collation))
	return read(t, node, b)
}

func read(t *schema.Table, node ast.ExprNode, b *builder) (reading, error) {
	r := reading{b: b, exprs: map[ast.ExprNode]*scalar.Expr{}}
	b.ctx.Built = func(n ast.ExprNode, e *scalar.Expr) { r.exprs[n] = e }
	c, _ := rowClause(b, tableFields(t), nil)
	_, err := c.definitionNode(node, "expression")
	return r, err
}

// comparedIn returns the collation in which operands are compared as strings, and the position of one that is text. It returns ""
// if they are compared as bytes, or if none is text.
func (r reading) comparedIn(operands []*ast.ExprNode) (collation string, position int) {
	var list []*scalar.Expr
	for _, operand := range operands {
		e := r.exprs[*operand]
		if e == nil {
			return "", 0
		}
		list = append(list, e)
	}
	position = slices.IndexFunc(list, func(e *scalar.Expr) bool {
		return scalar.EvalOf(e.Type) == scalar.EvalString && !scalar.IsBinaryString(e.Type)
	})
	if ft := r.b.TextType(-1, list...); position >= 0 && !scalar.IsBinaryString(ft) {
		return schema.CollationName(ft), position
	}
	return "", 0
}

// comparedOperands returns the operands that n compares as strings if they are strings.
func comparedOperands(n ast.ExprNode) (operands []*ast.ExprNode) {
	var more []ast.ExprNode
	switch n := n.(type) {
	case *ast.BinaryOperationExpr:
		if _, ok := scalar.OpcodeCmp[n.Op]; ok {
			operands = []*ast.ExprNode{&n.L, &n.R}
		}
	case *ast.BetweenExpr:
		operands = []*ast.ExprNode{&n.Expr, &n.Left, &n.Right}
	case *ast.PatternInExpr:
		operands, more = []*ast.ExprNode{&n.Expr}, n.List
	case *ast.PatternLikeOrIlikeExpr:
		operands = []*ast.ExprNode{&n.Expr, &n.Pattern}
	case *ast.PatternRegexpExpr:
		operands = []*ast.ExprNode{&n.Expr, &n.Pattern}
	case *ast.CaseExpr:
		if n.Value != nil {
			operands = []*ast.ExprNode{&n.Value}
			for _, w := range n.WhenClauses {
				operands = append(operands, &w.Expr)
			}
		}
	case *ast.FuncCallExpr:
		more = n.Args[:min(len(n.Args), scalar.ComparedArguments(n.FnName.L))]
	}
	for i := range more {
		operands = append(operands, &more[i])
	}
	return operands
}

// pin adds COLLATE clauses to node so that it compares under the reading to as it does under from. It reports whether it added any.
func pin(node ast.ExprNode, from, to reading) bool {
	pins := map[*ast.ExprNode]string{}
	astutil.Each(node, func(n ast.ExprNode) {
		operands := comparedOperands(n)
		_, isCall := n.(*ast.FuncCallExpr)
		_, isLike := n.(*ast.PatternLikeOrIlikeExpr)
		if !isCall && !isLike && slices.ContainsFunc(operands, from.isNotText) {
			return
		}
		want, at := from.comparedIn(operands)
		if got, _ := to.comparedIn(operands); want != "" && got != want {
			pins[operands[at]] = want
		}
	})
	for operand, collation := range pins {
		*operand = &ast.SetCollationExpr{Expr: *operand, Collate: collation}
	}
	return len(pins) > 0
}

func (r reading) isNotText(operand *ast.ExprNode) bool {
	e := r.exprs[*operand]
	return e != nil && !e.IsNull() && scalar.EvalOf(e.Type) != scalar.EvalString
}

// StoredExpr returns the text and the collation to record for an expression that DDL adds to a table. session reads the system
// variables. The collation is "" if the meaning is the same with utf8mb4_bin.
func StoredExpr(t *schema.Table, text string, session func(variable string) string) (stored, collation string, err error) {
	collation = session(schema.UTF8MB4Collation)
	if stored, err = restate(t, text, collation, session, true); err != nil {
		return "", "", err
	}
	collation, err = exprCollation(t, stored, collation)
	return stored, collation, err
}

// restate converts an expression from the session's reading to the stored one, or back.
func restate(t *schema.Table, text, collation string, session func(string) string, toStored bool) (string, error) {
	node, err := schema.ParseExpr(text)
	if err != nil {
		return "", err
	}
	from, err := storedReading(t, node, collation)
	if err != nil {
		return "", err
	}
	to, err := sessionReading(t, node, session)
	if err != nil {
		return "", err
	}
	if toStored {
		from, to = to, from
	}
	hasParserName := strings.Contains(text, ast.InsertFunc+"(") || strings.Contains(text, ast.JSONMemberOf+"(") // from 0.6.0
	if !pin(node, from, to) && !hasParserName {
		return text, nil
	}
	return schema.ExprText(node)
}

// ShownTable returns a copy of t for printing, whose expressions keep their meaning if the session creates the table again.
func ShownTable(t *schema.Table, session func(variable string) string) (*schema.Table, error) {
	out := *t
	out.Columns, out.Checks = slices.Clone(t.Columns), slices.Clone(t.Checks)
	for i, c := range t.Columns {
		var err error
		if out.Columns[i], err = shownColumn(t, *c, session); err != nil {
			return nil, err
		}
	}
	for i, c := range t.Checks {
		check := *c
		var err error
		if check.Expr, err = restate(t, c.Expr, c.Collation, session, false); err != nil {
			return nil, err
		}
		out.Checks[i] = &check
	}
	return &out, nil
}

func shownColumn(t *schema.Table, c schema.Column, session func(string) string) (_ *schema.Column, err error) {
	if c.DefaultGenerated != "" {
		c.DefaultGenerated, err = restate(t, c.DefaultGenerated, c.DefaultCollation, session, false)
	}
	if err != nil || c.Generated == nil {
		return &c, err
	}
	g := *c.Generated
	c.Generated = &g
	if g.Expr, err = restate(t, g.Expr, g.Collation, session, false); err != nil {
		return nil, err
	}
	if !c.Hidden || c.Elements != nil || !schema.HasCollation(c.Type) {
		return &c, nil
	}
	// The keys of an index on the expression have the collation of its type.
	ft, err := ExprType(t, g.Expr, session("collation_connection"))
	if err == nil && !scalar.SameCollate(ft, c.Type) {
		g.Expr = "(" + g.Expr + " collate " + schema.CollationName(c.Type) + ")"
	}
	return &c, err
}
