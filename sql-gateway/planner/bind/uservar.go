package bind

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// userVars tracks the user variables of a statement. A variable that the statement does not assign is a constant. For the others,
// each read returns the last assigned value. All reads of a variable have one type: the narrowest that holds both its value before
// the statement and every value that the statement assigns.
type userVars struct {
	root     ast.Node // the statement
	assigned *assignmentFinder
	types    map[string]*tipb.FieldType
	widened  bool // a type was widened after expressions had been built with it
}

// bindToFixpoint binds a statement, and repeats that until no assignment widens the type of a user variable.
func bindToFixpoint[T any](ctx *Context, root ast.Node, bind func(b *builder) (T, error)) (T, error) {
	vars := &userVars{root: root}
	for {
		b := newBuilder(ctx)
		b.vars = vars
		out, err := bind(b)
		if !vars.widened {
			return out, err
		}
		vars.widened = false
	}
}

// isAssigned reports whether the statement assigns a variable.
func (v *userVars) isAssigned(name string) bool { return v.find().vars[name] }

// find returns what the statement assigns.
func (v *userVars) find() *assignmentFinder {
	if v.assigned == nil {
		v.assigned = &assignmentFinder{vars: map[string]bool{}}
		v.root.Accept(v.assigned)
	}
	return v.assigned
}

// assignmentFinder collects what expressions assign.
type assignmentFinder struct {
	vars     map[string]bool
	insertID bool // there is a LAST_INSERT_ID(x)
}

func (f *assignmentFinder) Enter(n ast.Node) (ast.Node, bool) {
	switch n := n.(type) {
	case *ast.VariableExpr:
		if !n.IsSystem && n.Value != nil {
			f.vars[varName(n)] = true
		}
	case *ast.FuncCallExpr:
		f.insertID = f.insertID || n.FnName.L == ast.LastInsertId && len(n.Args) == 1
	}
	return n, false
}

func (f *assignmentFinder) Leave(n ast.Node) (ast.Node, bool) { return n, true }

// varType returns the type inferred so far for a variable that the statement assigns.
func (b *builder) varType(name string) *tipb.FieldType {
	if ft := b.vars.types[name]; ft != nil {
		return ft
	}
	ft := scalar.IntType() // NULL fits into every type
	if val, now := b.ctx.Vars.UserVar(name); !val.IsNull() {
		ft = b.varClass(b.ConstOf(val, now).Type)
	}
	if b.vars.types == nil {
		b.vars.types = map[string]*tipb.FieldType{}
	}
	b.vars.types[name] = ft
	return ft
}

// varClass returns the widest type of the same class as ft, among the classes that a user variable can hold.
func (b *builder) varClass(ft *tipb.FieldType) *tipb.FieldType {
	switch {
	case ft.Tp == column.TypeNull:
		return scalar.IntType()
	case scalar.EvalOf(ft) == scalar.EvalString:
		return scalar.StringType(-1, ft)
	case !scalar.IsNumeric(ft):
		return scalar.StringType(-1, b.ConnType)
	case scalar.EvalOf(ft) == scalar.EvalReal:
		return scalar.RealType()
	case scalar.EvalOf(ft) == scalar.EvalDecimal:
		return scalar.DecimalType(column.MaxPrecision, column.Scale(ft))
	case scalar.IsUnsigned(ft):
		return scalar.UintType()
	}
	return scalar.IntType()
}

// assign builds @name := e, and widens the variable's type if necessary.
func (c *clause) assign(name string, e *scalar.Expr) (*scalar.Expr, error) {
	was := c.b.varType(name)
	if wide := wider(was, c.b.varClass(e.Type)); wide != was {
		c.b.vars.types[name], c.b.vars.widened = wide, true
	}
	return c.b.AssignVar(name, e)
}

// wider returns whichever of two results of varClass holds the values of both. It returns a if they are equally wide.
func wider(a, b *tipb.FieldType) *tipb.FieldType {
	rank := map[scalar.EvalType]int{scalar.EvalInt: 0, scalar.EvalDecimal: 1, scalar.EvalReal: 2, scalar.EvalString: 3}
	ra, rb := rank[scalar.EvalOf(a)], rank[scalar.EvalOf(b)]
	if rb > ra || rb == ra && scalar.EvalOf(a) == scalar.EvalDecimal && column.Scale(b) > column.Scale(a) {
		return b
	}
	return a
}
