package bind

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// INSERT and LOAD DATA bind a view as UPDATE does, but do not run its plan. They take from it the base table, the names that the
// view has for its columns, and the conditions on its rows. See updateview.go.

// ViewTarget is a view that rows are written through.
type ViewTarget struct {
	d      *dmlBuilder
	view   *source
	tables []*source // nil unless each row of the view consists of one row of each
	base   *source   // the one that is written
}

func bindViewTarget(ctx *Context, g *privilege.Guard) (*ViewTarget, error) {
	return bindToFixpoint(ctx, &ast.TableName{}, func(b *builder) (*ViewTarget, error) {
		b.ignoresIndexes = true
		t := &ViewTarget{d: &dmlBuilder{b: b, scope: &scope{}, plan: &Change{}, first: map[*source]int{}}}
		node, _, err := b.view(g, g.Use.Table, t.d.scope)
		if err != nil {
			return nil, err
		}
		t.view = t.d.scope.sources[0]
		if _, all := updatableScans(node); all && !hasOuterJoin(node) {
			t.tables = t.d.baseTables(t.view)
		}
		return t, nil
	})
}

func hasOuterJoin(n logical.Node) bool {
	j, ok := n.(*logical.Join)
	if ok && j.Kind != logical.JoinInner && j.Kind.RightColumns() {
		return true
	}
	inputs := n.Inputs()
	if _, subquery := n.(*logical.Apply); subquery || ok && j.Kind != logical.JoinInner {
		inputs = inputs[:1]
	}
	return slices.ContainsFunc(inputs, hasOuterJoin)
}

// isInsertable reports whether the view reads only base tables, without derived tables between. Each of them has then been
// authorized for the INSERT, as MySQL requires; see writesThrough.
func (t *ViewTarget) isInsertable() bool {
	derived := func(s *source) bool { return s.guard.Innermost().Use.Need&account.Insert == 0 }
	return t.tables != nil && !slices.ContainsFunc(t.tables, derived)
}

// hasPlainColumns reports whether the columns of the view are distinct columns of its tables.
func (t *ViewTarget) hasPlainColumns() bool {
	seen := scalar.ColumnSet{}
	return !slices.ContainsFunc(t.view.names, func(n *name) bool {
		c := baseColumn(t.view.view, n.col)
		repeated := seen[c]
		seen[c] = true
		return repeated || !slices.ContainsFunc(t.tables, func(s *source) bool { return slices.Contains(s.cols, c) })
	})
}

// column resolves a column that is written, and returns its offset in the base table. All must belong to the same table.
func (t *ViewTarget) column(cn *ast.ColumnName, need account.Privileges, rule privilege.Rule) (offset int, err error) {
	if t.base, offset, err = t.d.owner(&ast.ColumnName{Name: cn.Name}, need, rule); err == nil {
		_, err = t.d.change(t.base)
	}
	return offset, err
}

// checkJoin makes the checks for an INSERT into a join view that do not concern the columns that it writes.
func (t *ViewTarget) checkJoin(stmt *ast.InsertStmt) error {
	switch view := t.view.viewOf; {
	case len(t.tables) == 1:
	case len(stmt.Columns) == 0:
		return joinViewError(mysql.ErrViewNoInsertFieldList, "Can not insert into join view '%s' without fields list", view)
	case stmt.IsReplace:
		return joinViewError(mysql.ErrViewDeleteMergeView, "Can not delete from join view '%s'", view)
	default:
		for _, cn := range slices.Concat(stmt.Columns, namedColumns(stmt.OnDuplicate)) {
			// A name that the view lacks may be a column of an INSERT ... SELECT.
			if _, err := t.column(cn, 0, privilege.Named); err != nil && errorCode(err) != mysql.ErrBadField {
				return err
			}
		}
	}
	return nil
}

func joinViewError(code uint16, format string, view *schema.Table) error {
	return sqlerr.Newf(code, format, view.DB+"."+view.Name)
}

// Partitions returns the partitions of the base table that the view selects, or nil for all.
func (t *ViewTarget) Partitions() []bool { return t.base.scan.Partitions }

// ViewCheck is a bound condition of a view.
type ViewCheck struct {
	*RowExpr
	View *schema.Table
}

// Check binds the conditions of the view and of the nested ones that a CHECK OPTION enforces, as one over a row of the base table.
// It returns nil if there are none. A new row has no matching rows in the other tables of a join yet, so their columns are NULL.
func (t *ViewTarget) Check() (*ViewCheck, error) {
	f := &conditionFinder{options: map[logical.Node]string{}}
	for _, s := range t.d.b.viewSources {
		f.options[s.view] = s.viewOf.View.CheckOption
	}
	if f.visit(t.view.view, false, false); f.conds == nil && !f.semiJoin {
		return nil, nil
	}
	e, err := t.d.b.LogicAll(tipb.ScalarFuncSig_LogicalAnd, "and", append(f.conds, scalar.IntConst(1)))
	if err != nil {
		return nil, err
	}
	r := &RowExprs{Cols: t.base.cols[:len(t.base.table.Columns)]}
	if e, err = baseExpr(t.view.view, e, r.Cols); err != nil {
		return nil, err
	}
	own, nulls := scalar.SetOf(r.Cols), map[*scalar.Column]*scalar.Expr{}
	for c := range (scalar.ColumnSet{}).With(e) {
		switch {
		case own[c]:
		case slices.ContainsFunc(t.tables, func(s *source) bool { return s != t.base && slices.Contains(s.cols, c) }):
			nulls[c] = scalar.Const(datum.Datum{}, scalar.Nullable(c.Type))
		default:
			f.semiJoin = true // it is the result of a subquery
		}
	}
	if f.semiJoin {
		return nil, sqlerr.NotSupported("changes through a view WITH CHECK OPTION whose condition has a subquery or MATCH")
	}
	row, err := r.rowExpr(e.Substitute(nulls))
	return &ViewCheck{row, t.view.viewOf}, err
}

// conditionFinder collects the conditions in the plan of a view.
type conditionFinder struct {
	options  map[logical.Node]string // the CHECK OPTION by the plan of each view
	conds    []*scalar.Expr
	semiJoin bool // a condition is a subquery
}

// visit adds the conditions of n if they are checked. cascaded means that those of all views in n are.
func (f *conditionFinder) visit(n logical.Node, checked, cascaded bool) {
	if option, isView := f.options[n]; isView {
		checked, cascaded = cascaded || option != "", cascaded || option == "CASCADED"
	}
	var conds []*scalar.Expr
	var j *logical.Join
	inputs := n.Inputs()
	switch n := n.(type) {
	case *logical.Select:
		conds = n.Conds
	case *logical.Join:
		j = n
	case *logical.Apply:
		j = &n.Join
	}
	if j != nil && j.Kind == logical.JoinInner {
		conds = j.On
	} else if j != nil { // a subquery, whose result a condition uses as a column unless it is a semi join
		inputs, f.semiJoin = inputs[:1], f.semiJoin || checked && !j.Kind.RightColumns() && j.Mark == nil
	}
	if checked {
		f.conds = append(f.conds, conds...)
	}
	for _, in := range inputs {
		f.visit(in, checked, cascaded)
	}
}

// UpdateCheck binds the CHECK OPTION of a DMLTable.CheckedView. It returns nil if there is no condition.
func UpdateCheck(ctx *Context, view *schema.Table) (*ViewCheck, error) {
	t, err := bindViewTarget(ctx, &privilege.Guard{Table: view, Use: privilege.Use{DB: view.DB, Table: view.Name, Writes: true}})
	if err != nil {
		return nil, err
	}
	if len(t.tables) != 1 {
		return nil, sqlerr.NotSupported("UPDATE through a view of several tables WITH CHECK OPTION")
	}
	t.base = t.tables[0]
	return t.Check()
}
