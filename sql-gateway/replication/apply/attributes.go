package apply

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// This file removes the column attributes that a source drops although the statement does not say so.

// dropBlobDefaults removes the literal defaults of TEXT and BLOB columns. MySQL accepts an empty one outside strict mode, and
// ignores it. It keeps a default in parentheses, so this must precede dropParentheses.
func dropBlobDefaults(columns []*ast.ColumnDef, st *replica.Statement) {
	for _, c := range columns {
		v, _, option := defaultLiteral(c)
		if !st.Source.MariaDB && !st.Source.Scree && c.Tp != nil && types.IsTypeBlob(c.Tp.GetType()) && v != nil && v.GetValue() != nil {
			c.Options = slices.DeleteFunc(c.Options, func(o *ast.ColumnOption) bool { return o == option })
		}
	}
}

// dropColumnChecks drops the CHECK constraints in the previous definitions of the columns that MariaDB's MODIFY or CHANGE replaces.
func dropColumnChecks(n *ast.AlterTableStmt, t *schema.Table) {
	var drops []*ast.AlterTableSpec
	for _, check := range t.Checks {
		replaces := func(spec *ast.AlterTableSpec) bool { return replacesInput(spec, check) }
		names := func(spec *ast.AlterTableSpec) bool { return strings.EqualFold(droppedConstraint(spec), check.Name) }
		if check.InColumn && slices.ContainsFunc(n.Specs, replaces) && !slices.ContainsFunc(n.Specs, names) {
			drops = append(drops, &ast.AlterTableSpec{Tp: ast.AlterTableDropCheck, Constraint: &ast.Constraint{Name: check.Name}})
		}
	}
	n.Specs = append(drops, n.Specs...)
}

// replacesInput reports whether a clause replaces the definition of a column that a constraint reads.
func replacesInput(spec *ast.AlterTableSpec, check *schema.Check) bool {
	replaced := spec.OldColumnName
	if spec.Tp == ast.AlterTableModifyColumn {
		replaced = spec.NewColumns[0].Name
	} else if spec.Tp != ast.AlterTableChangeColumn {
		return false
	}
	return slices.ContainsFunc(syntax.Parts(check.Expr, 0), func(p syntax.Part) bool {
		name, _ := p.Identifier()
		return p.Kind == syntax.Name && strings.EqualFold(name, replaced.Name.O)
	})
}

// dropOnUpdate turns SET DEFAULT and DROP DEFAULT into a MODIFY without ON UPDATE if the column's default is CURRENT_TIMESTAMP.
// MariaDB stores the two as one attribute, and drops both.
func dropOnUpdate(n *ast.AlterTableStmt, t *schema.Table) {
	for _, spec := range n.Specs {
		if spec.Tp != ast.AlterTableAlterColumn {
			continue
		}
		def := spec.NewColumns[0]
		c := t.Column(def.Name.Name.O)
		setsVisibility := len(def.Options) > 0 && def.Options[0].Expr == nil
		if c == nil || !c.OnUpdateNow || c.DefaultExpr == "" || setsVisibility {
			continue
		}
		spec.Tp, spec.Position = ast.AlterTableModifyColumn, &ast.ColumnPosition{}
		def.Name, def.Tp = &ast.ColumnName{Name: ast.NewCIStr(c.Name)}, types.NewFieldType(mysql.TypeDatetime)
		if c.Type.Tp == column.TypeTimestamp {
			def.Tp.SetType(mysql.TypeTimestamp)
		}
		def.Tp.SetDecimal(int(max(c.Type.Decimal, 0)))
		for _, o := range def.Options {
			o.Tp = ast.ColumnOptionDefaultValue
		}
		if c.Type.Flag&column.FlagNotNull != 0 {
			def.Options = append(def.Options, &ast.ColumnOption{Tp: ast.ColumnOptionNotNull})
		}
		if c.Invisible {
			def.Options = append(def.Options, &ast.ColumnOption{Tp: dialect.ColumnOptionInvisible})
		}
		def.Options = append(def.Options, &ast.ColumnOption{Tp: ast.ColumnOptionComment, Expr: ast.NewValueExpr(c.Comment, "", "")})
	}
}
