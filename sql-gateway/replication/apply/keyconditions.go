package apply

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// applyKeyConditions evaluates MariaDB's IF NOT EXISTS for the foreign keys that a statement adds to t. It warns if a condition,
// including IF EXISTS, depends on a name that the source may have generated or compared in another way.
func (a *Applier) applyKeyConditions(n *ast.AlterTableStmt, t *schema.Table, st *replica.Statement) {
	indexNames := conditionalIndexNames(st)
	var added, doubtful []string
	// admits reports whether a conditional key is added. MariaDB looks for name among the foreign keys only.
	admits := func(name string) bool {
		if isUncertainName(name) && len(t.ForeignKeys) > 0 {
			doubtful = append(doubtful, name)
		}
		return t.ForeignKey(name) == nil && !slices.Contains(added, strings.ToLower(name))
	}
	var specs []*ast.AlterTableSpec
	for _, spec := range n.Specs {
		switch c := spec.Constraint; {
		case spec.Tp == ast.AlterTableAddConstraint && c.Tp == ast.ConstraintForeignKey && c.Keys[0].Column != nil:
			name := cmp.Or(c.Name, c.Keys[0].Column.Name.O)
			if c.IfNotExists && len(indexNames) > 0 {
				name, indexNames = cmp.Or(indexNames[0], name), indexNames[1:]
			}
			if c.IfNotExists && !admits(name) {
				continue
			}
			c.IfNotExists, added = false, append(added, strings.ToLower(name))
		case spec.Tp == ast.AlterTableAddColumns && spec.IfNotExists:
			existing := slices.DeleteFunc(slices.Clone(spec.NewColumns), func(def *ast.ColumnDef) bool {
				return t.Column(def.Name.Name.O) == nil
			})
			for _, key := range columnReferences(existing, st) { // the condition skips only the column
				specs = append(specs, &ast.AlterTableSpec{Tp: ast.AlterTableAddConstraint, Constraint: key})
				doubtful = append(doubtful, key.Keys[0].Column.Name.O)
			}
		case st.DropsIfExists && len(t.ForeignKeys) > 0 && isUncertainName(droppedConstraint(spec)):
			doubtful = append(doubtful, droppedConstraint(spec))
		}
		specs = append(specs, spec)
	}
	if n.Specs = specs; len(doubtful) > 0 {
		a.warn(st, "IF EXISTS or IF NOT EXISTS may have another result here than at the source for foreign key %s of %s.%s",
			strings.Join(doubtful, ", "), t.DB, t.Name)
	}
}

// droppedConstraint returns the name in DROP FOREIGN KEY or DROP CONSTRAINT, or "" for another clause.
func droppedConstraint(spec *ast.AlterTableSpec) string {
	switch spec.Tp {
	case ast.AlterTableDropForeignKey:
		return spec.Name
	case ast.AlterTableDropCheck:
		return spec.Constraint.Name
	default:
		return ""
	}
}

// isUncertainName reports whether a source may have generated the name of a foreign key, or fold its letter case in another way.
// Since 12.1, MariaDB generates plain numbers.
func isUncertainName(name string) bool {
	isNumber := name != "" && strings.Trim(name, "0123456789") == ""
	return isNumber || strings.Contains(strings.ToLower(name), "_ibfk_") || !syntax.IsASCII(name)
}

// conditionalIndexNames returns the name after each FOREIGN KEY IF NOT EXISTS of a statement, or "" where there is none. The parser
// replaces it by the CONSTRAINT name, but it is the one that the condition tests.
func conditionalIndexNames(st *replica.Statement) (names []string) {
	parts := syntax.Parts(st.Text, mysql.SQLMode(st.SQLMode))
	for i := 5; i < len(parts); i++ {
		if parts[i-5].Word == "foreign" && parts[i-3].Word == "if" {
			name, _ := parts[i].Identifier()
			names = append(names, name)
		}
	}
	return names
}
