package apply

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/types"

	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

func keyPart(column string) *ast.IndexPartSpecification {
	return &ast.IndexPartSpecification{Column: &ast.ColumnName{Name: ast.NewCIStr(column)}, Length: types.UnspecifiedLength}
}

// columnReferences returns the foreign keys that REFERENCES clauses of columns define at the source. Scree and older sources ignore
// these clauses.
func columnReferences(columns []*ast.ColumnDef, st *replica.Statement) (keys []*ast.Constraint) {
	if v := st.Source; v.MariaDB && !v.AtLeast(10, 5) || !v.AtLeast(9, 0) {
		return nil
	}
	for _, c := range columns {
		for _, o := range c.Options {
			if o.Tp == ast.ColumnOptionReference {
				parts := []*ast.IndexPartSpecification{keyPart(c.Name.Name.O)}
				keys = append(keys, &ast.Constraint{Tp: ast.ConstraintForeignKey, Keys: parts, Refer: o.Refer})
			}
		}
	}
	return keys
}

// completeReference names the parent's columns in a foreign key that omits them. MariaDB then means the columns with the names of
// the child's, and MySQL the primary key.
func (a *Applier) completeReference(c *ast.Constraint, child *ast.TableName, st *replica.Statement) {
	if c.Tp != ast.ConstraintForeignKey || len(c.Refer.IndexPartSpecifications) > 0 {
		return
	}
	if st.Source.MariaDB {
		c.Refer.IndexPartSpecifications = c.Keys
		return
	}
	parent, err := a.catalog.Current().BaseTable(cmp.Or(c.Refer.Table.Schema.O, child.Schema.O, st.DB), c.Refer.Table.Name.O)
	if err != nil {
		return // the statement fails for the incomplete key
	}
	for _, ix := range parent.Indexes {
		if ix.Primary {
			for _, part := range ix.Columns {
				c.Refer.IndexPartSpecifications = append(c.Refer.IndexPartSpecifications, keyPart(parent.Columns[part.Offset].Name))
			}
		}
	}
}

// lacksForeignKeys reports whether a table option selects a storage engine that ignores foreign keys.
func lacksForeignKeys(o *ast.TableOption) bool {
	engines := []string{"myisam", "mrg_myisam", "merge", "aria", "memory", "heap", "csv", "archive", "blackhole"}
	return o.Tp == ast.TableOptionEngine && slices.Contains(engines, strings.ToLower(o.StrValue))
}

// dropForeignKeys replaces the foreign keys of a new table by the indexes that they need, as such an engine does.
func dropForeignKeys(n *ast.CreateTableStmt) {
	var kept, foreign []*ast.Constraint
	for _, c := range n.Constraints {
		if c.Tp == ast.ConstraintForeignKey {
			foreign = append(foreign, c)
		} else {
			kept = append(kept, c)
		}
	}
	sameColumn := func(a, b *ast.IndexPartSpecification) bool {
		return a.Column != nil && a.Column.Name.L == b.Column.Name.L
	}
	for _, f := range foreign {
		indexed := slices.ContainsFunc(kept, func(c *ast.Constraint) bool {
			return len(c.Keys) >= len(f.Keys) && slices.EqualFunc(c.Keys[:len(f.Keys)], f.Keys, sameColumn)
		}) || len(f.Keys) == 1 && slices.ContainsFunc(n.Cols, func(c *ast.ColumnDef) bool {
			return c.Name.Name.L == f.Keys[0].Column.Name.L && hasOption(c, ast.ColumnOptionPrimaryKey, ast.ColumnOptionUniqKey)
		})
		if !indexed {
			kept = append(kept, &ast.Constraint{Tp: ast.ConstraintIndex, Name: f.Name, Keys: f.Keys})
		}
	}
	n.Constraints = kept
}
