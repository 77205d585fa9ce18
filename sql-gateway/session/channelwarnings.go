package session

import (
	"fmt"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// warnChannel stores a warning about an action of this statement on a channel.
func (e *execution) warnChannel(edit *replica.Edit, ch *replica.Channel, action string) error {
	return edit.Warn(e.s.srv.log, ch, e.now, action)
}

// warnChannelsOfRemoval warns the channels that replicate into what a local DROP DATABASE, DROP TABLE or TRUNCATE TABLE removes.
func (e *execution) warnChannelsOfRemoval() error {
	if e.s.replicates {
		return nil
	}
	switch stmt := e.node.(type) {
	case *ast.DropDatabaseStmt:
		return e.warnChannels("DROP DATABASE", []schema.TableName{{DB: stmt.Name.O}})
	case *ast.DropTableStmt:
		if !stmt.IsView && stmt.TemporaryKeyword == ast.TemporaryNone {
			return e.warnChannels("DROP TABLE", e.existingBaseTables(stmt.Tables...))
		}
	case *ast.TruncateTableStmt:
		return e.warnChannels("TRUNCATE TABLE", e.existingBaseTables(stmt.Table))
	}
	return nil
}

// existingBaseTables returns the names that refer to base tables, which excludes those that a temporary table hides.
func (e *execution) existingBaseTables(list ...*ast.TableName) (names []schema.TableName) {
	for _, t := range list {
		db := schema.DatabaseOf(t, e.s.db)
		if temporary, err := e.s.temporary.Find(db, t.Name.O); temporary != nil || err != nil {
			continue
		}
		if e.s.srv.replication.replicaTable(db, t.Name.O) != nil {
			names = append(names, schema.TableName{DB: db, Name: t.Name.O})
		}
	}
	return names
}

// warnChannelsOfRestore warns the channels that replicate into the targets of RESTORE. Without names, any channel may be affected.
func (e *execution) warnChannelsOfRestore(names []schema.TableName) error {
	if len(names) == 0 {
		names = []schema.TableName{{}}
	}
	return e.warnChannels("RESTORE", names)
}

// warnChannels stores a warning on each channel that replicates one of the tables or databases; the zero name means all databases.
// It is called before the statement takes effect, so that neither a crash nor a partial failure can lose the warning.
func (e *execution) warnChannels(verb string, names []schema.TableName) error {
	if len(names) == 0 {
		return nil
	}
	return replica.EditChannels(e.ctx, e.s.srv.client, func(edit *replica.Edit) error {
		channels, err := edit.Names()
		if err != nil {
			return err
		}
		for _, channel := range channels {
			ch, err := edit.Get(channel)
			if err != nil {
				return err
			}
			if objects := replicatedObjects(&ch.Filter, names); objects != "" {
				if err := e.warnChannel(edit, ch, "A local "+verb+" was issued for "+objects); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// replicatedObjects describes the names that pass a filter. It returns an empty string if none does.
func replicatedObjects(f *replica.Filter, names []schema.TableName) string {
	names = slices.DeleteFunc(slices.Clone(names), func(n schema.TableName) bool {
		if n.Name != "" {
			return !f.HasTable(n.DB, n.Name)
		}
		return n.DB != "" && !f.HasDatabase(n.DB)
	})
	if len(names) == 0 {
		return ""
	}
	text := names[0].DB
	if text == "" {
		return "all databases"
	}
	if names[0].Name != "" {
		text += "." + names[0].Name
	}
	if len(names) > 1 {
		text += fmt.Sprintf(" and %d more", len(names)-1)
	}
	return text
}
