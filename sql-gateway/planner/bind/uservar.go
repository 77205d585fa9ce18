package bind

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// userVars tracks the user variables of a statement. A variable that the statement does not assign is a constant. For the others,
// each read returns the last assigned value. All reads of a variable have one type: the narrowest that holds both its value before
// the statement and every value that the statement assigns.
type userVars struct {
	root     ast.Node // the statement
	assigned *variableUses
	types    map[string]*tipb.FieldType
	widened  bool // a type was widened after expressions had been built with it
	// unassigned are the variables that became constants because no stored program was known to assign them.
	unassigned []string
}

// bindToFixpoint binds a statement, and repeats that until no assignment widens the type of a user variable, and no stored
// program turns out to assign one that has become a constant.
func bindToFixpoint[T any](ctx *Context, root ast.Node, bind func(b *builder) (T, error)) (T, error) {
	vars := &userVars{root: root}
	for {
		b := newBuilder(ctx)
		b.vars = vars
		out, err := bind(b)
		if !vars.widened && !slices.ContainsFunc(vars.unassigned, b.programsAssign) {
			return out, err
		}
		vars.widened, vars.unassigned = false, nil
	}
}

// isAssigned reports whether the statement assigns a variable. name is folded, or insertIDVar.
func (v *userVars) isAssigned(name string) bool { return v.find().writes[name] > 0 }

// find returns what the statement assigns.
func (v *userVars) find() *variableUses {
	if v.assigned == nil {
		v.assigned = usesOf(v.root)
	}
	return v.assigned
}

// insertIDVar stands for LAST_INSERT_ID() among the names of variables, which are in lower case.
const insertIDVar = "LAST_INSERT_ID"

// variableUses counts the reads and assignments of each user variable, and of insertIDVar.
type variableUses struct{ reads, writes map[string]int }

func usesOf(n ast.Node) *variableUses {
	u := new(variableUses)
	astutil.Each(n, u.visit)
	return u
}

// readsFrom reports whether u, the uses in a part of a statement, reads something that the rest assigns.
func (u *variableUses) readsFrom(whole *variableUses) bool {
	for name := range u.reads {
		if whole.writes[name] > u.writes[name] {
			return true
		}
	}
	return false
}

// ReadsAssigned reports whether a part of stmt reads a user variable, or LAST_INSERT_ID(), that another part assigns.
func ReadsAssigned(part, stmt ast.Node) bool {
	u := usesOf(part)
	return u.reads != nil && u.readsFrom(usesOf(stmt))
}

// AssignsVariable reports whether n assigns the user variable with the given name in lower case.
func AssignsVariable(n ast.Node, name string) bool {
	return usesOf(n).writes[compat.FoldName(name)] > 0
}

func (u *variableUses) add(name string, assigns bool) {
	counts := &u.reads
	if assigns {
		counts = &u.writes
	}
	if *counts == nil {
		*counts = map[string]int{}
	}
	(*counts)[name]++
}

func (u *variableUses) visit(n ast.Node) {
	switch n := n.(type) {
	case *ast.VariableExpr:
		if !n.IsSystem {
			u.add(compat.FoldName(n.Name), n.Value != nil)
		}
	case *ast.FuncCallExpr:
		if n.FnName.L == ast.LastInsertId {
			u.add(insertIDVar, len(n.Args) > 0)
		}
	}
}

// varType returns the type inferred so far for a variable that the statement assigns.
func (b *builder) varType(name string) *tipb.FieldType {
	if ft := b.vars.types[compat.FoldName(name)]; ft != nil {
		return ft
	}
	ft := scalar.IntType() // NULL fits into every type
	if val, now := b.ctx.Vars.UserVar(name); !val.IsNull() {
		ft = b.varClass(b.ConstOf(val, now).Type)
	}
	if b.vars.types == nil {
		b.vars.types = map[string]*tipb.FieldType{}
	}
	b.vars.types[compat.FoldName(name)] = ft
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

// assign builds @name := e, and widens the variable's type if necessary. The variable keeps the hidden digits of a quotient.
func (c *clause) assign(name string, e *scalar.Expr) (*scalar.Expr, error) {
	was := c.b.varType(name)
	if wide := wider(was, c.b.varClass(e.Type)); wide != was {
		c.b.vars.types[compat.FoldName(name)], c.b.vars.widened = wide, true
	}
	exact := c.b.ExactQuotient(e)
	set, err := c.b.AssignVar(name, exact)
	if err != nil || exact == e {
		return set, err
	}
	return c.b.CastTo(set, e.Type)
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
