package bind

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// operand is one side of a join.
type operand struct {
	node  logical.Node
	names []*name
}

// joinOperands builds the left and the right operand of a join. Lateral tables in the right operand can refer to the left one. In a
// RIGHT JOIN the roles are reversed.
func (b *builder) joinOperands(j *ast.Join, sc *scope) (sides [2]operand, err error) {
	refs, first := [2]ast.ResultSetNode{j.Left, j.Right}, 0
	mirrored := j.Tp == ast.RightJoin
	if mirrored && hasLateral(j.Left) {
		first = 1
	}
	if sides[first].node, sides[first].names, err = b.tableRef(refs[first], sc); err != nil {
		return sides, err
	}
	defer func(before []*name) { sc.before = before }(sc.before)
	if !mirrored || first == 1 {
		sc.before = slices.Concat(sc.before, sides[first].names)
	}
	sides[1-first].node, sides[1-first].names, err = b.tableRef(refs[1-first], sc)
	return sides, err
}

// hasLateral reports whether a table reference is, or joins, a LATERAL derived table or a table function.
func hasLateral(ref ast.ResultSetNode) bool {
	switch r := ref.(type) {
	case *ast.Join:
		return hasLateral(r.Left) || hasLateral(r.Right)
	case *ast.TableSource:
		return r.Lateral || hasLateral(r.Source)
	case *dialect.JSONTable, *dialect.Series:
		return true
	}
	return false
}

// tableFunctionArguments builds the arguments of a table function, which may come from the tables to its left, as a single row.
func (b *builder) tableFunctionArguments(nodes []ast.ExprNode, sc *scope) (*logical.Project, error) {
	b.laterals++
	p := &logical.Project{Child: &logical.Values{Rows: [][]*scalar.Expr{{}}}}
	left := &scope{names: sc.before, parent: sc.parent, ctes: sc.ctes}
	c := &clause{b: b, scope: &scope{parent: left, ctes: sc.ctes}, where: "a table function argument", plan: &p.Child}
	var err error
	p.Exprs, err = c.buildAll(nodes)
	return p, err
}

// lateralJoin builds a dependent join (Apply): the right side refers to the left side, and runs once for each of its rows.
func (b *builder) lateralJoin(j *ast.Join, n *logical.Join, names []*name, sc *scope) (logical.Node, error) {
	if n.Kind == logical.JoinFull {
		return nil, sqlerr.NotSupported("FULL OUTER JOIN with a LATERAL derived table that refers to its left side")
	}
	a := &logical.Apply{Join: logical.Join{Kind: n.Kind, Left: n.Left, Right: n.Right}}
	var node logical.Node = a
	plan, conds := &node, n.On
	if n.Kind == logical.JoinLeft {
		plan = &a.Right
	} else if _, nested := j.Right.(*ast.Join); nested {
		node = crossLateral(n.Left, n.Right)
	}
	if j.On != nil {
		c := &clause{b: b, scope: &scope{names: names, parent: sc.parent, ctes: sc.ctes}, where: "on clause", plan: plan}
		on, err := c.condition(j.On.Expr)
		if err != nil {
			return nil, err
		}
		conds = append(conds, on...)
	}
	*plan = logical.NewSelect(*plan, conds)
	return node, nil
}

// crossLateral joins left with a join that contains lateral references to it. It reassociates inner and left joins, so that only
// the lateral table x runs for each row, and decorrelation sees all of its outer columns on one side:
//
//	Apply(a, Join(b, x))  =>  Apply(Join(a, b), x)
func crossLateral(left, right logical.Node) logical.Node {
	outer := left.Columns()
	if !logical.IsCorrelated(right, outer) {
		return &logical.Join{Kind: logical.JoinInner, Left: left, Right: right}
	}
	switch r := right.(type) {
	case *logical.Select:
		return logical.NewSelect(crossLateral(left, r.Child), r.Conds)
	case *logical.Apply:
		r.Left = crossLateral(left, r.Left)
		return r
	case *logical.Join:
		if r.Kind != logical.JoinInner && r.Kind != logical.JoinLeft {
			break
		}
		if r.Left = crossLateral(left, r.Left); !logical.IsCorrelated(r.Right, outer) {
			return r
		}
		a := &logical.Apply{Join: logical.Join{Kind: r.Kind, Left: r.Left, Right: r.Right}}
		if r.Kind == logical.JoinInner {
			return logical.NewSelect(a, r.On)
		}
		a.Right = logical.NewSelect(a.Right, r.On)
		return a
	}
	return &logical.Apply{Join: logical.Join{Kind: logical.JoinInner, Left: left, Right: right}}
}
