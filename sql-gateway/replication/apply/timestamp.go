package apply

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

func isTimestamp(c *ast.ColumnDef) bool { return c.Tp != nil && c.Tp.GetType() == mysql.TypeTimestamp }

// addTimestampDefaults adds the attributes that TIMESTAMP columns have implicitly if explicit_defaults_for_timestamp is off. first
// is the table's first TIMESTAMP column.
func addTimestampDefaults(columns []*ast.ColumnDef, first *ast.ColumnDef, st *replica.Statement) {
	for _, c := range columns {
		generated := hasOption(c, ast.ColumnOptionGenerated)
		if !isTimestamp(c) || hasOption(c, ast.ColumnOptionNull) || generated && st.Source.MariaDB {
			continue
		}
		add := func(kind ast.ColumnOptionType, x ast.ExprNode) {
			c.Options = append(c.Options, &ast.ColumnOption{Tp: kind, Expr: x})
		}
		add(ast.ColumnOptionNotNull, nil)
		switch {
		case generated, hasOption(c, ast.ColumnOptionDefaultValue):
		case c == first && !hasOption(c, ast.ColumnOptionOnUpdate):
			now := &ast.FuncCallExpr{FnName: ast.NewCIStr(ast.CurrentTimestamp)}
			if fsp := c.Tp.GetDecimal(); fsp > 0 {
				now.Args = []ast.ExprNode{ast.NewValueExpr(int64(fsp), "", "")}
			}
			add(ast.ColumnOptionDefaultValue, now)
			add(ast.ColumnOptionOnUpdate, now)
		default:
			add(ast.ColumnOptionDefaultValue, ast.NewValueExpr("0000-00-00 00:00:00", "", ""))
		}
	}
}

// firstTimestamp returns the definition in specs of the column that is the first TIMESTAMP of t after them. It returns nil if specs
// do not define that column.
func firstTimestamp(t *schema.Table, specs []*ast.AlterTableSpec) *ast.ColumnDef {
	type entry struct {
		name      string
		timestamp bool
		def       *ast.ColumnDef
	}
	var order []entry
	for _, c := range t.Named() {
		order = append(order, entry{name: c.Name, timestamp: c.Type.Tp == column.TypeTimestamp})
	}
	find := func(name *ast.ColumnName) int {
		return slices.IndexFunc(order, func(e entry) bool { return strings.EqualFold(e.name, name.Name.O) })
	}
	remove := func(name *ast.ColumnName) int {
		at := slices.IndexFunc(order, func(e entry) bool { return e.def == nil && strings.EqualFold(e.name, name.Name.O) })
		if at < 0 { // see schema.Alter
			at = find(name)
		}
		if at < 0 {
			return len(order)
		}
		order = slices.Delete(order, at, at+1)
		return at
	}
	for _, spec := range specs {
		at := len(order)
		switch spec.Tp {
		case ast.AlterTableAddColumns:
		case ast.AlterTableModifyColumn:
			at = remove(spec.NewColumns[0].Name)
		case ast.AlterTableChangeColumn, ast.AlterTableDropColumn:
			at = remove(spec.OldColumnName)
		default:
			continue
		}
		if p := spec.Position; p != nil && p.Tp == ast.ColumnPositionFirst {
			at = 0
		} else if p != nil && p.Tp == ast.ColumnPositionAfter {
			at = find(p.RelativeColumn) + 1
		}
		for i, c := range spec.NewColumns {
			order = slices.Insert(order, at+i, entry{c.Name.Name.O, isTimestamp(c), c})
		}
	}
	if at := slices.IndexFunc(order, func(e entry) bool { return e.timestamp }); at >= 0 {
		return order[at].def
	}
	return nil
}
