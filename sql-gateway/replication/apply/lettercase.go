package apply

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// Names are case-sensitive at a source with lower_case_table_names = 0, and not here. A name that is spelled differently here is
// therefore that of another object.

func errLetterCase(there, here string) error {
	return sqlError(mysql.ErrNotSupportedYet, "The source distinguishes %s from %s, which are the same name here", there, here)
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
	case *ast.CreateTableStmt:
		tables = append(tables, n.Table)
	case *ast.CreateViewStmt:
		tables = append(tables, n.ViewName)
	case *ast.AlterTableStmt:
		tables = append(tables, n.Table)
	case *ast.TruncateTableStmt:
		tables = append(tables, n.Table)
	case *ast.CreateIndexStmt:
		tables = append(tables, n.Table)
	case *ast.DropIndexStmt:
		tables = append(tables, n.Table)
	case *ast.RenameTableStmt:
		for _, pair := range n.TableToTables[:min(len(n.TableToTables), 1)] { // later pairs may use the names that earlier ones give
			tables = append(tables, pair.OldTable)
		}
	case *ast.DropTableStmt:
		tables = n.Tables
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
