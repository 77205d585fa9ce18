package logical

import (
	"errors"
	"fmt"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Validator checks the invariants that every rewrite must preserve:
//
//   - every column reference resolves to an input of its operator, or to an outer column;
//   - a reference has the type of its column, and a computed column has the type of its expression;
//   - the operands of a string comparison have the comparison's collation;
//   - the plan produces the columns that it produced before, with unchanged types.
//
// It records the first violation. All methods of a nil Validator do nothing.
type Validator struct {
	err error
}

// Contract describes a plan before it is rewritten.
type Contract struct {
	outer  scalar.ColumnSet
	output []*scalar.Column
	types  []*tipb.FieldType
}

// Begin checks the bound plan n, whose result columns are output, and returns the contract that rewrites must keep.
func (v *Validator) Begin(n Node, output []*scalar.Column) *Contract {
	if v == nil {
		return nil
	}
	c := &Contract{outer: FreeColumns(n), output: output}
	for _, col := range output {
		c.types = append(c.types, col.Type)
	}
	v.CheckPlan("binding", n, c)
	return c
}

// CheckPlan checks a whole plan after a step of the optimizer.
func (v *Validator) CheckPlan(step string, n Node, c *Contract) {
	if v != nil && v.err == nil {
		v.record(step, errors.Join(validate(n, c.outer), c.checkOutput(n)))
	}
}

// CheckSubtree checks the result of one rule. Columns that the subtree does not define count as outer columns.
func (v *Validator) CheckSubtree(rule string, n Node) {
	if v != nil && v.err == nil {
		v.record(rule, validate(n, FreeColumns(n)))
	}
}

// Check records the result of another check of the plan after a step, such as that of its physical operators.
func (v *Validator) Check(step string, check func() error) {
	if v != nil && v.err == nil {
		v.record(step, check())
	}
}

// Err returns the first violation.
func (v *Validator) Err() error {
	if v == nil {
		return nil
	}
	return v.err
}

func (v *Validator) record(step string, err error) {
	if err != nil {
		v.err = fmt.Errorf("planner: invalid plan after %s: %w", step, err)
	}
}

func (c *Contract) checkOutput(n Node) error {
	have := scalar.SetOf(VisibleColumns(n))
	for i, col := range c.output {
		if !have[col] {
			return fmt.Errorf("output column %s is missing", col.Name)
		}
		if !scalar.SameValueType(col.Type, c.types[i]) {
			return fmt.Errorf("output column %s has changed its type", col.Name)
		}
	}
	return nil
}

// VisibleColumns returns the columns of n, except those that a pruned scan reads only for its own predicates.
func VisibleColumns(n Node) []*scalar.Column {
	if s, ok := n.(*Scan); ok {
		return s.Output()
	}
	return n.Columns()
}

func validate(n Node, outer scalar.ColumnSet) error {
	inputs := scalar.ColumnSet{}
	if s, ok := n.(*Scan); ok {
		inputs.Add(s.Cols)
	}
	for i, in := range n.Inputs() {
		scope := outer
		if a, ok := n.(*Apply); ok && i == 1 {
			scope = outer.With()
			scope.Add(VisibleColumns(a.Left))
		}
		if err := validate(in, scope); err != nil {
			return err
		}
		inputs.Add(VisibleColumns(in))
	}
	err := checkDefinitions(n)
	Expressions(n, func(e *scalar.Expr) {
		if err == nil {
			err = CheckExpr(e, inputs, outer)
		}
	})
	if err != nil {
		return fmt.Errorf("%T: %w", n, err)
	}
	return nil
}

// CheckExpr checks the column references and collations of an expression over the columns inputs and outer.
func CheckExpr(e *scalar.Expr, inputs, outer scalar.ColumnSet) error {
	if e.IsCol() {
		if !inputs[e.Col] && !outer[e.Col] {
			return fmt.Errorf("column %s does not resolve", e.Col.Name)
		}
		if !storedAlike(e.Type, e.Col.Type) {
			return fmt.Errorf("type of the reference to %s differs from the column's", e.Col.Name)
		}
	}
	for _, arg := range e.Args {
		if e.ComparesStrings() && !arg.IsNull() && !scalar.SameCollate(arg.Type, e.Type) {
			return fmt.Errorf("collation of an operand of %s differs from the comparison's", e)
		}
		if err := CheckExpr(arg, inputs, outer); err != nil {
			return err
		}
	}
	return nil
}

// checkDefinitions checks the columns that n defines against the values that they receive.
func checkDefinitions(n Node) error {
	switch n := n.(type) {
	case *Project:
		return CheckAssignment(n.Out, n.Exprs)
	case *Aggregate:
		return CheckAssignment(n.KeyCols, n.Keys)
	case *Expand:
		return CheckAssignment(n.KeyCols, n.Keys)
	case *Union, *Recursive:
		for _, in := range n.Inputs() {
			if err := CheckPositions(n.Columns(), in.Columns()); err != nil {
				return err
			}
		}
	}
	return nil
}

// CheckPositions checks the types of columns that receive the values of the columns from, by position.
func CheckPositions(cols, from []*scalar.Column) error {
	refs := make([]*scalar.Expr, len(from))
	for i, c := range from {
		refs[i] = scalar.Ref(c)
	}
	return CheckAssignment(cols, refs)
}

// CheckAssignment checks the types of columns against those of their values.
func CheckAssignment(cols []*scalar.Column, exprs []*scalar.Expr) error {
	if len(cols) != len(exprs) {
		return fmt.Errorf("%d columns receive %d values", len(cols), len(exprs))
	}
	for i, c := range cols {
		if !storedAlike(c.Type, exprs[i].Type) {
			return fmt.Errorf("type of column %s differs from that of its value %s", c.Name, exprs[i])
		}
	}
	return nil
}

// storedAlike reports whether two types have the same evaluation class, and the same signedness (integers) or scale (decimals). The
// NULL type matches any type.
func storedAlike(a, b *tipb.FieldType) bool {
	if a.Tp == column.TypeNull || b.Tp == column.TypeNull {
		return true
	}
	switch class := scalar.EvalOf(a); {
	case class != scalar.EvalOf(b):
		return false
	case class == scalar.EvalInt:
		return scalar.IsUnsigned(a) == scalar.IsUnsigned(b)
	case class == scalar.EvalDecimal:
		return column.Scale(a) == column.Scale(b)
	}
	return true
}
