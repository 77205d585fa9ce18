package session

import (
	"cmp"
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// setAndWarnChannels runs SET. If that ends super_read_only, it warns all channels, because local writes are possible from then on.
func (e *execution) setAndWarnChannels(stmt *dialect.SetStmt) error {
	wasReadOnly := e.s.gw.ReadOnly()
	err := e.s.gw.Globals.Set(e.ctx, stmt, setTarget{e})
	if wasReadOnly && !e.s.gw.ReadOnly() {
		return cmp.Or(err, e.warnChannels(replica.MadeWritable, []schema.TableName{{}}))
	}
	return err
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
		if _, err := e.s.gw.Catalog.Current().BaseTable(db, t.Name.O); err == nil {
			names = append(names, schema.TableName{DB: db, Name: t.Name.O})
		}
	}
	return names
}

func (e *execution) warnChannels(verb string, names []schema.TableName) error {
	return e.s.gw.Channels.WarnOfLocalChange(e.ctx, e.now, verb, names)
}

// WarnOfChannel implements show.Source.
func (src source) WarnOfChannel(ctx context.Context, name string) error {
	messages, err := replica.Warnings(ctx, src.e.s.gw.Client, name)
	for _, message := range messages {
		src.e.s.warn("Warning", mysql.ErrBinlogUnsafeStatement, message)
	}
	return err
}

// Replication implements show.Source.
func (src source) Replication(ctx context.Context) ([]replica.Status, error) {
	return src.e.s.gw.Channels.Statuses(ctx)
}
