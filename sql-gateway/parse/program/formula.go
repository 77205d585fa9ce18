package program

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
)

// findFormula sets Program.Formula if the compiled program has one.
func (p *parser) findFormula() {
	if p.Err != nil {
		return
	}
	s := soleReturn(p.program.Body)
	if s == nil {
		return
	}
	if s.Typed = s.Expr; !s.Pure {
		s.Typed = p.typedForm(s)
	}
	if s.Typed != nil {
		p.program.Formula = s
	}
}

// soleReturn returns the expression of a body that is one RETURN, possibly in blocks without declarations.
func soleReturn(body Statement) *SQL {
	switch s := body.(type) {
	case *Return:
		return s.Value
	case *Block:
		if len(s.Body) == 1 && len(s.Variables)+len(s.Cursors)+len(s.Handlers) == 0 {
			return soleReturn(s.Body[0])
		}
	}
	return nil
}

// typedForm parses an expression again, with columns in place of parameter markers. It returns nil if the expression is no formula.
func (p *parser) typedForm(s *SQL) ast.ExprNode {
	do := p.parseExpression(s.Text)
	if do == nil || astutil.Contains(do, p.preventsFormula) {
		return nil
	}
	p.bind(&SQL{Pure: true}, do, nil)
	return do.Exprs[0]
}

// preventsFormula reports whether n is a subquery, a variable of the session, or a call whose result type depends on the value of
// a parameter.
func (p *parser) preventsFormula(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.SubqueryExpr, *ast.VariableExpr:
		return true
	case *ast.FuncCallExpr:
		switch n.FnName.L {
		case ast.Round, ast.Truncate, ast.StrToDate:
			return len(n.Args) == 2 && astutil.Contains(n.Args[1], func(n ast.Node) bool { return p.variableIn(n) != nil })
		case ast.UnixTimestamp:
			return astutil.Contains(n, func(n ast.Node) bool {
				v := p.variableIn(n)
				return v != nil && column.EvalOf(v.Type) == column.EvalString
			})
		}
	}
	return false
}

// variableIn returns the variable that n names, or nil.
func (p *parser) variableIn(n ast.Node) *Variable {
	if name, ok := n.(*ast.ColumnName); ok {
		return p.findVariable(name.Name.L)
	}
	return nil
}
