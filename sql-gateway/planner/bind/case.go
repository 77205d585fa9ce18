package bind

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

func (c *clause) caseWhen(n *ast.CaseExpr) (*scalar.Expr, error) {
	if n.Value == nil {
		return c.caseBranches(n, nil)
	}
	subject, err := c.build(n.Value)
	if err != nil {
		return nil, err
	}
	return c.b.EvaluateOnce([]*scalar.Expr{subject}, func(once []*scalar.Expr) (*scalar.Expr, error) { return c.caseBranches(n, once[0]) })
}

// caseBranches builds a CASE whose WHEN clauses are compared with subject, or are conditions if it is nil.
func (c *clause) caseBranches(n *ast.CaseExpr, subject *scalar.Expr) (*scalar.Expr, error) {
	var args []*scalar.Expr
	for _, w := range n.WhenClauses {
		cond, err := c.build(w.Expr)
		if err != nil {
			return nil, err
		}
		if subject != nil {
			cond, err = c.caseMatch(subject, cond)
		} else {
			cond, err = c.b.NumericTruth(cond)
		}
		if err != nil {
			return nil, err
		}
		result, err := c.build(w.Result)
		if err != nil {
			return nil, err
		}
		args = append(args, cond, result)
	}
	if n.ElseClause != nil {
		other, err := c.build(n.ElseClause)
		if err != nil {
			return nil, err
		}
		args = append(args, other)
	}
	return c.b.CaseOf(args)
}

// caseMatch compares the subject of a CASE with a WHEN. Beside text, JSON is text here, and its null is 'null'.
func (c *clause) caseMatch(subject, when *scalar.Expr) (*scalar.Expr, error) {
	if scalar.EvalOf(subject.Type) == scalar.EvalJSON && scalar.EvalOf(when.Type) == scalar.EvalString {
		var err error
		if subject, err = c.b.As(subject, scalar.EvalString); err != nil {
			return nil, err
		}
	}
	return c.b.Compare(scalar.CmpEQ, subject, when)
}

func (c *clause) collate(n *ast.SetCollationExpr) (*scalar.Expr, error) {
	e, err := c.build(n.Expr)
	if err != nil {
		return nil, err
	}
	id, ok := scalar.CollationID(strings.ToLower(n.Collate))
	if !ok {
		return nil, sqlerr.New(mysql.ErrUnknownCollation, n.Collate)
	}
	if e, err = c.b.As(e, scalar.EvalString); err != nil {
		return nil, err
	}
	charset := value.CharsetOf(id)
	if scalar.IsBinaryString(e.Type) && charset != "binary" && !e.IsNull() {
		return nil, sqlerr.New(mysql.ErrCollationCharsetMismatch, n.Collate, "binary")
	}
	ft := scalar.StringType(scalar.DisplayLen(e.Type), &tipb.FieldType{Collate: id, Charset: charset})
	out := *e
	if !e.IsConst() {
		// The executor takes a column's collation from the column: a cast of its own carries another one.
		out = scalar.Expr{Kind: scalar.KindFunc, Sig: tipb.ScalarFuncSig_CastStringAsString, Name: "cast", Args: []*scalar.Expr{e}}
	}
	out.Type, out.Coercion = ft, 0
	return &out, nil
}

func (c *clause) valuesOf(n *ast.ValuesExpr) (*scalar.Expr, error) {
	found := c.values[n.Column.Name.Name.L]
	for s := c.scope.parent; s != nil && found == nil; s = s.parent { // a subquery of ON DUPLICATE KEY UPDATE
		if s.owner != nil {
			found = s.owner.values[n.Column.Name.Name.L]
		}
	}
	if found == nil {
		return nil, sqlerr.New(mysql.ErrBadField, columnText(n.Column.Name), c.where)
	}
	return scalar.Ref(found.col), c.b.useColumn(found, account.Select, privilege.Named)
}

func (c *clause) position(n *ast.PositionExpr) (*scalar.Expr, error) {
	if c.aliases == nil || n.N < 1 || n.N > c.aliases.shown {
		return nil, sqlerr.New(mysql.ErrBadField, positionText(n), c.where)
	}
	return c.aliases.at(n.N-1, c)
}
