package apply

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// adjustDefinition changes CREATE TABLE and ALTER TABLE so that they have the effect here that they had at the source.
func (a *Applier) adjustDefinition(ctx context.Context, node ast.StmtNode, st *replica.Statement) error {
	switch n := node.(type) {
	case *ast.CreateTableStmt:
		a.adjustCreate(n, st)
	case *ast.AlterTableStmt:
		t, err := a.catalog.Current().BaseTable(cmp.Or(n.Table.Schema.O, st.DB), n.Table.Name.O)
		if err != nil {
			return err
		}
		a.adjustAlter(n, t, st)
		return a.checkRepeatable(ctx, n, t, st)
	}
	return nil
}

func (a *Applier) adjustCreate(n *ast.CreateTableStmt, st *replica.Statement) {
	convertMariaDBJSON(n.Cols, st)
	if st.ImplicitTimestamps {
		if first := slices.IndexFunc(n.Cols, isTimestamp); first >= 0 {
			addTimestampDefaults(n.Cols, n.Cols[first], st)
		}
	}
	dropNullAttributes(n.Cols, st)
	n.Constraints = append(columnReferences(n.Cols, st), n.Constraints...)
	for _, c := range n.Constraints {
		a.completeReference(c, n.Table, st)
	}
	if !st.Source.Scree && slices.ContainsFunc(n.Options, lacksForeignKeys) {
		dropForeignKeys(n)
	}
}

func (a *Applier) adjustAlter(n *ast.AlterTableStmt, t *schema.Table, st *replica.Statement) {
	var columns []*ast.ColumnDef
	for _, spec := range n.Specs { // it does not visit the specs that it appends
		switch spec.Tp {
		case ast.AlterTableAlgorithm:
			spec.Algorithm = ast.AlgorithmTypeDefault // what is instant at the source need not be here
		case ast.AlterTableAddColumns:
			for _, c := range columnReferences(spec.NewColumns, st) {
				n.Specs = append(n.Specs, &ast.AlterTableSpec{Tp: ast.AlterTableAddConstraint, Constraint: c})
			}
			fallthrough
		case ast.AlterTableModifyColumn, ast.AlterTableChangeColumn:
			columns = append(columns, spec.NewColumns...)
		}
	}
	for _, spec := range n.Specs {
		if spec.Constraint != nil {
			a.completeReference(spec.Constraint, n.Table, st)
		}
	}
	convertMariaDBJSON(columns, st)
	if st.ImplicitTimestamps {
		addTimestampDefaults(columns, firstTimestamp(t, n.Specs), st)
	}
	dropNullAttributes(columns, st)
}

// dropNullAttributes removes NULL where it only repeats the default. MariaDB ignores it in a primary key, and MySQL rejects it.
func dropNullAttributes(columns []*ast.ColumnDef, st *replica.Statement) {
	for _, c := range columns {
		if st.Source.MariaDB && !hasOption(c, ast.ColumnOptionNotNull) {
			c.Options = slices.DeleteFunc(c.Options, func(o *ast.ColumnOption) bool { return o.Tp == ast.ColumnOptionNull })
		}
	}
}

// convertMariaDBJSON changes new JSON columns to LONGTEXT. In MariaDB, JSON is an alias of that type, and documents keep their
// whitespace.
func convertMariaDBJSON(columns []*ast.ColumnDef, st *replica.Statement) {
	for _, c := range columns {
		if st.Source.MariaDB && c.Tp != nil && c.Tp.GetType() == mysql.TypeJSON {
			c.Tp = types.NewFieldType(mysql.TypeLongBlob)
			c.Tp.SetCharset(mysql.UTF8MB4Charset)
			c.Tp.SetCollate(mysql.UTF8MB4DefaultCollation)
		}
	}
}

func hasOption(c *ast.ColumnDef, kinds ...ast.ColumnOptionType) bool {
	return slices.ContainsFunc(c.Options, func(o *ast.ColumnOption) bool { return slices.Contains(kinds, o.Tp) })
}

// checkRepeatable rejects an ALTER TABLE that fills the existing rows with values that only the source knows.
func (a *Applier) checkRepeatable(ctx context.Context, n *ast.AlterTableStmt, t *schema.Table, st *replica.Statement) error {
	for _, spec := range n.Specs {
		if spec.Tp != ast.AlterTableAddColumns || st.Source.Scree {
			continue
		}
		for _, c := range spec.NewColumns {
			reason := unrepeatableValues(c, st)
			if reason == "" || t.Column(c.Name.Name.O) != nil && spec.IfNotExists {
				continue
			}
			filled, err := a.ses.HasRows(ctx, t.DB, t.Name)
			if err == nil && filled {
				err = sqlError(mysql.ErrNotSupportedYet, "The source has filled the new column %s of %s.%s by %s, and has not "+
					"logged the values: copy the table again", c.Name.Name.O, t.DB, t.Name, reason)
			}
			return err
		}
	}
	return nil
}

// unrepeatableValues names what makes the values of a new column differ between servers, or returns "".
func unrepeatableValues(c *ast.ColumnDef, st *replica.Statement) string {
	if st.StepsAutoIncrement && hasOption(c, ast.ColumnOptionAutoIncrement) {
		return "AUTO_INCREMENT with auto_increment_increment or auto_increment_offset"
	}
	var v unrepeatableCall
	for _, o := range c.Options {
		if o.Tp == ast.ColumnOptionDefaultValue {
			o.Expr.Accept(&v)
		}
	}
	return v.name
}

// unrepeatableFunctions have results that depend on the server that calls them.
var unrepeatableFunctions = []string{
	"uuid", "uuid_short", "uuid_v4", "uuid_v7", "sys_guid", "rand", "random_bytes", "sysdate", "connection_id", "version",
	"user", "current_user", "session_user", "system_user", "current_role",
}

// unrepeatableCall finds a call of one of unrepeatableFunctions.
type unrepeatableCall struct{ name string }

// Enter implements ast.Visitor.
func (v *unrepeatableCall) Enter(n ast.Node) (ast.Node, bool) {
	if call, ok := n.(*ast.FuncCallExpr); ok && slices.Contains(unrepeatableFunctions, call.FnName.L) {
		v.name = strings.ToUpper(call.FnName.L) + "()"
	}
	return n, false
}

// Leave implements ast.Visitor.
func (v *unrepeatableCall) Leave(n ast.Node) (ast.Node, bool) { return n, true }
