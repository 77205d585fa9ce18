package bind

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/sqlerr"
)

// lateralJoin joins a right side that refers to the left one, and is run for each of its rows.
func (b *builder) lateralJoin(j *ast.Join, n *logical.Join, names []*name, sc *scope) (logical.Node, error) {
	if n.Kind == logical.JoinFull {
		return nil, sqlerr.NotSupported("FULL OUTER JOIN with a LATERAL derived table that refers to its left side")
	}
	if j.Tp == ast.RightJoin {
		return nil, sqlerr.NotSupported("RIGHT JOIN with a LATERAL derived table that refers to its left side")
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

// crossLateral joins left with a join that contains lateral references to it. It reassociates a, (b JOIN x) to (a, b) JOIN x, so
// that only the lateral table x runs for each row, and decorrelation sees all of its outer columns on one side.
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
