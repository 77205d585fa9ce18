package bind

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// This file has the names by which the expressions of an INSERT or LOAD DATA read the row that is written.

// Fields returns the columns of the base table as the statement's expressions see them. A column has no name if the view lacks it.
// withNew appends those of the new row of ON DUPLICATE KEY UPDATE, and values then has their positions for VALUES().
func (t *Target) Fields(withNew bool) (fields []logical.Field, values map[string]int) {
	computes := t.HasComputedColumns()
	for _, c := range t.Table.Columns {
		f := logical.Field{
			Name: c.Name, OrigName: c.Name, Table: t.Table.Name, OrigTable: t.Table.Name, DB: t.Table.DB, Type: c.Type, Guard: t.Guard,
		}
		if t.View != nil {
			f.Name, f.Table, f.DB = t.Guard.Columns[strings.ToLower(c.Name)], t.Guard.Table.Name, t.Guard.Table.DB
			f.InComputingView = computes
		}
		fields = append(fields, f)
	}
	if !withNew {
		return fields, nil
	}
	values = make(map[string]int, len(fields))
	for offset, f := range fields {
		values[f.Name] = len(fields)
		f.Name = "VALUES(" + f.Name + ")" // not to be found by the column's own name
		if alias, ok := t.aliases[offset]; ok {
			f.Name, f.Table, f.DB = alias, t.alias.Name.O, ""
		}
		fields = append(fields, f)
	}
	return fields, values
}

// HasComputedColumns reports whether the target is a view with other columns than its Fields. Only RowQuery resolves those.
func (t *Target) HasComputedColumns() bool { return t.View != nil && !t.View.hasPlainColumns() }

// aliasRow applies the alias in INSERT ... VALUES ... AS name (columns), if there is one.
func (t *Target) aliasRow() error {
	alias := t.alias
	switch {
	case alias == nil:
		return nil
	case strings.EqualFold(alias.Name.O, t.Guard.Table.Name):
		return sqlerr.New(mysql.ErrNonuniqTable, alias.Name.O)
	case len(alias.Columns) > 0 && len(alias.Columns) != len(t.Columns):
		return sqlerr.New(mysql.ErrViewWrongList)
	}
	t.aliases = make(map[int]string, len(t.Columns))
	fields, _ := t.Fields(false)
	seen := make(map[string]bool, len(t.Columns))
	for i, offset := range t.Columns {
		name := fields[offset].Name
		if len(alias.Columns) > 0 {
			name = alias.Columns[i].O
		}
		if _, twice := t.aliases[offset]; seen[strings.ToLower(name)] && !twice { // the execution reports a repeated column
			return sqlerr.New(mysql.ErrDupFieldName, name)
		}
		seen[strings.ToLower(name)], t.aliases[offset] = true, name
	}
	return nil
}

// viewOfRow makes the clause c see the view that g guards, as if its only table consisted of the row. It replaces the first names
// of c, which are the columns of that table. Unless filtered is set, the view has the row even if it fails the view's conditions.
func (c *clause) viewOfRow(g *privilege.Guard, row []*scalar.Column, filtered bool) error {
	c.b.ignoresIndexes = true
	node, names, err := c.b.view(&privilege.Guard{Table: g.Table, Use: g.Use}, g.Use.Table, &scope{})
	if err != nil {
		return err
	}
	*c.plan = replaceScan(node, filtered, func(scan *logical.Scan) logical.Node {
		// The statement has locked the row, and a lock could not take its key from a scan that is no longer in the plan.
		c.b.locks = slices.DeleteFunc(c.b.locks, func(l *pendingLock) bool {
			l.scans = slices.DeleteFunc(l.scans, func(s *logical.Scan) bool { return s == scan })
			return len(l.scans) == 0
		})
		width := len(scan.Table.Columns)
		c.scope.names = slices.Concat(names, c.scope.names[width:])
		p := &logical.Project{Child: *c.plan, Out: slices.Clone(scan.Cols)}
		for i, offset := range scan.Offsets {
			switch {
			case offset >= 0:
				p.Exprs = append(p.Exprs, scalar.Ref(row[offset]))
			case filtered && offset != schema.PhysicalID: // MATCH finds rows by their IDs
				p.Exprs = append(p.Exprs, scalar.Ref(row[width]))
			default:
				p.Exprs = append(p.Exprs, scalar.Const(datum.NewInt64(0), scan.Cols[i].Type))
			}
		}
		return p
	})
	return nil
}

// InViewQuery binds a query that returns a row if the view of t has the given row. Its outer references are the columns of the base
// table, followed by the row ID.
func InViewQuery(ctx *Context, t *Target) (query *Bound, given []*scalar.Column, err error) {
	fields, _ := t.Fields(false)
	fields = append(fields, logical.Field{Type: scalar.IntConst(0).Type})
	query, err = bindToFixpoint(ctx, &ast.TableName{}, func(b *builder) (*Bound, error) {
		var c *clause
		c, given = rowClause(b, fields, nil)
		c.plan = singleRow()
		if err := c.viewOfRow(t.Guard, given, true); err != nil {
			return nil, err
		}
		return b.boundValue(*c.plan, scalar.IntConst(1))
	})
	return query, given, err
}

// replaceScan replaces the scan in the plan of a view of one table. It removes the sorts, and unless filtered is set the
// conditions.
func replaceScan(node logical.Node, filtered bool, replace func(*logical.Scan) logical.Node) logical.Node {
	var input *logical.Node
	var j *logical.Join
	switch n := node.(type) {
	case *logical.Scan:
		return replace(n)
	case *logical.Project:
		input = &n.Child
	case *logical.Select:
		if filtered {
			input = &n.Child
		}
	case *logical.Join:
		j = n
	case *logical.Apply:
		j = &n.Join
	}
	if j != nil && (filtered || j.Kind.RightColumns() || j.Mark != nil) {
		input = &j.Left
	}
	if input == nil {
		return replaceScan(node.Inputs()[0], filtered, replace)
	}
	*input = replaceScan(*input, filtered, replace)
	return node
}

// resolveInsert is ResolveChange for an INSERT.
func resolveInsert(ctx *Context, stmt *ast.InsertStmt) error {
	t, err := InsertTarget(ctx, stmt)
	if err != nil {
		return err
	}
	if stmt.Select != nil {
		_, _, err = InsertSource(ctx, stmt)
		return err
	}
	resolve := func(x ast.ExprNode, withNew bool) error {
		if _, isDefault := x.(*ast.DefaultExpr); isDefault || !astutil.Contains(x, isName) {
			return nil
		}
		fields, values := t.Fields(withNew)
		_, _, err := RowQuery(ctx, x, fields, values)
		return err
	}
	for i, row := range stmt.Lists {
		if len(row) != len(t.Columns) && len(row)+len(stmt.Columns) > 0 {
			return sqlerr.New(mysql.ErrWrongValueCountOnRow, i+1)
		}
		for _, x := range row {
			if err := resolve(x, false); err != nil {
				return err
			}
		}
	}
	for _, a := range stmt.OnDuplicate {
		if err := resolve(a.Expr, true); err != nil {
			return err
		}
	}
	return nil
}

// isName reports whether n names a column or a table.
func isName(n ast.Node) bool {
	switch n.(type) {
	case *ast.ColumnName, *ast.TableName:
		return true
	}
	return false
}
