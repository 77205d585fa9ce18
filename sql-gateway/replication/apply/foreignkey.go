package apply

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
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
	if err != nil || parent.PrimaryKey() == nil {
		return // the statement fails for the incomplete key
	}
	for _, part := range parent.PrimaryKey().Columns {
		c.Refer.IndexPartSpecifications = append(c.Refer.IndexPartSpecifications, keyPart(parent.Columns[part.Offset].Name))
	}
}

// restrictSetDefault replaces the action SET DEFAULT, which InnoDB accepts and treats as RESTRICT.
func (a *Applier) restrictSetDefault(c *ast.Constraint, child *ast.TableName, st *replica.Statement) {
	if c.Tp != ast.ConstraintForeignKey {
		return
	}
	found := false
	if on := c.Refer.OnDelete; on != nil && on.ReferOpt == ast.ReferOptionSetDefault {
		on.ReferOpt, found = ast.ReferOptionRestrict, true
	}
	if on := c.Refer.OnUpdate; on != nil && on.ReferOpt == ast.ReferOptionSetDefault {
		on.ReferOpt, found = ast.ReferOptionRestrict, true
	}
	if found {
		a.warn(st, "A foreign key of %s has the action RESTRICT here in place of SET DEFAULT", qualifiedName(child, st))
	}
}

// engineOf returns the storage engine that table options select, in lower case, or else current.
func engineOf(options []*ast.TableOption, current string) string {
	for _, o := range options {
		if o.Tp == ast.TableOptionEngine {
			current = strings.ToLower(o.StrValue)
		}
	}
	return current
}

// lacksForeignKeys reports whether a storage engine ignores foreign keys.
func lacksForeignKeys(engine string) bool {
	return slices.Contains([]string{"myisam", "mrg_myisam", "merge", "aria", "memory", "heap", "csv", "archive", "blackhole"}, engine)
}

// alterForeignKeys adjusts the clauses that add or drop foreign keys of t.
func alterForeignKeys(n *ast.AlterTableStmt, t *schema.Table, st *replica.Statement) {
	engine := t.Engine
	for _, spec := range n.Specs {
		engine = engineOf(spec.Options, engine)
	}
	ignored := !st.Source.Scree && lacksForeignKeys(engine)
	var specs []*ast.AlterTableSpec
	for _, spec := range n.Specs {
		switch c := spec.Constraint; {
		case spec.Tp == ast.AlterTableDropForeignKey && t.ForeignKey(spec.Name) == nil && (ignored || st.DropsIfExists):
		case spec.Tp == ast.AlterTableDropCheck && st.DropsIfExists && !hasConstraint(t, c.Name):
		case spec.Tp == ast.AlterTableAddConstraint && c.Tp == ast.ConstraintForeignKey && ignored:
			var offsets []int
			for _, part := range c.Keys {
				if col := t.Column(part.Column.Name.O); col != nil {
					offsets = append(offsets, col.Offset)
				}
			}
			if len(offsets) < len(c.Keys) || t.KeyIndex(offsets) == nil {
				specs = append(specs, &ast.AlterTableSpec{Tp: ast.AlterTableAddConstraint, Constraint: indexFor(c)})
			}
		default:
			specs = append(specs, spec)
		}
	}
	n.Specs = specs
}

func hasConstraint(t *schema.Table, name string) bool {
	return t.ForeignKey(name) != nil || t.Key(name) != nil && t.Key(name).Unique ||
		slices.ContainsFunc(t.Checks, func(c *schema.Check) bool { return strings.EqualFold(c.Name, name) })
}

// nameForeignKey makes the name in FOREIGN KEY name (column) that of the constraint, as it is in sources other than MySQL 8 and
// later. Scree logs the names of constraints, unless it is a release that has taken them from there.
func nameForeignKey(c *ast.Constraint, st *replica.Statement) {
	if c != nil && c.Tp == ast.ConstraintForeignKey && (st.Source.MariaDB || st.Source.Scree || !st.Source.AtLeast(8, 0)) {
		c.Name = dialect.IndexName(c)
	}
}

func indexFor(f *ast.Constraint) *ast.Constraint {
	return &ast.Constraint{Tp: ast.ConstraintIndex, Name: dialect.IndexName(f), Keys: f.Keys}
}

// createForeignKeys replaces the foreign keys of a new table by their indexes if its engine ignores them.
func createForeignKeys(n *ast.CreateTableStmt, st *replica.Statement) {
	if st.Source.Scree || !lacksForeignKeys(engineOf(n.Options, "")) {
		return
	}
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
			kept = append(kept, indexFor(f))
		}
	}
	n.Constraints = kept
}

// checkEngine returns an error if the table has foreign keys on one side only. assumed is the engine that it gets here.
func checkEngine(table *ast.TableName, assumed string, st *replica.Statement) error {
	if st.CurrentEngine == "" || lacksForeignKeys(st.CurrentEngine) == lacksForeignKeys(assumed) {
		return nil
	}
	return sqlerr.Errorf(mysql.ErrNotSupportedYet, "The source now has table %s.%s in the engine %s, which the log does not name, "+
		"and which decides whether its foreign keys exist: run the statement here with the ENGINE that the table had, and skip it",
		schema.DatabaseOf(table, st.DB), table.Name.O, st.CurrentEngine)
}
