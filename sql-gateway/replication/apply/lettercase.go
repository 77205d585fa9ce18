package apply

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Names are case-sensitive at a source with lower_case_table_names = 0, and not here. A name that is spelled differently here is
// therefore that of another object.

func errLetterCase(there, here string) error {
	return sqlerr.Errorf(mysql.ErrNotSupportedYet, "The source distinguishes %s from %s, which are the same name here", there, here)
}

// checkSpelling returns an error unless t has exactly the names db and table. A database that the filter has renamed has no
// spelling of the source.
func checkSpelling(t *schema.Table, db, table string, renamed bool) error {
	if t.Name != table || t.DB != db && !renamed {
		return errLetterCase(db+"."+table, t.DB+"."+t.Name)
	}
	return nil
}

// checkLetterCase rejects a statement that would change a table or database whose name differs in letter case.
func (a *Applier) checkLetterCase(node ast.StmtNode, st *replica.Statement, f *replica.Filter) error {
	if !st.CaseSensitive {
		return nil
	}
	var database string
	var tables []*ast.TableName
	switch n := node.(type) {
	case *ast.CreateDatabaseStmt:
		database = n.Name.O
	case *ast.AlterDatabaseStmt:
		database = n.Name.O
	case *ast.DropDatabaseStmt:
		database = n.Name.O
	case *ast.DropTableStmt:
		tables = n.Tables
	case ast.DDLNode: // the first table is the one that changes; later pairs of a RENAME may use the names that earlier ones give
		astutil.Each(n, func(name *ast.TableName) { tables = append(tables, name) })
		tables = tables[:min(len(tables), 1)]

	}
	renamed := func(db string) bool {
		return slices.ContainsFunc(f.RewriteDB, func(pair [2]string) bool { return pair[1] == db })
	}
	current := a.catalog.Current()
	for _, name := range tables {
		database = schema.DatabaseOf(name, st.DB)
		if t, err := current.Table(database, name.Name.O); err == nil {
			if err := checkSpelling(t, database, name.Name.O, renamed(database)); err != nil {
				return err
			}
		}
	}
	if db, err := current.Database(database); err == nil && db.Name != database && !renamed(database) {
		return errLetterCase(database, db.Name)
	}
	return nil
}

// checkParentSpelling rejects a statement after which a foreign key would name its parent in another letter case. The key would
// refer to no table at the source, and cascade here.
func (a *Applier) checkParentSpelling(node ast.StmtNode, st *replica.Statement) error {
	if !st.CaseSensitive || st.Source.Scree {
		return nil
	}
	var child *ast.TableName
	var keys []*ast.Constraint
	var created []*ast.TableName
	switch n := node.(type) {
	case *ast.CreateTableStmt:
		child, keys, created = n.Table, n.Constraints, append(created, n.Table)
	case *ast.AlterTableStmt:
		child = n.Table
		for _, spec := range n.Specs {
			if keys = append(append(keys, spec.Constraint), spec.NewConstraints...); spec.Tp == ast.AlterTableRenameTable {
				created = append(created, spec.NewTable)
			}
		}
	case *ast.RenameTableStmt:
		for _, pair := range n.TableToTables {
			created = append(created, pair.NewTable)
		}
	}
	for _, c := range keys {
		if c != nil && c.Tp == ast.ConstraintForeignKey {
			if err := a.checkParentName(c.Refer.Table, child, st); err != nil {
				return err
			}
		}
	}
	for _, name := range created {
		if err := a.checkDanglingKeys(schema.DatabaseOf(name, st.DB), name.Name.O); err != nil {
			return err
		}
	}
	return nil
}

func errParentSpelling(child, written, parent string) error {
	return sqlerr.Errorf(mysql.ErrNotSupportedYet,
		"A foreign key of %s refers to %s. The source distinguishes that from %s, so the key "+
			"would cascade only here: run the statement here, drop the key here, and skip the statement", child, written, parent)
}

// checkParentName returns an error if the parent of a new foreign key has another spelling than name.
func (a *Applier) checkParentName(name, child *ast.TableName, st *replica.Statement) error {
	written := schema.TableName{DB: schema.DatabaseOf(name, schema.DatabaseOf(child, st.DB)), Name: name.Name.O}
	actual := schema.TableName{DB: schema.DatabaseOf(child, st.DB), Name: child.Name.O} // a new table may refer to itself
	if t, err := a.catalog.Current().BaseTable(written.DB, written.Name); err == nil {
		actual = t.TableName()
	}
	if name.Schema.O == "" && strings.EqualFold(written.DB, actual.DB) { // the filter may have renamed it
		actual.DB = written.DB
	}
	there, here := written.DB+"."+written.Name, actual.DB+"."+actual.Name
	if there != here && strings.EqualFold(there, here) {
		return errParentSpelling(qualifiedName(child, st), there, here)
	}
	return nil
}

// checkDanglingKeys returns an error if a foreign key without a parent spells the new table db.name in another way.
func (a *Applier) checkDanglingKeys(db, name string) error {
	current := a.catalog.Current()
	if current.Entry(db, name) != nil {
		return nil
	}
	for _, r := range current.Referrers(schema.TableName{DB: db, Name: name}) {
		if r.Key.RefTable != name {
			return errParentSpelling(r.Child.DB+"."+r.Child.Name, r.Key.RefDB+"."+r.Key.RefTable, db+"."+name)
		}
	}
	return nil
}
