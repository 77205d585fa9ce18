package apply

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// restrictToExisting removes the pairs of MariaDB's RENAME TABLE whose tables do not exist here, and reports whether any remain.
// The source also logs temporary tables, and missing ones after IF EXISTS. The channel's drift check verifies the result.
func (a *Applier) restrictToExisting(n *ast.RenameTableStmt, st *replica.Statement) bool {
	changed := make(map[string]bool) // whether a name has a table after the previous pairs
	key := func(t *ast.TableName) string { return strings.ToLower(qualifiedName(t, st)) }
	n.TableToTables = slices.DeleteFunc(n.TableToTables, func(r *ast.TableToTable) bool {
		exists, known := changed[key(r.OldTable)]
		if !known {
			t, err := a.catalog.Current().Table(schema.DatabaseOf(r.OldTable, st.DB), r.OldTable.Name.O)
			if exists = err == nil; exists && t.View != nil { // the drift check does not cover views
				a.warn(st, "RENAME TABLE has renamed the view %s, but may refer to a temporary table of that name at the source",
					qualifiedName(r.OldTable, st))
			}
		}
		if exists {
			changed[key(r.OldTable)] = false
			changed[key(r.NewTable)] = true
		}
		return !exists
	})
	return len(n.TableToTables) > 0
}
