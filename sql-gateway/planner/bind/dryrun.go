package bind

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// Effects lists the changes and locks of a statement.
type Effects struct {
	Changed []*schema.Table
	// Events are those for which the triggers of the changed tables may run.
	Events []string
	Locks  []*logical.Lock
}

// DryRun binds all parts of a query, a change, DO or SET, including the expressions that an execution binds only on demand.
// Other statements have no Effects. With an error, it returns the effects that it has found until then.
func DryRun(ctx *Context, node ast.Node) (Effects, error) {
	d := &dryRun{ctx: ctx, seen: map[logical.Node]bool{}}
	err := d.statement(node)
	return d.Effects, err
}

type dryRun struct {
	Effects
	ctx  *Context
	seen map[logical.Node]bool
}

func (d *dryRun) statement(node ast.Node) error {
	switch stmt := node.(type) {
	case *ast.SelectStmt:
		return d.query(Query(d.ctx, stmt))
	case *ast.SetOprStmt:
		return d.query(Query(d.ctx, stmt))
	case *ast.InsertStmt:
		return d.insert(stmt)
	case *ast.UpdateStmt:
		d.Events = []string{schema.OnUpdate}
		return d.change(Update(d.ctx, stmt))
	case *ast.DeleteStmt:
		d.Events = []string{schema.OnDelete}
		return d.change(Delete(d.ctx, stmt))
	case *ast.DoStmt:
		return d.expressions(nil, nil, stmt.Exprs...)
	case *ast.SetStmt:
		for _, v := range stmt.Variables {
			if err := d.expressions(nil, nil, v.Value); err != nil {
				return err
			}
		}
	}
	return nil
}

func (d *dryRun) insert(stmt *ast.InsertStmt) error {
	target, err := InsertTarget(d.ctx, stmt)
	if err != nil {
		return err
	}
	d.Changed, d.Events = []*schema.Table{target.Table}, []string{schema.OnInsert}
	if stmt.IsReplace {
		d.Events = append(d.Events, schema.OnDelete)
	} else if len(stmt.OnDuplicate) > 0 {
		d.Events = append(d.Events, schema.OnUpdate)
	}
	var source []logical.Field
	if stmt.Select != nil {
		var rows *Bound
		if rows, source, err = InsertSource(d.ctx, stmt); err != nil {
			return err
		}
		d.addLocks(rows)
	}
	row, _ := target.Fields(false)
	if err := d.expressions(row, nil, slices.Concat(stmt.Lists...)...); err != nil {
		return err
	}
	row, values := target.Fields(true)
	for _, a := range stmt.OnDuplicate {
		if err := d.expressions(slices.Concat(row, source), values, a.Expr); err != nil {
			return err
		}
	}
	return nil
}

func (d *dryRun) expressions(row []logical.Field, values map[string]int, list ...ast.ExprNode) error {
	for _, x := range list {
		if def, ok := x.(*ast.DefaultExpr); ok && def.Name == nil {
			continue
		}
		bound, _, err := RowQuery(d.ctx, x, row, values)
		if err != nil {
			return err
		}
		d.addLocks(bound)
	}
	return nil
}

func (d *dryRun) change(c *Change, err error) error {
	if err != nil {
		return err
	}
	for _, t := range c.Tables {
		d.Changed = append(d.Changed, t.Table)
	}
	d.addLocks(c.Rows)
	return nil
}

func (d *dryRun) query(b *Bound, err error) error {
	if err == nil {
		d.addLocks(b)
	}
	return err
}

func (d *dryRun) addLocks(b *Bound) {
	d.visit(b.Node)
	for _, s := range b.Scalars {
		d.visit(s.Node)
	}
	for _, v := range b.Isolated {
		d.visit(v.Query.Node)
	}
}

func (d *dryRun) visit(n logical.Node) {
	if d.seen[n] {
		return
	}
	d.seen[n] = true
	switch n := n.(type) {
	case *logical.Lock:
		d.Locks = append(d.Locks, n)
	case *logical.Shared:
		d.visit(n.Q.Node)
	}
	for _, in := range n.Inputs() {
		d.visit(in)
	}
}
