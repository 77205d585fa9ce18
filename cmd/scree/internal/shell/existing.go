package shell

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
)

// existingPrograms are the routines, views and triggers that the cluster has before an import, as far as the account can see them.
// The check does not read their definitions, so a statement that runs one is unchecked.
type existingPrograms map[object]bool

const existingQuery = `SELECT CAST(routine_type AS BINARY), CAST(routine_schema AS BINARY), CAST(routine_name AS BINARY)
	FROM information_schema.routines
	UNION ALL SELECT 'TRIGGER', CAST(event_object_schema AS BINARY), CAST(event_object_table AS BINARY)
	FROM information_schema.triggers
	UNION ALL SELECT kind, CAST(table_schema AS BINARY), CAST(table_name AS BINARY)
	FROM information_schema.views, (SELECT 'TRIGGER' AS kind UNION ALL SELECT 'VIEW') AS kinds
	LIMIT 1000000000`

func listExisting(ctx context.Context, s *shell) (existingPrograms, error) {
	rows, err := s.conn.QueryContext(ctx, existingQuery)
	if err != nil {
		return nil, pretty(err)
	}
	defer rows.Close()
	existing := existingPrograms{}
	for rows.Next() {
		var kind program.Kind
		var name program.Name
		if err := rows.Scan(&kind, &name.DB, &name.Name); err != nil {
			return nil, err
		}
		if !slices.Contains(systemDatabases, name.DB) {
			existing[objectOf(kind, name, "")] = true
		}
	}
	return existing, pretty(rows.Err())
}

func (e existingPrograms) containsAny(list []object) bool {
	return slices.ContainsFunc(list, func(o object) bool { return e[o] })
}

// drop removes what a statement drops.
func (e existingPrograms) drop(node ast.StmtNode, current string) {
	var kinds []program.Kind
	switch n := node.(type) {
	case *ast.DropDatabaseStmt:
		maps.DeleteFunc(e, func(o object, _ bool) bool { return strings.EqualFold(o.name.DB, n.Name.O) })
	case *ast.DropTableStmt:
		if n.TemporaryKeyword == ast.TemporaryNone {
			kinds = []program.Kind{onWrite, onRead}
		}
	case *dialect.DropRoutineStmt:
		if kind := program.Kind(strings.ToUpper(n.Kind)); kind == program.Function || kind == program.Procedure {
			kinds = []program.Kind{kind}
		}
	}
	for _, kind := range kinds {
		for _, name := range effect.Targets(node) {
			delete(e, objectOf(kind, name, current))
		}
	}
}
