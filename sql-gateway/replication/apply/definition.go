package apply

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// adjustDefinition changes CREATE TABLE and ALTER TABLE so that they have the effect here that they had at the source.
func (a *Applier) adjustDefinition(node ast.StmtNode, st *replica.Statement) error {
	switch n := node.(type) {
	case *ast.CreateTableStmt:
		if engineOf(n.Options, "") == "" {
			if err := checkEngine(n.Table, strings.ToLower(st.DefaultEngine), st); err != nil {
				return err
			}
		}
		a.adjustCreate(n, st)
		if engineOf(n.Options, "") == "blackhole" && !st.Source.Scree && !st.Source.MariaDB {
			return sqlerr.Errorf(mysql.ErrNotSupportedYet, "The source logs the rows of the BLACKHOLE table %s, and discards them: "+
				"exclude the table by a filter, or create it here and skip the statement to keep them", n.Table.Name.O)
		}
		inherited := ""
		if db, err := a.catalog.Current().Database(schema.DatabaseOf(n.Table, st.DB)); err == nil { // else the statement fails
			inherited = db.Collate
		}
		inherited = tableCollation(n.Options, inherited)
		a.warnOfEngine(n.Table, n.Options, st)
		a.warnOfLiterals(n.Table, n.Cols, st)
		return adjustLiterals(n.Cols, inherited, st)
	case *ast.DropTableStmt:
		n.IfExists = n.IfExists || st.Source.MariaDB && len(n.Tables) > 1 // it also logs the tables that it has not found
	case *ast.AlterTableStmt:
		t, err := a.catalog.Current().BaseTable(cmp.Or(n.Table.Schema.O, st.DB), n.Table.Name.O)
		if err != nil {
			return err
		}
		namesEngine := slices.ContainsFunc(n.Specs, func(s *ast.AlterTableSpec) bool { return engineOf(s.Options, "") != "" })
		if !namesEngine && (t.Engine == "" || strings.EqualFold(t.Engine, st.DefaultEngine)) {
			if err := checkEngine(n.Table, t.Engine, st); err != nil {
				return err
			}
		}
		a.adjustAlter(n, t, st)
		for _, spec := range n.Specs {
			a.warnOfEngine(n.Table, spec.Options, st)
			a.warnOfLiterals(n.Table, spec.NewColumns, st)
		}
		return adjustAlterLiterals(n, t, st)
	}
	return nil
}

func (a *Applier) adjustCreate(n *ast.CreateTableStmt, st *replica.Statement) {
	if st.DefaultEngine != "" && n.ReferTable == nil && engineOf(n.Options, "") == "" {
		n.Options = append(n.Options, &ast.TableOption{Tp: ast.TableOptionEngine, StrValue: st.DefaultEngine})
	}
	dropBlobDefaults(n.Cols, st)
	dropParentheses(n.Cols, st)
	if st.ImplicitTimestamps {
		if first := slices.IndexFunc(n.Cols, isTimestamp); first >= 0 {
			addTimestampDefaults(n.Cols, n.Cols[first], st)
		}
	}
	if st.Source.MariaDB {
		adjustMariaDBColumns(n.Cols, n.Constraints)
	}
	n.Constraints = append(columnReferences(n.Cols, st), n.Constraints...)
	for _, c := range n.Constraints {
		nameForeignKey(c, st)
		a.completeReference(c, n.Table, st)
		a.restrictSetDefault(c, n.Table, st)
	}
	createForeignKeys(n, st)
}

func (a *Applier) adjustAlter(n *ast.AlterTableStmt, t *schema.Table, st *replica.Statement) {
	for _, spec := range n.Specs {
		dropBlobDefaults(spec.NewColumns, st)
		dropParentheses(spec.NewColumns, st)
		nameForeignKey(spec.Constraint, st)
		for _, c := range spec.NewConstraints {
			nameForeignKey(c, st)
		}
	}
	a.applyKeyConditions(n, t, st)
	n.Specs = slices.DeleteFunc(n.Specs, func(spec *ast.AlterTableSpec) bool { return !applyCondition(spec, t) })
	var columns []*ast.ColumnDef
	for _, spec := range n.Specs { // it does not visit the specs that it appends
		switch spec.Tp {
		case ast.AlterTableAlgorithm:
			if spec.Algorithm == ast.AlgorithmTypeInstant {
				spec.Algorithm = ast.AlgorithmTypeInplace // what is instant at the source need not be here
			}
		case ast.AlterTableAddColumns:
			for _, c := range columnReferences(spec.NewColumns, st) {
				n.Specs = append(n.Specs, &ast.AlterTableSpec{Tp: ast.AlterTableAddConstraint, Constraint: c})
			}
			fallthrough
		case ast.AlterTableModifyColumn, ast.AlterTableChangeColumn:
			columns = append(columns, spec.NewColumns...)
		}
	}
	var constraints []*ast.Constraint
	for _, spec := range n.Specs {
		constraints = append(constraints, spec.NewConstraints...)
		if spec.Constraint != nil {
			constraints = append(constraints, spec.Constraint)
			a.completeReference(spec.Constraint, n.Table, st)
			a.restrictSetDefault(spec.Constraint, n.Table, st)
		}
	}
	alterForeignKeys(n, t, st)
	convertDefinedColumns(n, st)
	if st.ImplicitTimestamps {
		addTimestampDefaults(columns, firstTimestamp(t, n.Specs), st)
	}
	if st.Source.MariaDB {
		adjustMariaDBColumns(columns, constraints)
		dropColumnChecks(n, t)
		dropOnUpdate(n, t)
	}
}

// convertDefinedColumns makes CONVERT TO CHARACTER SET override the character sets of the columns that the same statement defines.
// Those keep their TEXT types, except that MySQL promotes the ones that existed before.
func convertDefinedColumns(n *ast.AlterTableStmt, st *replica.Statement) {
	at := slices.IndexFunc(n.Specs, schema.ConvertsCharset)
	if at < 0 || st.Source.Scree {
		return
	}
	set, _, _ := strings.Cut(tableCollation(n.Specs[at].Options, ""), "_")
	for _, spec := range n.Specs {
		for _, c := range spec.NewColumns {
			keepsType := st.Source.MariaDB || spec.Tp == ast.AlterTableAddColumns
			if keepsType && c.Tp != nil && types.IsTypeBlob(c.Tp.GetType()) && c.Tp.GetCharset() != "binary" {
				c.Tp.SetCharset(set)
				c.Tp.SetCollate("")
				c.Options = slices.DeleteFunc(c.Options, func(o *ast.ColumnOption) bool { return o.Tp == ast.ColumnOptionCollate })
			}
		}
	}
}

// applyCondition evaluates the IF EXISTS or IF NOT EXISTS of a clause, and reports whether anything remains of the clause. MariaDB
// evaluates all of them on the table t as it is before the statement.
func applyCondition(spec *ast.AlterTableSpec, t *schema.Table) bool {
	hasIndex := func(name string) bool {
		return t.Key(name) != nil || t.VectorIndexNamed(name) != nil ||
			slices.ContainsFunc(t.Fulltext, func(ix *schema.FulltextIndex) bool { return strings.EqualFold(ix.Name, name) })
	}
	switch c := spec.Constraint; spec.Tp {
	case ast.AlterTableChangeColumn, ast.AlterTableDropColumn:
		return !spec.IfExists || t.Column(spec.OldColumnName.Name.O) != nil
	case ast.AlterTableModifyColumn:
		return !spec.IfExists || t.Column(spec.NewColumns[0].Name.Name.O) != nil
	case ast.AlterTableDropIndex:
		return !spec.IfExists || hasIndex(spec.Name)
	case ast.AlterTableAddColumns:
		if spec.IfNotExists {
			spec.NewColumns = slices.DeleteFunc(spec.NewColumns, func(def *ast.ColumnDef) bool { return t.Column(def.Name.Name.O) != nil })
		}
		return len(spec.NewColumns)+len(spec.NewConstraints) > 0
	case ast.AlterTableAddConstraint:
		if c.Tp == ast.ConstraintForeignKey {
			return true // see applyKeyConditions
		}
		name := c.Name
		if name == "" && len(c.Keys) > 0 && c.Keys[0].Column != nil {
			name = c.Keys[0].Column.Name.O
		}
		return !c.IfNotExists || !hasIndex(name)
	}
	return true
}

// adjustMariaDBColumns removes what MariaDB ignores in a primary key, and MySQL rejects: DEFAULT NULL, and NULL, which only repeats
// the default elsewhere. It also changes JSON to LONGTEXT. In MariaDB it is an alias of that type, and documents keep their spaces.
func adjustMariaDBColumns(columns []*ast.ColumnDef, constraints []*ast.Constraint) {
	inKey := make(map[string]bool)
	for _, c := range constraints {
		for _, part := range c.Keys {
			if c.Tp == ast.ConstraintPrimaryKey && part.Column != nil {
				inKey[part.Column.Name.L] = true
			}
		}
	}
	for _, c := range columns {
		isKey, notNull := inKey[c.Name.Name.L] || hasOption(c, ast.ColumnOptionPrimaryKey), hasOption(c, ast.ColumnOptionNotNull)
		c.Options = slices.DeleteFunc(c.Options, func(o *ast.ColumnOption) bool {
			v, ok := o.Expr.(ast.ValueExpr)
			return o.Tp == ast.ColumnOptionNull && !notNull || isKey && ok && o.Tp == ast.ColumnOptionDefaultValue && v.GetValue() == nil
		})
		if c.Tp != nil && c.Tp.GetType() == mysql.TypeJSON {
			c.Tp = types.NewFieldType(mysql.TypeLongBlob)
			c.Tp.SetCharset(mysql.UTF8MB4Charset)
			c.Tp.SetCollate(mysql.UTF8MB4DefaultCollation)
		}
	}
}

func hasOption(c *ast.ColumnDef, kinds ...ast.ColumnOptionType) bool {
	return slices.ContainsFunc(c.Options, func(o *ast.ColumnOption) bool { return slices.Contains(kinds, o.Tp) })
}
