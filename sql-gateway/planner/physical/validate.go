package physical

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Validate checks a plan that must return cols, and may refer to the columns outer. Operators exchange columns by position, so an
// operator that declares other columns than it returns makes those above it read wrong values. For each operator:
//
//   - the columns that it passes on are those of its input, by identity and in order;
//   - the columns that it reads are in its input, and its references have their types;
//   - the columns that it computes have the types of their values.
//
// An operator without a rule here is an error.
func Validate(p Node, cols []*scalar.Column, outer scalar.ColumnSet) error {
	return errors.Join(sameColumns(cols, p.Basics().Cols), validate(p, outer))
}

func validate(p Node, outer scalar.ColumnSet) error {
	inputs := scalar.ColumnSet{}
	for i, in := range p.Inputs() {
		scope := outer
		if a, ok := p.(*Apply); ok && i == 1 {
			scope = outer.With()
			scope.Add(a.Left.Basics().Cols)
		}
		if err := validate(in, scope); err != nil {
			return err
		}
		inputs.Add(in.Basics().Cols)
	}
	for _, other := range sidePlans(p) {
		if err := validate(other, outer); err != nil {
			return err
		}
	}
	err := checkColumns(p)
	for _, e := range expressionsOf(p) {
		if err == nil {
			err = logical.CheckExpr(e, inputs, outer)
		}
	}
	if err != nil {
		return fmt.Errorf("%T: %w", p, err)
	}
	return nil
}

// sidePlans returns the plans that p runs besides its inputs.
func sidePlans(p Node) []Node {
	switch p := p.(type) {
	case *Exchange:
		return []Node{p.Reader}
	case *Lookup:
		if p.Filter != nil {
			return []Node{p.Filter}
		}
	case *Join:
		if p.Lookup != nil && p.Lookup.Whole != nil {
			return []Node{p.Lookup.Whole}
		}
	}
	return nil
}

// checkColumns compares the columns that p declares with those that its operator returns.
func checkColumns(p Node) error {
	cols := p.Basics().Cols
	switch p := p.(type) {
	case *Scan, *Virtual, *Aggregate, *Series, *Part: // they define their columns
		return nil
	case *Select, *Sort, *Limit, *Lock, *Single, *GrandTotal, *GroupLimit:
		return sameColumns(cols, p.Inputs()[0].Basics().Cols)
	case *Window, *Expand, *Precompute:
		in := p.Inputs()[0].Basics().Cols
		return sameColumns(cols[:min(len(cols), len(in))], in)
	case *Reader:
		return subset(cols, p.Child.Basics().Cols)
	case *JSONTable:
		return subset(cols[:len(cols)-len(p.Node.Out)], p.Child.Basics().Cols)
	case *Lookup:
		return errors.Join(sameColumns(cols, p.Table.Cols), subset(p.Handle, p.Index.Cols))
	case *Exchange:
		return sameColumns(cols, p.Reader.Cols)
	case *BatchedJoin:
		return errors.Join(sameColumns(cols, p.Joined.Basics().Cols), sameColumns(p.Part.Out, p.Outer.Basics().Cols))
	case *FirstRows:
		return errors.Join(sameColumns(cols, p.Ordered.Basics().Cols), sameColumns(cols, p.Whole.Basics().Cols))
	case *Join:
		return checkJoin(p)
	case *Apply:
		if p.Node.Failure != nil {
			cols = cols[:len(cols)-1]
		}
		return joinedColumns(cols, p.Node.Kind, p.Left, p.Right)
	}
	return checkComputed(p)
}

// checkComputed is checkColumns for the operators that assign values to columns of their own.
func checkComputed(p Node) (err error) {
	cols := p.Basics().Cols
	switch p := p.(type) {
	case *Project:
		return logical.CheckAssignment(cols, p.Exprs)
	case *Stepwise:
		return logical.CheckAssignment(cols, p.Exprs)
	case *Shared:
		return logical.CheckPositions(cols, p.Q.Plan.Basics().Cols)
	case *Working:
		return logical.CheckPositions(cols, p.Of.Out)
	case *Values:
		for _, row := range p.Rows {
			err = errors.Join(err, logical.CheckAssignment(cols, row))
		}
		return err
	case *Union, *Recursive:
		for _, in := range p.Inputs() {
			err = errors.Join(err, logical.CheckPositions(cols, in.Basics().Cols))
		}
		return err
	}
	return errors.New("the validator does not know this operator")
}

func checkJoin(p *Join) error {
	err := joinedColumns(p.Cols, p.Kind, p.Left, p.Right)
	if l := p.Lookup; err == nil && l != nil && l.Whole != nil {
		return sameColumns(l.Inner.Basics().Cols, l.Whole.Basics().Cols)
	}
	return err
}

func joinedColumns(cols []*scalar.Column, kind logical.JoinKind, left, right Node) error {
	want := left.Basics().Cols
	switch {
	case kind.RightColumns():
		want = slices.Concat(want, right.Basics().Cols)
	case kind == logical.JoinMark:
		cols = cols[:len(cols)-1]
	}
	return sameColumns(cols, want)
}

// expressionsOf returns what p reads from its inputs.
func expressionsOf(p Node) (list []*scalar.Expr) {
	refs := func(cols ...*scalar.Column) []*scalar.Expr {
		for _, c := range cols {
			if c != nil {
				list = append(list, scalar.Ref(c))
			}
		}
		return list
	}
	switch p := p.(type) {
	case *Select:
		return p.Conds
	case *Project:
		return p.Exprs
	case *Stepwise:
		return slices.Concat(p.Conds, p.Exprs)
	case *Sort:
		return OrderExprs(p.By)
	case *Expand:
		return p.Keys
	case *Join:
		return slices.Concat(p.LeftKeys, p.RightKeys, p.InEq, p.Other)
	case *Aggregate:
		list = slices.Clone(p.Keys)
		for _, f := range p.Aggs {
			list = append(list, f.Args...)
		}
	case *Window:
		logical.Expressions(p.Node, func(e *scalar.Expr) { list = append(list, e) })
	case *Precompute:
		return append(refs(p.Node.Operands...), p.Node.Expr)
	case *Lock:
		return refs(p.Node.Needed()...)
	case *Single:
		return refs(p.Count)
	case *Series:
		return refs(p.Node.Args[:]...)
	case *JSONTable:
		return refs(p.Node.Doc)
	}
	return list
}

func sameColumns(declared, returned []*scalar.Column) error {
	if slices.Equal(declared, returned) {
		return nil
	}
	return fmt.Errorf("the columns %s are declared, but %s are returned", columnNames(declared), columnNames(returned))
}

func subset(cols, input []*scalar.Column) error {
	have := scalar.SetOf(input)
	if i := slices.IndexFunc(cols, func(c *scalar.Column) bool { return !have[c] }); i >= 0 {
		return fmt.Errorf("column %s is not among %s", cols[i].Name, columnNames(input))
	}
	return nil
}

func columnNames(cols []*scalar.Column) string {
	names := make([]string, len(cols))
	for i, c := range cols {
		names[i] = fmt.Sprintf("%s#%d", c.Name, c.ID)
	}
	return "(" + strings.Join(names, ", ") + ")"
}
