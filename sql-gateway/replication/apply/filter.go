package apply

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// isReplicated reports whether a statement passes the filter, and rewrites the database names in its syntax tree. Account
// statements are filtered as changes to the database mysql. The stream has already dropped the statements whose tokens show that
// they are excluded.
func isReplicated(node ast.StmtNode, db string, to *databaseNames) bool {
	f := to.filter
	switch n := node.(type) {
	case *ast.CreateDatabaseStmt:
		n.Name = ast.NewCIStr(to.rewrite(n.Name.O, ""))
		return f.HasDatabase(n.Name.O)
	case *ast.AlterDatabaseStmt:
		n.Name = ast.NewCIStr(cmp.Or(to.rewrite(n.Name.O, ""), db))
		n.AlterDefaultDatabase = false
		return f.HasDatabase(n.Name.O)
	case *ast.DropDatabaseStmt:
		n.Name = ast.NewCIStr(to.rewrite(n.Name.O, ""))
		return f.HasDatabase(n.Name.O)
	case *program.CreateStmt:
		if n.Name.DB != "" {
			n.Name.DB = to.rewrite(n.Name.DB, n.Name.Name)
		}
		if n.Table.DB != "" {
			n.Table.DB = to.rewrite(n.Table.DB, n.Table.Name)
		}
		return f.HasDatabase(cmp.Or(n.Name.DB, n.Table.DB, db))
	}
	if name := routineName(node); name != nil {
		name.Schema = ast.NewCIStr(to.rewrite(name.Schema.O, name.Name.O))
		return f.HasDatabase(cmp.Or(name.Schema.O, db))
	}
	if effect.ChangesAccounts(node) {
		return f.HasAccounts()
	}
	passes, found := false, false
	astutil.Each(node, func(name *ast.TableName) {
		if name.Schema.O != "" {
			name.Schema = ast.NewCIStr(to.rewrite(name.Schema.O, name.Name.O))
		}
		if _, view := node.(*dialect.CreateViewStmt); !found || !view { // for a view, only its own name counts, which comes first
			passes = passes || f.HasTable(cmp.Or(name.Schema.O, db), name.Name.O)
		}
		found = true
	})
	return passes || !found && f.HasDatabase(db)
}

// restrictToFilter removes the tables that f excludes from a statement that also names replicated ones. It returns an error if the
// statement moves rows from an excluded table to a replicated one, because the log does not have them.
func restrictToFilter(node ast.StmtNode, db string, f *replica.Filter) error {
	qualified := func(t *ast.TableName) string { return cmp.Or(t.Schema.O, db) + "." + t.Name.O }
	excluded := func(t *ast.TableName) bool { return !f.HasTable(cmp.Or(t.Schema.O, db), t.Name.O) }
	missing := func(from, to *ast.TableName) error {
		return sqlerr.Errorf(mysql.ErrNotSupportedYet, "Table %s receives the rows of %s, which the replication filter excludes",
			qualified(to), qualified(from))
	}
	switch n := node.(type) {
	case *ast.DropTableStmt:
		n.Tables = slices.DeleteFunc(n.Tables, excluded)
	case *ast.RenameTableStmt:
		var kept []*ast.TableToTable
		for _, r := range n.TableToTables {
			renamedHere := slices.ContainsFunc(kept, func(earlier *ast.TableToTable) bool {
				return strings.EqualFold(qualified(earlier.NewTable), qualified(r.OldTable))
			})
			if renamedHere || !excluded(r.OldTable) {
				kept = append(kept, r)
			} else if !excluded(r.NewTable) {
				return missing(r.OldTable, r.NewTable)
			}
		}
		n.TableToTables = kept
	case *ast.AlterTableStmt:
		for _, spec := range n.Specs {
			switch {
			case spec.NewTable == nil:
			case excluded(n.Table) && !excluded(spec.NewTable):
				return missing(n.Table, spec.NewTable)
			case spec.Tp == ast.AlterTableExchangePartition && excluded(spec.NewTable):
				return missing(spec.NewTable, n.Table)
			}
		}
	case *dialect.DropRoutineStmt:
		n.IfExists = n.IfExists || n.Kind == "TRIGGER" // the filter may exclude its table
	}
	return nil
}

// checkDroppedDatabase rejects a DROP DATABASE that would also drop a table that f excludes.
func (a *Applier) checkDroppedDatabase(node ast.StmtNode, f *replica.Filter) error {
	if n, ok := node.(*ast.DropDatabaseStmt); ok {
		for _, t := range a.catalog.Current().Tables(n.Name.O) {
			if !f.HasTable(t.DB, t.Name) {
				return sqlerr.Errorf(mysql.ErrNotSupportedYet, "The source has dropped the database of %s.%s, which the replication filter "+
					"excludes: drop the replicated tables here, and skip the statement", t.DB, t.Name)
			}
		}
	}
	return nil
}

// routineName returns the name in DROP or ALTER of a stored program, or nil for other statements.
func routineName(node ast.StmtNode) *ast.TableName {
	switch n := node.(type) {
	case *dialect.DropRoutineStmt:
		return n.Name
	case *dialect.AlterRoutineStmt:
		return n.Name
	}
	return nil
}
