package bind

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

func (c *clause) caseWhen(n *ast.CaseExpr) (*scalar.Expr, error) {
	subject, args, err := c.caseOperands(n)
	switch {
	case err != nil:
		return nil, err
	case subject == nil:
		return c.caseBranches(nil, args)
	}
	return c.b.EvaluateOnce([]*scalar.Expr{subject}, func(once []*scalar.Expr) (*scalar.Expr, error) {
		return c.caseBranches(once[0], args)
	})
}

// caseOperands builds the subject of a CASE, which may be nil, and its other operands: WHEN, THEN, ..., [ELSE].
func (c *clause) caseOperands(n *ast.CaseExpr) (subject *scalar.Expr, args []*scalar.Expr, err error) {
	compared, results := peers{c: c}, peers{c: c, chosen: true}
	args = make([]*scalar.Expr, 2*len(n.WhenClauses), 2*len(n.WhenClauses)+1)
	if n.Value != nil {
		err = compared.add(n.Value, &subject)
	}
	for i, w := range n.WhenClauses {
		switch {
		case err != nil:
			return nil, nil, err
		case n.Value != nil:
			err = compared.add(w.Expr, &args[2*i])
		default:
			args[2*i], err = c.build(w.Expr)
		}
		if err == nil {
			err = results.add(w.Result, &args[2*i+1])
		}
	}
	if err == nil && n.ElseClause != nil {
		args = append(args, nil) // within its capacity
		err = results.add(n.ElseClause, &args[len(args)-1])
	}
	if err == nil {
		err = compared.finish()
	}
	if err == nil {
		err = results.finish()
	}
	return subject, args, err
}

// caseBranches builds a CASE whose WHEN clauses are compared with subject, or are conditions if it is nil.
func (c *clause) caseBranches(subject *scalar.Expr, args []*scalar.Expr) (_ *scalar.Expr, err error) {
	for i := 0; i+1 < len(args); i += 2 {
		if subject != nil {
			args[i], err = c.caseMatch(subject, args[i])
		} else {
			args[i], err = c.b.NumericTruth(args[i])
		}
		if err != nil {
			return nil, err
		}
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
	if subject.Type.Tp == column.TypeYear && scalar.EvalOf(when.Type) <= scalar.EvalString && !c.b.Frozen {
		var err error
		if subject, err = c.b.Cast(subject, scalar.PlainNumberType(subject.Type)); err != nil {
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
	isStored := e.IsCol() && !e.Yields && scalar.EvalOf(e.Type) == scalar.EvalString // other text may have another set in MySQL
	if e, err = c.b.As(c.b.MarkerAsText(e), scalar.EvalString); err != nil {
		return nil, err
	}
	charset := value.CharsetOf(id)
	if scalar.IsBinaryString(e.Type) && charset != "binary" && !e.IsNull() {
		return nil, sqlerr.New(mysql.ErrCollationCharsetMismatch, n.Collate, "binary")
	}
	c.b.BeyondMySQL = c.b.BeyondMySQL || isStored && e.Type.Charset != charset
	ft := scalar.StringType(scalar.DisplayLen(e.Type), c.b.Named(&tipb.FieldType{Collate: id, Charset: charset}))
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
