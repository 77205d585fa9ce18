package bind

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// between is two comparisons, of texts in one collation for all three.
func (c *clause) between(n *ast.BetweenExpr) (*scalar.Expr, error) {
	operands, err := c.buildPeers([]ast.ExprNode{n.Expr, n.Left, n.Right}, 0, peers{bounds: true})
	if err == nil {
		err = c.b.convertJSONBounds(operands)
	}
	if err == nil {
		operands[0], err = c.b.TimeBesideText(operands[0], operands[1:]...)
	}
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(operands, func(e *scalar.Expr) bool { return scalar.EvalOf(e.Type) != scalar.EvalString }) {
		if operands, err = c.b.OneCollation("between", operands...); err != nil {
			return nil, err
		}
	}
	return c.b.EvaluateOnce(operands[:1], func(once []*scalar.Expr) (*scalar.Expr, error) {
		return c.b.Between(once[0], operands[1], operands[2], n.Not)
	})
}

// convertJSONBounds converts JSON among the operands of BETWEEN: to a number beside one, and otherwise to text.
func (b *builder) convertJSONBounds(operands []*scalar.Expr) (err error) {
	isNumber := func(e *scalar.Expr) bool { return e.Type.Tp != column.TypeNull && scalar.IsNumeric(e.Type) }
	for i, e := range operands {
		if scalar.EvalOf(e.Type) != scalar.EvalJSON || b.Frozen {
			continue
		}
		if slices.ContainsFunc(operands, isNumber) {
			operands[i], err = b.As(e, scalar.EvalReal)
		} else {
			b.warn(mysql.ErrNotSupportedYet, "BETWEEN compares JSON as text; use >= and <= to compare JSON values")
			operands[i], err = b.AsText(e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *clause) in(n *ast.PatternInExpr) (*scalar.Expr, error) {
	if sel := subqueryOfIn(n); sel != nil {
		return c.inMark(n.Expr, sel, n.Not)
	}
	out, err := c.inList(n)
	if err != nil || !n.Not {
		return out, err
	}
	return c.b.Not(out)
}

func (c *clause) inList(n *ast.PatternInExpr) (*scalar.Expr, error) {
	if c.b.ctx.isUntyped(n.Expr) {
		all, err := c.buildPeers(append([]ast.ExprNode{n.Expr}, n.List...), 0, peers{})
		if err != nil {
			return nil, err
		}
		return c.b.EvaluateOnce(all[:1], func(once []*scalar.Expr) (*scalar.Expr, error) { return c.b.InList(once[0], all[1:]) })
	}
	left, err := c.operand(n.Expr)
	if err != nil {
		return nil, err
	}
	return c.b.EvaluateOnce(left.values, func(once []*scalar.Expr) (*scalar.Expr, error) {
		if left.shape != nil {
			return c.inRows(comparand{once, left.shape}, n.List)
		}
		for _, item := range n.List {
			c.b.ctx.placeBeside(item, once)
		}
		list, err := c.buildAll(n.List)
		if err != nil {
			return nil, err
		}
		subject, err := c.b.TimeBesideText(once[0], list...)
		if err != nil {
			return nil, err
		}
		return c.b.InList(subject, list)
	})
}

// inRows builds the IN of a row. As in MySQL, a list of several rows is compared by the types of the left one: a number beside a
// string, ENUM or SET becomes text. A list of one row is an equality.
func (c *clause) inRows(left comparand, list []ast.ExprNode) (*scalar.Expr, error) {
	equal := c.equalsField
	if len(list) == 1 || c.b.Frozen {
		equal = func(l, r *scalar.Expr) (*scalar.Expr, error) { return c.b.Compare(scalar.CmpEQ, l, r) }
	}
	parts := make([]*scalar.Expr, len(list))
	known := integerEqualities{}
	for i, item := range list {
		if row, ok := item.(*ast.RowExpr); ok && len(left.shape) == len(left.values) && isIntegerRow(row, len(left.values)) {
			var err error
			if parts[i], err = c.equalsIntegers(left.values, row, known, equal); err != nil {
				return nil, err
			}
			continue
		}
		right, err := c.operandLike(left, item)
		if err != nil {
			return nil, err
		}
		fields := make([]*scalar.Expr, len(right))
		for k := range right {
			if fields[k], err = equal(left.values[k], right[k]); err != nil {
				return nil, err
			}
		}
		parts[i] = scalar.JoinAnd(fields)
	}
	return scalar.JoinOr(parts), nil
}

// equalsField compares a field of the left row of an IN with one of a listed row.
func (c *clause) equalsField(left, right *scalar.Expr) (_ *scalar.Expr, err error) {
	if scalar.EvalOf(left.Type) == scalar.EvalString && scalar.IsNumeric(right.Type) && right.Type.Tp != column.TypeNull {
		if right, err = c.b.AsText(right); err != nil {
			return nil, err
		}
	}
	return c.b.Compare(scalar.CmpEQ, left, right)
}

// integerEqualities holds the comparisons of the fields of a row with integers, by position and integer. Long lists of composite
// keys repeat most of them.
type integerEqualities map[[2]int64]*scalar.Expr

// isIntegerRow reports whether row consists of the given number of signed integer literals.
func isIntegerRow(row *ast.RowExpr, fields int) bool {
	return len(row.Values) == fields && !slices.ContainsFunc(row.Values, func(n ast.ExprNode) bool {
		v, ok := n.(*test_driver.ValueExpr)
		return !ok || v.Kind() != test_driver.KindInt64 || mysql.HasIsBooleanFlag(v.Type.GetFlag())
	})
}

// equalsIntegers compares values with a row of integer literals. It binds only the comparisons that are not known yet.
func (c *clause) equalsIntegers(
	values []*scalar.Expr, row *ast.RowExpr, known integerEqualities, equal func(l, r *scalar.Expr) (*scalar.Expr, error),
) (*scalar.Expr, error) {
	parts := make([]*scalar.Expr, len(values))
	for i, literal := range row.Values {
		key := [2]int64{int64(i), literal.(*test_driver.ValueExpr).GetInt64()}
		if parts[i] = known[key]; parts[i] != nil {
			continue
		}
		number, err := c.build(literal)
		if err != nil {
			return nil, err
		}
		if parts[i], err = equal(values[i], number); err != nil {
			return nil, err
		}
		known[key] = parts[i]
	}
	return scalar.JoinAnd(parts), nil
}

func (c *clause) like(n *ast.PatternLikeOrIlikeExpr) (*scalar.Expr, error) {
	e, err := c.build(n.Expr)
	if err != nil {
		return nil, err
	}
	p, err := c.build(n.Pattern)
	if err != nil {
		return nil, err
	}
	if e, err = c.b.AsText(e); err != nil {
		return nil, err
	}
	if p, err = c.b.AsText(p); err != nil {
		return nil, err
	}
	if e, p, err = c.b.SameCollation(e, p, "like"); err != nil {
		return nil, err
	}
	sig, word := tipb.ScalarFuncSig_LikeSig, "like"
	if !n.IsLike {
		sig, word = tipb.ScalarFuncSig_IlikeSig, "ilike"
	}
	ft := scalar.BoolType()
	ft.Collate, ft.Charset = e.Type.Collate, e.Type.Charset
	out, err := c.b.Call(sig, word, ft, e, p, scalar.IntConst(int64(n.Escape)))
	if err != nil || !n.Not {
		return out, err
	}
	return c.b.Not(out)
}

func (c *clause) regexp(n *ast.PatternRegexpExpr) (*scalar.Expr, error) {
	args, err := c.buildAll([]ast.ExprNode{n.Expr, n.Pattern})
	if err != nil {
		return nil, err
	}
	out, err := c.b.Function("regexp_like", args)
	if err != nil || !n.Not {
		return out, err
	}
	return c.b.Not(out)
}

func (c *clause) isNull(n *ast.IsNullExpr) (*scalar.Expr, error) {
	e, err := c.build(n.Expr)
	if err != nil {
		return nil, err
	}
	out, err := c.b.IsNull(e)
	if err != nil || !n.Not {
		return out, err
	}
	return c.b.Not(out)
}

func (c *clause) isTruth(n *ast.IsTruthExpr) (*scalar.Expr, error) {
	e, err := c.build(n.Expr)
	if err != nil {
		return nil, err
	}
	if et := scalar.EvalOf(e.Type); et > scalar.EvalDecimal && !scalar.IsEnumSet(e.Type) {
		if e, err = c.b.Truth(e); err != nil {
			return nil, err
		}
	}
	et := scalar.EvalOf(e.Type)
	if scalar.IsEnumSet(e.Type) {
		et = scalar.EvalInt
	}
	names := [2]string{"isfalse", "istrue"}
	out, err := c.b.Call(scalar.IsTrueSigs[et][n.True&1], names[n.True&1], scalar.WithFlag(scalar.BoolType(), column.FlagNotNull, 0), e)
	if err != nil || !n.Not {
		return out, err
	}
	return c.b.Not(out)
}
